
=head1 NAME

PgLeader::Nemesis::Power - a nemesis whose power cuts lose what was not synced

=head1 SYNOPSIS

  my $nemesis =
	PgLeader::Nemesis::Power->new(layout => 'stored', nodes => 3, seed => 7);

=head1 DESCRIPTION

A L<PgLeader::Nemesis::Members> whose hosts have L<PgLeader::Power>, for every fault that cuts
power.  Most rounds have a fault of L<PgLeader::Nemesis::PowerCuts>, whose kind is C<cuts>.

The run ends after the first round that has lost a commit.  With C<< unsynced => 1 >>
the servers skip the syncs of their WAL, which has to bring that about.

=cut

package PgLeader::Nemesis::Power;

use strict;
use warnings;

use parent qw(PgLeader::Nemesis::Members);

use PgLeader::Chronicle;
use PgLeader::Power;
use PgLeader::Nemesis::PowerCuts;
use PostgreSQL::Test::Utils;

sub new
{
	my ($class, %params) = @_;

	die "power loss needs namespaces for an ordinary user\n"
	  unless PgLeader::Hosts::is_possible();
	my $self     = $class->SUPER::new(%params);
	my $database = $self->{database};

	$self->{cuts} =
	  PgLeader::Nemesis::PowerCuts->new($self,
		@$self{qw(database chronicle power)});
	$self->{decks}{cuts} = [];
	$self->{looks}       = [ 0, 0 ];
	$self->{is_unsynced} = $params{unsynced};
	$database->begin_fault($_, 'wal_is_unsynced')
	  foreach $params{unsynced} ? $database->ids : ();
	$self->sync($database->ids);
	return $self;
}

sub _make_disks
{
	my ($self, %params) = @_;

	$self->{power} = PgLeader::Power->new($self->{database}, $params{seed});
	return;
}

# A btrfs that was full may stay read-only.
sub _kinds
{
	my ($self) = @_;
	my %kinds = $self->SUPER::_kinds;

	return (
		%kinds,
		failures => [ grep { $_ ne 'disk full' } @{ $kinds{failures} } ],
		cuts     => [ PgLeader::Nemesis::PowerCuts->faults ]);
}

sub summary
{
	my ($self) = @_;
	return ($self->SUPER::summary, $self->{power}->summary);
}

=head1 METHODS FOR FAULTS

=over

=item $nemesis->pause($primary)

Pauses the cluster until the round ends.  Returns whether that succeeded.

=back

=cut

sub pause
{
	my ($self, $primary) = @_;

	$self->{may_be_paused} = 1;
	$self->_begin_fault('pause');
	return
	  defined $self->{database}->session($primary)
	  ->query('SELECT pg_leader_alter_cluster(paused => true)');
}

sub sync
{
	my ($self, @ids) = @_;

	$self->{power}->sync(@ids);
	return;
}

sub switch_off
{
	my ($self, @ids) = @_;

	$self->_lose_power(@ids);
	$self->announce("node $_ without power") foreach @ids;
	return;
}

sub start
{
	my ($self, $id) = @_;

	$self->{power}->boot($self->{hosts}, $id);
	return $self->SUPER::start($id);
}

#
# Power
#

sub _cut_power
{
	my ($self, $id) = @_;

	$self->_lose_power($id);
	return "node $id without power";
}

sub _lose_power
{
	my ($self, @ids) = @_;
	my $database = $self->{database};

	foreach my $id (@ids)
	{
		$self->set_away($id, 'off');
		$self->allow_end($id);
	}
	$self->_check_lock_file($_)
	  foreach $self->{power}->cut($self->{hosts}, @ids);
	foreach my $id (@ids)
	{
		$database->node($id)->{_pid} = undef;
		$database->_forget($id);
		$self->{chronicle}->set_state($id, 'down');
	}
	return;
}

# The test removes that file, but pg_ctl would refuse one without a process ID.  So the command
# that the drop-in for systemd runs has to remove such a file.
sub _check_lock_file
{
	my ($self, $id) = @_;
	my $data = $self->{database}->node($id)->data_dir;
	my $file = "$data/postmaster.pid";

	return if !-e $file || slurp_file($file) =~ /\A-?\d+\n/;
	system_log('pg_leaderctl', '--remove-empty-lock-files', $data);
	$self->report("node $id cannot start with its broken postmaster.pid")
	  if -e $file;
	return;
}

sub _reclone
{
	my ($self, $id) = @_;

	$self->{power}->boot($self->{hosts}, $id);
	$self->SUPER::_reclone($id);
	$self->sync($id);
	return;
}

#
# Rounds
#

sub _break
{
	my ($self) = @_;
	my $has_others = grep { $self->_wanted($_) } qw(failures dba outages);

	# Without syncs, other cuts may break a node before they lose a commit.
	return $self->_cut_all_amid_commits
	  if $self->{rounds} <= ($self->{is_unsynced} ? 10 : 1);
	return $self->_play_outage('cuts')
	  if $self->_wanted('cuts') && ($self->_draw < 0.55 || !$has_others);
	return $self->SUPER::_break;
}

# The plainest case first: it takes nothing but synced WAL.
sub _cut_all_amid_commits
{
	my ($self) = @_;

	$self->{chronicle}
	  ->wait_for_commit(PgLeader::Nemesis::Outages::WRITE_PATIENCE)
	  // die "no client commits\n"
	  foreach 1 .. 50;
	$self->_begin_fault('power cut of all');
	$self->switch_off($self->{database}->ids);
	return;
}

sub _end_faults
{
	my ($self) = @_;

	$self->{cuts}->undo;
	return $self->SUPER::_end_faults;
}

sub _is_healthy
{
	my ($self) = @_;

	$self->_resume if $self->{may_be_paused};
	return $self->SUPER::_is_healthy;
}

# Without a leader, any voter takes the call.
sub _resume
{
	my ($self)  = @_;
	my $primary = $self->_find_primary;
	my @ids     = $primary
	  // grep { $self->is_there($_) } $self->{database}->voters;

	foreach my $id (@ids)
	{
		$self->{database}->session($id)
		  ->query('SELECT pg_leader_alter_cluster(paused => false)') // next;
		$self->{may_be_paused} = 0 if defined $primary;
		last;
	}
	return;
}

sub _heal
{
	my ($self) = @_;

	$self->SUPER::_heal;
	$self->_look_for_losses;
	return;
}

# Among the commits that were acknowledged since the last look but one.  The judge of
# the history sees the others in the end.
sub _look_for_losses
{
	my ($self) = @_;
	my $offset = $self->{looks}[0];
	my $text   = PgLeader::Chronicle::_new_lines($self->{history}, \$offset);
	my %numbers;

	push @{ $numbers{$1} }, $2
	  while $text =~ /^\S+ \S+ \S+ append (\d+) (\d+) ok /mg;
	my $rows =
	  $self->{database}->session($self->{primary})
	  ->query('SELECT id, content, pg_leader_is_leader()'
		  . " FROM unnest('{@{[ join ',', keys %numbers ]}}'::bigint[]) AS id"
		  . ' LEFT JOIN lists USING (id)') // return;
	my $lost = 0;

	foreach my $row (@$rows)
	{
		my ($list, $content, $is_leader) = @$row;
		my %is_there = map { $_ => 1 } split /,/, $content // '';

		return if $is_leader ne 't';
		$lost += grep { !$is_there{$_} } @{ $numbers{$list} };
	}
	$self->{looks} = [ $self->{looks}[1], $offset ];
	$self->report("$lost acknowledged commits are lost")
	  if $self->{has_lost} = $lost;
	return;
}

sub _has_seen_enough
{
	my ($self) = @_;
	return $self->{has_lost} || $self->SUPER::_has_seen_enough;
}

1;
