# The WAL that the lists of replication slots take when there are many slots.
#
# If this broke, a hundred consumers would add gigabytes to the archive each day, or
# would lose their positions at a failover.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Slots;
use Test::More;

use constant SLOTS => 40;

# The size of one slot in a list.
use constant ENTRY_BYTES => 176;

my $database = PgLeader::Cluster->new(
	settings => { failover_slots => 'on' },
	conf     => "wal_level = logical\nmax_replication_slots = 50\n"
	  . 'autovacuum = off');
$database->start_database;
my $primary = $database->wait_until_healthy;

$database->ask($primary,
	q{SELECT pg_create_logical_replication_slot('slot_' || n, 'test_decoding')}
	  . ' FROM generate_series(1, '
	  . SLOTS
	  . ') n');
wait_for_copies($database, $primary);

# Commits a row, and lets the slots that match confirm it.  Returns the WAL that is written
# until the standbys know of that.
sub confirm
{
	my ($pattern) = @_;

	$database->commit_row;

	# Creating a slot logs the running transactions, which lets restart_lsn advance.
	$database->ask($primary,
		q{SELECT pg_create_logical_replication_slot('brief', 'test_decoding', true)}
	);
	$database->ask($primary, q{SELECT pg_drop_replication_slot('brief')});
	my $from =
	  $database->value($primary, 'SELECT pg_current_wal_flush_lsn()');
	$database->ask($primary,
			"SELECT pg_replication_slot_advance(slot_name, '$from')"
		  . " FROM pg_replication_slots WHERE slot_name LIKE '$pattern'");
	foreach my $id ($database->standbys($primary))
	{
		$database->wait_for_sql($id,
				"SELECT bool_and(confirmed_flush_lsn = '$from')"
			  . " FROM pg_replication_slots WHERE slot_name LIKE '$pattern'");
	}
	return $database->value($primary,
		"SELECT pg_current_wal_insert_lsn() - '$from'");
}

# The first decoding prunes the catalogs, which writes WAL of its own.
confirm('slot_1');
my $before = slots($database, $primary, 'restart_lsn');
cmp_ok(
	confirm('slot_1'), '<',
	5 * ENTRY_BYTES,
	'one consumer costs no WAL for the other slots') foreach 1 .. 3;
isnt(slots($database, $primary, 'restart_lsn'),
	$before, '... although its restart_lsn has advanced');
cmp_ok(
	confirm('slot_%'), '<',
	SLOTS * ENTRY_BYTES / 2,
	'the positions of all are compressed');

# The copies still have their earlier restart_lsn.
$database->commit_row;
$database->wait_for_standbys($primary);
$database->power_off($primary);
$primary = $database->wait_for_primary(not => $primary);
is(consume($database, $primary, $_),
	$database->committed_rows, "after a failover, $_ goes on where it was")
  foreach 'slot_1', 'slot_2';

$database->ask($primary, 'CHECKPOINT');
ok( wait_for_copies($database, $primary),
	'a checkpoint brings the copies up to date');

done_testing();
