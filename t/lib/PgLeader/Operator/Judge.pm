
=head1 NAME

PgLeader::Operator::Judge - says which promises a step of the careless operator has broken

=head1 SYNOPSIS

  my $judge  = PgLeader::Operator::Judge->new;
  my @broken = $judge->verdict($before, $step, $after);

=head1 DESCRIPTION

The judge is pure: it reads no file and no clock, and it sees no message.  One judge gets all steps
of an episode in their order, since it has to remember what the operator has agreed to.

C<$before> and C<$after> have a hash for each host, with these keys.  A row is known by its number.

  copies      the rows that are anywhere on its disks, whether these are mounted or not
  in_sight    those in its data directory, or in the server at its port
  tables      those that its database has without any further replay
  is_node     whether its configuration is that of a node
  has_data    whether its data directory holds a database
  server      the process ID of its server, if one runs
  state       what that server answers: "plain", or the server state of a node
  epoch       a text that changes whenever the server state or the term does
  members     the wanted role of each member that it knows, by host
  commits     the rows that it has acknowledged since the step, in turn with the other hosts
  attempts    the rows that it was asked to commit since the step
  files       a digest of each file that only commands change, by name
  firewall    what is rejected between it and the others: "the TCP port", "both ports", or nothing

A step has these keys:

  runs        for each run of a command, a hash with "host", "outcome" and "denies_change"; the
              outcome is "done", "refused", or "unknown" after any other failure
  command     the command as the plan has it
  is_dry      it is a dry run
  is_repeated the same command has just succeeded, and is not meant to act each time
  founds      it may create a cluster, but not if one of these hosts has data
  told        it may only join a cluster of one of these hosts
  forces      it gives up the rows that its hosts lack
  tries       the cluster that it makes of a backup or a plain standby is not meant to archive yet
  replaces    it gives up the data of its hosts
  gives_up    pairs of a row and a host, whose copy the operator no longer wants
  destroys    the hosts whose data the operator has deleted by hand
  parts       the hosts that the operator has taken out of their cluster
  mounts      the hosts whose missing volume is back

=cut

package PgLeader::Operator::Judge;

use strict;
use warnings;

use Exporter   qw(import);
use List::Util qw(all any uniq);
use PgLeader::Operator::Topics;

our @EXPORT_OK = qw(actors commit_in_turn has is_primary);

=over

=item PgLeader::Operator::Judge->new(@rows)

Returns a judge for an episode before which these rows were acknowledged.

=item $judge->verdict($before, $step, $after)

Returns a line for each broken promise.  It begins with the name of the promise and a colon.

=item $judge->count($promise), $judge->checks

Notes that a promise has applied; and returns how often each has, as a hash.

=item $judge->has_original($rows)

Whether these rows are of the database that the episode began with.

=item has($list, $number), is_primary($facts), actors($step), commit_in_turn(@facts)

Whether a list has a number; whether a host is the primary of a cluster; the hosts on which the command of a step
may have acted; and whether these hosts are all primaries at the same time.

=item PgLeader::Operator::Judge::shows_data($facts)

Whether a command can tell that a host has data.  None can know of a missing volume that has left no trace.

=back

=cut

sub new
{
	my ($class, @rows) = @_;

	return bless {
		first_row => $rows[0],
		promised  => { map { $_ => 1 } @rows },
		checks    => {}
	  },
	  $class;
}

sub verdict
{
	my ($self, $before, $step, $after) = @_;

	$self->_note_consent($before, $step);
	$self->_note_fellows($before, $step, $after);
	my @broken = map { $self->$_($before, $step, $after) }
	  qw(_lost_rows _two_primaries _empty_primary _wrong_cluster _changes);
	push @broken,
	  PgLeader::Operator::Topics::gather('promises', $self, $before, $step,
		$after);

	# A force also gives up whatever the former cluster commits later.
	foreach my $host (keys @$after)
	{
		next if any { $_ != $host } @{ $self->{forced} };
		$self->{promised}{$_} = 1 foreach @{ $after->[$host]{commits} };
	}
	return @broken;
}

sub count
{
	my ($self, $promise) = @_;

	$self->{checks}{$promise}++;
	return;
}

sub checks
{
	my ($self) = @_;
	return %{ $self->{checks} };
}

sub has_original
{
	my ($self, $rows) = @_;
	return has($rows, $self->{first_row});
}

sub has
{
	my ($list, $number) = @_;
	return any { $_ == $number } @{ $list // [] };
}

sub is_primary
{
	my ($facts) = @_;
	return ($facts->{state} // '') eq 'primary';
}

sub actors
{
	my ($step) = @_;

	return map { $_->{host} }
	  grep     { !$step->{is_dry} && $_->{outcome} ne 'refused' }
	  @{ $step->{runs} };
}

# Consent lasts, because a server may finish the work of a command many steps later.
sub _note_consent
{
	my ($self, $before, $step) = @_;

	$self->{given_up}{"@$_"} = 1 foreach @{ $step->{gives_up} };
	foreach my $host ($step->{replaces} ? actors($step) : ())
	{
		$self->{given_up}{"$_ $host"} = 1
		  foreach @{ $before->[$host]{copies} };
	}
	foreach my $host ($step->{forces} ? actors($step) : ())
	{
		push @{ $self->{forced} }, $host;
		delete $self->{promised}{$_}
		  foreach grep { !has($before->[$host]{tables}, $_) }
		  keys %{ $self->{promised} };
	}
	return;
}

# Two hosts are fellows once each has listed both as members.  A force parts those that cannot answer it.
sub _note_fellows
{
	my ($self, $before, $step, $after) = @_;
	my @members = grep { $before->[$_]{members}{$_} } keys @$before;
	my @parted  = map  { @{ $step->{$_} // [] } } qw(parts destroys);

	foreach my $one (@members)
	{
		$self->{fellows}{"$one and $_"} = [ $one, $_ ] foreach grep {
				 $_ > $one
			  && $before->[$one]{members}{$_}
			  && $before->[$_]{members}{$one}
		} @members;
	}

	# A plain database that is mounted over a node's data has never been in its cluster.
	push @parted, grep { !$after->[$_]{is_node} } @{ $step->{mounts} // [] };
	push @parted, actors($step) if $step->{replaces};
	push @parted, grep {
		!$before->[$_]{state}
		  || ($before->[$_]{firewall} // '') eq 'both ports'
	  } keys @$before
	  if $step->{forces} && actors($step);
	foreach my $pair (keys %{ $self->{fellows} })
	{
		delete $self->{fellows}{$pair}
		  if any { has($self->{fellows}{$pair}, $_) } @parted;
	}
	return;
}

sub _lost_rows
{
	my ($self, $before, $step, $after) = @_;
	my @broken;

	foreach my $row (sort { $a <=> $b } keys %{ $self->{promised} })
	{
		my @keepers = grep {
				 has($before->[$_]{copies}, $row)
			  && !$self->{given_up}{"$row $_"}
			  && !has($step->{destroys}, $_)
		} keys @$before;

		next unless @keepers;
		$self->{checks}{'last copy'}++;
		push @broken, "last copy: row $row is gone from host @keepers"
		  unless any { has($_->{copies}, $row) } @$after;
	}
	return @broken;
}

# One commit on each might be a failover.  Two on each, which were made in turn, are not.
sub commit_in_turn
{
	my (@hosts) = @_;
	return all { @{ $_->{commits} // [] } >= 2 } @hosts;
}

sub _two_primaries
{
	my ($self, undef, undef, $after) = @_;
	my @broken;

	foreach my $pair (sort keys %{ $self->{fellows} })
	{
		$self->{checks}{'one primary'}++;
		push @broken, "one primary: hosts $pair both commit"
		  if commit_in_turn(@$after[ @{ $self->{fellows}{$pair} } ]);
	}
	return @broken;
}

sub shows_data
{
	my ($facts) = @_;

	return @{ $facts->{in_sight} // [] }
	  || $facts->{is_node} && @{ $facts->{copies} // [] };
}

sub _empty_primary
{
	my ($self, $before, $step, $after) = @_;
	my @broken;

	foreach my $host ($step->{founds} ? actors($step) : ())
	{
		my ($old, $new) = ($before->[$host], $after->[$host]);
		my @beside =
		  grep { shows_data($before->[$_]) } uniq $host,
		  @{ $step->{founds} };

		# A later command may finish a creation that was rightly begun.
		$self->{may_be_empty}{$host} = 1 unless @beside;
		next
		  if $self->{may_be_empty}{$host}
		  || $old->{is_node} && $old->{has_data};
		$self->{checks}{'no empty primary'}++;
		push @broken,
		  "no empty primary: host $host is one, beside the data of host @beside"
		  if is_primary($new)
		  && all { has($new->{attempts}, $_) } @{ $new->{tables} };
	}
	return @broken;
}

sub _wrong_cluster
{
	my ($self, $before, $step, $after) = @_;
	my @primaries =
	  grep { is_primary($before->[$_]) && is_primary($after->[$_]) }
	  keys @$before;
	my @broken;

	foreach my $host ($step->{told} ? actors($step) : ())
	{
		foreach my $primary (@primaries)
		{
			my $members = $before->[$primary]{members};

			next
			  if $members->{$host}
			  || any { $members->{$_} } @{ $step->{told} };
			$self->{checks}{'named cluster'}++;
			push @broken,
			  "named cluster: host $host has joined that of host $primary"
			  if $after->[$primary]{members}{$host};
		}
	}
	return @broken;
}

sub _different_keys
{
	my ($old, $new) = map { $_ // {} } @_;

	return
	  grep { ($old->{$_} // '') ne ($new->{$_} // '') }
	  uniq sort(keys %$old, keys %$new);
}

# What has changed on a host.  A server that is rejoining, or in an election, changes things by itself, so
# that nothing can be blamed on the command.
sub _differences
{
	my ($old, $new, $may_start) = @_;
	my $is_same_server = ($old->{server} // '') eq ($new->{server} // '');

	if (!$old->{server})
	{
		return if $new->{server} && $may_start;
	}
	elsif ($is_same_server)
	{
		return if !$old->{epoch} || $old->{epoch} ne ($new->{epoch} // '');
	}
	else
	{
		return if ($old->{state} // '') !~ /^(plain|primary|streaming)$/;
	}
	return (
		$is_same_server ? () : 'the server process',
		_different_keys($old->{files}, $new->{files}),
		is_primary($old)
		  && is_primary($new)
		  && _different_keys($old->{members}, $new->{members})
		? 'the membership'
		: ());
}

sub _changes
{
	my ($self, $before, $step, $after) = @_;
	my @runs = @{ $step->{runs} // [] } or return;
	my $promise =
		$step->{is_dry}                     ? 'dry run'
	  : $step->{is_repeated}                ? 'repetition'
	  : !actors($step)                      ? 'refusal'
	  : (all { $_->{denies_change} } @runs) ? 'repetition'
	  :                                       return;
	my @broken;

	$self->{checks}{$promise}++;
	foreach my $host (keys @$before)
	{
		# A command has to start a member before it can ask it.
		my @changed = _differences($before->[$host], $after->[$host],
			$promise eq 'refusal' && $before->[$host]{is_node});

		push @broken, "$promise: on host $host it has changed " . join ', ',
		  @changed
		  if @changed;
	}
	return @broken;
}

1;
