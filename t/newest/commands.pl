# REPACK (CONCURRENTLY) and WAIT FOR LSN, through a failover.
#
# If this broke, a table would lose the rows that were written while it was
# repacked, or a client would not find its own commit on a standby.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Slots;
use Test::More;

my $database = PgLeader::Cluster->new(conf => <<'END');
wal_level = replica
pg_leader.failover_slots = on
END
my $primary = $database->start_database;

# Starts a command, and returns when it waits for that event.
sub begin
{
	my ($id, $command, $event, $output) = @_;
	my $client = IPC::Run::start(
		[
			qw(psql -XAt -d), $database->node($id)->connstr('postgres'),
			'-c',             $command
		],
		'<',
		\undef,
		'>&', $output);

	$database->wait_for_sql($id,
		"SELECT count(*) = 1 FROM pg_stat_activity WHERE backend_type = 'client backend' AND wait_event = '$event'"
	);
	return $client;
}

sub fail_over
{
	my $former = $primary;

	$database->power_off($former);
	$primary = $database->wait_for_primary(not => $former);
	return $former;
}

# A reader's lock keeps REPACK from exchanging the files, so it has to decode the row that follows.

sub begin_repack
{
	my ($row, $output) = @_;
	my $reader = $database->open_session($primary, 'BEGIN; TABLE packed');
	my $client =
	  begin($primary, 'REPACK (CONCURRENTLY) packed', 'relation', $output);

	$reader->query("INSERT INTO packed VALUES ($row)")
	  or die $reader->error;
	return ($client, $reader);
}

my $rows = q{SELECT string_agg(id::text, ' ' ORDER BY id) FROM packed};
$database->ask_primary(
	'CREATE TABLE packed (id int PRIMARY KEY); INSERT INTO packed VALUES (1)'
);
my ($client, $reader) = begin_repack(2, \my $output);
$reader->query('COMMIT');
ok($client->finish, 'REPACK (CONCURRENTLY) succeeds') or diag $output;
$database->wait_until_healthy;

($client, $reader) = begin_repack(0, \$output);
$database->commit_row;
my $former = fail_over();
$client->finish;
$database->value_is($primary, $rows, '1 2',
	'after a failover during another one, the table has all committed rows');
$primary = $database->rejoin($former);
$database->wait_until_healthy;

($client, $reader) = begin_repack(3, \$output);
$reader->query('COMMIT');
ok($client->finish, 'the new primary can repeat it') or diag $output;
foreach my $id ($database->ids)
{
	$database->value_is($id, $rows, '1 2 3', "node $id has all rows");
	$database->value_is(
		$id,
		q{SELECT count(*) FROM pg_replication_slots WHERE slot_type = 'logical'},
		0,
		'... and no slot is left');
}

# Both standbys wait for a position that only the next primary reaches.

$database->wait_until_healthy;
my $position =
  $database->value($primary, 'SELECT pg_current_wal_insert_lsn() + 1000000');
my (%outputs, %clients);
foreach my $id ($database->standbys($primary))
{
	$clients{$id} = begin($id, "WAIT FOR LSN '$position' WITH (NO_THROW)",
		'WaitForWalReplay', \$outputs{$id});
}
$database->commit_row;
my $committed =
  $database->value($primary, 'SELECT pg_current_wal_flush_lsn()');
fail_over();
my ($standby) = grep { $_ != $primary } keys %clients;
$clients{$primary}->finish;
is($outputs{$primary}, "not in recovery\n", 'a promotion ends WAIT FOR LSN');
$database->ask_primary(
	q{SELECT pg_logical_emit_message(true, 'filler', repeat('x', 1000000))});
$clients{$standby}->finish;
is($outputs{$standby}, "success\n",
	'on the other standby it goes on, and succeeds');
is( $database->value($standby, "WAIT FOR LSN '$committed' WITH (MODE '$_')"),
	'success',
	"a position of the former primary is reached in mode $_"
) foreach qw(standby_replay standby_write standby_flush);

done_testing();
