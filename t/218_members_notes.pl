# The notes and the membership functions of a cluster with a witness.
#
# Two voters and a witness: what the views say while nodes fail, and that the functions
# work on a server that accepts no writes.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use Test::More;

my $cluster = PgLeader::Cluster->new(nodes => 1);
$cluster->start_database;

$cluster->note_ok(0, qr/on one node only/, 'a single node has the only copy');

$cluster->add;
my $witness = $cluster->add(role => 'witness');
my $primary = $cluster->wait_until_healthy;
$cluster->note_ok($_, qr/^$/, "node $_ of a whole cluster has no note")
  foreach 0 .. 2;
$cluster->status_is($primary, 'copies', 2, 'commits are on both voters');
is_now($cluster->peers($primary)->[$witness]{database_role},
	undef, 'the witness is neither primary nor standby');
is_now(
	$cluster->value(
		$primary,
		"SELECT count(*) FROM pg_leader_check() WHERE peer = $witness"),
	0,
	'and pg_leader_check() tries no login there');

# setup makes room for ten.
$cluster->stop('fast', 1 - $primary, $primary);
$cluster->node($_)->append_conf('postgresql.conf', 'max_wal_senders = 4')
  foreach 0, 1;
$cluster->start_all;
$cluster->wait_until_healthy;

my @replicas = map { $cluster->add(role => 'replica', start => 0) } 1, 2;
like(
	(   $cluster->error(
			$cluster->leader,
			"SELECT pg_leader_add_node('127.0.0.1:"
			  . PgLeader::Cluster::free_udp_port() . "')"))[0],
	qr/would serve 4 standbys.*max_wal_senders is 4/,
	'a node is not added unless the primary could serve it');
$cluster->remove($_) foreach @replicas;

# --- The standby fails

$cluster->change('SELECT pg_leader_alter_cluster(min_copies => 2)');
$primary = $cluster->wait_for_standbys($cluster->wait_for_roles);
my $standby = 1 - $primary;
$cluster->stop('immediate', $standby);
$cluster->note_ok(
	$primary,
	qr/commits wait because only 0 of 1 .* and min_copies is 2/,
	'commits wait for min_copies');

$cluster->change('SELECT pg_leader_alter_cluster(min_copies => 1)');
$cluster->wait_for_roles($standby => 'witness');
$cluster->ask_primary('INSERT INTO written VALUES (1)');
$cluster->status_is($primary, 'copies', 1, 'lowering it lets them go on');
my $suspended =
  qr/node $standby is a suspended voter instead of a full voter/;
$cluster->note_ok(
	$primary,
	qr/on one node only; $suspended \(silent.*no other node can take over/,
	'with one copy');

# --- The only voter fails

$cluster->stop('immediate', $primary);
$cluster->start($standby);
$cluster->note_ok(
	$_,
	qr/the only voter, node $primary, is down: start it/,
	"node $_ tells why there is no leader") foreach $standby, $witness;

# Without the witness, nobody can tell it of its cluster.
$cluster->stop('fast', $standby, $witness);
PostgreSQL::Test::Utils::system_or_bail('rm', '-r',
	$cluster->state_directory($standby));
$cluster->start($standby);
$cluster->wait_for_note($standby, qr/belongs to no cluster/);
my $init = "SELECT pg_leader_init('" . $cluster->address($standby) . "'";
like(
	($cluster->error($standby, "$init)"))[0],
	qr/data of this node has been part of a cluster/,
	'a node that has lost its state creates no second cluster');
$cluster->ask($standby, "$init, force => true)");
$cluster->status_is($standby, 'node_count', 1, 'unless it is forced to');
$cluster->stop('immediate', $standby);

# --- The primary loses its majority

$cluster->start($primary, $witness);
$cluster->wait_for_primary;
$cluster->stop('immediate', $witness);
$cluster->note_ok(
	$primary,
	qr/no majority is available/,
	'a primary names the remedy');

# The server restarts, perhaps before it has answered.
$cluster->session($primary)
  ->query(
	"SELECT pg_leader_init('" . $cluster->address($primary) . "', true)");
$cluster->ask_primary('INSERT INTO written VALUES (2)');
is($cluster->value($primary, 'SELECT sum(id) FROM written'),
	3, 'which lets it go on alone, with its data');

$cluster->stop_all;
done_testing();
