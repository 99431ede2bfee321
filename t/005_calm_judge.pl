# The judge of maintenance on limited disks.
#
# If this broke, t/716_calm.pl would pass although load has moved the primary, clients have
# met errors, or a primary with a hanging volume has stayed for long without saying why.

use strict;
use warnings;

use File::Temp qw(tempfile);
use FindBin;
use Test::More;

my @run = (
	'90 state 0 primary',
	'100 start 10',
	'101 chore backup',
	'110 done',
	'120 switchover 1',
	'121 state 1 promoting',
	'122 state 1 primary',
	'123 done',
	'129 chore index',
	'130 hang 1 wal freeze',
	'141 state 2 primary',
	'160 release',
	'170 done',
	'180 end');

sub file_with
{
	my ($file, $path) = tempfile(UNLINK => 1);

	print $file map { "$_\n" } @_;
	close $file;
	return $path;
}

# The commits are pairs of a time and a node.  Returns the exit status and the output.
sub judge
{
	my (%given) = @_;
	my %commits = (105 => 0, %{ $given{commits} // { 150 => 2 } });
	my @files   = (
		file_with(
			map {
				($_ - 0.25) . " $_ plain-0 append 7 1 ok $commits{$_} 4 1,"
			  }
			  keys %commits),
		file_with(@{ $given{run} // \@run }, $given{event} // ()),
		file_with($given{error} // ()));
	my $factor = $given{factor} // 1;
	my $output =
	  `$^X '$FindBin::RealBin/../script/dev/test/check_calm.pl' @files $factor 2>&1`;

	return ($? >> 8) . "\n$output";
}

like(
	judge(),
	qr/^0\n.*\nbackup +1 +9 s +1 +0.25 s +0\n.*\(wal freeze\).* way after 11.0 s, writes resume after 20.0 s\ncalm ok/s,
	'a switchover and a hang may each change the primary');

foreach my $case (
	[ 105,   'backup',     'in a chore' ],
	[ 115,   'pause',      'between chores' ],
	[ 122.5, 'switchover', 'a second time in a switchover' ],
	[ 165,   'hang',       'a second time in a hang' ])
{
	my ($at, $period, $words) = @$case;
	my $id = $at < 120 ? 2 : 0;

	like(
		judge(event => "$at state $id promoting"),
		qr/^1\n.*problem: at \S+ \($period\): node $id replaces/s,
		"the primary must not change $words");
}
like(
	judge(run => [ map { s/switchover 1/switchover 2/r } @run ]),
	qr/^1\n.*problem: .* node 1 replaces node 0/s,
	'... nor to another node than the requested one');
like(judge(event => '105 state 0 primary'),
	qr/^0\n/, 'its own return is no change');

like(
	judge(error => "$_ plain-0 the connection is lost"),
	qr/^1\n.*problem: .* plain-0 the connection is lost/s,
	"an error at $_ is a problem") foreach 105, 119, 124, 171;
like(judge(error => "$_ plain-0 the connection is lost"),
	qr/^0\n/, "an error at $_ is excused")
  foreach 121, 165;

like(
	judge(commits => { 131 => 1, 159 => 2 }),
	qr/^0\n.*writes resume after 29.0 s/s,
	'the time until another node commits is only reported');
like(
	judge(commits => { 131 => 1, 161 => 2 }, factor => 12),
	qr/^1\n.*problem: .* do not resume/s,
	'... but one has to, before the release');

# The hang begins at 130.  The successor is promoted only at 158.
my @late = map { s/^141/158/r } @run;
foreach my $case (
	[ 20, 'a primary must not stay in silence' ],
	[ 0,  'it may resign at the limit',          '150 resigned' ],
	[ 20, '... but no later',                    '151 resigned' ],
	[ 0,  'it may stay while it names a lag',    '142 waits', '150 waits' ],
	[ 20, '... if it begins in time',            '151 waits' ],
	[ 22, '... but not long after that',         '142 waits' ],
	[ 22, '... nor with a long silence between', '142 waits', '153 waits' ],
	[
		0,           'an early report does not shorten its time',
		'131 waits', '150 resigned'
	],
	[ 20, 'what it says before the hang does not count', '129.5 resigned' ])
{
	my ($missed, $name, @events) = @$case;

	like(
		judge(run => [ @late, @events ], commits => { 159 => 2 }),
		$missed
		? qr/^1\n.*problem: .* or name a lag after $missed.0 s/s
		: qr/^0\n/,
		$name);
}
like(judge(run => \@late, commits => { 159 => 2 }, factor => 2),
	qr/^0\n/, 'the factor extends these times');
like(
	judge(
		run => [ (map { s/^141/161/r } @run), map { "$_ waits" } 140 .. 159 ],
		commits => { 162 => 2 }),
	qr/^1\n.*problem: .* names a lag after 10.0 s, it stays/s,
	'no lag excuses a primary that stays until the release');

done_testing();
