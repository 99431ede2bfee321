# "restart" goes on if another client restarts a node between its steps, but not if a node is lost.
#
# If this broke, a playbook that runs the command on all hosts would fail now and then.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IO::Socket::INET;
use PgLeader::Cluster;
use PgLeader::Playbook;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster  = PgLeader::Cluster->new;
my $primary  = $cluster->start_database;
my $folder   = PostgreSQL::Test::Utils::tempdir();
my $patience = "--timeout=$PostgreSQL::Test::Utils::timeout_default";

# While a file of the name STEP_NODE exists, stand-ins hold the command in that step.  Each look at it is logged.
$cluster->ask(
	$primary, qq{
	CREATE FUNCTION public.is_held(step text) RETURNS boolean LANGUAGE plpgsql SECURITY DEFINER AS \$\$
	BEGIN
		RAISE LOG 'at step %', step;
		RETURN (pg_stat_file('$folder/' || step || '_' || current_setting('pg_leader.node_id'), true)).size = 0;
	END \$\$});

sub replace
{
	my ($name, $body) = @_;

	$cluster->ask(
		$primary,
		$cluster->value(
			$primary, qq{
		SELECT format('%s; CREATE OR REPLACE FUNCTION %s(%s) RETURNS %s LANGUAGE plpgsql SECURITY DEFINER AS %L',
			regexp_replace(pg_get_functiondef(oid), 'pg_leader_', 'real_'), oid::regproc,
			pg_get_function_arguments(oid), pg_get_function_result(oid), \$\$BEGIN $body END\$\$)
		FROM pg_proc WHERE proname = 'pg_leader_$name'}));
	$cluster->wait_for_sql($_, "SELECT to_regproc('real_$name') IS NOT NULL")
	  foreach $cluster->ids;
	return;
}

replace(
	'restart', q{
	WHILE $1 AND public.is_held('test') LOOP PERFORM pg_sleep(0.1); END LOOP;
	PERFORM public.real_restart($1);});
replace(
	'fetch_config', q{
	SELECT * INTO $1, $2, $3, $4, $5, $6, $7 FROM public.real_fetch_config();
	IF public.is_held('survey') THEN node_version := -1; END IF;});

sub count_looks
{
	my ($step, $id) = @_;

	return $cluster->count_in_log($id, qr/LOG: +at step $step/);
}

# Starts the command, and returns when it is held in a step at a node.
sub start_held
{
	my ($step, $id, @arguments) = @_;

	$cluster->wait_until_healthy;
	append_to_file("$folder/${step}_$id", '');

	my $looks = count_looks($step, $id);
	my $play =
	  PgLeader::Playbook->start($cluster, [0], 'restart', @arguments);

	$cluster->wait_for(sub { count_looks($step, $id) >= $looks + 2 },
		'the command to be held');
	return $play;
}

sub release { return unlink glob "'$folder'/*" }

# Lets the command go on while a node is down for a restart.  The node returns when the command has asked another
# node so often that it must be waiting.
sub release_during_restart
{
	my ($play, $id, $other) = @_;

	$cluster->ask($id, 'SELECT pg_leader_prepare_restart()');
	$cluster->stop('fast', $id);
	release();

	my $looks = count_looks('survey', $other);

	$cluster->wait_for(
		sub {
			$play->has_ended || count_looks('survey', $other) >= $looks + 6;
		},
		'the command to wait');
	$cluster->start($id);
	return;
}

sub restart_by_sql
{
	my ($id) = @_;
	my $starts = $cluster->starts($id);

	$cluster->session($id)->query('SELECT pg_leader_restart()');
	$cluster->wait_for_restart($id, $starts);
	return;
}

sub fails_ok
{
	my ($play, $status, $pattern, $name) = @_;

	release();
	is($play->finish->statuses, $status, $name);
	like($play->output, $pattern, '... which says why');
	return;
}

sub succeeds_ok
{
	my ($play, $name) = @_;

	release();
	is($play->finish->statuses, '0', $name);
	like(
		$play->output,
		qr/has restarted meanwhile/,
		'... and the node is not restarted again');
	return;
}

my ($first, $last) = $cluster->others($primary);

# --- A node goes down while the command waits for the configuration

my $play = start_held('survey', $last, '--dry-run', $patience);
release_during_restart($play, $first, $last);
succeeds_ok($play,
	'a node that restarts before the nodes are chosen is not left out');

# --- A node goes down after its test

$play = start_held('test', $last, '--dry-run', $patience);
release_during_restart($play, $first, $last);
succeeds_ok($play, 'a node that restarts before its turn is waited for');

$play = start_held('test', $last);
$cluster->stop('immediate', $first);
fails_ok(
	$play, 2,
	qr/waited \S+ s for \S+ to answer/,
	'a node that is lost before its turn ends the command');
$cluster->start($first);

# --- A node goes down in its test

$play = start_held('test', $last, '--timeout=15');
$cluster->stop('immediate', $last);
fails_ok(
	$play, 2,
	qr/waited \S+ s for \S+ to return/,
	'a node that is lost in its test ends the command');
$cluster->start($last);

# The grant of another node is no reason to go on without the test.
$cluster->wait_until_healthy;
$cluster->ask($first, 'SELECT pg_leader_prepare_restart()');
$cluster->wait_for_note($primary, qr/a restart is granted/);
$play = start_held('test', $last, $last, '--dry-run');
$cluster->wait_for_sql($last,
	q{SELECT bool_or(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE wait_event = 'PgSleep'}
);
$cluster->restart($first);
fails_ok(
	$play, 2,
	qr/administrator command/,
	'a test that is lost while another node restarts ends the command');

$play = start_held('test', $primary, $primary);
$cluster->hand_over($primary, $last);
succeeds_ok($play, 'the primary may be switched over in its test');
is($play->restarts, '1 0 0', '... and its successor stays');

$play = start_held('test', $first);
restart_by_sql($first);
succeeds_ok($play, 'a standby may be restarted in its test');
is($play->restarts, '1 1 1', '... and the others restart once');

# --- A node returns from the restart of another client with a defect

my $listener = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 1)
  or die "could not listen: $!";

($first) = $cluster->others($cluster->wait_for_primary);
$play = start_held('test', $first);
$cluster->node($first)
  ->append_conf('postgresql.auto.conf',
	"pg_leader.http_address = '127.0.0.1:" . $listener->sockport . "'");
restart_by_sql($first);
fails_ok(
	$play, 1,
	qr/has returned without its HTTP endpoint/,
	'a node that has lost its endpoint ends the command');
is($play->restarts =~ tr/1//, 1, '... before any other restarts');

done_testing();
