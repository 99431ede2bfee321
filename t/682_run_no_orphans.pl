# pg_leaderctl leaves no child process behind when it gives up or is interrupted.
#
# If this broke, a command in a container could leave a process to process 1.  A postmaster in
# that place takes its end for a crash, and other programs never reap it.

use strict;
use warnings;

use IPC::Run;
use POSIX qw(mkfifo SIGHUP SIGINT SIGTERM);
use PgLeader::Build;
use PgLeader::Container;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $missing = PgLeader::Container::missing();
plan skip_all => $missing if defined $missing;

my $folder     = PostgreSQL::Test::Utils::tempdir();
my $slow_names = 'LD_PRELOAD=' . PgLeader::Build::module('hung_disk', '-ldl');

sub descendants
{
	my %children = PgLeader::Process::children($_[0]);
	return map { ($_, descendants($_)) } keys %children;
}

# A signal is sent once the command has a child with that title.
sub leaves_nothing
{
	my ($about, $signal, $title, @command) = @_;
	my $run = IPC::Run::start([ PgLeader::Container::watcher(), @command ],
		'<', '/dev/null', '>&', \my $output);

	PgLeader::Process::poll(
		sub {
			my (undef, $command, @children) =
			  descendants($run->{KIDS}[0]{PID});

			kill $signal, $command
			  if $signal
			  && grep { PgLeader::Process::title($_) eq $title } @children;
			return PgLeader::Process::has_ended($run);
		});
	$run->kill_kill(grace => 1);
	return like($output, qr/^signal $signal, nothing left$/m, $about);
}

leaves_nothing('a lookup that is given up',
	0, '', $slow_names, 'PGCONNECT_TIMEOUT=1',
	qw(pg_leaderctl list -h hung.invalid));
leaves_nothing("a lookup that signal $_ interrupts",
	$_, 'pg_leaderctl', $slow_names, 'PGCONNECT_TIMEOUT=600',
	qw(pg_leaderctl list -h hung.invalid))
  foreach SIGHUP, SIGINT, SIGTERM;

mkdir "$folder/hung" or die "could not create a directory: $!";
append_to_file("$folder/hung/PG_VERSION", "15\n");
mkfifo("$folder/hung/postgresql.conf", 0600)
  or die "could not create a FIFO: $!";
leaves_nothing(
	'a look at a data directory that hangs',
	SIGTERM, 'pg_leaderctl', qw(pg_leaderctl list -t 600 -D),
	"$folder/hung");

# The command asks each postgres in PATH for its version.
mkdir "$folder/data" or die "could not create a directory: $!";
append_to_file("$folder/data/PG_VERSION",      "99\n");
append_to_file("$folder/data/postgresql.conf", '');
append_to_file("$folder/postgres", "#!/bin/sh\nexec sleep infinity\n");
chmod 0700, "$folder/data", "$folder/postgres";
leaves_nothing(
	'a program that is interrupted',             SIGTERM,
	'sleep',                                     "PATH=$ENV{PATH}:$folder",
	qw(pg_leaderctl setup --nodes=127.0.0.1 -D), "$folder/data");

done_testing();
