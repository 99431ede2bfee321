# Unconfirmed commits stay invisible to other sessions.
#
# If this broke, a client could learn of a commit that the next failover loses, by
# another way than a query of a table; or an operator could not see what is wrong
# while commits wait.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Build;
use PgLeader::Clients;
use PgLeader::Cluster;
use PgLeader::Limits;
use PgLeader::Process;
use PgLeaderSession;
use PostgreSQL::Test::Utils;
use Test::More;

# early_count.c makes PostgreSQL wake commits too early.
my $database = PgLeader::Cluster->new(
	settings => { stall_timeout => 0 },
	conf     => "max_prepared_transactions = 10\nautovacuum = off");
my $primary = $database->start_database;
my $clients = PgLeader::Clients->new($database, $primary);
my $node    = $database->node($primary);
my $scratch = PostgreSQL::Test::Utils::tempdir();
my $lost    = qr/server closed the connection/;

$database->ask($primary,
		'CREATE TABLE had (id int PRIMARY KEY);'
	  . ' CREATE FUNCTION count_early(bool) RETURNS void LANGUAGE C AS $$'
	  . PgLeader::Build::module('early_count')
	  . '$$');

sub new_session
{
	return PgLeaderSession->new(host => $node->host, port => $node->port);
}

sub start_waiting
{
	my $client  = $clients->start(@_);
	my $outcome = $clients->outcome($client);

	die "\"@_\" does not wait: $outcome" if $outcome ne 'waits';
	return $client;
}

sub check_monitoring
{
	my ($about) = @_;
	my @views = qw(pg_leader_status pg_leader_peers pg_stat_activity pg_locks
	  pg_stat_replication pg_stat_database pg_replication_slots pg_settings pg_roles);

	is( $clients->outcome(
			$clients->start(
				(map { "SELECT FROM $_ LIMIT 0" } @views),
				'ALTER SYSTEM RESET work_mem',
				q{SELECT 'answered'})) =~ s/^\n+//r,
		'answered',
		"$about: monitoring is answered");
	command_ok([ qw(pg_leaderctl status -d), $node->connstr('postgres') ],
		'... and so is pg_leaderctl');
	return;
}

# The ways to read what transaction $id has written.
sub readers
{
	my ($id) = @_;

	return (
		'a query'          => ["SELECT id FROM had WHERE id = $id"],
		'a large object'   => ["SELECT lo_get($id)"],
		'a fast-path call' => ["\\lo_export $id $scratch/object"],
		'COPY'     => ["COPY (SELECT id FROM had WHERE id = $id) TO STDOUT"],
		'a cursor' => [
			'BEGIN', "DECLARE c CURSOR FOR SELECT id FROM had WHERE id = $id",
			'FETCH c'
		],
		'a prepared statement' =>
		  [ "PREPARE s AS SELECT id FROM had WHERE id = $id", 'EXECUTE s' ]);
}

# Starts what must wait for transaction $id, whose ID is $xid: the ways to learn its outcome, and the others given.
sub start_askers
{
	my ($id, $xid, %others) = @_;
	my %askers = (
		%others,
		'pg_xact_status()'  => ["SELECT pg_xact_status('$xid')"],
		'pg_prepared_xacts' => ['TABLE pg_prepared_xacts'],
		'COMMIT PREPARED'   => ["COMMIT PREPARED 'p$id'"]);

	$_ = $clients->start(@$_) foreach values %askers;
	is($clients->outcome($askers{$_}), 'waits', "... $_ waits")
	  foreach sort keys %askers;
	return \%askers;
}

#
# A commit whose wait is interrupted
#
foreach my $case ([ 1, 'pg_cancel_backend' ], [ 2, 'pg_terminate_backend' ])
{
	my ($id, $function) = @$case;

	$database->ask($primary,
		"BEGIN; INSERT INTO had VALUES (-$id); PREPARE TRANSACTION 'p$id'");
	my $rival = start_waiting("INSERT INTO had VALUES (-$id)");
	$clients->hold_standbys;

	my $second_phase = start_waiting("COMMIT PREPARED 'p$id'");

	# What is logged must make no difference.
	my $writer = start_waiting(
		'SET log_min_messages = panic',
		"INSERT INTO had VALUES ($id); SELECT lo_from_bytea($id, 'x');"
		  . " SELECT pg_advisory_xact_lock($id); CREATE ROLE r$id LOGIN;"
		  . " CREATE FUNCTION f$id() RETURNS int RETURN 1");
	my $xid   = $clients->of_process($writer, 'backend_xid');
	my $retry = start_waiting("INSERT INTO had VALUES ($id)");
	my $lock  = start_waiting("SELECT pg_advisory_lock($id)");

	foreach my $client ($second_phase, $writer)
	{
		$clients->of_process($client, "$function(pid)");
		like($clients->finish($client), $lost, "$function: no answer");
	}

	my %readers = readers($id);
	like(
		$clients->outcome($clients->start(@{ $readers{$_} })),
		/large|fast/ ? qr/large object $id does not exist/ : qr/\A\z/,
		"... $_ is answered, and does not show it"
	) foreach sort keys %readers;
	is( $clients->outcome(
			$clients->start(
				'BEGIN', 'INSERT INTO had VALUES (0) RETURNING id')),
		0,
		'... a write does not wait either');

	my $askers = start_askers($id, $xid);
	is($clients->outcome($retry), 'waits', '... a retry waits on');
	is($clients->outcome($rival), 'waits', '... also of the second phase');
	is($clients->outcome($lock),  'waits', '... locks are kept');
	is( $clients->outcome(
			$clients->start(
				"SELECT count(*) FROM pg_proc WHERE proname = 'f$id'")),
		0,
		'... catalogs do not show it');
	like(
		$clients->outcome($clients->start("SELECT f$id()")),
		qr/does not exist/,
		'... nor does the parser');
	like(
		$clients->outcome($clients->start("\\connect - r$id")),
		qr/role "r$id" does not exist/,
		'... nor a login');
	check_monitoring($function);

	$clients->release_standbys;
	my %heard = map { $_ => $clients->finish($askers->{$_}) } keys %$askers;
	is($heard{'pg_xact_status()'},
		'committed', 'once it is confirmed, it is committed');
	is($clients->finish($clients->start(@{ $readers{'a query'} })),
		$id, '... a query sees it');
	like($heard{'COMMIT PREPARED'}, qr/does not exist/, '... in two phases');
	like($clients->finish($retry),  qr/duplicate key/, '... the retry fails');
	$clients->finish($_) foreach $rival, $lock;
	$database->wait_for(sub { !$clients->of_process($writer, 'pid') },
		'the process of the commit to end');
}

#
# A listener
#
{
	my $gate = new_session();
	$gate->query('SELECT pg_advisory_lock(10)');
	my $listener =
	  start_waiting('LISTEN news', 'SELECT pg_advisory_lock(10)', 'SELECT');
	$clients->hold_standbys;
	my $writer = start_waiting('INSERT INTO had VALUES (10); NOTIFY news');
	$clients->of_process($writer, 'pg_cancel_backend(pid)');
	$clients->finish($writer);
	$gate->query('SELECT pg_advisory_unlock(10)');
	unlike($clients->finish($listener),
		qr/notification/, 'NOTIFY is not delivered');
	$clients->release_standbys;
	$database->ask($primary, 'TABLE pg_prepared_xacts');
}

#
# PostgreSQL's own count lets a commit go too early.
#
{
	$database->ask($primary,
		"BEGIN; INSERT INTO had VALUES (-3); PREPARE TRANSACTION 'p3'");
	my $gate = new_session();
	$gate->query('SELECT pg_advisory_lock(3)');
	my $running =
	  start_waiting('INSERT INTO had SELECT 3 FROM pg_advisory_lock(3)');
	$clients->hold_standbys;
	$database->ask($primary, 'SELECT count_early(true)');

	my $writer = $clients->start(
		'BEGIN',
		'SELECT pg_current_xact_id()',
		"INSERT INTO had VALUES (3); SELECT FROM lo_from_bytea(3, 'x')",
		'COMMIT', '\echo acknowledged');
	is($clients->outcome($writer),
		'waits', 'a commit that PostgreSQL wakes too early waits on');
	my ($xid) = $writer->{heard} =~ /^(\d+)/ or die $writer->{heard};
	my $askers = start_askers(3, $xid, readers(3));
	$askers->{catalog} = $clients->start('SELECT count(*) FROM pg_proc');
	is($clients->outcome($askers->{catalog}), 'waits', '... a catalog waits');
	$gate->query('SELECT pg_advisory_unlock(3)');
	my $heard = $clients->finish($running);
	like($heard, $lost, '... a statement that meets it is disconnected');
	unlike($heard, qr/duplicate key/, '... without its error');
	check_monitoring('too early');

	$database->ask($primary, 'SELECT count_early(false)');
	$clients->release_standbys;
	like($clients->finish($writer),
		qr/acknowledged/, 'it is acknowledged once the standbys have it');
	$clients->finish($_) foreach values %$askers;
}

#
# Commits that wait are released with pg_leader.commit_quorum = off.
#
{
	$clients->hold_standbys;
	my $patient   = start_waiting('INSERT INTO had VALUES (4)');
	my $impatient = start_waiting('INSERT INTO had VALUES (5)');
	$clients->of_process($impatient, 'pg_cancel_backend(pid)');
	$clients->finish($impatient);
	my $reader = start_waiting('SELECT FROM pg_prepared_xacts',
		'SELECT id FROM had WHERE id = 5');
	$database->reload($primary, commit_quorum => 'off');
	is($clients->finish($patient), '',
		'commit_quorum = off answers a commit');
	is($clients->finish($reader), 5, '... and ends an interrupted one');
	$database->reload($primary, commit_quorum => 'on');
	$clients->release_standbys;
}

#
# Nobody waits for a commit that is abandoned after his wait has begun.  The later one
# lasts for as long as its process is stopped.
#
{
	$database->ask($primary, q{BEGIN; PREPARE TRANSACTION 'p11'});
	$clients->hold_standbys;
	my ($first, $later) =
	  map { start_waiting("INSERT INTO had VALUES ($_)") } 11, 12;
	my $xid = $clients->of_process($first, 'backend_xid');
	my $pid = $clients->of_process($later, 'pid');
	$clients->of_process($first, 'pg_terminate_backend(pid)');
	like($clients->finish($first), $lost, 'a commit is abandoned');
	my $askers = start_askers(11, $xid);
	$clients->of_process($later, 'pg_terminate_backend(pid)');
	$clients->finish($later);
	PgLeader::Process::suspend($pid);
	$clients->release_standbys;
	unlike($clients->finish($askers->{$_}),
		qr/ERROR/, "... $_ does not wait for a later one")
	  foreach sort keys %$askers;
	kill 'CONT', $pid;
	$database->ask($primary, 'TABLE pg_prepared_xacts');
}

#
# A cancel costs no connection if the standbys answer within ten heartbeats.
#
{
	$database->ask($primary, <<'END');
CREATE PROCEDURE pay(id int, INOUT total bigint DEFAULT 0) LANGUAGE plpgsql AS
  'BEGIN INSERT INTO had VALUES (id); COMMIT; SELECT count(*) INTO total FROM had; END'
END
	$clients->hold_standbys;
	$database->reload(
		$primary,
		heartbeat_interval   => '3s',
		election_timeout_min => '40s',
		election_timeout_max => '50s');
	my $writer = start_waiting('INSERT INTO had VALUES (7)',
		'SELECT id FROM had WHERE id = 7');

	my $procedure = start_waiting(
		'DO $$BEGIN INSERT INTO had VALUES (8); COMMIT; INSERT INTO had VALUES (9); END$$'
	);

	# Each row has what the client is to hear, and its commands.  A later statement
	# outlasts the time for which a cancel is deferred.
	my $first = 'INSERT INTO had VALUES (%d); COMMIT';
	my $later = 'SELECT 1 FROM pg_sleep(1.1)';
	my %ends  = (
		'a procedure that ends with its commit succeeds' =>
		  [ qr/\A1\z/, "DO 'BEGIN $first; END'", $later ],
		'a procedure that only reads afterwards succeeds' =>
		  [ qr/\A\d+\z/, 'CALL pay(%d)' ],
		'a procedure whose caller commits too succeeds' => [
			qr/\A\z/,
			q{DO 'DECLARE t bigint; BEGIN CALL pay(%d, t); COMMIT; END'}
		],
		'a later statement of the same string is not canceled' =>
		  [ qr/\A1\z/, "BEGIN; $first; $later" ],
		'a loop of commits is canceled' => [
			qr/canceling statement/,
			q{DO 'BEGIN FOR i IN 0..9 LOOP INSERT INTO had VALUES (%d * 100 + i); COMMIT; END LOOP; END'}
		],
		'a loop that no longer writes is canceled' => [
			qr/canceling statement/,
			"DO 'BEGIN $first; LOOP COMMIT; END LOOP; END'"
		]);
	my $id = 20;
	my %started;
	foreach my $what (sort keys %ends)
	{
		my (undef, @commands) = @{ $ends{$what} };

		$id++;
		$started{$what} = start_waiting(map { s/%d/$id/r } @commands);
	}

	$clients->of_process($_, 'pg_cancel_backend(pid)')
	  foreach $writer, $procedure, values %started;
	check_monitoring('a canceled commit');
	$clients->release_standbys;
	is($clients->finish($writer),
		7, '... which succeeds, and keeps its session');
	like(
		$clients->finish($procedure),
		qr/canceling statement/,
		'a procedure is canceled');
	is( $database->value(
			$primary, 'SELECT sum(id) FROM had WHERE id IN (8, 9)'),
		8,
		'... after its commit');
	like($clients->finish($started{$_}), $ends{$_}[0], $_)
	  foreach sort keys %ends;
	$database->reload(
		$primary,
		heartbeat_interval => '100ms',
		%PgLeader::Limits::election);
}

#
# A shutdown ends the wait, and tells nobody.
#
$clients->hold_standbys;
my $writer = start_waiting('INSERT INTO had VALUES (6)');
my $retry  = start_waiting('INSERT INTO had VALUES (6)');
my $pid    = $clients->of_process($writer, 'pid');
system_or_bail('pg_ctl', '-D', $node->data_dir, '-W', '-m', 'fast', 'stop');
like($clients->finish($writer), $lost, 'a shutdown does not answer a commit');
unlike($clients->finish($retry), qr/duplicate key/, '... nor its retry');
$database->wait_for(sub { !kill 0, $pid },
	'the process of the commit to end');
pass('... and does not wait for it');
$clients->release_standbys;
$database->wait_for(sub { !-e $node->data_dir . '/postmaster.pid' },
	'the shutdown');
$node->stop('fast', fail_ok => 1);

$database->stop('fast', grep { $_ != $primary } $database->ids);
done_testing();
