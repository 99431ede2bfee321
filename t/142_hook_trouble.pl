# Hooks that fail, hang, write too much, or are repeated or replaced.
#
# If this broke, a hook that fails, hangs or talks too much would go unnoticed,
# would keep those after it from ever running, or would fill the disk with its
# words; and the last one to run might not be of the last change.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Hook;
use POSIX qw(mkfifo);
use PostgreSQL::Test::Utils;
use Test::More;

# A node that is alone comes back when it steps down: each time it loses its
# leader and finds one.
my $cluster = PgLeader::Cluster->new(failover => 0, nodes => 1);
my $hook    = PgLeader::Hook->new($cluster);
my $scripts = 0;
my $from;

# From the next change on, this is the hook.
sub use_hook
{
	my ($text, %settings) = @_;

	# It gets a file of its own, as the former one may be running just now.
	my $script = $hook->write_script('hook' . ++$scripts, $text);
	$hook->change(0, on_leader_change => $script, %settings);
	$from = $cluster->log_size(0);
	return;
}

sub counters
{
	return $cluster->counters(0);
}

# Until the log tells the end of the hook for a leader in that term.
sub wait_for_end
{
	my ($term, $how) = @_;
	$cluster->wait_for_log(0,
		qr/pg_leader hook \d+ \(leader 0, term $term\) $how/, $from);
	return;
}

sub lines_in
{
	my ($name) = @_;
	my $path = $hook->path($name);
	return -e $path ? split(/\n/, slurp_file($path)) : ();
}

$cluster->start_all;
$cluster->wait_for_leader;

# Once a reload is in force, the hook runner has seen the first leader, for which there is no command.
$hook->change(0);

#
# It fails
#

use_hook("exit 3\n");
my $before = counters();
my $term   = $cluster->step_down;
wait_for_end($term, qr/failed with status 3 after \d+/);
my $after = counters();
is($after->{hook_last_status}, 3, 'a failure: the status is shown');
is( $after->{hook_failures} - $before->{hook_failures},
	$after->{hook_runs} - $before->{hook_runs},
	'a failure: it is counted');
cmp_ok(
	$after->{hook_failures},
	'>',
	$before->{hook_failures},
	'a failure: there was one');
cmp_ok($after->{hook_time}, '>', $before->{hook_time},
	'a failure: its time is counted');
$cluster->log_ok(
	0,
	qr/WARNING:  pg_leader hook \d+ \(leader 0/,
	'a failure: a warning', $from);

use_hook('/nonexistent/program');
wait_for_end($cluster->step_down, qr/failed with status 127 /);
$cluster->log_ok(
	0,
	qr/LOG:  pg_leader hook \d+: .*not found$/m,
	'no such command: the shell says so in the log', $from);

use_hook("kill -9 \$\$\n");
wait_for_end($cluster->step_down, qr/failed with status 137 /);
pass('ended by a signal: status as a shell tells it');
is_now(counters()->{hook_retries}, 0, 'nothing was repeated');

#
# It fails, and is repeated
#

use_hook(<<'SCRIPT', hook_retry_interval => '20ms');
echo "$PG_LEADER_SEQUENCE $PG_LEADER_ATTEMPT $PG_LEADER_LEADER_ID" >>@directory@/attempts
[ $PG_LEADER_LEADER_ID = -1 ] || [ $PG_LEADER_ATTEMPT -ge 3 ]
SCRIPT
$term = $cluster->step_down;
wait_for_end($term, qr/succeeded after /);
my @attempts = map { [ split / / ] } lines_in('attempts');
my @last     = @attempts[ -3 .. -1 ];
is(join(' ', map { $_->[1] } @last),
	'1 2 3', 'repeated: until it succeeds, attempts are counted');
is($last[0][0], $last[2][0], 'repeated: the change is the same');
eventually { is(counters()->{hook_retries}, 2, 'repeated: this is counted') };
$cluster->log_ok(
	0,
	qr/DETAIL:  It will be retried in 20 ms unless the leader changes first\./,
	'repeated: the log announces it',
	$from);

use_hook(<<'SCRIPT');
echo "$PG_LEADER_TERM $PG_LEADER_ATTEMPT $PG_LEADER_LEADER_ID" >>@directory@/stubborn
[ $PG_LEADER_LEADER_ID = -1 ]
SCRIPT
my $first_term = $cluster->step_down;
$cluster->wait_for(
	sub {
		grep { /^$first_term [5-9] 0$/ } lines_in('stubborn');
	},
	'many attempts');
$term = $cluster->step_down;
$cluster->wait_for(
	sub {
		grep { /^$term 5 0$/ } lines_in('stubborn');
	},
	'attempts for a newer change');
my @stubborn = map { [ split / / ] } lines_in('stubborn');
my ($begin) =
  grep { $stubborn[$_][0] == $term && $stubborn[$_][2] == 0 } 0 .. $#stubborn;
is($stubborn[$begin][1], 1, 'a newer change begins with its first attempt');
is( scalar(
		grep { $_->[0] == $first_term && $_->[2] == 0 }
		  @stubborn[ $begin .. $#stubborn ]),
	0,
	'and nothing is repeated for the change before');

# Another command ends the repetitions, and waits for the next change.  Within a
# second there would be many.
use_hook("echo never >>\@directory\@/never\n");
$cluster->wait_for(sub { !$hook->children($hook->runner(0)) },
	'the last repetition to end');
my $ended = counters()->{hook_runs};
(undef, my $same_term) = $cluster->wait_for_leader;
my $since = $cluster->value(0, 'SELECT now()');
$cluster->wait_for_sql(0, "SELECT now() - '$since' > '1 s'");
ok_now(
	counters()->{hook_runs} == $ended
	  || ($cluster->wait_for_leader)[1] != $same_term,
	'another command: the former one is not repeated, nor does it run yet');
use_hook("echo \$PG_LEADER_TERM >>\@directory\@/replaced\n",
	hook_retry_interval => 0);
my $count = lines_in('stubborn');
$term = $cluster->step_down;
wait_for_end($term, qr/succeeded/);
my @replaced = lines_in('replaced');
is($replaced[-1], $term,
	'replaced: the new command ran with the next change');
cmp_ok(scalar(lines_in('stubborn')),
	'<=', $count + 1, 'replaced: the former one is not repeated for ever');
my $settled = lines_in('stubborn');

#
# It succeeds, and is repeated: in silence, as long as nothing is new
#

use_hook(<<'SCRIPT', hook_repeat_interval => '20ms');
[ $PG_LEADER_LEADER_ID != -1 ] || exit 0
echo "$PG_LEADER_TERM $PG_LEADER_ATTEMPT" >>@directory@/repeated
[ ! -e @directory@/removed ] || echo "put back"
[ ! -e @directory@/broken ] || exit 4
echo "all is well"
SCRIPT

sub wait_for_repetitions
{
	my ($what) = @_;
	my $before = lines_in('repeated');

	# One that runs may have begun before.
	$cluster->wait_for(sub { lines_in('repeated') >= $before + 5 }, $what);
	return;
}

$term = $cluster->step_down;
wait_for_end($term, qr/succeeded after /);
wait_for_repetitions('a command that succeeds to be repeated');
$before = counters();
my $quiet_from = $cluster->log_size(0);
wait_for_repetitions('it to be repeated again');
is((lines_in('repeated'))[-1] =~ /^$term (\d+)$/ && $1 > 1,
	1, 'repeated after a success: attempts are counted');
unlike_now($cluster->log_of(0, $quiet_from),
	qr/hook/, 'repeated after a success: the log says nothing');
$after = counters();
is( "@$after{qw(hook_runs hook_retries hook_time hook_last_sequence)}",
	"@$before{qw(hook_runs hook_retries hook_time hook_last_sequence)}",
	'repeated after a success: it is not counted');

append_to_file($hook->path('removed'), '');
wait_for_repetitions('a command that says something else to be repeated');
eventually
{
	is($cluster->count_in_log(0, qr/put back/, $from),
		1, 'repeated after a success: what is new is logged, once');
};

append_to_file($hook->path('broken'), '');
wait_for_end($term, qr/failed with status 4 /);
$cluster->wait_for(
	sub { counters()->{hook_retries} > $after->{hook_retries} },
	'a repetition that has failed to be repeated');
pass('repeated after a success: a failure is logged and counted');
unlink $hook->path('broken');
$cluster->wait_for(
	sub {
		$cluster->count_in_log(0, qr/\(leader 0, term $term\) succeeded/,
			$from) == 2;
	},
	'the repetition to succeed again');

# The next hook runner goes on with it.
my $predecessor = $hook->runner(0);
kill 'TERM', $predecessor;
$cluster->wait_for(sub { ($hook->runner(0) // $predecessor) != $predecessor },
	'another hook runner');
wait_for_repetitions('the next hook runner to repeat the command');
pass('repeated after a success: by the next hook runner, too');

# A new command does not have to wait for the next change.
use_hook("echo \$PG_LEADER_TERM >>\@directory\@/at_once\n");
$cluster->wait_for(
	sub { ((lines_in('at_once'))[-1] // 0) == $term },
	'a new command to run in place of the former one');
pass('repeated after a success: a new command takes its turn');

# An interval counts for what has ended already.
use_hook("echo \$PG_LEADER_TERM >>\@directory\@/rarely\nexit 1\n",
	hook_repeat_interval => 0);
$term = $cluster->step_down;
wait_for_end($term, qr/failed with status 1 /);
my $tries = lines_in('rarely');
$hook->change(0, hook_retry_interval => '20ms');
$cluster->wait_for(sub { lines_in('rarely') > $tries + 1 },
	'an interval that was set after the failure to count');
pass('a retry interval that is set after the failure counts');

#
# It fails, and for a while no process can be started to repeat it
#

use_hook(<<'SCRIPT', hook_retry_interval => '20ms');
[ $PG_LEADER_LEADER_ID = -1 ] || [ -e @directory@/mended ]
SCRIPT
$term = $cluster->step_down;
wait_for_end($term, qr/failed/);
my @limit = ('prlimit', '--pid', $hook->runner(0));
my ($usual) = run_command([ @limit, qw(--nproc --noheadings --output SOFT) ]);
system_or_bail(@limit, '--nproc=0:');
$cluster->wait_for_log(0,
	qr/could not start pg_leader hook \d+ \(leader 0, term $term\)/, $from);
append_to_file($hook->path('mended'), '');
system_or_bail(@limit, "--nproc=$usual:");
wait_for_end($term, qr/succeeded/);
pass('no process for a repetition: it is tried again');

#
# It hangs
#

$before = counters();
use_hook(<<'SCRIPT', hook_timeout => 0, hook_retry_interval => 0);
[ $PG_LEADER_LEADER_ID != -1 ] || exit 0
trap 'echo $PG_LEADER_TERM >>@directory@/polite; exit 5' TERM
tail -f /dev/null & echo $! >>@directory@/hanging
wait
SCRIPT
$term = $cluster->step_down;

# The limit also applies to a command that already runs.  It is set once the command is ready for its signal.
$hook->wait_for_living('hanging', 1);
$hook->change(0, hook_timeout => '500ms');
wait_for_end($term,
	qr/took too long and was ended with status (143|5) after /);
is((lines_in('polite'))[-1], $term, 'a hang: it is told to end, politely');
$hook->wait_for_living('hanging', 0);
$after = counters();
cmp_ok(
	$after->{hook_timeouts},
	'>',
	$before->{hook_timeouts},
	'a hang: it is counted');
cmp_ok(
	$after->{hook_failures},
	'>',
	$before->{hook_failures},
	'a hang: and is a failure');
is(scalar(lines_in('stubborn')), $settled, 'replaced: nor later');

# Deaf to that, with children that are so too, one in a session of its own.
use_hook(<<'SCRIPT', hook_timeout => 0);
[ $PG_LEADER_LEADER_ID != -1 ] || exit 0
trap '' TERM HUP INT
tail -f /dev/null & echo $! >>@directory@/deaf
setsid sh -c 'echo $$ >>@directory@/deaf; exec tail -f /dev/null' &
(setsid sh -c 'echo $$ >>@directory@/deaf; exec tail -f /dev/null' &)
while :; do tail -f /dev/null; done
SCRIPT
$term = $cluster->step_down;
$hook->wait_for_living('deaf', 3);
$hook->change(0, hook_timeout => '500ms');
wait_for_end($term,
	qr/took too long and was ended with status (143|137) after /);
is(scalar($hook->living('deaf')),
	0, 'deaf: it is killed, with all its descendants');

#
# Its runner ends: it is told to end as well, and begins again
#

use_hook(<<'SCRIPT', hook_timeout => 0);
[ $PG_LEADER_LEADER_ID != -1 ] || exit 0
trap 'echo $PG_LEADER_TERM >>@directory@/told; exit' TERM
[ ! -e @directory@/told ] || exit 0
echo begun >>@directory@/waiting
tail -f /dev/null &
wait
SCRIPT
$term = $cluster->step_down;
$cluster->wait_for(sub { lines_in('waiting') }, 'a hook to wait');
kill 'TERM', $hook->runner(0);
wait_for_end($term, qr/succeeded after /);
is(join(' ', lines_in('told')), $term,
	'its runner ends: it is told politely');
$cluster->log_ok(
	0,
	qr/LOG:  pg_leader hook \d+ was ended because the hook runner is stopping$/m,
	'its runner ends: the log says so',
	$from);

#
# It ends and leaves processes behind
#

use_hook(<<'SCRIPT', hook_timeout => 0);
tail -f /dev/null & echo $! >>@directory@/left
setsid sh -c 'echo $$ >>@directory@/left; exec tail -f /dev/null' &
while [ $(wc -l <@directory@/left) -lt 2 ]; do :; done
SCRIPT
$term = $cluster->step_down;
wait_for_end($term, qr/succeeded after /);
cmp_ok(scalar(lines_in('left')), '>=', 2, 'left behind: there were some');
is(scalar($hook->living('left')), 0, 'left behind: they are ended, too');

#
# It says something
#

use_hook(<<'SCRIPT');
echo "term $PG_LEADER_TERM"
printf 'one\ntwo\ttabs\001\033[31m\200\303\274\n' >&2
printf 'no newline'
SCRIPT
$term = $cluster->step_down;
wait_for_end($term, qr/succeeded after /);
foreach
  my $line ("term $term", 'one', "two\ttabs??[31m?\303\274", 'no newline')
{
	$cluster->log_ok(
		0,
		qr/LOG:  pg_leader hook \d+: \Q$line\E$/m,
		"it says: $line", $from);
}

# Megabytes, in long lines and in many short ones
use_hook(<<'SCRIPT');
[ $PG_LEADER_LEADER_ID != -1 ] || exit 0
head -c 3000000 /dev/zero | tr '\0' x
yes | head -n 1000000
echo the end
SCRIPT
$term = $cluster->step_down;
wait_for_end($term, qr/succeeded after /);
my @lines =
  $cluster->log_of(0, $from) =~ /LOG:  pg_leader hook \d+: ([xy].*)$/mg;
cmp_ok(scalar(@lines), '>',  10,  'megabytes: some are logged');
cmp_ok(scalar(@lines), '<=', 500, 'megabytes: but few lines');
is(scalar(grep { length > 1024 } @lines), 0, 'megabytes: none is long');
cmp_ok(length(join '', @lines), '<=', 65536, 'megabytes: little in all');
my ($more) = $cluster->log_of(0, $from) =~
  /LOG:  pg_leader hook \d+ wrote (\d+) more bytes$/m;
cmp_ok($more, '>', 3_900_000, 'megabytes: how much was left out');
(undef, my $now) = $cluster->wait_for_leader;
is($now, $term, 'megabytes: the leader does not notice');

#
# It is changed while it runs
#

mkfifo($hook->path('release'), 0600) or die "could not make a pipe: $!";
use_hook(<<'SCRIPT');
[ $PG_LEADER_LEADER_ID != -1 ] || exit 0
echo "$PG_LEADER_SEQUENCE" >>@directory@/sequence
echo "begin $PG_LEADER_TERM" >>@directory@/first
read -r released <@directory@/release
echo "end $PG_LEADER_TERM" >>@directory@/first
SCRIPT
$first_term = $cluster->step_down;
$cluster->wait_for(
	sub {
		grep { $_ eq "begin $first_term" } lines_in('first');
	},
	'the first command to begin');
my $second = $hook->write_script('second',
	"echo \$PG_LEADER_TERM >>\@directory\@/second\n");
$hook->change(0, on_leader_change => $second);

# Coalescing, too: while it waits, the leader changes five times.
$before = counters();
$cluster->step_down foreach 1 .. 4;
$term = $cluster->step_down;
append_to_file($hook->path('release'), "now\n");
wait_for_end($term, qr/succeeded/);
is( join(' ', lines_in('first')),
	"begin $first_term end $first_term",
	'changed while it runs: it goes on to its end, and is the last');
is(join(' ', lines_in('second')),
	$term, 'while it runs, a newer change coalesces into the newest');
$after = counters();
is($after->{hook_runs} - $before->{hook_runs}, 1, 'one run');
my ($first_sequence) = lines_in('sequence');
my $skipped = $after->{hook_skipped} - $before->{hook_skipped};
cmp_ok($skipped, '>=', 9,
	'what was skipped is counted: five times lost, four times found');
is( $skipped,
	$after->{hook_last_sequence} - $first_sequence - 1,
	'and sequence numbers show it');

$hook->change(0, on_leader_change => $hook->command(0));
$term = $cluster->step_down;
my $run = $hook->wait_for_told(0, 0, $term);
cmp_ok(
	$run->{sequence}, '>=',
	$after->{hook_last_sequence} + 2,
	'sequence numbers count what is lost and what is found');
$hook->sane('runs are in order', 0);

#
# It is taken away
#

$hook->change(0, on_leader_change => '');
$before = counters();
$cluster->step_down;

# Once a reload is in force, the hook runner has seen that change, and is idle.
$cluster->reload(0);
$hook->change(0, on_leader_change => $hook->command(0));
$term = $cluster->step_down;
$hook->wait_for_told(0, 0, $term);
my @runs = $hook->runs(0);
is(scalar(grep { $_->{term} == $term - 1 && $_->{leader_id} == 0 } @runs),
	0, 'without a command nothing runs');
is_now(
	counters()->{hook_skipped},
	$before->{hook_skipped},
	'and nothing is skipped');

$cluster->stop_all;
done_testing();
