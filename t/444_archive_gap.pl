# The segments that a former primary had not archived.
#
# If this broke, the segments that a primary had not archived when it crashed or
# handed over would never reach the archive, and a restore would end there without
# an error; or one that it had archived would stop all archiving.

use strict;
use warnings;

use File::Copy;
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Archive;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

# The archive refuses each file that it has, and at first there is no restore_command.
# No WAL is kept for members, as that would hide what is kept for the archive.
my $database = PgLeader::Cluster->new(
	settings => { member_wal_keep_size => 0 },
	conf     => "wal_keep_size = 2MB\nautovacuum = off\n");
my $archive = PgLeader::Archive->new($database, refusing => 1);
my $first   = $database->start_database;
$archive->take_backup($first);
my @standbys = grep { $_ != $first } $database->ids;

sub in_wal
{
	my ($id, $name) = @_;
	return $database->node($id)->data_dir . "/pg_wal/$name";
}

# A wait whose end is the behaviour under test.
sub expect
{
	my ($condition, $what) = @_;

	ok(eval { $database->wait_for($condition, $what) }, "waited for $what")
	  or die $@;
	return;
}

# Standbys keep what is not archived, and nothing else.
my $archived = $archive->archive_rows($first);
$database->wait_for(
	sub { -e in_wal($first, "archive_status/$archived.done") },
	'the archiver to finish');
$archive->begin_outage;
my @waiting = map { $archive->add_rows($first) } 1 .. 5;
$database->wait_for(
	sub {
		$database->checkpoint_all;
		return !grep { -e in_wal($_, $archived) } @standbys;
	},
	'the standbys to remove an archived segment');
ok(-e in_wal($_, $waiting[0]), "node $_ keeps a segment that is not archived")
  foreach @standbys;
$database->wait_for_note($first,
	qr/refuses file "$waiting[0]", and WAL waits behind it/);

# A standby makes a restartpoint when it stops.
my $restarted = $standbys[0];
$database->ask($first, 'CHECKPOINT');
$database->wait_for_standbys($first);
$database->stop('fast', $restarted);
ok(-e in_wal($restarted, $waiting[0]), '... also when it stops');
$database->rejoin($restarted);

# The primary archives one more, and crashes before it has said so.
copy(in_wal($first, $waiting[0]), $archive->archived($waiting[0]))
  or die "could not copy $waiting[0]: $!";
$database->power_off($first);
my $second = $database->wait_for_primary(not => $first);
$archive->add_rows($second);
$archive->end_outage;
$archive->archive_rows($second);
$archive->wait_for_archive(map { $archive->archived($_) } @waiting);
$database->wait_for_note($second,
	qr/refuses file "$waiting[0]", .* set restore_command/);
ok( !-e in_wal($second, "archive_status/$waiting[0].done"),
	'later files pass one that the archive has, which is not taken for archived'
);
$database->node($_)
  ->append_conf('postgresql.conf',
	"restore_command = '" . $archive->restore_command . "'")
  foreach $database->ids;
$database->reload($_) foreach $database->running;
expect(
	sub { -e in_wal($second, "archive_status/$waiting[0].done") },
	'restore_command to show that the archive has it');

# A switchover does not wait for the archive, and leaves no gap.
$database->rejoin($first);
$archive->begin_outage;
@waiting = map { $archive->add_rows($second) } 1 .. 2;
my $third = $database->hand_over($second);
$archive->end_outage;
$archive->archive_rows($third);
$archive->wait_for_archive(map { $archive->archived($_) } @waiting);
$archive->check_restore($third, 'after a crash and a switchover');
$database->wait_for(
	sub {
		my @ready = glob in_wal($second, 'archive_status/*.ready');
		$archive->archive_rows($third);
		return !@ready;
	},
	'the former primary to learn that its files are archived');
expect(
	sub {
		$database->value($third,
			q{SELECT pg_current_wal_lsn() - restart_lsn < 2 * pg_size_bytes(current_setting('wal_segment_size'))}
			  . ' FROM pg_replication_slots') eq 't';
	},
	'the primary to keep only what a majority may need');

# A clone fetches the WAL that is not archived, here of three timelines.  A
# walsender refuses segments below any that was removed, such as a fork's leftover.
foreach my $id ($database->ids)
{
	$database->node($id)
	  ->append_conf('postgresql.conf', 'wal_keep_size = 32MB');
	$database->reload($id);
}
$archive->begin_outage;
@waiting = map { $archive->add_rows($third) } 1 .. 2;
$third   = $database->hand_over($third);
push @waiting, $archive->add_rows($third);
my $between = sprintf '%08X.history', $database->timeline($third);
my $history = slurp_file(in_wal($third, $between));
$third = $database->hand_over($third);
push @waiting, $archive->add_rows($third);
my $clone = ($third + 1) % 3;
$database->stop('fast', $clone);

# The note warns while it cannot: the primary is made to miss a segment.
my $hidden = in_wal($third, $waiting[2]);
rename $hidden, "$hidden.hidden" or die "could not rename $hidden: $!";
$database->reclone($clone);
$database->wait_for_note($clone,
	qr/has yet to fetch the WAL .* would leave a gap/);
$database->wait_for_log($clone,
	qr/could not fetch segment $waiting[2] from node \d: removed/);
rename "$hidden.hidden", $hidden or die "could not restore $hidden: $!";
$database->wait_for_note($clone, qr/\A\z/);
ok(-e in_wal($clone, "archive_status/$_.done"), "a clone has fetched $_")
  foreach @waiting;
$database->wait_for(
	sub { !-e in_wal($clone, 'pgsql_tmp.backlog') },
	'the temporary directory to be removed');
$third = $database->hand_over($third, $clone);
$archive->end_outage;
$archive->archive_rows($third);
$archive->wait_for_archive(map { $archive->archived($_) } @waiting);
$database->wait_for(
	sub {
		$archive->archive_rows($third);
		my %archived = map { substr($_, -16) => 1 }
		  grep { /[0-9A-F]{24}$/ } glob $archive->archived('*');
		my @numbers = map { hex substr $_, -8 } sort keys %archived;
		return @numbers == $numbers[-1] - $numbers[0] + 1;
	},
	'the archive to have no gap');
$archive->check_restore($third, 'after a switchover to a clone');
is(slurp_file($archive->archived($between)),
	$history, '... with a history file that the clone never had');
unlike_now(
	$database->log_of($third),
	qr/may lack the WAL/,
	'... without a warning');

# There is a limit to what standbys keep.
foreach my $id ($database->ids)
{
	$database->node($id)
	  ->append_conf('postgresql.conf',
		"wal_keep_size = 2MB\nmax_slot_wal_keep_size = 3MB");
	$database->reload($id);
}
$archive->begin_outage;

# A restartpoint invalidates the slot if the worker has not moved it in time.
my $late   = ($third + 1) % 3;
my $worker = $database->wait_for(
	sub {
		my ($pid) = grep {
			(eval { slurp_file("/proc/$_/cmdline") } // '') =~
			  /pg_leader failover/
		} $database->processes($late);
		return $pid;
	},
	'the failover worker');
my $is_lost = "SELECT wal_status = 'lost' FROM pg_replication_slots";
PgLeader::Process::suspend($worker);
@waiting = map { $archive->add_rows($third) } 1 .. 5;
expect(
	sub {
		$database->checkpoint_all;
		return 1 if $database->value($late, $is_lost) eq 't';

		# At its last look, the worker may have seen the other standby lag.
		push @waiting, $archive->add_rows($third);
		return 0;
	},
	'the limit to invalidate the slot');
kill 'CONT', $worker;
$database->wait_for(sub { $database->value($late, $is_lost) eq 'f' },
	'the slot to keep WAL again');

$database->remove_from_standbys($waiting[0]);
my $fourth = $database->hand_over($third);
ok(!-e in_wal($fourth, $waiting[0]),
	'a standby keeps no more than the limit');
$database->wait_for_log($fourth, qr/the archive may lack the WAL from/);

# If its holder is gone, the note says so until there is a backup that does not need it.
$database->stop('fast', $third);
$archive->end_outage;
$archive->archive_rows($fourth);
$database->wait_for_note($fourth,
	qr/may lack the WAL from .*: take a new base backup/);
$database->node($fourth)->backup('after_the_gap');
$database->wait_for_note($fourth, qr/\A(?!.*may lack the WAL)/);

# To give up the gap is not to call it archived.
$database->rejoin($third);
$archive->wait_for_archive(map { $archive->archived($_) } @waiting);
$database->wait_for_note($third, qr/\A\z/);

# The former primary has archived more than it could report, and is gone.
$archive->begin_outage;
@waiting = map {
	my $name = $archive->add_rows($fourth);

	copy(in_wal($fourth, $name), $archive->folder) or die "copy failed: $!";
	$name;
} 1 .. 5;
$database->remove_from_standbys($waiting[0]);
my $fifth = $database->hand_over($fourth);
$database->wait_for_log($fifth, qr/the archive may lack the WAL from/);
$database->stop('fast', $fourth);
foreach my $name (@waiting)
{
	copy($archive->folder . "/$name", $archive->archived($name))
	  or die "copy failed: $!";
}
$archive->end_outage;
$database->wait_for_log($fifth,
	qr/the archive has the WAL that it was suspected to lack/);
$database->note_ok(
	$fifth,
	qr/\A(?!.*may lack the WAL)/,
	'the warning ends when the archive returns that WAL');

done_testing();
