
=head1 NAME

PgLeader::Operator::Topic::Waits - the promises about a command that waits

=head1 DESCRIPTION

Each line that says "waiting" gives a reason.  And no command waits out its limit for an obstacle that
cannot pass.  The clock cannot tell that on a busy machine, but the hosts can: a node has no primary to
wait for if it has followed the same one all the time, and that has committed before and afterwards.  If the
command cannot log in there, it has to say so at once.

Hosts may also wait for each other, if they have agreed on a creator that has then refused.  Only hints
lead out of that, so this topic has a situation for the DBA.

=cut

package PgLeader::Operator::Topic::Waits;

use strict;
use warnings;

use List::Util qw(any first);
use PgLeader::Limits;
use PgLeader::Operator::Plan qw(step);

sub situations
{
	return 'a first attempt has failed, and another host has the database' =>
	  sub {
		my ($plan) = @_;

		$plan->intend([ 0 .. 2 ], 'setup');
		return step('refused creation', [0]),
		  map { step($_, [1]) } 'repair and boot', 'rows';
	  };
}

# A table with the name of one of the extension's views makes the database a used one, of which no cluster can be made.
sub _refuse_creation
{
	my ($operator, undef, $host) = @_;
	my $site   = $operator->site;
	my $secret = $site->private_file('secret', sprintf "%064d\n", 0);

	$site->rebuild($_) foreach 0 .. 2;
	$site->start($host);
	$site->ask(
		$host,
		'CREATE TABLE pg_leader_status ()',
		$PgLeader::Limits::answer_seconds);
	$site->run(
		$PgLeader::Limits::answer_seconds,
		map {
			[
				$_,
				qw(pg_leaderctl setup),
				'--nodes=10.9.0.10,10.9.0.11,10.9.0.12',
				"--secret-file=$secret",
				$site->options($_, 'setup')
			]
		} 0 .. 2);
	$site->ask(
		$host,
		'DROP TABLE pg_leader_status',
		$PgLeader::Limits::answer_seconds);
	return;
}

sub actions
{
	return 'refused creation' => \&_refuse_creation;
}

sub _stays
{
	my ($old, $new, $state) = @_;

	return
		 ($old->{state} // '') =~ $state
	  && $old->{epoch}
	  && $old->{epoch} eq ($new->{epoch} // '');
}

=over

=item PgLeader::Operator::Topic::Waits::steady_primary($before, $after, $host)

Returns the primary that a host has been, or has streamed from, throughout a step; or undef.

=back

=cut

sub steady_primary
{
	my ($before, $after, $host) = @_;

	return
	  if !_stays($before->[$host], $after->[$host], qr/^(primary|streaming)$/)
	  || $after->[$host]{is_copy};
	my %has = map { $_ => 1 } @{ $after->[$host]{tables} };

	return first
	{
			 _stays($before->[$_], $after->[$_], qr/^primary$/)
		  && $after->[$_]{members}{$host}
		  && @{ $after->[$_]{commits} }
		  && any { $has{$_} }
		  @{ $before->[$_]{commits} }
	} keys @$after;
}

# The line about the checkpoint is that of pg_basebackup.
sub _bare_lines
{
	my ($judge, $run) = @_;
	my @lines =
	  ($run->{output} // '') =~
	  /^(?:pg_leaderctl: )?(waiting for (?!checkpoint$).*)/mg
	  or return;

	$judge->count('reason');
	return
	  map { "reason: host $run->{host} says only \"$_\"" }
	  (first { !/\.  \S/ } @lines) // ();
}

sub _needless_wait
{
	my ($judge, $before, $step, $after, $run) = @_;
	my ($awaited) =
	  ($run->{output} // '') =~
	  /^(?:pg_leaderctl: )?(?:error: gave up waiting|waited [\d.]+ s) for (a primary|a leader)\b/m
	  or return;

	$judge->count('needless wait');
	my $primary = steady_primary($before, $after, $run->{host}) // return;

	# The command may be meant for another cluster.
	return if $step->{told} && !any { $_ == $primary } @{ $step->{told} };
	return "needless wait: host $run->{host} has waited out its limit for"
	  . " $awaited, which host $primary has been all the time";
}

sub promises
{
	my ($judge, $before, $step, $after) = @_;

	return map {
		_bare_lines($judge, $_),
		  _needless_wait($judge, $before, $step, $after, $_)
	} @{ $step->{runs} // [] };
}

1;
