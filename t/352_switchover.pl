# Switchovers by SQL: refusals, preparation, cancellation and running transactions.
#
# If this broke, a switchover would end sessions and then fail, abort transactions
# that were about to commit, or stop writes for as long as a standby lags.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Names;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	conf => "max_standby_streaming_delay = -1\nautovacuum = off\n");
$database->start_database;
my ($primary, $successor, $other);

sub await_cluster
{
	$primary = $database->wait_until_healthy;
	($successor, $other) = grep { $_ != $primary } $database->ids;
	return;
}

sub start_query
{
	my ($sql) = @_;
	my $call = { output => '' };

	$call->{run} = IPC::Run::start(
		[
			'psql', '-XAt', '-c', $sql,
			$database->node($primary)->connstr('postgres')
		],
		'<',
		\undef,
		'>&',
		\$call->{output});
	return $call;
}

sub finish_query
{
	my ($call) = @_;

	$call->{run}->finish;
	return unnamed($call->{output});
}

sub rows_among
{
	my (@ids) = @_;

	return join ' ',
	  map { $_->[0] } @{
		$database->ask_primary(
				'SELECT id FROM written WHERE id IN ('
			  . join(',', @ids)
			  . ') ORDER BY id')
	  };
}

# Refusals.
await_cluster();
{
	my $session =
	  $database->open_session($primary,
		'BEGIN; INSERT INTO written VALUES (1)');
	my $file  = $database->node($successor)->data_dir . '/pg_hba.conf';
	my $rules = slurp_file($file);

	rename $file, "$file.saved" or die "could not rename $file: $!";
	append_to_file($file, "host replication all all reject\n$rules");
	PgLeader::Process::reload($database->node($successor));
	like(
		finish_query(start_query("SELECT pg_leader_transfer($successor)")),
		qr/node $successor cannot take over.*nodes \d, \d cannot log in/s,
		'a successor at which no standby can log in is refused');
	rename "$file.saved", $file or die "could not restore $file: $!";
	PgLeader::Process::reload($database->node($successor));
	$session->query('COMMIT');
	is(rows_among(1), '1', '... and no transaction was ended');
}

# Both standbys have a session that holds up replay.
{
	$database->ask_primary('CREATE TABLE report (id integer)');
	$database->wait_for_standbys($primary);
	my @reports =
	  map { $database->open_session($_, 'BEGIN; SELECT FROM report') }
	  $successor,
	  $other;
	my $has_reports = sub {
		return scalar grep { defined $_->query('SAVEPOINT alive') } @reports;
	};

	$database->ask_primary('DROP TABLE report');
	is( $database->value(
			$primary,
			"SELECT pg_leader_prepare_switchover($successor, check_only => true)"
		),
		$successor,
		'a check names the successor');
	is($has_reports->(), 2, '... and cancels no query');
	is( $database->value(
			$primary, "SELECT pg_leader_prepare_switchover($successor)"),
		$successor,
		'a preparation names the successor');
	is($database->value($_, "SELECT to_regclass('report') IS NULL"),
		't', "... and node $_ has replayed by then")
	  foreach $successor, $other;
	ok($database->takes_writes($primary), '... while the primary serves');
}

# The WAL writer flushes whole pages, so an open transaction leaves half a record.
{
	my $session = $database->open_session($primary,
		'BEGIN; INSERT INTO written SELECT generate_series(1001, 2000)');
	my $end =
	  $database->value($primary, 'SELECT pg_current_wal_insert_lsn()');

	$database->wait_for(
		sub {
			$database->value($primary,
				"SELECT '$end' - pg_current_wal_flush_lsn() < 8192") eq 't';
		},
		'the WAL writer');
	$database->ask($primary,
		"SET statement_timeout = '8s'; SELECT pg_leader_prepare_switchover($successor); RESET statement_timeout"
	);
	pass('a preparation does not wait for the rest of a record');
	$session->query('ROLLBACK');
}

# The successor fails while the primary is closing.
{
	$database->reload($primary, switchover_drain_timeout => '60s');
	my $early =
	  $database->open_session($primary,
		'BEGIN; INSERT INTO written VALUES (10)');
	my $call = start_query("SELECT pg_leader_transfer($successor)");

	$database->wait_for_note($primary, qr/transactions are still running/);
	my $late =
	  $database->open_session($primary,
		'BEGIN; INSERT INTO written VALUES (11)');
	$early->query('COMMIT');
	$database->wait_for_state($primary, 'switchover');
	$database->stop('fast', $successor);
	like(
		finish_query($call),
		qr/no longer streams/,
		'a switchover ends when its successor does');
	$late->query('COMMIT');
	is(rows_among(10, 11), '10 11', '... without harm to transactions');
	$database->start($successor);
	await_cluster();
}

# The successor does not get the last WAL.
{
	$database->reload($primary, switchover_drain_timeout => '60s');
	my $term = $database->value($primary, 'SELECT pg_leader_term()');
	my $early =
	  $database->open_session($primary,
		'BEGIN; INSERT INTO written VALUES (12)');
	my $call = start_query("SELECT pg_leader_transfer($successor)");

	$database->wait_for_note($primary, qr/transactions are still running/);
	my $late =
	  $database->open_session($primary,
		'BEGIN; INSERT INTO written VALUES (13)');
	$early->query('COMMIT');
	$database->wait_for_state($primary, 'switchover');

	my $receiver =
	  $database->value($successor, 'SELECT pid FROM pg_stat_wal_receiver');
	PgLeader::Process::suspend($receiver);
	$late->query('COMMIT');
	my ($seconds) =
	  finish_query($call) =~ /did not confirm the last WAL within (\d+) s/;
	cmp_ok($seconds // 0,
		'>=', 4, 'a successor without the last WAL is given up in the end');
	$database->ask_primary('INSERT INTO written VALUES (14)');
	is($database->value($primary, 'SELECT pg_leader_term()'),
		$term, '... and the primary goes on in its term');
	is(rows_among(12 .. 14), '12 13 14', '... with all commits');
	kill 'CONT', $receiver;
	await_cluster();
}

# A canceled switchover, and then one that waits for WAL and for transactions.
{
	$database->reload($primary, switchover_drain_timeout => '60s');
	my $early =
	  $database->open_session($primary,
		'BEGIN; INSERT INTO written VALUES (2)');
	my $call = start_query("SELECT pg_leader_transfer($successor)");

	$database->wait_for_note($primary,
		qr/switchover to node $successor waits: transactions/);
	my $late =
	  $database->open_session($primary,
		'BEGIN; INSERT INTO written VALUES (3)');
	$early->query('COMMIT');
	$database->wait_for_state($primary, 'switchover');
	$call->{run}->signal('INT');
	like(finish_query($call), qr/canceling/, 'a switchover can be canceled');
	$database->wait_for_state($primary, 'primary');
	$late->query('COMMIT');
	is(rows_among(2, 3), '2 3', '... without harm to transactions');

	my $receiver =
	  $database->value($successor, 'SELECT pid FROM pg_stat_wal_receiver');
	PgLeader::Process::suspend($receiver);
	$database->ask_primary('INSERT INTO written VALUES (4)');
	$early->query('BEGIN; INSERT INTO written VALUES (5)');
	$call = start_query("SELECT pg_leader_transfer($successor)");
	$database->wait_for_note($primary,
		qr/node $successor has yet to receive \d+ kB/);
	kill 'CONT', $receiver;

	$database->wait_for_note($primary, qr/transactions are still running/);
	$late->query('BEGIN; INSERT INTO written VALUES (6)');
	$early->query('COMMIT');
	is($database->wait_for_state($primary, 'switchover')->{takes_writes},
		'f', 'a primary that is closing accepts no new writes');
	$early->query('INSERT INTO written VALUES (7)');
	is($early->sqlstate, '57P01', '... and ends a session that begins one');
	is( $database->open_session($primary, 'SELECT FROM written')
		  ->query('SHOW default_transaction_read_only')->[0][0],
		'on',
		'... and new sessions are read-only');
	$late->query('INSERT INTO written VALUES (8); COMMIT');
	like(finish_query($call), qr/^$successor$/m, 'the switchover follows');
	is(rows_among(4 .. 8), '4 5 6 8', '... with all running transactions');
}

# With the default timeout, and a session that writes WAL without a pause.
await_cluster();
{
	my $former = $primary;
	my $writer = start_query(
		'DO $$BEGIN LOOP INSERT INTO written VALUES (9); PERFORM pg_sleep(0.0001); END LOOP; END$$'
	);

	$database->wait_for(
		sub {
			$database->value($primary,
				'SELECT count(backend_xid) FROM pg_stat_activity');
		},
		'the endless transaction');
	my $named = $database->value($primary, 'SELECT pg_leader_step_down()');
	like(
		finish_query($writer),
		qr/terminating connection due to administrator command/,
		'a transaction that outlasts the timeout is terminated');
	is($database->wait_for_primary(not => $former),
		$named, '... and the node that was named takes over');
}

# A standby cannot be elected in the first second after its start.
await_cluster();
{
	$database->stop('fast', $successor);
	$database->start($successor);
	$database->wait_for_standbys($primary);
	is( $database->value(
			$primary, "SELECT pg_leader_prepare_switchover($successor)"),
		$successor,
		'a successor that has just restarted is waited for');
}

# The former primary has to vote, and to be the only standby.
await_cluster();
{
	# It ranks first until the primary misses its acknowledgements.
	$database->reload($other, priority => 1000);
	$database->wait_for(
		sub {
			my $peer = $database->peers($primary)->[$other];
			return $peer->{priority} == 1000 && ($peer->{rank} // -1) == 0;
		},
		"node $other to rank first");
	$database->stop('fast', $other);
	is($database->value($primary, 'SELECT pg_leader_prepare_switchover()'),
		$successor, 'a node that has just stopped is passed over');
	$database->wait_for(
		sub {
			$database->value($primary,
				"SELECT rank IS NULL FROM pg_leader_peers WHERE node_id = $other"
			) eq 't';
		},
		"node $other to be missed");

	my $file = $database->node($primary)->data_dir . '/postgresql.conf';
	my $size = -s $file;

	# The last passes a trial start, but that cannot show all that a change does.
	foreach my $case (
		[ "work_mem = 'lots'",   qr/could not start again.*work_mem/ ],
		[ 'max_connections = 3', qr/could not start again.*max_connections/ ],
		[ 'two = = signs',       qr/could not start again.*syntax error/ ],
		[ 'port = 1', qr/needed as a standby, but might not restart/ ])
	{
		my ($line, $refusal) = @$case;

		append_to_file($file, "$line\n");
		like(
			finish_query(
				start_query("SELECT pg_leader_transfer($successor)")),
			$refusal,
			"a primary that is needed does not hand over with $line");
		truncate $file, $size or die "could not truncate $file: $!";
	}

	foreach my $case (
		[ $primary, 'all all trusted', qr/could not start again.*"trusted"/ ],
		[ $successor, 'all all reject', qr/node $primary cannot log in/ ])
	{
		my ($id, $rule, $refusal) = @$case;
		my $hba   = $database->node($id)->data_dir . '/pg_hba.conf';
		my $rules = slurp_file($hba);

		rename $hba, "$hba.saved" or die "could not rename $hba: $!";
		append_to_file($hba, "host replication $rule\n$rules");
		PgLeader::Process::reload($database->node($id)) if $id == $successor;
		like(
			finish_query(
				start_query("SELECT pg_leader_transfer($successor)")),
			$refusal,
			"... nor with \"$rule\" in pg_hba.conf of node $id");
		rename "$hba.saved", $hba or die "could not restore $hba: $!";
		PgLeader::Process::reload($database->node($id)) if $id == $successor;
	}

	like(
		finish_query(start_query("SELECT pg_leader_transfer($successor)")),
		qr/needs the vote of this node/,
		'with one node down, the caller is answered before the election');
	is($database->wait_for_primary(not => $primary),
		$successor, '... and the successor takes over');

	($primary, $successor) = ($successor, $primary);
	$database->wait_for_standbys($primary);
	$database->reload($successor, priority => 0);
	$database->wait_for(
		sub {
			$database->value($primary,
				'SELECT count(rank) FROM pg_leader_peers') == 0;
		},
		'no node to have a rank');
	like(
		finish_query(start_query('SELECT pg_leader_step_down()')),
		qr/no other node can take over/,
		'a primary without a successor does not step down');
}

unlike_now($database->log_of($_), qr/diverged/, "node $_ was never rewound")
  foreach $database->ids;

done_testing();
