
=head1 NAME

PgLeader::Operator::Follower - follows the printed hints until the cluster is whole

=head1 SYNOPSIS

  my @broken = PgLeader::Operator::Follower->new($operator, $site, $observer)->follow;

=head1 DESCRIPTION

This DBA comes after the careless operator, and knows only the playbook, which runs
C<pg_leaderctl setup> on all hosts, and C<pg_leaderctl check>.  Every other step is one that
L<PgLeader::Operator::Hints> has read in their output, except that a volume of which no host has a
trace is mounted first.  This file carries the steps out.

=cut

package PgLeader::Operator::Follower;

use strict;
use warnings;

use List::Util qw(all any uniq);
use PgLeader::Limits;
use PgLeader::Operator::Hints;
use PgLeader::Operator::Judge;
use PgLeader::Operator::Truth;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Text::ParseWords qw(shellwords);

# A host often waits in vain for one that has failed, so the --timeout of the playbook is short, in seconds.  It
# is doubled whenever the hints lead to the same steps again, lest a busy machine be taken for a circle.
use constant { ROUNDS => 14, REPETITIONS => 3, TIMEOUT => 8 };

# Each gets the follower, the host and the argument of a step, and returns the runs whose output is to be read next.
my %deeds = (
	'run'       => \&_run_quoted,
	'add'       => \&_add_option,
	'repeat'    => sub { return },
	'wait'      => \&_wait,
	'secret'    => sub { $_[0]{secret} = $_[0]->_join_file($_[1]); return },
	'unset'     => sub { return $_[0]{site}->unconfigure(@_[ 1, 2 ]) },
	'call'      => sub { $_[0]{site}->ask($_[1], "SELECT $_[2]"); return },
	'start'     => sub { return $_[0]{site}->start($_[1]) },
	'stop'      => sub { return $_[0]{site}->stop($_[1]) },
	'mount'     => sub { return $_[0]{site}->mount($_[1]) },
	'permit'    => sub { return $_[0]{site}->restore_permissions($_[1]) },
	'move away' => sub { return $_[0]{site}->move_away(@_[ 1, 2 ]) });

=over

=item PgLeader::Operator::Follower->new($operator, $site, $observer)

Returns a follower for the present state of the hosts, or nothing if no copy of the data is left.

=item $follower->follow

Returns nothing once the cluster is whole, and otherwise a line that says what has kept it from that.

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
		secret   => sprintf("%064d\n", 0),
		timeout  => TIMEOUT
	}, $class;
}

sub follow
{
	my ($self) = @_;

	$self->{operator}
	  ->announce('a DBA wants the data of host ' . $self->{truth}->keeper);
	$self->_mount_unknown_volume;
	return if eval { $self->_follow; 1 };
	return "hints: $@" =~ s/\n\z//r;
}

# No hint can lead to a volume of which no host has a trace, so the manual asks to mount it beforehand.
sub _mount_unknown_volume
{
	my ($self) = @_;
	my $keeper = $self->{truth}->keeper;

	return
	  if !$self->{site}->is_missing($keeper)
	  || any
	{
		PgLeader::Operator::Judge::shows_data($self->{observer}->examine($_))
	} @{ $self->{list} };
	$self->{operator}->announce("    the manual says: host $keeper: mount");
	$self->{site}->mount($keeper);
	return;
}

sub _follow
{
	my ($self) = @_;
	my (@failed, %count);

	foreach (1 .. ROUNDS)
	{
		my @runs  = @failed ? @failed : $self->_run_playbook;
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
		my $words = join '; ',
		  map { "host $_->[1]: @$_[0, 2 .. $#$_]" } @steps;
		die "they lead in a circle, to $words:\n",
		  map { $_->{output} } @failed
		  if $count{$words}++ == REPETITIONS;
		$self->{timeout} = TIMEOUT * 2**($count{$words} - 1);
		$self->{operator}->announce("    the hints say: $words");
		@failed = _failed($self->_take(\@steps, @failed));
	}
	die 'the cluster is not whole after ' . ROUNDS . " rounds\n";
}

# Returns the runs of the steps.  If these only clear the way for a quoted command, that is run again.
sub _take
{
	my ($self, $steps, @failed) = @_;
	my @runs = map { $deeds{ $_->[0] }->($self, @$_[ 1, 2 ]) } @$steps;

	return @runs if @runs;
	return map { $self->_run([ $_->{host}, @{ $_->{words} } ]) }
	  grep { "@{ $_->{words} }" !~ /--nodes=| check$/ } @failed;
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
	my $truth = @runs && $self->{truth}->now(@{ $self->{list} });

	return map {
		my $run = $_;
		my @steps;

		eval { @steps = PgLeader::Operator::Hints::steps($run, $truth); 1 }
		  or die "on host $run->{host}, $@$run->{output}";
		@steps;
	} @runs;
}

# Takes a host and a command for each run.
sub _run
{
	my ($self, @commands) = @_;
	my @runs = $self->{site}
	  ->run($PostgreSQL::Test::Utils::timeout_default, @commands);

	while (my ($index, $run) = each @runs)
	{
		my (undef, @words) = @{ $commands[$index] };

		$run->{words} = \@words;
		$self->{last_command}[ $run->{host} ] = \@words
		  unless "@words" =~ / check$/;
		$self->{operator}->announce(
				"host $run->{host}: "
			  . join(' ', grep { !/^--(set|secret-file|nodes)=/ } @words)
			  . ": $run->{status}"
			  . (
				$run->{output} =~ /(?:: error:|^CRITICAL|^WARNING)( .*)/m
				? ",$1"
				: ''));
	}
	return @runs;
}

sub _run_playbook
{
	my ($self)  = @_;
	my $site    = $self->{site};
	my @command = (
		qw(pg_leaderctl setup),
		'--nodes=' . join(',', map { "10.9.0.1$_" } @{ $self->{list} }),
		'--secret-file=' . $site->private_file('playbook', $self->{secret}),
		"--timeout=$self->{timeout}");

	return $self->_run(
		map {
			[
				$_, @command,
				$site->missing_settings($_),
				@{ delete $self->{options}{$_} // [] }
			]
		} @{ $self->{list} });
}

# A busy machine has findings that pass by themselves.  So this asks again for a while if they are not understood,
# and with patience also if they call for no deed.
sub _check
{
	my ($self, $is_patient) = @_;
	my @failed;

	$self->_wait;
	PgLeader::Process::within(
		$PgLeader::Limits::answer_seconds,
		sub {
			$self->{truth}->now(@{ $self->{list} });
			@failed = _failed(
				$self->_run(
					[ $self->{truth}->keeper, qw(pg_leaderctl check) ]));
			return 1 unless @failed;
			return eval { !_are_idle($self->_read(@failed)) || !$is_patient };
		});
	return @failed;
}

sub _wait
{
	my ($self) = @_;

	$self->{observer}->settle($self->{timeout});
	return;
}

sub _join_file
{
	my ($self, $host) = @_;
	return $self->{site}->join_file($host // $self->{truth}->keeper) // '';
}

# The hosts have no sudo, and need none.
sub _run_quoted
{
	my ($self, $host, $command) = @_;
	my $site  = $self->{site};
	my $file  = $site->private_file('cluster.join', $self->_join_file);
	my @words = map { s/\bFILE$/$file/r } shellwords($command =~ s/^sudo //r);

	push @words, $site->missing_settings($host)
	  if $command =~ /pg_leaderctl (init|join|setup)\b/;
	return $self->_run([ $host, @words ]);
}

# The playbook runs on all hosts at once, so its options have to wait for the next round.
sub _add_option
{
	my ($self, $host, $option) = @_;
	my @words = @{ $self->{last_command}[$host] };

	return $self->_run([ $host, @words, $option ])
	  unless any { /^--nodes=/ } @words;
	push @{ $self->{options}{$host} }, $option;
	return;
}

1;
