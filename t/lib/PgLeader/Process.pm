
=head1 NAME

PgLeader::Process - find, and wait for, the processes of a test's own servers

=head1 DESCRIPTION

Tests run side by side, and process IDs are reused.  So a process is identified by
its working directory or its parent, never by its name alone.

=cut

package PgLeader::Process;

use strict;
use warnings;

use List::Util qw(max min);
use POSIX      ();
use PostgreSQL::Test::Utils;
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC);

=over

=item PgLeader::Process::poll($condition)

Calls the condition until it returns a true value, and returns that.  Returns undef
after PostgreSQL::Test's default timeout.

=cut

sub poll
{
	my ($condition) = @_;

	my $start  = clock_gettime(CLOCK_MONOTONIC);
	my $waited = 0;
	while ($waited < $PostgreSQL::Test::Utils::timeout_default)
	{
		my $result = $condition->();
		return $result if $result;

		# The longer it takes, the less often it is worth a look.
		select undef, undef, undef, min(0.2, max(0.02, $waited / 8));
		$waited = clock_gettime(CLOCK_MONOTONIC) - $start;
	}
	return undef;
}

=item PgLeader::Process::within($seconds, $condition)

Polls the condition for that long at most, and returns its value.

=cut

sub within
{
	my ($seconds, $condition) = @_;

	local $PostgreSQL::Test::Utils::timeout_default = $seconds;
	return poll($condition);
}

=item PgLeader::Process::limited(@command)

That command, such that it ends after the default timeout.

=cut

sub limited
{
	return ('timeout', '--kill-after=5',
		$PostgreSQL::Test::Utils::timeout_default, @_);
}

=item PgLeader::Process::read_output($run), PgLeader::Process::has_ended($run)

Takes what a program that IPC::Run has started has written so far, without waiting.
The second also returns whether the program has ended.

=cut

sub read_output
{
	my ($run) = @_;

	# pump_nb() starts a finished program again.  It dies if the program has ended,
	# which may also have happened only since the question.
	return if !$run->pumpable || eval { $run->pump_nb; 1 };
	die $@ if $@ !~ /^process ended prematurely/;
	return;
}

sub has_ended
{
	my ($run) = @_;

	read_output($run);
	return !$run->pumpable;
}

# A file below /proc; empty if the process has exited.
sub _read
{
	my ($pid, $name) = @_;

	open my $file, '<', "/proc/$pid/$name" or return '';
	local $/;
	return readline($file) // '';
}

sub _all
{
	opendir my $proc, '/proc' or die "could not open /proc: $!";
	return grep { /^\d+$/ } readdir $proc;
}

=item PgLeader::Process::in_directory($directory)

The processes that work there: for a data directory, those of its server.

=cut

sub in_directory
{
	my ($directory) = @_;

	my ($device, $inode) = stat $directory
	  or die "could not stat \"$directory\": $!";
	return grep {
		my @there = stat "/proc/$_/cwd";
		@there && $there[0] == $device && $there[1] == $inode
	} _all();
}

=item PgLeader::Process::children($parent)

The children of a process, as a hash of process ID and state letter.

=cut

sub children
{
	my ($parent) = @_;

	return map { _read($_, 'stat') =~ /^(\d+) \(.*\) (\S) $parent /s } _all();
}

=item PgLeader::Process::title($pid)

What ps shows; empty if the process has exited.

=cut

sub title
{
	my ($pid) = @_;
	return _read($pid, 'cmdline') =~ s/ *\0.*//sr;
}

=item PgLeader::Process::segments($pid)

The files of the dynamic shared memory that a process has mapped.

=cut

sub segments
{
	my ($pid) = @_;
	return _read($pid, 'maps') =~ m{ (/dev/shm/PostgreSQL\.\d+)$}mg;
}

=item PgLeader::Process::suspend(@pids)

Sends SIGSTOP to each process when it sleeps, and so is unlikely to hold a lock.  A process that has
exited is passed over.  Use this for any process that shares memory with others that go on: a walsender,
for example, wakes a commit while it holds a lock, and may not have run again when the client is answered.

=cut

sub suspend
{
	my (@pids) = @_;

	foreach my $pid (@pids)
	{
		die 'there is no process to suspend' unless $pid;
		poll(sub { _read($pid, 'status') !~ /^State:\s*[RD]/m })
		  or die "process $pid does not sleep";
		kill 'STOP', $pid;
	}
	return;
}

=item PgLeader::Process::reload($node)

Reloads the configuration of a PostgreSQL::Test::Cluster, and waits until it is in
force in the postmaster and in each worker of pg_leader.  Sessions have been
signaled by then, and read it before their next statement.

=back

=cut

sub reload
{
	my ($node) = @_;
	my $postmaster = $node->{_pid};

	$node->reload;
	_wait_until_reloaded($postmaster);

	my %children = children($postmaster);
	_wait_until_reloaded($_, qr/ep_poll|epoll/)
	  foreach grep { title($_) =~ /: pg_leader / } keys %children;
	return;
}

# A process does not report that it has read the files.  It has, once it has taken
# the signal and then gone back to sleep on its latch.  The ticker also sleeps
# while it waits for its disk; the kernel's wait channel tells the two apart.
sub _wait_until_reloaded
{
	my ($pid, $channel) = @_;

	undef $channel unless -e '/proc/self/wchan';
	poll(
		sub {
			my $status = _read($pid, 'status');
			return 1 if $status !~ /^State:\s*[^XZ\s]/m;

			my ($pending) = $status =~ /^ShdPnd:\s*\w*(\w{8})$/m;
			return 0 if hex($pending) & (1 << (POSIX::SIGHUP() - 1));
			return defined $channel
			  ? _read($pid, 'wchan')  =~ $channel
			  : _read($pid, 'status') =~ /^State:\s*S/m;
		}) or die 'timed out waiting for "' . title($pid) . "\" to reload\n";
	return;
}

1;
