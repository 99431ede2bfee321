# Logical slots under wal_level = replica, and the slot that keeps rows for the detection of conflicts.
#
# If this broke, a consumer would lose its slot, or miss commits, at a failover.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Slots;
use PgLeader::Stalled;
use Test::More;

my $database = PgLeader::Cluster->new(
	settings => { failover_slots => 'on' },
	conf     => 'wal_level = replica');
my $primary = $database->start_database;

sub create_slot
{
	my ($name) = @_;

	$database->ask($primary,
		"SELECT pg_create_logical_replication_slot('$name', 'test_decoding')"
	);
	return wait_for_copies($database, $primary);
}

sub fail_over
{
	my $former = $primary;

	$database->commit_row;
	$database->wait_for_standbys($former);
	$database->power_off($former);
	$primary = $database->wait_for_primary(not => $former);
	return $former;
}

# Replay invalidates all logical slots where decoding was turned off.  After a crash it meets that record again.

ok(create_slot('brief'), 'the standbys copy a logical slot');
my ($standby) = $database->standbys($primary);
give_own_slot($database, $primary, $standby, 'own');
$database->ask($primary, q{SELECT pg_drop_replication_slot('brief')});
$database->value_is($_, 'SHOW effective_wal_level',
	'replica', "without it, node $_ turns logical decoding off")
  foreach $database->ids;
$database->value_is(
	$standby,
	q{SELECT invalidation_reason FROM pg_replication_slots WHERE slot_name = 'own'},
	'wal_level_insufficient',
	'... which invalidates a slot from before');
$database->ask($standby, q{SELECT pg_drop_replication_slot('own')});
create_slot('logical');

foreach my $id ($database->standbys($primary))
{
	$database->stop('immediate', $id);
	$primary = $database->rejoin($id);
}
crash_primary_in_place($database, $primary);
$database->ask_primary('DELETE FROM written');
$database->wait_until_healthy;
is(consume($database, $primary, 'logical'),
	'0', '... but a later one survives a crash of each node');
is_now($database->value($_, 'SHOW wal_level'),
	'replica', "a start of node $_ leaves wal_level alone")
  foreach $database->ids;

my ($status, undef, $errors) =
  ctl(qw(config set wal_level=replica -d),
	$database->connstr($database->ids));
is($status, 0, 'that level can be shared') or diag $errors;

# A promotion tells each process to write WAL for logical decoding, and waits until it has understood.

my @clients =
  map { stall_reader($database, $_) } $database->standbys($primary);
my $former = fail_over();
$database->commit_row;
is(consume($database, $primary, 'logical'),
	'1 2', 'the slot survives a failover beside stalled readers');
close $_ foreach @clients;
$primary = $database->rejoin($former);

$database->wait_until_healthy;
$former  = $primary;
$primary = $database->let_diverge($former);
$primary = $database->rejoin($former);
wait_for_copies($database, $primary);
$database->make_primary($former);
$primary = $former;
$database->commit_row;
like(consume($database, $primary, 'logical'),
	qr/\b3$/, '... and a rewind and a switchover');

# PostgreSQL reserves the name of this slot for itself.

sub subscribe
{
	my ($name) = @_;

	$database->ask_primary(
		"CREATE SUBSCRIPTION $name CONNECTION 'host=/none' PUBLICATION none"
		  . ' WITH (connect = false, retain_dead_tuples)');
	return;
}

$database->wait_until_healthy;
subscribe('retaining');
my $query =
  q{SELECT xmin FROM pg_replication_slots WHERE slot_name = 'pg_conflict_detection'};
$database->wait_for_sql($primary, "SELECT ($query) IS NOT NULL");
my $xmin = $database->value($primary, $query);
$database->value_is($_, "SELECT ($query)",
	$xmin, "node $_ has the slot of retain_dead_tuples")
  foreach $database->standbys($primary);
$former = fail_over();
$database->value_is($primary, "$query AND active",
	$xmin, '... and the next primary keeps the same rows');

my $count = "SELECT count(*) FROM ($query) AS slot";
$primary = $database->rejoin($former);
$database->ask_primary(
	'ALTER SUBSCRIPTION retaining SET (retain_dead_tuples = off)');
$database->value_is($_, $count, 0,
	"node $_ drops it when it is no longer needed")
  foreach $database->ids;

# No user could drop it on a former primary, where it would hold back vacuum.
$database->reload($_, failover_slots => 'off') foreach $database->ids;
subscribe('another');
$database->wait_for_sql($primary, "SELECT ($query) IS NOT NULL");
$former = $database->wait_until_healthy;
$database->make_primary(($database->standbys($former))[0]);
$database->value_is($former, $count, 0,
	'a former primary drops it if slots do not fail over');

done_testing();
