# Maintenance on disks of limited bandwidth, and volumes that hang under that load.
#
# If this broke, a backup, a checkpoint or a bulk load would cost a healthy database its
# primary and its sessions, or a primary whose volume hangs would stay without saying why.
#
# "make check-data FAULTS=calm" runs it for longer, with larger tables and the default timeouts.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use Test::More;

BEGIN
{
	plan skip_all => 'needs script/dev/test/with_disks.sh'
	  unless $ENV{PG_LEADER_DISKS};
}
use PgLeader::Hosts;
use PgLeader::Nemesis::Calm;

my $seconds = $ENV{HISTORY_SECONDS} || 0;
my $seed    = $ENV{HISTORY_SEED}    || 1;
my $judges  = "$FindBin::RealBin/../script/dev/test";
my $is_long = $seconds > 0;

# Among the other tests, the machine may stand still for a long time.
my $patience = $is_long ? 1 : 12;

# At full size, a clone takes about two minutes.
$PostgreSQL::Test::Utils::timeout_default *= 2 if $is_long;

note "seed $seed";
my $nemesis = PgLeader::Nemesis::Calm->new(
	nodes => $ENV{HISTORY_NODES} || 3,
	seed  => $seed,
	harsh => $is_long);
my $is_whole = $nemesis->run($seconds);
my ($history, $events, $errors) = $nemesis->records;

is(join("\n", $nemesis->findings),
	'', 'each chore succeeds, and all nodes are back in step without help');
is(join(', ', $nemesis->unmet), '', 'each chore was done');

my $figures =
  `$^X '$judges/check_calm.pl' '$history' '$events' '$errors' $patience 2>&1`;
ok($? == 0, 'only a switchover or a hanging volume disturbs the clients')
  or diag $figures;

$nemesis->finish;
my $verdict = `$^X '$judges/check_history.pl' --no-restore '$history'`;
is($?, 0, "seed $seed: the history has no contradiction") or diag $verdict;

# An empty history has no contradiction either.
my ($commits) = $verdict =~ /^commits: (\d+) acknowledged/m;
cmp_ok(
	$commits, '>=',
	100 + 10 * $seconds,
	'... among many acknowledged commits');
is(join(' ', $nemesis->differences), '', 'all nodes have the same lists')
  if $is_whole;
is($nemesis->refusals, 0, 'no rejoin had committed WAL to discard');

note $_
  foreach $nemesis->summary, grep { !/^(rule|problem:) / } split /\n/,
  $figures . $verdict;
done_testing();
