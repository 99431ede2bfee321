# sick.pl ROUNDS: how long does an application suffer from a primary that is sick, but not dead?
#
# Three nodes run on hosts of their own (PgLeader::Hosts), and four clients write to them.  The
# figure is the time from the fault until the clients have half of their former throughput
# again (PgLeaderOutage).  These variables choose, by lists of names:
#
#	FAULTS		disk	each sync on the primary's host takes 0.7 s
#				loss	that host loses 40 % of the packets to and from the other nodes
#				cut		it loses all of them, but its clients still reach it
#	SYSTEMS		pg_leader patroni by default; also base, pg_leader_bounded and patroni_default
#
# Patroni has a member of etcd on each host, which shares the fault of that host.
#
# A round consists mostly of waiting.  So it runs all systems and faults side by side, each in a
# new cluster (sick/round.pl), and they begin when all are ready.
#
# Fails if pg_leader loses an acknowledged row, or cannot be measured.

use strict;
use warnings;

use IPC::Open2;
use JSON::PP;
use List::Util    qw(max min pairkeys);
use PgLeaderBench qw(median report);
use PgLeaderSystems;

use constant LIMIT_SECONDS => 60;

# The figure of a round in which the throughput has not returned.
use constant NEVER => 9**9**9;

my ($rounds) = @ARGV;

my %systems = PgLeaderSystems::all();
my @titles  = (
	disk => 'each sync takes 0.7 s',
	loss => '40 % of the packets are lost',
	cut  => 'cut off from the nodes, but not from the clients');
my %titles = @titles;

my %seconds;    # lists, by fault and system
my $has_failed = 0;

sub chosen
{
	my ($variable, $default, @known) = @_;
	my @names = $ENV{$variable} ? split ' ', $ENV{$variable} : @$default;

	foreach my $name (@names)
	{
		next if grep { $_ eq $name } @known;
		report "$variable cannot have \"$name\", only: @known";
		exit 1;
	}
	return @names;
}

sub is_available
{
	my ($name) = @_;
	my $missing = ($systems{$name}{missing} // sub { undef })->() // return 1;

	report "Without $name, as there is no \"$missing\".";
	return 0;
}

sub start_run
{
	my ($round, $name, $fault) = @_;
	my $run = { name => $name, fault => $fault };

	# Each system is made by the programs that come first in PATH.
	local $ENV{PATH} =
	  $name eq 'base' ? "$ENV{BASE_BINDIR}:$ENV{PATH}" : $ENV{PATH};
	delete local $ENV{BASE_BINDIR};
	local @ENV{qw(SICK_ROUND SICK_SYSTEM SICK_FAULT SICK_LIMIT)} =
	  ($round, $name, $fault, LIMIT_SECONDS);
	$run->{pid} =
	  open2($run->{output}, $run->{input}, $^X, map({ "-I$_" } @INC),
		'bench/sick/round.pl');
	return $run;
}

sub describe
{
	my ($seconds) = @_;

	return $seconds == NEVER
	  ? 'not within ' . LIMIT_SECONDS . ' s'
	  : sprintf '%.1f s', $seconds;
}

sub read_result
{
	my ($run) = @_;
	my ($name, $fault) = @{$run}{qw(name fault)};
	my $result = $run->{is_ready}
	  && eval { decode_json(scalar readline $run->{output}) };

	$has_failed = 1
	  if $name =~ /^pg_leader/ && (!$result || $result->{lost} > 0);
	if (!$result)
	{
		report
		  "$name has failed in $fault; see regress_log_sick_${name}_${fault}_* in tmp_check/log";
		return;
	}
	push @{ $seconds{$fault}{$name} }, $result->{seconds} // NEVER;
	report sprintf
	  '%-17s %-5s %15s  (%.0f commits a second before, %.0f at the end, %d rows lost%s)',
	  $name, $fault, describe($seconds{$fault}{$name}[-1]),
	  @{$result}{qw(former last lost remark)};
	return;
}

sub await_ready
{
	my ($run) = @_;
	my $line = readline($run->{output}) // '';

	# That may be the reason why there can be no hosts.
	$run->{is_ready} = $line eq "ready\n";
	report $line =~ s/\n//r if !$run->{is_ready} && $line ne '';
	return;
}

sub cell
{
	my ($fault, $name) = @_;
	my @values = @{ $seconds{$fault}{$name} // return 'failed' };
	my $text   = describe(median(@values));

	$text .= sprintf ' (%s to %s)', describe(min @values),
	  describe(max @values)
	  if min(@values) != max(@values);
	$text .= ', ' . @values . " of $rounds rounds" if @values < $rounds;
	return $text;
}

my @faults = chosen('FAULTS', [ pairkeys @titles ], pairkeys @titles);
my @names =
  grep { is_available($_) }
  chosen('SYSTEMS', [qw(pg_leader patroni)],
	qw(pg_leader base pg_leader_bounded patroni patroni_default));

# A run that has failed reads nothing.  With a handler, the children keep the default action.
local $SIG{PIPE} = sub { };

foreach my $round (1 .. $rounds)
{
	my @runs;

	foreach my $name (@names)
	{
		push @runs, map { start_run($round, $name, $_) } @faults;
	}
	await_ready($_)                 foreach @runs;
	print { $_->{input} } "begin\n" foreach @runs;
	read_result($_)                 foreach @runs;
	close $_->{input}               foreach @runs;
	waitpid $_->{pid}, 0 foreach @runs;
}

report '';
report
  "Time until the clients have half of their throughput again: medians of $rounds.";
report '';
report '| ', join(' | ', 'fault of the primary', @names), ' |';
report '|', '---|' x (1 + @names);
foreach my $fault (@faults)
{
	report '| ',
	  join(' | ', $titles{$fault}, map { cell($fault, $_) } @names), ' |';
}
exit $has_failed;
