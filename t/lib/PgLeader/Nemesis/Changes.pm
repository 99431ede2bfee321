
=head1 NAME

PgLeader::Nemesis::Changes - what an operator does to the membership while other things fail

=head1 SYNOPSIS

  my $changes = PgLeader::Nemesis::Changes->new($nemesis, $database);

  $changes->begin_round;
  my $name = $changes->choose('node removed');
  $changes->make($name,
	{ primary => 0, place => 0.1, part => 0.3, luck => 0.7 });
  $changes->end_faults;
  $database->wait_for(sub { $changes->complete($database->wait_for_primary) });

=head1 DESCRIPTION

These are the faults of L<PgLeader::Nemesis::Members>.  They keep three to five voters, but
for the time in which a replaced node catches up.  Some are interrupted by the loss of
the leader.  A call that has failed is repeated after the round's faults have ended;
one that has returned never is.

A server that was removed or replaced runs on for some rounds, and clients still try it.

=cut

package PgLeader::Nemesis::Changes;

use strict;
use warnings;

use PgLeader::Process;
use PgLeaderSession;
use PostgreSQL::Test::Utils;

use constant {
	LEAST_VOTERS  => 3,
	MOST_MEMBERS  => 5,
	LINGER_ROUNDS => 3,

	# Seconds to wait for a call, and for a node to catch up.
	PATIENCE => 8
};

# If a fault is not possible now, one of "instead" makes it so.
my %faults = (
	'node added'   => { make => \&_add, instead => ['node removed'] },
	'node removed' =>
	  { make => \&_remove, instead => [ 'node added', 'made a voter' ] },
	'made a replica' =>
	  { make => \&_demote, instead => [ 'made a voter', 'node added' ] },
	'made a voter' =>
	  { make => \&_promote, instead => [ 'made a replica', 'node added' ] },
	'state lost'    => { make => \&_lose_state },
	'host replaced' => { make => \&_replace_host },
	'pause'         => { make => \&_pause });

=head1 METHODS

=over

=item PgLeader::Nemesis::Changes->new($nemesis, $database)

=item $changes->faults

=item $changes->summary

=item $changes->begin_round

Only in a whole cluster.

=cut

sub new
{
	my ($class, $nemesis, $database) = @_;

	return bless {
		nemesis   => $nemesis,
		database  => $database,
		calls     => [],
		lingering => {},
		count     => { map { $_ => 0 } qw(calls interrupted repeated) },
	}, $class;
}

sub faults
{
	my @names = sort keys %faults;
	return @names;
}

sub summary
{
	my ($self) = @_;

	return
	  sprintf 'calls to change the membership: %d, of which %d were'
	  . ' repeated; leaders lost in a change: %d',
	  @{ $self->{count} }{qw(calls repeated interrupted)};
}

sub begin_round
{
	my ($self) = @_;

	# Those that are voters throughout the round.
	$self->{is_firm} = { map { $_ => 1 } $self->{database}->voters };
	return;
}

=item $changes->choose($fault)

That fault if it is possible now, or one that makes it possible, or undef.

=item $changes->make($fault, $case)

A case names the primary, and has three numbers from 0 to 1: C<place> chooses the node,
C<luck> the interruption, and C<part> the rest.  Returns false if nothing was done.

=cut

sub choose
{
	my ($self, $fault) = @_;

	return undef if @{ $self->{calls} };
	return (
		grep { $self->_candidates($_) } $fault,
		@{ $faults{$fault}{instead} // [] })[0];
}

sub make
{
	my ($self, $fault, $case) = @_;
	my @ids = $self->_candidates($fault) or return 0;

	return $faults{$fault}{make}
	  ->($self, $ids[ $case->{place} * @ids ], $case);
}

# The servers that a fault can be about.
sub _candidates
{
	my ($self,    $fault)    = @_;
	my ($nemesis, $database) = @$self{qw(nemesis database)};
	my @replicas =
	  grep { $database->wanted_role($_) eq 'replica' } $database->ids;
	my @spare_voters =
	  keys %{ $self->{is_firm} } > LEAST_VOTERS ? $database->voters : ();
	my %candidates = (
		'node added' =>
		  [ $database->ids < MOST_MEMBERS ? $self->_spare_server : () ],
		'node removed'   => [ @replicas, @spare_voters ],
		'made a replica' => \@spare_voters,
		'made a voter'   => \@replicas,
		'state lost'     => [
			grep { $nemesis->may_lose_node && $nemesis->is_there($_) }
			  $database->ids
		],
		'host replaced' => [ $nemesis->may_lose_node ? $database->ids : () ],
		'pause'         => [ $self->{is_paused} ? () : $database->voters ]);

	return @{ $candidates{$fault} };
}

=item $changes->end_faults

Restarts the servers that are no members, and ends those that have had their
time.

=item $changes->complete($primary)

Repeats the call that has failed, and ends a pause.  $primary can be undef.  Returns
whether nothing is left to do.

=back

=cut

sub end_faults
{
	my ($self) = @_;
	my ($nemesis, $lingering) = @$self{qw(nemesis lingering)};

	foreach my $id (sort keys %$lingering)
	{
		if (++$lingering->{$id} > LINGER_ROUNDS)
		{
			$self->_retire($id);
		}
		elsif ($nemesis->_is_down($id))
		{
			$nemesis->start($id);
		}
	}
	return;
}

sub complete
{
	my ($self, $primary) = @_;
	my $database = $self->{database};

	# It has the same effect whether or not the pause has begun.
	if ($self->{is_paused})
	{
		my @voters = $database->voters;
		my $id     = $primary // $voters[ $self->{resumes}++ % @voters ];

		$self->_session($id)
		  ->query('SELECT pg_leader_alter_cluster(paused => false)')
		  // return 0;
		$self->{nemesis}->announce("node $id has resumed the cluster");
		$self->{is_paused} = 0;
		@{ $self->{calls} } = grep { !$_->{is_pause} } @{ $self->{calls} };
	}
	$self->_attempt($primary) if @{ $self->{calls} } && defined $primary;
	return !@{ $self->{calls} };
}

#
# Calls
#

sub _session
{
	my ($self, $id) = @_;
	my $node = $self->{database}->node($id);

	return PgLeaderSession->new(
		host    => $node->host,
		port    => $node->port,
		timeout => PATIENCE);
}

# "not_on" is a node that must not lead, "done" the error of a call that has taken
# effect before.  "then" gets the result, if there is one, and the leader's session; it
# returns whether it has succeeded.
sub _call
{
	my ($self, $case, %call) = @_;
	my $primary = $case->{primary};

	push @{ $self->{calls} }, \%call;
	$self->{count}{calls}++;
	if ($primary == ($call{not_on} // -1))
	{
		$self->_attempt($primary);
		$primary = $self->{nemesis}->await_primary;
	}
	$self->_attempt($primary, $case->{luck} < 0.35 ? $case : undef)
	  if defined $primary;
	$self->{count}{repeated} += @{ $self->{calls} };
	return 1;
}

sub _attempt
{
	my ($self, $primary, $interruption) = @_;
	my $call    = $self->{calls}[0];
	my $session = $self->_session($primary);

	if ($primary == ($call->{not_on} // -1))
	{
		$session->query('SELECT pg_leader_transfer(node_id)'
			  . ' FROM pg_leader_peers WHERE rank = 0');
		return;
	}

	my $rows =
		$interruption
	  ? $self->_query_interrupted($session, $primary, $interruption)
	  : $session->query("SELECT $call->{sql}");
	my $outcome = defined $rows ? 'done' : $session->error =~ s/\s+/ /gr;

	$self->{nemesis}->announce("node $primary: $call->{sql}: $outcome")
	  if $outcome ne ($call->{outcome} // '');
	my $was_done =
	  defined $call->{outcome} && $call->{done} && $outcome =~ $call->{done};
	$call->{outcome} = $outcome;
	return unless defined $rows || $was_done;
	shift @{ $self->{calls} }
	  if $call->{then}->(defined $rows ? $rows->[0][0] : undef, $session);
	return;
}

# A change takes milliseconds.  The network is cut before, as that takes longer.
sub _query_interrupted
{
	my ($self, $session, $primary, $case) = @_;
	my $is_cut = $case->{luck} * 100 % 2;

	$session->query('SELECT') // return undef;
	$self->_lose_leader($primary, $case) if $is_cut;
	$session->_send('Q', "SELECT $self->{calls}[0]{sql}\0") or return undef;
	if (!$is_cut)
	{
		select undef, undef, undef, 0.03 * $case->{part}**2;
		$self->{database}->freeze($primary);
		$self->_lose_leader($primary, $case);
	}
	return scalar $session->_read_results;
}

sub _lose_leader
{
	my ($self, $primary, $case) = @_;
	my @others = grep { $_ != $primary } $self->{database}->ids;

	$self->{count}{interrupted}++;
	$self->{nemesis}->interrupt(
		$primary,
		$case->{luck} * 100 % 2 ? 'network' : 'power',
		$case->{part} < 0.6
		? $others[ $case->{part} * 1000 % @others ]
		: undef);
	return;
}

# The leader raises a role by itself, when the node has caught up.
sub _interrupt_raise
{
	my ($self, $id, $case) = @_;
	my $nemesis = $self->{nemesis};

	return 1 if $case->{luck} < 0.75 || @{ $self->{calls} };
	PgLeader::Process::within(PATIENCE,
		sub { $nemesis->{chronicle}->state_of($id) eq 'streaming' });
	my $primary = $nemesis->await_primary // return 1;
	select undef, undef, undef, 0.1 * $case->{part};
	$self->_lose_leader($primary, $case);
	return 1;
}

#
# Servers that are no members
#

# One that is off, or else the one that has lingered longest.
sub _spare_server
{
	my ($self) = @_;
	my ($database, $lingering) = @$self{qw(database lingering)};
	my ($id) =
	  sort {
		($lingering->{$b} // 1e9) <=> ($lingering->{$a} // 1e9) || $a <=> $b
	  }
	  grep { !$database->wanted_role($_) } $database->servers;

	return $id;
}

sub _retire
{
	my ($self, $id) = @_;

	defined delete $self->{lingering}{$id} or return;
	$self->{nemesis}->switch_off($id);
	$self->{nemesis}->dismiss($id);
	return;
}

sub _clone
{
	my ($self, $id, $case) = @_;

	$self->_retire($id);
	unlink $self->{nemesis}->_filler($id);
	return $self->_clone_as_new($id, $case->{primary});
}

# A base backup and no state, as "pg_leaderctl setup" leaves them.
sub _clone_as_new
{
	my ($self, $id, $source) = @_;
	my $database = $self->{database};

	$database->clone($id, $source) or return 0;
	append_to_file($database->node($id)->data_dir . '/pg_leader.join', '');
	system_or_bail('rm', '-rf', $database->state_directory($id));
	return 1;
}

sub _dismiss
{
	my ($self, $id) = @_;

	$self->{lingering}{$id} = 0 if $self->{nemesis}->dismiss($id);
	return 1;
}

sub _admit
{
	my ($self, $id, $node_id, $role) = @_;

	$self->{database}->enter($id, $node_id, $role);
	$self->{nemesis}->announce("node $id has ID $node_id");
	$self->{nemesis}->start($id);
	return 1;
}

#
# Faults
#

sub _add
{
	my ($self, $id, $case) = @_;
	my $address = $self->{database}->address($id);
	my $role    = $case->{place} < 0.2 ? 'replica' : 'voter';
	my $find =
	  "SELECT node_id FROM pg_leader_nodes WHERE address = '$address'";

	$self->_clone($id, $case) or return 0;
	$self->_call(
		$case,
		sql  => "pg_leader_add_node('$address', '$role')",
		done => qr/has that address/,
		then => sub {
			my ($node_id, $session) = @_;

			$node_id //= ($session->query($find) // [])->[0][0] // return 0;
			return $self->_admit($id, $node_id, $role);
		});
	return $self->_interrupt_raise($id, $case);
}

sub _remove
{
	my ($self, $id, $case) = @_;

	delete $self->{is_firm}{$id};
	return $self->_call(
		$case,
		sql => 'pg_leader_remove_node('
		  . $self->{database}->node_id($id) . ')',
		not_on => $id,
		done   => qr/no such node/,
		then   => sub { $self->_dismiss($id) });
}

sub _set_role
{
	my ($self, $id, $case, $role) = @_;
	my $node_id = $self->{database}->node_id($id);

	delete $self->{is_firm}{$id};
	return $self->_call(
		$case,
		sql    => "pg_leader_alter_node($node_id, role => '$role')",
		not_on => $role eq 'replica' ? $id : undef,
		then   => sub { $self->{database}->enter($id, $node_id, $role); 1 });
}

sub _demote
{
	my ($self, $id, $case) = @_;
	return $self->_set_role($id, $case, 'replica');
}

sub _promote
{
	my ($self, $id, $case) = @_;

	$self->_set_role($id, $case, 'voter');
	return $self->_interrupt_raise($id, $case);
}

# The node keeps its address, and returns with its old data or with a new copy.
sub _lose_state
{
	my ($self, $id, $case) = @_;
	my ($nemesis, $database) = @$self{qw(nemesis database)};

	delete $self->{is_firm}{$id};
	$nemesis->set_harmed($id);
	$nemesis->switch_off($id);
	system_or_bail('rm', '-rf', $database->state_directory($id));

	my $source = $case->{part} < 0.5 ? $nemesis->await_primary : undef;
	$nemesis->announce(
		"node $id has lost its state"
		  . (
			defined $source
			  && $self->_clone_as_new($id, $source) ? ', and was cloned' : '')
	);
	$nemesis->start($id);
	return $self->_interrupt_raise($id, $case);
}

sub _replace_host
{
	my ($self, $old, $case) = @_;
	my $database = $self->{database};
	my $new      = $self->_spare_server;
	my $address  = $database->address($new);
	my ($node_id, $role) =
	  ($database->node_id($old), $database->wanted_role($old));

	$self->_clone($new, $case) or return 0;
	delete $self->{is_firm}{$old};
	$self->{nemesis}->set_harmed($old);
	$self->_call(
		$case,
		sql    => "pg_leader_alter_node($node_id, address => '$address')",
		not_on => $old,
		then   => sub {
			$self->_dismiss($old);
			return $self->_admit($new, $node_id, $role);
		});
	return $self->_interrupt_raise($new, $case);
}

sub _pause
{
	my ($self, $id, $case) = @_;

	$self->{is_paused} = 1;
	return $self->_call(
		$case,
		sql      => 'pg_leader_alter_cluster(paused => true)',
		is_pause => 1,
		then     => sub { 1 });
}

1;
