# "pg_leaderctl run" creates a cluster from empty volumes exactly once, and joins it later.
#
# If this broke, a container with an empty volume could create a second cluster, or one
# that was interrupted would never start.  "make check-containers" runs the image itself.

use strict;
use warnings;

use File::Path qw(make_path remove_tree);
use IO::Socket::INET;
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster::Servers ();
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $folder = PostgreSQL::Test::Utils::tempdir();
my ($port, $udp_port) = (0, 0);
($port, $udp_port) = ($udp_port, PgLeader::Cluster::Servers::free_udp_port())
  until $udp_port == $port + 1;

my @hosts    = map { "127.0.0.$_" } 1 .. 3;
my @sockets  = map { PostgreSQL::Test::Utils::tempdir_short() } @hosts;
my $scripts  = "$folder/scripts";
my $password = q{it's a "$ecret"};
my (@runs, @offsets);

END
{
	local $? = $?;
	stop($_, 'QUIT') foreach grep { $runs[$_] } 0 .. 2;
}

make_path($scripts);
append_to_file("$folder/secret",   'a' x 32 . "\n");
append_to_file("$folder/other",    'b' x 32);
append_to_file("$folder/password", "$password\n");

sub data { return "$folder/volume$_[0]/data" }

sub log_file
{
	return ($PostgreSQL::Test::Utils::test_logfile =~ s/regress_log_//r)
	  . "_$_[0].log";
}

# The words are variables and options.
sub start
{
	my ($id, @words) = @_;

	append_to_file(log_file($id), "\n--- run @words\n");
	$offsets[$id] = -s log_file($id);
	$runs[$id]    = IPC::Run::start(
		[
			'env',
			"PGPORT=$port",
			'PGDATA=' . data($id),
			'PG_LEADER_NODES=' . join(',', @hosts),
			"PG_LEADER_ADDRESS=$hosts[$id]",
			"PG_LEADER_SECRET_FILE=$folder/secret",
			"PG_LEADER_INITDB_DIRECTORY=$scripts",
			"POSTGRES_PASSWORD_FILE=$folder/password",
			'POSTGRES_USER=Owner',
			'POSTGRES_DB=my-shop',
			q{POSTGRES_INITDB_ARGS=--wal-segsize=1 --locale='C'},
			(grep { !/^-/ } @words),
			qw(pg_leaderctl run --set=shared_buffers=16MB),
			"--set=unix_socket_directories=$sockets[$id]",
			"--set=listen_addresses=$hosts[$id]",
			"--set=pg_leader.listen_addresses=$hosts[$id]",
			(grep { /^-/ } @words)
		],
		'<',
		'/dev/null',
		'>>',
		log_file($id),
		'2>&1');
	return;
}

sub await
{
	my ($what, $condition) = @_;
	return PgLeader::Process::poll($condition) || die "waited in vain: $what";
}

# Returns the exit status.  Without a signal, it waits for the end.
sub stop
{
	my ($id, $signal) = @_;

	$runs[$id]->signal($signal) if $signal;
	await("node $id ends", sub { !$runs[$id]->pumpable });
	delete($runs[$id])->finish;
	return $? >> 8;
}

sub said { return slurp_file(log_file($_[0]), $offsets[ $_[0] ]) }

sub says
{
	my ($id, $pattern, $name) = @_;
	return ok(await($name, sub { said($id) =~ $pattern }), $name);
}

sub sql
{
	my ($where, $query) = @_;
	local $ENV{PGPASSWORD} = $password;
	return (
		run_command(
			[
				PgLeader::Process::limited(
					qw(psql -XAtq -U Owner -p),
					$port, '-d', "dbname=my-shop host=$where",
					'-c',  $query)
			]))[0];
}

# --- Mistakes

foreach my $case (
	[ "PG_LEADER_NODES=$hosts[0]",              qr/at least two/ ],
	[ "PG_LEADER_NODES=$hosts[0],$hosts[0]",    qr/invalid or repeated/ ],
	[ "PG_LEADER_NODES=$hosts[1],$hosts[2]",    qr/has no entry/ ],
	[ "PG_LEADER_SECRET_FILE=$folder/password", qr/neither one line/ ],
	[ '--set=port=1',                           qr/cannot choose a port/ ],
	[ '--role=witness',                         qr/must be a voter/ ])
{
	start(0, $case->[0]);
	ok(stop(0) == 3 && said(0) =~ $case->[1] && !-e "$folder/volume0",
		"refused: $case->[1]");
}

# --- What permits no creation

make_path(map { data($_) . '/lost+found' } 0, 1);
start($_) foreach 0, 1;
says(
	0,
	qr/empty\.  So far, $hosts[2]:$port does not answer\.$/m,
	'the first node waits for a silent one');

foreach my $difference ("PG_LEADER_SECRET_FILE=$folder/other",
	"PG_LEADER_NODES=$hosts[2],$hosts[1],$hosts[0]")
{
	start(2, $difference);
	says(
		2,
		qr/$hosts[0]:$port has another secret or list/,
		'nodes that differ do not count for each other');
	is(stop(2, 'TERM'), 0, 'a signal ends the wait');
}

stop($_, 'INT') foreach 0, 1;
unlike(said(0), qr/creates/, 'nothing was created so far');
append_to_file(data(1) . '/foreign', '');
start($_) foreach 0 .. 2;
says(
	0,
	qr/empty\.  So far, $hosts[1]:$port has files in its volume\.$/m,
	'a volume with any file is not empty');
stop($_, 'INT') foreach 1, 2;
unlink data(1) . '/foreign' or die;

# The network delays an answer of node 2 beyond its round, and then repeats it.
sub udp
{
	return IO::Socket::INET->new(Proto => 'udp', Blocking => 0, @_) || die $!;
}

sub receive
{
	my ($socket) = @_;
	$socket->recv(my $text, 2000);
	return $text;
}
my $socket   = udp(LocalAddr => "$hosts[2]:$udp_port");
my $question = await('a question', sub { receive($socket) });
$socket = udp(PeerAddr => "$hosts[2]:$udp_port");
start(2);
my $answer =
  await('an answer', sub { $socket->send($question); receive($socket) });
stop(2, 'INT');
like($answer, qr/ empty /, 'an empty node says so');
stop(0, 'INT');
start($_) foreach 0, 1;
$socket = udp(PeerAddr => "$hosts[0]:$udp_port");
await(
	'a verdict',
	sub {
		$socket->send($answer);
		said(0) =~ /creates|empty\.  So far, $hosts[2]:$port does not/;
	});
unlike(said(0), qr/creates/, 'an old answer does not count');
stop(0, 'INT');

# --- Foundings that fail

start(2);
start(0, 'POSTGRES_PASSWORD_FILE=');
ok(stop(0) == 1 && said(0) =~ /needs a password/,
	'a creation needs a password');

append_to_file("$scripts/1.sql", 'CREATE TABLE kept AS SELECT 1 AS id');
append_to_file("$scripts/2.sh",
	'docker_process_sql <<<"INSERT INTO kept VALUES ($VALUE)"');
start(0, 'VALUE=wrong');
ok( stop(0) == 1 && said(0) =~ /2.sh" failed/ && !-e data(0) . '/PG_VERSION',
	'a script that fails leaves no database');

# Node 2 falls silent during the draft, so only node 1 pledges itself.
append_to_file("$scripts/3.sh", <<"END");
pg_isready -h $hosts[0] && exit 1
echo "work_mem = 7MB" >>"\$PGDATA/postgresql.conf"
until [ -e $folder/go ]; do sleep 0.1; done
END
start(0, 'VALUE=3');
says(0, qr/no response/, 'clients cannot reach a draft');
stop(2, 'INT');
append_to_file("$folder/go", '');
says(1, qr/agreed that/, 'a node pledges itself');
says(
	0,
	qr/creating the cluster.*empty\.  So far, $hosts[2]:$port does not answer/s,
	'the creator waits for all pledges');
stop($_, 'KILL') foreach 0, 1;
await(
	'the end of their children',
	sub {
		eval { udp(LocalAddr => "0.0.0.0:$udp_port") }
	});

rename "$folder/volume0", "$folder/unmounted" or die;
start($_) foreach 0 .. 2;
says(
	0,
	qr/empty\.  So far, $hosts[1]:$port has no data, but knows/,
	'with another volume, the creator is refused');
stop(0, 'INT');
remove_tree("$folder/volume0");
rename "$folder/unmounted", "$folder/volume0" or die;

# --- A cluster

my $primary = join(',', @hosts) . ' target_session_attrs=read-write';

sub await_voters
{
	return await(
		'three voters',
		sub {
			sql("$primary dbname=postgres",
				"SELECT count(*) FROM pg_leader_nodes WHERE role = 'voter'")
			  eq '3';
		});
}

sub answer_of
{
	my @question = @_;
	return await($question[1], sub { sql(@question) });
}

start(0, 'VALUE=2', '--set=pg_leader.priority=7');
foreach
  my $step ('1.sql', 'creating the cluster', 'ready to accept connections')
{
	await($step, sub { said(0) =~ /\Q$step/ });
}
await(
	'the clones',
	sub {
		2 == grep { said($_) =~ /starting PostgreSQL/ } 1, 2;
	});
await_voters();
is( answer_of(
		$hosts[2],
		q{SELECT sum(id), current_setting('work_mem'), current_setting('wal_segment_size') FROM kept}
	),
	'3|7MB|1MB',
	'with its own, it starts over, and a clone has the login and the work of the scripts'
);
is_now(
	answer_of(
		"$primary dbname=postgres",
		'SELECT min_copies FROM pg_leader_status'),
	2,
	'no commit is on one volume only');
my ($postmaster) = slurp_file(data(0) . '/postmaster.pid') =~ /(\d+)/;
like(
	slurp_file("/proc/$postmaster/status"),
	qr/^PPid:\t$runs[0]{KIDS}[0]{PID}$/m,
	'the process stays as the parent of the server');

stop(2, 'INT');
remove_tree("$folder/volume2");
start(2, '--role=replica');
eventually
{
	is( answer_of(
			"$hosts[2] dbname=postgres",
			'SELECT wanted_role FROM pg_leader_nodes WHERE is_self'),
		'voter',
		'a node that has lost its volume joins again, in the role that it had'
	);
};

# An election may have cost node 0 a rejoin, in which it would not take new options.
answer_of(
	"$hosts[0] dbname=postgres",
	"SELECT 1 FROM pg_leader_status WHERE takes_writes OR server_state = 'streaming'"
);
stop($_, 'INT') foreach 0 .. 2;

# --- Later starts

append_to_file(data(0) . '/postgresql.auto.conf', "shared_buffers = 17MB\n");
system_or_bail('chmod', '-R', 'g+rwX', "$folder/volume0");
start(0, '--set=work_mem=lots');
ok(stop(0) == 1 && said(0) =~ /"lots"/, 'a bad setting is refused');
start(0, '--set=work_mem=9MB', 'POSTGRES_PASSWORD_FILE=/nonexistent');
is( answer_of(
		$hosts[0],
		q{SELECT current_setting('work_mem'), source FROM pg_settings WHERE name = 'pg_leader.priority'}
	),
	'9MB|default',
	'a node starts alone, after fsGroup, and its settings follow the options'
);
is(answer_of($hosts[0], 'SHOW shared_buffers'),
	'17MB', '... but only those that have changed');
stop(0, 'INT');

start(0, 'PGDATA=' . data(1));
ok(stop(0) == 1 && said(0) =~ /volume is that of $hosts[1]/,
	"another node's volume is refused");
start(0, 'PGDATA=' . data(0) . '/pgdata');
says(
	0,
	qr/this node has files in its volume/,
	'another PGDATA does not make a volume empty');
stop(0, 'INT');

remove_tree("$folder/volume0", "$folder/volume1", data(2));
start($_) foreach 0 .. 2;
says(
	0,
	qr/empty\.  So far, $hosts[2]:$port has no data, but knows/,
	'one node directory is enough to prevent a second cluster');

done_testing();
