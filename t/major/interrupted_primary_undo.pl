# A major upgrade is killed at each step on the primary, and is undone.
#
# If this broke, a kill or a power failure would leave a primary that neither version can start,
# or a cluster that stays paused.

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::MajorKills;
use Test::More;

my $major   = PgLeader::MajorKills->new;
my $cluster = $major->cluster;
my ($primary, $standby, $witness) = $cluster->ids;
my @others  = ($standby, $witness);
my $commits = sub { $major->commits_ok(@_) };

$major->begin($_) foreach @others;
$major->run_ok(
	$primary,
	[ { failure => 'rename PG_VERSION' } ],
	qr/\A1: .*The changes of this run were undone/s,
	'an error during the exchange is undone at once');
$major->commits_ok('... after that');

$major->sealed_ok($primary);
$major->run_ok(
	$primary, ['--dry-run'],
	qr/\A0: .*would finish an interrupted upgrade/s,
	'... nor does a dry run start one');
$major->undo_ok(
	$primary,
	'the primary goes back from there, with a full disk',
	$major->full_disk($primary, 'new'));
$major->commits_ok('... after that');

$major->undo_each_step($primary, $commits);
$major->end($_, 'TERM') foreach @others;
$cluster->stop('fast', @others);
$major->undo_each_rename($primary, $commits, @others);

# All hosts have lost their power, and the primary's is the first to be back.
$major->undo_ok(
	$primary,
	'with all servers down and a full disk, the primary goes back',
	$major->full_disk($primary, 'reserve'));
$major->undo_ok($_, "... and so does node $_") foreach @others;
$major->commits_ok('... after that');

# The primary runs the new version, and the standby has fetched its result.
$major->restore;
$cluster->start(@others);
$major->begin($primary);
$major->begin($standby, { kill => 'rename PG_VERSION' });
$major->end($standby);
$major->await($primary, qr/waiting for the new version to elect/);
$major->end($primary, 'KILL');
$major->rows_ok('with the new version', $primary);

# The undoing is killed at each of its own steps.
foreach my $id ($cluster->ids)
{
	$major->repeat_each_step($id, undef, '--undo');
	$major->has_only_ok($id,
		$PgLeader::Major::from, "node $id has gone back");
}
$major->commits_ok('... after that');
is_now($cluster->count_in_log($_, qr/takes a base backup/),
	0, "node $_ was never cloned")
  foreach $primary, $standby;
$major->data_ok('in the end');

done_testing();
