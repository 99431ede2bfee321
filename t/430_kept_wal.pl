# The WAL that is kept for members, and pg_leader.member_wal_keep_size.
#
# If this broke, one bulk load would have both standbys cloned, a node that was down
# for a while would be cloned, or a node that is gone would fill all disks.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	wal_segment_mb => 1,
	settings       => { stall_timeout => 0 },
	conf => "wal_keep_size = 0\nautovacuum = off\nlog_checkpoints = on");
my $primary = $database->start_database;
my %from    = map { $_ => $database->log_size($_) } $database->ids;

sub standbys
{
	return grep { $_ != $primary } $database->running;
}

sub has_segment
{
	my ($id, $segment) = @_;
	return -e $database->node($id)->data_dir . "/pg_wal/$segment";
}

# Without a commit, so it waits for no standby.
sub write_segments
{
	my ($count) = @_;

	$database->ask($primary, $_)
	  foreach ('CHECKPOINT', 'SELECT pg_switch_wal()') x $count;
	return;
}

# The nodes look once a second, and take two looks to pass a checkpoint.
sub remove_unkept_wal_of_primary
{
	$database->wait_for_heartbeats($primary, 25);
	$database->ask($primary, 'CHECKPOINT');
	return;
}

sub remove_unkept_wal
{
	remove_unkept_wal_of_primary();
	$database->wait_for_standbys($primary);
	$database->ask($_, 'CHECKPOINT') foreach standbys();
	return;
}

sub stop_walsenders
{
	my @pids = map { $_->[0] }
	  @{ $database->ask($primary, 'SELECT pid FROM pg_stat_replication') };

	PgLeader::Process::suspend(@pids);
	return @pids;
}

sub check_not_cloned
{
	my ($id, $about) = @_;

	unlike_now($database->log_of($id, $from{$id}),
		qr/already been removed|base backup/, $about);
	return;
}

sub note_of_primary
{
	return $database->status($primary)->{note} // '';
}

# A bulk load outruns both standbys.
$database->wait_until_healthy;
my @stopped = stop_walsenders();
write_segments(5);
kill 'CONT', @stopped;
$database->ask_primary('INSERT INTO written VALUES (1)');
$database->wait_for_standbys($primary);
check_not_cloned($_, "node $_ catches up after a bulk load")
  foreach standbys();

# A standby misses WAL, and the restart of both other nodes.
my ($away) = standbys();
my $needed = $database->current_segment;
$database->stop('fast', $away);
write_segments(3);
remove_unkept_wal();
ok(has_segment($_, $needed), "node $_ keeps WAL for a node that is down")
  foreach $database->running;
my @others = $database->running;
$database->stop('fast', $primary, standbys());
$database->start(@others);
$primary = $database->wait_for_standbys($database->wait_for_primary);
write_segments(2);
remove_unkept_wal();
$database->rejoin($away);
check_not_cloned($away, '... also for one that it has not heard from');

# A rewound node replays from the start of the last checkpoint, which a spread one has
# some segments before its record.
$primary = $database->wait_until_healthy;
$database->ask_primary(
	'INSERT INTO written SELECT generate_series(1, 20000)');
my $size   = $database->log_size($primary);
my $backup = IPC::Run::start(
	[
		'psql',                                         '-d',
		$database->node($primary)->connstr('postgres'), '-c',
		q{SELECT pg_backup_start('spread')}
	],
	'<',
	\undef,
	'>&',
	\my $output);
$database->wait_for_log($primary, qr/checkpoint starting: .*wait/, $size);
$database->ask_primary($_)
  foreach ('INSERT INTO written VALUES (2)', 'SELECT pg_switch_wal()') x 3;
$database->node($primary)
  ->append_conf('postgresql.conf', 'checkpoint_completion_target = 0');
$database->reload($primary);
$backup->finish or die "could not make a checkpoint: $output";
$database->wait_for_standbys($primary);
my $former = $primary;
$primary = $database->let_diverge($former);
write_segments(3);
remove_unkept_wal();
$database->rejoin($former);
$database->log_ok(
	$former,
	qr/pg_rewind: Done/,
	'a crashed primary is rewound',
	$from{$former});
check_not_cloned($former, '... and not cloned');

# WAL goes when all have it.
$primary = $database->wait_until_healthy;
$needed  = $database->current_segment;
write_segments(2);
ok( $database->wait_for(
		sub {
			$database->ask($primary, 'CHECKPOINT');
			$database->ask($_,       'CHECKPOINT') foreach standbys();
			return !grep { has_segment($_, $needed) } $database->ids;
		},
		'old WAL to be removed'),
	'no WAL is kept that nobody needs');

# The limit applies to a node that is down, but not to one that streams.
($away, my $slow) = standbys();
$database->stop('fast', $away);
$needed = $database->current_segment;
write_segments(2);
$database->ask_primary('INSERT INTO written VALUES (3)');
$database->wait_for(
	sub {
		$database->value($primary, 'SELECT count(*) FROM pg_stat_replication')
		  == 1;
	},
	'one walsender to be left');
@stopped = stop_walsenders();
write_segments(5);
$database->reload($_, member_wal_keep_size => '2MB')
  foreach $database->running;
my $given_up =
  qr/no longer keep(s|ing) WAL for node $away because that node is further behind than pg_leader.member_wal_keep_size/;
$database->wait_for(sub { note_of_primary() =~ $given_up }, 'the note');
ok( $database->wait_for_log($primary, $given_up),
	'a node beyond the limit is reported');
ok( $database->wait_for(
		sub {
			$database->ask($primary, 'CHECKPOINT');
			return !has_segment($primary, $needed);
		},
		"$needed to be removed"),
	'... and its WAL is removed');
kill 'CONT', @stopped;
$database->wait_for_standbys($primary);
check_not_cloned($slow, 'a standby that streams catches up all the same');
$database->rejoin($away);
ok( $database->wait_for(
		sub { note_of_primary() !~ /no longer keeps/ },
		'the note to end'),
	'the note ends when the node is back');

# There is no room at all if max_wal_size exceeds the disk.
$database->wait_for_standbys($primary);
$database->reload_with($primary, 'max_wal_size = 1000TB');
$database->reload($_, member_wal_keep_size => '1GB') foreach $database->ids;
my $committed = $database->current_segment;
write_segments(3);
$database->wait_for_standbys($primary);
$needed  = $database->current_segment;
@stopped = stop_walsenders();
write_segments(3);
remove_unkept_wal_of_primary();
ok( $database->wait_for(
		sub {
			$database->ask($primary, 'CHECKPOINT');
			!has_segment($primary, $committed);
		},
		"$committed to be removed"),
	'a primary that is short of space removes WAL that a majority has');
ok(has_segment($primary, $needed), '... but keeps what only it has');
kill 'CONT', @stopped;
$database->ask_primary('INSERT INTO written VALUES (4)');

# PostgreSQL itself enforces the first limit.
$database->reload_with($primary, 'max_wal_size = 1GB');
foreach my $limit ('max_slot_wal_keep_size = 2MB',
	"max_slot_wal_keep_size = -1\npg_leader.member_wal_keep_size = 0")
{
	my $name = $limit =~ /(\S+) = \w+$/ && $1;

	$database->wait_for_standbys($primary);
	$database->reload_with($primary, $limit);
	$needed  = $database->current_segment;
	@stopped = stop_walsenders();
	foreach (1 .. 5)
	{
		$database->ask($primary, $_)
		  foreach q{SELECT pg_logical_emit_message(false, '', '')},
		  'SELECT pg_switch_wal()';
	}
	remove_unkept_wal_of_primary();
	ok(has_segment($primary, $needed),
		"WAL that no majority has is kept in spite of $name");
	kill 'CONT', @stopped;
	ok( $database->wait_for(
			sub {
				$database->wait_for_standbys($primary);
				$database->ask($primary, 'CHECKPOINT');
				!has_segment($primary, $needed);
			},
			"$needed to be removed"),
		'... until a majority has it');
}

# The standby that has confirmed the last commit is lost, and the other one lags.
$database->reload_with($primary,
	"max_slot_wal_keep_size = 2MB\npg_leader.member_wal_keep_size = 1GB");
$database->wait_for_standbys($primary);
($away, $slow) = standbys();
$needed  = $database->current_segment;
@stopped = $database->value($primary,
	"SELECT pid FROM pg_stat_replication WHERE application_name LIKE 'pg_leader_$slow%'"
);
PgLeader::Process::suspend(@stopped);
$database->ask($primary, $_)
  foreach ('INSERT INTO written VALUES (5)', 'SELECT pg_switch_wal()') x 5;
$database->stop('immediate', $away);
remove_unkept_wal_of_primary();
ok(has_segment($primary, $needed),
	'WAL is kept for a standby that the next commit needs');
kill 'CONT', @stopped;

# The primary is lost while a standby lags by more than its successor's limit.
$database->rejoin($away);
$primary = $database->wait_until_healthy;
(my $successor, $slow) = standbys();
$database->reload_with($successor, 'max_slot_wal_keep_size = 2MB');
$from{$slow} = $database->log_size($slow);
$needed      = $database->current_segment;
@stopped = $database->value($slow, 'SELECT pid FROM pg_stat_wal_receiver');
PgLeader::Process::suspend(@stopped);
$database->ask($primary, $_)
  foreach ('INSERT INTO written VALUES (6)', 'SELECT pg_switch_wal()') x 5;
remove_unkept_wal_of_primary();
$database->ask($primary, 'INSERT INTO written VALUES (7)');
$database->wait_for(
	sub {
		$database->value($successor,
			'SELECT pg_last_wal_replay_lsn() = pg_last_wal_receive_lsn()') eq
		  't';
	},
	'the checkpoint to be replayed');
$database->ask($successor, 'CHECKPOINT');
ok(has_segment($successor, $needed),
	'a restartpoint keeps the WAL that another standby has yet to receive');
$size = $database->log_size($successor);
$database->stop('immediate', $primary);
$database->wait_for_log($successor, qr/checkpoint complete/, $size);
ok(has_segment($successor, $needed), '... and so does the promotion');
kill 'CONT', @stopped;
$database->wait_for_primary;
check_not_cloned($slow, '... so that writes resume without a clone');

done_testing();
