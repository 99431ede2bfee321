# "pg_leaderctl run" in process namespaces: orphans, signals, exit statuses and lock files.
#
# If this broke, a stray process would crash the server of its container, or an init process
# would turn the safeguards of "run" off.  Each node has another process 1.

use strict;
use warnings;

use File::Path qw(make_path remove_tree);
use IO::Socket::UNIX;
use PgLeader::Cluster::Servers ();
use PgLeader::Container;
use PgLeader::Container::Run;
use PgLeader::Limits;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $missing = PgLeader::Container::missing();
plan skip_all => $missing if defined $missing;

my $folder = PostgreSQL::Test::Utils::tempdir();
my ($port, $udp_port) = (0, 0);
($port, $udp_port) = ($udp_port, PgLeader::Cluster::Servers::free_udp_port())
  until $udp_port == $port + 1;

my @hosts = map { "127.0.0.$_" } 1 .. 3;
my @nodes;

append_to_file("$folder/secret", 'a' x 32);
make_path("$folder/scripts");
foreach my $layout (qw(first init shared))
{
	my $sockets = PostgreSQL::Test::Utils::tempdir_short();

	make_path("$folder/$layout");
	push @nodes,
	  PgLeader::Container::Run->new(
		layout => $layout,
		volume => "$folder/$layout",
		log    => $PostgreSQL::Test::Utils::test_logfile =~
		  s/regress_log_//r . "_$layout.log",
		variables => {
			PGDATA                     => "$folder/$layout/data",
			PGHOST                     => $sockets,
			PGPORT                     => $port,
			PGUSER                     => 'postgres',
			PG_LEADER_NODES            => join(',', @hosts),
			PG_LEADER_ADDRESS          => $hosts[@nodes],
			PG_LEADER_SECRET_FILE      => "$folder/secret",
			PG_LEADER_INITDB_DIRECTORY => "$folder/scripts",
			POSTGRES_PASSWORD          => 'of the superuser',
			POSTGRES_INITDB_ARGS       => '--wal-segsize=1 --locale=C'
		});
}
my ($first, $init, $shared) = @nodes;

# As with the official image, one container has its volume at PGDATA.
$init->{variables}{PGDATA} = $init->{volume};

sub data
{
	return $_[0]{variables}{PGDATA}
	  . ($_[0] == $init ? '/pg_leader.data' : '');
}

sub pid_file    { return data($_[0]) . '/postmaster.pid' }
sub socket_file { return "$_[0]{variables}{PGHOST}/.s.PGSQL.$port" }
sub lock_files  { return (pid_file($_[0]), socket_file($_[0]) . '.lock') }

sub write_file
{
	my ($path, $text) = @_;

	unlink $path;
	append_to_file($path, $text);
	return;
}

sub await
{
	my ($what, $condition) = @_;
	return PgLeader::Process::poll($condition) || die "waited in vain: $what";
}

sub start
{
	my ($node, @options) = @_;
	my $host = $node->{variables}{PG_LEADER_ADDRESS};

	$node->start(
		(   map { "--set=$_" } 'shared_buffers=16MB',
			"unix_socket_directories=$node->{variables}{PGHOST}",
			"listen_addresses=$host",
			"pg_leader.listen_addresses=$host"),
		PgLeader::Limits::election_options(),
		@options);
	return;
}

sub says
{
	my ($node, $pattern, $name) = @_;
	return ok(await($name, sub { $node->said =~ $pattern }),
		"$node->{layout}: $name");
}

sub sql
{
	my ($node, $query) = @_;
	return (
		run_command(
			[
				PgLeader::Process::limited(
					qw(psql -XAtq -U postgres -d postgres -p),
					$port, '-h', $node->{variables}{PGHOST},
					'-c',  $query)
			]))[0];
}

sub holds { return sql($_[0], "SELECT $_[1]") eq 't' }

sub await_primary
{
	return await(
		'a primary with two standbys',
		sub {
			my ($primary) = grep {
				holds($_,
					"takes_writes AND (SELECT count(*) = 3 FROM pg_leader_nodes WHERE role = 'voter')"
					  . ' FROM pg_leader_status')
			} @nodes;
			my @standbys = grep {
				holds($_, "server_state = 'streaming' FROM pg_leader_status")
			} @nodes;
			return @standbys == 2 && $primary;
		});
}

sub switch_to
{
	my ($node) = @_;
	my $address = $node->{variables}{PG_LEADER_ADDRESS};

	return await(
		'a switchover',
		sub {
			my $primary = await_primary();

			sql($primary,
				"SELECT pg_leader_transfer(node_id) FROM pg_leader_nodes WHERE address = '$address:$udp_port'"
			) if $primary != $node;
			return $primary == $node;
		});
}

sub children
{
	my %children = PgLeader::Process::children($_[0]);
	return keys %children;
}

sub postmaster
{
	my ($node) = @_;
	return (grep { PgLeader::Process::title($_) =~ m{/postgres$} }
		  children($node->run))[0];
}

# --- A volume with a database that is not at PGDATA

foreach my $node (@nodes)
{
	local $node->{variables}{PGDATA} = "$node->{volume}/new";

	make_path("$node->{volume}/data/pgdata");
	append_to_file("$node->{volume}/data/pgdata/PG_VERSION", "15\n");
	start($node);
}
says($_, qr/waiting for/, '"run" waits') foreach @nodes;
foreach my $node (@nodes)
{
	like(
		$node->said,
		qr/this node has files in its volume/,
		"$node->{layout}: a volume with a database elsewhere is not empty");
	is($node->stop('TERM'), 0, '... and a signal ends the wait');
	remove_tree($node->{volume}, { keep_root => 1 });
}

# --- Orphans, signals and commands

start($_) foreach @nodes;
await_primary();
is( sql($init, 'SHOW data_directory; SHOW pg_leader.secret_file'),
	data($init) . "\n" . data($init) . '.pg_leader/secret',
	'an empty volume at PGDATA gets the secret beside the data');
is(($init->execute(@$_))[0], 0, "... and @$_ finds the server")
  foreach [qw(pg_ctl status)], [qw(pg_leaderctl list)];
{
	local $shared->{variables}{PGDATA} = $shared->{volume};
	like(
		join(' ', $shared->execute(qw(pg_leaderctl run))),
		qr/\A1 .*no place for the secret/,
		'a volume at PGDATA that has files is refused');
}
foreach my $node (@nodes)
{
	my $postmaster = postmaster($node);
	my $loaded     = sql($node, 'SELECT pg_conf_load_time()');

	ok($postmaster, "$node->{layout}: the postmaster is a child of \"run\"");
	unlike(
		slurp_file('/proc/' . $node->run . '/environ'),
		qr/of the superuser/,
		'... which does not keep the password');

	# What a user starts in the container is left to process 1.
	if ($node == $first)
	{
		$node->execute('sh', '-c', 'sleep infinity >/dev/null 2>&1 &');
	}
	else
	{
		sql($node, "COPY (SELECT WHERE false) TO PROGRAM 'sleep infinity &'");
	}
	my $orphan = await(
		'an orphan',
		sub {
			return (grep { PgLeader::Process::title($_) eq 'sleep' }
				  children($node->run))[0];
		});
	kill 'KILL', $orphan;
	ok(await('its end', sub { !-e "/proc/$orphan" }), '... reaps an orphan');

	kill 'HUP', $node->run;
	ok( await(
			'a reload',
			sub { holds($node, "pg_conf_load_time() > '$loaded'") }),
		'... and passes a signal on');
	unlike($node->said, qr/by signal/, 'the server has not seen the orphan');

	foreach my $command (qw(leave reinit))
	{
		like(
			join(' ', $node->execute('pg_leaderctl', $command, '--yes')),
			qr/\A1 \S+ error: cannot stop the server of a container/,
			"$command refuses before its first step");
	}
}

# Another container with the volume sees none of these processes.
{
	local $init->{variables}{PGDATA} = data($shared);
	like(
		join(' ', $init->execute(qw(pg_leaderctl reinit --yes))),
		qr/\A1 .* is in use by a server/,
		'a command does not take the server of another container for stopped'
	);
}

# --- Restarts in place

my @postmasters = map { postmaster($_) } @nodes;
my @starts      = map { sql($_, 'SELECT pg_postmaster_start_time()') } @nodes;
switch_to($_) foreach $first, $shared, $init;
ok( holds($nodes[$_], "pg_postmaster_start_time() > '$starts[$_]'")
	  && postmaster($nodes[$_]) == $postmasters[$_],
	"$nodes[$_]{layout}: \"run\" keeps its server across a restart in place"
) foreach 0, 2;

# --- What a crash leaves

my ($survivor) =
  grep { PgLeader::Process::title($_) =~ /checkpointer/ }
  children(postmaster($shared));
PgLeader::Process::suspend($survivor);
kill 'KILL', $shared->run;
ok( await(
		'the end of the postmaster',
		sub { PgLeader::Process::title($postmasters[2]) eq '' }),
	'the postmaster ends with a killed "run"');
like(
	join(' ', $shared->execute(qw(pg_leaderctl run))),
	qr/\A1 .*another pg_leaderctl is working/,
	'a process that survives them keeps the volume locked, also after a restart in place'
);
$shared->remove;

# In the new container, another process has the ID.
write_file($_, slurp_file($_) =~ s/\A\d+/1/r) foreach lock_files($shared);
start($shared);
says(
	$shared,
	qr/removed stale.*removed stale.*starting PostgreSQL/s,
	'stale lock files are removed');
await_primary();

# --- Exit statuses

foreach my $node (@nodes)
{
	kill 'KILL', postmaster($node);
	is($node->stop, 137, "$node->{layout}: a killed server gives its status");
	write_file($_, '') foreach lock_files($node);
}
start($_) foreach @nodes;
ok(await_primary(), 'the nodes start with empty lock files');

foreach my $node (@nodes)
{
	is($node->stop('INT'), 0, "$node->{layout}: a stop succeeds");
	like($node->said, qr/database system is shut down/, '... and is clean');
}

# --- Lock files that are not stale

unlink socket_file($shared);
my $listener =
  IO::Socket::UNIX->new(Local => socket_file($shared), Listen => 5)
  or die "could not listen: $!";
write_file(socket_file($shared) . '.lock', "1\n");
start($shared);
is($shared->stop, 1, 'a server that cannot start gives its status');
is(slurp_file(socket_file($shared) . '.lock'),
	"1\n", 'the lock file of a socket that is in use stays');

# A user has started the server by other means, in another container.
$listener->close;
start($shared);
$shared->execute('pg_ctl', 'start', '-W', '-D', data($first), '-l',
	$first->{log});
await('the ticker',
	sub { holds($first, "role <> 'down' FROM pg_leader_status") });
my ($owner) = slurp_file(pid_file($first)) =~ /\A(\d+\n)/;
start($first);
ok( $first->stop == 1 && $first->said =~ /is in use by a server/,
	'"run" does not start beside a server that it cannot see');
{
	local $shared->{variables} = $first->{variables};
	like(
		join(' ', $shared->execute(qw(pg_leaderctl run))),
		qr/\A1 .*a server already runs/s,
		'... nor beside one that it sees');
}
like(slurp_file(pid_file($first)), qr/\A$owner/, '... whose lock file stays');

# --- A server without "run"

{
	local $shared->{variables} = $first->{variables};

	like(
		join(' ',
			$shared->execute(qw(pg_leaderctl reinit --dry-run --timeout=1))),
		qr/error: .*primary/,
		'a server of pg_ctl could be stopped, although process 1 has adopted it'
	);
	$shared->execute(qw(pg_ctl stop -m immediate));
	my $server = $shared->begin('postgres');
	await('the server', sub { holds($first, 'true') });
	like(
		join(' ', $shared->execute(qw(pg_leaderctl reinit --dry-run))),
		qr/cannot stop the server of a container/,
		'one that the runtime has started cannot');
	$shared->remove;
	$server->finish;
}

# A server without pg_leader holds no lock, so one may run in another container.
append_to_file(
	data($first) . '/postgresql.auto.conf',
	"shared_preload_libraries = ''\n");
write_file(pid_file($first), $owner);
start($first);
says($first, qr/waiting for/, '"run" waits beside a database of others');
ok(-e pid_file($first), '... and leaves its lock file');
$first->stop('TERM');

done_testing();
