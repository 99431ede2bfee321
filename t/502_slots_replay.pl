# How standbys replay the list of replication slots, also when they cannot apply it.
#
# If this broke, a record about replication slots would stop all standbys at once, or
# a restore.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::HeldWal;
use PgLeader::Slots;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(conf => held_wal_conf());
$database->start_database;
my $primary = install_meddler($database);
my $standby = ($primary + 1) % 3;
my $node    = $database->node($standby);
my $row     = 0;

sub create_slot
{
	my ($name, $plugin) = @_;

	$database->ask($primary,
		defined $plugin
		? "SELECT pg_create_logical_replication_slot('$name', '$plugin')"
		: "SELECT pg_create_physical_replication_slot('$name', true)");
	return;
}

sub drop_slot
{
	my ($id, $name) = @_;

	$database->ask($id, "SELECT pg_drop_replication_slot('$name')");
	return;
}

sub replay_goes_on
{
	my ($about) = @_;
	my $starts = $database->starts($standby);

	$database->ask_primary('INSERT INTO written VALUES (' . ++$row . ')');
	$database->wait_for_standbys($primary);
	is_now(
		$database->value($standby, 'SELECT max(id) FROM written') . ' '
		  . $database->starts($standby),
		"$row $starts",
		"replay goes on: $about");
	return;
}

sub restart_with
{
	my ($settings) = @_;

	$database->stop('fast', $standby);
	$node->append_conf('postgresql.conf', $settings);
	$database->rejoin($standby);
	return;
}

# A restartpoint terminates the process that has a slot beyond max_slot_wal_keep_size.

create_slot('old');
$database->ask($primary, $_)
  foreach ('INSERT INTO written VALUES (0)', 'SELECT pg_switch_wal()') x 4,
  'CHECKPOINT';
$database->wait_for_standbys($primary);

# A worker that has yet to create the copy, or the slot that holds the catalog, would wait for
# the lock first, and replay would wait for that worker instead.
wait_for_copies($database, $primary);
$database->wait_for_sql($standby,
	q{SELECT true FROM pg_replication_slots WHERE slot_name = 'pg_leader_catalog'}
);

# The limit applies once the standby has learned that the other one has caught up.
$database->wait_for_heartbeats($primary, 25);
$node->append_conf('postgresql.conf',
	"wal_keep_size = 0\nmax_slot_wal_keep_size = 1MB");
$database->reload($standby);
my $delayer = $database->open_session($standby);
$delayer->query('SELECT stop_dropping_slots()');
drop_slot($primary, 'old');
$database->wait_for_sql($standby,
	q{SELECT wait_event = 'ReplicationSlotAllocation' FROM pg_stat_activity WHERE backend_type = 'startup'}
);
$database->ask($standby, 'CHECKPOINT');
$delayer->query('SELECT 1 / 0');
replay_goes_on('a restartpoint meets a copy that is being dropped');
$node->append_conf('postgresql.conf',
	"wal_keep_size = 64MB\nmax_slot_wal_keep_size = -1");

# A standby that has no use for a copy

if ($database->value($primary, 'SHOW server_version_num') < 190000)
{
	restart_with("wal_level = replica\npg_leader.priority = 1000");
	create_slot('logical', 'test_decoding');
	replay_goes_on('wal_level is too low');
	$database->note_ok(
		$standby,
		qr/slot "logical" would not survive a failover to this node: wal_level/,
		'... which shows');
	ok( $database->wait_for(
			sub { $database->status($standby)->{rank} // 0 },
			'the standby to rank last'),
		'... and makes it the last choice as a successor');
}
else
{
	restart_with('wal_level = replica');
	create_slot('logical', 'test_decoding');
	ok(wait_for_copies($database, $primary),
		'from version 19 on, a lower wal_level is no obstacle');
}

restart_with(
	"wal_level = logical\npg_leader.priority = 100\nmax_replication_slots = 4"
);
create_slot($_) foreach qw(a b c d);
replay_goes_on('max_replication_slots is too low');
$database->note_ok(
	$standby,
	qr/max_replication_slots is too low/,
	'... which shows');
drop_slot($primary, $_) foreach qw(a b c d);
restart_with('max_replication_slots = 10');
ok(wait_for_copies($database, $primary), 'the copy appears once it can');

# Slots of the standby's own

$database->ask($standby, "SELECT pg_create_physical_replication_slot('$_')")
  foreach qw(own both);
create_slot('both');
replay_goes_on('the name is taken');
$database->note_ok(
	$standby,
	qr/slot "both" would not .*: a slot of that name was created on this server/,
	'... which shows');
is( slots($database, $standby, 'slot_name, restart_lsn IS NULL'),
	'both:t logical:f own:t',
	'slots that were made on a standby are left alone');
drop_slot($standby, $_) foreach qw(own both logical);
ok(wait_for_copies($database, $primary), 'a copy that is dropped comes back');

# A slot of the same name, at an earlier position

$database->ask($primary,
	q{SELECT pg_copy_logical_replication_slot('logical', 'early')});
$database->wait_for(
	sub {
		$database->ask($primary, 'CHECKPOINT');
		consume($database, $primary, 'logical');
		return $database->value($primary,
			q{SELECT count(DISTINCT restart_lsn) FROM pg_replication_slots WHERE plugin IS NOT NULL}
		) == 2;
	},
	'the slot to advance');
wait_for_copies($database, $primary);
my $meddler = $database->open_session($primary);
$meddler->query('SELECT stop_logging_slots()');

# A restartpoint can remove the snapshot of a copy that is being created.
$database->wait_for_standbys($primary);
my $snapshot = $node->data_dir
  . $database->value($primary,
	q{SELECT '/pg_logical/snapshots/' || regexp_replace(restart_lsn::text, '/0*(?=.)', '-') || '.snap'}
	  . q{ FROM pg_replication_slots WHERE slot_name = 'logical'});
unlink $snapshot or die "could not remove $snapshot: $!";
ok( $database->wait_for(sub { -f $snapshot }, 'the snapshot'),
	'a copy gets its snapshot back without any record');

$database->ask($primary,
		q{BEGIN; SELECT pg_drop_replication_slot('logical');}
	  . q{ SELECT pg_copy_logical_replication_slot('early', 'logical');}
	  . q{ SELECT pg_drop_replication_slot('early'); ROLLBACK});
$meddler->query('SELECT 1 / 0');
ok(wait_for_copies($database, $primary),
	'a slot that was replaced between two records goes back');

# A database is moved, which replay takes for a drop.  The primary logs no list while it
# cannot read a mark; the move would wait for stop_logging_slots().

$database->ask($primary, $_)
  foreach 'CREATE DATABASE brief', 'SET allow_in_place_tablespaces = on',
  q{CREATE TABLESPACE other LOCATION ''};
$database->node($primary)
  ->safe_psql('brief',
	q{SELECT pg_create_logical_replication_slot('moved', 'test_decoding')});
my $mark =
  $database->node($primary)->data_dir . '/pg_replslot/moved/pg_leader';
chmod 0, $mark or die "could not change $mark: $!";
$database->ask($primary, 'ALTER DATABASE brief SET TABLESPACE other');
replay_goes_on('a database with a slot is moved');
is(slots($database, $standby), 'both logical moved',
	'... and the copy stays');
chmod 0600, $mark or die "could not change $mark: $!";

# A database is dropped with its slot.  An idle session still refers to the statistics
# of the copy that had this place before.

my $watcher = $database->open_session($standby);
$watcher->query(q{SELECT pg_replication_slot_advance('moved', 'FFFF/0')});
drop_slot($primary, 'moved');
$database->node($primary)
  ->safe_psql('brief',
	q{SELECT pg_create_logical_replication_slot('brief', 'test_decoding')});
$database->ask($primary, 'DROP DATABASE brief');
replay_goes_on('a database with a slot is dropped');
wait_for_copies($database, $primary);
is(slots($database, $standby), 'both logical', '... and the copy goes too');
$database->ask($primary, 'DROP TABLESPACE other');

# Files that cannot be written

my $obstacle = $node->data_dir . '/pg_logical/pg_leader_slots.tmp';
$database->wait_for(sub { mkdir $obstacle }, 'the directory');
create_slot('late');
replay_goes_on('the list cannot be stored');
$database->note_ok(
	$standby,
	qr/could not apply their list/,
	'... which shows');
rmdir $obstacle or die "could not remove $obstacle: $!";
drop_slot($primary, 'late');
$database->note_ok($standby, qr/^$/, '... until the next list');

# Lists that cannot be read

my $from = $database->log_size($standby);
$database->ask($primary,
	q{SELECT pg_logical_emit_message(true, 'pg_leader slots', 'forged')});
replay_goes_on('a user writes a message with the same prefix');
unlike_now(
	$database->log_of($standby, $from),
	qr/list of replication slots/,
	'... which is not taken for a list');

$meddler->query('SELECT stop_logging_slots()');
$database->ask($primary, "SELECT log_slot_list('\\x$_')")
  foreach map { unpack 'H*', $_ } pack('L x100', 2), pack('L x100', 1), '';
replay_goes_on('lists of another version, damaged, and empty');
$database->log_ok(
	$standby,
	qr/could not apply the list of replication slots: its version is not supported/,
	'... and the log says so',
	$from);
is(slots($database, $standby, 'wal_status'),
	'lost lost', '... and the copies, which cannot follow, are invalid');
$meddler->query('SELECT 1 / 0');
$database->ask($primary, 'CHECKPOINT');
ok(wait_for_copies($database, $primary), 'the next list makes them valid');

# Backups.  No list follows the checkpoint of this one.

my $source = $database->node($primary);
$meddler->query('SELECT stop_logging_slots()');
$database->stop('fast', $standby);
$database->reclone($standby);
ok(wait_for_copies($database, $primary),
	'a base backup brings the slots without any record');
$meddler->query('SELECT 1 / 0');

$source->backup('plain');
my $restored = PostgreSQL::Test::Cluster->new('restored');
$restored->init_from_backup($source, 'plain', has_streaming => 1);
$restored->append_conf('postgresql.conf', "shared_preload_libraries = ''");
$restored->start;
create_slot('after', 'test_decoding');
replay_goes_on('a slot is created');
$source->wait_for_catchup($restored);
$restored->promote;
is( $restored->safe_psql(
		'postgres',
		'SELECT max(id), (SELECT count(*) FROM pg_replication_slots) FROM written'
	),
	"$row|0",
	'a backup restores without pg_leader, through such records');
$restored->stop;

# Turning it off

$database->reload($primary, failover_slots => 'off');
ok( $database->wait_for(
		sub { slots($database, $standby) eq '' },
		'the copies to go'),
	'without the setting, standbys drop their copies');
crash_primary_in_place($database, $primary);
is( slots($database, $primary),
	'after both logical',
	'... and the primary does not, when it replays that');

done_testing();
