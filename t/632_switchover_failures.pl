# "pg_leaderctl switchover" when it is refused, fails or is interrupted, with and without PgBouncer.
#
# If this broke, a switchover that fails or is interrupted would leave PgBouncer
# paused or pointing at a standby, or would be reported as something that it was not.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use JSON::PP;
use PgLeader::Build;
use PgLeader::Cluster;
use PgLeader::Container;
use PgLeader::Ctl;
use PgLeader::Limits;
use PgLeader::Names;
use PgLeader::Pooler;
use PgLeader::Process;
use POSIX ();
use PostgreSQL::Test::Utils;
use Test::More;

#
# Wrong usage
#

my @pooler = ('--pgbouncer=host=/nowhere', '--pgbouncer-file=f');
foreach my $wrong (
	[ qr/invalid node ID "t o"/,     't o' ],
	[ qr/needs --pgbouncer-file or/, $pooler[0] ],
	[ qr/must follow a --pgbouncer/, $pooler[1] ],
	[ qr/must follow a --pgbouncer/, @pooler,    '--pgbouncer-command=c' ],
	[ qr/must not be empty/,         $pooler[0], '--pgbouncer-command=' ],
	[ qr/--pause-timeout needs/,     '--pause-timeout=1' ],
	[ qr/"0" for option --pause-timeout/, @pooler, '--pause-timeout=0' ],
	[ qr/must name one host/,  '--pgbouncer=port=6432' ],
	[ qr/must name one host/,  '--pgbouncer=host=/a,/b' ],
	[ qr/use a password file/, '--pgbouncer=host=/a password=hush' ],
	[ qr/It must be a connection string/, '--pgbouncer=postgres://u:hush@[' ])
{
	my ($message, @arguments) = @$wrong;
	my ($status, $out, $err) =
	  ctl('switchover', '-h', '/nowhere', @arguments);
	ok($status == 3 && $out eq '' && $err =~ $message && $err !~ /hush/,
		"refused: @arguments");
}

if (!PgLeader::Pooler::program())
{
  SKIP: { skip 'pgbouncer is not installed', 1; }
	done_testing();
	exit 0;
}

my $database = PgLeader::Cluster->new;
my $primary  = $database->start_database;
my ($first, $other) = my @poolers =
  map { PgLeader::Pooler->new($database, $primary) } 1, 2;
my @both = map { $_->options } @poolers;

# A request waits at a lock that the test may hold, and may be made to go wrong.
$database->ask_primary(<<'END');
ALTER FUNCTION pg_leader_transfer(integer) RENAME TO real_transfer;
CREATE FUNCTION pg_leader_transfer(node integer) RETURNS integer LANGUAGE sql AS $$
	SELECT pg_advisory_xact_lock(1);
	SELECT public.real_transfer(coalesce(current_setting('test.node', true)::integer, node))
$$
END

my $all     = $database->connstr($database->ids);
my @patient = ($PgLeader::Limits::pause_option, @both);

sub standbys
{
	$primary = $database->wait_until_healthy;
	return grep { $_ != $primary } $database->ids;
}

sub state_now
{
	return join "\n", $database->value($primary, 'SELECT pg_leader_term()'),
	  map { ($_->is_paused, $_->target, slurp_file($_->file)) } @poolers;
}

sub is_refused
{
	my ($about, $message, @arguments) = @_;
	my $before = state_now();
	my ($status, $out, $err) = ctl('switchover', @arguments);

	like("$status $out$err", qr/\A1 pg_leaderctl: .*$message/s, $about);
	is(state_now(), $before, '... and nothing has changed');
	return;
}

sub poolers_serve
{
	my ($id, $about) = @_;

	is(join(' ', map { ($_->is_paused, $_->target) } @poolers),
		"0 $id 0 $id", "$about: both poolers run, and point at node $id");
	return;
}

sub replace_file
{
	my ($path, $text) = @_;

	open my $file, '>', $path or die "could not write \"$path\": $!";
	print $file $text;
	close $file or die "could not write \"$path\": $!";
	return;
}

# Runs it in a process group of its own.  finish() waits for its worker too, which
# has the same pipes.
sub start_ctl
{
	my @arguments = @_;
	my $ctl       = { out => '', err => '' };

	$ctl->{run} =
	  IPC::Run::start([ 'pg_leaderctl', 'switchover', @arguments ],
		'<', \undef, '>', \$ctl->{out}, '2>', \$ctl->{err},
		init => sub { setpgrp });
	$ctl->{pid} = $ctl->{run}{KIDS}[0]{PID};
	return $ctl;
}

sub kill_worker
{
	my ($ctl) = @_;
	my %children = PgLeader::Process::children($ctl->{pid});

	kill 'KILL', keys %children or die "could not kill the worker: $!";
	return;
}

sub finish_ctl
{
	my ($ctl) = @_;

	$ctl->{run}->finish;
	note $ctl->{out}, $ctl->{err};
	return ($ctl->{run}->full_result(0) >> 8)
	  . unnamed(" $ctl->{out}$ctl->{err}");
}

# Returns when its request waits at the lock, and the process that runs it.
sub start_request
{
	my @arguments = @_;

	$database->ask($primary, 'SELECT pg_advisory_lock(1)');
	my $ctl = start_ctl(@arguments);
	return $ctl, $database->wait_for(
		sub {
			$database->value($primary,
				q{SELECT max(pid) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted}
			);
		},
		'the request');
}

# The answer may be lost: the switchover ends this session.
sub release_request
{
	$database->session($primary)->query('SELECT pg_advisory_unlock(1)');
	return;
}

#
# Refusals before anything is paused
#

my ($next, $third) = standbys();
is_refused('a refusal of the server', qr/there is no node 9/, 9, $all, @both);

# For a role outside pg_monitor, the command cannot add the missing servers.
$database->ask_primary(
	'CREATE ROLE plain LOGIN; GRANT EXECUTE ON FUNCTION pg_leader_prepare_switchover TO plain'
);
$database->wait_for_sql($next, q{SELECT to_regrole('plain') IS NOT NULL});
is_refused(
	'a successor that is not named',
	qr/node $next is not among the servers/,
	$next, $database->connstr($primary) . ' user=plain');
is_refused(
	'a primary that is not named',
	qr/accepts writes\n.*hint: Name the servers of all nodes/,
	$database->connstr($next) . ' user=plain');

my $file    = $other->file;
my $entries = slurp_file($file);
my $console = '--pgbouncer=' . $other->address;
my @first   = ($all,   $first->options);
my @admin   = (@first, "$console user=postgres");

is_refused(
	'a pooler that is down',
	qr/could not use PgBouncer \/nowhere/,
	@first, @pooler);
is_refused(
	'a user who may only look',
	qr/admin_users/, @first, "$console user=watcher",
	"--pgbouncer-file=$file");
is_refused(
	'the wrong file',
	qr/line 1 of file .* does not begin/,
	@admin, '--pgbouncer-file=' . $other->directory . '/pgbouncer.ini');
is_refused(
	'a file that it does not include',
	qr/has no effect/,
	@admin, '--pgbouncer-file=' . $first->file);
is_refused(
	'a command that fails',
	qr/failed with status 7/,
	@admin, '--pgbouncer-command=exit 7');

SKIP:
{
	my $missing = PgLeader::Container::missing();
	skip $missing, 1 if defined $missing;

	local @PgLeader::Ctl::launcher = PgLeader::Container::watcher();
	like(
		join(
			' ',
			ctl(qw(switchover -t 10),
				@admin, '--pgbouncer-command=sleep infinity; :')),
		qr/nothing left.*did not end in time/s,
		'a command that hangs is killed and reaped, with its children');
}

chmod 0555, $other->directory or die "could not protect the directory: $!";
is_refused(
	'a file that cannot be replaced',
	qr/could not create a file/,
	$all, @both);
chmod 0700, $other->directory or die "could not restore the directory: $!";

replace_file($file, $entries =~ s/port=\d+/port=1/gr);
is_refused(
	'the file of another cluster',
	qr/points at 127\.0\.0\.1:1, but.*hint: .* current primary as NODE/s,
	$all, @both);
replace_file($file, $entries);

$other->console('PAUSE');
is_refused(
	'a pause of somebody else',
	qr/Somebody else has paused it/,
	$all, @both);
$other->console('RESUME');
is((ctl('switchover', '--dry-run', $all, @both))[0], 0, 'a dry run');
unlike($first->logged, qr/PAUSE command/, 'so far nothing was paused');

#
# The pause does not complete
#

{
	# See late_pause.c.
	local @PgLeader::Ctl::launcher =
	  ('env', 'LD_PRELOAD=' . PgLeader::Build::module('late_pause'));
	is_refused(
		'RESUME overtakes PAUSE',
		qr/PAUSE was interrupted/,
		$all, $PgLeader::Limits::pause_option,
		$first->options);
}

my $long = '';
my $in   = "BEGIN; SELECT 'has' || ' begun';\n";
my $client =
  IPC::Run::start([ 'psql', '-XAt', '-d', $other->address . ' dbname=app' ],
	'<', \$in, '>', \$long, '2>&1');
$client->pump until $long =~ /has begun/;

is_refused(
	'a long transaction',
	qr/PAUSE did not complete within 0\.2 s/,
	$all, @both, '--pause-timeout=0.2');

foreach my $signal (qw(INT TERM HUP KILL worker))
{
	local $SIG{HUP} = 'DEFAULT';    # even if the test runs under nohup
	my $before = state_now();
	my $ctl    = start_ctl($all, @patient);

	$database->wait_for(sub { $other->is_paused }, 'the pause');
	if ($signal eq 'worker')
	{
		kill_worker($ctl);
		like(finish_ctl($ctl), qr/\A2 .*has died/, 'the worker is killed');
	}
	else
	{
		kill $signal, -$ctl->{pid};
		like(finish_ctl($ctl), qr/interrupted/,
			"SIG$signal during the pause");
	}
	is(state_now(), $before, '... and nothing has changed');
}

# Its output goes to a pipe that nobody reads.
my $unchanged = state_now();
IPC::Run::run(
	[
		'pg_leaderctl', 'switchover',
		'--json',       $all,
		@both,          '--pause-timeout=0.2'
	],
	init => sub {
		pipe my $reader, my $writer or die "could not make a pipe: $!";
		close $reader;
		POSIX::dup2(fileno $writer, $_) foreach 1, 2;
	});
is($?,          2 << 8,     'a closed output');
is(state_now(), $unchanged, '... and nothing has changed');

$in = "COMMIT;\n\\q\n";
$client->finish;
like($long, qr/COMMIT\n\z/, 'the transaction was not harmed');

#
# The request fails
#

is_refused(
	'a refusal while the poolers are paused',
	qr/there is no node 9.*node $primary is still the primary/s,
	"$all options='-c test.node=9'",
	@patient);

my ($ctl, $backend) = start_request('--json', $next, $all, @patient);
$database->ask($primary, "SELECT pg_terminate_backend($backend)");
like(
	finish_ctl($ctl),
	qr/\A1 \{"done":false,"former_primary":$primary,"successor":$next,"primary":$primary,/,
	'a lost request: the primary is the same');
release_request();
poolers_serve($primary, 'a lost request');

# The lock is still held, so only a cancel request can have ended the wait.
sub is_withdrawn
{
	my ($about, $run, $message) = @_;

	like(finish_ctl($run), $message, $about);
	is( $database->value(
			$primary,
			q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted}
		),
		0,
		'... and the server has ended the call');
	release_request();
	is(state_now(), $unchanged, '... and nothing has changed');
	return;
}

$unchanged = state_now();
foreach my $case ([ 'INT', 'alone' ], [ 'TERM', 'with poolers', @patient ])
{
	my ($signal, $how, @options) = @$case;

	($ctl) = start_request($next, $all, @options);
	kill $signal, -$ctl->{pid};
	is_withdrawn("SIG$signal during the request, $how",
		$ctl,
		qr/\A1 .*interrupted: .* withdrawn, and node $primary is still the/);
}

# The time is up during the server's check, which waits at the lock too.
$database->ask_primary(<<'END');
ALTER FUNCTION pg_leader_prepare_switchover RENAME TO real_prepare;
CREATE FUNCTION pg_leader_prepare_switchover(node integer, check_only boolean)
RETURNS integer LANGUAGE sql AS 'SELECT pg_advisory_xact_lock(1); SELECT node'
END
$database->ask($primary, 'SELECT pg_advisory_lock(1)');
is_withdrawn(
	'the time limit',
	start_ctl($next, $all, '--timeout=0.2'),
	qr/\A1 .*timed out before the switchover began/s);
$database->ask_primary(<<'END');
DROP FUNCTION pg_leader_prepare_switchover;
ALTER FUNCTION real_prepare RENAME TO pg_leader_prepare_switchover
END

#
# The primary changes
#

chmod 0640, $file or die "could not change the mode: $!";
($ctl) = start_request($next, $all, @patient);
my %worker = PgLeader::Process::children($ctl->{pid});
kill 'STOP', keys %worker;
release_request();
$database->wait_for(sub { $database->takes_writes($next) }, 'the successor');
kill 'KILL', -$ctl->{pid};
kill 'TERM', keys %worker;    # as the parent's death does, but without delay
kill 'CONT', keys %worker;
like(finish_ctl($ctl), qr/too late to withdraw/, 'a signal comes too late');
poolers_serve($next, 'SIGKILL after the hand-over');
is( slurp_file($file) =~ s/\A; leader of term \d+, .*\n//r,
	$entries =~ s/port=\d+/'port=' . $database->node($next)->port/ger,
	'... only the target of each entry has changed');
is((stat $file)[2] & oct 777, oct 640, '... and not the mode of the file');

# The hook comes late, with the leader of the first term.
{
	my $before = slurp_file($file);
	local @ENV{ map { "PG_LEADER_$_" }
		  qw(TERM LEADER_ID LEADER_HOST LEADER_PORT) } =
	  (1, $primary, '127.0.0.1', 1);
	my @hook = (
		"$FindBin::RealBin/../script/hooks/proxy_target.sh",
		'pgbouncer', $file, 'true');

	utime undef, undef, $file;
	run_log(\@hook);
	is(slurp_file($file), $before, 'a late hook does not undo that');
	utime 0, 0, $file;
	run_log(\@hook);
	like(
		slurp_file($file),
		qr/^app = host=127\.0\.0\.1 port=1 dbname=/m,
		'... but an old file may be that of a former cluster');
	is((stat $file)[2] & oct 777, oct 640, '... whose mode stays');
	replace_file($file, $before);
}

# The server goes on with the request of a client that has died, for a long time.
($next) = standbys();
($ctl)  = start_request($next, "$all application_name=orphan", @patient);
kill_worker($ctl);
$database->wait_for(
	sub {
		!$first->is_paused || $database->value(
			$primary,
			q{SELECT count(*) FROM pg_stat_activity WHERE application_name = 'orphan'
			  AND query_start > backend_start + interval '1.2 s'});
	},
	'the original process to take over');
release_request();
like(
	finish_ctl($ctl),
	qr/\A2 .*has died/,
	'the worker is killed during the request');
poolers_serve($database->wait_for_primary,
	'... which is followed to its end');

# The second pooler's command succeeds, and does nothing.
($next, $third) = standbys();
my $former = $primary;
my ($status, $out, $err) = ctl(
	'switchover',                         $next,
	"$all options='-c test.node=$third'", $PgLeader::Limits::pause_option,
	$first->options,                      "$console user=postgres",
	'--pgbouncer-command=true');
like(
	"$status $out",
	qr/\A1 node $third is the primary; writes stopped/,
	'another node is elected');
like(
	$err,
	qr/node $third became the primary, not node $next/,
	'... as is told');
like(
	$err,
	qr/could not repoint PgBouncer .*: database "[^"]+" points at /,
	'a pooler has not followed');
is( join(' ', map { ($_->is_paused, $_->target) } @poolers),
	"0 $third 0 $former",
	'... the other one has, and both run');

$database->wait_until_healthy;
my @repoint = ('switchover', $third, $database->patient_connection, @both);
like((ctl(@repoint, qw(--dry-run --json)))[1],
	qr/"changed":true/, 'to repoint a pooler would be a change');
($status, $out) = ctl(@repoint);
is( "$status $out",
	"0 node $third is already the primary; PgBouncer was pointed at it\n",
	'no switchover');
poolers_serve($third, 'no switchover');
like((ctl(@repoint, '--json'))[1],
	qr/"changed":false/, '... and then nothing is left to change');

# The primary never answers, and a pooler dies.
($next) = standbys();
($ctl)  = start_request('--json', $next, $all, @patient);
$other->stop;
$database->power_off($primary);
my $said   = finish_ctl($ctl);
my $result = decode_json($ctl->{out});
like(
	$said,
	qr/\A1 .*could not repoint PgBouncer/s,
	'primary and pooler crash');
ok($database->takes_writes($result->{primary}),
	'... it tells who is elected');
is( $first->is_paused . ' ' . $first->target,
	"0 $result->{primary}",
	'... and the other pooler points there');

$first->stop;
$database->stop_all('immediate');
done_testing();
