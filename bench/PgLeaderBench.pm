
=head1 NAME

PgLeaderBench - what the benchmarks and other measurements have in common

=head1 DESCRIPTION

A benchmark compares a cluster with a I<peer>, another cluster that differs in
one thing, in the same run and round by round in turn, so that whatever else
the machine does meets both.  It prints medians and their ratio, and fails only
if what it measured was not what it was meant to measure, never as it took
long.

=cut

package PgLeaderBench;

use strict;
use warnings;

use Exporter 'import';
use List::Util qw(max min);
use PgLeader::Cluster;
use POSIX ();
use PostgreSQL::Test::Utils;
use Test::More;
use Time::Local qw(timegm);

our @EXPORT_OK = qw(report percentile median run_or_die);

my $ticks = POSIX::sysconf(POSIX::_SC_CLK_TCK());    # a second

=over

=item report(@text)

Prints a line.  (PostgreSQL's test modules have sent standard output to their
log.)

=cut

sub report
{
	my $output = Test::More->builder->output;
	print $output @_, "\n";
	return;
}

=item percentile($part, @values)

The value that $part of all are not above; 0.5: the median.

=cut

sub percentile
{
	my ($part, @values) = @_;
	my @sorted = sort { $a <=> $b } @values;

	return $sorted[ max(0, int($part * @sorted + 0.999999) - 1) ];
}

sub median
{
	return percentile(0.5, @_);
}

=item compare($unit, $name => \@values, $peer => \@values)

Prints a table of both, and the ratio of their medians.  The peer is optional.

=cut

sub compare
{
	my ($unit,   @rows) = @_;
	my ($values, $peer) = @rows[ 1, 3 ];

	report sprintf '%-24s %7s %9s %9s %9s %9s', $unit, 'rounds', 'min',
	  'median', 'p90', 'max';
	while (my ($name, $times) = splice @rows, 0, 2)
	{
		report sprintf '%-24s %7d %9.2f %9.2f %9.2f %9.2f', $name,
		  scalar @$times, min(@$times), median(@$times),
		  percentile(0.9, @$times), max(@$times);
	}
	report sprintf 'ratio of the medians     %.2f',
	  median(@$values) / median(@$peer)
	  if defined $peer;
	return;
}

=item usage(@pids)

The seconds that these processes, and children that they have waited for, have been
on a processor, and how often the processes have gone to sleep, that is, been woken.

=cut

sub usage
{
	my $seconds = 0;
	my $sleeps  = 0;

	foreach my $pid (@_)
	{
		my @times = split ' ', _read("/proc/$pid/stat") =~ s/.*\)//sr;
		$seconds += ($times[13] + $times[14]) / $ticks if @times;
		foreach my $thread (glob "/proc/$pid/task/*")
		{
			my ($ns) = split ' ', _read("$thread/schedstat");
			$seconds += ($ns // 0) / 1e9;
			$sleeps  += $1
			  if _read("$thread/status") =~
			  /^voluntary_ctxt_switches:\s*(\d+)/m;
		}
	}
	return ($seconds, $sleeps);
}

# Empty if the process has ended.
sub _read
{
	my ($path) = @_;

	open my $file, '<', $path or return '';
	local $/ = undef;
	return readline($file) // '';
}

=item default_timings()

The timings that users have unless they change them; the tests' are shorter.

=cut

sub default_timings
{
	return (
		heartbeat_interval   => '100ms',
		election_timeout_min => '1000ms',
		election_timeout_max => '1500ms');
}

=item time_of_line($log, $pattern)

When the first line that matches was logged, in seconds since 1970; undef if none does.
The server's C<log_timezone> has to be UTC.

=cut

sub time_of_line
{
	my ($log, $pattern) = @_;
	my ($year, $month, $day, $hour, $minute, $second) =
	  $log =~ /^(\d+)-(\d+)-(\d+) (\d+):(\d+):([\d.]+) .*$pattern/m
	  or return undef;

	return timegm(0, $minute, $hour, $day, $month - 1, $year) + $second;
}

=item base_installation()

The parameters of a cluster that runs the commit BASE; none if there is none.

=cut

sub base_installation
{
	return () unless $ENV{BASE_BINDIR};
	return (install_paths => [ ("$ENV{BASE_BINDIR}/..") x 3 ]);
}

=item base_cluster(%params)

A cluster of the commit BASE, which that commit's pg_leaderctl will set up; undef if there
is no BASE.

=cut

sub base_cluster
{
	my (%params) = @_;
	my $bindir   = $ENV{BASE_BINDIR} // return undef;
	my $cluster  = PgLeader::Cluster->new(%params, base_installation());

	$cluster->{launchers}[$_] = [ 'env', "PATH=$bindir:$ENV{PATH}" ]
	  foreach $cluster->ids;
	return $cluster;
}

=item checkpoint($database, $id)

Makes one, however long a session would wait.

=cut

sub checkpoint
{
	my ($database, $id) = @_;

	run_or_die(qw(psql -X -c CHECKPOINT), $database->connection($id));
	return;
}

=item run_or_die(@command)

Unlike system_or_bail(), which ends the program, it fails in a way that can be caught.

=cut

sub run_or_die
{
	my (@command) = @_;

	system_log(@command) == 0 or die "command \"@command\" failed\n";
	return;
}

=item make_plain_standby($database, $primary, $standby)

Recreates a server, as a standby of plain PostgreSQL called "node" and its number
that streams over TCP, as members do, and waits until it has what the primary has.

=cut

sub make_plain_standby
{
	my ($database, $primary, $standby) = @_;
	my ($from, $to) = map { $database->node($_) } $primary, $standby;

	system_or_bail('rm', '-rf', $to->data_dir);
	run_or_die('pg_basebackup', '-R', '-c', 'fast', '-D', $to->data_dir,
		'-d',        sprintf 'host=127.0.0.1 port=%d application_name=node%d',
		$from->port, $standby);
	$to->append_conf('postgresql.conf', 'port = ' . $to->port);
	$database->start($standby);
	$database->wait_for_standbys($primary, $standby);
	return;
}

=item wait_until_healthy($cluster)

Waits until every node votes and hears the others, and returns leader and term.

=cut

sub wait_until_healthy
{
	my ($cluster) = @_;

	foreach my $id ($cluster->ids)
	{
		$cluster->wait_for(
			sub {
				($cluster->status($id)->{note} // '') eq ''
				  && !grep { $_->{is_self} eq 'f' && $_->{reachable} ne 't' }
				  @{ $cluster->peers($id) };
			},
			"node $id to vote and to hear the others");
	}
	return $cluster->wait_for_leader;
}

=item measure_failover($cluster)

Kills the postmaster of the leader, starts it again, and returns the
milliseconds from the kill to the first answer of another node that it leads.
Dies if two nodes led at a time.

=back

=cut

sub measure_failover
{
	my ($cluster) = @_;
	my ($leader, $term) = wait_until_healthy($cluster);

	local $PgLeaderSampler::pause = 0.001;
	my $sampler =
	  $cluster->start_sampler(grep { $_ != $leader } $cluster->ids);
	my $killed = PgLeaderSampler::now();
	$cluster->kill9($leader);
	my @answers;
	$cluster->wait_for(
		sub {
			@answers = grep { defined $_->{token} && $_->{token} > $term }
			  $sampler->samples;
			return scalar @answers;
		},
		'another node to answer that it leads');
	my @samples = $cluster->stop_sampler;
	$cluster->start($leader);

	my @problems = PgLeaderSampler::violations(@samples);
	die "@problems\n" if @problems;
	return (min(map { $_->{after} } @answers) - $killed) * 1000;
}

1;
