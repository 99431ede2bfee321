# Shutdowns and switchovers beside replication clients that are stuck, or that wait for a quorum.
#
# If this broke, a consumer that is stuck, or that waits for a quorum, would keep a server
# from stopping or from handing over.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Cluster;
use PgLeader::HeldWal;
use PostgreSQL::Test::Utils;
use Test::More;

# Programs go by their own names.
delete $ENV{PGAPPNAME};

# PostgreSQL itself would wait for ever.
my $database = PgLeader::Cluster->new(
	conf => held_wal_conf() . "wal_sender_timeout = 0\n");
my $primary = $database->start_database;
my @streams = qw(pg_recvlogical pg_receivewal);
my $slots   = 0;

sub create_slot
{
	return
		"SELECT slot_name FROM pg_create_logical_replication_slot('slot"
	  . ++$slots
	  . "', 'test_decoding')";
}

sub start_streams
{
	$database->ask($primary, create_slot());
	return (
		start_stream($database, $primary, 'pg_receivewal'),
		start_stream(
			$database, $primary, 'pg_recvlogical', "--slot=slot$slots"));
}

sub start_stuck_streams
{
	my @clients = start_streams();

	$_->{run}->signal('STOP') foreach @clients;
	$database->ask($primary,
		'INSERT INTO written SELECT generate_series(1, 20000)');
	return @clients;
}

sub end_clients
{
	$_->{run}->signal('KILL') foreach @_;
	$_->{run}->finish foreach @_;
	return;
}

# The creation of a slot.
my @clients = start_streams();
hold_wal($database, $primary);
my $creation = start_client(
	$database,
	$primary,
	'creation',
	'CREATE_REPLICATION_SLOT exported TEMPORARY LOGICAL pgoutput EXPORT_SNAPSHOT',
	'replication=database');
wait_until_held($database, $primary, 'creation', @streams);
pass('no snapshot is exported without a quorum');

$clients[1]{run}->signal('INT');
$clients[1]{run}->finish;
$database->wait_for_sql($primary,
	"SELECT NOT active FROM pg_replication_slots WHERE slot_name = 'slot$slots'"
);
pass('a client that is held back can leave');

$database->reload($primary, commit_quorum => 'off', failover_slots => 'off');
$creation->{run}->finish;
like($creation->{output}, qr/^exported\|/,
	'turning off commit_quorum and failover_slots ends the wait');
my $end = $database->value($primary, 'SELECT pg_current_wal_flush_lsn()');
$database->wait_for_sql($primary,
	"SELECT write_lsn >= '$end' FROM pg_stat_replication WHERE application_name = 'pg_receivewal'"
);
pass('also that of a stream');
$database->reload($primary, commit_quorum => 'on', failover_slots => 'on');
release_wal();
end_clients($clients[0]);

# Consumers that read nothing.
@clients = start_stuck_streams();
my $former = $primary;
my $starts = $database->starts($former);
$database->ask($former,
	'SELECT pg_leader_transfer(' . (($former + 1) % 3) . ')');
$database->wait_for_restart($former, $starts);
$primary =
  $database->wait_for_standbys($database->wait_for_primary(not => $former));
pass('a switchover waits for no consumer');
end_clients(@clients);

@clients = start_stuck_streams();
$former  = $primary;
my $from = $database->log_size($former);
$database->stop('fast', $former);
$database->log_ok(
	$former,
	qr/$_ FATAL: .* it delays the shutdown|stopping this server without a checkpoint/,
	"a fast shutdown does not wait for $_",
	$from) foreach @streams;
end_clients(@clients);

# The last standby dies.
$primary = $database->wait_for_standbys($database->wait_for_primary);
@clients = start_streams();
$database->power_off($_) foreach grep { $_ != $primary } $database->running;
$database->ask($primary, 'CHECKPOINT');
my $session = start_client($database, $primary, 'session', create_slot());
wait_until_held($database, $primary, 'session', @streams);
$database->stop('smart', $primary);
$_->{run}->finish foreach $session, @clients;
like(
	$session->{output},
	qr/canceling the wait for a quorum because the server is shutting down/,
	'a smart shutdown without standbys ends the waits');

done_testing();
