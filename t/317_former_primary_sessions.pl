# The ending of sessions on a primary that may have been replaced.
#
# If this broke, an application would stay with a former primary that it can still reach,
# and be down although the cluster is up; or it would lose its connections for nothing.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Clients;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	settings => { stall_timeout => 0 },
	conf     => "max_prepared_transactions = 10\nautovacuum = off");
my $primary   = $database->start_database;
my $clients   = PgLeader::Clients->new($database, $primary);
my @standbys  = $database->others($primary);
my $dismissed = qr/terminating connection because this server does not hold/;
my $in_doubt  = qr/WARNING:  08007: terminating connection/;
my @stopped;

END { kill 'CONT', @stopped; }

$database->ask($primary,
		'CREATE TABLE had (id int PRIMARY KEY); CREATE SEQUENCE number;'
	  . ' CREATE TABLE locked (); INSERT INTO had VALUES (0);'
	  . ' CREATE VIEW untouched AS SELECT');

sub start_waiting
{
	my $client  = $clients->start('\set VERBOSITY verbose', @_);
	my $outcome = $clients->outcome($client);

	die "\"@_\" does not wait: $outcome" if $outcome ne 'waits';
	return $client;
}

# A commit that waits, and the arguments of pg_leader_commit_outcome() for it.
sub start_commit
{
	my ($sql) = @_;
	my $client = start_waiting(
		'BEGIN',
		$sql,
		q{SELECT format('%s, %L, %L', pg_leader_term(),}
		  . q{ pg_logical_emit_message(true, 'outcome', ''), pg_current_xact_id())},
		'COMMIT');

	$database->wait_for(
		sub {
			PgLeader::Process::read_output($client->{run});
			$client->{heard} =~ /\n/;
		},
		'the transaction ID');
	return ($client, $client->{heard} =~ /^(.*)/);
}

sub pid_of
{
	my ($session) = @_;
	return $session->query('SELECT pg_backend_pid()')->[0][0];
}

# For the primary, this is the same as being cut off from the other nodes.
sub lose_majority
{
	$database->stop('immediate', @standbys);
	$clients->release_standbys;
	$database->wait_for_state($primary, 'read-only');
	return;
}

sub stop_process
{
	my ($pid) = @_;

	push @stopped, $pid;
	PgLeader::Process::suspend($pid);
	return;
}

#
# A brief lapse of the lease costs no connection.
#
{
	my $writer =
	  $database->open_session($primary, 'BEGIN; INSERT INTO locked SELECT');

	stop_process($database->wait_for_process($primary, qr/receiver/));
	$database->wait_for_state($primary, 'read-only');
	kill 'CONT', splice @stopped;
	ok($writer->query('COMMIT'),
		'after a brief lapse, a transaction that was open commits');
}

#
# A paused cluster keeps its clients.
#
{
	$database->change('SELECT pg_leader_alter_cluster(paused => true)');
	$clients->hold_standbys;
	my $commit = start_waiting('INSERT INTO had VALUES (1)', '\echo done');
	lose_majority();
	$database->wait_for_sql($primary,
		q{SELECT now() > server_state_since + '10 s' FROM pg_leader_status});
	is($clients->outcome($commit), 'waits', 'in a pause, a commit waits on');
	like(
		$clients->finish($clients->start('INSERT INTO had VALUES (2)')),
		qr/read-only transaction/,
		'... and the write of a new session is only refused');
	$database->start(@standbys);
	is($clients->finish($commit), 'done', '... until the majority is back');
	$database->wait_for_primary;
	$database->change('SELECT pg_leader_alter_cluster(paused => false)');
	$database->wait_until_healthy;
}

#
# A primary that hears nothing of the others
#
{
	my $starts  = $database->starts($primary);
	my $connstr = $database->node($primary)->connstr('postgres');
	my %idle    = (
		'has written'          => 'INSERT INTO had VALUES (2)',
		'is in a transaction'  => 'BEGIN; INSERT INTO had VALUES (3)',
		'listens'              => 'LISTEN news',
		'has used a sequence'  => q{SELECT nextval('number')},
		'has an advisory lock' => 'SELECT pg_try_advisory_lock(1)',
		'has run VACUUM'       => 'VACUUM untouched',
		'has only read'        => 'TABLE had',
		'only monitors'        =>
		  'TABLE pg_leader_status; TABLE pg_stat_activity; TABLE pg_stat_database'
	);
	my %writes = (
		'a first read'     => 'TABLE had',
		'an INSERT'        => 'INSERT INTO had VALUES (4)',
		'a row lock'       => 'SELECT FROM had FOR UPDATE',
		'an advisory lock' => 'SELECT pg_advisory_lock_shared(2, 2)',
		'DDL'              => 'CREATE TABLE more ()',
		'nextval()'        => q{SELECT nextval('number')},
		'COMMIT PREPARED'  => q{COMMIT PREPARED 'other'});
	my %pooled = map { $_ => $database->open_session($primary, 'SELECT') }
	  keys %writes;

	$_ = $database->open_session($primary, $_) foreach values %idle;
	my %pids     = map { $_ => pid_of($idle{$_}) } keys %idle;
	my $consumer = { name => 'the consumer', heard => '' };
	$consumer->{run} = IPC::Run::start(
		[
			qw(setpriv --pdeathsig KILL pg_receivewal --no-loop -d),
			"$connstr application_name=consumer",
			'-D',
			PostgreSQL::Test::Utils::tempdir()
		],
		'>&',
		\$consumer->{heard});
	$database->wait_for_sql($primary,
		q{SELECT state = 'streaming' FROM pg_stat_replication WHERE application_name = 'consumer'}
	);

	$clients->hold_standbys;
	my ($commit, $transaction) =
	  start_commit('UPDATE had SET id = 5 WHERE id = 0; LOCK locked');
	my $prepare = start_waiting(
		'BEGIN',
		'INSERT INTO had VALUES (6)',
		q{PREPARE TRANSACTION 'six'});
	my %busy = (
		'a wait for a row' => start_waiting('DELETE FROM had WHERE id = 0'),
		'a query that waits for a lock' => start_waiting('TABLE locked'),
		'a long statement'              =>
		  $clients->start('INSERT INTO had SELECT 7 FROM pg_sleep(600)'));
	$database->wait_for_sql($primary,
		q{SELECT count(*) = 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'}
	);

	lose_majority();
	$database->wait_for_sql($primary,
		q{SELECT now() > server_state_since + '2 s' FROM pg_leader_status});
	my $reader     = $database->open_session($primary, 'TABLE had');
	my $reader_pid = pid_of($reader);
	$idle{'was refused a write'} =
	  $database->open_session($primary, 'SELECT');
	$pids{'was refused a write'} = pid_of($idle{'was refused a write'});
	$idle{'was refused a write'}->query(q{SELECT nextval('number')});
	is($idle{'was refused a write'}->sqlstate,
		'25006', 'at first, the write of a new session is only refused');
	is($clients->outcome($commit), 'waits', '... and a commit waits');

	like($clients->finish($commit), $in_doubt,
		'then that commit is in doubt');
	like($clients->finish($prepare),  $in_doubt,  '... as is PREPARE');
	like($clients->finish($busy{$_}), $dismissed, "... $_ ends")
	  foreach sort keys %busy;
	like($clients->finish($consumer), $dismissed, '... a consumer leaves');
	foreach my $name (grep { $_ ne 'only monitors' } sort keys %idle)
	{
		ok( $database->wait_for(
				sub { !kill 0, $pids{$name} },
				"process $pids{$name} to end"),
			"... an idle session that $name ends");
	}
	foreach my $name (sort keys %writes)
	{
		$pooled{$name}->query($writes{$name});
		is($pooled{$name}->sqlstate, '57P01', "... $name ends its session");
	}
	like($clients->finish($clients->start('INSERT INTO had VALUES (4)')),
		$dismissed, '... also a new one');
	command_fails_like(
		[
			'psql', '-Xc', 'IDENTIFY_SYSTEM',
			"$connstr replication=database target_session_attrs=read-write"
		],
		qr/session is read-only/,
		'... and a consumer that looks for the primary passes it by');

	is(pid_of($idle{'only monitors'}),
		$pids{'only monitors'}, 'a session that only monitors stays');
	is($reader->query('SELECT sum(id) FROM had')->[0][0], 3,
		'a reader that began read-only is answered, and sees no commit that is in doubt'
	);
	is( $database->value(
			$primary, "SELECT pg_leader_commit_outcome($transaction)"),
		'in progress',
		'... whose outcome is open');
	like($clients->finish($clients->start('TABLE pg_prepared_xacts')),
		$dismissed, '... and nobody learns of the prepared transaction');

	# Together, the standbys could elect one of themselves before they hear the primary.
	$database->start($standbys[0]);
	is($database->wait_for_primary, $primary, 'the lease returns');
	$database->start($standbys[1]);
	is( $database->value(
			$primary, "SELECT pg_leader_commit_outcome($transaction)"),
		'committed',
		'... the commit takes effect');
	ok($reader->query(q{ROLLBACK PREPARED 'six'}), '... a session can write');
	is(pid_of($reader), $reader_pid, '... which has stayed');
	is_now($database->starts($primary),
		$starts, '... and nothing has restarted');
	$database->wait_until_healthy;
}

my $yama = '/proc/sys/kernel/yama/ptrace_scope';
my ($major, $minor) =
  slurp_file('/proc/sys/kernel/osrelease') =~ /^(\d+)\.(\d+)/;
my $no_access =
	 ($major <=> 5 || $minor <=> 6) < 0
  || (-e $yama && slurp_file($yama) != 0)
  || slurp_file('/proc/self/status') =~ /^Seccomp:\s*[1-9]/m
  ? 'the kernel gives no access to the sockets of other processes'
  : '';

#
# A primary that knows that it was deposed, and restarts
#
{
	my $starts = $database->starts($primary);

	$clients->hold_standbys;
	my $commit = start_waiting('INSERT INTO had VALUES (8)');
	kill 'TERM', $database->wait_for_process($primary, qr/ticker/);
	like($clients->finish($commit),
		$in_doubt, 'a restart reports a commit as in doubt');
	$clients->release_standbys;
	$database->wait_for_restart($primary, $starts);
	$primary = $database->wait_until_healthy;
}

#
# A switchover, with a process that waits for a disk
#
SKIP:
{
	skip $no_access, 1 if $no_access;
	my $starts = $database->starts($primary);
	my ($successor) = $database->others($primary);

	$clients = PgLeader::Clients->new($database, $primary);
	my $busy = $clients->start(
		'DO $$ BEGIN PERFORM pg_advisory_lock(1); LOOP END LOOP; END $$');
	$database->wait_for_sql($primary,
		q{SELECT EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory' AND objid = 1)}
	);

	# That process never sleeps, but its loop takes no lock.
	push @stopped, $clients->of_process($busy, 'pid');
	kill 'STOP', $stopped[-1];

	# The postmaster would kill that process, which it cannot do to one that waits for a disk.
	my $requester = $database->open_session($primary);
	$requester->query('SELECT 1') or die 'could not connect';
	stop_process(
		slurp_file($database->node($primary)->data_dir . '/postmaster.pid')
		  =~ /\A(\d+)/);
	$database->wait_for(
		sub { $requester->query("SELECT pg_leader_transfer($successor)") },
		'the switchover');
	like(
		$clients->finish($busy),
		qr/server closed the connection/,
		'a switchover disconnects the client of a process that cannot run');
	kill 'CONT', splice @stopped;
	$database->wait_for_restart($primary, $starts);
	$primary = $database->wait_until_healthy;
}

#
# A primary whose log hangs, so that it cannot restart
#
{
	my $former = $primary;

	# Only a start turns the collector on.
	$database->node($former)
	  ->append_conf('postgresql.conf',
		"logging_collector = on\nlog_statement = mod");
	$database->stop('fast', $former);
	$database->start($former);
	$database->wait_until_healthy;
	$database->make_primary($former);
	$database->wait_until_healthy;
	$clients = PgLeader::Clients->new($database, $former);

	$clients->hold_standbys;
	my ($commit, $transaction) = start_commit('INSERT INTO had VALUES (9)');

	# Like a process that waits for a disk, this one runs no signal handler.
	my $blocked = start_waiting('INSERT INTO had VALUES (9)');
	stop_process($clients->of_process($blocked, 'pid'));

	stop_process($database->wait_for_process($former, qr/logger/));
	my $logging =
	  $clients->start('DELETE FROM had WHERE id < 0 -- ' . 'x' x 100_000);
	$database->wait_for(
		sub { ($clients->of_process($logging, 'state') // '') eq 'active' },
		'the long statement to arrive');
	stop_process($database->wait_for_process($former, qr/ticker/));

	like($clients->finish($commit),
		$in_doubt, 'without a log, a commit is reported as in doubt');
	like(
		$clients->finish($logging),
		qr/server closed the connection/,
		'... a statement that is being logged loses its connection');
  SKIP:
	{
		skip $no_access, 1 if $no_access;
		like(
			$clients->finish($blocked),
			qr/server closed the connection/,
			'... and so does a process that cannot run');
	}

	# The walsenders go on only when the standbys have left them.
	my $next = $database->wait_for_primary(not => $former);
	$database->kill_postmaster($former);
	kill 'CONT', splice @stopped;
	$clients->release_standbys;
	$database->wait_for_end($former);
	is( $database->value(
			$next, "SELECT pg_leader_commit_outcome($transaction)"),
		'aborted',
		'... and the next primary tells that the commit is lost');
}

done_testing();
