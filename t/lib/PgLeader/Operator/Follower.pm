
=head1 NAME

PgLeader::Operator::Follower - follows the printed hints until the cluster is whole

=head1 SYNOPSIS

  my @broken = PgLeader::Operator::Follower->new($operator, $site, $observer)->follow;

=head1 DESCRIPTION

This DBA comes after the careless operator, and knows only the playbook, which runs
C<pg_leaderctl setup> on all hosts, C<pg_leaderctl list> and C<pg_leaderctl check>.  Every other
step is one that L<PgLeader::Operator::Hints> has read in their output, except that firewalls are
opened first, and a volume of which no host has a trace is mounted.  L<PgLeader::Operator::Deeds> carries the steps out.

L<PgLeader::Operator::Topic::Branches> follows the branches that are for other aims, such as a drill.

=cut

package PgLeader::Operator::Follower;

use strict;
use warnings;

use List::Util qw(all any uniq);
use PgLeader::Limits;
use PgLeader::Operator::Deeds;
use PgLeader::Operator::Hints;
use PgLeader::Operator::Judge;
use PgLeader::Operator::Topic::Findings;
use PgLeader::Operator::Truth;
use PgLeader::Process;

# A host often waits in vain for one that has failed, so the --timeout of the playbook is short, in seconds.  It
# is doubled whenever the hints lead to the same steps again, lest a busy machine be taken for a circle.
use constant { ROUNDS => 14, REPETITIONS => 3, TIMEOUT => 8 };

=over

=item PgLeader::Operator::Follower->new($operator, $site, $observer)

Returns a follower for the present state of the hosts, or nothing if no copy of the data is left.

=item $follower->follow

Returns nothing once the cluster is whole or the judge has objected, and otherwise a line that says what
has kept the cluster from being whole.

=back

=cut

sub new
{
	my ($class, $operator, $site, $observer) = @_;
	my $truth = PgLeader::Operator::Truth->new($site, $observer) or return;

	return bless {
		operator => $operator,
		site     => $site,
		observer => $observer,
		truth    => $truth,
		list     => [ uniq 0, 1, 2, $truth->keeper ],
		deeds    => PgLeader::Operator::Deeds->new(
			$operator, $truth, timeout => TIMEOUT)
	}, $class;
}

sub follow
{
	my ($self) = @_;

	$self->{operator}
	  ->announce('a DBA wants the data of host ' . $self->{truth}->keeper);
	PgLeader::Operator::Topic::Findings::diagnose($self->{operator}, $_)
	  foreach grep {
		$_ == $self->{truth}->keeper
		  || ($self->{observer}->answer($_)->{state} // 'plain') !~
		  /^(plain|primary|streaming)$/
	  } $self->{site}->ids;
	$self->{deeds}->take(
		[
			[ 'unblock', $self->{truth}->keeper ],
			map    { [ 'open', $_ ] }
			  grep { $self->{site}->firewall($_) } $self->{site}->ids
		]);
	$self->_mount_unknown_volume;
	return if eval { $self->_follow; 1 } || $self->{operator}->findings;
	return "hints: $@" =~ s/\n\z//r;
}

# No hint can lead to a volume of which no host has a trace, so the manual asks to mount it beforehand.  A database
# that has come into use beneath the mount point is no trace of it.
sub _mount_unknown_volume
{
	my ($self) = @_;
	my $keeper = $self->{truth}->keeper;
	my @hosts  = ($keeper);

	return unless $self->{site}->is_missing($keeper);
	if (@{ $self->{observer}->examine($keeper)->{in_sight} })
	{
		@hosts = grep { $self->{site}->is_missing($_) } @{ $self->{list} };
	}
	elsif (
		any
		{
			PgLeader::Operator::Judge::shows_data(
				$self->{observer}->examine($_))
		} @{ $self->{list} })
	{
		return;
	}
	$self->{operator}->announce("    the manual says: host @hosts: mount");
	$self->{deeds}->take([ map { [ 'mount', $_ ] } @hosts ]);
	return;
}

sub _follow
{
	my ($self) = @_;
	my $deeds = $self->{deeds};
	my (@failed, %count);

	foreach (1 .. ROUNDS)
	{
		my @runs =
		  @failed ? @failed : $deeds->run_playbook(@{ $self->{list} });

		return if $self->{operator}->findings;
		my @steps = $self->_read(@failed = _failed(@runs));

		# If the hints only ask for patience, the other hosts or the findings may tell why it is in vain.
		push @steps, $self->_read(grep { $_->{status} eq '0' } @runs)
		  if @failed && _are_idle(@steps);
		if (_are_idle(@steps))
		{
			my @checks = $self->_check(!@failed);

			return $self->{truth}->demand_whole(@{ $self->{list} })
			  unless @failed || @checks;
			push @failed, @checks;
			push @steps,  $self->_read(@checks);
		}
		die "no hint applies:\n", map { $_->{output} } @failed unless @steps;

		my %is_taken;
		@steps = grep { !$is_taken{"@$_"}++ } @steps;
		my $words = PgLeader::Operator::Hints::words(@steps);
		die "they lead in a circle, to $words:\n",
		  map { $_->{output} } @failed
		  if $count{$words}++ == REPETITIONS;
		$deeds->{timeout} = TIMEOUT * 2**($count{$words} - 1);
		$self->{operator}->announce("    the hints say: $words");
		@failed = _failed($deeds->take(\@steps, @failed));
	}
	die 'the cluster is not whole after ' . ROUNDS . " rounds\n";
}

sub _failed
{
	return grep { $_->{status} ne '0' } @_;
}

sub _are_idle
{
	return all { PgLeader::Operator::Hints::is_idle($_) } @_;
}

sub _read
{
	my ($self, @runs) = @_;
	my $truth  = @runs && $self->{truth}->now(@{ $self->{list} });
	my $choose = sub { $self->{operator}->choose(@_) };

	$truth->{hosts}[ $_->{host} ]{has_waited} = 1
	  foreach grep { $_->{output} =~ /error: gave up waiting/ } @runs;
	return map {
		my $run = $_;
		my @steps;

		eval {
			@steps = PgLeader::Operator::Hints::steps($run, $truth, $choose);
			1;
		}
		  or die "on host $run->{host}, $@$run->{output}";
		@steps;
	} @runs;
}

sub _report
{
	my ($self, $command) = @_;

	$self->{truth}->now(@{ $self->{list} });
	return $self->{deeds}
	  ->run([ $self->{truth}->keeper, 'pg_leaderctl', $command ]);
}

# A busy machine has findings that pass by themselves.  So this asks again for a while if they are not understood,
# and with patience also if they call for no deed.  "list" has no verdict, so only its remedies can end the search.
sub _check
{
	my ($self, $is_patient) = @_;
	my @failed;

	$self->{deeds}->settle;
	if ($self->{operator}->choose(2))
	{
		@failed = $self->_report('list');
		return @failed if eval { !_are_idle($self->_read(@failed)) };
	}
	PgLeader::Process::within(
		$PgLeader::Limits::answer_seconds,
		sub {
			@failed = _failed($self->_report('check'));
			return 1 unless @failed;
			return 1
			  if eval { !_are_idle($self->_read(@failed)) || !$is_patient };
			$self->{deeds}->settle;
			return 0;
		});
	return @failed;
}

1;
