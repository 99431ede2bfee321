
=head1 NAME

PgLeader::Container::Run - "pg_leaderctl run" in a process namespace, for tests

=head1 SYNOPSIS

  my $container = PgLeader::Container::Run->new(
      layout => 'init', volume => $folder, log => $file, variables => \%variables);
  $container->start('--set=work_mem=9MB');
  my ($status, $output) = $container->execute(qw(pg_leaderctl list));
  is($container->stop('INT'), 0);

=head1 DESCRIPTION

A container has process IDs and System V shared memory of its own, and its volume
is a mount point.  It shares the network and the other files with the test.  An
ordinary user can make one, unless PgLeader::Container::missing() says otherwise.

The layout says what process 1 is:

  first    "run" itself
  init     the parent of "run", as with "init: true"
  shared   an unrelated process, as with shareProcessNamespace

The last two reap no orphans, so a test sees what is left to them.  All process
IDs that the methods take and return are those outside the container.

=cut

package PgLeader::Container::Run;

use strict;
use warnings;

use IPC::Run;
use PgLeader::Limits;
use PgLeader::Process;
use PostgreSQL::Test::Utils;

my $init = <<'END';
my $child = fork || exec @ARGV;
$SIG{$_} = sub { kill $_[0], $child } foreach qw(HUP INT QUIT TERM);
waitpid $child, 0;
exit($? & 127 ? 128 + ($? & 127) : $? >> 8);
END

my %running;

END
{
	local $? = $?;
	$_->remove foreach values %running;
}

sub _await
{
	my ($what, $condition) = @_;
	return PgLeader::Process::poll($condition) || die "waited in vain: $what";
}

sub _child_of
{
	my ($parent) = @_;
	return _await("a child of process $parent",
		sub { return (PgLeader::Process::children($parent))[0] });
}

sub _begin
{
	my ($self, @command) = @_;
	return IPC::Run::start(\@command, '<', '/dev/null', '>>', $self->{log},
		'2>&1');
}

sub _with_variables
{
	my ($self, @command) = @_;
	my $variables = $self->{variables};

	return ('env', '--default-signal',
		(map { "$_=$variables->{$_}" } keys %$variables), @command);
}

sub _entering
{
	my ($self, @command) = @_;

	return (
		'nsenter', "--target=$self->{first}",
		qw(--user --preserve-credentials --pid --ipc --mount),
		$self->_with_variables(@command));
}

=over

=item PgLeader::Container::Run->new(%fields)

The fields are C<layout>, C<volume>, C<log> and C<variables>.

=cut

sub new
{
	my ($class, %fields) = @_;
	return bless {%fields}, $class;
}

=item $container->start(@options)

Makes the container, and starts "run" in it with these options.

=cut

sub start
{
	my ($self, @options) = @_;
	my @run    = (qw(pg_leaderctl run), @options);
	my %firsts = (
		first  => \@run,
		init   => [ 'perl', '-e', $init, @run ],
		shared => [qw(sleep infinity)]);

	append_to_file($self->{log}, "\n--- @run\n");
	$self->{offset} = -s $self->{log};
	$self->{keeper} = $self->_begin(
		qw(unshare --user --map-current-user --keep-caps --pid --ipc --fork --kill-child --mount-proc),
		'sh',
		'-c',
		'mount --bind "$0" "$0" && exec setpriv --inh-caps=-all --ambient-caps=-all "$@"',
		$self->{volume},
		$self->_with_variables(@{ $firsts{ $self->{layout} } }));
	$running{$self} = $self;
	$self->{first}  = _child_of($self->{keeper}{KIDS}[0]{PID});
	$self->{main}   = $self->{keeper};
	return if $self->{layout} ne 'shared';

	_await('process 1',
		sub { PgLeader::Process::title($self->{first}) eq 'sleep' });
	$self->{main} = $self->begin(@run);
	return;
}

=item $container->first, $container->run

Process 1, and "run".  The latter is certain only once "run" has said something.

=cut

sub first { return $_[0]{first} }

sub run
{
	my ($self) = @_;

	return $self->{first} if $self->{layout} eq 'first';
	return _child_of(
		  $self->{layout} eq 'init'
		? $self->{first}
		: $self->{main}{KIDS}[0]{PID});
}

=item $container->said

Its output since the last start.

=cut

sub said { return slurp_file($_[0]{log}, $_[0]{offset}) }

=item $container->execute(@command)

As "docker exec".  Returns the exit status and the output.

=cut

sub execute
{
	my ($self, @command) = @_;

	IPC::Run::run([ PgLeader::Process::limited($self->_entering(@command)) ],
		'<', '/dev/null', '>&', \my $output);
	return ($? >> 8, $output);
}

=item $container->begin(@command)

The same in the background, with the output in the log.  Returns a harness of IPC::Run.

=cut

sub begin
{
	my ($self, @command) = @_;
	return $self->_begin($self->_entering(@command));
}

=item $container->stop($signal)

Sends the signal, if there is one, as a runtime would, and waits for the end.  Returns the
exit status as a runtime reports it.

=cut

sub stop
{
	my ($self, $signal) = @_;

	kill $signal, $self->{layout} eq 'shared' ? $self->run : $self->{first}
	  if $signal;
	_await('the end of a container', sub { !$self->{main}->pumpable });
	$self->{main}->finish;
	my $status = $?;

	$self->remove;
	return $status & 127 ? 128 + ($status & 127) : $status >> 8;
}

=item $container->remove

Kills all its processes.

=back

=cut

sub remove
{
	my ($self) = @_;

	return unless delete $running{$self};
	kill 'KILL', $self->{first} if $self->{keeper}->pumpable;
	$_->finish foreach $self->{main}, $self->{keeper};
	return;
}

1;
