# The replication clients of the primary get only WAL that a majority has.
#
# If this broke, a subscriber would keep rows that a failover has lost, and pg_receivewal
# or a standby outside the cluster could not follow the next primary.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Consumers;
use PgLeader::HeldWal;
use PostgreSQL::Test::Utils;
use Test::More;

# Programs go by their own names.
delete $ENV{PGAPPNAME};

my $database = PgLeader::Cluster->new(conf => held_wal_conf() . <<'END');
max_prepared_transactions = 2
logical_decoding_work_mem = 64kB
shared_buffers = 16MB
wal_buffers = 512kB
END
my $primary = $database->start_database;

# With this timeout, it is sent a keepalive every two seconds.
my $outsider = start_outsider($database, $primary,
	$database->connection . ' options=-cwal_sender_timeout=4s');
my $consumers = PgLeader::Consumers->new($database);
$consumers->subscribe('written (id bigint)');
$database->ask($primary,
	"SELECT pg_create_logical_replication_slot('$_', 'test_decoding', false, true)"
) foreach qw(get advance recvlogical);
$consumers->start_service(
	'recvlogical',
	'pg_recvlogical',
	'--dbname=' . $database->connection,
	'--file=' . $consumers->decoded_file,
	qw(--slot=recvlogical --start --no-loop --status-interval=1 --option=stream-changes=1)
);
$consumers->start_service(
	'receivewal',
	'pg_receivewal',
	'--dbname=' . $database->connection,
	'--directory=' . $consumers->wal_folder,
	qw(--no-loop --status-interval=1 --synchronous));

my @streams = qw(subscription pg_recvlogical pg_receivewal outsider);

sub subscriber_has
{
	my ($id) = @_;
	return
	  scalar @{ $consumers->subscribed("SELECT FROM written WHERE id = $id")
	  };
}

sub outsider_has
{
	my ($id) = @_;
	return $outsider->safe_psql('postgres',
		"SELECT count(*) FROM written WHERE id = $id");
}

sub of_stream
{
	my ($name, $column) = @_;
	return $database->value($primary,
		"SELECT $column FROM pg_stat_replication WHERE application_name = '$name'"
	);
}

sub wait_for_stream
{
	my ($name, $condition) = @_;

	$database->wait_for(sub { (of_stream($name, $condition) // '') eq 't' },
		"$name: $condition");
	return;
}

sub flushed
{
	return $database->value($primary, 'SELECT pg_current_wal_flush_lsn()');
}

# All that is committed gets through.
sub deliver
{
	my ($id) = @_;

	$database->ask($primary, "INSERT INTO written VALUES ($id)");
	my $end = flushed();
	wait_for_stream($_, "write_lsn >= '$end'") foreach @streams;
	$database->wait_for(sub { subscriber_has($id) && outsider_has($id) },
		"row $id");
	return;
}

deliver(1);
$database->ask($primary,
	q{BEGIN; INSERT INTO written VALUES (7); PREPARE TRANSACTION 'seven'});
deliver(8);

# The quorum is lost for a while.  The very first record that it lacks is a commit.
hold_wal($database, $primary);
my $committed = flushed();
my $decoded   = $consumers->decoded;
my @steady    = qw(subscription pg_recvlogical pg_receivewal);
my @pids      = map { of_stream($_, 'pid') } @steady;
my @commits   = map { start_commit($database, $primary, $_) } (
	q{COMMIT PREPARED 'seven'},
	'INSERT INTO written VALUES (2)',
	'INSERT INTO written SELECT generate_series(1000, 6000)',
	q{BEGIN; INSERT INTO written VALUES (3); PREPARE TRANSACTION 'three'});
my %calls = (
	get =>
	  q{SELECT data FROM pg_logical_slot_get_changes('get', NULL, NULL) WHERE data LIKE '%:2'},
	advance =>
	  q{SELECT slot_name FROM pg_replication_slot_advance('advance', pg_current_wal_flush_lsn())}
);
my %clients =
  map { $_ => start_client($database, $primary, $_, $calls{$_}) } keys %calls;

wait_until_held($database, $primary, @streams, keys %calls);
pass('streams and SQL functions wait');

foreach my $name (qw(pg_recvlogical pg_receivewal))
{
	my $now = $database->value($primary, 'SELECT now()');
	wait_for_stream($name, "reply_time > '$now'");
	is(of_stream($name, "write_lsn <= '$committed'"),
		't', "$name goes on replying, and knows of nothing more");
}
my $now = $outsider->safe_psql('postgres', 'SELECT now()');
ok( $outsider->poll_query_until(
		'postgres',
		"SELECT last_msg_receipt_time > '$now' AND latest_end_lsn <= '$committed'"
		  . " AND flushed_lsn <= '$committed' FROM pg_stat_wal_receiver"),
	'a standby outside gets keepalives, which tell of nothing more');
unlike(
	$consumers->decoded,
	qr/COMMIT PREPARED/,
	'the first record beyond the commit position is not decoded');
ok(!subscriber_has(7) && !subscriber_has(2), 'the subscriber lacks the rows');
unlike(
	substr($consumers->decoded, length $decoded),
	qr/:[23]$|streaming change|PREPARE/m,
	'no commit, large transaction or prepared transaction is decoded');

$database->ask($primary,
	q{SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE application_name = 'advance'}
);
$clients{advance}{run}->finish;
like(
	$clients{advance}{output},
	qr/canceling statement/,
	'the wait can be canceled');

$database->wait_for(
	sub {
		($database->status($primary)->{note} // '') =~
		  /replication clients wait/;
	},
	'a note');
pass('a long wait shows in the note');

# An operator needs this to replace the standbys.
foreach my $option ('--no-slot', '--dbname=application_name=nightly')
{
	command_ok(
		[
			qw(pg_basebackup --checkpoint=fast --no-sync --wal-method=stream),
			$option,
			'--pgdata=' . PostgreSQL::Test::Utils::tempdir() . '/backup',
			'--host=' . $database->node($primary)->host,
			'--port=' . $database->node($primary)->port
		],
		"a base backup with $option needs no quorum");
}

release_wal();
$_->{run}->finish foreach @commits, $clients{get};
like(
	$clients{get}{output},
	qr/INSERT: id\[bigint\]:2$/,
	'with the quorum, the function returns');
$database->ask($primary, q{COMMIT PREPARED 'three'});
deliver(4);
ok(subscriber_has(7) && subscriber_has(2) && subscriber_has(3),
	'the subscriber gets the rows');
like(
	$consumers->decoded,
	qr/COMMIT PREPARED 'seven'.*streaming change.*PREPARE TRANSACTION 'three'/s,
	'and all is decoded');
is_deeply([ map { of_stream($_, 'pid') } @steady ],
	\@pids, 'through the same connections');
$database->wait_for(
	sub {
		($database->status($primary)->{note} // '') !~ /replication clients/;
	},
	'the end of the note');

# The members get the first segments of a record, but never its end.  So the next
# timeline begins before WAL that a majority has.
PgLeader::Process::suspend($database->wal_writer($primary));
$database->ask($primary,
	q{SELECT pg_logical_emit_message(false, 'test', repeat('x', 3000000))});
my $torn = flushed();
foreach my $id (grep { $_ != $primary } $database->ids)
{
	wait_for_stream("pg_leader_$id", "flush_lsn >= '$torn'");
	PgLeader::Process::suspend(of_stream("pg_leader_$id", 'pid'));
}
my $lost =
  start_commit($database, $primary, 'INSERT INTO written VALUES (5)');
wait_until_held($database, $primary, @streams);
$database->power_off($primary);
$lost->{run}->finish;

$primary = $database->wait_for_primary(not => $primary);
is($database->value($primary, 'SELECT count(*) FROM written WHERE id = 5'),
	0, 'a failover loses a row that was not acknowledged');
ok(!subscriber_has(5), 'the subscriber does not have it');
unlike($consumers->decoded, qr/:5$/m, 'nor does pg_recvlogical');

$database->ask($primary, 'INSERT INTO written VALUES (6)');
my $end = flushed();
wait_for_stream($_, "write_lsn >= '$end'") foreach qw(pg_receivewal outsider);
$database->wait_for(sub { outsider_has(6) }, 'the next row');
is(outsider_has(5), 0, 'physical consumers follow the next primary');

$consumers->stop_all;
$outsider->stop;
$database->stop_all('immediate');
done_testing();
