# Each of the manual's ways to connect, through each event that moves the primary.
#
# If this broke, an application that connects as docs/guide/clients.md says would hang
# for minutes or hours when the primary's host dies, or not find the next primary.
#
# All applications write to one cluster at once.  Each has several workers, which insert
# rows of their own into the table "written", go on after any error, and print "ROW TIME"
# for each row that is acknowledged.  Those with a pool are in t/programs/drivers.
#
# DRIVERS=all is the full form, which has the default timeouts and the manual's promise
# as its limit, and prints the table of the manual.  The short form suits a busy machine.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use List::Util qw(max);
use PgLeader::HAProxy;
use PgLeader::Hosts;
use PgLeader::Limits;
use PgLeader::Runbook;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(time);

use constant {
	WORKERS         => 4,
	ROWS_PER_WORKER => 1_000_000,
};

my $is_full = ($ENV{DRIVERS} // '') eq 'all';

# Without the recipes, a client needs two minutes to connect, and two hours for a result.
my $limit = $is_full ? 10 : $PgLeader::Limits::answer_seconds;

my $top      = "$FindBin::RealBin/..";
my $programs = "$FindBin::RealBin/programs/drivers";
my $scratch  = PostgreSQL::Test::Utils::tempdir();
my $logs     = $PostgreSQL::Test::Utils::test_logfile =~ s/regress_log_//r;
my @nodes    = (0 .. 2);
my $address  = '10.9.0.100';

# Debian's modules are for this Python, whichever is first in PATH.
my $python = '/usr/bin/python3';
my @jars = map { "/usr/share/java/$_.jar" } qw(postgresql HikariCP slf4j-api);

$ENV{PATH} .= ':/usr/sbin:/sbin';

sub is_installed
{
	my ($program) = @_;
	return scalar grep { -x "$_/$program" } split /:/, $ENV{PATH};
}

plan skip_all => 'script/dev/install_packages.sh clients has not been run'
  if grep({ !is_installed($_) } qw(haproxy pgbouncer arping))
  || grep { !-d "/usr/lib/python3/dist-packages/$_" }
  qw(psycopg2 sqlalchemy psycopg_pool asyncpg);
my $has_java = $is_full || is_installed('javac') && !grep { !-e } @jars;

#
# The recipes
#

sub recipe
{
	my ($heading, $language, $page) = @_;
	my ($block) =
	  grep { $_->{language} eq $language }
	  PgLeader::Runbook::blocks($page // 'clients.md', $heading)
	  or die "\"$heading\" has no block of $language";

	return $block->{text} =~ s/\n\z//r;
}

# Puts what is true here in place of the manual's examples.
sub adapted
{
	my ($text, @pairs) = @_;

	while (my ($example, $here) = splice @pairs, 0, 2)
	{
		$text =~ s/\Q$example\E/$here/g or die "no \"$example\" in: $text";
	}
	return $text;
}

my %sources = (
	python => 'pool_writer.py',
	go     => 'pool_writer.go',
	js     => 'pool_writer.js');
foreach my $language (sort keys %sources)
{
	my $source = slurp_file("$programs/$sources{$language}") =~ s/^\s+//mgr;

	ok(index($source, s/^\s+//mgr) >= 0,
		"the manual's code is that of $sources{$language}")
	  foreach PgLeader::Runbook::examples('clients.md', $language);
}

my $conninfo    = recipe('libpq and psycopg 2', 'conninfo');
my $uri         = recipe('HAProxy',             'uri');
my @ctl_options = map { "'$_'" } '--http-address=8008',
  '--set=max_connections=200',    # for the pools of all applications
  "--set=pg_leader.on_leader_change=$scratch/hook",
  map { "--set=$_" } join('',
	map { $_->{text} }
	  PgLeader::Runbook::blocks('clients.md', 'A virtual IP address')) =~
  /(pg_leader\.hook_\w+=\w+)/g;

#
# The proxies run on the applications' host, which is this test's own.
#

my @processes;
END { $_->signal('KILL') foreach @processes }

# In a session of its own, a process gets its own share of a busy machine.
sub start
{
	my ($name, @command) = @_;

	local @ENV{qw(PGUSER PGDATABASE)} = qw(app postgres);
	delete local @ENV{qw(PGHOST PGPORT PGCONNECT_TIMEOUT)};
	$name =~ s/\W+/_/g;
	push @processes,
	  IPC::Run::start([ qw(setsid setpriv --pdeathsig KILL), @command ],
		'<', '/dev/null', '>>', "$scratch/rows", '2>>', "${logs}_$name.log");
	return $processes[-1]{KIDS}[0]{PID};
}

sub write_file
{
	my ($name, @lines) = @_;

	append_to_file("$scratch/$name", join '', map { "$_\n" } @lines);
	return "$scratch/$name";
}

my $site = PgLeader::Runbook->new('plain', hosts => scalar @nodes);

sub shipped
{
	return PgLeader::HAProxy::for_test(slurp_file("$top/config/$_[0]"));
}

start(
	'HAProxy',
	qw(haproxy -db -f),
	write_file('haproxy.cfg', shipped('haproxy.cfg')));
start(
	'HAProxy with checks by login',
	qw(haproxy -db -f),
	write_file(
		'external.cfg',
		adapted(
			shipped('haproxy_external_check.cfg'),
			'/usr/share/pg_leader' => $top,
			'path /usr/bin'        => "path $ENV{PATH}",
			':5000'                => ':5002')));

# No name server runs here, so it is given addresses.  "make check-containers" gives it names.
start(
	'HAProxy for containers',
	'env',
	map({ "DB$_=10.9.0.1$_" } @nodes),
	qw(haproxy -db -f),
	write_file(
		'container.cfg',
		adapted(
			shipped('container/haproxy.cfg'),
			'*:5000' => '*:5004',
			'*:5001' => '*:5005'))) if $is_full;
my $master = start(
	'HAProxy with the hook',
	qw(haproxy -W -db -f),
	write_file(
		'hook.cfg',
		recipe('Repoint a proxy', 'haproxy', 'hook.md') =~ s/:5000/:5003/r),
	'-f',
	write_file('leader.cfg', 'backend postgresql_leader'));

my ($settings, $entries) = PgLeader::Runbook::examples('clients.md', 'ini');
write_file('leader.ini', $entries);
start(
	'PgBouncer',
	'pgbouncer',
	write_file(
		'pgbouncer.ini',
		'[pgbouncer]',
		'listen_addr = *',
		'unix_socket_dir =',
		'auth_type = trust',
		'auth_file = ' . write_file('users', '"app" ""', '"postgres" ""'),
		adapted($settings, '/etc/pgbouncer' => $scratch)));

# A user has only one of these hooks, so none waits for another here.  That for HAProxy is
# meant to run on one node and without repetitions, so it runs on the leader, once in a term.
my ($for_pgbouncer, $for_haproxy) =
  map { $_->{text} =~ /on_leader_change = '(.*)'/ }
  PgLeader::Runbook::blocks('hook.md', 'Repoint a proxy');
my ($when_stopped, $for_address) =
  map { $_->{text} =~ /(?|^ExecStopPost=\+-(.*)|RUN_AS_ROOT=".*" (.*)')/m }
  PgLeader::Runbook::blocks('clients.md', 'A virtual IP address');
chmod 0755,
  write_file(
	'hook',
	'#!/bin/bash',
	'set -e',
	map({ adapted($_, '/usr/share/pg_leader' => $top) . ' & jobs+=($!)' }
		adapted($for_address, '192.0.2.10' => $address),
		adapted(
			$for_pgbouncer,
			'/etc/pgbouncer' => $scratch,
			'psql'           => 'timeout 2 psql -h 10.9.0.1'),
		"! \$PG_LEADER_IS_LEADER || ! mkdir $scratch/term\$PG_LEADER_TERM 2>&- || "
		  . adapted(
			$for_haproxy,
			'/etc/haproxy'                                => $scratch,
			'sudo -n timeout 10 systemctl reload haproxy' =>
			  "bash -c 'kill -USR2 $master'")),
	'for job in "${jobs[@]}"; do wait "$job"; done');

#
# The applications
#

my $class_path = join ':', @jars, $scratch;
system_or_bail('javac', '-J-XX:TieredStopAtLevel=1', '-cp', $class_path, '-d',
	$scratch, "$programs/PoolWriter.java")
  if $has_java;
system_or_bail(
	qw(env GO111MODULE=off GOPATH=/usr/share/gocode), "GOCACHE=$scratch/go",
	qw(go build -o),                                  "$scratch/pgx",
	"$programs/pool_writer.go") if $is_full;

my $in_python = "$programs/pool_writer.py";
my %drivers   = (
	libpq       => PgLeader::Writer::command(),
	'psycopg 2' => [ $python, $in_python, 'psycopg2' ],
	'psycopg 3' => [ $python, $in_python, 'psycopg3' ],
	asyncpg     => [ $python, $in_python, 'asyncpg' ]);
if ($has_java)
{
	$drivers{pgJDBC} = [
		qw(java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData),
		'-cp', $class_path, 'PoolWriter'
	];
}
if ($is_full)
{
	$drivers{pgx} = ["$scratch/pgx"];
	$drivers{'psycopg 3.2 or later'} =
	  [ '/usr/local/lib/conda-psycopg/bin/python', $in_python, 'psycopg3' ];
	$drivers{'node-postgres'} = [
		qw(env NODE_PATH=/usr/local/lib/node_modules node),
		"$programs/pool_writer.js"
	];
}

# The drivers that need no proxy, each with its arguments
my @direct = (
	[ 'libpq',                $conninfo ],
	[ 'psycopg 2',            $conninfo ],
	[ 'psycopg 3.2 or later', $conninfo ],
	[ 'pgJDBC',               recipe('JDBC', 'properties') ],
	[ 'pgx',                  '--recipe', recipe('pgx', 'conninfo') ]);

sub at_virtual_address
{
	my (@words) = @_;
	my $string = pop @words;

	return [
		'a virtual IP address',
		@words, adapted($string, 'db0,db1,db2' => $address)
	];
}

# The way, the driver, and its arguments
my @applications = grep { $drivers{ $_->[1] } } (
	map({ [ 'HAProxy', $_, $uri ] } 'libpq',
		'psycopg 2', 'psycopg 3', 'asyncpg', 'pgx', 'node-postgres'),
	[ 'HAProxy', 'pgJDBC', "jdbcUrl=jdbc:$uri" ],
	map({ [ 'a list of hosts', @$_ ] } @direct),
	map({ at_virtual_address(@$_) } $is_full ? @direct : $direct[0]),
	[ 'PgBouncer',                    'libpq', adapted($uri, 5000 => 6432) ],
	[ 'HAProxy with checks by login', 'libpq', adapted($uri, 5000 => 5002) ]);
push @applications,
  [ 'HAProxy with the hook',  'libpq', adapted($uri, 5000 => 5003) ],
  [ 'HAProxy for containers', 'libpq', adapted($uri, 5000 => 5004) ]
  if $is_full;

{
	local %PgLeader::Limits::election =
	  $is_full ? () : %PgLeader::Limits::election;
	$site->create_database;
}
$site->run([0],
		q{psql -c 'CREATE ROLE leader_check LOGIN'}
	  . q{ -c 'ALTER TABLE written ALTER pause SET DEFAULT pg_sleep(0.1)'});
$site->follow(
	'variants.md',
	'Create a cluster host by host',
	replace => { 'setup --nodes' => "setup @ctl_options --nodes" });

# The numbers of the workers of each application.  A row's millions are such a number.
my (%workers_of, @names);
foreach my $application (@applications)
{
	my ($way, $driver, @arguments) = @$application;
	my $name  = "$driver, $way";
	my $first = WORKERS * push @names, $name;

	$workers_of{$name} = [ $first .. $first + WORKERS - 1 ];
	if ($driver eq 'libpq')
	{
		start($name, @{ $drivers{libpq} },
			@arguments, $_ * ROWS_PER_WORKER, 100)
		  foreach @{ $workers_of{$name} };
	}
	else
	{
		start(
			$name,      @{ $drivers{$driver} },
			@arguments, $first * ROWS_PER_WORKER);
	}
}

# What the workers have printed so far.  The client of libpq has the port in between.
my (@rows, %times_of);
my $offset = 0;

sub read_rows
{
	my ($lines) = slurp_file("$scratch/rows", $offset) =~ /\A(.*\n)/s
	  or return;

	$offset += length $lines;
	while ($lines =~ /^(\d+) (?:\d+ )?(\d+\.\d+)/mg)
	{
		push @rows,                                       $1;
		push @{ $times_of{ int($1 / ROWS_PER_WORKER) } }, $2;
	}
	return;
}

sub times_since
{
	my ($worker, $since) = @_;
	return grep { $_ > $since } @{ $times_of{$worker} // [] };
}

# One row is not enough, as a pool may have more dead connections to hand out.
sub wait_for_all_workers
{
	my ($since) = @_;
	my @stuck;

	eval {
		$site->wait_for(
			sub {
				read_rows();
				@stuck = grep {
					grep { times_since($_, $since) < 5 } @{ $workers_of{$_} }
				} @names;
				return !@stuck;
			},
			'the applications');
	} or die 'these do not write: ' . join(', ', @stuck) . "\n$@";
	return;
}

#
# The events.  Each is given the primary, and returns what undoes it, if anything.
#

sub ip
{
	system_or_bail('ip', split ' ', $_) foreach @_;
	return;
}

# The applications' host never asks for these Ethernet addresses, so nothing tells it of a
# host's loss, as if there were a router in between.
foreach my $id (@nodes)
{
	my $ethernet = $site->run([$id], 'cat /sys/class/net/eth0/address');
	ip( "neighbour replace 10.9.0.1$id lladdr $ethernet nud permanent dev bridge0"
	);
}

sub others
{
	my ($primary) = @_;
	return grep { $_ != $primary } @nodes;
}

sub fall_silent
{
	my ($primary) = @_;

	ip("link set link$primary down");
	return sub { ip("link set link$primary up") };
}

# What the nodes send each other goes to an Ethernet address that nobody has.
sub cut_off
{
	my ($primary) = @_;
	my @entries = map {
		(   "-n host$_ neighbour %s 10.9.0.1$primary dev eth0",
			"-n host$primary neighbour %s 10.9.0.1$_ dev eth0")
	} others($primary);

	ip( map { sprintf "$_ lladdr 02:00:00:00:00:01 nud permanent", 'replace' }
		  @entries);
	return sub {
		ip(map { sprintf $_, 'delete' } @entries);
	};
}

sub switch_over
{
	my ($primary) = @_;

	# On a busy machine, the command may find no standby fit at first.
	$site->wait_for(
		sub {
			$site->finish($site->start($primary, 'pg_leaderctl switchover'));
			return $site->primary != $primary;
		},
		'a switchover');
	return;
}

# The second command is what systemd runs then.
sub crash
{
	my ($primary) = @_;

	$site->run([$primary],
			'kill -KILL $(head -n 1 $PGDATA/postmaster.pid); '
		  . adapted($when_stopped, '192.0.2.10' => $address)
		  . ' || true');
	return;
}

# The silent host is db0, which is the first in each list.  The crash is not undone.
my @events = (
	[ 'the loss of a host', \&fall_silent ],
	[ 'a partition',        \&cut_off ],
	[ 'a switchover',       \&switch_over ],
	[ 'a crash',            \&crash ]);
splice @events, 2 unless $is_full;

$site->wait_for(
	sub {
		my $primary = $site->settle;
		$site->value($primary, 'SELECT pg_leader_transfer(0)')
		  if $primary != 0;
		return $primary == 0;
	},
	'db0 to be the primary');

my (%pauses, $undo);
foreach my $event (@events)
{
	my ($about, $cause) = @$event;

	$undo->() if $undo;
	$site->members(@nodes);
	$site->settle;
	wait_for_all_workers(time);

	my $former = $site->primary;
	my $began  = time;

	note "$about, with db$former as the primary";
	$undo = $cause->($former);
	$site->members(others($former));
	$site->primary;
	wait_for_all_workers(time);
	foreach my $name (@names)
	{
		my $pause = 0;

		foreach my $worker (@{ $workers_of{$name} })
		{
			my @times = ($began, times_since($worker, $began));

			$pause =
			  max($pause, map { $times[$_] - $times[ $_ - 1 ] } 1 .. $#times);
		}
		cmp_ok($pause,
			'<', $limit, "$name writes again in time after $about");
		push @{ $pauses{$name} }, sprintf '%.1f', $pause;
	}
	is(join(' ', $site->missing($site->primary, @rows)),
		'', 'all ' . @rows . " acknowledged rows are there after $about");
}

diag join "\n", 'The longest pauses, in seconds:',
  map { '| ' . join(' | ', @$_) . ' |' }[ 'way', map { $_->[0] } @events ],
  map { [ $_, @{ $pauses{$_} } ] } @names
  if $is_full;

SKIP:
{
	skip 'JDBC, HikariCP or a compiler for Java is not installed', 1
	  unless $has_java;
}

done_testing();
