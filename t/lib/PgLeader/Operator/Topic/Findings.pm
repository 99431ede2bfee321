
=head1 NAME

PgLeader::Operator::Topic::Findings - the promise that no finding blames a healthy node

=head1 DESCRIPTION

A node is healthy if it is a primary that commits, or streams those commits.  A finding blames it if
it says that the node is down, cut off, or no member, and names no other host that could be at fault.
On a busy machine that may be true for a moment, so it counts only if three reports in a row have it.

=cut

package PgLeader::Operator::Topic::Findings;

use strict;
use warnings;

use List::Util qw(uniq);
use PgLeader::Limits;
use PgLeader::Operator::Topic::Waits;

use constant REPORTS => 3;

my $accusations = join '|', qw(node_down node_silent node_unfit node_not_ready
  not_listening udp_blocked isolated server_removed other_cluster not_a_member
  not_following stream_failed cluster_given_up leader_missing no_leader
  no_majority node_id_shared several_primaries);

sub events
{
	return 'diagnosis' => 4;
}

=over

=item PgLeader::Operator::Topic::Findings::diagnose($operator, $host)

Has the reports of a host judged, until one blames nobody or there are enough.

=back

=cut

sub diagnose
{
	my ($operator, $host) = @_;

	foreach my $command (qw(check list check))
	{
		my ($run) = $operator->site->run($PgLeader::Limits::answer_seconds,
			[ $host, 'pg_leaderctl', $command, '--verbose' ]);

		$run->{outcome} = 'unknown';
		$operator->judge({ command => $command, runs => [$run] }, 1);
		last if $run->{output} !~ /\[($accusations)\]/;
	}
	return;
}

sub actions
{
	return 'diagnosis' => sub { return diagnose($_[0], $_[2]) };
}

# Returns a text for each finding of a run that blames only healthy nodes of one cluster.  A host that is not in that
# cluster may fail to reach them, but must not report its own troubles under their names.
sub _blames
{
	my ($before, $after, $run) = @_;
	my $primary_of = sub {
		PgLeader::Operator::Topic::Waits::steady_primary($before, $after, @_)
		  // -1;
	};

	return map {
		my ($code)    = /\[($accusations)\]$/;
		my @named     = uniq sort { $a <=> $b } /\b(?:db|10\.9\.0\.1)(\d)\b/g;
		my @primaries = uniq map  { $primary_of->($_) } @named;

			 $code
		  && @primaries == 1
		  && $primaries[0] >= 0
		  && ($primary_of->($run->{host}) == $primaries[0]
			|| /^\[\w+\] db\d: /)
		  ? "$code blames host @named"
		  : ();
	  } ($run->{output} =~ s/\n  (?!Remedy: )/ /gr) =~
	  /^(?:CRITICAL|WARNING) (.*)/mg;
}

sub promises
{
	my ($judge, $before, $step, $after) = @_;
	my $former = $judge->{ +__PACKAGE__ } // {};

	return if ($step->{command} // '') !~ /^(check|list)\b/;
	$judge->count('blame');

	my %counts = map { $_ => 1 + ($former->{$_} // 0) }
	  map { _blames($before, $after, $_) } @{ $step->{runs} };
	$judge->{ +__PACKAGE__ } = \%counts;
	return map { "blame: $_, which is healthy" }
	  grep { $counts{$_} == REPORTS } sort keys %counts;
}

1;
