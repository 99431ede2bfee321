# The stored membership across kills, changed settings and lost state files.
#
# A stored membership: it survives kills and wins over the settings, a node
# that has lost its state returns by itself, every change is logged, and the
# algorithm log of all this replays.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Cluster;
use PgLeader::EventLog;
use PostgreSQL::Test::Utils;
use Test::More;

# The first step is to store a fixed list.
my $cluster =
  PgLeader::Cluster->new(failover => 0, fixed_list => 1, steady => 1);
my $events  = PgLeader::EventLog->new($cluster);
my $setting = $cluster->membership;

sub members
{
	my ($id) = @_;
	return $cluster->value($id,
		"SELECT string_agg(node_id || ' ' || address || ' ' || role, ', ' ORDER BY node_id) FROM pg_leader_nodes"
	);
}

# Of a running node, as its algorithm log has it.
sub incarnation
{
	my ($id, $of) = @_;
	my ($incarnation) =
	  $events->wait_for($id, event => 'membership')->{members} =~
	  /(?:^|,)$of:\w+:\w+:(\w+)/;
	return $incarnation;
}

sub wait_for_return
{
	my ($id, $former) = @_;

	$cluster->wait_for(sub { incarnation($id, $id) ne $former },
		"a new incarnation of node $id");
	return $cluster->wait_for_roles;
}

sub wait_for_change
{
	my ($id, $text) = @_;

	$cluster->wait_for_log($id, qr/LOG:  \Q$text\E$/m);
	$cluster->value_is($id,
		"SELECT count(*) FROM pg_leader_history WHERE reason = '$text'",
		1, "node $id logs \"$text\", and has it in its history");
	return;
}

$events->enable($_, 'replay') foreach $cluster->ids;
$cluster->start_all;
$cluster->wait_for_leader;
is($cluster->state_of(0)->{version}, 1, 'the setting keeps record 1');
$cluster->store;
is($cluster->state_of($_)->{version}, 2, "node $_ has record 2")
  foreach $cluster->ids;

# A node that waits for a cluster.
$cluster->make_server(3);
$events->enable(3, 'replay');
$cluster->start(3);
$cluster->wait_for_log(3, qr/LOG:  node 3 belongs to no cluster/);
$cluster->wait_for(sub { ($cluster->try_status(3) // {})->{standing} },
	'the ticker of node 3');
ok( !-e $cluster->state_directory(3) . '/state',
	'a node without a cluster writes no state');

my $address = $cluster->address(3);
$cluster->change("SELECT pg_leader_add_node('$address', 'replica')",
	qr/has that address/);
$cluster->wait_for_roles;
$cluster->wait_for_log(3, qr/LOG:  node 3 has created a new state/);
unlike_now($cluster->log_of(3), qr/WARNING:|is lost/, 'and joins calmly');
wait_for_change(0, "node 3 at $address was added as a replica");

$cluster->change("SELECT pg_leader_alter_node(3, role => 'voter')");
$cluster->wait_for_roles;
wait_for_change(0, 'node 3 was a replica, and is now a voter');

# Node 0 keeps the old setting, node 1 has none, and node 2 claims to be alone
# with two others in a new cluster.
my $before = members(0);
$cluster->kill9($_) foreach $cluster->ids;
$cluster->set(0, cluster => $setting);
$cluster->set(1, cluster => '');
$cluster->set(
	2,
	cluster       => '127.0.0.1:1,127.0.0.1:2,' . $cluster->address(2),
	initial_state => 'new');
$cluster->start_all;
$cluster->wait_for_roles;
is_now(members($_), $before, "node $_ has its membership after a kill")
  foreach $cluster->ids;

foreach my $id (0, 2)
{
	$cluster->wait_for_note($id, qr/pg_leader.cluster is ignored/);
	$cluster->wait_for_log($id, qr/WARNING:  ignoring pg_leader.cluster/);
	eventually
	{
		is( scalar(
				() =
				  $cluster->log_of($id) =~
				  /WARNING:  ignoring pg_leader.cluster because it differs/g),
			1,
			"node $id warns once of its setting");
	};
}
unlike_now(
	$cluster->log_of(1),
	qr/ignoring pg_leader.cluster/,
	'an empty setting is no reason to warn');

# Node 0 loses its list, and starts from a setting that is out of date.
my $former = incarnation(0, 0);
$cluster->stop('fast', 0);
unlink glob $cluster->state_directory(0) . '/members.*';
$cluster->start(0);
$cluster->wait_for_log(0, qr/Membership file "[^"]+" does not exist/);
wait_for_return(0, $former);
eventually
{
	is(members(0), $before, 'a node that has lost its list is a voter again');
};
wait_for_change(1, 'state file of node 0 was replaced');

# Node 3 is set back in place, as by a snapshot of its file system.
$former = incarnation(3, 3);
$cluster->stop('fast', 3);
my %snapshot = map { $_ => slurp_file($_) }
  map { glob $cluster->state_directory(3) . "/$_" } 'state', 'members.*';
$cluster->start(3);
$cluster->change('SELECT pg_leader_alter_cluster(min_copies => 2)');
wait_for_change(1, 'min_copies was changed from 1 to 2');
$cluster->wait_for(
	sub {
		my $nodes = $cluster->nodes(1);
		return ($nodes->{3}{membership_version} // 0) ==
		  $nodes->{1}{membership_version};
	},
	'node 1 to hear of the later state of node 3');
$cluster->stop('fast', 3);
foreach my $path (keys %snapshot)
{
	open my $file, '>:raw', $path or die "could not write \"$path\": $!";
	print $file $snapshot{$path};
	close $file or die "could not write \"$path\": $!";
}
$cluster->start(3);
$cluster->wait_for_log(3,
	qr/WARNING:  state file of node 3 is lost: .*\n.*\n.*readmits the node automatically/
);
wait_for_return(3, $former);
eventually
{
	is(members(3), $before, 'a node that was restored is a voter again');
};

$cluster->change('SELECT pg_leader_alter_cluster(paused => true)');
wait_for_change(1, 'automatic failover was paused');
$cluster->change('SELECT pg_leader_alter_cluster(paused => false)');
wait_for_change(1, 'automatic failover was resumed');

# Node 3 falls silent before node 2 does, so its loss would be logged first.
$cluster->remove(3);
wait_for_change(1, "node 3 at $address was removed from the cluster");
$events->wait_for(1, event => 'membership', members => qr/,3:removed:/);
my $seen = () = $events->events(1);
$cluster->stop('fast', 3, 2);
my $lost = $cluster->wait_for(
	sub {
		my @events = $events->events(1);
		my %lost   = map { $_->{peer} => 1 }
		  grep { $_->{event} eq 'peer' && $_->{state} eq 'lost' }
		  splice @events, $seen;
		return $lost{2} ? \%lost : undef;
	},
	'node 1 to miss node 2');
ok(!$lost->{3}, 'nobody misses a removed node');
$cluster->stop_all('fast');

SKIP:
{
	skip 'there is no C compiler "gcc"', 3
	  if system('gcc --version >/dev/null 2>&1') != 0;

	my @files = map { $events->file($_) } 0 .. 3;
	my $text  = join '', map { slurp_file($_) } @files;

	ok( $text =~ /event=in_request / && $text =~ /event=in_roster /,
		'the algorithm log has requests and received memberships');
	my ($output) = run_command([ PgLeader::Build::replay(), @files ]);
	like($output, qr/^replay ok$/m, 'and it replays');
	unlike($output, qr/skipped/, 'in full');
}

done_testing();
