# The judge of maintenance on limited disks.
#
# If this broke, t/716_calm.pl would pass although load has moved the primary, clients have
# met errors, or a hanging volume has held up writes for too long.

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
	qr/^0\n.*\nbackup +1 +9 s +1 +0.25 s +0\n.*\(wal freeze\).* after 20.0 s\ncalm ok/s,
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
	judge(commits => { 131 => 1, 151 => 2 }),
	qr/^1\n.*problem: .* after 21.0 s; the limit is 20 s/s,
	'writes have to resume in time, and on another node');
like(judge(commits => { 151 => 2 }, factor => 2),
	qr/^0\n/, 'the factor extends that time');
like(
	judge(commits => { 161 => 2 }, factor => 12),
	qr/^1\n.*problem: .* do not resume/s,
	'... but not beyond the release');

done_testing();
