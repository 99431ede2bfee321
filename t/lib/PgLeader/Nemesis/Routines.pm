
=head1 NAME

PgLeader::Nemesis::Routines - the manual's restarts, and a partition, under an application

=head1 DESCRIPTION

More L<PgLeader::Nemesis::Outages>, each of which puts a client of L<PgLeader::Nemesis::Shop> to the test.
Other faults do so only by chance.

=cut

package PgLeader::Nemesis::Routines;

use strict;
use warnings;

use parent qw(PgLeader::Nemesis::Outages);

use PgLeader::Chronicle;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;

use constant {
	SETUP_PATIENCE => PgLeader::Nemesis::Outages::SETUP_PATIENCE,
	WRITE_PATIENCE => PgLeader::Nemesis::Outages::WRITE_PATIENCE
};

# Those after which the same primary has to have its unlogged rows.
use constant CLEAN_RESTARTS => ('restart in a pause', 'stop and start');

my %faults = (
	'primary isolated'           => \&_isolate_primary,
	'restart in a pause'         => \&_restart_in_pause,
	'restart with unlogged rows' => \&_restart_by_command,
	'stop and start'             => \&_stop_and_start);

=head1 METHODS

=over

=item PgLeader::Nemesis::Routines->faults

=item PgLeader::Nemesis::Routines->new($nemesis, $database, $chronicle, $shop)

=item $routines->make($fault, $case), $routines->undo

As in L<PgLeader::Nemesis::Outages>, but undo() needs servers that run.

=back

=cut

sub faults
{
	my @names = sort keys %faults;
	return @names;
}

sub new
{
	my ($class, $nemesis, $database, $chronicle, $shop) = @_;

	return bless {
		nemesis   => $nemesis,
		database  => $database,
		chronicle => $chronicle,
		shop      => $shop,
		undo      => [],
	}, $class;
}

sub make
{
	my ($self, $fault, $case) = @_;

	# So the unlogged table has rows, and the clients have found the primary.
	$case->{began}     = PgLeader::Chronicle::now();
	$case->{first_row} = $self->{shop}->await_keeper(SETUP_PATIENCE)
	  // return 0;
	return scalar $faults{$fault}->($self, $case);
}

# The clients still reach it, and the readers do not leave it by themselves.
sub _isolate_primary
{
	my ($self, $case) = @_;
	my $primary = $case->{primary};
	my $others  = join ', ', map { "10.9.0.1$_" } @{ $case->{standbys} };

	# All links at once.  If they failed in turn, the primary might give way and end its sessions.
	$self->{nemesis}->set_away($primary, 'sick');
	$self->{nemesis}->allow_tcp_backoff;
	system_or_bail(qw(ip netns exec), "host$primary", 'nft',
			'add table inet alone;'
		  . ' add chain inet alone input { type filter hook input priority 0; };'
		  . ' add chain inet alone output { type filter hook output priority 0; };'
		  . " add rule inet alone input ip saddr { $others } drop;"
		  . " add rule inet alone output ip daddr { $others } drop");
	$self->_tell("node $primary reaches no other node");
	$self->_expect_writes($primary);

	# Time for all other clients to move, and for the readers to give wrong answers.
	PgLeader::Nemesis::Outages::_pause(3 + 4 * $case->{part});
	return 1;
}

sub _stop_cleanly
{
	my ($self, @ids) = @_;
	my $nemesis = $self->{nemesis};

	foreach my $id (@ids)
	{
		$nemesis->set_away($id, 'off');
		$nemesis->request_stop($id, 'INT');
	}
	$self->{database}->wait_for(
		sub {
			!grep { !$nemesis->_is_down($_) } @ids;
		},
		"nodes @ids to stop");
	$self->_tell("nodes @ids have stopped");
	return;
}

# Returns whether the primary has come back, with no election or crash besides, as a busy machine causes.
sub _has_returned
{
	my ($self, $case) = @_;
	my $chronicle = $self->{chronicle};

	return
		 defined $self->_expect_writes
	  && defined $self->{shop}->await_keeper(WRITE_PATIENCE)
	  && !$chronicle->count_entries(qr/^promoting$/, $case->{began},
		@{ $case->{standbys} })
	  && !$chronicle->count_entries(qr/^(demoting|restarting)$/,
		$case->{began}, $case->{primary});
}

sub _restart_in_pause
{
	my ($self,     $case)    = @_;
	my ($database, $primary) = ($self->{database}, $case->{primary});
	my $call = 'SELECT pg_leader_alter_cluster(paused => %s)';

	$self->_at_undo(sub { $database->change(sprintf $call, 'false') });
	$database->session($primary)->query(sprintf $call, 'true') // return 0;
	$self->_stop_cleanly($primary);
	$self->{nemesis}->start($primary);
	return $self->_has_returned($case);
}

# As in docs/guide/operation.md.
sub _stop_and_start
{
	my ($self, $case) = @_;
	my $primary = $case->{primary};

	$self->_stop_cleanly(@{ $case->{standbys} });

	# The primary may or may not have lost its lease by then.
	PgLeader::Nemesis::Outages::_pause(8 * $case->{part}**2);
	$self->_stop_cleanly($primary);
	$self->{nemesis}->start($primary);
	$self->_wait_for_state(SETUP_PATIENCE, $primary, qr/^awaiting leader$/);
	$self->{nemesis}->start($_) foreach @{ $case->{standbys} };
	return $self->_has_returned($case);
}

# The command has to keep the rows, or to refuse because of them.
sub _restart_by_command
{
	my ($self,     $case)    = @_;
	my ($database, $primary) = ($self->{database}, $case->{primary});

	local @PgLeader::Ctl::launcher = $database->launcher($primary);
	my ($status, undef, $errors) =
	  ctl('restart', '-D', $database->node($primary)->data_dir);
	$self->_tell(
		"pg_leaderctl restart: status $status: $errors" =~ s/\s+/ /gr);
	return 0 if $status != 0 && $errors !~ /unlogged/i;

	my $first_row = $self->{shop}->await_keeper(WRITE_PATIENCE) // return 0;
	$self->{nemesis}
	  ->report('pg_leaderctl restart has emptied the unlogged table')
	  if $status == 0 && $first_row != $case->{first_row};
	return $status == 0 || $first_row == $case->{first_row};
}

1;
