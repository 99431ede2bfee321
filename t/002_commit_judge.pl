# The judges of the commit histories and of the gaps in service that a nemesis records.
#
# If this broke, a database could lose commits or accept no writes while its test says
# that all is well: it tests the judges, with histories made up for them.

use strict;
use warnings;

use File::Temp qw(tempfile);
use FindBin;
use Test::More;

# Lines without the client; returns exit status and what is said.  The restored lists
# are the final ones, unless some are given.
sub judge
{
	my (@lines) = @_;
	my ($file, $path) = tempfile(UNLINK => 1);

	push @lines, map { s/ final / restored /r } grep { / final / } @lines
	  unless grep { / restored / } @lines;
	print $file map { s/^(\S+ \S+) /$1 someone /r . "\n" } @lines;
	close $file;
	my $verdict =
	  `$^X '$FindBin::RealBin/../script/dev/test/check_history.pl' '$path' 2>&1`;
	return ($? >> 8, $verdict);
}

sub is_broken
{
	my ($rule, $name, @history) = @_;
	my ($status, $verdict) = judge(@history);
	my %rules = map { $_ => 1 } $verdict =~ /^rule (\d)/mg;

	is($status,                     1,     "$name: found");
	is(join(' ', sort keys %rules), $rule, "$name: rule $rule")
	  or diag $verdict;
	return $verdict;
}

# Two lists, a failover, a number that was asked for again.
my @good = (
	'1.0 1.1 append 7 1 ok 0 4 1,',
	'1.0 1.2 append 7 2 ok 0 4 1,2,',
	'1.1 1.3 read 7 0 ok 0 4 1,',
	'1.3 1.4 append 8 3 failed - - -',
	'1.3 1.5 append 8 4 unknown - - -',
	'1.3 1.5 append 8 5 unknown - - -',
	'1.6 1.7 read 8 0 ok 1 5 ',
	'1.7 1.8 append 8 5 ok - - -',
	'1.9 2.0 read 8 0 ok 1 5 5,',
	'1.9 2.0 read 8 0 failed - - -',
	'2.1 2.2 append 8 6 ok 1 5 5,6,');
my @end = ('9 9 final 7 0 ok 1 - 1,2,', '9 9 final 8 0 ok 1 - 5,6,');

my ($status, $verdict) = judge(@good, @end);
is($status, 0, 'a good history') or diag $verdict;
like(
	$verdict,
	qr/^commits: 4 acknowledged, 2 unknown, 1 refused; 0 lost, 0 foreign$/m,
	'... its commits are counted');
like(
	$verdict,
	qr/^reads: 3 answered, 1 not; 0 out of order$/m,
	'... and its reads');
like(
	$verdict,
	qr/^restored: 2 lists; 0 differ, 0 acknowledged commits missing$/m,
	'... and the restored lists');
($status, $verdict) = judge(reverse @good, @end);
is($status, 0, 'the order of the lines does not matter') or diag $verdict;

is_broken(1, 'a lost commit', @good, '3 3.1 append 7 9 ok - - -', @end);
is_broken(
	1, 'a lost list',
	'1 1.1 append 6 9 ok - - -',
	'9 9 final 7 0 ok 1 - ');
is_broken(
	2,     'a number that is there twice',
	@good, '9 9 final 7 0 ok 1 - 1,2,1,',
	$end[1]);
is_broken(3, 'a commit that failed and is there',
	@good, $end[0], '9 9 final 8 0 ok 1 - 5,6,3,');
is_broken(3, 'a number from nowhere',
	@good, $end[0], '9 9 final 8 0 ok 1 - 5,6,99,');
is_broken(4, 'a read of what vanished',
	@good, '1.5 1.6 read 8 0 ok 0 4 4,', @end);
is_broken(4, 'a read in another order',
	@good, '3 3.1 read 7 0 ok 1 5 2,1,', @end);
is_broken(5, 'a read of the past', @good, '3 3.1 read 7 0 ok 0 4 1,', @end);
is_broken(5, 'a read of a list that is not there yet',
	@good, '3 3.1 read 8 0 ok 0 4 ', @end);
is_broken(
	6,     'two servers in one term',
	@good, '3 3.1 append 9 9 ok 0 5 9,',
	@end,  '9 9 final 9 0 ok 1 - 9,');
is_broken(
	6,     'a former primary that still commits',
	@good, '3 3.1 append 9 9 ok 0 4 9,',
	@end,  '9 9 final 9 0 ok 1 - 9,');

$verdict = is_broken(3, 'a list from another server',
	@good, @end, '9 9 final -1 0 ok - - -1,');
like($verdict, qr/; 0 lost, 1 foreign$/m, '... is counted');

my @restored = map { s/final/restored/r } @end;
$verdict = is_broken(7, 'a restore that ends early',
	@good, @end, $restored[0], '9 9 restored 8 0 ok - - 5,');
like(
	$verdict,
	qr/^restored: 2 lists; 1 differ, 1 acknowledged commits missing$/m,
	'... is counted');
is_broken(7, 'a restore without a list', @good, @end, $restored[0]);
is_broken(7, 'a restore of a foreign timeline',
	@good, @end, @restored, '9 9 restored -1 0 ok - - -1,');

($status, $verdict) = judge(@good);
isnt($status, 0, 'a history without an end proves nothing');
like($verdict, qr/no final list/, '... and that is said');
($status, $verdict) = judge('nonsense');
isnt($status, 0, 'neither does something else');
like($verdict, qr/line 1: this is no history/, '... nor that');

# Commits at 101 and at $end, in a cluster that is healthy but for these events.
sub judge_gap
{
	my ($end, @events) = @_;

	return judge_liveness(
		[
			'100 101 someone append 7 1 ok 0 4 1,',
			'102 103 someone append 7 2 unknown - - -',
			'102 104 someone read 7 0 ok 0 4 1,',
			defined $end ? "102 $end someone append 7 3 ok 1 5 1,3," : ()
		],
		@events,
		($end // 400) + 1 . ' end');
}

# Returns the exit status and what is said, for a healthy cluster that starts at 100.
sub judge_liveness
{
	my ($lines, @events) = @_;
	my ($history,    $history_path) = tempfile(UNLINK => 1);
	my ($event_file, $events_path)  = tempfile(UNLINK => 1);

	print $history map { "$_\n" } @$lines;
	print $event_file map { "$_\n" } @events, '90 state 0 primary',
	  '90 state 1 streaming',        '90 state 2 streaming',
	  '90 groups 0,1,2 0,1,2 0,1,2', '100 start 3';
	close $_ foreach $history, $event_file;
	my $gaps =
	  `$^X '$FindBin::RealBin/../script/dev/test/check_liveness.pl' '$history_path' '$events_path' 2>&1`;
	return ($? >> 8) . "\n$gaps";
}

my @hang   = ('101 begins disk hangs', '101 groups 1,2 1,2');
my @rewind = (
	'95 state 2 rewinding',
	'101 begins power cut',
	'101 state 0 down',
	'101 groups 1,2 1,2');

like(judge_gap(105), qr/^0\ngaps: 0 /, 'a short gap needs no cause');
like(
	judge_gap(107),
	qr/^1\ngap of 6.0 s from 1.0 on .*\nproblem: .* 6.0 s have no cause/,
	'a long one does');
like(
	judge_gap(110, '95 begins freeze', '102 ends freeze'),
	qr/^1\n.*\nproblem: .* 8.0 s have no cause/,
	'... and a fault that has ended is none');
is( judge_gap(
		114,
		@hang,
		'111 state 1 awaiting leader',
		'111 state 2 awaiting leader',
		'112 state 1 promoting') =~ s/\ngaps: .*//sr,
	"0\ngap of 13.0 s from 1.0 on (disk hangs): 10.0 s node 0 leads but is out of"
	  . ' service; 1.0 s no node is elected; 2.0 s node 1 is "promoting"',
	'a gap is explained by faults and states');
like(
	judge_gap(132, @hang),
	qr/^1\n.*\nproblem: .* could serve for 31.0 s/,
	'a cause does not lift the limit');
like(
	judge_gap(undef, @hang),
	qr/^1\ngap of 300.0 s/,
	'a gap that never ends counts');
like(
	judge_gap(300, '101 groups 0 1', '290 groups 0,1 0,1', '101 begins cut'),
	qr/^0\n.* 189.0 s no majority is up and connected; 10.0 s the fault/,
	'time without a connected majority does not');
like(
	judge_gap(161, @rewind, '121 state 2 recovering'),
	qr/^0\n.* 20.0 s node 2 is "rewinding"; 40.0 s node 2 is "recovering"/,
	'a node that rejoins cannot serve');
like(
	judge_gap(161, @rewind, '121 state 2 streaming'),
	qr/^1\n.*\nproblem: .* could serve for 40.0 s/,
	'... until it streams');
like(
	judge_gap(222, @rewind),
	qr/^1\n.*\nproblem: .* was up for 121.0 s/,
	'... and has a limit of its own');
like(
	judge_gap(132, @hang, '95 roles 0=voter 1=voter 2=witness'),
	qr/^1\n.*\nproblem: .* could serve for 31.0 s/,
	'a voter and a witness have to serve');
like(
	judge_gap(132, @hang, '95 roles 0=voter 1=witness 2=witness'),
	qr/^0\n.* 31.0 s no majority/,
	'... but two witnesses do not');
like(
	judge_gap(132, @hang, '95 roles 0=voter 1=voter 2=replica'),
	qr/^0\n.* 31.0 s no majority/,
	'... nor does a replica make a majority');
like(
	judge_gap(132, @hang, '95 begins pause'),
	qr/^0\n.* 31.0 s the cluster is paused/,
	'a paused cluster need not fail over');
like(
	judge_gap(132, '95 begins pause'),
	qr/^1\n.*\nproblem: .* could serve for 31.0 s/,
	'... but a pause alone is no excuse');
like(
	judge_gap(105, 'nonsense'),
	qr/^[1-9]\d*\nline 1: this is no event/,
	'other lines are refused');

# An episode from 110 to 170.  The rates are commits per second, each from its time on.
sub judge_episode
{
	my ($scope, $rates, @events) = @_;
	my ($rate, @lines) = (20);

	foreach my $second (100 .. 179)
	{
		$rate = $rates->{$second} // $rate;
		push @lines, map { "$_ $_ someone append 7 1 ok 0 4 1," }
		  map { $second + $_ / ($rate + 1) } 1 .. $rate;
	}
	return judge_liveness(
		\@lines, @events,
		'110 begins flu',
		"110 episode $scope 0 flu",
		'170 relief', '170 ends flu', '180 end');
}

my @failover = ('120 state 1 promoting', '121 state 1 primary');
my @failback = ('140 state 0 promoting', '141 state 0 primary');

like(
	judge_episode('one', { 110 => 1, 140 => 10 }, @failover),
	qr/^0\n.*\n +10.0 +flu +0 +60 s +20 +30 s +1 +ok\n/,
	'half of the throughput after 30 s is enough');
like(
	judge_episode('one', { 110 => 1, 141 => 20 }),
	qr/^1\n.*FAILED\nproblem: flu from 10.0 on: half .* took 31 s/s,
	'... but not a second later, however much follows');
like(
	judge_episode('one', { 110 => 9, 170 => 20 }),
	qr/^1\n.*problem: .* has not returned/s,
	'... nor a little less until the relief');
like(
	judge_episode('one', { 150 => 1, 155 => 20 }),
	qr/^1\n.*problem: .* took 45 s/s,
	'... nor a throughput that does not last');
like(
	judge_episode('one', { 150 => 0, 152 => 20 }),
	qr/^0\n.* 20 +0 s +0 +ok\n/s,
	'a short stop is no relapse');
like(
	judge_episode('one', { 100 => 9 }),
	qr/^1\n.*problem: .* only 9 commits per second/s,
	'clients that hardly committed before prove nothing');

foreach my $scope (qw(lossy all workload))
{
	like(
		judge_episode($scope, { 110 => 1 }, @failover),
		qr/^0\n.* never +1 +ok\n/s,
		"$scope: one failover and a low throughput are allowed");
	like(
		judge_episode($scope, {}, @failover, @failback),
		qr/^1\n.*problem: .* failovers: 2, allowed: 1/s,
		'... but two failovers are not');
}
like(
	judge_episode('workload', { 110 => 0, 170 => 20 }),
	qr/^0\n.* the workload holds up commits/,
	'a workload excuses a gap');
like(
	judge_episode('all', { 110 => 0, 170 => 20 }),
	qr/^1\n.*\nproblem: .* could serve for 60/,
	'... but a fault on all nodes does not');
like(
	judge_episode('slow', { 110 => 1 }),
	qr/^0\n.* never +0 +ok\n/s,
	'a slow primary may have a low throughput');
like(
	judge_episode('slow', {}, @failover),
	qr/^1\n.*problem: .* failovers: 1, allowed: 0/s,
	'... but has to stay');
like(
	judge_episode('slow', { 120 => 0, 132 => 1 }),
	qr/^1\n.*problem: .* nothing was committed for 13 s/s,
	'... and to go on committing');
like(
	judge_episode('busy', {}, @failover),
	qr/^1\n.*problem: .* failovers: 1, allowed: 0/s,
	'a busy primary has to stay');
like(
	judge_episode(
		'busy',
		{},
		'120 state 0 read-only',
		'121 state 0 primary',
		'171 state 1 primary'),
	qr/^0\n.* 0 +ok\n/s,
	'... and neither its own return nor a later failover counts');

my @settings = map { "99 setting $_" } 'wal_segment_size 16',
  'wal_keep_size 64', 'max_wal_size 32', 'pg_leader.member_wal_keep_size 128';
like(
	judge_gap(105, @settings, '102 wal 0 256', '102 wal 1 16'),
	qr/^0\npg_wal: at most 256 16 MB; the settings allow 256 MB\n/,
	'a pg_wal may have what the settings keep, and two segments');
like(
	judge_gap(105, @settings, '102 wal 1 257', '103 wal 1 16'),
	qr/^1\n.*\nproblem: pg_wal of node 1 has had 257 MB\n/,
	'... but no more, not even for a while');
like(
	judge_gap(105, '102 wal 1 16'),
	qr/^[1-9]\d*\nthe events have no setting/,
	'... and without the settings there is no verdict');

done_testing();
