# A crash loop takes a bounded amount of pg_wal, and is reported.
#
# If this broke, a statement that crashes each primary in turn would fill the disks of all nodes
# together, and "check" would call the cluster ready meanwhile.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Archive;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

# Half of max_wal_size has room for the files of so many former timelines.
my $kept     = 5;
my $database = PgLeader::Cluster->new(
	wal_segment_mb => 4,
	conf => "autovacuum = off\nmin_wal_size = 8MB\nmax_wal_size = 40MB\n");

# With an archive, a promotion also leaves a file that ends in ".partial".
my $archive = PgLeader::Archive->new($database);
my $primary = $database->start_database;
my @all     = ('-d', $database->connstr($database->ids));
my $rows    = 0;

sub crash
{
	my ($times) = @_;

	foreach (1 .. $times)
	{
		my $starts = $database->starts($primary);

		kill 'KILL', $database->wait_for_process($primary, qr/checkpointer/);
		$database->wait_for_restart($primary, $starts);
		$database->ask_primary(
			'INSERT INTO written VALUES (' . ++$rows . ')');
		$primary = $database->wait_for_standbys($database->wait_for_primary);
	}
	return;
}

# Returns for how many timelines a node has a file whose name ends so.
sub timelines_of
{
	my ($id, $end) = @_;
	my %seen =
	  map { /^([0-9A-F]{8})$end$/ ? ($1 => 1) : () }
	  slurp_dir($database->node($id)->data_dir . '/pg_wal');

	return scalar keys %seen;
}

sub check_output
{
	my ($status, $output) = ctl('check', @all);
	return "$status: $output";
}

my $backup = $archive->take_backup($primary);
$database->commit_row;
my $segment = substr $database->current_segment, 8;

# --- Switchovers are no failures, and four failures are no loop

$primary = ($database->standbys($primary))[0];
$database->make_primary($primary);
$database->wait_until_healthy;
crash(4);
eventually
{
	like(check_output(), qr/\A0: /, 'four crashes are not reported')
};

crash(1);
eventually
{
	like(
		check_output(),
		qr/\A1: .*failed\s+5\s+times.*\[crash_loop\].*needs attention/s,
		'check warns of the fifth');
};
is(scalar(() = check_output() =~ /\[crash_loop\]/g), 1, '... once');
$database->status_is($primary, 'note IS NULL', 't',
	'... while the note says that all is well now');

# --- A member is away, so a primary that has crashed may be its own successor; the archive fails too

$archive->begin_outage;
my ($absent) = $database->standbys($primary);
$database->stop('fast', $absent);
crash($kept + 2);
$database->value_is(
	$primary,
	q{SELECT finding FROM pg_leader_findings WHERE code = 'crash_loop'},
	'the primary has crashed or failed 12 times within 30 minutes',
	'each crash counts');

is(substr($database->current_segment, 8),
	$segment, 'the WAL has not advanced');
crash(1);

# A node also has the files of the present timeline, and of that in its control file.
eventually
{
	foreach my $id (grep { $_ != $absent } $database->ids)
	{
		cmp_ok(timelines_of($id, "$segment(?:\\.partial)?"),
			'<=', $kept + 2,
			"node $id has only the files of the latest timelines");
		cmp_ok(timelines_of($id, "$segment\\.partial"),
			'<=', 4, '... and few that wait for the archive');
	}
};
cmp_ok(timelines_of($primary, "$segment\\.partial"),
	'>=', 1, 'the latest ".partial" file still waits for the archive');

$archive->end_outage;
ok($archive->wait_until_archived($PostgreSQL::Test::Utils::timeout_default),
	'the archive catches up');
my ($restored) = $archive->restore(
	$backup,
	'SELECT count(DISTINCT id) FROM written WHERE id BETWEEN 1 AND 13',
	recovery_target_timeline => 'latest',
	restore_command          => $archive->restore_command);
is($restored->[0][0], $rows, '... and a restore has all rows of the loop');

$database->rejoin($absent);
$database->wait_until_healthy;
$database->value_is(
	$absent,
	'SELECT count(DISTINCT id) FROM written WHERE id BETWEEN 1 AND 13',
	$rows,
	'the member that has missed the loop returns, with all rows');

# --- A standby that is never promoted has an old timeline in its control file, which a rewind needs

($absent) = $database->standbys($primary);
my ($other) = grep { $_ != $absent } $database->standbys($primary);
foreach (1 .. $kept + 2)
{
	($primary, $other) = ($other, $primary);
	$database->make_primary($primary);
	$database->wait_for_standbys($primary);
}
my $timeline = $database->value($absent,
		'SELECT greatest(timeline_id, min_recovery_end_timeline) '
	  . 'FROM pg_control_checkpoint(), pg_control_recovery()');
ok( grep({ hex(substr $_, 0, 8) == $timeline }
		grep { /^[0-9A-F]{24}$/ }
		  slurp_dir($database->node($absent)->data_dir . '/pg_wal')),
	'a standby keeps the file of the timeline in its control file');

$database->stop_all('immediate');
$database->start_all;
$database->commit_row;
$database->wait_until_healthy;
pass('all nodes recover without the removed files');

$database->stop_all('immediate');
done_testing();
