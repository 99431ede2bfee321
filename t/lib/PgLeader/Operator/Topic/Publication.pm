
=head1 NAME

PgLeader::Operator::Topic::Publication - the promise that only a published cluster changes the archive

=head1 DESCRIPTION

An I<attempt> is what C<recover> makes of a backup or a plain standby, with the nodes that join it.  It needs
C<--yes>, and none of its hosts may send a file to the archive until the operator has published it.  The judge
knows attempts from the steps, and not from the mark by which their servers do.  This topic adds a fact of a host:

  is_recovering  whether "recover" has begun to replay its WAL

=cut

package PgLeader::Operator::Topic::Publication;

use strict;
use warnings;

use List::Util                qw(any);
use PgLeader::Operator::Judge qw(actors has is_primary);

sub commands
{
	return 'publish' => 2, 'publish --yes' => 1;
}

sub examine
{
	my ($site, $id, $facts) = @_;

	$facts->{is_recovering} =
	  any { -e $site->disk($id) . "/srv/$_/pg_logical/pg_leader_recovery" }
	  qw(data moved);
	return;
}

sub _is_copy
{
	my ($facts) = @_;

	return $facts->{is_backup}
	  || any { /recovery\.signal$/ || /standby\.signal$/ && !$facts->{is_node} }
	  keys %{ $facts->{files} // {} };
}

# Returns the hosts on which a step has begun an attempt.  If a command has left a copy as it was, a boot may make
# a primary of that, which is the operator's own doing.
sub _founders
{
	my ($before, $step, $after) = @_;

	return unless $step->{forces};
	return grep {
		my ($old, $new) = ($before->[$_], $after->[$_]);

		_is_copy($old)
		  && (is_primary($new)
			|| any { $new->{$_} && !$old->{$_} } qw(is_recovering is_node))
	} actors($step);
}

# Whether a server that the data of an attempt has named commits throughout a step, and can be asked from that host.
sub _has_rival
{
	my ($attempt, $host, $before, $after) = @_;

	return !$before->[$host]{firewall} && any
	{
		my ($old, $new) = ($before->[$_], $after->[$_]);

		$_ != $host
		  && !$old->{firewall}
		  && @{ $old->{commits} // [] }
		  && @{ $new->{commits} // [] }
		  && any { has($attempt->{copies}, $_) } @{ $old->{tables} };
	} @{ $attempt->{names} // [] };
}

# "publish" has to refuse beside a rival, so it counts only if there is none.
sub _note_publication
{
	my ($attempts, $before, $step, $after) = @_;

	return if ($step->{command} // '') !~ /^publish/ || $step->{is_dry};
	foreach my $run (@{ $step->{runs} })
	{
		my $attempt = $attempts->{ $run->{host} } or next;

		next
		  if $run->{outcome} ne 'done' && !$step->{interruption}
		  || _has_rival($attempt, $run->{host}, $before, $after);
		delete @$attempts{
			grep { $attempts->{$_} == $attempt }
			  keys %$attempts
		};
	}
	return;
}

# A node that streams belongs to the attempt of its primary, or like that to none.
sub _note_followers
{
	my ($attempts, $hosts) = @_;

	foreach my $host (
		grep { ($hosts->[$_]{state} // '') eq 'streaming' }
		keys @$hosts)
	{
		my ($primary, @others) =
		  grep { is_primary($hosts->[$_]) && $hosts->[$_]{members}{$host} }
		  keys %{ $hosts->[$host]{members} // {} };

		next if !defined $primary || @others;
		delete $attempts->{$host};
		$attempts->{$host} = $attempts->{$primary} if $attempts->{$primary};
	}
	return;
}

# Each host of an attempt has the same note, which is the facts of the copy that it was made of.
sub promises
{
	my ($judge, $before, $step, $after) = @_;
	my $attempts = $judge->{ +__PACKAGE__ } //= {};
	my @broken;

	delete @$attempts{
		@{ $step->{destroys} // [] },
		grep { $step->{replaces} && !is_primary($after->[$_]) } actors($step)
	};
	foreach my $host (_founders($before, $step, $after))
	{
		$attempts->{$host} //= $before->[$host] if $step->{tries};
		$judge->count('confirmation');
		push @broken, "confirmation: host $host was recovered without --yes"
		  if ($step->{command} // '') =~ /^recover(?!.* --yes)/;
	}
	_note_publication($attempts, $before, $step, $after);
	foreach my $host (sort keys %$attempts)
	{
		$judge->count('published');
		push @broken,
		  "published: host $host has changed the archive, but its cluster is not published"
		  if ($after->[$host]{sent} // 0) > ($before->[$host]{sent} // 0);
	}
	_note_followers($attempts, $after);
	return @broken;
}

1;
