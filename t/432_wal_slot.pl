# The replication slot that keeps WAL for members.
#
# If this broke, the WAL that is kept for members would fill the disk, take a
# replication slot that a backup needs, or outlast pg_leader.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	wal_segment_mb => 1,
	conf           => "wal_keep_size = 0\nautovacuum = off\n");
$database->start_database;
my $primary = $database->wait_until_healthy;
my $standby = ($primary + 1) % 3;
my $node    = $database->node($standby);

sub slots
{
	return $node->safe_psql('postgres',
		'SELECT slot_name FROM pg_replication_slots');
}

sub start_with_slots
{
	my ($count) = @_;

	$node->append_conf('postgresql.conf', "max_replication_slots = $count");
	$primary = $database->rejoin($standby);
	return;
}

# No disk has room for such a max_wal_size.
sub set_max_wal_size
{
	my ($size) = @_;

	$database->node($primary)
	  ->append_conf('postgresql.conf', "max_wal_size = $size");
	$database->reload($primary);
	return;
}

my $needed =
	$database->node($primary)->data_dir
  . '/pg_wal/'
  . $database->current_segment;
$database->stop('fast', $standby);
$database->ask($primary, $_)
  foreach ('SELECT pg_switch_wal()', 'CHECKPOINT') x 3;
ok(-e $needed, 'WAL is kept for a member that is down');

set_max_wal_size('1000TB');
$database->note_ok(
	$primary,
	qr/no longer keeps WAL for node $standby because the disk of pg_wal is short of space/,
	'a lack of space ends that');
set_max_wal_size('128MB');

start_with_slots(1);
$database->note_ok(
	$standby,
	qr/it has no replication slot/,
	'a lack of slots shows');
is(slots(), '', '... and the last one is left for backups');
ok( $database->wait_for_log(
		$standby,
		qr/could not create replication slot.*\n.*DETAIL.*\n.*HINT: .*max_replication_slots/
	),
	'... and the log has the remedy');

$database->stop('fast', $standby);
start_with_slots(2);
$database->wait_for(
	sub {
		$database->value($standby,
			'SELECT count(restart_lsn) FROM pg_replication_slots');
	},
	'the slot to keep WAL');
$node->safe_psql('postgres', q{SELECT pg_drop_replication_slot('pg_leader')});
ok($database->wait_for(sub { slots() eq 'pg_leader' }, 'a new slot'),
	'a slot that is dropped comes back');

$database->stop('fast', $standby);
$node->append_conf('postgresql.conf', "shared_preload_libraries = ''");
$node->start;
is(slots(), '', 'the slot does not outlast pg_leader');
$node->stop;

done_testing();
