# The estimate of the next failover and pg_leader.max_replay_lag, when replay lags.
#
# If this broke, a failover would take longer than was estimated, or than
# pg_leader.max_replay_lag allows; or that limit would cancel the wrong queries, or stop
# commits.  src/test/server/test_replay_plan.c has the decisions in detail.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use JSON::PP;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl qw(ctl_until);
use PgLeader::Http;
use PgLeader::Metrics;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

use constant REPLICA => 3;

# The load must cause no election on a busy machine.
my $cluster = PgLeader::Cluster->new(
	roles    => [qw(voter voter voter replica)],
	settings => {
		election_timeout_min => '4s',
		election_timeout_max => '5s',
		stall_timeout        => 0
	},
	conf => "max_standby_streaming_delay = -1\nautovacuum = off\n");
my $http = PgLeader::Http->new($cluster);
$cluster->start_database;
my $primary = $cluster->wait_until_healthy;
my ($standby, $other) = $cluster->standbys($primary);

sub forecast_ok
{
	my ($condition, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	$cluster->wait_for_sql($primary,
		"SELECT $condition FROM pg_leader_next_failover");
	return pass($name);
}

sub metric_ok
{
	my ($series) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	return ok(
		$cluster->wait_for(
			sub {
				PgLeader::Metrics::scrape($http->address($primary))
				  ->{$series};
			},
			$series),
		$series);
}

sub run
{
	my @statements = @_;

	$cluster->ask($primary, $_) foreach @statements;
	return;
}

sub wait_for_replay
{
	my @ids = @_;
	my $end = $cluster->value($primary, 'SELECT pg_current_wal_flush_lsn()');

	$cluster->wait_for_sql($_, "SELECT pg_last_wal_replay_lsn() >= '$end'")
	  foreach @ids;
	return;
}

#
# The estimate
#

forecast_ok(
	qq{after_crash > '0' AND after_host_loss = after_crash + '4s' AND successor_id IN ($standby, $other)},
	'the primary has an estimate');
is_now(
	$cluster->value(
		$standby, 'SELECT after_crash FROM pg_leader_next_failover'),
	undef,
	'... and a standby has none');
metric_ok('pg_leader_failover_estimate_seconds{fault="host_loss"}');
foreach my $command (qw(list check))
{
	my @command =
	  ($command, '-d', $cluster->node($primary)->connstr('postgres'));

	ctl_until($cluster,
		sub { $_[1] =~ /^A failover would take about \d+\.\d s, or/m },
		@command);
	my (undef, $json) =
	  ctl_until($cluster, sub { decode_json($_[1])->{failover_estimate} },
		@command, '--json');
	my $estimate = decode_json($json)->{failover_estimate};
	is($estimate->{after_host_loss_ms} - $estimate->{after_crash_ms},
		4000, "$command shows it");
}
$cluster->change('SELECT pg_leader_alter_cluster(paused => true)');
forecast_ok('after_crash IS NULL', 'a paused cluster has no estimate');
$cluster->change('SELECT pg_leader_alter_cluster(paused => false)');

#
# Reports
#

like(
	(   $cluster->error(
			$primary, 'ALTER SYSTEM SET pg_leader.max_replay_lag = 5'))[0],
	qr/at least 200 ms/,
	'seconds without their unit are refused');
$cluster->reload($primary, max_replay_lag => '500ms');
run('CREATE TABLE reported AS SELECT 1 AS n', 'CREATE TABLE filler (n int)');

# A session that was terminated connects again.
sub is_reporting
{
	my ($session) = @_;
	my $rows = $session->query('SHOW transaction_isolation');

	return $rows && $rows->[0][0] eq 'repeatable read';
}

# VACUUM leaves the row, and so causes no conflict, while any process of the primary has an older snapshot.
# The worker that reads the catalogs after a reload has one.  The page is all-visible once the row is gone.
sub remove_row
{
	run('DELETE FROM reported');
	$cluster->wait_for(
		sub {
			run('VACUUM (TRUNCATE off) reported');
			return $cluster->value($primary,
				q{SELECT relallvisible FROM pg_class WHERE oid = 'reported'::regclass}
			);
		},
		'VACUUM to remove the row');
	return;
}

my %conflicts =
  (snapshot => \&remove_row, lock => sub { run('TRUNCATE reported') });
foreach my $kind (qw(snapshot lock))
{
	wait_for_replay($standby, REPLICA);
	my ($needed, $spare) = map {
		$cluster->open_session($_,
			'BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE reported')
	} $standby, REPLICA;

	$conflicts{$kind}->();
	run('INSERT INTO filler SELECT generate_series(1, 60000)');
	$cluster->wait_for_sql($primary,
			'SELECT bool_or(replay_lsn >= pg_current_wal_flush_lsn())'
		  . " FROM pg_stat_replication WHERE application_name ~ '^pg_leader_$standby'"
	);
	ok(!is_reporting($needed),
		"a $kind that would delay a failover is canceled");
	ok(is_reporting($spare), '... and that on a replica is not');
	$_->close foreach $needed, $spare;
}
$cluster->wait_for_log($standby, qr/because of pg_leader\.max_replay_lag/);
$cluster->stop('immediate', REPLICA);

#
# Replay that is too slow
#

$cluster->reload($primary, max_replay_lag => 0);
my $startup = $cluster->value($standby,
	q{SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'});
my $brake =
  IPC::Run::start([ $^X, '-MTime::HiRes=sleep', '-e', <<'END', $startup ]);
while (kill 'STOP', @ARGV) { sleep 0.1; kill 'CONT', @ARGV; sleep 0.0005 }
END
my $script = PostgreSQL::Test::Utils::tempdir() . '/load.sql';
append_to_file($script, 'INSERT INTO filler SELECT generate_series(1, 1000)');
my $load = IPC::Run::start(
	[
		qw(pgbench -n -c 2 -t 1000000 -f), $script,
		$cluster->node($primary)->connstr('postgres')
	],
	'>',
	\my $output,
	'2>&1');

forecast_ok(
	qq{slowest_id = $standby AND replay_backlog > 2 * replay_rate AND after_crash > '2s'},
	'the estimate grows with the backlog');
$cluster->reload($primary, max_replay_lag => '1s');
$cluster->note_ok($primary, qr/commits are paced to keep node $standby /);
my $event =
  $cluster->node($primary)->pg_version >= 17
  ? 'PgLeaderReplayLag'
  : 'Extension';
$cluster->wait_for_sql($primary,
	"SELECT count(*) > 0 FROM pg_stat_activity WHERE query ~ '^INSERT' AND wait_event = '$event'"
);

# How long it would take to get within the limit depends on the machine.
my $backlog = $cluster->value($primary,
	'SELECT coalesce(replay_backlog, 0) FROM pg_leader_next_failover');
forecast_ok(
	qq{replay_backlog < greatest($backlog - 300000, replay_rate) AND paced_time > '1s'},
	'paced commits let the backlog shrink');
metric_ok("pg_leader_paced_${_}_total") foreach qw(commits seconds);
ok($load->pumpable, '... while the clients go on without an error');
$_->kill_kill foreach $load, $brake;
kill 'CONT', $startup;

#
# Replay that has halted
#

$cluster->ask($standby, 'SELECT pg_wal_replay_pause()');
$cluster->note_ok($primary, qr/node $standby is not kept .* is paused/);
$cluster->wait_for_sql($standby,
	q{SELECT pg_get_wal_replay_pause_state() = 'paused'});
run('INSERT INTO filler SELECT generate_series(1, 100000)');
$cluster->wait_for_heartbeats($standby, 5);
is($cluster->value($standby, 'SELECT pg_is_wal_replay_paused()'),
	't', 'commits go on, and the pause is respected');

$cluster->reload($standby, priority => 200);
forecast_ok("successor_id = $standby", 'priority decides the successor');
PgLeader::Process::suspend($startup);
$cluster->ask($standby, 'SELECT pg_wal_replay_resume()');
$cluster->note_ok($primary,
	qr/node $standby is not kept .* does not advance/);
forecast_ok('after_crash IS NULL', 'replay that is stuck gives no estimate');
forecast_ok("successor_id = $other", '... makes another node the successor');
$cluster->reload($primary, max_replay_lag => 0);
$cluster->note_ok(
	$primary,
	qr/would wait for replay on node $standby, which does not advance/,
	'... and is reported also without a limit');
kill 'CONT', $startup;
forecast_ok('after_crash IS NOT NULL', 'the estimate returns with replay');

$cluster->stop('immediate', $other);
forecast_ok('after_crash IS NULL',
	'nor is there one if too few nodes would be left');

$cluster->stop_all('immediate');
done_testing();
