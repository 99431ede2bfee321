
=head1 NAME

PgLeader::Nemesis::Members - a nemesis for clusters with a stored membership

=head1 SYNOPSIS

  my $nemesis =
	PgLeader::Nemesis::Members->new(layout => 'changing', nodes => 3, seed => 7);

=head1 DESCRIPTION

A L<PgLeader::Nemesis> on a cluster that C<setup> has made, in one of three layouts:

=over

=item stored

So many voters.

=item changing

So many voters at first.  The faults of L<PgLeader::Nemesis::Changes>, whose kind is C<changes>,
come before, between and after the others.

=item witness

Two voters and a witness without data.

=back

Each layout has the faults of L<PgLeader::Nemesis::Configuration>, whose kind is C<configuration>.

A cluster is whole only when each node has its wanted role, and knows that.  At most
one node loses its data or state in a round.

=cut

package PgLeader::Nemesis::Members;

use strict;
use warnings;

use parent qw(PgLeader::Nemesis);

use PgLeader::Cluster;
use PgLeader::Nemesis::Changes;
use PgLeader::Nemesis::Configuration;
use PgLeader::Process;
use PostgreSQL::Test::Utils;

sub _make_database
{
	my ($self, $layout, %params) = @_;
	my @voters = ('voter') x delete $params{nodes};
	my $spares = PgLeader::Nemesis::Changes::MOST_MEMBERS + 1 - @voters;
	my %roles  = (
		stored   => \@voters,
		changing => [ @voters, map { 'replica' } 1 .. $spares ],
		witness  => [qw(voter voter witness)]);
	my $database = PgLeader::Cluster->new(%params,
		roles => $roles{$layout} // die "there is no layout \"$layout\"\n");

	if ($layout eq 'changing')
	{
		$self->{changes} = PgLeader::Nemesis::Changes->new($self, $database);
		$self->{decks}{changes} = [];
	}
	return $database;
}

# Spare servers have been members, so they have the secrets and the configuration.  They
# can then be added by SQL, with a fault between any two steps.
sub _start_database
{
	my ($self) = @_;
	my $database = $self->{database};

	$self->_set_up_nodes;
	$self->_admit_clients($_) foreach $database->witnesses;
	foreach
	  my $id (grep { $database->wanted_role($_) eq 'replica' } $database->ids)
	{
		$database->remove($id);
		$database->stop('immediate', $id);
		$self->{chronicle}->set_state($id, 'down');
	}
	$self->{configuration} =
	  PgLeader::Nemesis::Configuration->new($self, $database);
	$self->{decks}{configuration} = [];
	return;
}

sub _set_up_nodes
{
	my ($self) = @_;

	$self->{database}->start_database;
	return;
}

# Clients try a witness too, and libpq gives up at a server that refuses the login.
sub _admit_clients
{
	my ($self, $id) = @_;
	my $file = $self->{database}->node($id)->data_dir . '/pg_hba.conf';

	append_to_file("$file.new",
		"host all @{[ scalar getpwuid $< ]} samenet trust\n"
		  . slurp_file($file));
	rename "$file.new", $file or die "could not replace \"$file\": $!";
	$self->{database}->reload($id);
	return;
}

# A witness has nothing to keep, so it is replaced as a whole.
sub _reclone
{
	my ($self, $id) = @_;
	my $database = $self->{database};

	return $self->SUPER::_reclone($id) unless $database->is_witness($id);
	$database->make_server($id, role => 'witness');
	$database->set_up($id);
	$self->_admit_clients($id);
	return;
}

sub _kinds
{
	my ($self) = @_;

	return (
		$self->SUPER::_kinds,
		configuration => [ PgLeader::Nemesis::Configuration->faults ],
		$self->{changes} ? (changes => [ $self->{changes}->faults ]) : ());
}

sub run
{
	my ($self, $seconds) = @_;

	$self->_wait_until_all_can_lead;
	my $is_whole = $self->SUPER::run($seconds);

	# Such a node starts again from its state file, which clients may not notice.
	my $broken = $self->_count_in_logs(qr/state of node \d+ is inconsistent/);
	$self->report("nodes have broken an invariant $broken times") if $broken;
	return $is_whole;
}

sub configuration_differences
{
	my ($self) = @_;

	$self->_wait_until_all_can_lead;
	return $self->{configuration}->final_differences;
}

sub summary
{
	my ($self) = @_;

	return (
		$self->SUPER::summary,
		$self->{configuration}->summary,
		$self->{changes} ? $self->{changes}->summary : (),
		sprintf 'log lines about a voter that became a witness: %d',
		$self->_count_in_logs(
			qr/was a voter, and is now a (?:witness|suspended voter)/));
}

=head1 METHODS FOR CHANGES

=over

=item $nemesis->await_primary

The node that accepts writes, or undef if none does within a few seconds.

=item $nemesis->is_there($id)

Whether the server runs, and no fault has taken it away.

=item $nemesis->may_lose_node

Whether all nodes have kept their data and state in this round.

=item $nemesis->set_harmed($id)

The node is no part of a majority until the cluster is whole again.

=item $nemesis->dismiss($id)

The server is no member any more.  Returns whether it still has its data.

=item $nemesis->interrupt($id, $how)

Takes the leader away: its C<power>, or its C<network> but for one node if one is named.

=back

=cut

sub await_primary
{
	my ($self) = @_;

	return PgLeader::Process::within(5, sub { defined $self->_find_primary })
	  ? $self->{primary}
	  : undef;
}

sub is_there
{
	my ($self, $id) = @_;
	return !$self->{is_away}{$id} && $self->_has_postmaster($id);
}

sub may_lose_node
{
	my ($self) = @_;

	return !%{ $self->{is_harmed} }
	  && !grep { $_ eq 'data lost' } @{ $self->{round}{faults} };
}

sub set_harmed
{
	my ($self, $id) = @_;

	$self->{is_harmed}{$id} = 1;
	return;
}

sub dismiss
{
	my ($self, $id) = @_;
	my $has_data = ($self->{is_away}{$id} // '') ne 'lost';

	$self->{database}->leave($id);
	delete $self->{database}{running}{$id};
	delete $self->{$_}{$id} foreach qw(is_away may_end must_end);
	return $has_data;
}

sub interrupt
{
	my ($self, $id, $how, $friend) = @_;

	if ($how eq 'network' && $self->{hosts})
	{
		$self->cut($id, $_, 'udp')
		  foreach grep { $_ != $id && $_ != ($friend // -1) }
		  $self->{database}->ids;
		$self->announce("no udp from node $id"
			  . (defined $friend ? " but to node $friend" : ''));
	}
	else
	{
		$self->switch_off($id);
	}
	$self->_begin_fault('leader lost in a change');
	return;
}

#
# Rounds
#

sub _may_lose_data
{
	my ($self) = @_;
	return $self->may_lose_node;
}

sub _break
{
	my ($self) = @_;

	# Such a round often has failures too.
	my $share =
	  $self->_wanted('dba') || $self->_wanted('outages') ? 0.3 : 0.8;

	return $self->_configure
	  if $self->_wanted('configuration') && $self->_draw < $share;
	return $self->SUPER::_break
	  unless $self->{changes} && $self->_wanted('changes');

	my ($choice, $before, $again) = map { $self->_draw } 1 .. 3;
	my $has_others = grep { $self->_wanted($_) } qw(failures dba outages);

	return $self->SUPER::_break if $has_others && $choice < 0.4;
	$self->{changes}->begin_round;
	if ($before < 0.15 && $self->_wanted('dba'))
	{
		$self->_play_dba;
	}
	elsif ($before < 0.45)
	{
		$self->_fail_if_asked;
	}
	foreach (1 .. ($again < 0.4 ? 2 : 1))
	{
		$self->_change;
		$self->_fail_if_asked if $self->_draw < 0.7;
	}
	return;
}

# The command runs in peace, or is killed, or has other faults before or beside it.
sub _configure
{
	my ($self)        = @_;
	my $configuration = $self->{configuration};
	my $name          = $self->_next_fault('configuration');
	my ($place, $part, $fate, $moment) = map { $self->_draw } 1 .. 4;

	my $is_restart = $name =~ /^rolling restart|^restart on/;

	# Roughly how long it takes.
	my $delay = $moment * ($is_restart ? 5 : 1.2);

	$self->_wait_until_all_can_lead;
	if ($is_restart)
	{
		$configuration->begin('setting for a restart',
			[ $self->{primary} ], $part);
		$configuration->complete;
	}
	$self->_fail_if_asked if $fate > 0.8;
	my @hosts = grep { $self->is_there($_) } $self->{database}->ids
	  or return $self->_miss('configuration', $name);

	$self->{made}{$name}++;
	$self->_begin_fault($name);
	@hosts = $hosts[ $place * @hosts ] unless $name =~ /all hosts/;
	$configuration->begin($name, \@hosts, $part);

	# Only without other faults can several runs be judged, so they get more such rounds.
	my $peace = @hosts > 1 ? 0.55 : 0.25;
	return $configuration->complete           if $fate < $peace;
	return $configuration->kill_after($delay) if $fate < $peace + 0.2;
	$self->_wait_a_moment($delay);
	$self->_fail_if_asked;
	return;
}

sub _heal
{
	my ($self) = @_;

	$self->SUPER::_heal;
	$self->report($_) foreach $self->{configuration}->differences;
	return;
}

sub _fail_if_asked
{
	my ($self) = @_;

	$self->_fail if @{ $self->{faults}{failures} };
	return;
}

sub _change
{
	my ($self) = @_;
	my $drawn  = $self->_next_fault('changes');
	my %case   = map { $_ => $self->_draw } qw(place part luck);
	my $name   = $self->{changes}->choose($drawn);

	$case{primary} = $self->await_primary if defined $name;
	push @{ $self->{decks}{changes} }, $drawn    # in another round
	  if !defined $case{primary} || $name ne $drawn;
	return unless defined $case{primary};

	$self->_begin_fault($name);
	return $self->_miss('changes', $name)
	  unless $self->{changes}->make($name, \%case);
	$self->{made}{$name}++ if exists $self->{made}{$name};
	return;
}

sub _end_faults
{
	my ($self) = @_;

	$self->SUPER::_end_faults;
	$self->{changes}->end_faults if $self->{changes};
	return;
}

# The roles are those that the nodes which are there would agree on.
sub _record_groups
{
	my ($self) = @_;
	my $database = $self->{database};
	my $stored =
	  $database->stored_roles(grep { !$self->{is_away}{$_} } $database->ids);
	my $roles = join ' ', 'roles',
	  map { "$_=$stored->{$_}" } sort keys %$stored;

	if (%$stored && $roles ne ($self->{roles} // ''))
	{
		$self->{chronicle}->record($self->{roles} = $roles);
		$self->announce($roles);
	}
	return $self->SUPER::_record_groups;
}

sub _is_healthy
{
	my ($self) = @_;
	my $is_quiet = $self->{configuration}->has_ended;

	$self->_start_ended_servers;
	$self->_record_groups;
	return 0
	  if $self->{changes}
	  && !$self->{changes}->complete(scalar $self->_find_primary);
	return $self->SUPER::_is_healthy && $self->_have_roles && $is_quiet;
}

# Dies if the membership is not what the calls that have returned say.
sub _have_roles
{
	my ($self) = @_;
	my $database = $self->{database};
	my $rows =
	  $database->session($self->{primary})
	  ->query(q{SELECT concat_ws(' ', node_id, address, wanted_role)}
		  . ' FROM pg_leader_nodes WHERE pg_leader_is_leader()') // return 0;
	my $found    = join ', ', sort map { $_->[0] } @$rows;
	my $expected = join ', ', sort map {
		join ' ', $database->node_id($_), $database->address($_),
		  $database->wanted_role($_)
	} $database->ids;
	my %versions;

	return 0 unless @$rows;
	die "the members are $found, but should be $expected\n"
	  if $found ne $expected;
	foreach my $id ($database->ids)
	{
		my $status = $database->try_status($id) // return 0;

		return 0
		  if ($status->{node_role} // '') ne $database->wanted_role($id)
		  || $status->{paused} eq 't';
		$versions{ $status->{membership_version} } = 1;
	}
	return keys %versions == 1;
}

1;
