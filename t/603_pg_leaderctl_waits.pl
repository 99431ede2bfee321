# The waits of pg_leaderctl: a command ends at --timeout, says what it waited for, and asks all hosts at once.
#
# If this broke, a playbook would give up on a cluster that is still starting, or would hang on one that is broken.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IO::Select;
use IO::Socket::INET;
use IPC::Run;
use PgLeader::Build;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

# The timeout is longer than the short default limits, and with the slack it is shorter than the long ones.  So a
# command that ignored the option would fail here.  test_wait.c has the exact times, on a simulated clock.
use constant { TIMEOUT => 21, SLACK => 8 };

my $database = PgLeader::Cluster->new;
my $primary  = $database->start_database;
my ($standby, $third) = $database->others($primary);
my $join_file = $database->node_directory($primary) . '/cluster.join';
my $folder    = PostgreSQL::Test::Utils::tempdir();

sub on_host { return '--pgdata=' . $database->node(shift)->data_dir }

sub begin
{
	my ($output, @arguments) = @_;

	return IPC::Run::start([ 'pg_leaderctl', @arguments ],
		'<', \undef, '>&', $output,
		IPC::Run::timeout($PostgreSQL::Test::Utils::timeout_default));
}

# Runs commands side by side.  Each row has a pattern for what the command is to wait for, and its arguments.
sub waits_ok
{
	my @rows    = @_;
	my @outputs = ('') x @rows;
	my @runs    = map {
		begin(
			\$outputs[$_],
			@{ $rows[$_] }[ 1 .. $#{ $rows[$_] } ],
			'--timeout=' . TIMEOUT)
	} 0 .. $#rows;

	foreach my $i (0 .. $#rows)
	{
		my ($awaited, $command) = @{ $rows[$i] };
		my $has_succeeded = $runs[$i]->finish;
		my ($seconds) = $outputs[$i] =~ /waited ([0-9.]+) s for $awaited\n/;

		ok( !$has_succeeded
			  && defined $seconds
			  && $seconds >= TIMEOUT
			  && $seconds < TIMEOUT + SLACK,
			"$command gives up on $awaited at --timeout"
		) or diag $outputs[$i];
	}
	return;
}

# Makes a function of the extension hang if the condition holds, and otherwise end with the given statement.
sub block
{
	my ($function, $condition, $ending) = @_;

	$database->ask(
		$primary,
		$database->value(
			$primary, qq{
		SELECT format('CREATE OR REPLACE FUNCTION %s(%s) RETURNS %s LANGUAGE plpgsql AS %L', oid::regproc,
			pg_get_function_arguments(oid), pg_get_function_result(oid),
			'BEGIN IF $condition THEN PERFORM pg_sleep(3600); END IF; $ending END')
		FROM pg_proc WHERE proname = '$function'}));
	return;
}

# A statement has at least the time that a server has for any answer, so that must not exceed the timeout.
my @patience = ('--node-timeout=' . TIMEOUT, on_host($primary));

# --- The server does not finish what it was asked to do

block("pg_leader_$_", 'true', '')
  foreach
  qw(add_node alter_node remove_node alter_cluster alter_config forget_state transfer);
block('pg_leader_prepare_switchover', '$2', 'RETURN $1;');
block(
	'pg_leader_restart',
	"NOT \$1 OR current_setting(\$\$pg_leader.node_id\$\$)::integer = $third",
	'');
$database->wait_for_sql($_,
	q{SELECT prosrc ~ 'pg_sleep' FROM pg_proc WHERE proname = 'pg_leader_restart'}
) foreach $standby, $third;

my $change = 'the leader to make the change';
waits_ok(
	map { [ @$_, @patience ] } (
		[ 'the end of the leadership',    qw(wait --for=no-leader) ],
		[ 'that node to lead',            'wait',  "--for=node=$standby" ],
		[ $change,                        'add',   '127.0.0.1:1' ],
		[ $change,                        'alter', $third, '--role=replica' ],
		[ $change,                        'remove',     $third ],
		[ $change,                        'min-copies', 2 ],
		[ $change,                        'pause' ],
		[ $change,                        'resume' ],
		[ 'the node to forget its state', qw(forget-state --yes) ],
		[ '\S+ to take the change',       qw(config set work_mem=5MB) ],
		[
			'the primary to check its successor', 'switchover',
			$standby,                             '--dry-run'
		],
		[ 'the successor to become the primary', 'switchover', $standby ],
		[ '\S+ to test its configuration', 'restart', $third, '--dry-run' ],
		[ 'the primary to grant the restart of \S+', 'restart', $standby ]));

# --- A node is down

$database->stop('fast', $third);
$database->wait_for_sql($primary,
	"SELECT NOT reachable FROM pg_leader_peers WHERE node_id = $third");
waits_ok(
	[ 'the primary to grant the stop', 'prepare-stop', on_host($standby) ],
	map { [ @$_, @patience ] } (
		[ 'the leader to hand over', 'transfer', $standby ],
		[
			'the cluster to be able to do without \S+', 'restart',
			$standby,                                   '--dry-run'
		],
		[
			'the nodes to be ready for the move',
			qw(switchover --zone=b --dry-run)
		]));

# --- There is no primary

$database->stop('immediate', $primary);
$database->wait_for_sql($standby, 'SELECT pg_leader_leader_id() IS NULL');

# The node that has made the cluster finds the others also while its own server is down.
like(
	(ctl('list', on_host($primary)))[1],
	qr/awaiting leader/,
	'a stopped node knows the servers of the others');

# As with libpq, neither a slow lookup nor a silent first address hides a server; see odd_name.c.
my $port = $database->node($standby)->port;
my $dead_end =
  IO::Socket::INET->new(LocalAddr => "127.0.0.2:$port", Listen => 5)
  or die "could not listen: $!";
my $searched;
my $search = do
{
	local $ENV{LD_PRELOAD} = PgLeader::Build::module('odd_name');
	begin(\$searched, qw(reinit --dry-run --timeout=0 --host=odd.test),
		"--port=$port", on_host($primary));
};

my @here = on_host($standby);
waits_ok(
	[ 'a leader',                     'wait',                      @here ],
	[ 'a server that accepts writes', qw(wait --for=writable),     @here ],
	[ 'a primary',                    qw(config set work_mem=5MB), @here ],
	[ 'a primary',                    'restart',                   @here ],
	[ 'a leader',                     'repair-login',              @here ],
	[ 'a primary',                    qw(leave --yes),             @here ],
	[ 'a primary',                    'reinit', on_host($third) ],
	[ 'a primary', 'join', $join_file, "--pgdata=$folder/new" ]);

$search->finish;
like(
	$searched,
	qr/odd.test:$port: it is a standby/,
	'a server is found at the second address of a slow name');

# --- Two hosts are silent

# Returns whether a command connects to two silent servers while it is still waiting for the first.
sub asks_both_at_once
{
	my @arguments = @_;
	my @listeners = map {
		IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 5)
		  or die "could not listen: $!"
	} 1, 2;
	my $run = begin(\my $output, @arguments, '--host=127.0.0.1,127.0.0.1',
		'--port=' . join(',', map { $_->sockport } @listeners));
	my @clients = map {
		IO::Select->new($_)
		  ->can_read($PostgreSQL::Test::Utils::timeout_default)
		  ? scalar $_->accept
		  : ()
	} @listeners;
	my $open_count = grep {
		my $length;

		$_->blocking(0);
		1 while $length = sysread $_, my $request, 8192;
		!defined $length;
	} @clients;

	close $_ foreach @listeners, @clients;
	$run->finish;
	note $output;
	return $open_count == 2;
}

ok(asks_both_at_once(@$_), "$_->[0] asks two silent hosts at once")
  foreach ['list'], ['check'], ['switchover'], [qw(config show)], ['restart'],
  [ qw(join --timeout=0),        $join_file, "--pgdata=$folder/new" ],
  [ qw(reinit --timeout=0),      on_host($third) ],
  [ qw(leave --yes --timeout=0), @here ];

done_testing();
