# When "pg_leaderctl recover" is refused, and what becomes of the survivors.

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	roles      => [qw(voter voter witness replica)],
	initdb     => 1,
	sick_hosts => 1);
my ($first, $second, $witness, $replica) = $database->ids;
$database->start_database;

sub force
{
	my ($id, @options) = @_;
	my ($status, undef, $errors) =
	  $database->try_set_up($id, qw(recover --yes), @options);

	return "$status $errors";
}

sub join_replica
{
	my ($id, @options) = @_;
	my ($status, undef, $errors) =
	  $database->try_set_up($id, 'setup',
		'--secret-file=' . $database->join_file($replica), @options);

	die "setup failed for node $id: $errors" if $status != 0;
	return;
}

sub noted
{
	my ($id, $words) = @_;

	$database->wait_for_sql($id,
		"SELECT note LIKE '%$words%' FROM pg_leader_status");
	return;
}

sub await_no_leader
{
	$database->wait_for_sql($_,
		'SELECT coalesce(leader_id, known_leader_id) IS NULL FROM pg_leader_status'
	) foreach @_;
	return;
}

$database->node($first)
  ->safe_psql('postgres', 'INSERT INTO written VALUES (1)');
like(force($second), qr/^1 .*has a leader/s, 'not beside a leader');

# --- The primary has lost its majority, and its WAL goes on reaching a survivor

$database->stop('immediate', $second, $witness);
$database->wait_for_state($first, 'read-only');
$database->wait_for_sql($replica,
	'SELECT leader_id IS NULL FROM pg_leader_status');
$database->ask($first, 'CHECKPOINT');
my $end = $database->value($first, 'SELECT pg_current_wal_flush_lsn()');
$database->wait_for_sql($replica,
	"SELECT lsn >= '$end' FROM pg_leader_status");
my $received = $database->value($first, 'SELECT now()');
$database->wait_for_sql($first,
	"SELECT now() - last_heard > '$received' FROM pg_leader_peers WHERE node_id = $replica"
);
like(force($first, '--dry-run'),
	qr/^0 /, 'a primary without a majority may be forced');
like(
	force($replica, '--dry-run'),
	qr/^1 .*lost its majority, force it instead/s,
	'... as the survivor says');
$database->start($witness);
$database->wait_for_state($first, 'primary');
$database->start($second);
$database->wait_for_sql($_,
	"SELECT role = 'voter' FROM pg_leader_nodes WHERE node_id = $second")
  foreach $database->ids;
$database->wait_until_healthy;

# --- A pause keeps a majority from electing

$database->node($first)
  ->safe_psql('postgres', 'SELECT pg_leader_alter_cluster(paused => true)');
$database->wait_for_sql($_, 'SELECT paused FROM pg_leader_status')
  foreach $second, $witness, $replica;
$database->stop('immediate', $first);
await_no_leader($second, $witness, $replica);
like(
	force($second),
	qr/^1 .*majority of the nodes is running.*Resume it/s,
	'not while a majority runs');
like(
	(   $database->node($replica)->psql(
			'postgres',
			"SELECT pg_leader_init('"
			  . $database->address($replica)
			  . "', true)"))[2],
	qr/majority of the nodes is running/,
	'nor by SQL, or on a replica');
$database->node($second)
  ->safe_psql('postgres', 'SELECT pg_leader_alter_cluster(paused => false)');
$database->wait_for_sql($second, 'SELECT takes_writes FROM pg_leader_status');
$database->node($second)
  ->safe_psql('postgres', 'INSERT INTO written VALUES (2)');
$database->wait_for_sql($_,
	q{SELECT role = 'witness' FROM pg_leader_nodes WHERE node_id = 0})
  foreach $witness, $replica;
$database->wait_for_sql($replica, 'SELECT count(*) = 2 FROM written');

# --- The only voter is lost, and a survivor does not finish its recovery

$database->stop('immediate', $second);
$database->begin_fault($first, 'recovery_waits');
$database->start_without_waiting($first);
$database->wait_for_sql($replica,
	'SELECT reachable FROM pg_leader_peers WHERE node_id = 0');
await_no_leader($witness, $replica);
like(
	force($replica),
	qr/^1 .*may have newer data.*node 0 is replaying.*foreign/s,
	'not while a survivor has no final position');

$database->end_fault($first, 'recovery_waits');
$database->wait_for_sql($first,
	'SELECT lsn IS NOT NULL FROM pg_leader_status');
like(force($replica, '--dry-run'),
	qr/^0 /, 'a dry run agrees when it has one');
is_now(
	$database->node($replica)
	  ->safe_psql('postgres', 'SELECT node_count FROM pg_leader_status'),
	4,
	'... and changes nothing');

# --- The survivors give up the former cluster

like(force($replica), qr/^0 /, 'the replica is forced');
is_deeply(
	[ slurp_file($database->join_file($replica)) =~ /^server=.*:(\d+)$/mg ],
	[ $database->node($replica)->port ],
	'... and its join file no longer leads to the former cluster');
$database->node($replica)
  ->safe_psql('postgres', 'INSERT INTO written VALUES (3)');
noted($_, 'given up when node 3 (%) forced a new one')
  foreach $first, $witness;

# With them, it was a majority.
$database->start($second);
noted($second, 'given up when node 3 (%) forced a new one');
is_now(
	$database->node($second)
	  ->safe_psql('postgres', 'SELECT takes_writes FROM pg_leader_status'),
	'f',
	'the lost server is not elected when it returns');

like(
	(   $database->node($second)->psql(
			'postgres',
			"SELECT pg_leader_init('"
			  . $database->address($second)
			  . "', true)"))[2],
	qr/has replaced this one.*Join the cluster of node 3/s,
	'no second survivor is forced, even by SQL');

# Without its receiver, the forced node does not answer the former cluster.
my $receiver = $database->status($replica)->{receiver_pid};
PgLeader::Process::suspend($receiver);
append_to_file($database->join_file($second),
	'server=127.0.0.1:' . $database->node($replica)->port . "\n");
like(
	force($second, '--dry-run'),
	qr/^1 .*runs, but this node cannot reach it/s,
	'no force beside a server that the node cannot judge');
kill 'CONT', $receiver;

join_replica($first);
$database->wait_for_sql($first, 'SELECT count(*) = 3 FROM written');
join_replica($witness, '--role=witness');
eventually
{
	is( $database->node($replica)->safe_psql(
			'postgres',
			q{SELECT string_agg(role, ' ' ORDER BY role) FROM pg_leader_nodes}
		),
		'voter voter witness',
		'the survivors join the new cluster');
};

done_testing();
