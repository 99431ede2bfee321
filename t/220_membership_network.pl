# The distribution of the membership, and changes of addresses.
#
# A stored membership reaches nodes that are new or were away, and addresses
# change while the servers run.
#
# If this broke, a node could not join or return without a change of its
# settings, or a server with another secret could be made part of a cluster.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Cluster;
use Test::More;

# Node 0 is the only voter until the last part, so nobody else can be elected.
my $cluster = PgLeader::Cluster->new(
	failover           => 0,
	nodes              => 4,
	without_membership => 1,
	steady             => 1,
	settings           => { listen_addresses => '' });

# Peers accept a node's messages only if it sends from this address.
sub address
{
	my ($id, $network) = @_;
	return "'127.0.$network.1$id:" . $cluster->udp_port($id) . "'";
}

sub change
{
	my ($call) = @_;

	$cluster->change("SELECT pg_leader_$call",
		qr/has that address|no such node/);
	return;
}

sub members
{
	my ($id) = @_;
	return $cluster->value($id,
		"SELECT string_agg(node_id || ' ' || address, ',' ORDER BY node_id) FROM pg_leader_nodes"
	) // '';
}

# The node has node 0's membership, and node 0 has heard that from it.
sub wait_until_in_touch
{
	my ($id) = @_;

	$cluster->wait_for(
		sub {
			members($id) eq members(0)
			  && (
				$cluster->value(0,
						'SELECT n.membership_version = s.membership_version'
					  . " FROM pg_leader_nodes n, pg_leader_status s WHERE n.node_id = $id"
				) // '') eq 't';
		},
		"node $id to have the current membership");
	return;
}

my $secret_file = $cluster->node(2)->basedir . '/secret';
$cluster->write_secret($secret_file, 'another secret, of another cluster');
$cluster->start(0, 1, 2);
foreach my $id (0, 1, 2)
{
	$cluster->wait_for(
		sub {
			my $status = $cluster->status($id);
			return 3 == grep { $status->{"${_}_pid"} }
			  qw(receiver ticker sender);
		},
		"the workers of node $id to run");
}

# This host does not have the address, as after a move.  A node that is alone sends
# nothing.
$cluster->ask(0,
	"SELECT pg_leader_init('192.0.2.1:" . $cluster->udp_port(0) . "')");
$cluster->stop('fast', 0);
$cluster->start(0);
change('alter_node(0, ' . address(0, 1) . ')');
eventually
{
	like(members(0), qr/^0 127\./,
		'a node runs although its address is gone');
};

my @workers = map { $cluster->pipeline_pids($_) } 0, 1;
change('add_node(' . address(1, 1) . ", 'replica')");
wait_until_in_touch(1);
is($cluster->pipeline_pids(1),
	$workers[1], 'a node joins without restarting its workers');

change('add_node(' . address(2, 1) . ", 'replica')");
$cluster->wait_for_log(2, qr/dropped a datagram of node \d .*: tag/);
is_now(members(2), '', 'a membership with another signature is ignored');
$cluster->write_secret($secret_file, $PgLeader::Cluster::secret);
$cluster->reload(2);
wait_until_in_touch(2);
pass('with the right secret, the node joins');

# While node 1 is away, all nodes that it knows move, and the list grows beyond
# one datagram.  Nothing listens at the long addresses.
$cluster->stop('fast', 1);
change("add_node('localhost:" . $cluster->udp_port(3) . "', 'replica')");
my $unused_port = PostgreSQL::Test::Cluster::get_free_port();
my @absent      = 4 .. 23;
foreach my $id (@absent)
{
	my $host = '0000:0000:0000:0000:0000:ffff:127.100.100.' . (100 + $id);
	change("add_node('[$host]:$unused_port', 'replica')");
}
foreach my $id (2, 0)
{
	change("alter_node($id, " . address($id, 2) . ')');
	wait_until_in_touch(2);
}
is($cluster->pipeline_pids(0),
	$workers[0], 'a leader moves without restarting its workers');

$cluster->start(1, 3);
wait_until_in_touch(1);
eventually
{
	is(scalar(split /,/, members(1)),
		24,
		'a node that was away receives a long list from an unknown address');
};
wait_until_in_touch(3);
pass('a host name is resolved while the server runs');

# Followers have each other's addresses too.
change("remove_node($_)") foreach @absent;
change("alter_node($_, role => 'voter')") foreach 1, 2, 3;
$cluster->wait_for_roles;
my ($leader) = $cluster->wait_for_leader;
my @others = grep { $_ != $leader } $cluster->ids;
$cluster->stop('immediate', $leader);
$cluster->wait_for_leader(among => \@others, not => $leader);
pass('the nodes that joined elect a leader');
eventually
{
	cmp_ok(
		scalar(
			grep {
				$cluster->value($_,
					"SELECT received FROM pg_stat_leader_messages WHERE type = 'resign'"
				)
			} @others),
		'>',
		0,
		'and have received the prepared resignation');
};

$cluster->stop_all('fast');
done_testing();
