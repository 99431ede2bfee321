# The SQL functions that change the membership.
#
# A cluster without failover is created, grown, changed and shrunk through SQL, until
# none of its first nodes is left; then it loses its majority.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use Test::More;

my $cluster =
  PgLeader::Cluster->new(failover => 0, nodes => 1, without_membership => 1);

# Runs on that node, or on whichever leads.
sub refused
{
	my ($id, $call, $pattern, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	my $error = $cluster->wait_for(
		sub {
			my ($text) = $cluster->error($id // $cluster->leader,
				"SELECT pg_leader_$call");
			return defined $id
			  || $text !~ /is not the leader/ ? $text : undef;
		},
		"the answer to $call");
	like($error, $pattern, $name // "$call is refused");
	return;
}

sub columns
{
	my ($id, @names) = @_;
	return join '|', map { $_ // '' } @{ $cluster->status($id) }{@names};
}

sub roles
{
	my $nodes = $cluster->nodes($cluster->leader);
	return join ' ', map { "$_:$nodes->{$_}{role}" } sort keys %$nodes;
}

# --- A node without a cluster

$cluster->start(0);
$cluster->wait_for_note(0, qr/belongs to no cluster.*pg_leader_init/);
is_now(
	columns(
		0,
		qw(node_count quorum node_role copies min_copies paused membership_version)
	),
	'0|||||f|0',
	'an unattached node has no membership');
is_now(
	$cluster->value(
		0,
		'SELECT (SELECT count(*) FROM pg_leader_nodes) + (SELECT count(*) FROM pg_leader_peers)'
	),
	0,
	'and lists no nodes');

my $port  = $cluster->udp_port(0);
my $spare = PgLeader::Cluster::free_udp_port();
refused(0, "add_node('127.0.0.1:$spare')", qr/does not belong to a cluster/);
refused(0, 'alter_cluster(false)',         qr/does not belong to a cluster/);
refused(0, 'forget_state()', qr/applies only to a cluster that/);
refused(0, "init('127.0.0.1:$spare')",
	qr/port $port, as set by pg_leader\.port/);

$cluster->ask(0,
	"BEGIN READ ONLY; SELECT pg_leader_init(' 127.0.0.1:$port '); COMMIT");
$cluster->wait_for_roles;
is_now(
	columns(0, qw(node_count quorum node_role membership_version note)),
	'1|1|voter|1|',
	'pg_leader_init() makes a cluster of one, in a read-only transaction');
refused(0, "init('127.0.0.1:$port')", qr/belongs to a cluster already/);

# --- One, three, five

$cluster->add;
$cluster->wait_for_note(0,
	qr/node 1 is a replica instead of a voter \(waiting for a third node/);
is(roles(), '0:voter 1:replica', 'the second node waits for a third');
refused(undef, 'transfer(1)', qr/It is a replica/);

$cluster->add(start => 0);
is($cluster->nodes(0)->{2}{note},
	'never heard', 'a node that was added says what it waits for');
$cluster->start(2);
$cluster->wait_for_roles;
is(roles(), '0:voter 1:voter 2:voter', 'with the third, both become voters');

$cluster->add foreach 3, 4;
my $leader = $cluster->wait_for_roles;
eventually
{
	is(columns($leader, qw(node_count quorum)),
		'5|3', 'five nodes need three')
};
eventually
{
	like(
		join('', map { $cluster->log_of($_) } $cluster->ids),
		qr/was asked to add a voter at "127\.0\.0\.1:\d+" by user/,
		'the log says who has added a node');
};

# --- Refusals

my $version = $cluster->status($leader)->{membership_version};
my $taken   = $cluster->address(3);

refused(undef, "add_node('$taken')",      qr/Node 3 has that address/);
refused(undef, "alter_node(4, '$taken')", qr/Node 3 has that address/);
refused(undef, 'remove_node(5)',          qr/no such node/);
refused(undef, 'remove_node(-1)',         qr/no such node/);
refused(undef, 'alter_cluster(true, 6)',  qr/fewer voters than min_copies/);
refused(
	undef,
	'remove_node(pg_leader_node_id())',
	qr/is the leader.*Switch over/s);
refused(
	undef,
	q{alter_node(pg_leader_node_id(), role => 'witness')},
	qr/is the leader.*Switch over/s);
is_now(columns($cluster->wait_for_roles, 'membership_version'),
	$version, 'none of that has changed anything');

# A replica never leads, so the rest does not depend on elections.
$cluster->switch_away_from(4);
$cluster->change(q{SELECT pg_leader_alter_node(4, role => 'Replica')});
$cluster->wait_for_roles(4 => 'replica');
like(
	$cluster->wait_for(
		sub {
			my ($error) =
			  $cluster->error(4, 'SELECT pg_leader_remove_node(3)');
			return $error =~ /No leader is known/ ? undef : $error;
		},
		'node 4 to know the leader'),
	qr/node 4 is not the leader.*Connect to node [0-3] \(127\.0\.0\.1, port \d+\)/s,
	'another node names the leader');
$cluster->change(q{SELECT pg_leader_alter_node(4, role => 'voter')});
$cluster->wait_for_roles(4 => 'voter');

# --- All of the first three go

$cluster->start_sampler;
$cluster->remove(0);
$cluster->wait_for_note(0, qr/^this node was removed from the cluster/);
eventually
{
	is(columns(0, qw(node_role leader_id)),
		'removed|', 'a removed node learns of it');
};
$cluster->remove(1);
$cluster->add;
$cluster->wait_for_roles;
$cluster->remove(2);
$leader = $cluster->wait_for_roles;
$cluster->check_samples('while nodes are replaced');
$cluster->stop('fast', 0, 1, 2);

is(roles(), '3:voter 4:voter 5:voter', 'the other nodes keep their IDs');
eventually
{
	is(columns($leader, qw(node_count quorum)), '3|2',
		'three nodes need two');
};
$cluster->value_is(
	$leader,   'SELECT array_agg(node_id) FROM pg_leader_peers',
	'{3,4,5}', 'pg_leader_peers leaves out the gaps');
refused($leader, 'transfer(1)', qr/there is no node 1/);

# --- A node moves

$cluster->switch_away_from(5);
$cluster->stop('fast', 5);
$cluster->{udp_ports}[5] = PgLeader::Cluster::free_udp_port();
$cluster->set(5, port => $cluster->udp_port(5));
$cluster->wait_for(
	sub {
		$cluster->session($cluster->leader)
		  ->query(
			"SELECT pg_leader_alter_node(5, '" . $cluster->address(5) . "')");
	},
	'node 5 to be moved');
$cluster->start(5);
$cluster->wait_for_roles;
is( $cluster->nodes(5)->{5}{address},
	$cluster->address(5),
	'a node that has moved learns its new address');

# --- Pause

$cluster->change('SELECT pg_leader_alter_cluster(paused => true)');
$leader = $cluster->wait_for_roles;
my ($one, $other) = grep { $_ != $leader } $cluster->ids;
$cluster->wait_for_note($one, qr/paused, so no other node takes over/);

$cluster->kill9($leader);
$cluster->wait_for_note($_,
	qr/paused, so only node $leader can be elected.*paused => false/)
  foreach $one, $other;
refused($one, "remove_node($leader)", qr/paused and has no leader/);

# An election between its two changes may make the second one fail.
my $is_done = $cluster->session($one)
  ->query('SELECT pg_leader_alter_cluster(paused => false, min_copies => 2)');
$cluster->wait_for(sub { columns($other, 'paused') eq 'f' },
	'the resumption');
$cluster->wait_for_roles;
like_now(
	columns($other, qw(paused min_copies)),
	$is_done ? qr/^f\|2$/ : qr/^f\|/,
	'a voter resumes a cluster that has no leader');

# --- A change that would leave no majority

my $gone = $leader;
$cluster->change('SELECT pg_leader_alter_cluster(min_copies => 1)');
$cluster->wait_for(
	sub {
		!grep { $cluster->peers($_)->[$gone]{reachable} eq 't' } $one, $other;
	},
	"node $gone to be missed");
refused(
	undef,
	"remove_node($one + $other - pg_leader_node_id())",
	qr/Too few of the remaining nodes are running/,
	'a running node cannot be removed while the majority depends on it');

# --- A request that outlasts its call

$cluster->change('SELECT pg_leader_alter_cluster(paused => true)');
my $last     = $cluster->wait_for_roles;
my $survivor = $one + $other - $last;
$cluster->stop('immediate', $last);
$cluster->wait_for_note($survivor,
	qr/no majority is available.*pg_leader_init\(\) with force/);
my $pre_votes = $cluster->counters($survivor)->{pre_votes_begun};
my $error     = '';
my $client    = IPC::Run::start(
	[
		'psql', '-X',
		'-d',   $cluster->node($survivor)->connstr('postgres'),
		'-c',   'SELECT pg_leader_alter_cluster(paused => false)'
	],
	'<',
	\undef,
	'2>',
	\$error);
$cluster->wait_for(
	sub { $cluster->counters($survivor)->{pre_votes_begun} > $pre_votes },
	"node $survivor to campaign");
$cluster->ask($survivor,
		'SELECT pg_cancel_backend(pid) FROM pg_stat_activity'
	  . q{ WHERE query LIKE 'SELECT pg_leader_alter_cluster%'});
$client->finish;
like(
	$error,
	qr/canceling statement.*The request to resume the cluster may still take effect/s,
	'a call that waits can be canceled, and tells what that means');

# --- Force

refused($survivor, 'forget_state()', qr/pg_leader_init\(\) with force/);
my $term = $cluster->status($survivor)->{term};
$cluster->ask($survivor,
		"SELECT pg_leader_init('"
	  . $cluster->address($survivor)
	  . "', force => true)");
$cluster->leave($_) foreach $gone, $last;
$cluster->wait_for_leader(above => $term + 100);
is(roles(), "$survivor:voter", 'force makes a cluster of the survivor');

# It has just started, and so has heard nobody yet.  It must not lose a slow leader.
my $new = $cluster->add(settings =>
	  { election_timeout_min => '4s', election_timeout_max => '5s' });
refused(
	$new,
	"init('" . $cluster->address($new) . "', force => true)",
	qr/The cluster has a leader/,
	'force is refused while there is a leader');

$cluster->stop_all;
done_testing();
