# A major upgrade is killed at each step on the primary, and is finished by its repetition.
#
# If this broke, a kill or a power failure would leave an upgrade that cannot be finished, or
# that loses rows.

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::MajorKills;
use Test::More;

my $major   = PgLeader::MajorKills->new;
my $cluster = $major->cluster;
my ($primary, $standby, $witness) = $cluster->ids;

# The witness keeps the old version, since its upgrade has no part in the primary's steps.
$major->begin($_) foreach $standby, $witness;
$major->repeat_each_step($primary, $PgLeader::MajorKills::START);
$major->end($witness, 'TERM');
$major->repeat_each_step($primary, $PgLeader::MajorKills::ELECTED);
$major->run_ok(
	$primary, ['--undo'],
	qr/\A1: .*cannot undo the upgrade/s,
	'after the election, the primary refuses to go back');
$major->upgraded_ok($standby);
$major->repeat_each_step($primary);

$major->has_only_ok($primary,
	$PgLeader::Major::to, 'the primary has only the new version');
$major->commits_ok('after the upgrade');
is_now($cluster->count_in_log($_, qr/takes a base backup/),
	0, "node $_ was never cloned")
  foreach $primary, $standby;
$major->data_ok('after the upgrade');

done_testing();
