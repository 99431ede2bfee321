# The estimate of the next failover and pg_leader.max_replay_lag, when receipt lags.
#
# If this broke, a standby with a thin link or a slow disk would delay a failover far beyond
# the estimate and pg_leader.max_replay_lag, and no finding would say so.
# src/test/server/test_replay_plan.c has the decisions in detail.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Process;
use Test::More;

my $cluster = PgLeader::Cluster->new(
	sick_hosts     => 1,
	wal_segment_mb => 1,
	conf           => "autovacuum = off\n");
$cluster->start_database;
my $primary = $cluster->wait_until_healthy;
my ($slow) = $cluster->standbys($primary);

sub forecast_ok
{
	my ($condition, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	$cluster->wait_for_sql($primary,
		"SELECT $condition FROM pg_leader_next_failover");
	return pass($name);
}

sub write_megabytes
{
	my ($megabytes) = @_;

	$cluster->ask($primary,
		"INSERT INTO filler SELECT repeat('x', 1000) FROM generate_series(1, $megabytes * 1000)"
	);
	return;
}

# Each segment takes at least one flush of 0.4 s, so the standby receives less than 3 MB a second.
$cluster->ask($primary, 'CREATE TABLE filler (line text)');
$cluster->begin_fault($slow, 'disk_is_slow');

# However slowly this machine writes, the standby is kept more than ten seconds behind.
my $is_far_behind =
  'SELECT pg_current_wal_flush_lsn() - min(flush_lsn) > 30e6 FROM pg_stat_replication';
my $is_estimated =
  "SELECT slowest_id = $slow AND replay_rate < 3000000 AND after_crash > '5s'"
  . ' FROM pg_leader_next_failover';
ok( $cluster->wait_for(
		sub {
			return ($cluster->value($primary, $is_estimated) // '') eq 't'
			  if $cluster->value($primary, $is_far_behind) eq 't';
			write_megabytes(5);
			return 0;
		},
		'an estimate of more than 5 s'),
	'the estimate counts the time in which a standby receives what it lacks');

$cluster->reload($primary, max_replay_lag => '1s');
$cluster->note_ok($primary,
	qr/while node $slow receives WAL.*max_replay_lag is not kept/);

# A commit that follows a break does not wait.
ok( $cluster->wait_for(
		sub {
			write_megabytes(0.1);
			$cluster->value($primary,
				'SELECT paced_commits FROM pg_leader_next_failover');
		},
		'a commit to be paced'),
	'commits are paced for that standby');

my $receiver = $cluster->value($slow, 'SELECT pid FROM pg_stat_wal_receiver');
PgLeader::Process::suspend($receiver);
write_megabytes(1);
$cluster->note_ok($primary, qr/node $slow is not kept .* receives no WAL/);
forecast_ok('after_crash IS NULL',
	'a standby that receives nothing gives no estimate');

$cluster->end_fault($slow, 'disk_is_slow');
kill 'CONT', $receiver;
forecast_ok(
	q{replay_backlog = 0 AND after_crash IS NOT NULL},
	'the estimate returns when the standby has caught up');

$cluster->begin_fault($slow, 'syncs_are_slow', 300);
forecast_ok(
	q{replay_backlog = 0 AND after_crash > '5s'},
	'slow syncs count, even without a backlog');
$cluster->end_fault($slow, 'syncs_are_slow');
forecast_ok(q{after_crash < '5s'}, '... for as long as they are slow');

$cluster->stop_all('immediate');
done_testing();
