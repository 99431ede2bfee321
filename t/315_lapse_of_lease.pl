# Open sessions while the primary lacks its lease for a while.
#
# If this broke, two seconds without a network would roll back long transactions, or commit
# only their foreign part; or a primary that may have been replaced would acknowledge a write,
# or give a stale answer.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Clients;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	settings => { failover_slots => 'on' },
	conf     => "max_prepared_transactions = 10\nautovacuum = off");
my $primary = $database->start_database;
my $clients = PgLeader::Clients->new($database, $primary);
my $term    = $database->status($primary)->{term};
my $receiver;

END { kill 'CONT', $receiver if $receiver; }

my $outside = PostgreSQL::Test::Cluster->new('outside');
$outside->init(extra => ['--wal-segsize=1']);
$outside->start;
$outside->safe_psql('postgres', 'CREATE TABLE credit (n int)');

my ($host, $port) = ($outside->host, $outside->port);
$database->ask($primary, <<"END");
CREATE EXTENSION postgres_fdw;
CREATE SERVER outside FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '$host', port '$port', dbname 'postgres');
CREATE USER MAPPING FOR CURRENT_USER SERVER outside;
CREATE FOREIGN TABLE credit (n int) SERVER outside;
CREATE TABLE debit (n int);
CREATE UNLOGGED TABLE scratch (n int);
CREATE VIEW flag AS SELECT true AS is_on;
CREATE FUNCTION is_on() RETURNS boolean LANGUAGE sql IMMUTABLE RETURN true;
CREATE FUNCTION is_off() RETURNS boolean LANGUAGE sql RETURN false;
CREATE TYPE color AS ENUM ('red');
CREATE SEQUENCE number;
SELECT nextval('number');
END

# In a pause, no other node is elected and no client is disconnected, however long the test takes.
$database->wait_until_healthy;
$database->change('SELECT pg_leader_alter_cluster(paused => true)');

# The standbys go on confirming WAL, so only the lease holds the commits back.
sub lose_lease
{
	$receiver = $database->wait_for_process($primary, qr/receiver/);
	PgLeader::Process::suspend($receiver);
	$database->wait_for_state($primary, 'read-only');
	return;
}

sub regain_lease
{
	kill 'CONT', $receiver;
	$database->wait_for_state($primary, 'primary');
	return;
}

sub wait_for_event
{
	my ($client, $event) = @_;

	$database->wait_for(
		sub {
			PgLeader::Process::has_ended($client->{run})
			  || ($clients->of_process($client, 'wait_event') // '') eq
			  $event;
		},
		"$client->{name} to wait for $event");
	return !PgLeader::Process::has_ended($client->{run});
}

sub wait_for_end
{
	my ($client) = @_;

	$database->wait_for(
		sub { !$clients->of_process($client, 'pid') },
		"the process of $client->{name} to end");
	return;
}

# Runs each list of commands in a client.  Those after the word "lapse" run without the lease.
sub start_across_lapse
{
	my (%commands) = @_;
	my %started;

	$database->ask($primary, 'SELECT pg_advisory_lock(1)');
	foreach my $name (sort keys %commands)
	{
		$started{$name} = $clients->start(
			map {
				$_ eq 'lapse'
				  ? 'DO $$BEGIN PERFORM pg_advisory_lock_shared(1), pg_advisory_unlock_shared(1); END$$'
				  : $_
			} @{ $commands{$name} });
	}
	wait_for_event($_, 'advisory')
	  or die "a client has failed: $_->{heard}"
	  foreach values %started;
	lose_lease();
	$database->ask($primary, 'SELECT pg_advisory_unlock(1)');
	return %started;
}

foreach my $quorum (qw(on off))
{
	$database->reload($primary, commit_quorum => $quorum);
	$database->ask($primary,
		"BEGIN; INSERT INTO debit VALUES (0); PREPARE TRANSACTION 'early'");

	# The test's own session must not be one that writes.
	$database->session($primary)->close;
	my $batch = $database->open_session($primary,
		'BEGIN; INSERT INTO debit VALUES (1)');
	my %waiting = start_across_lapse(
		'a commit with a statement_timeout' => [
			'BEGIN', 'INSERT INTO debit VALUES (1)',
			'lapse', q{SET statement_timeout = '2s'},
			'COMMIT'
		],
		'a foreign table' => [
			'BEGIN',
			'INSERT INTO debit VALUES (1)',
			'INSERT INTO credit VALUES (1)',
			'lapse', 'COMMIT'
		],
		'an unlogged table' =>
		  [ 'BEGIN', 'INSERT INTO scratch VALUES (1)', 'lapse', 'COMMIT' ],
		'a sequence'      => [ 'lapse', q{SELECT FROM nextval('number')} ],
		'NOTIFY'          => [ 'BEGIN', 'NOTIFY news', 'lapse', 'COMMIT' ],
		'COMMIT PREPARED' => [ 'lapse', q{COMMIT PREPARED 'early'} ]);

	ok( wait_for_event($waiting{$_}, 'SyncRep'),
		"commit_quorum = $quorum: $_ waits for the lease"
	) foreach sort keys %waiting;

	my $newcomer = $database->open_session($primary, 'SELECT');
	$newcomer->query('INSERT INTO debit VALUES (100)');
	is($newcomer->sqlstate, '25006', '... and a new session is read-only');

	my $chained =
	  $database->open_session($primary, 'BEGIN READ ONLY; COMMIT AND CHAIN');
	my $serializable = $database->open_session($primary,
		'SET default_transaction_isolation = serializable');

	regain_lease();
	is($clients->finish($waiting{$_}), '', "with the lease, $_ succeeds")
	  foreach sort keys %waiting;
	ok($batch->query('INSERT INTO debit VALUES (1), (1); COMMIT'),
		'... as does a transaction that was open');
	ok( $newcomer->query('INSERT INTO debit VALUES (1)'),
		'... and the first statement of the new session');
	$_->query('INSERT INTO debit VALUES (100)')
	  foreach $chained, $serializable;
	is($chained->sqlstate . ' ' . $serializable->sqlstate,
		'25006 25006',
		'... unless its transaction is chained, or serializable');
	$_->close foreach $batch, $newcomer, $chained, $serializable;

	my (undef, $interrupted) = start_across_lapse(
		commit => [
			'BEGIN',
			'INSERT INTO debit VALUES (10)',
			'INSERT INTO credit VALUES (10)',
			'lapse', 'COMMIT'
		]);
	wait_for_event($interrupted, 'SyncRep');
	$clients->of_process($interrupted, 'pg_terminate_backend(pid)');
	like(
		$clients->finish($interrupted),
		qr/commit is not confirmed/,
		'a commit that is interrupted in a brief lapse is in doubt');
	regain_lease();
	wait_for_end($interrupted);
	is( $database->value($primary, 'SELECT sum(n) FROM debit') . ' '
		  . $outside->safe_psql('postgres', 'SELECT sum(n) FROM credit'),
		'16 11',
		'... and both parts of each transaction are there');
	$database->ask($primary, 'DELETE FROM debit; DELETE FROM credit');
}

# A lapse that lasts.  transaction_timeout is new in PostgreSQL 17.
{
	my %waiting = start_across_lapse(
		canceled =>
		  [ 'BEGIN', 'INSERT INTO debit VALUES (1)', 'lapse', 'COMMIT' ],
		gone =>
		  [ 'BEGIN', 'INSERT INTO debit VALUES (2)', 'lapse', 'COMMIT' ],
		reader   => [ 'lapse', 'SELECT count(*) FROM debit' ],
		stranger => [ 'lapse', 'TABLE unknown' ],
		patient  => [
			'BEGIN',
			'INSERT INTO debit VALUES (4)',
			'lapse',
			q{SELECT FROM pg_settings, set_config(name, '5s', false) WHERE name = 'transaction_timeout'},
			'COMMIT',
			'SELECT WHERE false'
		]);

	wait_for_event($_, 'SyncRep') foreach values %waiting;
	$clients->of_process($waiting{canceled}, 'pg_cancel_backend(pid)');
	$waiting{gone}{run}->signal('KILL');
	like(
		$clients->finish($waiting{canceled}),
		qr/commit is not confirmed/,
		'a commit that is canceled in a long lapse is in doubt');
	$clients->finish($waiting{gone});
	like(
		$clients->finish($waiting{reader}),
		qr/\AFATAL: .*does not hold the lease/,
		'... a read ends its session, even in a pause');
	like(
		$clients->finish($waiting{stranger}),
		qr/\AFATAL: .*does not hold the lease/,
		'... as does one of a table that only a later primary could know');
	wait_for_end($_) foreach @waiting{qw(canceled gone)};
	regain_lease();
	is($clients->finish($waiting{patient}),
		'', '... one that waits succeeds, despite its transaction_timeout');
	is($database->value($primary, 'SELECT sum(n) FROM debit'),
		4, '... and those without a client were rolled back');
}

# These wait only for as long as a lapse counts as brief, even in a pause.
$database->reload($primary, commit_quorum => 'on');
$database->ask($primary, q{SELECT lo_from_bytea(1, '')});
my $monitor = $database->open_session($primary);
$monitor->query('SELECT');
my %waiting = start_across_lapse(
	'an error of the parser' => [ 'lapse', 'SELECT; TABLE unknown' ],
	'an inlined function'    => [ 'lapse', 'SELECT WHERE is_off()' ],
	'a folded function'      => [ 'lapse', 'SELECT WHERE NOT is_on()' ],
	'a lookup by OID'  => [ 'lapse', 'SELECT FROM pg_get_userbyid(10)' ],
	'a lookup by name' => [
		'lapse',
		q{SELECT FROM pg_get_viewdef('flag') JOIN pg_leader_status ON true}
	],
	'a name as a constant' =>
	  [ 'lapse', q{SELECT WHERE 'debit'::regclass IS NULL} ],
	'a value of a type' => [ 'lapse', q{SELECT WHERE 'red'::color IS NULL} ],
	'SET ROLE'          => [ 'lapse', 'SET ROLE pg_monitor' ],
	'a read'            => [ 'lapse', 'SELECT FROM debit' ],
	'a prepared read'   =>
	  [ 'PREPARE q AS SELECT FROM debit', 'EXECUTE q', 'lapse', 'EXECUTE q' ],
	'a write that returns rows' =>
	  [ 'BEGIN', 'lapse', 'DELETE FROM scratch WHERE n < 0 RETURNING n' ],
	'COPY' => [ 'lapse', 'COPY (SELECT FROM debit WHERE n < 0) TO STDOUT' ],
	'a read of a large object' => [ 'lapse', 'SELECT FROM lo_get(1)' ],
	'a read of the catalogs'   => [ 'lapse', 'SELECT FROM pg_class LIMIT 1' ],
	'a question about a privilege' =>
	  [ 'lapse', q{SELECT FROM has_table_privilege('debit', 'SELECT')} ],
	'a view without tables'  => [ 'lapse', 'SELECT FROM flag' ],
	'a read of the roles'    => [ 'lapse', 'SELECT FROM pg_roles' ],
	'a new replication slot' =>
	  [ 'lapse', q{SELECT FROM pg_create_physical_replication_slot('new')} ]);
ok(wait_for_event($waiting{$_}, 'SyncRep'), "$_ waits for the lease")
  foreach sort keys %waiting;
is($clients->finish($clients->start('SELECT sum(n) FROM debit')),
	4, 'a new session, which is read-only, is answered at once');
ok($monitor->query($_), "so is an old one that asks for $_")
  foreach
  'TABLE pg_leader_status; TABLE pg_leader_findings; TABLE pg_leader_peers; TABLE pg_stat_replication',
  q{SELECT pg_leader_is_leader(), pg_is_in_recovery(), current_setting('port'), now()::text},
  'SELECT count(*) FROM pg_locks, pg_stat_get_activity(NULL)';
$monitor->query(q{ALTER SYSTEM SET work_mem = 'much'});
is($monitor->sqlstate, '22023',
	'... and that gets the errors of such statements');
regain_lease();
like(
	$clients->finish(delete $waiting{'an error of the parser'}),
	qr/ERROR: .*"unknown" does not exist/,
	'with the lease, the error is sent');
is($clients->finish($waiting{$_}), '', "with the lease, $_ succeeds")
  foreach sort keys %waiting;

is_now($database->status($primary)->{term},
	$term, 'the same primary has led all the time');

done_testing();
