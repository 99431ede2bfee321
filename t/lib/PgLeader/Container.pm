
=head1 NAME

PgLeader::Container - a node whose postmaster is the first process, for tests

=head1 SYNOPSIS

  my $missing = PgLeader::Container::missing();
  plan skip_all => $missing if defined $missing;

  my $container = PgLeader::Container->new($cluster, 0);
  $container->start;
  kill 'TERM', $container->outside($cluster->status(0)->{ticker_pid});
  $container->stop;

=head1 DESCRIPTION

In the official container image the postmaster has process id 1: it adopts the
orphans of its server's processes, and has no pg_ctl beside it.  So it is here,
in a PID namespace that an ordinary user may make.

The node is one of PgLeader::Cluster's that does not run.  Asking it works as
ever; to start and stop it use the methods here.  Process ids that it tells are
those of its namespace.

=cut

package PgLeader::Container;

use strict;
use warnings;

use IPC::Run;

my @unshare =
  qw(unshare --user --map-current-user --pid --fork --kill-child --mount-proc);
my %containers;

# The namespace, and all in it, ends with unshare.
END
{
	my $status = $?;
	$_->{unshare}->kill_kill foreach values %containers;
	$? = $status;
}

=over

=item PgLeader::Container::missing()

Why there can be no such node here; undef if there can.

=cut

sub missing
{
	my $said = '';

	return undef
	  if eval { IPC::Run::run([ @unshare, 'true' ], '>&', \$said) };
	chomp $said;
	return 'an ordinary user cannot make a PID namespace here: '
	  . ($said || $@);
}

=item PgLeader::Container::watcher()

The words to put before a command, so that it runs under a process 1 of its own.  That
prints a line such as "signal 0, nothing left", and exits with the command's status.

=cut

sub watcher
{
	return (@unshare, qw(perl -MPOSIX -e), <<'END');
waitpid(fork || exec('env', '--default-signal', @ARGV), 0);
my $status = $?;
print "\nsignal ", $status & 127, waitpid(-1, WNOHANG) < 0 ? ', nothing' : ', a process', " left\n";
exit $status >> 8;
END
}

=item PgLeader::Container->new($cluster, $id)

=cut

sub new
{
	my ($class, $cluster, $id) = @_;
	return bless { cluster => $cluster, id => $id }, $class;
}

=item $container->start

Starts the server, with the environment of the test, and waits until it
answers.

=cut

sub start
{
	my ($self) = @_;
	my ($cluster, $id) = ($self->{cluster}, $self->{id});
	my $node = $cluster->node($id);

	$self->{unshare} =
	  IPC::Run::start([ @unshare, 'postgres', '-D', $node->data_dir ],
		'<', '/dev/null', '>>', $node->logfile, '2>&1');
	$containers{$self} = $self;
	$cluster->wait_for(
		sub {
			die "the server has ended\n" unless $self->{unshare}->pumpable;
			return defined $cluster->session($id)->query('SELECT 1');
		},
		"node $id to start in a container");
	return;
}

=item $container->outside($pid)

The id by which this test knows a process that has that one in the container.

=cut

sub outside
{
	my ($self, $pid) = @_;
	my %titles = $self->{cluster}->processes($self->{id});

	foreach my $outside (keys %titles)
	{
		open my $file, '<', "/proc/$outside/status" or next;
		my ($inside) = join('', <$file>) =~ /^NSpid:.*\t(\d+)$/m;
		return $outside if defined $inside && $inside == $pid;
	}
	return undef;
}

=item $container->stop

A fast shutdown, by the signal that the image's STOPSIGNAL is.  Returns what
pg_controldata says of the state that it has left.

=back

=cut

sub stop
{
	my ($self) = @_;
	my ($cluster, $id) = ($self->{cluster}, $self->{id});
	my $said = '';

	$cluster->session($id)->close;
	kill 'INT', $self->outside(1);
	$cluster->wait_for(
		sub { !$self->{unshare}->pumpable },
		"the container of node $id to end");
	$self->{unshare}->finish;
	delete $containers{$self};

	IPC::Run::run([ 'pg_controldata', $cluster->node($id)->data_dir ],
		'>', \$said)
	  or die "pg_controldata failed\n";
	my ($state) = $said =~ /^Database cluster state: +(.*)$/m;
	return $state;
}

1;
