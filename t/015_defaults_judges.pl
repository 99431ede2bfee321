# The judges of a connector, of pooled readers, of a sequence and of an unlogged table.
#
# If this broke, a cluster without settings could lose data or give wrong answers, while
# "make check-data LAYOUT=readme" says that all is well: it tests those judges.

use strict;
use warnings;

use File::Temp qw(tempdir);
use FindBin;
use Test::More;

my $folder = tempdir(CLEANUP => 1);

# Returns the exit status, and what the judge says about files with these texts.
sub judge
{
	my ($name, @texts) = @_;

	foreach my $index (0 .. $#texts)
	{
		open my $file, '>', "$folder/$index" or die "could not write: $!";
		print $file $texts[$index];
	}
	my $files = join ' ', map { "'$folder/$_'" } 0 .. $#texts;
	my $verdict =
	  `$^X '$FindBin::RealBin/../script/dev/test/check_defaults.pl' $name $files 2>&1`;
	return ($? >> 8) . "\n$verdict";
}

# That has to be the only problem.
sub is_broken
{
	my ($verdict, $problem, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	return like($verdict, qr/\A1\nproblem: \Q$problem\E\n(?!problem)/, $name);
}

sub is_sound
{
	my ($verdict, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	return like($verdict, qr/\A0\n.*\n\w+ ok\n\z/, $name);
}

#
# The slot
#
sub sales
{
	return join '',
	  map { "BEGIN 7\ntable public.sale: INSERT: id[bigint]:$_\nCOMMIT 7\n" }
	  @_;
}

my $final = "9 9 final 1 ok - -\n9 9 final 2 ok - -\n";

is( judge('slot', $final, sales(1, 2, 1, 2)),
	"0\nslot: 0 of 2 rows missing, 0 foreign\nslot ok\n",
	'a connector may get rows again');
is_broken(
	judge('slot', $final, sales(2)),
	'the consumer has not got row 1',
	'... but must miss none');
is_broken(
	judge('slot', $final, sales(1) =~ s/COMMIT 7\n//r . sales(2)),
	'the consumer has not got row 1',
	'... nor the end of a transaction');
is_broken(
	judge('slot', $final, sales(1, 2, 3) =~ s/COMMIT 7\n\z//r),
	'the consumer has got row 3, which the cluster lacks',
	'... and must not see a row that is lost');

#
# The readers
#
my $writes = <<'END';
1 2 writer 1 ok db0 -
3 4 writer 2 ok db1 -
5 6 writer 3 unknown db1 -
END

is( judge('reader', $writes . <<'END'),
0 1 reader-a 1 ok db0 0
3.9 8 reader-a 2 ok db0 1
7 8 reader-b 1 ok db1 2
8 9 reader-a 3 failed db0 -
END
	"0\nreader: 0 of 3 answers stale\nreader ok\n",
	'a read need not see what was not acknowledged when it began');
is_broken(
	judge('reader', "4.5 5 reader-a 1 ok db0 1\n$writes"),
	'in line 1, db0 knows only row 1, 0.500 s after db1 has acknowledged row 2',
	'... but all that was');

#
# The numbers
#
my $draws = "1 2 drawer-a 1 ok db0 7\n2 3 drawer-a 2 unknown db0 -\n";

is( judge(
		'numbers',
		"${draws}3 4 drawer-b 1 unknown db0 -\n4 5 drawer-b 2 ok db1 5\n"),
	"0\nnumbers: 0 of 2 numbers repeated\nnumbers ok\n",
	'numbers may have gaps, and come in any order');
is_broken(
	judge('numbers', "${draws}4 5 drawer-b 1 ok db1 7\n"),
	'db0 has given 7 in line 1, and db1 in line 3',
	'... but only once');

#
# The unlogged table
#

# Node 0 has rows 1 and 2.  Then servers enter these states, and the keeper gets these answers.
sub unlogged
{
	my ($states, @answers) = @_;
	my ($at,     $look)    = (10, 1);

	return judge(
		'unlogged',
		join('',
			"1 2 keeper 2 ok db 0 {[1,3)}\n",
			map { $look += 100; "$look $look keeper 3 ok db $_\n" } @answers),
		join('',
			"0 state 0 primary\n",
			map { $at++ . " state $_\n" } split /, /, $states));
}

my ($all, $part, $none) = ('0 {[1,4)}', '0 {[2,4)}', '0 {[3,4)}');
my $stop    = '0 stopping, 0 stopped, 0 starting';
my $promote = '0 promoting, 0 primary';

is_sound(unlogged('', $all), 'a server that runs keeps its unlogged rows');
is_broken(
	unlogged('0 read-only, 0 primary', $part),
	'in line 2, node 0 has lost 1 rows while it ran',
	'... also if its lease lapses');
is( unlogged("1 starting, 0 read-only, $stop, $promote", $all),
	"0\nunlogged: 2 answers, 1 after a clean restart, 0 after a cause of loss\nunlogged ok\n",
	'so does a clean restart, which is counted');
is_broken(
	unlogged("$stop, $promote", $none),
	'in line 2, node 0 has lost 2 rows in a clean restart',
	'... and has to');

foreach my $case (
	[ "$stop, 1 primary, $promote",        'another primary' ],
	[ "0 down, 0 starting, $promote",      'a crash' ],
	[ "0 restarting, $promote",            'a crash' ],
	[ "0 read-only, 0 starting, $promote", 'a crash' ])
{
	my ($states, $cause) = @$case;

	is_sound(unlogged($states, $none), "the table is empty after: $states");
	is_broken(
		unlogged($states, $part),
		"in line 2, node 0 still has 1 rows after $cause",
		'... and has to be');
}
is_broken(
	unlogged('', '1 {[1,4)}'),
	'in line 2, node 1 still has 2 rows after another primary',
	'another node has none of them');

foreach my $states (
	"$stop, 1 promoting, $promote",
	"$stop, 0 down, 0 starting, $promote",
	"0 stopping, 0 starting, $promote",
	"0 demoting, $promote")
{
	is_sound(unlogged($states, $all),  "the rows may be kept after: $states");
	is_sound(unlogged($states, $none), '... or lost');
	is_broken(
		unlogged($states, $part),
		'in line 2, node 0 has kept only 1 of its rows',
		'... but not in part');
}
is_broken(
	unlogged('1 primary', '1 {[3,4)}', '0 {[1,3),[4,5)}'),
	'in line 3, node 0 has 2 rows again that were gone',
	'old rows must not come back');
is_sound(
	judge(
		'unlogged',
		"1 2 keeper 1 ok db 0 {[1,2)}\n3 3 truncate 0 ok - -\n4 5 keeper 2 ok db 0 {[2,3)}\n",
		''),
	'the test may empty the table itself');

#
# What cannot be judged
#
foreach my $call ([ 'slot', '' ], ['reader'], ['numbers'], [ 'unlogged', '' ])
{
	my ($name, @files) = @$call;

	like(
		judge($name, $writes, @files),
		qr/\A[1-9]\d*\nno \w+ has had an answer/,
		"$name: no answers prove nothing");
}
like(
	judge('numbers', "${draws}nonsense\n"),
	qr/\A[1-9]\d*\nline 3: this is no request/,
	'other lines are refused');
like(judge('slot', $final), qr/\A[1-9]\d*\nusage: /, 'so is a missing file');

done_testing();
