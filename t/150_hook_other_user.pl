# A hook whose process belongs to another user, and cannot be ended.
#
# If this broke, a hook that has become root by sudo, and so cannot be ended,
# would go on beside the next one: an older "ip address add" might come after a
# newer "delete".  Or nobody would find out why no hook runs any more.
#
# t/programs/other_user.c has the server find processes that it may not signal.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Cluster;
use PgLeader::Container;
use PgLeader::Hook;
use PostgreSQL::Test::Utils;
use Test::More;

my $library = PgLeader::Build::module('other_user');
my $cluster = PgLeader::Cluster->new(failover => 0, nodes => 1);
my $hook    = PgLeader::Hook->new($cluster);
chomp(my $sleep = `sh -c 'command -v sleep'`);
symlink $sleep, $hook->path('other_user') or die "could not link: $!";

# Once armed, it becomes another user, for ever.  The other runs take note of
# whether that one lives.
my $script = $hook->write_script('hook', <<'SCRIPT');
[ $PG_LEADER_LEADER_ID != -1 ] || exit 0
if [ -e @directory@/armed ]; then
	rm @directory@/armed
	@directory@/other_user 100000 &
	until grep -q other_user /proc/$!/comm; do :; done
	echo $! >@directory@/pid
	[ ! -e @directory@/patient ] || wait
else
	pid=$(cat @directory@/pid)
	[ -e /proc/$pid ] && living=yes || living=no
	echo "$PG_LEADER_TERM $living" >>@directory@/runs
fi
SCRIPT
$cluster->set(
	0,
	on_leader_change => $script,
	hook_timeout     => 0);

sub start
{
	local $ENV{LD_PRELOAD} = $library;
	$cluster->start(0);
	return;
}

# Returns the process's id.
sub wait_for_other_user
{
	$cluster->wait_for(
		sub {
			!-e $hook->path('armed')
			  && -s $hook->path('pid')
			  && slurp_file($hook->path('pid')) =~ /\n/;
		},
		'a process of another user');
	chomp(my $pid = slurp_file($hook->path('pid')));
	return $pid;
}

sub arm
{
	unlink $hook->path('pid');
	append_to_file($hook->path('armed'), '');
	return;
}

sub runs
{
	my @runs;
	@runs = split /\n/, slurp_file($hook->path('runs'))
	  if -e $hook->path('runs');
	return @runs;
}

# The process ends by itself, and the hook for the present leader runs.
sub is_waited_for
{
	my ($name, $pid) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $before = runs();

	ok(-e "/proc/$pid", "$name: it lives");
	kill 'KILL', $pid;
	$cluster->wait_for(
		sub {
			my (undef, $term) = $cluster->wait_for_leader;
			return ((runs())[-1] // '') =~ /^$term /;
		},
		"$name: the next hook");
	my @runs = runs();
	is(join(' ', grep { / yes$/ } @runs[ $before .. $#runs ]),
		'', "$name: the next hook has waited for its end");
	return;
}

# Nothing that has ended waits to be buried.
sub has_no_zombies
{
	my ($name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	$cluster->wait_for(
		sub {
			my %children = $hook->children($hook->runner(0));
			return !grep { $_ eq 'Z' } values %children;
		},
		"$name: the dead to be buried");
	pass("$name: no zombie is left");
	return;
}

#
# It takes too long
#

append_to_file($hook->path('patient'), '');
arm();
start();
my $pid = wait_for_other_user();

# The limit also applies to a command that already runs, and must not end this one any earlier.
$hook->change(0, hook_timeout => '500ms');
$cluster->step_down;
my $advice =
  qr/DETAIL:  It runs as another user, .*\n.*HINT:  .*sudo timeout/;
my $whose = qr/pg_leader hook \d+ \(leader 0, term \d+\) for .*/;
$cluster->wait_for_log(0,
	qr/WARNING:  could not end process $pid \("other_user"\) of $whose\n.*$advice/
);
pass('a time-out: the log says which process lives, and why');
unlike_now(
	$cluster->log_of(0),
	qr/was ended with status/,
	'a time-out: and not that it was ended');
is(scalar(runs()), 0, 'a time-out: the next hook waits');
unlink $hook->path('patient');
$hook->change(0, hook_timeout => 0);
is_waited_for('a time-out', $pid);
$cluster->log_ok(
	0,
	qr/pg_leader hook \d+ \(leader 0, term \d+\) took too long and has ended with status 143 after /,
	'a time-out: when it has ended, the log says so');
has_no_zombies('a time-out');

#
# The shell has ended, and the supervisor is killed: the hook runner takes its
# place
#

arm();
$cluster->step_down;
$pid = wait_for_other_user();
my $runner   = $hook->runner(0);
my %children = $hook->children($runner);
kill 'KILL', keys %children;
$cluster->wait_for(sub { exists { $hook->children($runner) }->{$pid} },
	'the hook runner to adopt the process');
$cluster->step_down;
is_waited_for('the supervisor is killed', $pid);
has_no_zombies('the supervisor is killed');

#
# The hook runner ends, then the server: the next ones wait, too
#

arm();
$cluster->step_down;
$pid    = wait_for_other_user();
$runner = $hook->runner(0);
my $from = $cluster->log_size(0);
kill 'TERM', $runner;
$cluster->wait_for_log(
	0,
	qr/LOG:  process $pid \("other_user"\) of pg_leader hook \d+ is still running while the hook runner stops\n/,
	$from);
$cluster->wait_for(sub { ($hook->runner(0) // $runner) != $runner },
	'another hook runner');
$cluster->wait_for_log(
	0,
	qr/WARNING:  could not end process $pid \("other_user"\) of a former pg_leader hook for /,
	$from);
pass('the hook runner ends: the next one finds what is left');
$cluster->step_down;
$cluster->stop('fast', 0);
start();
is_waited_for('the server restarts', $pid);
has_no_zombies('the server restarts');
$from = $cluster->log_size(0);

$cluster->stop_all;

#
# The postmaster is the first process of a container: it adopts the supervisor of
# a hook runner that has ended, and must not mind that one's end
#

SKIP:
{
	my $missing = PgLeader::Container::missing();
	skip $missing, 1 if defined $missing;

	my $container = PgLeader::Container->new($cluster, 0);
	arm();
	{
		local $ENV{LD_PRELOAD} = $library;
		$container->start;
	}
	$pid = $container->outside(wait_for_other_user());
	my $session = $cluster->value(0, 'SELECT pg_backend_pid()');
	my $count   = runs();
	kill 'TERM', $hook->runner(0);
	$cluster->wait_for_log(
		0,
		qr/"other_user"\) of pg_leader hook \d+ is still running while the hook runner stops\n/,
		$from);
	kill 'KILL', $pid;
	$cluster->wait_for(sub { runs() > $count }, 'the next hook to run');
	is($cluster->value(0, 'SELECT pg_backend_pid()'),
		$session, 'container: the server serves on');
	is($container->stop, 'shut down', 'container: a clean shutdown');
}

done_testing();
