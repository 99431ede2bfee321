#!/usr/bin/perl
# guards.pl: derives mutants from the refusals and guards of the code that moves or deletes data.
#
#	guards.pl list [PATTERN]	prints the mutants, or those that match
#	guards.pl run [PATTERN]		checks that a unit test catches each of them
#	guards.pl check				checks that each exemption names a mutant
#
#	JOBS=n		mutants at a time (default: one for each core)
#	TEST=glob	the source files of the tests, if not all are to be used
#
# src/test/mutants/README.md says what counts as a guard.  All mutants are compiled into one copy of
# the tree, and a variable of the environment chooses one; see guard_switch.c in that folder.  Each
# is tried only with the test functions that it can affect, the quickest first.
#
# A mutant may remove any file, so the tests run in namespaces in which only a private /tmp can be
# written, and which have no other process, and no network but their own loopback interface.

use strict;
use warnings;

use File::Basename qw(dirname);
use File::Path     qw(make_path);
use FindBin;
use Time::HiRes qw(time);

my $folder = 'src/test/mutants';
my $work   = 'build/guards';

my $sources =
  'src/bin/{init,join,leave,node,reinit,repair_login,roll_call,run,server,setup,upgrade}/*.c '
  . 'src/failover/rejoin/*.c src/common/{clone_*,database_*,start_lock}.c';
my $tests = $ENV{TEST}
  // 'src/test/{ctl/test_,server/test_{clone,database_names,rejoin,upgrade}}*.c';

# The calls that refuse, and those that remove, rename or replay.
my $act =
  qr/\b(?: ctl_fail(?:_at_file)? | pg_fatal | \w*refuse\w* | \w+_fail_if
	| \w*(?:remove|rename|unlink|rmdir|rmtree|discard|set_aside|drop_former)\w*
	| move(?:_\w+)? | keep_elsewhere | update_controlfile
	| rejoin_files_(?:clear|return) | rejoin_tools_(?:recover|rewind|copy)
	| record_next_step | rejoin_plan_write )\(
	| \bereport\((?:ERROR|FATAL) | \bSTEP_(?:REWINDING|CLEAR|RETURN_FORMER);/x;

my $parentheses = qr/(\((?:[^()]++|(?-1))*\))/;
my $block       = qr/(\{(?:[^{}]++|(?-1))*\})/;

# The expressions that are mutated, by number.  Mutant 2n makes number n false, and 2n+1 makes it true.
my (%expressions, %mutants);

# The next number in each file.  Each file has a range, so that a change does not rebuild the others.
my %next_number;
my $range = 256;

sub read_file
{
	my ($file) = @_;

	open my $handle, '<', $file or die "could not read \"$file\": $!\n";
	local $/;
	return scalar <$handle>;
}

# ----------
# Finding the guards
# ----------

# Returns the functions of a file.  In their code, comments and literals are blanked out.
sub read_functions
{
	my ($file) = @_;
	my $text = read_file($file);
	my @functions;
	my $code = $text =~
	  s{/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'}{$& =~ tr/\n/ /cr}gser;

	while ($code =~ /^(.*)\n(\w+)\([^;{]*\n(\{\n(?s:.*?)\n\})/mg)
	{
		my ($type, $name, $start, $end) = ($1, $2, $-[3], $+[3]);

		push @functions,
		  {
			file    => $file,
			name    => $name,
			code    => substr($code, $start, $end - $start),
			text    => substr($text, $start, $end - $start),
			start   => $start,
			is_bool => scalar($type =~ /\bbool$/),
			is_rule => scalar($file =~ /rules\.c$/)
		  };
	}
	return @functions;
}

# Adds a mutant of an expression for each of the values, and then those of its operands.
sub add_expression
{
	my ($function, $start, $end, @values) = @_;
	my $text = substr($function->{text}, $start, $end - $start);
	my $code = substr($function->{code}, $start, $end - $start);
	my $flat = $code =~ s/$parentheses/'(' . '_' x (length($&) - 2) . ')'/ger;
	my $name = "$function->{file} $function->{name}(): "
	  . join(' ', split ' ', $text =~ s{/\*.*?\*/}{}gsr);

	return if $code =~ /^\s*(?:true|false)\s*$/ && $text !~ /["']/;
	if (@values)
	{
		my $count  = ++$function->{count}{$name};
		my $number = $next_number{ $function->{file} }++;

		die "$function->{file} has too many guards\n"
		  if $number % $range == $range - 1;
		$name .= " [$count]" if $count > 1;
		$mutants{ 2 * $number + $_ } = "$name => " . qw(false true) [$_]
		  foreach @values;
		$expressions{$number} =
		  [ $function->{file}, map { $function->{start} + $_ } $start, $end ];
		$function->{calls}{$_} = 1 foreach $code =~ /(\w+)\(/g;
	}
	if ($flat =~ /^([^?]*)\?[^?:]*:/)
	{
		my ($condition, $rest) = ($+[1], $+[0]);

		add_expression($function, $start, $start + $condition, 0, 1);
		add_expression($function, $start + $rest, $end);
	}
	elsif (my ($operator) = grep { index($flat, $_) >= 0 } '||', '&&')
	{
		foreach my $operand (split /\Q$operator/, $flat)
		{
			add_expression(
				$function, $start,
				$start + length $operand,
				$operator eq '&&' ? 1 : 0);
			$start += length($operand) + length $operator;
		}
	}
	elsif ($flat =~ /^\s*!?\((_*)\)\s*$/)
	{
		add_expression($function, $start + $-[1], $start + $+[1]);
	}
	return;
}

# Returns the statement with which the code begins.
sub statement
{
	my ($code) = @_;

	return $code =~ /^(?<s>\s*+(?: $block
		| if \s* $parentheses (?&s) (?: \s* else\b (?&s) )?
		| (?:for|foreach|switch|while) \s* $parentheses (?&s)
		| [^;{}]*; ))/x ? $& : '';
}

# Adds the guards of a function.  If it is a rule, all of its conditions count.
sub add_guards
{
	my ($function) = @_;
	my $code = $function->{code};

	while ($code =~ /\bif\s*$parentheses/g)
	{
		my ($start, $end) = ($-[1] + 1, $+[1] - 1);
		my $rest     = substr($code, $end + 1);
		my $branch   = statement($rest);
		my $branches = $branch;

		$branches .= $& . statement($')
		  if substr($rest, length $branch) =~ /^\s*else\b/;

		# To report the failure of a system call is no decision.
		next
		  if $branch !~ /\bif\b/
		  && substr($function->{text}, $end + 1, length $branch) =~
		  /%m|\b(?:fail|\w+_file_error)\(/;
		add_expression($function, $start, $end, 0, 1)
		  if $function->{is_rule}
		  || $branches =~ $act
		  || ($branches =~ /\b(?:return|continue|break)\b/ && $rest =~ $act);
	}
	while ($function->{is_rule} && $code =~ /\breturn\b([^;]+);/g)
	{
		add_expression($function, $-[1], $+[1],
			$function->{is_bool} ? (0, 1) : ());
	}
	return;
}

# A Boolean function that a guard calls is a rule too.
sub find_mutants
{
	my @files     = glob $sources;
	my @functions = map { read_functions($_) } @files;
	my %done;

	for (my $is_growing = 1; $is_growing;)
	{
		$is_growing  = 0;
		%expressions = %mutants = ();
		%next_number = map { $files[$_] => $_ * $range } keys @files;
		foreach my $function (@functions)
		{
			$function->{count} = {};
			add_guards($function);
		}
		$done{$_} = 1 foreach map { keys %{ $_->{calls} } } @functions;
		foreach
		  my $function (grep { $_->{is_bool} && !$_->{is_rule} } @functions)
		{
			$is_growing = $function->{is_rule} = 1
			  if $done{ $function->{name} };
		}
	}
	return;
}

# Returns the patterns of the mutants that no unit test has to catch.  A star stands for any text.
sub read_exemptions
{
	return map {
		$_ => join '.*',
		  map { quotemeta } split /\*/, $_, -1
	  }
	  grep { /^src/ } split /\n/, read_file("$folder/exempt.txt");
}

# ----------
# Running them
# ----------

sub programs
{
	return map { s{^src/(.*)\.c$}{build/core/$1}r } glob $tests;
}

# Copies the sources with the switches in them, and builds the tests.
sub build
{
	my %insertions;

	# An expression has a lower number than its operands.
	foreach my $number (sort { $a <=> $b } keys %expressions)
	{
		my ($file, $start, $end) = @{ $expressions{$number} };

		$insertions{$file}{$start} .= " guard_switch($number, (";
		$insertions{$file}{$end}   .= ') != 0)';
	}
	foreach my $file (split /\n/, `find src -name '*.[ch]'`)
	{
		my $text = read_file($file);
		my $at   = $insertions{$file} // {};

		substr($text, $_, 0, $at->{$_}) foreach sort { $b <=> $a } keys %$at;
		$text = "int guard_switch(int, int); $text" if %$at;
		next if -e "$work/$file" && read_file("$work/$file") eq $text;
		make_path(dirname("$work/$file"));
		open my $handle, '>', "$work/$file"
		  or die "could not write \"$work/$file\": $!\n";
		print $handle $text;
		close $handle or die "could not write \"$work/$file\": $!\n";
	}
	system(
		qw(make -s -C),
		$work,
		"-j$ENV{JOBS}",
		'-f',
		"$FindBin::RealBin/../mk/core_tests.mk",
		'WERROR=',
		"SANITIZE=-O0 -g0 -w",
		'SWITCH=build/core/test/mutants/guard_switch.o',
		programs()) == 0
	  or die "could not build the tests\n";
	return;
}

# Runs one test function.  Returns whether it has passed, and its output.
sub run_test
{
	my ($test, $mutant) = @_;
	my $limit = int(10 + 10 * ($test->{seconds} // 60));

	local @ENV{qw(GUARD_TEST GUARD_MUTANT)} = ($test->{function}, $mutant);
	my $script =
	  'mount -t tmpfs -o size=1G tmpfs /tmp && ulimit -c 0 && ulimit -v 2000000 && '
	  . "exec unshare --map-user=1 --map-group=1 timeout $limit $test->{program}";
	my $output =
	  `unshare --mount --pid --fork --mount-proc sh -c '$script' 2>&1`;

	return ($? == 0, $output);
}

# Calls a function for each number, in JOBS processes, and returns for how many it was false.
sub count_failures
{
	my ($function, @numbers) = @_;

	pipe my $tasks,    my $to_jobs  or die "could not create a pipe: $!\n";
	pipe my $failures, my $to_count or die "could not create a pipe: $!\n";
	foreach my $job (1 .. $ENV{JOBS})
	{
		next if fork // die "could not fork: $!\n";
		close $to_jobs;
		while (sysread $tasks, my $task, 4)
		{
			syswrite $to_count, "\n" if !$function->(unpack 'L', $task);
		}
		exit 0;
	}
	close $to_count;
	syswrite $to_jobs, pack 'L', $_ foreach @numbers;
	close $to_jobs;

	my @lines = <$failures>;
	while (wait > 0)
	{
		die "a job has failed\n" if $? != 0;
	}
	return scalar @lines;
}

# Returns the test functions, the quickest first, each with the mutants that would affect it.
sub survey_tests
{
	my @tests;

	foreach my $program (programs())
	{
		my $source = read_file($program =~ s{build/core}{src}r . '.c');

		push @tests,
		  map { { program => $program, function => $_ } }
		  $source =~ /^(test_\w+)\(void \*\*state\)/mg;
	}
	foreach my $test (@tests)
	{
		my $start = time;
		my ($has_passed, $output) = run_test($test, -1);

		die
		  "$output$test->{function} of $test->{program} fails without a mutant\n"
		  if !$has_passed;
		$test->{seconds} = time - $start;
		$test->{affected}{$_} = 1
		  foreach $output =~ /^# affected by (\d+)$/mg;
	}
	return sort { $a->{seconds} <=> $b->{seconds} } @tests;
}

sub run
{
	my (@chosen) = @_;
	my @tests    = survey_tests();
	my $missed   = count_failures(
		sub {
			my ($mutant) = @_;
			my @affected = grep { $_->{affected}{$mutant} } @tests;

			foreach my $test (@affected)
			{
				return 1 if !(run_test($test, $mutant))[0];
			}
			printf "%-9s %s\n", @affected ? 'SURVIVED' : 'UNREACHED',
			  $mutants{$mutant};
			return 0;
		},
		@chosen);

	die "$missed of " . @chosen . " mutants of guards were not caught\n"
	  if $missed;
	print 'mutants of guards ok: ' . @chosen . " caught\n";
	return;
}

my ($command, $pattern) = (shift // '', shift // '.');

chdir "$FindBin::RealBin/../../.." or die "could not enter the tree: $!\n";
STDOUT->autoflush(1);
$ENV{JOBS} ||= `nproc` + 0;
find_mutants();

my %exemptions = read_exemptions();
my $exempt     = join '|', '(?!)', values %exemptions;
my @chosen =
  grep { $mutants{$_} =~ /$pattern/ && $mutants{$_} !~ /^(?:$exempt)$/ }
  sort { $a <=> $b } keys %mutants;

if ($command eq 'list')
{
	print "$mutants{$_}\n" foreach @chosen;
}
elsif ($command eq 'check')
{
	my $all   = join "\n", values %mutants;
	my @stale = grep { $all !~ /^$exemptions{$_}$/m } sort keys %exemptions;

	print STDERR "$folder/exempt.txt: there is no mutant \"$_\"\n"
	  foreach @stale;
	exit(@stale ? 1 : 0);
}
elsif ($command eq 'run')
{
	build();
	exec qw(unshare --map-root-user --mount --net), $^X,
	  "$FindBin::RealBin/$FindBin::RealScript", 'isolated', $pattern
	  or die "could not run unshare: $!\n";
}
elsif ($command eq 'isolated')
{
	# mount_setattr(AT_FDCWD, "/", AT_RECURSIVE, MOUNT_ATTR_RDONLY)
	my ($root, $attributes) = ('/', pack 'Q4', 1, 0, 0, 0);

	die "this command is only for \"run\"\n"
	  if read_file('/proc/self/uid_map') !~ /^\s*0\s+\d+\s+1$/;
	syscall(442, -100, $root, 0x8000, $attributes, length $attributes) == 0
	  or die "could not make the file systems read-only: $!\n";
	local $ENV{PATH} = "$ENV{PATH}:/usr/sbin:/sbin";
	system(qw(ip link set lo up)) == 0
	  or die "could not start the loopback interface\n";
	chdir $work or die "could not enter \"$work\": $!\n";
	run(@chosen);
}
else
{
	die "usage: guards.pl list [PATTERN] | run [PATTERN] | check\n";
}
