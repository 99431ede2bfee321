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
use PgLeader::Limits;
use PgLeader::Pooler;
use PgLeader::Process;
use PgLeader::Waits;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC);

# The short timeout is for a command that blocks at its first wait, and the long one gives a slow machine the time for
# the earlier waits.  Each has a bound below the next default limit, so a command that ignored the option would fail
# here.  test_wait.c and test_silence.c have the exact times, on a simulated clock.
use constant { SHORT => 2, LONG => 21 };
my %bound = (SHORT, 14, LONG, 29);

is(join('', PgLeader::Waits::gaps()),
	'', 'each wait of the source has a test');

my $database = PgLeader::Cluster->new(node_settings =>
	  { map { $_ => { tags => $_ < 2 ? 'zone=a' : 'zone=c' } } 0 .. 2 });
my $primary = $database->start_database;
my ($standby, $third) = $database->others($primary);
my $join_file = $database->node_directory($primary) . '/cluster.join';
my $folder    = PostgreSQL::Test::Utils::tempdir();
my %is_blocked;

sub on_host { return '--pgdata=' . $database->node(shift)->data_dir }

sub begin
{
	my ($output, @arguments) = @_;

	return IPC::Run::start([ 'pg_leaderctl', @arguments ],
		'<', \undef, '>&', $output,
		IPC::Run::timeout($PostgreSQL::Test::Utils::timeout_default));
}

# Starts a command for each row, which has its arguments after one or more patterns for what it is to wait for.
sub begin_rows
{
	my ($timeout, @rows) = @_;

	return map {
		my ($awaited, @arguments) = @$_;
		my $command = {
			name    => $arguments[0],
			awaited => ref $awaited ? $awaited : [$awaited],
			timeout => $timeout
		};

		$command->{run} =
		  begin(\$command->{output}, @arguments, "--timeout=$timeout");
		$command;
	} @rows;
}

sub give_up_ok
{
	foreach my $command (@_)
	{
		$command->{run}->finish;
		note $command->{output};
		foreach my $awaited (@{ $command->{awaited} })
		{
			my ($seconds) =
			  $command->{output} =~ /waited ([0-9.]+) s for $awaited\n/;

			$is_blocked{$awaited} = 1;
			ok( $command->{run}->full_result(0) =~ /^(256|512)$/
				  && defined $seconds
				  && $seconds >= $command->{timeout}
				  && $seconds < $bound{ $command->{timeout} },
				"$command->{name} gives up on $awaited at --timeout"
			) or diag $command->{output};
		}
	}
	return;
}

sub waits_ok { return give_up_ok(begin_rows(@_)) }

# The same beside frozen servers, each of which has longer for an answer than the timeout.  Neither that time nor the
# time of a second wait may be added to it.
sub waits_once_ok
{
	my ($name, @rows) = @_;
	my $began    = clock_gettime(CLOCK_MONOTONIC);
	my @commands = begin_rows(LONG, @rows);
	my $report   = qr/^(pg_leaderctl: )?waited \S+ s for (?!another run)/m;
	local $bound{ +LONG } = 2 * LONG;

	give_up_ok(@commands);
	is_deeply(
		[
			grep { /$report.*$report/s }
			map  { $_->{output} } @commands
		],
		[],
		"$name: no command reports the timeout twice");
	cmp_ok(clock_gettime(CLOCK_MONOTONIC) - $began,
		'<', 2 * LONG, "$name: no command takes the time twice");
	return;
}

# Gives a function of the extension another body, in which "test_case" is what a command has chosen with in_case().
# The former function gets the prefix "real_" in place of "pg_leader_".
sub replace
{
	my ($name, $body) = @_;

	$database->ask(
		$primary,
		$database->value(
			$primary, qq{
		SELECT format('%s; CREATE OR REPLACE FUNCTION %s(%s) RETURNS %s LANGUAGE plpgsql SECURITY DEFINER AS %L',
			regexp_replace(pg_get_functiondef(oid), 'pg_leader_', 'real_'), oid::regproc,
			pg_get_function_arguments(oid), pg_get_function_result(oid),
			\$body\$DECLARE test_case text := coalesce(current_setting('test.case_name', true), '');
			own_id integer := current_setting('pg_leader.node_id'); BEGIN $body END\$body\$)
		FROM pg_proc WHERE proname = 'pg_leader_$name'}));
	return;
}

sub in_case
{
	return
		'--dbname='
	  . $database->connstr($database->ids)
	  . " options='-c test.case_name=$_[0]'";
}

sub joining
{
	my ($name) = @_;
	my $port = PgLeader::Cluster::Servers::free_udp_port();

	return (
		'setup',                  "--secret-file=$join_file",
		"--pgdata=$folder/$name", '--address=127.0.0.1',
		"--pg-port=$port",        "--udp-port=$port");
}

my $hang = 'PERFORM pg_sleep(3600);';

replace($_, $hang)
  foreach qw(remove_node alter_cluster forget_state transfer);
replace('init',     "IF own_id = $primary THEN $hang END IF;");
replace('add_node', "IF \$1 = '127.0.0.1:1' THEN $hang END IF; RETURN 9;");
replace('alter_node',
	"IF test_case = 'roles' THEN RAISE 'no'; END IF; $hang");
replace('note_zone_move', "IF test_case = 'memo' THEN RAISE 'no'; END IF;");
replace('prepare_switchover',
	"IF test_case = 'check' THEN $hang END IF; RETURN \$1;");
replace('restart',
	"IF test_case = (CASE WHEN \$1 THEN 'check' ELSE 'grant' END) THEN $hang END IF;"
);
replace(
	'alter_config', qq{
	IF test_case = 'rival' THEN RAISE serialization_failure; END IF;
	IF test_case <> 'lag' THEN $hang END IF;
	RETURN (public.real_fetch_config()).version;});
replace(
	'fetch_config', qq{
	SELECT * INTO \$1, \$2, \$3, \$4, \$5, \$6, \$7 FROM public.real_fetch_config();
	IF test_case = 'lag' AND own_id = $third THEN node_version := -1; END IF;});
replace(
	'get_findings', q{
	RETURN QUERY SELECT * FROM public.real_get_findings();
	IF test_case = 'restarting' THEN code := 'restart_in_progress'; RETURN NEXT; END IF;}
);
replace(
	'get_server_state', qq{
	IF test_case = 'lost' AND (pg_stat_file('$folder/lost', true)).size IS NOT NULL THEN RAISE 'no'; END IF;
	SELECT * INTO \$1, \$2, \$3 FROM public.real_get_server_state();});
$database->ask($primary, 'CREATE ROLE stranger LOGIN');
$database->wait_for_sql($_,
	q{SELECT count(*) > 0 FROM pg_roles WHERE rolname = 'stranger'})
  foreach $standby, $third;
$database->wait_until_healthy;

my $pooler =
  PgLeader::Pooler::program() && PgLeader::Pooler->new($database, $primary);

# --- The cluster does not reach the state that a command needs

my @unjoined = do
{
	local @ENV{qw(PG_LEADER_NODES PGDATA)} = ('127.0.0.1', "$folder/new");

	# No host may be named.  An invalid sslmode keeps libpq away from its default socket.
	local $ENV{PGSSLMODE} = 'none of these';
	delete local $ENV{PGHOST};
	begin_rows(SHORT,
		[ 'this node to join its cluster', qw(wait --for=writable) ]);
};

# A move of the votes from nodes 1 and 2 to nodes 0 and 1 has been interrupted.
$database->ask($primary,
	q{SELECT real_note_zone_move(extract(epoch FROM now())::bigint || ' 133 331')}
);
my @to_zone = qw(switchover --zone=a --yes);

waits_ok(
	SHORT,
	[
		'the end of the leadership',
		qw(wait --for=no-leader),
		on_host($primary)
	],
	[ 'that node to lead', 'wait', "--for=node=$standby", on_host($primary) ],
	[
		'the leader to answer, or the other nodes to miss it',
		'resume',
		$database->connstr($standby) . ' user=stranger'
	],
	[
		'all nodes to fetch the shared configuration',
		qw(restart --dry-run),
		in_case('lag')
	],
	[ '\S+ to return', 'restart', $third, in_case('none') ],
	[
		'other changes of the configuration',
		qw(config set work_mem=5MB --dry-run),
		in_case('rival')
	],
	[
		'all nodes to apply the change',
		qw(config set work_mem=5MB),
		in_case('lag')
	],
	[ 'the nodes of the zone to get their votes', @to_zone, in_case('memo') ]
);
waits_ok(SHORT,
	[ 'the other nodes to lose their votes', @to_zone, in_case('roles') ]);
give_up_ok(@unjoined);

# The servers stop answering when the pooler is being pointed at the primary.
waits_ok(
	SHORT,
	[
		'a primary for PgBouncer',
		'switchover', $primary, in_case('lost'),
		($pooler->options)[0],
		"--pgbouncer-command=touch '$folder/lost'"
	]) if $pooler;

# --- The server does not finish what it was asked to do

# The process that has requested the switchover dies, and the pooler hangs.
my @orphaned;
if ($pooler)
{
	@orphaned = begin_rows(
		LONG,
		[
			[ 'the outcome of the switchover', 'PgBouncer to resume' ],
			'switchover',
			$standby,
			in_case('none'),
			'--node-timeout=' . LONG,
			$pooler->options,
			$PgLeader::Limits::pause_option
		]);
	$database->wait_for_sql($primary,
		q{SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'PgSleep'}
	);
	my %workers =
	  PgLeader::Process::children($orphaned[0]{run}{KIDS}[0]{PID});
	kill 'STOP', $pooler->pid;
	kill 'KILL', keys %workers;
}

# A statement has at least the time that a server has for any answer, so that must not exceed the timeout.
my $patience = '--node-timeout=' . LONG;
my $change   = 'the leader to make the change';

waits_ok(
	LONG,
	[ 'a datagram of the primary', joining('unheard') ],
	[
		'an answer from the server at .+',
		qw(recover --dry-run),
		on_host($primary)
	],
	(   map { [ @$_, $patience, on_host($primary) ] } (
			[ $change, 'add',        '127.0.0.1:1' ],
			[ $change, 'alter',      $third, '--role=replica' ],
			[ $change, 'remove',     $third ],
			[ $change, 'min-copies', 2 ],
			[ $change,                        'pause' ],
			[ $change,                        'resume' ],
			[ 'the node to forget its state', qw(forget-state --yes) ],
			[ '\S+ to take the change',       qw(config set work_mem=5MB) ],
			[ 'the successor to become the primary', 'switchover', $standby ])
	),
	(   map { [ @$_, '--dry-run', $patience, in_case('check') ] } (
			[ 'the primary to check its successor', 'switchover', $standby ],
			[ '\S+ to test its configuration',      'restart',    $third ])),
	[
		'the primary to grant the restart of \S+', 'restart',
		$standby,                                  $patience,
		in_case('grant')
	]);

ok(asks_both_at_once(qw(repair-login --timeout=3600), on_host($primary)),
	'repair-login asks two silent standbys at once');

# --- A standby is frozen

replace('get_drops', '');
$database->freeze($third);
$database->wait_for_sql($primary,
	"SELECT NOT reachable FROM pg_leader_peers WHERE node_id = $third");

# These make progress before they block, so their time counts from then.
my @requests = begin_rows(
	LONG,
	[
		'a datagram of this host to arrive at the primary',
		joining('unhearing')
	],
	[ 'the leader to hand over', 'transfer', $standby, on_host($primary) ]);
waits_once_ok(
	'a frozen standby',
	[ 'the primary to grant the stop', 'prepare-stop', on_host($standby) ],
	[
		'a node that is restarting', 'restart',
		$third,                      '--dry-run',
		in_case('restarting')
	],
	map { [ @$_, on_host($primary) ] } (
		[ 'the cluster to be able to do without \S+', 'restart' ],
		[ '\S+ to answer',           'restart',    $third, '--dry-run' ],
		[ 'the successor to answer', 'switchover', $third, '--dry-run' ],
		[
			'the nodes to be ready for the move',
			qw(switchover --zone=b --dry-run)
		]));
give_up_ok(@requests, @orphaned);
$pooler->stop if $pooler;

# --- The primary is frozen too

$database->ask($primary, 'SELECT real_alter_cluster(true, NULL)');
$database->wait_for_sql($standby, 'SELECT paused FROM pg_leader_status');
$database->freeze($primary);
$database->wait_for_sql($standby, 'SELECT pg_leader_leader_id() IS NULL');

my @here = on_host($standby);
waits_once_ok(
	'two frozen nodes',
	[ 'a leader',                     'wait',                      @here ],
	[ 'a server that accepts writes', qw(wait --for=writable),     @here ],
	[ 'a primary',                    qw(config set work_mem=5MB), @here ],
	[ 'a primary',                    'restart',                   @here ],
	[ 'a primary',                    'switchover',                @here ],
	[ 'a leader',                     'repair-login',              @here ],
	[ 'a primary',                    qw(leave --yes),             @here ],
	[ 'a primary',                    joining('new') ],
	[ 'a primary', qw(restart --node-timeout=30),    on_host($third) ],
	[ 'the local server to answer', 'repair-login',  on_host($primary) ],
	[ 'the local server to answer', qw(leave --yes), on_host($third) ]);

# Whoever asks for a switchover in an outage does not mean the primary that ends it.
{
	local $ENV{PGCONNECT_TIMEOUT} = 10;
	my $output = '';
	my $run    = begin(\$output, 'switchover', '--timeout=3600', @here);

	$run->pump until $output =~ /waiting for a primary/ || !$run->pumpable;
	$database->thaw($_) foreach $third, $primary;
	$run->finish;
	like(
		$output,
		qr/no switchover was made, as there was no leader at first/,
		'switchover leaves alone a primary that it has waited for');
}

# --- Both are down

$database->stop('immediate', $_) foreach $third, $primary;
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

waits_ok(
	SHORT,
	[ 'a voter to be elected', 'resume', @here ],
	[ 'a primary',             'reinit', on_host($third) ]);

$search->finish;
like(
	$searched,
	qr/odd.test:$port: it is a standby/,
	'a server is found at the second address of a slow name');

# --- Two hosts are silent

# Returns whether a command connects to two silent servers while it is still waiting for the first.  The
# servers are named by options, except that recover finds them in the join file, and repair-login as the standbys.
sub asks_both_at_once
{
	my @arguments = @_;
	my @listeners = map {
		IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 5)
		  or die "could not listen: $!"
	} 1, 2;
	my @ports = map { $_->sockport } @listeners;

	if ($arguments[0] eq 'recover')
	{
		append_to_file($database->join_file($standby),
			join('', map { "server=127.0.0.1:$_\n" } @ports));
	}
	elsif ($arguments[0] eq 'repair-login')
	{
		replace(
			'get_servers', qq{
			RETURN QUERY SELECT s.node_id, s.name, s.host, CASE WHEN current_query() !~ 'backend_start' THEN s.port
				WHEN s.node_id = $standby THEN $ports[0] ELSE $ports[1] END, s.udp_port, s.cluster_id
			FROM public.real_get_servers() AS s;});
	}
	else
	{
		push @arguments, '--host=127.0.0.1,127.0.0.1',
		  '--port=' . join(',', @ports);
	}
	my $run     = begin(\my $output, @arguments);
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
  [
	qw(setup --timeout=0), "--secret-file=$join_file",
	"--pgdata=$folder/new"
  ],
  [ qw(reinit --timeout=0),      on_host($third) ],
  [ qw(leave --yes --timeout=0), @here ],
  [ qw(recover --dry-run),       @here ];

# A force needs more silence than this timeout allows.
append_to_file($database->join_file($standby),
	'server=127.0.0.2:' . $dead_end->sockport . "\n");
waits_ok(SHORT, [ 'an answer from \S+:.+', qw(recover --dry-run), @here ]);
close $dead_end;

# --- A forced node does not become the primary

waits_ok(LONG, [ 'the node to accept writes', qw(recover --yes), @here ]);

is_deeply(
	[
		grep { !$is_blocked{$_} && ($pooler || !/PgBouncer|outcome/) }
		  PgLeader::Waits::of_tap()
	],
	[],
	'each wait that is listed for this test has been blocked');

done_testing();
