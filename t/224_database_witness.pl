# A database of two voters and a witness, with a replica and min_copies.
#
# If this broke, two servers and a witness would stop accepting writes when one of them
# fails, or acknowledge a commit that the next primary does not have; or a client
# would take the witness for the database.

use strict;
use warnings;

use File::Path qw(rmtree);
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Check;
use PgLeader::Clients;
use PgLeader::Cluster;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	roles => [qw(voter voter witness)],
	conf  => 'autovacuum = off');
$database->start_database;
$database->ask_primary($_)
  foreach 'CREATE ROLE app LOGIN', 'CREATE ROLE hidden LOGIN',
  'CREATE DATABASE shop';
my ($witness_id) = $database->witnesses;
my $witness = $database->node($witness_id);
$database->wait_for_roles;

sub role_of
{
	my ($id) = @_;
	return ($database->try_status($id) // {})->{node_role} // '';
}

# What psql says.
sub psql_with
{
	my ($connection, @commands) = @_;

	return join '',
	  run_command(
		[ qw(psql -XAtq -d), $connection, map { ('-c', $_) } @commands ]);
}

#
# Each node fails in turn
#
my $writer = PgLeader::Writer->start($database);

$database->kill9($witness_id);
$writer->wait_for_rows(20);
$database->start($witness_id);

# On a busy machine, the primary may have left the other voter behind at the last
# moment.  Then nobody can take over.
my $stale;
while (1)
{
	$stale = $database->wait_for_roles;
	$database->kill9($stale);
	my $other = 1 - $stale;
	$database->wait_for(
		sub {
			$database->takes_writes($other) || role_of($other) eq 'witness';
		},
		'the other voter to take over');
	last if role_of($other) ne 'witness';
	$database->start($stale);
}
my $primary = $database->wait_for_roles($stale => 'witness');
$writer->wait_for_rows(20);

$database->kill9($primary);
$database->start($stale);
$database->wait_for(
	sub { role_of($stale) eq 'witness' },
	'the stale node to learn its role');
ok(!$database->takes_writes($stale),
	'a node that was left behind is not promoted');
$database->start($primary);
$writer->wait_for_rows(20);
$database->wait_for_roles;
$writer->check('after each node has failed');

# From here on, the primary stays.
my $replica = $database->add(role => 'replica');
$primary = $database->wait_for_standbys($database->wait_for_roles);
my $standby = 1 - $primary;
my $clients = PgLeader::Clients->new($database, $primary);

#
# Clients of the witness
#
like(
	psql_with($witness->connstr('postgres'), $_),
	qr/cannot execute CREATE TABLE in a read-only transaction/,
	"the witness refuses $_")
  foreach 'CREATE TABLE t ()',
  'BEGIN READ WRITE; CREATE TABLE t ()',
  'CREATE ROLE r; CREATE TABLE t ()';
is( psql_with(
		$witness->connstr('postgres'),
		'CREATE ROLE monitor LOGIN',
		'GRANT pg_monitor TO monitor'),
	'',
	'... but roles can be managed there');

sub passes_over_ok
{
	my ($option) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	# No host may be passed over for being slow.
	my $witness_first =
	  $database->connection($witness_id, 0, 1) . ' connect_timeout=0';
	return isnt(
		$database->wait_for(
			sub {
				psql_with("$witness_first $option", 'SHOW port') =~
				  /\A(\d+)\z/
				  && $1;
			},
			"a connection with $option"),
		$witness->port,
		"libpq passes it over with $option");
}

# As setup has made it, the witness asks for a password.  libpq gives up if it has none.
passes_over_ok($_) foreach 'password=x', 'user=app password=x';

$database->prepend_hba(
	$witness_id,
	'host all hidden all scram-sha-256',
	'host all barred all reject',
	'host all pgleader all scram-sha-256',
	'host all all 127.0.0.1/32 trust');
passes_over_ok("target_session_attrs=$_")
  foreach qw(read-write primary standby prefer-standby);
passes_over_ok("target_session_attrs=any $_")
  foreach 'user=app', 'dbname=shop', 'user=hidden password=x';

# These refusals have the SQLSTATE of a server that is starting, but waiting would not help.
foreach (
	[ 'user=barred',            qr/Admit this client/ ],
	[ 'user=hidden password=x', qr/Check this client's user name/ ],
	[ 'user=app',               qr/.*name a role/ ],
	[ 'dbname=shop',            qr/Check that the server/ ])
{
	my ($option, $remedy) = @$_;

	expect_check(
		"check has the remedy for a refusal of $option",
		[ $database->connection($witness_id) . " $option" ],
		2, qr/ -- $remedy/);
}

#
# What a commit waits for
#
sub stream_of
{
	my ($id, $column) = @_;
	my $rows = $database->ask($primary,
		"SELECT $column FROM pg_stat_replication WHERE application_name = 'pg_leader_$id'"
	);

	return @$rows ? $rows->[0][0] : '';
}

sub count_of
{
	my ($id, $row) = @_;
	return $database->value($id,
		"SELECT count(*) FROM written WHERE id = $row");
}

$database->wait_for(
	sub {
		stream_of($standby, 'sync_state') eq 'quorum'
		  && stream_of($replica, 'state || sync_state') eq 'streamingasync';
	},
	'pg_stat_replication to tell the voter from the replica');
is( $database->value($primary, 'SHOW synchronous_standby_names'),
	'ANY 1 (pg_leader_0, pg_leader_1)',
	'synchronous_standby_names shows the voters');

$database->change('SELECT pg_leader_alter_cluster(min_copies => 2)');
$database->ask($standby, 'SELECT pg_wal_replay_pause()');
$database->wait_for(
	sub {
		$database->value($standby, 'SELECT pg_get_wal_replay_pause_state()')
		  eq 'paused';
	},
	'replay to pause');
my $client = $clients->start(
	'SET synchronous_commit = remote_apply',
	'INSERT INTO written VALUES (-1)');
$database->wait_for(sub { count_of($replica, -1) }, 'the replica to replay');
$database->ask($primary, 'INSERT INTO written VALUES (-2)');
is($clients->outcome($client), 'waits', 'remote_apply waits for the voter');
$database->ask($standby, 'SELECT pg_wal_replay_resume()');
is($clients->finish($client), '', '... until it has replayed the commit');

$database->stop('fast', $standby);
$client = $clients->start('SET synchronous_commit = off',
	'INSERT INTO written VALUES (-3)');
$database->wait_for(sub { count_of($replica, -3) }, 'the replica to replay');
my $end = $database->value($replica, 'SELECT pg_last_wal_replay_lsn()');
$database->wait_for(sub { stream_of($replica, "flush_lsn >= '$end'") eq 't' },
	'the replica to confirm');
is($clients->outcome($client),
	'waits',
	'with min_copies = 2, the confirmation of a replica commits nothing');
is(count_of($primary, -3), 0, '... and the commit is invisible');
$database->change('SELECT pg_leader_alter_cluster(min_copies => 1)');
is($clients->finish($client), '', 'lowering min_copies ends the wait');
is( psql_with(
		$database->node($primary)->connstr('postgres'),
		'SET synchronous_commit = off',
		'BEGIN',
		'INSERT INTO written VALUES (-4)',
		q{SELECT pg_current_wal_insert_lsn() AS written INTO TEMP before},
		'COMMIT',
		'SELECT pg_current_wal_flush_lsn() > written FROM before'),
	't',
	'the only voter flushes a commit before it answers');

# From one copy to two, under a client that must not notice.
$writer = PgLeader::Writer->start($database);
$database->start($standby);
$database->wait_for_roles;
$writer->wait_for_rows(20);
$writer->check('while the second voter returns');
is($writer->{refused}, '', '... and no commit has failed');

#
# Streams of former members
#
sub replicate_as
{
	my ($id) = @_;

	return psql_with(
		$database->node($primary)->connstr
		  . " replication=true application_name=pg_leader_$id",
		'IDENTIFY_SYSTEM');
}

$database->remove($replica);
$database->wait_for(
	sub { stream_of($replica, 'pid') eq '' },
	'the stream of the removed node to end');

# Its server takes the place of the standby, which goes on running.
$database->stop('fast', $replica);
rmtree($database->state_directory($replica));
$database->set($replica, node_id => $standby);
my $former  = stream_of($standby, 'pid');
my $address = $database->address($replica);
$database->change("SELECT pg_leader_alter_node($standby, '$address')");
$database->start($replica);
$database->wait_for(sub { role_of($replica) eq 'voter' },
	'the new server to be a voter');
isnt(stream_of($standby, 'pid'),
	$former, 'a replaced server loses its stream');

# Only without a secret can psql stand in for the walreceiver of a former member.  The
# priority lets the same primary return.
my @members = ($replica, $witness_id, $primary);
$database->stop('fast', $standby, @members);
$database->set($_, secret_file => '', allow_unauthenticated => 'on')
  foreach @members;
$database->set($replica, priority => 0);
$database->start(@members);
$database->wait_for_standbys($primary, $replica);
my $successor = stream_of($standby, 'pid');
like(
	replicate_as($standby),
	qr/membership names another server as node $standby/,
	'... and gets no new one');
is(stream_of($standby, 'pid'),
	$successor, '... nor does it displace that of its successor');
like(
	replicate_as($replica),
	qr/node $replica \S+ is not a member/,
	'a removed node cannot stream');

$database->stop_all;
done_testing();
