# A node fetches the WAL that its copy of a replication slot lacks.
#
# A copy of a replication slot can be older than its node's WAL: after a clone, or if
# the copy was made late.  The node says so, and gets what is missing.

use strict;
use warnings;

use Digest::SHA qw(sha256_hex);
use File::Copy  qw(copy);
use IPC::Run;
use PgLeader::Cluster;
use PgLeader::Consumers;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	wal_segment_mb => 1,
	settings       => { failover_slots => 'on', member_wal_keep_size => 0 },
	conf => "wal_level = logical\nwal_keep_size = 0\nautovacuum = off\n");
my $primary   = $database->start_database;
my $consumers = PgLeader::Consumers->new($database);
my $rows      = 0;

sub wait_for_no_note
{
	my ($id) = @_;

	$database->wait_for(
		sub { $database->note_of($id) !~ /slot|^down/ },
		"node $id to have all that the slots need");
	return;
}

# No disk has that much room to spare, so nothing is fetched.
sub forbid_fetching
{
	return $database->reload_with($_[0], 'max_wal_size = 2000000000MB');
}

sub allow_fetching
{
	return $database->reload_with($_[0], 'max_wal_size = 64MB');
}

# The transaction reads catalog rows that it has written itself.  After the rewrite,
# decoding finds those only through the mapping files.
sub write_rows
{
	my ($first, $second) = ($rows + 1, $rows + 2);

	$rows = $second;
	$database->ask_primary($_)
	  foreach "INSERT INTO written VALUES ($first);"
	  . " CREATE TABLE later_$second (id bigint); INSERT INTO later_$second VALUES ($second);"
	  . " ALTER TABLE later_$second ADD other text",
	  'VACUUM FULL pg_class', 'VACUUM FULL pg_attribute',
	  'SELECT pg_switch_wal()';
	return;
}

sub clone
{
	my ($id) = @_;

	forbid_fetching($id);
	$database->stop('fast', $id);
	$database->reclone($id);
	$database->wait_for_note($id, qr/lacks WAL for replication slot/);
	return;
}

sub mappings
{
	my $folder = $database->node($_[0])->data_dir . '/pg_logical/mappings';

	return {
		map  { $_ => sha256_hex(slurp_file("$folder/$_")) }
		grep { /^map-/ } slurp_dir($folder)
	};
}

sub first_segment
{
	my ($slot) = @_;

	return $database->ask_primary(
		"SELECT pg_walfile_name(restart_lsn + 1) FROM pg_replication_slots WHERE slot_name = '$slot'"
	)->[0][0];
}

sub fail_over_to
{
	my ($id)    = @_;
	my ($other) = grep { $_ != $id } $database->standbys($primary);

	$database->reload($other, priority => 0);
	$database->wait_for_standbys($primary);
	$database->kill9($primary);
	my $former = $primary;
	$database->wait_for(sub { $database->takes_writes($id) },
		"node $id to take over");
	$primary = $database->rejoin($former);
	return;
}

# Two consumers are away while the timeline changes twice in one segment.
$database->ask_primary($_)
  foreach "SELECT pg_create_physical_replication_slot('receivewal', true)",
  "SELECT pg_create_logical_replication_slot('recvlogical', 'test_decoding')";
my $oldest = first_segment('receivewal');
write_rows();
foreach (1 .. 2)
{
	$primary = $database->wait_until_healthy;
	my ($next) = $database->standbys($primary);
	$database->session($primary)->query("SELECT pg_leader_transfer($next)");
	$database->wait_for_primary(not => $primary);
}
$primary = $database->wait_until_healthy;
write_rows();
$database->checkpoint_all;

# A clone says what it lacks, and is the last choice.
my ($clone, $other) = $database->standbys($primary);
clone($clone);
$database->note_ok(
	$clone,
	qr/lacks WAL for replication slot "receivewal": the disk of pg_wal is short of space/,
	'a clone names the slot that is furthest behind');
ok(!-e $database->wal_file($clone, $oldest), 'and does not fill its disk');
$database->wait_for(
	sub {
		(   $database->value($primary,
				"SELECT rank FROM pg_leader_peers WHERE node_id = $clone")
			  // 0
		) > $database->value($primary,
			'SELECT coalesce(min(rank), 0) FROM pg_leader_peers');
	},
	'the clone to rank last');

# A switchover waits for the repair.
my $refusal  = '';
my $transfer = IPC::Run::start(
	[
		'psql', '-X',
		'-d',   $database->node($primary)->connstr('postgres'),
		'-c',   "SELECT pg_leader_transfer($clone)"
	],
	'&>',
	\$refusal);
$database->wait_for(
	sub {
		PgLeader::Process::read_output($transfer);
		return ($database->note_of($primary) . $refusal) =~
		  /node $clone lacks WAL that a replication slot needs/i;
	},
	'the switchover to say what it waits for');
allow_fetching($clone);
$transfer->finish;
wait_for_no_note($clone);
is( sha256_hex(slurp_file($database->wal_file($clone, $oldest))),
	sha256_hex(slurp_file($database->wal_file($other, $oldest))),
	'it fetches the WAL');
ok(-e $database->wal_file($clone, "archive_status/$oldest.done"),
	'which is not archived again');
$primary = $database->wait_until_healthy;

# A clone without the mapping files is promoted before its repair.
($clone, $other) = $database->standbys($primary);
write_rows();
$database->checkpoint_all;
clone($clone);
my $mappings = mappings($clone);
cmp_ok(scalar keys %$mappings, '>', 0, 'there are mapping files');
unlink $database->node($clone)->data_dir . "/pg_logical/mappings/$_"
  foreach keys %$mappings;
fail_over_to($clone);
$database->note_ok(
	$clone,
	qr/lacks WAL for replication slot/,
	'a primary says what it lacks');

# With the slot's first segment, only pg_leader can keep a consumer from decoding.
my $first = substr first_segment('recvlogical'), 8;
my @lent =
  grep { /^[0-9A-F]{8}$first$/ } slurp_dir($database->wal_file($other, ''));
copy($database->wal_file($other, $_), $database->wal_file($clone, $_))
  or die "could not copy $_: $!"
  foreach @lent;
like(
	(   $database->error(
			$clone,
			q{SET LOCAL statement_timeout = '1s';}
			  . q{ SELECT pg_logical_slot_peek_changes('recvlogical', NULL, NULL)}
		))[0],
	qr/statement timeout/,
	'decoding waits for the mapping files');
unlink $database->wal_file($clone, $_) foreach @lent;

$consumers->{has_slot} = { recvlogical => 1, receivewal => 1 };
$consumers->start('recvlogical');
$database->wait_for(
	sub {
		slurp_file($consumers->log_file('recvlogical')) =~
		  /has already been removed/;
	},
	'the consumer to fail');
allow_fetching($clone);
$consumers->start('receivewal');
write_rows();
$database->wait_for(sub { $consumers->decoded =~ /id\[bigint\]:$rows\b/ },
	'the last row to be decoded');
my %decoded = map { $_ => 1 } $consumers->decoded =~ /id\[bigint\]:(\d+)$/mg;
is_deeply(
	[ sort { $a <=> $b } keys %decoded ],
	[ 1 .. $rows ],
	'it fetches from a standby, and the logical consumer gets every row');

my $last = $database->current_segment;
$database->ask_primary($_)
  foreach 'INSERT INTO written VALUES (0)', 'SELECT pg_switch_wal()';
$database->wait_for(sub { -e $consumers->wal_folder . "/$last" },
	'pg_receivewal to catch up');
my %received = map { hex substr($_, 16) => 1 }
  grep { /^[0-9A-F]{24}$/ } slurp_dir($consumers->wal_folder);
is_deeply(
	[
		grep { !$received{$_} }
		  hex substr($oldest, 16) .. hex substr($last, 16)
	],
	[],
	'and the physical one every segment');
$consumers->stop_all;

done_testing();
