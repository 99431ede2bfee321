# Replication slots fail over: their copies on standbys, through failovers, rewinds and invalidation.
#
# If this broke, a consumer would lose its slot, or miss commits, at a failover.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Check;
use PgLeader::Cluster;
use PgLeader::Consumers;
use PgLeader::HeldWal;
use PgLeader::Slots;
use PostgreSQL::Test::Utils;
use Test::More;

my $database =
  PgLeader::Cluster->new(conf => held_wal_conf()
	  . "hot_standby_feedback = on\n"
	  . "wal_receiver_status_interval = 1s\nwal_keep_size = 0\n");
$database->start_database;
my $primary = install_meddler($database);
my $standby = ($primary + 1) % 3;

sub fail_over
{
	my $former = $primary;

	$database->wait_for_standbys($former);
	$database->power_off($former);
	$primary = $database->wait_for_primary(not => $former);
	return $former;
}

# Consumes changes until the slot "logical" meets that condition.
sub consume_until
{
	my ($condition) = @_;

	$database->wait_for(
		sub {
			$database->ask($primary, 'CHECKPOINT');
			consume($database, $primary, 'logical');
			return $database->value($primary,
				"SELECT $condition FROM pg_replication_slots WHERE slot_name = 'logical'"
			) eq 't';
		},
		"the slot to have $condition");
	return;
}

# A change of slots is acknowledged like a commit.

foreach my $case (
	[ '',         q{SELECT pg_create_physical_replication_slot('by_sql')} ],
	[ 'database', 'CREATE_REPLICATION_SLOT physical PHYSICAL (RESERVE_WAL)' ],
	[ '',         q{SELECT pg_drop_replication_slot('by_sql')} ],
	[ 'database', 'CREATE_REPLICATION_SLOT by_command PHYSICAL' ],
	[ 'database', 'DROP_REPLICATION_SLOT by_command' ])
{
	my ($replication, $command) = @$case;
	my $connection = $database->node($primary)->connstr('postgres')
	  . " application_name=creator replication='$replication'";

	$connection =~ s/ replication=''//;
	hold_wal($database, $primary);
	my $client =
	  IPC::Run::start([ 'psql', '-d', $connection, '-c', $command ],
		'<', \undef, '>', \my $output);
	ok( $database->wait_for(
			sub {
				$database->value($primary,
						q{SELECT count(*) FROM pg_stat_activity}
					  . q{ WHERE application_name = 'creator' AND wait_event = 'SyncRep'}
				);
			},
			'the command to wait'),
		"waits for a majority: $command");
	release_wal();
	ok($client->finish, '... and then succeeds');
}

$database->ask($primary,
	q{SELECT pg_create_logical_replication_slot('logical', 'test_decoding')});
wait_for_copies($database, $primary);
is( slots($database, $_),
	'logical physical',
	"node $_ has both kinds of slots") foreach $database->ids;

# Standbys

my $node = $database->node($standby);
command_fails_like(
	[
		'pg_receivewal', '-d', $node->connstr, '--no-loop', '-S', 'physical',
		'-D',            PostgreSQL::Test::Utils::tempdir()
	],
	qr/cannot use replication slot "physical" on a standby/,
	'a physical copy cannot be used');
like(
	(   $database->error(
			$standby,
			q{SELECT pg_logical_slot_get_changes('logical', NULL, NULL)}))[0],
	qr/cannot use replication slot "logical" on a standby|cannot be used while in recovery/,
	'nor can a logical one');

my @findings = expect_check(
	'check reports an inactive slot',
	[
		'-d', 'postgres',
		'-h', join(',', map { $database->node($_)->host } $database->ids),
		'-p', join(',', map { $database->node($_)->port } $database->ids)
	],
	1,
	qr/^warning slot $primary -: inactive replication slot "logical"/);
is(scalar(grep { /slot "logical"/ } @findings), 1, '... but not its copies');

my $xid = $database->ask_primary('SELECT pg_current_xact_id()')->[0][0];
ok( $database->wait_for(
		sub {
			$database->value($primary,
				"SELECT count(*) = 2 FROM pg_stat_replication WHERE backend_xmin::text::bigint > $xid"
			) eq 't';
		},
		'feedback beyond the slot'),
	'with hot_standby_feedback, the copies do not hold back vacuum');

# Transactions overlap, so decoding never finds a moment without one.  Restartpoints
# remove what no logical slot holds.

my @sessions = map { $database->open_session($primary) } 0, 1;
$sessions[0]->query('BEGIN; INSERT INTO written VALUES (1)');
foreach my $row (2 .. 4)
{
	$database->ask($primary, 'CHECKPOINT');
	$sessions[ 1 - $row % 2 ]
	  ->query("BEGIN; INSERT INTO written VALUES ($row)");
	$sessions[ $row % 2 ]->query('COMMIT');
	consume($database, $primary, 'logical');
}
wait_for_copies($database, $primary);
$sessions[1]->query('COMMIT');
$database->ask_primary('ALTER TABLE written ADD COLUMN extra int');
$database->ask_primary('INSERT INTO written VALUES (5)');
$database->ask_primary('ALTER TABLE written DROP COLUMN extra');
$database->ask($primary, 'VACUUM FULL pg_attribute');
$database->ask_primary('INSERT INTO written VALUES (6)');
$database->checkpoint_all foreach 1, 2;

my $former = fail_over();
like(consume($database, $primary, 'logical'),
	qr/\b4 5 6$/, 'after a failover, no commit is missing');

$primary = $database->rejoin($former);
ok( wait_for_copies($database, $primary),
	'the former primary follows the slots again');

# The slot advances, and vacuum runs, before that is logged.

my $meddler = $database->open_session($primary);
$meddler->query('SELECT stop_logging_slots()');
$database->ask_primary($_)
  foreach 'CREATE TABLE brief (id int)', 'INSERT INTO brief VALUES (7)',
  'DROP TABLE brief';
$xid = $database->ask_primary('SELECT pg_current_xact_id()')->[0][0];
consume_until("catalog_xmin::text::bigint > $xid");
my $lsn = $database->value($primary, 'SELECT pg_current_wal_insert_lsn()');
consume_until("restart_lsn >= '$lsn'");
$database->ask($primary, 'VACUUM pg_class, pg_attribute');
$database->ask_primary('INSERT INTO written VALUES (8)');
$former = fail_over();
like(consume($database, $primary, 'logical'),
	qr/\b7 8$/, 'the catalog rows for the logged position were kept');
$primary = $database->rejoin($former);

# The former primary keeps its slot's progress, so its copy is ahead until the consumer passes that.
$lsn = $database->value($primary, 'SELECT pg_current_wal_insert_lsn()');
consume_until("restart_lsn >= '$lsn'");
ok(wait_for_copies($database, $primary),
	'a copy that was ahead follows the slot again');

# A rewind empties pg_replslot.

$database->wait_until_healthy;
$former  = $primary;
$primary = $database->let_diverge($former);
$primary = $database->rejoin($former);
$database->log_ok($former, qr/pg_rewind: Done/, 'a node is rewound');
ok(wait_for_copies($database, $primary), '... and gets its copies back');

# Consumers confirm the records about their own slots.

my $consumers = PgLeader::Consumers->new($database);
$consumers->start('receivewal', '--synchronous');
$database->ask_primary('INSERT INTO written VALUES (9)');
$database->wait_for(
	sub {
		$database->value($primary,
			q{SELECT active FROM pg_replication_slots WHERE slot_name = 'receivewal'}
		) eq 't';
	},
	'pg_receivewal to stream');
ok( $database->wait_for(
		sub {
			my $query  = 'SELECT pg_current_wal_insert_lsn()';
			my $before = $database->value($primary, $query);
			$database->wait_for_heartbeats(($primary + 1) % 3, 20);
			return $database->value($primary, $query) eq $before;
		},
		'the WAL to stop growing'),
	'an idle cluster writes no records about slots');
$consumers->stop_all;
$database->wait_for(sub { slots($database, $primary, 'active') !~ /t/ },
	'the consumer to disconnect');

# A consumer that got lost commits would skip new ones after the failover.

$database->reload($primary, commit_quorum => 'off');
hold_wal($database, $primary);
$database->ask($primary, 'INSERT INTO written VALUES (11)');
my $reader = start_client($database, $primary, 'reader',
	q{SELECT data FROM pg_logical_slot_get_changes('logical', NULL, NULL)});
wait_until_held($database, $primary, 'reader');
release_wal();
$reader->{run}->finish;
like($reader->{output}, qr/id\[\w+\]:11$/m,
	'consumers wait for a majority also without commit_quorum');

# A forgotten slot

$database->node($primary)
  ->append_conf('postgresql.conf', "min_wal_size = 2MB\nmax_wal_size = 2MB");
$database->reload($primary);
$database->ask($primary, $_)
  foreach ('INSERT INTO written VALUES (10)', 'SELECT pg_switch_wal()') x 3;
$database->note_ok(
	$primary,
	qr/inactive replication slot "\w+" holds more WAL .* on every node: .*max_slot_wal_keep_size/i,
	'a forgotten slot shows');

# The limit applies to the members too, so they must not fall behind.
$database->wait_for_standbys($primary);
$database->node($primary)
  ->append_conf('postgresql.conf', 'max_slot_wal_keep_size = 4MB');
$database->reload($primary);
$database->wait_for(
	sub {
		$database->ask($primary, $_)
		  foreach 'SELECT pg_switch_wal()', 'CHECKPOINT';
		$database->wait_for_standbys($primary);
		slots($database, $primary, 'wal_status') eq 'lost lost lost';
	},
	'the slots to be invalidated');
wait_for_copies($database, $primary);
is( slots($database, $_, 'wal_status'),
	'lost lost lost',
	"... and its invalidation reaches node $_") foreach $database->ids;

done_testing();
