
=head1 NAME

PgLeaderManaged - a replicated database that another program manages

=head1 SYNOPSIS

  my $peer    = PgLeaderPatroni->new('fastest');
  my $primary = $peer->start_database;
  $peer->power_off($primary);
  $peer->start($primary);
  $peer->wait_until_healthy;
  $peer->end;

=head1 DESCRIPTION

Three servers on loopback or on L<PgLeader::Hosts>, each started and watched by an agent of its own, which
the clients, questions and faults of a L<PgLeader::Cluster> work with.  A peer is a
class that inherits from this one.  It has C<start_agent($id)>,
C<wait_until_healthy>, and C<missing>: what it lacks on this machine, undef if
nothing.

=cut

package PgLeaderManaged;

use strict;
use warnings;

use parent qw(PgLeader::Cluster);

use POSIX ();
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;

my $peers = 0;

# PostgreSQL::Test::Cluster has not started the servers, and does not end them.
my $program = $$;
my @started;

END
{
	my $status = $?;
	my @left   = $$ == $program ? @started : ();
	$_->end foreach @left;
	$? = $status;
}

=head1 METHODS

=over

=item PgLeaderManaged->new(%fields)

=cut

sub new
{
	my ($class, %fields) = @_;

	my $self = bless {
		count    => 3,
		name     => 'peer' . $peers++,
		nodes    => [],
		sessions => [],
		running  => { map { $_ => 1 } 0 .. 2 },
		agents   => [],                                 # process ids, by node
		others   => [],                                 # of other programs
		folder   => PostgreSQL::Test::Utils::tempdir(),
		%fields
	}, $class;
	$self->{nodes}[$_] =
	  PostgreSQL::Test::Cluster->new("$self->{name}_node$_")
	  foreach $self->ids;
	return $self;
}

=item PgLeaderManaged::find_missing(@programs)

The first that is not there; undef if all are.

=cut

sub find_missing
{
	foreach my $name (@_)
	{
		return $name unless grep { -x "$_/$name" } split /:/, $ENV{PATH};
	}
	return undef;
}

=item $peer->is_on_hosts, $peer->ip_address($id)

Whether each node has a host of its own; the address at which the others reach a node.

=cut

sub is_on_hosts
{
	my ($self) = @_;
	return defined $self->{launchers};
}

sub ip_address
{
	my ($self, $id) = @_;
	return $self->is_on_hosts ? "10.9.0.1$id" : '127.0.0.1';
}

=item $peer->launch($name, @command)

Starts a program that ends with this one, and returns its process id.  It has a
session of its own, as a service has: Linux shares the processors out among these.
(A backend that waited for a standby when its postmaster died reads its input next,
see SyncRepWaitForLSN(), and ends at its end.)

=cut

sub launch
{
	my ($self, $name, @command) = @_;

	push @started, $self unless grep { $_ == $self } @started;
	my $pid = fork // die "could not fork: $!";
	return $pid if $pid != 0;

	POSIX::setsid();
	open STDIN,  '<',  '/dev/null'                 or POSIX::_exit(126);
	open STDOUT, '>>', "$self->{folder}/$name.log" or POSIX::_exit(126);
	open STDERR, '>&', STDOUT                      or POSIX::_exit(126);
	{
		no warnings 'exec';
		exec qw(setpriv --pdeathsig KILL), @command;
	}
	POSIX::_exit(127);
}

=item $peer->start_database

Starts all, makes the table C<written>, and returns the primary.

=cut

sub start_database
{
	my ($self) = @_;

	$self->start($self->ids);
	my $primary = $self->wait_until_healthy;
	$self->ask($primary, 'CREATE TABLE written (id bigint)');
	return $primary;
}

=item $peer->start(@ids)

Starts the agents that do not run, which start their servers.

=cut

sub start
{
	my ($self, @ids) = @_;

	$self->{agents}[$_] //= $self->start_agent($_) foreach @ids;
	return;
}

# Its process id; nothing if it does not run.
sub _postmaster
{
	my ($self, $node) = @_;

	open my $file, '<', $node->data_dir . '/postmaster.pid' or return;
	chomp(my $pid = <$file> // '');
	return $pid || ();
}

=item $peer->kill9($id), $peer->quit_postmaster($id)

SIGKILL, or an immediate stop; the agent lives, and may start the server again.

=cut

sub kill9
{
	my ($self, $id) = @_;
	kill 'KILL', $self->_postmaster($self->node($id));
	return;
}

sub quit_postmaster
{
	my ($self, $id) = @_;
	kill 'QUIT', $self->_postmaster($self->node($id));
	return;
}

=item $peer->power_off($id)

Ends all processes of the node at once, the agent's too.

=cut

sub power_off
{
	my ($self, $id) = @_;
	my $agent = $self->{agents}[$id];

	# Stopped first, these start no more.
	kill 'STOP', $agent, $self->_postmaster($self->node($id));
	my %processes = $self->processes($id);
	kill 'KILL', keys %processes, _family($agent);
	waitpid $agent, 0;
	$self->{agents}[$id] = undef;
	return;
}

# These processes, and all that they have started.
sub _family
{
	my @family = @_;
	my %children;

	foreach my $path (glob '/proc/[0-9]*/stat')
	{
		open my $file, '<', $path or next;
		my ($pid, $parent) =
		  (readline($file) // '') =~ /^(\d+) \(.*\) \S (\d+) /s;
		push @{ $children{$parent} }, $pid if defined $pid;
	}
	for (my $i = 0; $i < @family; $i++)
	{
		push @family, @{ $children{ $family[$i] } // [] };
	}
	return @family;
}

# What was launched, and all it has started, but for the servers of these nodes.
sub _programs_without
{
	my ($self, @ids) = @_;
	my %servers = map { $self->processes($_) } @ids;

	return
	  grep { !exists $servers{$_} }
	  _family(grep { defined } @{ $self->{agents} }, @{ $self->{others} });
}

=item $peer->end

Ends all of it: first what would start a server again.

=back

=cut

sub end
{
	my ($self)   = @_;
	my @nodes    = @{ $self->{nodes} };
	my @made     = grep { -d $nodes[$_]->data_dir } 0 .. $#nodes;
	my @launched = grep { defined } @{ $self->{agents} },
	  @{ $self->{others} };

	@started = grep { $_ != $self } @started;
	kill 'KILL', $self->_programs_without(@made);
	waitpid $_, 0 foreach @launched;
	@{$self}{qw(agents others)} = ([], []);
	kill 'QUIT', map { $self->_postmaster($nodes[$_]) } @made;
	$self->wait_for(
		sub {
			!grep { my %processes = $self->processes($_); %processes } @made;
		},
		'the end of all servers');
	return;
}

# What to read if it was waited for in vain.
sub dump_all
{
	my ($self, $title) = @_;

	print "$title\n";
	foreach my $path (glob "$self->{folder}/*.log")
	{
		open my $log, '<', $path or next;
		my @lines = <$log>;
		splice @lines, 0, -20 if @lines > 20;
		print "$path:\n", @lines;
	}
	return;
}

1;
