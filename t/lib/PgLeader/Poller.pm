
=head1 NAME

PgLeader::Poller - asks the nodes' HTTP endpoints for one path, again and again

=head1 SYNOPSIS

  my $poller = PgLeader::Poller->start('/primary', @addresses);
  ...
  my @answers = $poller->stop;
  is(PgLeader::Poller::find_overlap(@answers), undef, 'one primary at a time');

=cut

package PgLeader::Poller;

use strict;
use warnings;

use PgLeader::Http;
use POSIX ();
use PostgreSQL::Test::Utils;
use Time::HiRes qw(CLOCK_MONOTONIC clock_gettime sleep);

use constant PAUSE => 0.02;

sub _poll
{
	my ($test, $path, $address, $file) = @_;

	while (getppid() == $test)
	{
		my $began    = clock_gettime(CLOCK_MONOTONIC);
		my $response = PgLeader::Http::request($address, $path);
		my $ended    = clock_gettime(CLOCK_MONOTONIC);
		my ($term)   = $response->{content} =~ /"term": ?(\d+)/;

		append_to_file(
			$file,
			join(' ',
				$address, $began, $ended, $response->{status}, $term // 0)
			  . "\n");
		sleep PAUSE;
	}
	return;
}

=head1 METHODS

=over

=item PgLeader::Poller->start($path, @addresses)

Each address has a process of its own, so a silent node delays no other.

=cut

sub start
{
	my ($class, $path, @addresses) = @_;
	my $self =
	  bless { file => PostgreSQL::Test::Utils::tempdir() . '/answers' },
	  $class;
	my $test = $$;

	append_to_file($self->{file}, '');
	foreach my $address (@addresses)
	{
		my $pid = fork // die "could not fork: $!";

		# The END blocks would stop the test's servers.
		if ($pid == 0)
		{
			eval { _poll($test, $path, $address, $self->{file}) };
			POSIX::_exit(1);
		}
		push @{ $self->{pids} }, $pid;
	}
	return $self;
}

=item $poller->answers, $poller->stop

The answers so far, each with C<address>, C<status>, the C<term> in its body, and the
times at which the request C<began> and C<ended>.  B<stop> ends the polling first.

=cut

sub answers
{
	my ($self) = @_;

	return map {
		my %answer;
		@answer{qw(address began ended status term)} = split;
		\%answer;
	} slurp_file($self->{file}) =~ /^(.*)\n/mg;
}

sub stop
{
	my ($self) = @_;

	kill 'KILL', @{ $self->{pids} };
	foreach my $pid (@{ $self->{pids} })
	{
		waitpid $pid, 0;
		die 'a poller had ended early' if $? != POSIX::SIGKILL;
	}
	return $self->answers;
}

=item PgLeader::Poller::find_overlap(@answers)

Describes two answers which prove that two nodes claimed the path at once; undef if
there are none.

A node decides at some moment between a request's beginning and its end, so requests that
overlap prove nothing.  But a role passes only to a later term.  So if one node's 200 has
arrived before another is even asked, that one may say 200 only in a later term.

=back

=cut

sub find_overlap
{
	my @by_end = sort { $a->{ended} <=> $b->{ended} }
	  grep { $_->{status} == 200 } @_;
	my @by_beginning = sort { $a->{began} <=> $b->{began} } @by_end;
	my %latest_term;

	foreach my $answer (@by_beginning)
	{
		while (@by_end && $by_end[0]{ended} < $answer->{began})
		{
			my $earlier = shift @by_end;
			$latest_term{ $earlier->{address} } = $earlier->{term};
		}
		foreach
		  my $other (grep { $_ ne $answer->{address} } keys %latest_term)
		{
			return "$answer->{address} said 200 in term $answer->{term},"
			  . " after $other had in term $latest_term{$other}"
			  if $latest_term{$other} >= $answer->{term};
		}
	}
	return undef;
}

1;
