#!/usr/bin/perl
# waiting_assertions.pl [FILE...]: finds the checks of Test::More that read a view, a note or a log
# of pg_leader only once, and do not say so.  t/lib/PgLeader/Assert.pm has the alternatives.
# Prints one line for each finding.  Without files, it reads all tests, from the top of the tree.
#
# A check counts if the read is among its arguments, or in a function of the same file that it
# calls, or if its first argument has a variable whose latest assignment is such a read.
use strict;
use warnings;

my $check = qr/ok|is|isnt|like|unlike|cmp_ok|is_deeply/;
my $reader =
  qr/->(?:status|try_status|peers|counters|note_of|log_of|count_in_log|starts)\(|\bserver_log\(/;
my $log_file = qr/\bslurp_file\([^;]*?->logfile\b/;
my $view     = qr/\bFROM\s+pg_(?:stat_)?leader/;
my $wait     = qr/\b(?:eventually|poll\w*|within|a?wait\w*|\w+_until)\s*[({]/;

# These match what is in parentheses or in braces, in the result of code_of().
my $parentheses = qr/(\((?:[^()]++|(?-1))*+\))/;
my $braces      = qr/(\{(?:[^{}]++|(?-1))*+\})/;

# Returns the text with blanks in place of comments, POD, strings and patterns, at the same offsets.
sub code_of
{
	my ($text) = @_;
	my $delimited =
	  qr/(\{(?:\\.|[^{}\\]|(?-1))*+\}) | (\((?:\\.|[^()\\]|(?-1))*+\))
		| ([\/!|]) (?:\\.|(?!\g{-1}).)*+ \g{-1}/sx;
	my $word = qr/(?<![\w\$\@%&>:-])/;
	my ($code, @terminators) = ('');

	for ($text)
	{
		while (1)
		{
			my $start = pos() // 0;

			if (@terminators && /\G\n/gc)
			{
				while (my $end = shift @terminators)
				{
					/\G.*?^\h*$end$/gcms;
				}
			}
			elsif (/\G<<~?(['"]?)([A-Z_]+)\1/gc) { push @terminators, $2 }
			elsif (
				!(     /\G^=[a-z].*?^=cut$/gcms
					|| /\G(?<!\$)#.*/gc
					|| /\G(?<!\$)(['"`])(?:\\.|(?!\1).)*+\1/gcs
					|| /\G$word(?:s|tr)(?:(?=\{)$delimited\s*$delimited|([\/!|])(?:(?:\\.|(?!\g{-1}).)*+\g{-1}){2})/gcs
					|| /\G$word(?:q[qwrx]?|m)$delimited/gc
					|| (/\G(?=\/)/
						&& substr($code, -200) =~
						/(?:[=~(,{;!&|?:]|\b(?:split|grep|if|unless|and|or|return))\s*\z/
						&& /\G$delimited/gc)))
			{
				/\G(\w+|\/\/|\h+|.)/gcs or last;
				$code .= $1;
				next;
			}
			$code .= substr($_, $start, pos() - $start) =~ tr/\n/ /cr;
		}
	}
	return $code;
}

# Returns whether the variable has a whole row, view or log, after that code.  Blocks that have ended do not count.
sub holds_a_read
{
	my ($variable, $code) = @_;

	return 0 if $code !~ /\$$variable\s*=\s*\$\w+$reader/;
	my ($value) = ($code =~ s/$braces/{}/gr) =~
	  /.*\$$variable\b(?:[^;(){}]*\))?\s*=(?![=~])\s*([^;]*)/s;

	return ($value // '') =~ /\A\$\w+(?=$reader)->\w+$parentheses\z/;
}

# Returns the offset of each check that reads once, and the name of that check.
sub findings_in
{
	my ($text) = @_;
	my $code = code_of($text);
	my (@functions, @waiting, @found);

	# SQL is in strings, so it is looked for in the text.
	my $reads = sub {
		my ($from, $to) = @_;
		my $part = substr($code, $from, $to - $from);

		return $part !~ $wait
		  && ( $part =~ /$reader|$log_file/
			|| substr($text, $from, $to - $from) =~ $view
			|| grep { $part =~ /(?<![>\w\$\@%])$_\(/ } @functions);
	};

	while ($code =~ /^sub (\w+)\s*$braces/mg)
	{
		my ($name, $from, $to) = ($1, $-[2], $+[2]);
		push @functions, $name if $reads->($from, $to);
	}
	push @waiting, [ $-[0], $+[0] ]
	  while $code =~ /\b_?eventually\s*(?:$braces|$parentheses)/g;

	while ($code =~ /(?<![\w>\$\@%:])($check)$parentheses/g)
	{
		my ($name, $arguments, $from, $to) = ($1, $2, $-[0], $+[0]);
		next if grep { $_->[0] < $from && $from < $_->[1] } @waiting;

		my ($first) = $arguments =~ /\A\(((?:[^,({]|$parentheses|$braces)*)/;
		push @found, [ $from, $name ]
		  if $reads->($from, $to)
		  || grep { holds_a_read($_, substr($code, 0, $from)) }
		  $first =~ /\$(\w+)/g;
	}
	return @found;
}

foreach my $path (
	  @ARGV
	? @ARGV
	: glob
	't/*.pl t/{major,newest}/*.pl t/lib/*/*.pm t/lib/*/*/*.pm script/dev/upgrade/*.p[lm]'
  )
{
	open my $file, '<', $path or die "could not open \"$path\": $!\n";
	my $text = do { local $/; readline $file };

	foreach my $finding (findings_in($text))
	{
		my ($offset, $name) = @$finding;
		my $line = 1 + substr($text, 0, $offset) =~ tr/\n//;

		print "$path:$line: $name() reads a view, a note or a log once;",
		  " use a check that waits, or ${name}_now()\n";
	}
}
