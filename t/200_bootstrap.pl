# The bootstrap of a fixed list by pg_leader.initial_state.
#
# If this broke, a new cluster would never get its first leader, or a node
# that lost its data and was set up again would vote a second time, and there
# could be two leaders in one term.

use strict;
use warnings;

use File::Path qw(rmtree);
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

# Only a fixed list has a bootstrap.
my $cluster = PgLeader::Cluster->new(failover => 0, fixed_list => 1);

#
# One node is late
#

$cluster->start(0, 1);
foreach my $id (0, 1)
{
	# "met" says that they know each other's state; more needs the third.
	$cluster->wait_for(
		sub {
			my $status = $cluster->status($id);
			return
				 $status->{standing} eq 'new'
			  && ($status->{note} // '') =~ /\b2\b/
			  && ($status->{note} // '') !~ /\b[01]\b/;
		},
		"node $id to wait for node 2 alone");
}
foreach my $id (0, 1)
{
	my $status = $cluster->status($id);
	is_now($status->{standing}, 'new',
		"node $id: the cluster is not born yet");
	like_now($status->{note}, qr/\b2\b/, "node $id says for whom it waits");
	is_now($status->{awaited}, '{2}', "node $id: so does a column");
	is_now($status->{leader_id}, undef,
		"node $id: no leader without the third");
	is_now($status->{term}, 0, "node $id: no term either");
	is($cluster->value($id, q{SELECT pg_leader_wait('10 ms')}),
		undef, "node $id: waiting for a leader ends at its timeout");
}

# A node whose list is longer would count another majority.
$cluster->set(2,
		cluster => $cluster->membership
	  . ', 127.0.0.1:'
	  . $cluster->free_udp_port);
$cluster->start(2);
ok( $cluster->wait_for(
		sub {
			$cluster->peers(0)->[2]{note} =~
			  /^never heard.*dropped: another cluster name or number of nodes$/;
		},
		'node 0 to drop the datagrams of node 2'),
	'a peer with another number of nodes is not heard, and the note says why'
);
eventually
{
	cmp_ok($cluster->counters(0)->{dropped_fingerprint},
		'>', 0, '... and it is counted');
};
$cluster->stop('fast', 2);
rmtree $cluster->state_directory(2);
$cluster->set(2, cluster => $cluster->membership);

$cluster->start(2);
my ($leader, $term) = $cluster->wait_for_leader;
pass('with the third node there is a leader');
foreach my $id ($cluster->ids)
{
	$cluster->wait_for(sub { $cluster->status($id)->{standing} eq 'member' },
		"node $id to be a member");
	is($cluster->state_of($id)->{standing},
		'member', "node $id is a member, durably");
	$cluster->wait_for_log($id,
		qr/LOG:  node $id joined its cluster in term \d+ after [\d.]+ m?s\n/);
}

$cluster->stop_all;

#
# One node is declared new a second time
#

foreach my $case ('a follower', 'the leader')
{
	$cluster = PgLeader::Cluster->new(failover => 0, fixed_list => 1);
	$cluster->start_all;
	($leader, $term) = $cluster->wait_for_leader;
	my $victim = $case eq 'the leader' ? $leader : ($leader + 1) % 3;
	my @others = grep { $_ != $victim } $cluster->ids;

	$cluster->stop('immediate', $victim);
	rmtree $cluster->state_directory($victim);
	$cluster->set($victim, initial_state => 'new');
	$cluster->start($victim);

	$cluster->wait_for(
		sub { $cluster->status($victim)->{standing} eq 'amnesiac' },
		"node $victim to find out that the cluster lives already");
	my ($new_leader, $new_term) =
	  $cluster->wait_for_leader(among => \@others);
	$cluster->wait_for(
		sub {
			my $known =
			  $cluster->value($victim, 'SELECT pg_leader_leader_id()');
			return defined $known && $known == $new_leader;
		},
		"node $victim to hear of the leader");

	my $status = $cluster->status($victim);
	is_now($status->{standing}, 'amnesiac',
		"$case declared new: it is amnesiac");
	is_now($status->{is_leader}, 'f', "$case declared new: it does not lead");
	isnt_now($status->{note} // '', '', "$case declared new: it says why");
	is($cluster->state_of($victim)->{standing},
		'amnesiac', "$case declared new: amnesiac, durably");

	# Long enough for several elections, if it were a candidate.
	$cluster->wait_for_heartbeats($victim, 50);
	$status = $cluster->status($victim);
	is_now($status->{voted_for}, undef,
		"$case declared new: it does not vote");
	is_now($status->{role}, 'follower', "$case declared new: nor campaign");
	($new_leader) = $cluster->wait_for_leader(among => \@others);
	my $seen = $cluster->peers($new_leader)->[$victim];
	is($seen->{acknowledges}, 'f', "$case declared new: nor acknowledge");
	is($seen->{standing}, 'amnesiac',
		"$case declared new: the others see it");

	# It is not born a second time, whatever it is told.
	$cluster->stop('fast', $victim);
	$cluster->start($victim);
	$cluster->wait_for_heartbeats($victim, 20);
	is_now($cluster->status($victim)->{standing},
		'amnesiac', "$case declared new and restarted: still amnesiac");
	$cluster->stop_all;
}

done_testing();
