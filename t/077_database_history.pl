# If this broke, some fault that nobody has thought of would cost clients what they
# were told to be committed, or show them what never was.
#
# "make check-data" runs it for longer, and with all faults of the DBA; the environment
# then says how.

use strict;
use warnings;

use FindBin;
use lib $FindBin::RealBin;
use PgLeaderHosts 'if possible';
use PgLeaderNemesis;
use Test::More;

my $seconds = $ENV{HISTORY_SECONDS} || 20;
my $nodes   = $ENV{HISTORY_NODES}   || 3;
my $seed    = $ENV{HISTORY_SEED}    || 1;
my @faults  = split /, */,
  $ENV{HISTORY_FAULTS} // 'failures, archive recovery, snapshot rolled back';
my $judge = "$FindBin::RealBin/../script/dev/check_history.pl";

@PgLeaderNemesis::ways = split ' ', $ENV{HISTORY_WAYS} if $ENV{HISTORY_WAYS};
note "seed $seed";
note 'no namespaces for an ordinary user: neither networks nor disks fail'
  unless PgLeaderHosts::is_possible();

my $nemesis = PgLeaderNemesis->new(
	nodes  => $nodes,
	seed   => $seed,
	faults => \@faults);
my $has_recovered = eval { $nemesis->run($seconds); 1 };
ok($has_recovered, 'the cluster recovers from each round by itself')
  or diag $@;
is(join(', ', $nemesis->unmet), '', 'each fault was made');

my $history = $nemesis->finish;
my $verdict = `$^X '$judge' '$history'`;
my $status  = $?;

is(join(' ', $nemesis->differences), '', 'all nodes have the same lists')
  if $has_recovered;
is($nemesis->refusals, 0, 'no rejoin had committed WAL to discard');
ok($nemesis->is_archived, 'archiving is not stuck');
is($status, 0, "seed $seed: the history has no contradiction")
  or diag $verdict;

# An empty history has no contradiction either.
my ($commits) = $verdict =~ /^commits: (\d+) acknowledged/m;
my ($reads)   = $verdict =~ /^reads: (\d+) /m;
cmp_ok($commits, '>=', 10 * $seconds, '... among many acknowledged commits');
cmp_ok($reads,   '>=', $seconds,      '... and reads');
note $_
  foreach "seed $seed, $nodes nodes, $seconds s", $nemesis->summary,
  grep { !/^rule / } split /\n/, $verdict;
done_testing();
