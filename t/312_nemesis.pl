# Clients of a database under random faults.
#
# If this broke, some fault that nobody has thought of would cost clients what they
# were told to be committed, show them what never was, or keep them waiting.
#
# "make check-data" runs it for longer, with all faults and little WAL; the environment
# then says how.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Hosts 'if possible';
use PgLeader::Nemesis::CrashLoop;
use PgLeader::Nemesis::Members;
use PgLeader::Nemesis;
use PgLeader::Nemesis::Power;
use PgLeader::Nemesis::Readme;
use PgLeader::Nemesis::Slow;
use Test::More;

my $seconds = $ENV{HISTORY_SECONDS} || 20;
my $nodes   = $ENV{HISTORY_NODES}   || 3;
my $seed    = $ENV{HISTORY_SEED}    || 1;
my $layout  = $ENV{HISTORY_LAYOUT}  || 'stored';
my @faults  = split /, */,
  $ENV{HISTORY_FAULTS}
  // 'failures, archive recovery, snapshot rolled back, setting for a restart';
my $judges  = "$FindBin::RealBin/../script/dev/test";
my $is_long = !!$ENV{HISTORY_SECONDS};

# Among the other tests, the machine may stand still for a long time.
my $patience = $is_long ? 1 : 12;

@PgLeader::Nemesis::ways = split ' ', $ENV{HISTORY_WAYS}
  if $ENV{HISTORY_WAYS};
note "seed $seed";
note 'no namespaces for an ordinary user: neither networks nor disks fail'
  unless PgLeader::Hosts::is_possible();

my $class =
  PgLeader::Nemesis::CrashLoop->has_any(@faults)
  ? 'PgLeader::Nemesis::CrashLoop'
  : PgLeader::Nemesis::Slow->has_any(@faults) ? 'PgLeader::Nemesis::Slow'
  : $ENV{HISTORY_POWER}                       ? 'PgLeader::Nemesis::Power'
  : $layout eq 'fixed'                        ? 'PgLeader::Nemesis'
  :                                             'PgLeader::Nemesis::Members';
$class = 'PgLeader::Nemesis::Readme' . ($ENV{HISTORY_POWER} ? '::Power' : '')
  if $layout eq 'readme';
my $nemesis = $class->new(
	layout    => $layout,
	nodes     => $nodes,
	seed      => $seed,
	power     => $ENV{HISTORY_POWER},
	harsh     => $is_long,
	consumers => $ENV{HISTORY_CONSUMERS},
	impatient => $ENV{HISTORY_IMPATIENT},
	crashes   => $ENV{CRASHES},
	unsynced  => ($ENV{HISTORY_POWER} // '') eq 'unsynced',
	faults    => \@faults);
my $has_recovered = $nemesis->run($seconds);
my ($history, $events, $requests) = $nemesis->records;

is(join("\n", $nemesis->configuration_differences),
	'', 'all nodes have the shared configuration in force')
  if $has_recovered && $layout ne 'fixed';
is(join("\n", $nemesis->findings),
	'', 'after each round all nodes are back in step without help');
is(join("\n", $nemesis->failed_assertions), '', 'no assertion has failed');
is(join(', ', $nemesis->unmet),             '', 'each fault was made');

my $gaps =
  `$^X '$judges/check_liveness.pl' '$history' '$events' $patience 2>&1`;
ok($? == 0, 'the cluster serves when it can, and keeps its WAL within limits')
  ? note $gaps
  : diag $gaps;

$nemesis->finish;
my $option  = $nemesis->has_archive ? '' : '--no-restore';
my $verdict = `$^X '$judges/check_history.pl' $option '$history'`;
my $status  = $?;

is(join(' ', $nemesis->differences), '', 'all nodes have the same lists')
  if $has_recovered;
is($nemesis->refusals, 0, 'no rejoin had committed WAL to discard');
ok($nemesis->is_archived, 'archiving is not stuck') if $nemesis->has_archive;
is($status, 0, "seed $seed: the history has no contradiction")
  or diag $verdict;

# An empty history has no contradiction either.
my ($commits) = $verdict =~ /^commits: (\d+) acknowledged/m;
my ($reads)   = $verdict =~ /^reads: (\d+) /m;
cmp_ok($commits, '>=', 10 * $seconds, '... among many acknowledged commits');
cmp_ok($reads,   '>=', $seconds,      '... and reads');

if ($ENV{HISTORY_IMPATIENT})
{
	my $treatment =
	  `$^X '$judges/check_impatient.pl' '$history' '$events' '$requests' $patience 2>&1`;

	is($?, 0, 'the impatient application is treated as the manual says')
	  or diag $treatment;
	like(
		$treatment,
		qr/^results of connect: .*\d full/m,
		'... while it has too few connections');
	like(
		$treatment,
		qr/^results of write: .*\d 57014, .*\d left/m,
		'... and cancels, and vanishes');
	$verdict .= $treatment;
}
if ($ENV{HISTORY_CONSUMERS})
{
	my $folder    = $nemesis->finish_consumers;
	my $consumers = `$^X '$judges/check_consumers.pl' '$folder' 2>&1`;

	is($?, 0, 'each consumer has the rows of the cluster, and no others')
	  or diag $consumers;
	$verdict .= $consumers;
}
if ($layout eq 'readme')
{
	my ($answers, $decoded) = $nemesis->shop->records;

	foreach my $case (
		[
			"slot '$answers' '$decoded'",
			'the connector has got each row, and no other'
		],
		[ "reader '$answers'",  'no pooled reader has had a stale answer' ],
		[ "numbers '$answers'", 'no number was given twice' ],
		[
			"unlogged '$answers' '$events'",
			'the unlogged table has had the rows that it should'
		])
	{
		my $finding = `$^X '$judges/check_defaults.pl' $case->[0] 2>&1`;

		is($?, 0, $case->[1]) or diag $finding;
		$verdict .= $finding;
	}
	cmp_ok(($verdict =~ /(\d+) after a clean restart/)[0],
		'>=', $nemesis->clean_restarts,
		'... and each clean restart was judged as one');
}
note $_
  foreach "seed $seed, layout $layout, $nodes nodes, $seconds s",
  $nemesis->summary,
  map({ "finding: $_" } $nemesis->findings),
  grep { !/^(rule|gap of|problem:) / } split /\n/, $gaps . $verdict;
done_testing();
