# Changing max_connections and the other limits that standbys must match.
#
# If this broke, an operator who changes max_connections or its relatives would be left
# with nodes that do not start, or do not replay.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my @names = qw(max_connections max_worker_processes max_wal_senders
  max_prepared_transactions max_locks_per_transaction);

my $database = PgLeader::Cluster->new(conf => <<'END');
max_worker_processes = 20
max_wal_senders = 10
max_prepared_transactions = 10
END

sub alter_system
{
	my ($id, @values) = @_;

	$database->ask($id, "ALTER SYSTEM SET $names[$_] = $values[$_]")
	  foreach 0 .. $#names;
	return;
}

sub values_on
{
	my ($id, @settings) = @_;
	my $sql = 'SELECT ' . join ', ',
	  map { "current_setting('$_')" } @settings;

	return $database->wait_for(
		sub {
			my $rows = $database->session($id)->query($sql);
			return $rows && "@{$rows->[0]}";
		},
		"the settings of node $id");
}

sub all_values
{
	my (@settings) = @_;
	return [ map { values_on($_, @settings) } $database->ids ];
}

sub write_row
{
	$database->ask_primary('INSERT INTO written VALUES (0)');
	return $database->wait_for_standbys($database->wait_for_primary);
}

$database->start_database;

#
# Lowered node by node, the primary first
#
my $first  = write_row();
my @others = grep { $_ != $first } $database->ids;
alter_system($_, 50, 15, 8, 5, 32) foreach $database->ids;
$database->restart($first);
write_row();

# Standbys without pg_leader depend on that WAL record.
$database->make_primary($first);
$database->wait_for_standbys($first);
like(
	(run_command([ 'pg_controldata', $database->node($_)->data_dir ]))[0],
	qr/^max_connections setting: +50$/m,
	"the promotion has told node $_ of the lower value") foreach @others;

foreach my $id (@others)
{
	$database->restart($id);
	write_row();
}
is_deeply(
	all_values(@names),
	[ ('50 15 8 5 32') x 3 ],
	'all five are lowered node by node');

#
# Lowered on two nodes and raised on one, all at once
#
alter_system($_,     40,  14, 7,  0,  16) foreach @others;
alter_system($first, 200, 30, 12, 20, 128);
my @expected =
  map { $_ == $first ? '200 30 12 20 128' : '40 14 7 0 16' } $database->ids;
$database->stop_all;
$database->start($database->ids);
$database->make_primary($first);
$database->wait_for_standbys($first);
write_row();
is_deeply(all_values(@names), \@expected,
	'standbys follow a primary with higher values');

$database->let_diverge($first);
$database->rejoin($first);
$database->wait_for_log($first, qr/pg_rewind: Done/, 0);
is_deeply(all_values(@names), \@expected,
	'each node keeps its values through the failover and the rewind');
is( $database->ask_primary('SELECT count(*) FROM written WHERE id = 0')
	  ->[0][0],
	5, 'no commit is lost');
unlike_now(
	join('', map { $database->log_of($_) } $database->ids),
	qr/insufficient parameter settings|raising max_/,
	'no node has paused replay, or raised a value');

done_testing();
