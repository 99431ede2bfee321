# The build that all developer commands share: what it joins, and what it compiles again.
#
# If this broke, the tests would run a stale program or another one than the sources
# describe, or each command would compile the whole extension again.

use strict;
use warnings;

use File::Find qw(find);
use FindBin;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(stat);

my $top = "$FindBin::RealBin/..";

# Returns the files with that suffix below a folder, and when they were written.
sub written_at
{
	my ($folder, $suffix) = @_;
	my %times;

	find(
		sub {
			$times{ substr $File::Find::name, length($folder) + 1 } =
			  (stat)[9]
			  if /\Q$suffix\E$/;
		},
		$folder);
	return \%times;
}

# Returns the names of those that a function has written.
sub written_by
{
	my ($function, @where) = @_;
	my $before = written_at(@where);

	$function->();
	my $after = written_at(@where);
	return join ' ',
	  grep { $after->{$_} != ($before->{$_} // 0) } sort keys %$after;
}

#
# The mirror of a small tree
#
my ($source, $mirror) = map { PostgreSQL::Test::Utils::tempdir() } 1 .. 2;
my %files = (
	'Makefile'    => "ruled.o: CFLAGS += -DRULED\n",
	'src/first.c' =>
	  "static int count;\nint\nfirst(void)\n{\n\treturn ++count;\n}\n",
	'src/main.c' =>
	  "int first(void), second(void);\nint\nmain(void)\n{\n\treturn first() * 10 + second();\n}\n",
	'src/item.c'   => "typedef int Item;\n",
	'src/ruled.c'  => "int ruled;\n",
	'src/second.c' =>
	  "static int count;\nint\nsecond(void)\n{\n\treturn ++count;\n}\n",
	'src/undefines.c' => "#undef EOF\nint undefines;\n");
my $headers = PostgreSQL::Test::Utils::tempdir();
my $unite   = "--unite=$headers";
append_to_file("$headers/item.h", "typedef char *Item;\n");
mkdir "$source/src";
append_to_file("$source/$_", $files{$_}) foreach keys %files;

sub mirror
{
	my @options = @_;
	return written_by(
		sub {
			system_or_bail("$top/script/dev/mirror.pl",
				@options, $source, $mirror);
		},
		$mirror,
		'.c');
}

is( mirror($unite),
	'src/first.c src/item.c src/ruled.c src/second.c src/undefines.c',
	'files are joined, unless a name could clash, or they have a rule or change macros'
);
system_or_bail('cc', '-o', "$source/.program", glob "'$mirror/src/*.c'");
is(system("$source/.program") >> 8,
	11, 'two private variables of one name stay two');
is(mirror($unite), '', 'what has not changed is not written again');

append_to_file("$source/src/main.c", "error\n");
is(mirror($unite), 'src/first.c',
	'a change of a part changes the joined file');
command_fails_like([ 'cc', '-fsyntax-only', "$mirror/src/first.c" ],
	qr{^src/main\.c:7:}m,
	'... and the compiler names the true file and line');

append_to_file("$mirror/pg_leader.so", '');
unlink "$source/src/second.c";
mirror($unite);
ok( !-e "$mirror/src/second.c" && !-e "$mirror/pg_leader.so",
	'a removed file goes, with the library that has its code');

mirror();
is(slurp_file("$mirror/src/first.c"),
	$files{'src/first.c'}, 'without --unite, each file stays as it is');

#
# A copy of the real build
#

# The pg_config of the temporary installation, first in PATH, knows no PGXS.
$ENV{PATH} = join ':', grep { $_ ne ($ENV{STAGE_BINDIR} // '') } split /:/,
  $ENV{PATH};

my $build = "$top/script/dev/build.sh";
my $copy  = PostgreSQL::Test::Utils::tempdir();
system_or_bail($build);
chomp(my $shared = `'$build' --folder`);
system_or_bail('cp', '-a', "$top/$shared/.", $copy);
$ENV{BUILD_FOLDER} = $copy;

sub compiled
{
	return written_by(sub { system_or_bail($build) }, $copy, '.o');
}

is(compiled(), '', 'a copy of the build compiles nothing');
append_to_file("$copy/src/$_", "\n")
  foreach qw(hook/hook_output.h bin/switchover/pooler_file.h);
my $compiled = compiled();
like(
	$compiled,
	qr{src/bin/switchover/.* src/hook/},
	'after a change of headers, the files that include them are compiled');
unlike($compiled, qr{src/(raft|sql|bin/node)/}, '... but not others');

done_testing();
