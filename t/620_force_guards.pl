# When "pg_leaderctl init --force" is refused, and what becomes of the survivors.

use strict;
use warnings;

use PgLeader::Build;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my ($first, $second, $witness, $replica) =
  set_up_cluster([qw(voter voter witness replica)]);

sub force
{
	my ($server, @options) = @_;
	my ($status, undef, $errors) =
	  set_up($server, qw(init --force --yes), @options);

	return "$status $errors";
}

sub noted
{
	my ($server, $words) = @_;

	wait_until($server, "SELECT note LIKE '%$words%' FROM pg_leader_status");
	return;
}

sub await_no_leader
{
	wait_until($_,
		'SELECT coalesce(leader_id, known_leader_id) IS NULL FROM pg_leader_status'
	) foreach @_;
	return;
}

$first->safe_psql('postgres', 'CREATE TABLE kept AS SELECT 1');
like(force($second), qr/^1 .*has a leader/s, 'not beside a leader');

# --- A pause keeps a majority from electing

$first->safe_psql('postgres',
	'SELECT pg_leader_alter_cluster(paused => true)');
wait_until($_, 'SELECT paused FROM pg_leader_status')
  foreach $second, $witness, $replica;
halt($first);
await_no_leader($second, $witness, $replica);
like(
	force($second),
	qr/^1 .*majority of the nodes is running.*Resume it/s,
	'not while a majority runs');
like(
	(   $replica->psql(
			'postgres',
			"SELECT pg_leader_init('127.0.0.1:" . $replica->port . "', true)")
	)[2],
	qr/majority of the nodes is running/,
	'nor by SQL, or on a replica');
$second->safe_psql('postgres',
	'SELECT pg_leader_alter_cluster(paused => false)');
primary_among($second)->safe_psql('postgres', 'INSERT INTO kept VALUES (2)');
wait_until($_,
	q{SELECT role = 'witness' FROM pg_leader_nodes WHERE node_id = 0})
  foreach $witness, $replica;
wait_until($replica, 'SELECT count(*) = 2 FROM kept');

# --- The only voter is lost, and a survivor does not finish its recovery

halt($second);
my $gate = $first->basedir . '/recovery_waits';
append_to_file($gate, '');
{
	local $ENV{LD_PRELOAD} = PgLeader::Build::module('sick_host');
	start_server($first, '-W') or die 'could not start the first node';
}
wait_until($replica,
	'SELECT reachable FROM pg_leader_peers WHERE node_id = 0');
await_no_leader($witness, $replica);
like(
	force($replica),
	qr/^1 .*may have newer data.*node 0 is replaying.*foreign/s,
	'not while a survivor has no final position');

unlink $gate or die "could not remove $gate: $!";
wait_until($first, 'SELECT lsn IS NOT NULL FROM pg_leader_status');
like(force($replica, '--dry-run'),
	qr/^0 /, 'a dry run agrees when it has one');
is( $replica->safe_psql(
		'postgres', 'SELECT node_count FROM pg_leader_status'),
	4,
	'... and changes nothing');

# --- The survivors give up the former cluster

like(force($replica), qr/^0 /, 'the replica is forced');
$replica->safe_psql('postgres', 'INSERT INTO kept VALUES (3)');
noted($_, 'given up when node 3 forced a new one') foreach $first, $witness;

# With them, it was a majority.
start_server($second) or die 'could not start the second node';
noted($second, 'given up when node 3 forced a new one');
is( $second->safe_psql(
		'postgres', 'SELECT takes_writes FROM pg_leader_status'),
	'f',
	'the lost server is not elected when it returns');

append_to_file(join_file($second),
	'server=127.0.0.1:' . $replica->port . "\n");
like(
	force($second, '--dry-run'),
	qr/^1 .*runs, but this node cannot reach it/s,
	'no force beside a server that the node cannot judge');

set_up_ok($first, 'join', join_file($replica));
wait_until($first, 'SELECT count(*) = 3 FROM kept');
set_up_ok($witness, 'join', join_file($replica), '--role=witness');
is( $replica->safe_psql(
		'postgres',
		q{SELECT string_agg(role, ' ' ORDER BY role) FROM pg_leader_nodes}),
	'voter voter witness',
	'the survivors join the new cluster');

done_testing();
