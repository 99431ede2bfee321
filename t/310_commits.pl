# Commits wait for a quorum, however they are made or interrupted.
#
# If this broke, a client would be told of a commit that the next failover loses:
# because it did not want to wait, was interrupted, committed in two phases, or
# asked again and found its row there.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Cluster;
use PgLeader::Process;
use PgLeaderSession;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

# 311_commits_fixed_list.pl sets it.
our $fixed_list;
my $database = PgLeader::Cluster->new(
	fixed_list => $fixed_list,
	conf       => 'max_prepared_transactions = 10');
my $primary = $database->start_database;
$database->ask($primary, 'CREATE TABLE had (id text PRIMARY KEY)');

# Before a program that must not outlive this test, however that ends
my @until_test_ends = ('setpriv', '--pdeathsig', 'KILL');

# ----------
# Standbys that confirm nothing, and clients that wait for them
# ----------

my @held;

# The nodes go on voting, so that the primary keeps its lease.
sub hold_standbys
{
	foreach my $id (grep { $_ != $primary } $database->ids)
	{
		push @held, $database->wait_for(
			sub {
				my %titles = $database->processes($id);
				my ($pid) =
				  grep { $titles{$_} =~ /walreceiver streaming/ }
				  keys %titles;
				return $pid;
			},
			"the walreceiver of node $id");
	}
	PgLeader::Process::suspend(@held);
	return;
}

sub release_standbys
{
	kill 'CONT', splice @held;

	# Interrupted commits end.
	$database->wait_for(
		sub {
			!$database->value($primary,
				q{SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'}
			);
		},
		'the standbys to confirm');
	return;
}

END { kill 'CONT', @held; }

sub start
{
	my (@command) = @_;
	my $client = { answer => '', error => '' };

	$client->{run} = IPC::Run::start([ @until_test_ends, @command ],
		'<', \undef, '>', \$client->{answer}, '2>', \$client->{error});
	return $client;
}

sub start_psql
{
	my ($sql, $where) = @_;
	$where //= $database->node($primary)->connstr('postgres');
	return start('psql', '-XAt', '-v', 'ON_ERROR_STOP=1', '-d', $where, '-c',
		$sql);
}

# Sessions that wait for standbys, or for a transaction that does.  interrupt()
# excludes those that go on waiting without a client.
my $waiting =
  q{FROM pg_stat_activity WHERE wait_event IN ('SyncRep', 'transactionid')};

# Does it wait for the standbys?  Otherwise it has its answer.
sub waits
{
	my ($client) = @_;

	return $database->wait_for(
		sub {
			return 'waits'
			  if $database->value($primary, "SELECT count(*) $waiting");
			return PgLeader::Process::has_ended($client->{run})
			  ? 'does not wait'
			  : undef;
		},
		'a client to wait for standbys, or not') eq 'waits';
}

# Returns all that the client has heard.
sub finish
{
	my ($client) = @_;

	$database->wait_for(sub { PgLeader::Process::has_ended($client->{run}) },
		'a client to end');
	$client->{run}->finish;
	note $client->{answer}, $client->{error};
	return "$client->{answer}$client->{error}";
}

sub interrupt
{
	my ($function) = @_;
	$waiting .= " AND pid <> $_->[0]"
	  foreach
	  @{ $database->ask($primary, "SELECT pid, $function(pid) $waiting") };
	return;
}

# A client that is started while nobody confirms waits, and loses its connection if
# it is interrupted.
sub check_unanswered
{
	my ($about, $start, $function) = @_;

	hold_standbys();
	my $client = $start->();
	ok(waits($client), "$about: waits");
	interrupt($function // 'pg_cancel_backend');
	my $heard = finish($client);
	like(
		$heard,
		qr/closed the connection|^08006 /,
		'... the connection is lost');
	unlike(
		$heard,
		qr/^(INSERT|COMMIT|PREPARE|ROLLBACK|DO|PGRES_COMMAND_OK)/m,
		'... without an answer');
	return $heard;
}

#
# Whoever does not want to wait
#
foreach my $level ('off', 'local', 'remote_write')
{
	hold_standbys();
	my $client = start(
		'psql',
		'-XAt',
		'-d',
		$database->node($primary)->connstr('postgres'),
		map { ('-c', $_) } "SET synchronous_commit = $level",
		"INSERT INTO had VALUES ('$level')",
		'SHOW synchronous_commit');
	ok(waits($client), "synchronous_commit = $level: waits");
	release_standbys();
	is(finish($client), "SET\nINSERT 0 1\n$level\n", '... and is as it was');
}

# Nothing that has to last
my $session = PgLeaderSession->new(
	host => $database->node($primary)->host,
	port => $database->node($primary)->port);
$session->query('CREATE TEMPORARY TABLE own (id int)') or die $session->error;
hold_standbys();
ok($session->query('INSERT INTO own VALUES (1)'),
	'temporary tables do not wait');
ok($session->query('SELECT * FROM had'), 'nor does who reads');
release_standbys();

#
# Whoever is interrupted: the client's own settings change nothing.
#
my $log  = $database->log_size($primary);
my $said = check_unanswered('cancelled',
	sub { start_psql("INSERT INTO had VALUES ('cancelled')") });
like(
	$said,
	qr/WARNING:  terminating connection because the commit is not confirmed/,
	'... and says why');
$database->wait_for_log($primary, qr/not confirmed by a quorum/, $log);

#
# The same client tries again.
#
my $again = "INSERT INTO had VALUES ('cancelled') ON CONFLICT DO NOTHING";
my $retry = start_psql($again);
ok(waits($retry), 'a retry: waits');
is_now(
	$database->value($primary, 'SELECT database_role FROM pg_leader_status'),
	'primary',
	'... while the server can be asked how it is');
interrupt('pg_cancel_backend');
like(
	finish($retry),
	qr/^ERROR:  canceling statement due to user request$/m,
	'... and can be cancelled');
$retry = start_psql($again);
ok(waits($retry), '... and again');
release_standbys();
is(finish($retry), "INSERT 0 0\n", '... until the row is certain');

#
# All ways to commit
#
sub check_statements
{
	my ($about, $sql, $function) = @_;
	check_unanswered($about, sub { start_psql($sql) }, $function);
	release_standbys();
	return;
}

check_statements('terminated', "INSERT INTO had VALUES ('terminated')",
	'pg_terminate_backend');
check_statements(
	'COMMIT AND CHAIN',
	"BEGIN; INSERT INTO had VALUES ('chain 1'); COMMIT AND CHAIN;"
	  . " INSERT INTO had VALUES ('chain 2'); COMMIT");
check_statements(
	'COMMIT in a block of code',
	"DO \$\$ BEGIN INSERT INTO had VALUES ('block 1'); COMMIT;"
	  . " INSERT INTO had VALUES ('block 2'); COMMIT; END \$\$");

$database->ask($primary,
	"BEGIN; INSERT INTO had VALUES ('$_'); PREPARE TRANSACTION '$_'")
  foreach 'to commit', 'to roll back';
{
	local $ENV{PGOPTIONS} = '-c synchronous_commit=off';
	check_statements('PREPARE TRANSACTION',
		"BEGIN; INSERT INTO had VALUES ('x'); PREPARE TRANSACTION 'x'");
	check_statements('COMMIT PREPARED',   "COMMIT PREPARED 'to commit'");
	check_statements('ROLLBACK PREPARED', "ROLLBACK PREPARED 'to roll back'");
}

#
# Other clients than psql: a pipeline of libpq's (pipeline.c), PgBouncer, JDBC
#
my $server = $database->node($primary)->connstr('postgres');

check_unanswered(
	'pipeline',
	sub {
		start(PgLeader::Build::program('pipeline'),
			$server, map { "INSERT INTO had VALUES ('pipeline $_')" } 1 .. 3);
	});
release_standbys();

SKIP:
{
	my ($pgbouncer) =
	  grep { -x } map { "$_/pgbouncer" } split(/:/, $ENV{PATH}), '/usr/sbin';
	skip 'pgbouncer is not installed', 3 unless defined $pgbouncer;

	my $scratch = PostgreSQL::Test::Utils::tempdir();
	my $sockets = PostgreSQL::Test::Utils::tempdir_short();
	my $port    = PostgreSQL::Test::Cluster::get_free_port();
	my $node    = $database->node($primary);
	append_to_file("$scratch/users",         '"' . getpwuid($>) . qq(" ""\n));
	append_to_file("$scratch/pgbouncer.ini", <<"END");
[databases]
postgres = host=@{[ $node->host ]} port=@{[ $node->port ]}
[pgbouncer]
listen_addr =
unix_socket_dir = $sockets
listen_port = $port
auth_type = trust
auth_file = $scratch/users
logfile = $scratch/pgbouncer.log
pool_mode = transaction
END
	my $pooler = start($pgbouncer, '-q', "$scratch/pgbouncer.ini");
	my $pooled = "host=$sockets port=$port dbname=postgres";
	$database->wait_for(
		sub { finish(start_psql('SELECT 1', $pooled)) eq "1\n" },
		'pgbouncer');
	check_unanswered('pgbouncer',
		sub { start_psql("INSERT INTO had VALUES ('pooled')", $pooled) });
	release_standbys();
	$pooler->{run}->signal('TERM');
	$pooler->{run}->finish;
}

SKIP:
{
	my $driver = '/usr/share/java/postgresql.jar';
	skip 'JDBC or a compiler for Java is not installed', 6
	  unless -e $driver && grep { -x "$_/javac" } split /:/, $ENV{PATH};

	my $url =
		'jdbc:postgresql://127.0.0.1:'
	  . $database->node($primary)->port
	  . '/postgres?user='
	  . getpwuid $>;
	foreach my $way ('autocommit', 'commit')
	{
		# Java may take longer to start than a primary tolerates a stall.
		$database->ask($primary, 'SELECT pg_advisory_lock(1)');
		my $client = start(
			'java',
			'-cp',
			$driver,
			"$FindBin::RealBin/programs/JdbcClient.java",
			$url,
			$way,
			"INSERT INTO had SELECT 'JDBC $way' FROM pg_advisory_xact_lock(1)"
		);
		$database->wait_for(
			sub {
				$database->value($primary,
					'SELECT count(*) FROM pg_locks WHERE NOT granted');
			},
			'Java to connect');
		check_unanswered(
			"JDBC, $way",
			sub {
				$database->ask($primary, 'SELECT pg_advisory_unlock(1)');
				return $client;
			});
		release_standbys();
	}
}

is( $database->value(
		$primary,
		q{SELECT string_agg(id, ', ' ORDER BY id COLLATE "C") FROM had
		  WHERE id NOT LIKE 'JDBC%' AND id <> 'pooled'}),
	'block 1, cancelled, chain 1, local, off, pipeline 1, pipeline 2,'
	  . ' pipeline 3, remote_write, terminated, to commit',
	'what was not answered was committed, and nothing after it');

#
# A subscription, which does not want to wait either: its publisher forgets what
# it is told to be applied.
#
my $publisher = PostgreSQL::Test::Cluster->new('publisher');
$publisher->init(allows_streaming => 'logical');
$publisher->append_conf('postgresql.conf', 'max_prepared_transactions = 10');
$publisher->start;
$publisher->safe_psql('postgres',
	'CREATE TABLE published (id text); CREATE PUBLICATION everything FOR ALL TABLES'
);
$database->ask($primary, 'CREATE TABLE published (id text)');

# The default of max_worker_processes leaves no slot for an initial copy.
$database->ask($primary,
		'CREATE SUBSCRIPTION own CONNECTION $$'
	  . $publisher->connstr('postgres')
	  . '$$ PUBLICATION everything WITH (two_phase = on, copy_data = off)');

sub subscribed
{
	my ($id) = @_;
	return $database->value($primary,
		"SELECT count(*) FROM published WHERE id = '$id'");
}

sub publish
{
	my ($sql) = @_;
	return $publisher->safe_psql('postgres',
		"$sql; SELECT pg_current_wal_insert_lsn()");
}

# Has the subscriber said that it has all up to there?
sub is_confirmed
{
	my ($lsn) = @_;
	return $publisher->safe_psql('postgres',
		"SELECT confirmed_flush_lsn >= '$lsn' FROM pg_replication_slots") eq
	  't';
}

sub wait_for_worker
{
	return $database->wait_for(
		sub {
			my $rows = $database->ask($primary,
				"SELECT pid $waiting AND backend_type LIKE 'logical replication%'"
			);
			return @$rows ? $rows->[0] : undef;
		},
		'logical replication to wait')->[0];
}

$database->wait_for(
	sub {
		$database->value($primary,
			q{SELECT count(*) FROM pg_subscription WHERE subtwophasestate = 'e'}
		);
	},
	'the subscription to have its tables');
my $lsn = publish(
	"INSERT INTO published VALUES ('first'); BEGIN; INSERT INTO published VALUES ('prepared'); PREPARE TRANSACTION 'it'"
);
$database->wait_for(sub { is_confirmed($lsn) },
	'the publisher to hear that this is applied');

hold_standbys();
$lsn = publish("COMMIT PREPARED 'it'");
my $worker = wait_for_worker();
ok(!is_confirmed($lsn), 'subscription: a prepared transaction waits');
release_standbys();
$database->wait_for(sub { is_confirmed($lsn) },
	'the publisher to hear of it');

hold_standbys();
$lsn    = publish("INSERT INTO published VALUES ('last')");
$worker = wait_for_worker();
ok(!is_confirmed($lsn), '... and so does another');
$log = $database->log_size($primary);
$database->ask($primary, "SELECT pg_terminate_backend($worker)");
$database->wait_for_log($primary, qr/not confirmed by a quorum/, $log);
is(wait_for_worker(), $worker, '... also when its worker is told to end');
ok(!is_confirmed($lsn), '... and the publisher hears nothing');

#
# What the standbys do not have is lost now, and nobody was told of it.
#
my $former = $primary;
$database->kill9($former);
kill 'TERM', @held;
kill 'CONT', splice @held;
$primary = $database->wait_for_primary(not => $former);
$database->wait_for(sub { subscribed('last') },
	'the subscription to receive again what was lost');
pass('... so that a failover loses nothing');
is(subscribed($_), 1, "... $_ is there once")
  foreach 'first', 'prepared', 'last';

$database->stop_all;
done_testing();
