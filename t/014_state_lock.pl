# The lock on the shared Raft state, held by a reader or a writer that does not go on.
#
# If this broke, the Raft state would be read or written without its lock; or a
# session that holds the lock would delay heartbeats, or leave the cluster with a
# leader that nobody can see.

use strict;
use warnings;

use FindBin;
use IPC::Run;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Cluster;
use PgLeader::Process;
use PgLeaderSession;
use Test::More;

# lock_holder.c holds the lock for as long as the test needs.
my $module  = PgLeader::Build::module('lock_holder');
my $cluster = PgLeader::Cluster->new(failover => 0);
$cluster->start_all;
$cluster->ask($_, <<"END") foreach $cluster->ids;
CREATE FUNCTION acquire_state_lock(exclusive bool) RETURNS void LANGUAGE c AS '$module';
CREATE FUNCTION release_state_lock() RETURNS void LANGUAGE c AS '$module';
END

my $holder;

sub hold
{
	my ($id, $mode) = @_;

	$holder = PgLeaderSession->new(
		host => $cluster->node($id)->host,
		port => $cluster->node($id)->port);
	$holder->query("BEGIN; SELECT acquire_state_lock('$mode' = 'exclusive')")
	  or die $holder->error;
	return;
}

sub release
{
	$holder->query('SELECT release_state_lock(); COMMIT')
	  or die $holder->error;
	return;
}

#
# A reader that does not go on
#

my ($leader, $term) = $cluster->wait_for_leader;
my @others = grep { $_ != $leader } $cluster->ids;

# The leader must have no change to publish, since it would wait for the lock.
# Its successor changes whenever a busy machine delays that follower for a few
# heartbeats, so let it have none.
$cluster->reload($_, priority => 0) foreach @others;
$cluster->wait_for(
	sub {
		2 == grep { ($_->{priority} // -1) == 0 }
		  @{ $cluster->peers($leader) };
	},
	'the leader to know that both followers have priority 0');
$cluster->wait_for_heartbeats($others[0], 20);

hold($leader, 'shared');
$cluster->wait_for_heartbeats($others[0], 30);
is($cluster->value($leader, 'SELECT pg_leader_fencing_token()'),
	$term, 'a slow reader does not cost the leader its lease');
$cluster->value_is(
	$leader, 'SELECT pg_leader_is_leader()',
	'f',     '... but one that never goes on does');

$cluster->reload($_, priority => 100) foreach @others;
my ($next, $next_term) =
  $cluster->wait_for_leader(among => \@others, above => $term);
my $status = $cluster->status($leader);
is("$status->{role} $status->{is_leader}",
	'down f', 'a leader that cannot publish is replaced, and shown as down');
is_now($status->{term}, $term, 'nothing is published while the lock is held');
release();
$cluster->wait_for_leader(above => $term);
eventually
{
	cmp_ok($cluster->status($leader)->{term},
		'>=', $next_term, 'the node returns when the lock is released');
};

#
# A change is published before any peer hears of it
#

($leader, $term) = $cluster->wait_for_leader;
my ($voter, $candidate) = grep { $_ != $leader } $cluster->ids;
my $failed = $cluster->counters($candidate)->{rounds_failed};

hold($voter, 'shared');
$cluster->stop('fast', $leader);
is( $cluster->wait_for(
		sub {
			return 'elected'
			  if grep { $cluster->status($_)->{is_leader} eq 't' } $voter,
			  $candidate;
			return $cluster->counters($candidate)->{rounds_failed} > $failed
			  && 'failed';
		},
		'the outcome of an election'),
	'failed',
	'a node that cannot publish its vote does not send it');
release();

#
# A writer that does not go on
#

($leader, $term) = $cluster->wait_for_leader(above => $term);
hold($leader, 'exclusive');
like($cluster->value($leader, 'SELECT pg_leader_is_leader()'),
	qr/^[tf]$/, 'the lease check does not wait for the lock');

my $reader = IPC::Run::start(
	[
		'psql', '-XAtc',
		'SELECT pg_leader_term()',
		$cluster->node($leader)->connstr('postgres')
	],
	'>' => \my $answer);
is( $cluster->wait_for(
		sub {
			return 'no wait' if PgLeader::Process::has_ended($reader);
			return $cluster->value(
				$leader,
				q{SELECT wait_event FROM pg_stat_activity
				  WHERE query = 'SELECT pg_leader_term()' AND wait_event_type = 'LWLock'}
			);
		},
		'the reader to wait'),
	'pg_leader',
	'a reader waits, and pg_stat_activity names the lock');
release();
$reader->finish;
cmp_ok($answer, '>=', $term, '... then it gets its answer');

$cluster->stop_all;
done_testing();
