#!/usr/bin/perl
# check_history.pl [--no-restore] FILE: has a database kept what it told its clients?
#
# The file has a line for each thing that a client did, in any order:
#
#	BEGIN END CLIENT ACT LIST NUMBER OUTCOME NODE TERM CONTENT
#
#	BEGIN, END	seconds, of one clock
#	ACT			append: the number, to the end of the list
#				read: the list
#				final: the same, when all was over
#				restored: the same, in a backup that was restored through the archive
#	OUTCOME		ok; failed: certainly not done; unknown: there was no answer
#	NODE, TERM	the server that answered, and the term in which it led
#	CONTENT		the list as that server had it: numbers, each with a comma
#
# What was not told is "-".  Prints what contradicts what, with the number of the
# rule, and a summary; the exit status is 0 if nothing does.
#
#	1	what was acknowledged is in the final list
#	2	nothing is there twice
#	3	what failed is not there, nor what nobody has appended
#	4	whatever was read is the beginning of the final list: nothing was seen that
#		vanished, or moved
#	5	who reads after an append was acknowledged sees it
#	6	a term has one server; once a later one has acknowledged something, no
#		earlier one does
#	7	the restored lists are the final ones, unless the run had no archive (--no-restore)

use strict;
use warnings;

use constant MOST_LINES => 100;

my %lists;     # number => { appends, answers, final, restored }
my @writes;    # acknowledged
my %count;
my $problems = 0;

sub problem
{
	my ($rule, $text) = @_;

	print "rule $rule: $text\n" if $problems < MOST_LINES;
	$count{$rule}++;
	$problems++;
	return;
}

sub read_history
{
	my ($path) = @_;

	open my $file, '<', $path or die "could not open \"$path\": $!\n";
	while (my $line = <$file>)
	{
		chomp $line;
		my %did;
		@did{qw(begin end client act list number outcome node term content)} =
		  split / /, $line, 10;
		die "line $.: this is no history\n"
		  unless defined $did{content} && $did{end} =~ /^\d/;
		$did{line} = $.;

		my $list = $lists{ $did{list} } //= {};
		$count{"$did{act} $did{outcome}"}++;
		if ($did{act} eq 'restored')
		{
			$list->{restored} = $did{content};
			next;
		}
		$list->{final} = $did{content} if $did{act} eq 'final';
		push @{ $list->{appends} }, \%did if $did{act} eq 'append';
		push @{ $list->{answers} }, \%did if $did{content} ne '-';
		push @writes, { map { $_ => $did{$_} } qw(begin end node term line) }
		  if $did{act} eq 'append' && $did{node} ne '-';
	}
	close $file;
	return;
}

# Rules 1 to 3.  Of a number that was asked for again, one answer is enough.
sub check_appends
{
	my ($name, $list, $place) = @_;
	my %outcome;

	foreach my $append (@{ $list->{appends} })
	{
		my $known = $outcome{ $append->{number} };
		$outcome{ $append->{number} } = $append
		  if !defined $known
		  || $append->{outcome} eq 'ok'
		  || $known->{outcome} eq 'failed';
	}
	foreach my $number (sort { $a <=> $b } keys %outcome)
	{
		my $append = $outcome{$number};
		my $what   = "$number of $append->{client}, line $append->{line}";

		problem(1, "list $name has lost $what")
		  if $append->{outcome} eq 'ok' && !exists $place->{$number};
		problem(3, "list $name has $what, which failed")
		  if $append->{outcome} eq 'failed' && exists $place->{$number};
	}
	foreach my $number (grep { !exists $outcome{$_} } sort keys %$place)
	{
		problem(3, "list $name has $number, which nobody has appended");
		$count{foreign}++;
	}
	return;
}

# Rule 7
sub check_restored
{
	my ($name, $list) = @_;
	my $restored = $list->{restored} // '';

	return if $restored eq $list->{final};
	my %is_restored = map { $_ => 1 } split /,/, $restored;
	my %is_lost     = map { $_->{number} => 1 }
	  grep { $_->{outcome} eq 'ok' && !$is_restored{ $_->{number} } }
	  @{ $list->{appends} };

	$count{'not restored'} += keys %is_lost;
	problem(7,
			"list $name was restored as "
		  . ($restored || 'nothing')
		  . ' but is '
		  . ($list->{final} || 'nothing'));
	return;
}

# Rules 4 and 5.  Place: how long the final list is with that number.
sub check_answers
{
	my ($name, $list, $place) = @_;
	my @acknowledged = sort { $a->{end} <=> $b->{end} }
	  grep { $_->{outcome} eq 'ok' && exists $place->{ $_->{number} } }
	  @{ $list->{appends} };
	my $last;

	foreach
	  my $answer (sort { $a->{begin} <=> $b->{begin} } @{ $list->{answers} })
	{
		my $what = "$answer->{client}, line $answer->{line}, was told by node"
		  . " $answer->{node} in term $answer->{term}";
		while (@acknowledged && $acknowledged[0]{end} < $answer->{begin})
		{
			my $append = shift @acknowledged;
			$last = $append
			  if !defined $last
			  || $place->{ $append->{number} } > $place->{ $last->{number} };
		}
		if (index($list->{final}, $answer->{content}) != 0)
		{
			my ($common) =
			  "$answer->{content} $list->{final}" =~ /^((?:\d+,)*).* \g1/;
			problem(4,
					"$what of list $name with "
				  . substr($answer->{content}, length $common)
				  . " where there is now "
				  . (substr($list->{final}, length $common) || 'nothing'));
		}
		elsif (defined $last
			&& length $answer->{content} < $place->{ $last->{number} })
		{
			problem(5,
					"$what of list $name without $last->{number}, which line"
				  . " $last->{line} had added before");
		}
	}
	return;
}

# Rule 6
sub check_writers
{
	my (%writer, $latest);
	my @ended = sort { $a->{end} <=> $b->{end} } @writes;

	foreach my $write (sort { $a->{begin} <=> $b->{begin} } @writes)
	{
		my $writer = $writer{ $write->{term} } //= $write->{node};
		while (@ended && $ended[0]{end} < $write->{begin})
		{
			my $former = shift @ended;
			$latest = $former
			  if !defined $latest || $former->{term} > $latest->{term};
		}
		problem(6,
				"nodes $writer and $write->{node} both wrote in term"
			  . " $write->{term}, line $write->{line}")
		  if $writer != $write->{node};
		problem(6,
				"node $write->{node} wrote in term $write->{term}, line"
			  . " $write->{line}, after node $latest->{node} had in term"
			  . " $latest->{term}, line $latest->{line}")
		  if defined $latest && $latest->{term} > $write->{term};
	}
	return;
}

my $has_restore = ($ARGV[0] // '') ne '--no-restore';

shift                                               unless $has_restore;
die "usage: check_history.pl [--no-restore] FILE\n" unless @ARGV == 1;
read_history($ARGV[0]);
die "there is no final list\n" unless $count{'final ok'};
foreach my $name (sort { $a <=> $b } keys %lists)
{
	my $list = $lists{$name};
	my %place;
	my $length = 0;

	$list->{final} //= '';
	foreach my $number (split /,/, $list->{final})
	{
		$length += length "$number,";
		problem(2, "list $name has $number twice") if exists $place{$number};
		$place{$number} = $length;
	}
	check_appends($name, $list, \%place);
	check_answers($name, $list, \%place);
}
check_writers();

# Last, as a gap in the archive concerns so many lists that it would hide the rest.
check_restored($_, $lists{$_})
  foreach $has_restore ? sort { $a <=> $b } keys %lists : ();

sub counted
{
	my (@names) = @_;
	my $sum = 0;

	$sum += $count{$_} // 0 foreach @names;
	return $sum;
}
printf
  "commits: %d acknowledged, %d unknown, %d refused; %d lost, %d foreign\n",
  map { counted($_) } 'append ok', 'append unknown', 'append failed', 1,
  'foreign';
printf "reads: %d answered, %d not; %d out of order\n",
  counted('read ok'), counted('read unknown', 'read failed'), counted(4, 5);
printf "restored: %d lists; %d differ, %d acknowledged commits missing\n",
  map { counted($_) } 'restored ok', 7, 'not restored'
  if $has_restore;
print $problems == 0
  ? "history ok\n"
  : "history broken: $problems problems\n";
exit($problems == 0 ? 0 : 1);
