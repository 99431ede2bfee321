# The workers and their children under a postmaster that is the first process of a container.
#
# If this broke, each restart of a container would crash its server: unlogged
# tables come back empty, and whoever restarts a worker of pg_leader cuts off
# every session.
#
# CONTAINER_ROUNDS=20 stops the server and ends the ticker twenty times.

use strict;
use warnings;

use Fcntl qw(O_NONBLOCK O_RDWR);
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Cluster;
use PgLeader::Container;
use POSIX ();
use PostgreSQL::Test::Utils;
use Test::More;

my $missing = PgLeader::Container::missing();
plan skip_all => $missing if defined $missing;

my $rounds    = $ENV{CONTAINER_ROUNDS} // 2;
my $cluster   = PgLeader::Cluster->new(failover => 0, nodes => 1);
my $container = PgLeader::Container->new($cluster, 0);

sub parent_of
{
	my ($pid) = @_;
	open my $file, '<', "/proc/$pid/status" or return 0;
	my ($parent) = map { /^PPid:\s+(\d+)/ } <$file>;
	return $parent // 0;
}

# Of a worker, or of the child of one: which has its parent's title at first.
sub find_process
{
	my ($title) = @_;
	my %titles = $cluster->processes(0);
	my %found =
	  map { $_ => 1 }
	  grep { $titles{$_} =~ /pg_leader $title, node/ } keys %titles;
	my ($pid) = grep { !$found{ parent_of($_) } } keys %found;
	return $pid;
}

# Waits until there is another process of that title than this one.
sub await_successor
{
	my ($title, $old) = @_;

	$cluster->wait_for(
		sub {
			my $pid = find_process($title);
			return defined $pid && $pid != $old;
		},
		"another $title");
	return;
}

# Sends a signal to a process; another one comes, and no session ends.
sub check_signal
{
	my ($signal, $title, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	my $session = $cluster->value(0, 'SELECT pg_backend_pid()');
	my $pid     = $cluster->wait_for(sub { find_process($title) }, $title);
	kill $signal, $pid or die "could not signal process $pid: $!";
	await_successor($title, $pid);
	is($cluster->value(0, 'SELECT pg_backend_pid()'),
		$session, "$name: the server serves on");
	return;
}

# A server that was not stopped cleanly starts with an empty unlogged table.
sub check_stop
{
	my ($name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	is($container->stop, 'shut down', "$name: a clean shutdown");
	$container->start;
	is($cluster->value(0, 'SELECT count(*) FROM kept'),
		1000, "$name: an unlogged table keeps its rows");
	return;
}

$container->start;
$cluster->ask(0,
	'CREATE UNLOGGED TABLE kept AS SELECT generate_series(1, 1000)');

#
# Idle
#

check_stop("stop $_") foreach 1 .. $rounds;
check_signal('TERM', 'ticker', "end $_ of a ticker") foreach 1 .. $rounds;
check_signal($_, 'disk', "SIG$_ for the disk process")
  foreach qw(KILL SEGV ABRT);

#
# Busy: a disk and a name server that do not answer, and a pipe that is full
#

my $folder  = PostgreSQL::Test::Utils::tempdir();
my $library = PgLeader::Build::module('hung_disk');

POSIX::mkfifo("$folder/pipe", 0600) or die "could not make a pipe: $!";
sysopen my $pipe, "$folder/pipe", O_RDWR | O_NONBLOCK
  or die "could not open the pipe: $!";
1 while defined syswrite $pipe, 'x' x 4096;

sub await_hung_disk
{
	$cluster->wait_for(sub { -e "$folder/hung.hit" }, 'the disk to hang');
	return;
}

# Where in the kernel it waits; "0" where that is kept secret.
sub await_full_pipe
{
	$cluster->wait_for(
		sub {
			my $pid = find_process('logger');
			return defined $pid
			  && slurp_file("/proc/$pid/wchan") =~ /pipe_write|^0$/;
		},
		'the logger to wait for the pipe');
	return;
}

$cluster->wait_for_leader(among => [0]);
$cluster->ask(0, q{SELECT pg_leader_add_node('hung.invalid:1', 'replica')});
$cluster->set(
	0,
	enable_log => 'on',
	log_file   => "$folder/pipe");
$container->stop;

# All that start from here on.
$ENV{LD_PRELOAD} = $library;
$ENV{HUNG_DISK}  = "$folder/hung";
$container->start;
await_full_pipe();
check_signal('TERM', 'logger', 'a full pipe');
await_full_pipe();
$cluster->wait_for(sub { find_process('resolver') }, 'the resolver');
check_signal('TERM', 'launcher', 'a name server that does not answer');
await_full_pipe();
$cluster->wait_for(sub { find_process('resolver') }, 'the resolver');
check_stop('a full pipe and a name server that does not answer');

append_to_file("$folder/hung", '');
kill 'TERM', $cluster->wait_for(sub { find_process('ticker') }, 'the ticker');
await_hung_disk();
check_signal('TERM', 'ticker', 'a disk that hangs');

# The disk process of the first ticker, an orphan since, ends now.
my $session = $cluster->value(0, 'SELECT pg_backend_pid()');
unlink "$folder/hung" or die "could not remove a file: $!";
$cluster->wait_for(
	sub { $cluster->status(0)->{role} ne 'down' },
	'the node to be back when the disk answers');
is($cluster->value(0, 'SELECT pg_backend_pid()'),
	$session, 'the disk answers at last: the server serves on');

unlink "$folder/hung.hit";
append_to_file("$folder/hung", '');
kill 'TERM', find_process('ticker');
await_hung_disk();
check_stop('a disk that hangs');
is($container->stop, 'shut down', 'the last stop: a clean shutdown');
unlike_now(
	$cluster->log_of(0),
	qr/terminating any other active server processes/,
	'no child that ended was taken for a crashed backend');
done_testing();
