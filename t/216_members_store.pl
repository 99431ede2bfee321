# pg_leader_store_membership(), which turns a fixed list into a stored membership.
#
# If this broke, the function would not wait until no running node would be harmed by it.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Datagram;
use PgLeader::Peer;
use Test::More;

# Only node 0 leads.
# The first step is to store a fixed list.
my $cluster = PgLeader::Cluster->new(
	failover      => 0,
	fixed_list    => 1,
	node_settings => { 1 => { priority => 0 }, 2 => { priority => 0 } });
$cluster->start_all;
$cluster->wait_for_leader;

# Until the answer is about the last acknowledgement.  It must never succeed.
sub refused_as
{
	my ($pattern, $name, $before) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	ok( $cluster->wait_for(
			sub {
				$before->() if $before;
				my ($error) =
				  $cluster->error(0, 'SELECT pg_leader_store_membership()');
				return $error =~ $pattern;
			},
			"a refusal like $pattern"),
		$name);
	return;
}

# The setting is gone from the files by now.
refused_as(qr/Node 0 still has pg_leader\.initial_state = 'new'.*reload/s,
	'the leader checks its own initial_state');
$cluster->reload(0);
refused_as(
	qr/Node 1 still has pg_leader\.initial_state/,
	'and, once it has reloaded, that of the others');
unlike_now(
	$cluster->log_of(0),
	qr/cannot be changed without restarting/,
	'the removal of the setting demands no restart');

# Older versions send no nonce in an acknowledgement.  Node 2 is still in the way.
$cluster->stop('fast', 1);
my $peer = PgLeader::Peer->new(cluster => $cluster, id => 1, to => 0);
$peer->open_session(42);
my %heartbeat =
  $peer->receive(sub { $_[0]{type} == PgLeader::Datagram::HEARTBEAT },
	'a heartbeat');
refused_as(
	qr/Node 1 runs an older version/,
	'a node with an older version prevents it',
	sub {
		my $term = $cluster->status(0)->{term};
		$peer->send(
			$peer->message(
				42,
				type         => PgLeader::Datagram::HEARTBEAT_ACK,
				term         => $term,
				subject_term => $term,
				round        => $heartbeat{round},
				promise_ns   => $heartbeat{promise_ns}));
	});
$peer->close;

$cluster->start(1);
$cluster->store;
eventually
{
	is( join(' ', map { $cluster->status($_)->{membership_version} } 0 .. 2),
		'1 1 1',
		'otherwise all nodes store the membership');
};
$cluster->change('SELECT pg_leader_store_membership()');
is_now($cluster->status(0)->{membership_version},
	1, 'a second call changes nothing');

is($cluster->add(settings => { priority => 0 }),
	3, 'the cluster can then grow');
$cluster->wait_for_roles(3 => 'voter');

# The leader stores a change that nobody confirms.  On a slow machine it may have lost
# its lease before the call, and then it has to say that nothing was done.
$cluster->freeze($_) foreach 1, 2;
my (undef, $sqlstate) =
  $cluster->error(0, 'SELECT pg_leader_alter_cluster(paused => true)');
$cluster->thaw($_) foreach 1, 2;
$cluster->wait_for_roles;
like_now(
	"$sqlstate " . $cluster->status(1)->{paused},
	qr/^(40003 t|55000 f)$/,
	'an error tells whether the change may still take effect');
note "the SQLSTATE was $sqlstate";

$cluster->stop_all;
done_testing();
