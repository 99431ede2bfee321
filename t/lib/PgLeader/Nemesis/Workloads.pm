
=head1 NAME

PgLeader::Nemesis::Workloads - a role without privileges that exhausts a server

=head1 SYNOPSIS

  my $workload = PgLeader::Nemesis::Workloads->new($database, 'advisory locks');
  $workload->press($primary) while ...;
  my $is_made = $workload->has_exhausted;
  $workload->end;

=head1 DESCRIPTION

These are the workloads of L<PgLeader::Nemesis::Slow>.  Each takes all that a server has of
something, and keeps it for as long as its sessions last.  The role C<hog> has to exist.

=cut

package PgLeader::Nemesis::Workloads;

use strict;
use warnings;

use PgLeaderSession;

# Each workload goes on until the server answers with its SQLSTATE.
my %workloads = (
	'advisory locks'   => { take => \&_take_locks, sqlstate => '53200' },
	'connection slots' =>
	  { take => \&_take_connections, sqlstate => '53300' },
	'temporary files' => { take => \&_take_space, sqlstate => '53100' });

=head1 METHODS

=over

=item PgLeader::Nemesis::Workloads->names

=item PgLeader::Nemesis::Workloads->new($database, $name)

=item $workload->press($id)

Takes whatever that node has left.  The node may be down.

=item $workload->has_exhausted

Whether a server has said that it has no more.

=item $workload->end

Closes all sessions.

=back

=cut

sub names
{
	my @names = sort keys %workloads;
	return @names;
}

sub new
{
	my ($class, $database, $name) = @_;

	return bless {
		%{ $workloads{$name} },
		database => $database,
		sessions => [],
		first    => {},
		cursors  => 0
	}, $class;
}

sub press
{
	my ($self, $id) = @_;

	$self->{take}->($self, $id);
	return;
}

sub has_exhausted
{
	my ($self) = @_;
	return $self->{has_exhausted};
}

sub end
{
	my ($self) = @_;

	$_->close foreach splice @{ $self->{sessions} };
	return;
}

sub _open_session
{
	my ($self, $id) = @_;
	my $node = $self->{database}->node($id);

	push @{ $self->{sessions} },
	  PgLeaderSession->new(
		host    => $node->host,
		port    => $node->port,
		user    => 'hog',
		timeout => 20);
	return $self->{sessions}[-1];
}

# One session for each node.  It connects again if the server has ended it.
sub _session
{
	my ($self, $id) = @_;
	return $self->{first}{$id} //= $self->_open_session($id);
}

# Returns whether the statement has succeeded.
sub _run
{
	my ($self, $session, $sql) = @_;

	return 1 if defined $session->query($sql);
	$self->{has_exhausted} = 1
	  if ($session->sqlstate // '') eq $self->{sqlstate};
	return 0;
}

# The locks that the statement has taken survive its failure.
sub _take_locks
{
	my ($self, $id) = @_;

	$self->_run($self->_session($id),
		'SELECT pg_try_advisory_lock(generate_series(1, 1000000)) OFFSET 1000000'
	);
	return;
}

sub _take_connections
{
	my ($self, $id) = @_;

	1 while $self->_run($self->_open_session($id), 'SELECT');
	return;
}

# A cursor WITH HOLD keeps its temporary file.  A statement that fails gives its file
# back, so ever smaller cursors take the rest.
sub _take_space
{
	my ($self, $id) = @_;
	my $session = $self->_session($id);

	$self->_run($session, q{SET work_mem = '64kB'}) or return;
	foreach my $kilobytes (32_000, 2000, 100)
	{
		1 while $self->_run($session,
				'DECLARE held'
			  . $self->{cursors}++
			  . q{ CURSOR WITH HOLD FOR SELECT repeat('x', 1000),}
			  . " generate_series(1, $kilobytes)");
	}
	return;
}

1;
