
=head1 NAME

PgLeader::Operator::Topic::Findings - the promise that no finding blames a healthy node

=head1 DESCRIPTION

A node is healthy if it is a primary that commits, or streams those commits.  A finding blames it if
it says that the node is down, cut off, or no member, and names no other host that could be at fault.
On a busy machine that may be true for a moment, so it counts only in a step with C<is_lasting>.

=cut

package PgLeader::Operator::Topic::Findings;

use strict;
use warnings;

use List::Util qw(all any uniq);
use PgLeader::Limits;
use PgLeader::Operator::Topic::Waits;
use PgLeader::Process;

my $accusations = join '|', qw(node_down node_silent node_unfit node_not_ready
  not_listening udp_blocked isolated server_removed other_cluster not_a_member
  not_following stream_failed cluster_given_up leader_missing no_leader
  no_majority node_id_shared several_primaries);

# Returns a hash for each finding of that kind, with its "code", the "hosts" that it names, and whether it is
# reported as a node's "own".
sub _accusations
{
	my ($run) = @_;

	return grep { $_->{code} && @{ $_->{hosts} } } map {
		+{
			code  => (/\[($accusations)\]$/)[0] // '',
			hosts =>
			  [ uniq sort { $a <=> $b } /\b(?:db|10\.9\.0\.1)(\d)\b/g ],
			own => scalar(/^\[\w+\] db\d: /)
		}
	  } ($run->{output} =~ s/\n  (?!Remedy: )/ /gr) =~
	  /^(?:CRITICAL|WARNING) (.*)/mg;
}

sub events
{
	return 'diagnosis' => 4;
}

=over

=item PgLeader::Operator::Topic::Findings::diagnose($operator, $host)

Runs C<check> or C<list> on a host until it accuses no node that seems to work, and has the last run judged.

=back

=cut

sub diagnose
{
	my ($operator, $host) = @_;
	my $command = (qw(check list))[ $operator->choose(2) ];
	my $works   = sub {
		($operator->observer->answer(@_)->{state} // '') =~
		  /^(primary|streaming)$/;
	};
	my $run;
	my $has_passed = PgLeader::Process::within(
		$PgLeader::Limits::answer_seconds / 3,
		sub {
			($run) = $operator->site->run($PgLeader::Limits::answer_seconds,
				[ $host, 'pg_leaderctl', $command, '--verbose' ]);
			return !any {
				all { $works->($_) }
				  @{ $_->{hosts} }
			} _accusations($run);
		});

	$run->{outcome} = 'unknown';
	$operator->judge(
		{ command => $command, runs => [$run], is_lasting => !$has_passed },
		0);
	return;
}

sub actions
{
	return 'diagnosis' => sub { return diagnose($_[0], $_[2]) };
}

# A host that is not in the cluster, as after a replacement, may fail to reach its nodes.  But it must not report
# its own troubles under their names.
sub promises
{
	my ($judge, $before, $step, $after) = @_;
	my $primary_of = sub {
		PgLeader::Operator::Topic::Waits::steady_primary($before, $after, @_)
		  // -1;
	};
	my @broken;

	return unless defined $step->{is_lasting};
	$judge->count('blame');
	foreach my $run ($step->{is_lasting} ? @{ $step->{runs} } : ())
	{
		# The only node of a cluster speaks of itself.  If it is a drill or a copy, it has the name of the original.
		next if keys %{ $after->[ $run->{host} ]{members} // {} } == 1;
		foreach my $finding (_accusations($run))
		{
			my ($primary, @others) =
			  uniq map { $primary_of->($_) } @{ $finding->{hosts} };

			# A primary with a wrong password file commits, but cannot become a standby.
			next
			  if $primary >= 0
			  && any { !($after->[$primary]{accepted}{$_} // 1) }
			  @{ $finding->{hosts} };

			# A stream that is open goes on, although pg_hba.conf would reject the next.
			next
			  if $finding->{code} eq 'node_not_ready'
			  && any { $after->[$_]{rejects_standbys} }
			  @{ $finding->{hosts} };

			# Nor can a node that verifies certificates log in at one that has none.
			my @named = @$after[ @{ $finding->{hosts} } ];
			next
			  if $finding->{code} eq 'node_not_ready'
			  && (any { $_->{verifies} } @named)
			  && (any { $_->{lacks_tls} } @named);
			push @broken,
			  "blame: $finding->{code} blames host @{ $finding->{hosts} }, which is healthy"
			  if $primary >= 0
			  && !@others
			  && ($finding->{own} || $primary_of->($run->{host}) == $primary);
		}
	}
	return @broken;
}

1;
