# flood.pl ROUNDS: what becomes of a database whose nodes are flooded with datagrams?
#
# Each node's port gets RATE datagrams a second: a third is garbage, a third has no
# valid signature, and a third was recorded from the same nodes' former sessions.  A
# client writes meanwhile.  Seconds with and without the flood take turns, but a round
# of it goes on where the last one ended: the flood is one, of ROUNDS times 3 s.

use strict;
use warnings;

use IO::Socket::INET;
use IPC::Run;
use List::Util    qw(max sum);
use PgLeaderBench qw(report);
use PgLeader::Build;
use PgLeader::Cluster;
use PgLeader::Datagram;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Time::HiRes qw(sleep time);

use constant RATE     => 50_000;
use constant SECONDS  => 3;
use constant RECORDED => 60;

my ($rounds) = @ARGV;

my $database = PgLeader::Cluster->new(
	steady   => 0,
	nodes    => 3,
	settings => { PgLeaderBench::default_timings() });

# What the others send to a node that is down: whoever listens has it.
sub record
{
	my ($id) = @_;
	my @recorded;

	$database->stop('fast', $id);
	my $socket = IO::Socket::INET->new(
		Proto     => 'udp',
		LocalAddr => '127.0.0.1',
		LocalPort => $database->udp_port($id)
	) or die "could not take the port of node $id: $!";
	while (@recorded < RECORDED)
	{
		recv $socket, my $datagram, 65536, 0;
		push @recorded, $datagram
		  if length $datagram == PgLeader::Datagram::SIZE;
	}
	close $socket;
	$database->start($id);
	$database->wait_until_healthy;
	return @recorded;
}

# A third of each kind, in turns.
sub mix
{
	return join '', map {
		my $garbage = pack 'C*',
		  map { int rand 256 } 1 .. PgLeader::Datagram::SIZE;
		my $unsigned =
		  substr($_, 0, PgLeader::Datagram::SIGNED_SIZE) . "\0" x 32;
		($garbage, $unsigned, $_)
	} @_;
}

# By t/programs/flooder.c
sub start_flood
{
	my ($id, $datagrams) = @_;
	my $flood = { sent => '' };
	my $file  = PostgreSQL::Test::Utils::tempdir() . "/datagrams$id";

	append_to_file($file, $datagrams);

	$flood->{run} = IPC::Run::start(
		[
			PgLeader::Build::program('flooder'), $database->udp_port($id),
			RATE,                                PgLeader::Datagram::SIZE
		],
		'<', $file, '>',
		\$flood->{sent});
	return $flood;
}

sub stop_flood
{
	my ($flood) = @_;

	$flood->{run}->signal('TERM');
	$flood->{run}->finish;
	return $flood->{sent};
}

# Processor time of each kind of worker, of all nodes together, and of all else that
# these servers are.
sub costs
{
	my %costs;

	foreach my $id ($database->ids)
	{
		my %processes = $database->processes($id);
		foreach my $pid (keys %processes)
		{
			my ($kind) = $processes{$pid} =~ /: pg_leader (\w+)/;
			my ($busy) = PgLeaderBench::usage($pid);
			$costs{ $kind // 'database' } += $busy;
		}
	}
	return \%costs;
}

sub received
{
	return sum(map { $database->datagrams($_) } $database->ids);
}

$database->start_database;
my @datagrams = map { mix(record($_)) } $database->ids;
my $primary   = $database->wait_until_healthy;
my ($leader, $term) = $database->wait_for_leader;
my $writer = PgLeader::Writer->start($database);

# What happens in so many seconds.
sub observe
{
	my ($seconds) = @_;
	my $before    = costs();
	my $received  = received();
	my $began     = time;

	# The writer stands still if nobody takes what it says.
	while (time < $began + $seconds)
	{
		$writer->{run}->pump_nb;
		sleep 0.02;
	}
	my $elapsed = time - $began;
	my $after   = costs();
	return {
		began    => $began,
		seconds  => $elapsed,
		received => (received() - $received) / $elapsed / $database->ids,
		map { $_ => ($after->{$_} - $before->{$_}) / $elapsed } keys %$after
	};
}

my $seconds = SECONDS * $rounds;
my $quiet   = observe($seconds / 2);
my @floods  = map { start_flood($_, $datagrams[$_]) } $database->ids;
$database->wait_for(
	sub {
		!grep { $database->counters($_)->{dropped_magic} == 0 }
		  $database->ids;
	},
	'the flood');
my $flooded = observe($seconds);
my $sent    = sum(map { stop_flood($_) } @floods);
my $later   = observe($seconds / 2);
my ($last_leader, $last_term) = $database->wait_for_leader;
$writer->{run}->signal('TERM');
$writer->{run}->finish;

# When each commit was acknowledged
my @times = map { (split)[2] } split /\n/, $writer->{acknowledged};
foreach my $period ($quiet, $flooded, $later)
{
	my $end = $period->{began} + $period->{seconds};
	$period->{rows} =
	  (grep { $_ >= $period->{began} && $_ < $end } @times) /
	  $period->{seconds};
}
my $gap = max(map { $times[$_] - $times[ $_ - 1 ] } 1 .. $#times);
$quiet->{$_} = ($quiet->{$_} + $later->{$_}) / 2 foreach keys %$quiet;

report sprintf '%-34s %9s %9s %9s', '', 'quiet', 'flooded', 'ratio';
foreach my $line (
	[ received => 'datagrams a second and node', 1 ],
	[ rows     => 'commits a second',            1 ],
	[ receiver => 'receivers, % of a core',      100 ],
	[ ticker   => 'tickers, % of a core',        100 ],
	[ sender   => 'senders, % of a core',        100 ],
	[ database => 'PostgreSQL, % of a core',     100 ])
{
	my ($name, $text, $factor) = @$line;
	report sprintf '%-34s %9.1f %9.1f %9.2f', $text,
	  $factor * $quiet->{$name}, $factor * $flooded->{$name},
	  $flooded->{$name} / ($quiet->{$name} || 1e-9);
}
report sprintf
  '%d datagrams sent in %.0f s; longest time without a commit: %.0f ms',
  $sent, $flooded->{seconds}, 1000 * $gap;
foreach my $id ($database->ids)
{
	my $counters = $database->counters($id);
	report "node $id dropped: ", join ', ',
	  map { "$counters->{$_} $_" =~ s/dropped_//r }
	  grep { /^dropped_/ && $counters->{$_} > 0 } sort keys %$counters;
}
$database->stop_all;

if ("$leader $term" ne "$last_leader $last_term")
{
	report "flood FAILED: node $leader led in term $term,"
	  . " and now node $last_leader does in term $last_term";
	exit 1;
}
report "flood ok: node $leader led in term $term all the time";
