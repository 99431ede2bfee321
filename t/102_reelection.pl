# The election after a leader has crashed, stopped or stepped down, without a database.
#
# If this broke, nobody would take over from a leader that dies or leaves, or
# the old one would believe for a while that it still leads.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster = PgLeader::Cluster->new(failover => 0, steady => 1);
$cluster->start_all;
$cluster->start_sampler;
my ($leader, $term) = $cluster->wait_for_leader;

my %loss = (
	'SIGKILL of the postmaster' => sub { $cluster->kill9($leader) },
	'power failure'             => sub { $cluster->power_off($leader) },
	'immediate shutdown' => sub { $cluster->stop('immediate', $leader) },
	'fast shutdown'      => sub { $cluster->stop('fast',      $leader) });

foreach my $how (sort keys %loss)
{
	my @others = grep { $_ != $leader } $cluster->ids;
	my $old    = $leader;

	$loss{$how}->();
	($leader, my $new_term) = $cluster->wait_for_leader(
		among => \@others,
		above => $term);
	isnt($leader, $old, "$how: another node leads");
	cmp_ok($new_term, '>', $term, "$how: in a greater term");

	# Back as a follower, unless a further election happens to make it leader.
	$cluster->start($old);
	my $role = $cluster->wait_for(
		sub {
			($leader, $term) = $cluster->wait_for_leader;
			my $status = $cluster->status($old);
			return
				 $status->{term} == $term
			  && $status->{role} =~ /^(follower|leader)$/
			  && $status->{role};
		},
		"$how: the old leader to take part again");
	is( $role,
		$leader == $old ? 'leader' : 'follower',
		"$how: the old leader is back");
	cmp_ok($cluster->state_of($old)->{term},
		'>=', $new_term, "$how: and has learnt the new term, durably");
}

#
# A crash restart must not block the election for a whole timeout, nor go on with what
# the old life left in shared memory
#

foreach my $round (1 .. 2)
{
	($leader, $term) = $cluster->wait_for_leader;
	my $old      = $leader;
	my @others   = grep { $_ != $old } $cluster->ids;
	my $launcher = $cluster->status($old)->{launcher_pid};
	my %from     = map { $_ => $cluster->log_size($_) } $cluster->ids;

	# Any of the server's processes will do.
	kill 'KILL', $cluster->value($old, 'SELECT pg_backend_pid()');

	# On a busy machine it may be the old one again.
	($leader, my $new_term) = $cluster->wait_for_leader(above => $term);
	cmp_ok($new_term, '>', $term, "crash $round: a new term");
	$cluster->wait_for(
		sub {
			grep {
				$cluster->log_of($_, $from{$_}) =~
				  /has lost leader $old of term \d+: leader resigned/
			} @others;
		},
		'a node to have heard the resignation of the old leader');
	pass("crash $round: the old leader resigned as it exited");

	my $status = $cluster->wait_for(
		sub {
			my $status = $cluster->try_status($old) // return undef;
			return
				 $status->{launcher_pid}
			  && $status->{launcher_pid} != $launcher
			  && $status->{standing} eq 'member'
			  && $status;
		},
		"crash $round: node $old to be back");
	$cluster->log_ok(
		$old,
		qr/all server processes terminated; reinitializing/,
		"crash $round: its server restarted by itself",
		$from{$old});
	($leader, my $last_term) = $cluster->wait_for_leader;
	cmp_ok($last_term, '>=', $new_term, "crash $round: all agree again");
	cmp_ok($cluster->state_of($old)->{term},
		'>=', $new_term, "crash $round: also on its disk");
}

#
# Stepping down
#

my ($follower) = $cluster->others($leader);
my ($message, $code) =
  $cluster->error($follower, 'SELECT pg_leader_step_down()');
is($code, '55000', 'a follower cannot step down');

foreach my $round (1 .. 3)
{
	# A node that has just restarted cannot succeed yet.
	$cluster->wait_for(
		sub {
			($leader, $term) = $cluster->wait_for_leader;
			return 2 == grep { defined $_->{rank} }
			  @{ $cluster->peers($leader) };
		},
		'both followers to have a rank');
	my %begun =
	  map { $_ => $cluster->counters($_)->{elections_begun} } $cluster->ids;
	my $successor = $cluster->value($leader, 'SELECT pg_leader_step_down()');
	isnt($successor, $leader, "step down $round: it names a successor");

	# On a busy machine, it may lose that election.
	$cluster->wait_for_leader(above => $term);
	eventually
	{
		cmp_ok($cluster->counters($successor)->{elections_begun},
			'>', $begun{$successor},
			"step down $round: which stands for election");
	};
}

$cluster->check_samples('leaders lost in every way');

#
# Smart shutdown: the leader leads until its last client has left
#

($leader, $term) = $cluster->wait_for_leader;
my @others = $cluster->others($leader);
my $client = $cluster->open_session($leader, 'SELECT');
my $from   = $cluster->log_size($leader);

$cluster->session($leader)->close;
kill 'TERM', $cluster->node($leader)->{_pid};
$cluster->wait_for_log($leader, qr/received smart shutdown request/, $from);
$cluster->wait_for_heartbeats($others[0], 10);
is($client->query('SELECT pg_leader_fencing_token()')->[0][0],
	$term, 'smart shutdown: the leader leads while it has a client');
$client->close;
$cluster->wait_for_end($leader);
(undef, my $new_term) = $cluster->wait_for_leader(
	among => \@others,
	above => $term);
cmp_ok($new_term, '>', $term, '... and another node after that');

$cluster->stop_all;
done_testing();
