# The parts of "make check-long": their choice, their time limit, and what is remembered of them.
#
# If this broke, a release would be made although a part had failed, had not run, or had
# passed only on other code.

use strict;
use warnings;

use FindBin;
use IPC::Run;
use PostgreSQL::Test::Utils;
use Test::More;

my $top  = "$FindBin::RealBin/..";
my $tree = PostgreSQL::Test::Utils::tempdir();

# A tree with the real scripts, and with parts that only say that they run.
system_or_bail(
	'sh',
	'-c',
	'cd "$0" && cp --parents "$@"',
	$top,
	qw(script/dev/environment.sh script/dev/test/long_keys.pl script/dev/test/check_long.sh),
	$tree);
mkdir "$tree/$_" foreach qw(build t t/lib t/lib/Own);
append_to_file("$tree/script/dev/test/long_parts.sh", <<'END');
part slow 9 t/other.pl 'echo ran slow; test -e build/quick || sleep 600'
part data 2 't/da*' "echo ran data; echo seed $seed; printenv PARTS; true"
part data-more 2 t/other.pl 'echo ran data-more; test ! -e build/broken'
part pages/a 1 t/pages.pl echo ran pages/a
part pages/b 3 t/pages.pl 'echo ran pages/b; test ! -e build/edit || echo "int b;" >>code.c'
END
append_to_file("$tree/$_->[0]", "$_->[1]\n")
  foreach [ 'code.c', 'int a;' ], [ 'README.md', 'A page' ],
  [ 't/other.pl',          '# Own::First is not used here.' ],
  [ 't/data.pl',           'use Own::First;' ],
  [ 't/pages.pl',          'follow("README.md");' ],
  [ 't/lib/Own/First.pm',  'use Own::Second;' ],
  [ 't/lib/Own/Second.pm', '1;' ];

my $output;

# Returns whether the command has succeeded, followed by the parts that have run.
sub long
{
	my $is_done = IPC::Run::run(
		[
			'env', '-i', "PATH=$ENV{PATH}", 'JOBS=1', @_,
			"$tree/script/dev/test/check_long.sh"
		],
		'>&',
		\$output);
	return join ' ', $is_done ? 'done:' : 'not done:',
	  $output =~ /^ran (\S+)$/mg;
}

sub create { append_to_file("$tree/$_[0]", ($_[1] // '') . "\n"); return; }

#
# The choice
#
is(long('STAGES=data daat'), 'not done:',
	'nothing runs if a name is unknown');
like(
	$output,
	qr/no stage "daat"; the stages are: slow data data-more pages$/m,
	'... and the error lists the stages');
long('STAGES=pages/c');
like(
	$output,
	qr{that stage has: pages/a pages/b$}m,
	'... or the parts of one');
is(long('SEED=' . '9' x 20), 'not done:', 'nor if the seed is too long');
is(long('MINUTES=soon'),     'not done:', 'nor if the time is no number');
is(long('MINUTES=0'),        'not done:', 'nor without any time');
like($output, qr/^0 of 5 parts .*\n.* about 17 min/m, '... but all are left');
is(long('STAGES=data', 'PARTS=few'),
	'done: data',
	'a name does not choose the longer ones that begin with it');
unlike($output, qr/few/, 'no variable can narrow a part');
my ($seed) = $output =~ /^seed (\d+)$/m;
is(long('STAGES=pages/b'), 'done: pages/b', 'a part can be chosen');
is( long('STAGES=pages, data'),
	'done: pages/a',
	'a stage has all of its parts, but those that have passed do not run');
is(long('STAGES=data', 'AGAIN=1'), 'done: data', '... unless that is wanted');
like($output, qr/^seed $seed$/m, 'the seed stays');
is(long('STAGES=data', 'SEED=' . ($seed + 1)),
	'done: data', 'a result does not count for another seed');

#
# Failures, and the limit
#
create('build/broken');
create('build/quick');
is( long(),
	'not done: data-more slow',
	'the shortest parts run first, also after one has failed');
like($output, qr/^FAILED  data-more$/m, '... which is named');
unlink "$tree/build/broken";
is(long(), 'done: data-more', 'only that part runs again');
like(
	$output,
	qr/^passed  data-more, but has failed/m,
	'... and its failure is not forgotten');

unlink "$tree/build/quick";
create('t/other.pl', '1;');
like(long('STAGES=slow', 'MINUTES=0.03'),
	qr/^not done:/, 'a part is stopped when the time is up');
like(
	$output,
	qr/time is up.*^left    slow /ms,
	'... and has neither passed nor failed');
create('build/quick');
is(long('MINUTES=100'), 'done: data-more slow', 'the next run finishes');

#
# Changes of the tree
#
system_or_bail('rm', '-r', "$tree/build/long");
is(long('MINUTES=0'), 'done:', 'the results do not need the build');
create('code.c',    "/* A comment\n * on code. */");
create('t/data.pl', '# A comment');
is(long(), 'done:', 'comments void no result');
create('README.md', 'More');
is( long(),
	'done: pages/a pages/b',
	'after a change of the manual, only the parts that read it run again');
create('t/lib/Own/Second.pm', '2;');
is(long(), 'done: data', '... and so it is with a module of the tests');
create('code.c', 'char *c = "/* text */";');
is( long(),
	'done: pages/a data data-more pages/b slow',
	'after a change of the code, all do');
create('build/edit');
long('STAGES=pages/b', 'AGAIN=1');
like(
	$output,
	qr/tree has changed.*^left    pages\/b /ms,
	'a result is not kept if the tree has changed meanwhile');

#
# Several parts at once
#
unlink "$tree/script/dev/test/long_parts.sh";
append_to_file("$tree/script/dev/test/long_parts.sh", <<'END');
meet() { echo "touch '$top'/build/$1; until test -e '$top'/build/$2; do sleep 0.1; done; echo ran $1"; }
alone part last 1 t/other.pl "test -e build/one -a -e build/two && echo ran last"
part one 2 t/other.pl "$(meet one two); test -e code.c"
part two 2 t/other.pl "$(meet two one); mkdir tmp_check; test -e code.c >tmp_check/why -a -e '$top'/build/mended"
END
is(long('JOBS=0'), 'not done:', 'there has to be a job');
like(
	long('JOBS=2', 'MINUTES=2'),
	qr/^not done: (?:one two|two one) last$/,
	'two parts run at once, and one that needs the machine follows');
like(
	$output,
	qr/^passed  last\npassed  one\nFAILED  two$/m,
	'... and each has its own result');
ok(-e "$tree/build/long/logs/two/why", 'the logs of a failure are kept');
create('build/mended');
is( long('JOBS=2', 'AGAIN=1') =~ s/two one/one two/r,
	'done: one two last',
	'each job has the whole tree');

#
# The real parts
#
command_like(
	[ "$top/script/dev/test/check_long.sh", '--list' ],
	qr/\Aupgrade\n.*^data\n.*^containers\n\z/ms,
	'the upgrade and all other stages are listed');

my %drawn;
foreach my $seed (1 .. 3)
{
	local $ENV{SEED} = $seed;
	my ($commands) =
	  run_command([ "$top/script/dev/test/check_long.sh", '--commands' ]);
	my $nemesis = join "\n", $commands =~ m{^data/.*}mg;

	is_deeply(
		[
			grep { index($nemesis, $_) < 0 }
			  qw(CONSUMERS=1 POWER=1 NODES=5 VERSIONS=cassert VERSIONS=19)
		],
		[],
		"with seed $seed, the nemesis gets each option");
	$drawn{ $nemesis =~ s/SEED=\d+//gr } = 1;
}
cmp_ok(scalar keys %drawn, '>', 1, '... in a combination of that seed');

done_testing();
