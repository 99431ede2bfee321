# Replication slots that are left on a former primary.
#
# If this broke, a slot of a former primary would fill its disk unnoticed, or be used
# again after its catalog rows are gone.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::HeldWal;
use PgLeader::Slots;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	settings => { failover_slots => 'off' },
	conf     => held_wal_conf());
$database->start_database;
my $first  = install_meddler($database);
my $second = ($first + 1) % 3;
my $node   = $database->node($first);

$database->ask($first,
	q{SELECT pg_create_logical_replication_slot('logical', 'test_decoding'),}
	  . q{ pg_create_physical_replication_slot('physical', true)});
$database->ask_primary('INSERT INTO written VALUES (1)');
$database->wait_for_standbys($first);
is(slots($database, $second),
	'', 'if the setting is off, slots are not copied');

# With no other primary in between, nothing is lost.

crash_primary_in_place($database, $first);
is_deeply(
	[
		$node->psql(
			'postgres',
			q{SELECT count(*) > 0 FROM pg_logical_slot_get_changes('logical', NULL, NULL)}
		)
	],
	[ 0, 't', '' ],
	'a primary that is elected again uses its slot without a warning');

$database->make_primary($second);
$database->wait_for_standbys($second);
my $left = qr/slot "\w+" was left here when another node became the primary/;
$database->note_ok($first, $left, 'slots on a former primary show');

$database->reload($first, failover_slots => 'on');
$database->make_primary($first);
$database->wait_for_standbys($first);
$database->note_ok($first, $left, '... also when it is the primary again');
$database->ask($first, q{SELECT pg_create_physical_replication_slot('new')});
$database->wait_for_standbys($first);
is(slots($database, $second), 'new', '... and they are not copied');
$database->note_ok(
	$second,
	qr/turn on pg_leader.failover_slots here/,
	'a standby with copies tells that it lacks the setting');

my $warning = qr/replication slot "\w+" was left on this server/;
my ($status, undef, $message) = $node->psql('postgres',
	q{SELECT pg_logical_slot_get_changes('logical', NULL, NULL)});
like(
	$message,
	$node->pg_version < 16 ? qr/ERROR: +$warning/ : qr/WARNING: +$warning/,
	'a logical one is refused, or used with a warning if PostgreSQL vouches for it'
);

my $end = $database->value($first, 'SELECT pg_current_wal_flush_lsn()');
$database->ask_primary('INSERT INTO written VALUES (2)');
command_checks_all(
	[
		'pg_receivewal', '-d', $node->connstr, '--no-loop', '-S', 'physical',
		'-E', $end, '-D', PostgreSQL::Test::Utils::tempdir()
	],
	0,
	[],
	[qr/WARNING: +$warning/],
	'a physical one is used with a warning');

$database->ask($first, q{SELECT pg_drop_replication_slot('logical')});
$database->note_ok($first, qr/^$/, 'the note ends when none is left');

# A standby's own logical slot has the name of one of the primary's.  Only from
# PostgreSQL 16 on could it be created there.

$database->stop('fast', $second);
$database->ask($first,
	q{SELECT pg_create_logical_replication_slot('twice', 'test_decoding')});
my $own = $database->node($second)->data_dir . '/pg_replslot/twice';
mkdir $own or die "could not create $own: $!";
system_or_bail('cp', $node->data_dir . '/pg_replslot/twice/state', $own);
$database->rejoin($second);
$database->note_ok($second, qr/a slot of that name/, 'a namesake shows');

my $third = 3 - $first - $second;
$database->stop('fast', $third);
$database->ask_primary('INSERT INTO written VALUES (3)');
$database->power_off($first);
$database->start($third);
$database->wait_for_primary(not => $first);
like(slots($database, $second, 'slot_name, wal_status'),
	qr/twice:lost/, '... and is invalid after a promotion');

done_testing();
