
=head1 NAME

PgLeaderOutage - how long a database accepts no writes after a fault

=head1 SYNOPSIS

  my $outage = PgLeaderOutage::measure($database, $primary,
      sub { $database->power_off($primary) });
  print "$outage->{ms} ms, $outage->{lost} rows lost\n";

=head1 DESCRIPTION

A client inserts one row after another into a L<PgLeader::Cluster>, or into one that
something else manages, while its primary is lost.  The outage is the longest time
between two of its acknowledged commits, from the fault until shortly after the next
primary's first one.  A second client knows the former primary only, and would be
the one to notice two primaries.

A primary that is sick may go on committing slowly, which leaves no long gap.  For such
faults, measure_recovery() judges the throughput of several clients.

=cut

package PgLeaderOutage;

use strict;
use warnings;

use Fcntl qw(SEEK_SET);
use IPC::Run;
use List::Util qw(all max);
use PgLeader::Build;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Time::HiRes qw(sleep time);

# The next primary is watched for so long, as its first checkpoint begins then.
use constant AFTERMATH_SECONDS => 0.3;

# Each attempt makes the servers fork, on the processors that the failover needs.
use constant RECONNECT_MS => 5;

# That matters more with the many clients of measure_proxy().
use constant PROXY_RECONNECT_MS => 20;

# For measure_recovery(): its clients, how long their former throughput is measured, and for
# how many seconds in a row they must have half of it.
use constant POOL_SIZE      => 4;
use constant FORMER_SECONDS => 5;
use constant STEADY_SECONDS => 5;

use constant WARM_UP_SECONDS => 0.2;
use constant ROWS_PER_CLIENT => 1_000_000_000;
use constant TAIL_BYTES      => 256;

my $clients = 0;
my $folder;
my %running;

# Into a file: with a full pipe the client would wait for this program.  With a kind, it is application.c.
sub _start_client
{
	my ($connection, $pause_ms, $kind) = @_;

	$folder //= PostgreSQL::Test::Utils::tempdir();
	my $first     = ++$clients * ROWS_PER_CLIENT;
	my $client    = { path => "$folder/client$clients" };
	my @arguments = ($connection, $first, $pause_ms);
	append_to_file($client->{path}, '');
	$client->{run} = IPC::Run::start(
		$kind
		? [ PgLeader::Build::program('application'), $kind, @arguments ]
		: PgLeader::Writer::command(@arguments),
		'<', '/dev/null', '>>', $client->{path}, '2>', '/dev/null');
	return $running{$client} = $client;
}

sub _parse
{
	my ($line) = @_;
	my %answer;

	@answer{qw(row port time backend waited)} = split ' ', $line;
	return \%answer;
}

# Reads little, as it shares the processors with the failover.
sub _last_answer
{
	my ($client) = @_;

	open my $file, '<', $client->{path}
	  or die "could not open \"$client->{path}\": $!";
	seek $file, max(0, (-s $file) - TAIL_BYTES), SEEK_SET;
	read $file, my $tail, TAIL_BYTES;
	return $tail =~ /\n(.+)\n.*\z/ ? _parse($1) : undef;
}

sub _await_answer
{
	my ($database, $client, $is_wanted, $what) = @_;

	return $database->wait_for(
		sub {
			my $answer = _last_answer($client);
			return defined $answer && $is_wanted->($answer) ? $answer : undef;
		},
		$what);
}

# All that the client has been told to be committed.
sub _answers
{
	my ($client) = @_;
	return map { _parse($_) } slurp_file($client->{path}) =~ /(.+)\n/g;
}

# Returns its answers.
sub _end_client
{
	my ($client) = @_;

	delete $running{$client};
	$client->{run}->kill_kill(grace => 1);
	my @answers = _answers($client);
	unlink $client->{path};
	return @answers;
}

# Counts what a server acknowledged after another one had taken over.
sub _count_late
{
	my (@answers) = sort { $a->{time} <=> $b->{time} } @_;
	my %left;
	my $port = 0;
	my $late = 0;

	foreach my $answer (@answers)
	{
		if ($answer->{port} != $port)
		{
			$left{$port} = 1;
			$port = $answer->{port};
		}
		$late++ if $left{$port};
	}
	return $late;
}

# Its beginning and its end.
sub _longest_gap
{
	my ($from, $to, @times) = @_;
	my @gap = (0, 0);

	foreach
	  my $i (grep { $times[$_] > $from && $times[$_] <= $to } 1 .. $#times)
	{
		@gap = @times[ $i - 1, $i ]
		  if $times[$i] - $times[ $i - 1 ] > $gap[1] - $gap[0];
	}
	return @gap;
}

sub _commit_times
{
	my (@pool) = @_;
	my @times =
	  sort { $a <=> $b } map { $_->{time} } map { _answers($_) } @pool;
	return @times;
}

# The first of these sorted times that begins STEADY_SECONDS seconds with at least $rate commits
# in each; undef if none does.
sub _first_steady
{
	my ($rate, @times) = @_;

	foreach my $i (0 .. $#times)
	{
		my @counts = (0) x STEADY_SECONDS;

		foreach my $later ($i .. $#times)
		{
			my $second = int($times[$later] - $times[$i]);
			last if $second >= STEADY_SECONDS;
			$counts[$second]++;
		}
		return $times[$i] if all { $_ >= $rate } @counts;
	}
	return undef;
}

# The numbers of rows that measure() describes.  The table is empty afterwards.
sub _verify_rows
{
	my ($database, @answers) = @_;
	my %there =
	  map { $_->[0] => 1 }
	  @{ $database->ask_primary('DELETE FROM written RETURNING id') };

	return (
		acknowledged => scalar @answers,
		lost         => scalar(grep { !$there{ $_->{row} } } @answers),
		late         => _count_late(@answers));
}

=head1 FUNCTIONS

=over

=item measure_proxy($database, $primary, $fault, $kind, $proxy, @servers)

One client writes to each of the connection strings @servers, and F<application.c> of that kind
to $proxy.  Returns the milliseconds for which no server took a row, the longest wait of any of
the application's workers, and the number of acknowledged rows that are lost.

=cut

sub measure_proxy
{
	my ($database, $primary, $fault, $kind, $proxy, @servers) = @_;
	my @direct      = map { _start_client($_, PROXY_RECONNECT_MS) } @servers;
	my $application = _start_client($proxy, PROXY_RECONNECT_MS, $kind);

	_await_answer($database, $_, sub { 1 }, 'a first row')
	  foreach $direct[$primary], $application;

	# The fault has to meet the health checks in any phase.
	sleep WARM_UP_SECONDS + rand;
	my $began = time;
	$fault->();
	my $resumed = $database->wait_for(
		sub {
			max map { $_->{time} }
			  map   { _last_answer($direct[$_]) // () }
			  $database->others($primary);
		},
		'a row on another node');
	_await_answer(
		$database, $application,
		sub { $_[0]{time} > $resumed },
		'a row through the proxy');
	sleep AFTERMATH_SECONDS;

	# It ends only when its slowest worker has committed.
	$application->{run}->signal('TERM');
	$application->{run}->finish or die "the application has failed\n";

	my ($from, $to) = _longest_gap($began, time, _commit_times(@direct));
	my @answers = _end_client($application);
	my $waited =
	  max map { $_->{waited} } grep { $_->{time} > $began } @answers;
	my %rows =
	  _verify_rows($database, @answers, map { _end_client($_) } @direct);

	return (1000 * ($to - $from), 1000 * $waited, $rows{lost});
}

=item end_clients()

Ends those that a failed measure() has left.

=cut

sub end_clients
{
	my @left = values %running;

	_end_client($_) foreach @left;
	return;
}

=item measure($database, $primary, $fault, %option)

Calls $fault under load.  Returns a hash with the outage in C<ms>, its C<began> and
C<ended> in seconds since 1970, and the numbers of rows that were C<acknowledged>,
C<lost>, and acknowledged C<late>: after another server had taken over.

The outage ends with a commit on another server; with the option C<anywhere> also in
a new session on the same one.  The option C<then> is called when the clients have
ended, before the rows are verified.

=cut

sub measure
{
	my ($database, $primary, $fault, %option) = @_;
	my $writer = _start_client($database->connection,           RECONNECT_MS);
	my $loyal  = _start_client($database->connection($primary), RECONNECT_MS);
	my $answer = sub { _await_answer($database, $writer, @_) };

	my $first  = $answer->(sub { 1 }, 'the first commit');
	my $before = $answer->(
		sub { $_[0]{time} > $first->{time} + WARM_UP_SECONDS },
		'more commits');
	die "node $primary is not the primary any more\n"
	  if $before->{port} != $database->node($primary)->port;

	my $fault_at = time;
	$fault->();
	my $key  = $option{anywhere} ? 'backend' : 'port';
	my $next = $answer->(
		sub { $_[0]{$key} != $before->{$key} },
		'a commit after the fault');
	my $last = $answer->(
		sub { $_[0]{time} > $next->{time} + AFTERMATH_SECONDS },
		'more commits after the fault');

	my @answers = _end_client($writer);
	my ($began, $ended) =
	  _longest_gap($fault_at, $last->{time}, map { $_->{time} } @answers);
	push @answers, _end_client($loyal);
	$option{then}->() if defined $option{then};

	return {
		ms    => 1000 * ($ended - $began),
		began => $began,
		ended => $ended,
		_verify_rows($database, @answers)
	};
}

=item measure_recovery($database, $connection, $fault, %option)

Calls $fault while clients with that connection string write.  Each of them keeps its
connection until it gets an error.  Returns a hash with the C<former> commits per second, the
C<seconds> from the fault until the clients steadily have half of that again, and the commits
per second at the C<last>.  It also has the numbers of rows that measure() returns.

C<seconds> is undef if it would exceed the option C<limit>.  The option C<then> is as for measure().

=back

=cut

sub measure_recovery
{
	my ($database, $connection, $fault, %option) = @_;
	my @pool =
	  map { _start_client($connection, RECONNECT_MS) } 1 .. POOL_SIZE;
	my $rate = sub {
		my $from = time - $_[0];
		return grep({ $_ > $from } _commit_times(@pool)) / $_[0];
	};

	_await_answer($database, $_, sub { 1 }, 'the first commit') foreach @pool;
	sleep FORMER_SECONDS;
	my $former = $rate->(FORMER_SECONDS) or die "the clients do not commit\n";

	$fault->();
	my $fault_at = time;
	my $steady_at;
	while (!defined $steady_at
		&& time < $fault_at + $option{limit} + STEADY_SECONDS)
	{
		sleep 1;
		$steady_at = _first_steady($former / 2,
			grep { $_ > $fault_at } _commit_times(@pool));
	}
	undef $steady_at if ($steady_at // 0) > $fault_at + $option{limit};
	my $last = $rate->(STEADY_SECONDS);

	my @answers = map { _end_client($_) } @pool;
	$option{then}->() if defined $option{then};
	return {
		former  => $former,
		seconds => defined $steady_at ? $steady_at - $fault_at : undef,
		last    => $last,
		_verify_rows($database, @answers)
	};
}

1;
