# The judge of an impatient application.
#
# If this broke, the nemesis would pass although readers have starved, cancels have cost
# connections, a lock was held twice, a switchover or a clean stop has lost rows, or COMMIT PREPARED
# has starved.

use strict;
use warnings;

use File::Temp qw(tempfile);
use FindBin;
use Test::More;

sub file_with
{
	my ($file, $path) = tempfile(UNLINK => 1);

	print $file map { "$_\n" } @_;
	close $file;
	return $path;
}

# Takes lines of all three files, without the client, for a cluster that is healthy from 90 on.
# Returns the exit status and the output.
sub judge
{
	my (@lines) = @_;
	my @events =
	  ('90 state 0 primary', '90 state 1 streaming', '90 groups 0,1 0,1');
	my @requests = ('91 92 reader-0 read 0 ok row');
	my @history;

	foreach my $line (@lines)
	{
		my $file =
			$line !~ /^\S+ \d/         ? \@events
		  : $line =~ /^\S+ \S+ append/ ? \@history
		  :                              \@requests;

		push @$file, $line =~ s/^(\S+ [\d.]+) /$1 someone /r;
	}

	my @files = map { file_with(@$_) } \@history, \@events, \@requests;
	my $output =
	  `$^X '$FindBin::RealBin/../script/dev/test/check_impatient.pl' @files 2>&1`;
	return ($? >> 8, $output);
}

# An empty rule means that none is broken.
sub breaks
{
	my ($rule, $name, @lines) = @_;
	my ($status, $output) = judge(@lines);
	my %rules = map { $_ => 1 } $output =~ /^rule (\d)/mg;

	is(join(' ', $status, sort keys %rules), $rule ? "1 $rule" : '0', $name)
	  or diag $output;
	return;
}

# The same request in each of these seconds.
sub each_second
{
	my ($first, $last, $request) = @_;
	return map { "$_ $_.9 $request" } $first .. $last;
}

breaks('', 'a read that is answered');
breaks(1, 'wrong data', '100 101 read 1 wrong scan');

my @starving = each_second(100, 106, 'read 0 57014 object');
breaks(2, 'a primary that answers no read', @starving);
breaks(2, '... or a standby', each_second(100, 106, 'read 1 lost row'));
breaks(2, '... or a primary without a lease',
	@starving, '103 state 0 read-only');
breaks(
	2,         '... although another node does',
	@starving, each_second(100, 106, 'read 1 ok row'));
breaks(2,  '... or in one long wait', '100 107 read 0 left row');
breaks('', 'a short wait',            @starving[ 0 .. 3 ]);
breaks('', 'two short waits', @starving, '103.95 103.99 read 0 ok row');
breaks('', 'a full server',   each_second(100, 106, 'read 0 full row'));
breaks('', 'a server that restarts', @starving, '103 state 0 restarting');
breaks('', 'a server that is away',  @starving, '103 groups 1');
breaks('', 'a disk that hangs before a power cut',
	@starving, '99 begins cut at a sync');

my @promised = ('99 groups', '99 promise 0 reads');
breaks(2, 'a read that a fault has promised', @starving, @promised);
breaks('', '... until it ends', @starving, @promised,
	'103 promise 0 nothing');

my @stranded = ('99 state 0 awaiting quorum', '99 promise 0 refusals');
breaks(3, 'a leader without standbys that answers no read',
	@stranded, @starving);
breaks(3, '... or is full',
	@stranded, each_second(100, 106, 'read 0 full row'));
breaks(
	'',        '... but it may have commits in doubt',
	@stranded, each_second(100, 106, 'read 0 55000 row'));

my @waiting = each_second(100, 106, 'write 0 57014 append');
breaks(3, 'writes that wait there', @stranded, @waiting);
breaks('', '... but not elsewhere', @waiting);
breaks('', '... and those that are refused',
	@stranded, each_second(100, 106, 'write 0 25006 append'));

my $dropped = '100 100.1 write 0 dropped commit';
breaks(4,  'a cancel that costs the connection at once', $dropped);
breaks('', '... but not after a second', '100 101.1 write 0 dropped commit');
breaks('', '... or in a fault', $dropped, '99 begins commits cancelled');
breaks(4, '... unless it is over', $dropped, '98 begins stop',
	'99 ends stop');
breaks('', '... or as the lease ends', $dropped, '100.2 state 0 read-only');

breaks(4, 'slow standbys are no excuse', $dropped, '99 begins standbys slow');
breaks(
	4,        '... nor those that hesitate',
	$dropped, '99 begins standbys hesitate');
breaks('', '... unlike those that lag', $dropped, '99 begins standbys lag');

my $successor = '100 100.5 append 7 1 ok 1 5 1,';
my @holding   = each_second(101, 120, 'hold 0 ok 4');
breaks(5,  'a lock that is held beside a new primary', $successor, @holding);
breaks('', '... for a short time',  $successor, @holding[ 0 .. 9 ]);
breaks('', '... or after a freeze', $successor, $holding[-1]);
breaks(
	'',
	'a lock on a primary that was elected again',
	'100 100.5 append 7 1 ok 0 5 1,', @holding);
breaks('', 'a lock on the new primary',
	$successor, each_second(101, 120, 'hold 1 ok 6'));

my $loaded     = '98 98.1 load 0 ok 77 4';
my $exists     = '200 200 final -1 ok 77';
my @crash      = ('99 state 0 down',        $successor);
my @switchover = ('99 state 0 handed over', $successor);
breaks('', 'a loaded row that exists', $loaded, $exists, @switchover);
breaks('', '... or that a failover has lost', $loaded, @crash);
breaks(6, 'one that is lost before an ordinary commit',
	$loaded, @crash, '98.2 98.3 append 7 2 ok 0 4 2,');
breaks('', '... which must have begun after it',
	$loaded, @crash, '98.05 98.3 append 7 2 ok 0 4 2,');
breaks(6, 'one that a switchover has lost',
	$loaded, @switchover, '98.5 begins transfer');
breaks('', '... unless there was a failure too',
	$loaded, @switchover, '99.5 begins power cut');
breaks(6, 'one that is lost without any change', $loaded);
breaks(
	6,
	'one that was refused, and exists',
	'98 98.1 load 0 57014 77 -', $exists);
breaks(
	'',
	'... but not one without an answer',
	'98 98.1 load 0 left 77 -', $exists);
breaks(
	'',     'as many lost rows as the permission allows',
	@crash, map { "98 98.1 load 0 ok $_ 4" } 1 .. 65);
breaks(7, '... and one more',
	@crash, map { "98 98.1 load 0 ok $_ 4" } 1 .. 66);
breaks(
	'',     '... which does not limit a bulk load',
	@crash, map { "98 98.1 bulk 0 ok -$_ 4" } 1 .. 66);

foreach my $stop ('fast stop', 'smart stop in a lag', 'smart shutdown')
{
	my @stop = ("98.5 begins $stop", '99 state 0 stopping', $successor);

	breaks(6, "a row that a $stop has lost", $loaded,                  @stop);
	breaks(6, '... or one of a bulk load',   '98 98.1 bulk 0 ok -1 4', @stop);
	breaks('', '... but not one that exists', $loaded, @stop, $exists);
	breaks('', '... nor if another fault overlapped',
		$loaded, @stop, '99.5 begins power cut');
}
breaks('', 'a stop that may be immediate',
	$loaded, @crash, '98.5 begins stop');

my $question = '100 110 question 0 ok COMMIT PREPARED';
my @commits  = each_second(101, 104, 'append 7 1 ok 0 4 1,');
breaks(8, 'a question that four commits overtake', $question, @commits);
breaks(
	8,
	'... and that is never answered',
	$question =~ s/ ok / left /r, @commits);
breaks('', '... but three may', $question, @commits[ 0 .. 2 ]);
breaks('', '... or any number side by side', $question, ($commits[0]) x 9);
breaks(
	'',
	'... or in a short wait',
	'100 105 question 0 ok COMMIT PREPARED', @commits);
breaks('', '... or on another node',
	$question, each_second(101, 104, 'append 7 1 ok 1 5 1,'));
breaks(
	'',        '... or after a restart',
	$question, @commits,
	'100.2 state 0 down',
	'100.8 state 0 primary');
breaks(
	'', 'a commit that began before the question does not count',
	$question,
	@commits[ 0 .. 2 ],
	'99 100.5 append 7 1 ok 0 4 1,');
breaks(
	'', '... nor one that ended after it',
	$question,
	@commits[ 0 .. 2 ],
	'109 111 append 7 1 ok 0 4 1,');

like(
	(judge('100 101 write 0 57014 append', '100 101 write 0 left commit'))[1],
	qr/^results of write: 1 57014, 1 left$/m,
	'the results are counted');
like(
	join(' ', judge('100 101 read')),
	qr/^[1-9]\d* line 2: this is no request/,
	'a line that makes no sense is an error');

done_testing();
