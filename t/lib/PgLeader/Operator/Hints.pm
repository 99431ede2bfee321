
=head1 NAME

PgLeader::Operator::Hints - reads the next steps from what pg_leaderctl has printed

=head1 SYNOPSIS

  my @steps = PgLeader::Operator::Hints::steps($run, $truth, $choose);

=head1 DESCRIPTION

This is pure, and knows no repair by itself: it only knows words, which are those of
L<PgLeader::Operator::Phrases>.  It reads a hint sentence by sentence.  A I<branch> is a sentence
whose condition holds and whose actions have anything to do, or one of its alternatives.  After the
first branch, a sentence without a condition is taken for its explanation.  From the message it only
takes what the hint refers to, such as a host.  A quoted command is taken as it is printed.

=cut

package PgLeader::Operator::Hints;

use strict;
use warnings;

use List::Util qw(any pairs uniq);
use PgLeader::Operator::Phrases;

# Returns pairs of a message and a hint: for each finding, for the error that has ended a command, or for each
# warning of a command that has gone on to its end.
sub _advice
{
	my ($status, $output) = @_;

	# "list" breaks its lines.
	my @findings = ($output =~ s/\n  (?!Remedy: )/ /gr) =~
	  /^(?:CRITICAL|WARNING|UNKNOWN) (.*)(?:\n  Remedy: (.*))?/mg;

	return pairs @findings if @findings;
	my @warnings = pairs $output =~
	  /^pg_leaderctl: warning: (.*)\n(?:pg_leaderctl: detail: .*\n)?pg_leaderctl: hint: (.*)/mg;

	return @warnings if $status eq '0';
	my ($error) = $output =~ /.*^pg_leaderctl: error: (.*)/ms
	  or return @warnings ? @warnings : [ $output =~ /(.*)\n*\z/, undef ];

	# A command may pass on the server's error, with the hint that this has.
	my ($message, $hint) = split /^(?:pg_leaderctl: hint: |HINT:  )/m, $error;
	return [ $message, defined $hint ? $hint =~ s/\n.*//sr : undef ];
}

# Removes the first phrase of a table with which the text begins, and returns its meaning, or else undef.
sub _take
{
	my ($text, $case, @table) = @_;

	foreach my $row (pairs @table)
	{
		my ($pattern, $meaning) = @$row;

		next unless $$text =~ s/^(?:$pattern)(?=[ ,;:]|$)//;
		return [ $meaning->($case, @{^CAPTURE}) ];
	}
	return;
}

# Adds the steps of each alternative of a sentence to "branches" or "idle" of the case, whose "was_met" tells
# "Otherwise" of the condition before it.
sub _read_sentence
{
	my ($case, $sentence) = @_;
	my $rest = lcfirst $sentence =~ s/\.$//r;

	return if $rest =~ s/^otherwise,? // && $case->{was_met};
	if (my $answer =
		_take(\$rest, $case, PgLeader::Operator::Phrases::conditions()))
	{
		return unless $case->{was_met} = $answer->[0];
	}
	elsif (@{ $case->{branches} } && $rest !~ /^or /)
	{
		return;
	}

	my $joint = qr/^[,;:]? ?(?:and )?(?:then )?/;
	while ($rest =~ s/$joint(?:or (?:else )?)?(?=.)//)
	{
		my @steps;

		do
		{
			push @steps,
			  @{ _take(\$rest, $case, PgLeader::Operator::Phrases::actions())
				  // die "the words \"$rest\" are not understood\n" };
		} while ($rest =~ s/$joint(?=.)// && $rest !~ /^or /);

		if (any { !is_idle($_) } @steps)
		{
			push @{ $case->{branches} }, \@steps;
		}
		else
		{
			push @{ $case->{idle} }, @steps;
		}
	}
	return;
}

=over

=item PgLeader::Operator::Hints::steps($run, $truth, $choose)

Returns the steps that the output of a run calls for, which are none if no sentence applies.  The
function gets the number of branches, and returns the index of one.  Dies if a hint is missing, or if
there are unknown words and no branch.  The run has C<host>, C<status> and C<output>.
L<PgLeader::Operator::Phrases> describes the truth and the steps.

=item PgLeader::Operator::Hints::is_idle($step)

Whether a step is only to wait or to try again.  Such a step counts only if no branch applies.

=item PgLeader::Operator::Hints::words(@steps)

Describes steps.

=back

=cut

sub steps
{
	my ($run, $truth, $choose) = @_;
	my (@idle, @equalizing, $unknown);

	foreach my $advice (_advice(@$run{qw(status output)}))
	{
		my ($message, $hint) = @$advice;
		my @named = uniq $message =~ /\b(?:db|10\.9\.0\.1)(\d)\b/g;
		my @branches;
		my $case = {
			%$truth,
			here     => $run->{host},
			message  => $message,
			named    => \@named,
			choose   => $choose,
			branches => \@branches,
			idle     => \@idle
		};
		my $differs = $message =~ /\[setting_differs\]/;

		next if @equalizing && !$differs;
		die 'there is no hint for: ' . ($message =~ s/\n*\z/\n/r)
		  unless defined $hint;
		foreach my $sentence (split /(?<=\.) +(?=[A-Z"])/, $hint)
		{
			next if eval { _read_sentence($case, $sentence); 1 };
			$unknown //= $@;
		}
		next unless @branches;
		my @steps = @{ $branches[ $choose->(scalar @branches) ] };

		# Settings do not depend on each other, so all that differ are corrected at once.
		return @steps unless $differs;
		push @equalizing, @steps;
	}
	return @equalizing if @equalizing;
	die $unknown       if $unknown;
	return @idle;
}

sub is_idle
{
	my ($step) = @_;
	return $step->[0] =~ /^(repeat|wait)$/;
}

sub words
{
	my (@steps) = @_;
	return join '; ', map { "host $_->[1]: @$_[0, 2 .. $#$_]" } @steps;
}

1;
