# A failover on servers that are short of background worker slots.
#
# If this broke, a node that is short of background worker slots could win an
# election, and then never be promoted.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

# With logical replication's launcher, that is one slot too few.
my $database = PgLeader::Cluster->new(conf => 'max_worker_processes = 6');

$database->start_database;
my $primary  = $database->wait_until_healthy;
my @standbys = $database->standbys($primary);
my $standby  = $standbys[0];

is_now($database->status($standby)->{hook_runner_pid},
	undef, 'the hook runner goes without a slot, and there is no note');
$database->reload($standby, on_leader_change => 'true');
$database->note_ok(
	$standby,
	qr/hook runner is not running.*max_worker_processes/,
	'... until there is a hook');

sub failover_worker
{
	my %processes = $database->processes($_[0]);

	return (grep { $processes{$_} =~ /pg_leader failover/ } keys %processes)
	  [0];
}

# Each standby gets a query that takes any slot that comes free, and keeps it.
$database->ask_primary(
	q{CREATE TABLE sleepers WITH (parallel_workers = 2) AS SELECT pg_backend_pid() AS pid;
	CREATE FUNCTION keep_slot(leader int) RETURNS bool PARALLEL SAFE LANGUAGE sql
	  AS 'SELECT pg_sleep(CASE leader WHEN pg_backend_pid() THEN 0.02 ELSE 3600 END) IS NULL'}
);
$database->wait_for_standbys($primary);
my $settings = join ' ',
  map { "SET $_ = 0;" }
  qw(parallel_setup_cost parallel_tuple_cost min_parallel_table_scan_size);
my $query = 'SELECT count(*) FROM sleepers WHERE keep_slot';
like(
	$database->node($standby)
	  ->safe_psql('postgres', "$settings EXPLAIN $query(0)"),
	qr/Workers Planned/,
	'a query asks for slots');
my $script = PostgreSQL::Test::Utils::tempdir() . '/greedy.sql';
append_to_file($script, <<"END");
$settings
SET parallel_leader_participation = off;
SELECT pg_backend_pid() AS leader \\gset
$query(:leader) \\watch 0.01
END
my @queries = map {
	IPC::Run::start(
		[
			'psql', '-Xq', '-o', '/dev/null', '-f', $script, '-d',
			$database->node($_)->connstr('postgres')
		],
		'<',
		\undef)
} @standbys;
foreach my $id (@standbys)
{
	$database->wait_for(
		sub {
			$database->value($id,
				"SELECT count(*) FROM pg_stat_activity WHERE starts_with(query, '$query')"
			);
		},
		"the query on node $id");
}

# Twice, as a back-off would leave the slot free for longer the second time.
foreach my $round (1, 2)
{
	my %former = map { $_ => failover_worker($_) } @standbys;

	kill 'TERM', values %former;
	$database->wait_for(
		sub {
			!grep { (failover_worker($_) // $former{$_}) == $former{$_} }
			  @standbys;
		},
		'new failover workers');
}
pass('a failover worker that restarts keeps its slot');

$database->kill9($primary);
my $next = $database->wait_for_primary(not => $primary);
is($database->wait_for_state($next, 'primary')->{takes_writes},
	't', 'a standby takes over');

$_->kill_kill foreach @queries;
$database->stop_all('immediate');
done_testing();
