
=head1 NAME

PgLeader::Nemesis::PowerCuts - power cuts at chosen moments, and crashes during a pause

=head1 DESCRIPTION

More L<PgLeader::Nemesis::Outages>, for a cluster with a stored membership and L<PgLeader::Power>.

A cut comes at a sync, a rename or a removal of a file, wherever that leaves the server.
It hits all nodes, one node, or a bare majority, in turn.

=cut

package PgLeader::Nemesis::PowerCuts;

use strict;
use warnings;

use parent qw(PgLeader::Nemesis::Outages);

use IPC::Run;
use PgLeader::Process;

use constant {
	SETUP_PATIENCE => PgLeader::Nemesis::Outages::SETUP_PATIENCE,

	# Seconds for a call to come in a cluster that is whole.
	CALL_PATIENCE => 8
};

my %faults = (
	'cut at a sync'            => \&_cut_at_sync,
	'cut at a rename'          => \&_cut_at_rename,
	'cut in an election'       => \&_cut_in_election,
	'cut in a restart'         => \&_cut_in_restart,
	'cut in recovery'          => \&_cut_in_recovery,
	'cut in a rewind'          => \&_cut_in_rewind,
	'cut in a clone'           => \&_cut_in_clone,
	'cut in a pause'           => \&_cut_in_pause,
	'crash in a paused record' => \&_crash_within_record);

=head1 METHODS

=over

=item PgLeader::Nemesis::PowerCuts->new($nemesis, $database, $chronicle, $power)

=item $cuts->faults, $cuts->make($fault, $case), $cuts->undo

As in L<PgLeader::Nemesis::Outages>.

=back

=cut

sub new
{
	my ($class, $nemesis, $database, $chronicle, $power) = @_;

	return bless {
		nemesis   => $nemesis,
		database  => $database,
		chronicle => $chronicle,
		power     => $power,
		undo      => [],
		turn      => 0,
	}, $class;
}

sub faults
{
	my @names = sort keys %faults;
	return @names;
}

sub make
{
	my ($self, $fault, $case) = @_;

	$self->_at_undo(sub { $self->{power}->disarm });
	return scalar $faults{$fault}->($self, $case);
}

#
# Steps that several faults share
#

sub _digit
{
	return PgLeader::Nemesis::Outages::_digit(@_);
}

sub _any_node
{
	my ($case) = @_;
	return _digit($case, 1) < 6 ? $case->{primary} : $case->{standbys}[0];
}

# That node, and as many others as it is the turn of.
sub _victims
{
	my ($self, $case, $id) = @_;
	my @others = grep { $_ != $id } $case->{primary}, @{ $case->{standbys} },
	  $self->{database}->witnesses;
	my $count =
	  (scalar @others, 0, int((@others + 1) / 2))[ $self->{turn}++ % 3 ];

	@others = reverse @others if _digit($case, 2) < 5;
	return ($id, @others[ 0 .. $count - 1 ]);
}

# Each choice is a pattern, and about how many such calls there will be.
sub _arm
{
	my ($self, $case, $ids, @choices) = @_;
	my ($pattern, $calls) =
	  @{ $choices[ $case->{part} * 10**4 % @choices ] };
	my $count = 1 + $case->{part} * 10**8 % 9973 % $calls;

	$self->{power}->arm($pattern, $count, @$ids);
	$self->_tell("nodes @$ids will fail at call $count of \"$pattern\"");
	return;
}

# The power fails in any case.  Returns whether that was at the call.
sub _cut_when_tripped
{
	my ($self, $seconds, $is_too_late, @victims) = @_;
	my $power = $self->{power};

	PgLeader::Process::within($seconds,
		sub { $power->tripped_at || $is_too_late && $is_too_late->() });
	my $call = $power->tripped_at;
	$self->{nemesis}->switch_off(@victims);
	$power->disarm;
	$self->_tell("that was at: $call") if $call;
	return !!$call;
}

# The server may hang at any moment, so nobody waits for its answer.
sub _send
{
	my ($self, $id, @statements) = @_;
	my $psql = IPC::Run::start(
		[
			'psql', '-X', '-d',
			$self->{database}->node($id)->connstr('postgres'),
			map { ('-c', $_) } @statements
		],
		'<',
		'/dev/null',
		'>&',
		'/dev/null');

	$self->_at_undo(sub { $psql->kill_kill });
	return;
}

sub _hand_over
{
	my ($self, $case) = @_;
	my $node_id = $self->{database}->node_id($case->{standbys}[0]);

	$self->_send($case->{primary}, "SELECT pg_leader_transfer($node_id)");
	return;
}

sub _kill_checkpointer
{
	my ($self, $id) = @_;
	my %processes = $self->{database}->processes($id);

	$self->{nemesis}->set_away($id, 'off');
	kill 'KILL', grep { $processes{$_} =~ /checkpointer/ } keys %processes;
	$self->_tell("node $id: checkpointer killed");
	return;
}

sub _is_in_step
{
	my ($self, $id) = @_;
	return $self->{chronicle}->state_of($id) =~ /^(streaming|primary)$/;
}

# In any order.  Those that return first must not elect a node that lacks a commit.
sub _bring_back
{
	my ($self, $case, @victims) = @_;

	push @victims, shift @victims foreach 1 .. _digit($case, 3);
	foreach my $id (@victims)
	{
		$self->{nemesis}->start($id);
		PgLeader::Nemesis::Outages::_pause(3 * $case->{part}**2)
		  if $id != $victims[-1];
	}
	return;
}

#
# Cuts
#

sub _cut_running
{
	my ($self, $case, $provoke, @choices) = @_;
	my $id      = _any_node($case);
	my @victims = $self->_victims($case, $id);

	$self->_arm($case, \@victims, @choices);
	$provoke->($id);
	my $is_made = $self->_cut_when_tripped(CALL_PATIENCE, undef, @victims);
	$self->_bring_back($case, @victims);
	return $is_made;
}

sub _cut_at_sync
{
	my ($self, $case) = @_;

	return $self->_cut_running(
		$case,
		sub { $self->_send(shift, 'CHECKPOINT') },
		[ '* sync *',          100 ],
		[ '* sync */pg_wal/*', 100 ]);
}

# Checkpoints, the archiver and a promotion rename files.
sub _cut_at_rename
{
	my ($self, $case) = @_;

	return $self->_cut_running(
		$case,
		sub {
			$self->_send($case->{primary}, 'SELECT pg_switch_wal()');
			$self->_hand_over($case);
		},
		[ '* rename *', 8 ]);
}

sub _cut_in_election
{
	my ($self, $case) = @_;

	return $self->_cut_running(
		$case,
		sub { $self->_hand_over($case) },
		[ '* sync */node/state/state', 3 ],
		[ '* *.history',               1 ]);
}

sub _cut_in_restart
{
	my ($self, $case) = @_;

	return $self->_cut_running(
		$case,
		sub { $self->_kill_checkpointer(shift) },
		[ 'postmaster sync *', 5 ],
		[ 'postmaster *',      10 ]);
}

# The power returns for a moment only.
sub _cut_in_recovery
{
	my ($self, $case) = @_;
	my $id      = _any_node($case);
	my @victims = $self->_victims($case, $id);

	$self->{nemesis}->switch_off(@victims);
	$self->_arm(
		$case, [$id],
		[ 'backend *pg_replslot*', 4 ],
		[ 'backend remove *',      6 ],
		[ 'backend sync *',        1000 ],
		[ '* sync */pg_control',   1 ]);
	$self->{nemesis}->start($_) foreach reverse @victims;
	my $is_made = $self->_cut_when_tripped(SETUP_PATIENCE,
		sub { $self->_is_in_step($id) }, @victims);
	$self->_bring_back($case, @victims);
	return $is_made;
}

sub _cut_in_rejoin
{
	my ($self, $case, $prepare, @choices) = @_;
	my $id      = $case->{primary};
	my @victims = $self->_victims($case, $id);

	$self->_let_diverge($case) or return 0;
	$prepare->($id);
	$self->{nemesis}->start($id);

	# The postmaster rejoins after a restart, which leaves time to get here.
	$self->_wait_for_state(SETUP_PATIENCE, $id,
		qr/^(diverged|marking|stopping|stopped|rewinding|cloning|streaming)$/
	);
	$self->_arm($case, [$id], @choices);
	my $is_made = $self->_cut_when_tripped(2 * SETUP_PATIENCE,
		sub { $self->_is_in_step($id) }, @victims);
	$self->_bring_back($case, @victims);
	return $is_made;
}

sub _cut_in_rewind
{
	my ($self, $case) = @_;

	return $self->_cut_in_rejoin(
		$case, sub { },
		[ 'postmaster sync *',   20 ],
		[ 'postmaster rename *', 4 ],
		[ 'pg_rewind *',         20 ]);
}

# pg_rewind cannot read that directory.
sub _cut_in_clone
{
	my ($self, $case) = @_;

	return $self->_cut_in_rejoin(
		$case,
		sub { $self->_put_file(shift, 'pg_wal/lost+found') },
		[ 'postmaster rename *',        25 ],
		[ 'postmaster rename *pg_wal*', 2 ],
		[ 'postmaster remove */base/*', 800 ],
		[ 'pg_basebackup *',            2 ]);
}

#
# Pauses
#

# Only the primary may be elected, and it has to be.
sub _in_pause
{
	my ($self, $case, $crash) = @_;
	my ($nemesis, $primary) = ($self->{nemesis}, $case->{primary});
	my $is_made = 0;

	if ($nemesis->pause($primary))
	{
		$is_made = $crash->();
		my $writer = $self->_expect_writes(undef, 2 * SETUP_PATIENCE);
		$nemesis->report("node $writer has taken over during a pause")
		  if ($writer // $primary) != $primary;
	}
	return $is_made;
}

sub _cut_in_pause
{
	my ($self, $case) = @_;

	return $self->_in_pause($case, sub { $self->_cut_at_sync($case) });
}

# The standbys have the beginning of a record, and the primary will never have its end.
sub _crash_within_record
{
	my ($self, $case) = @_;
	my $primary = $case->{primary};
	my $sql     = 'SELECT WHERE pg_last_wal_receive_lsn()'
	  . ' - pg_last_wal_replay_lsn() BETWEEN 500000 AND 6000000';
	my %processes      = $self->{database}->processes($primary);
	my $have_beginning = sub {

		# Nobody wakes them while that record holds up all others.
		kill 'USR1', grep { $processes{$_} =~ /walsender/ } keys %processes;
		!grep { !@{ $self->{database}->session($_)->query($sql) // [] } }
		  @{ $case->{standbys} };
	};

	return $self->_in_pause(
		$case,
		sub {
			$self->_sicken($primary, 'disk_is_slow');
			$self->_send($primary,
				q{SELECT pg_logical_emit_message(false, '', repeat('x', 8000000))}
			);
			my $is_made =
			  PgLeader::Process::within(SETUP_PATIENCE, $have_beginning);
			my $has_power = _digit($case, 1) < 5;

			$has_power
			  ? $self->_kill_checkpointer($primary)
			  : $self->{nemesis}->switch_off($primary);
			$self->undo;
			$self->{nemesis}->start($primary) unless $has_power;
			return $is_made;
		});
}

1;
