# Copies of members, as in a drill on disk snapshots, cannot change the original cluster.
#
# Servers that have a member's whole state, but do not receive what is sent to that member,
# cannot change the cluster.  To the cluster they are disk snapshots, even on a member's host.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IO::Socket::INET;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Process;
use Test::More;

my $cluster =
  PgLeader::Cluster->new(roles => [qw(voter voter voter replica replica)]);
my @voters = (0 .. 2);
my @copies = (3, 4);
$cluster->start_database;
$cluster->wait_until_healthy;
my $primary = $cluster->wait_for_primary;
my $term    = $cluster->status($primary)->{term};

sub roles
{
	my $nodes = $cluster->nodes($primary);

	return join '', map { substr $nodes->{$_}{wanted_role}, 0, 1 } 0 .. 4;
}

# --- By TCP: this server listens where no datagram goes

$cluster->stop('fast', 4);
$cluster->set(4, port => PgLeader::Cluster::Servers::free_udp_port());
$cluster->start(4);
$cluster->wait_for_sql(4, 'SELECT lsn IS NOT NULL FROM pg_leader_status');
ctl_until(
	$cluster,
	sub { join(' ', @_) =~ /does not hear the primary|ending failover/ },
	qw(leave --yes --timeout=1),
	-D => $cluster->node(4)->data_dir);
is(roles(), 'vvvrr', '"leave" on a copy does not end failover');
is( $cluster->value(
		$primary,
		"SELECT count(*) FROM pg_stat_replication WHERE application_name = 'pg_leader_4'"
	),
	0,
	'nor does the copy stream as a member');

# --- By UDP: the cluster has these two elsewhere, and they hear each other

$cluster->stop('fast', @copies);
$cluster->set(4, port => $cluster->udp_port(4));
$cluster->change("SELECT pg_leader_alter_node($_, '127.0.0.1:"
	  . PgLeader::Cluster::Servers::free_udp_port() . "')")
  foreach @copies;
$cluster->start(@copies);
$cluster->wait_for_sql($_,
	'SELECT count(*) = 2 FROM pg_leader_peers WHERE reachable OR is_self')
  foreach @copies;
$cluster->force(3);
$cluster->note_ok(4, qr/was given up/, 'a force gives up the other copy');
$cluster->wait_for_log($_, qr/ignoring the membership|was given up/)
  foreach @voters;
unlike_now(
	join('', map { $cluster->log_of($_) } @voters),
	qr/was given up/,
	'... but not the original cluster');
is_now($cluster->status($primary)->{term}, $term,
	'... which has no election');
ok($cluster->takes_writes($primary), '... and accepts writes');

$cluster->stop_all;

# --- With their memory: the replicas run on, and the cluster has them on another host

$cluster = PgLeader::Cluster->new(roles => [qw(voter replica replica)]);
@copies  = (1, 2);
$cluster->start_database;
$cluster->wait_for_standbys(0);
$term = $cluster->status(0)->{term};

# While a receiver stands still with a full socket, it misses all datagrams.
my @receivers = map { $cluster->status($_)->{receiver_pid} } @copies;
PgLeader::Process::suspend(@receivers);
foreach my $id (@copies)
{
	my $socket = IO::Socket::INET->new(
		Proto    => 'udp',
		PeerAddr => '127.0.0.1:' . $cluster->udp_port($id)
	) or die "could not open a socket: $!";

	$socket->send('x' x $_) foreach (60_000) x 500, (1) x 500;
}
$cluster->ask(0,
	"SELECT pg_leader_alter_node($_, '127.0.0.2:"
	  . PgLeader::Cluster::Servers::free_udp_port() . "')")
  foreach @copies;
kill 'CONT', @receivers;

$cluster->wait_for_sql($_,
	'SELECT count(*) = 2 FROM pg_leader_peers WHERE reachable OR is_self')
  foreach @copies;
$cluster->wait_for(
	sub {
		foreach my $id (@copies)
		{
			my $address = $cluster->address($id);

			return 1
			  if defined $cluster->session($id)
			  ->query("SELECT pg_leader_init('$address', force => true)");
		}
		return 0;
	},
	'the force of the copy that has the most WAL');
$cluster->wait_for_log(0,
	qr/ignoring the membership that a server at "127\.0\.0\.1|was given up/);
unlike_now(
	$cluster->log_of(0),
	qr/was given up/,
	'copies that know its session do not give up the original cluster');
is_now($cluster->status(0)->{term}, $term, '... which has no election');
ok($cluster->takes_writes(0), '... and accepts writes');

done_testing();
