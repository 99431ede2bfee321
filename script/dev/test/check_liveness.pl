#!/usr/bin/perl
# check_liveness.pl HISTORY EVENTS [FACTOR]: did a database accept writes when it could?
#
# HISTORY is that of check_history.pl.  EVENTS has these lines, in any order, each
# after its time in seconds of the same clock:
#
#	start NODES			the clients start; the cluster has so many nodes
#	end					they end
#	state NODE STATE	a server enters that state
#	groups 0,1 0,1,2	for each node that is up and has its data: the ones of these
#						that it is connected with
#	roles 0=voter 1=witness
#						the stored membership, if there is one; a majority is then one
#						of voters and witnesses, and includes a voter
#	begins FAULT		a fault is in force,
#	ends FAULT			until then
#	episode SCOPE NODES FAULT
#						a fault begins that has rules of its own, see below; NODES are
#						numbers with commas between them, or "-"
#	relief				that fault is taken back
#	setting NAME MB		all nodes have this size in a setting that concerns pg_wal
#	wal NODE MB			the size of that node's pg_wal
#	promise NODE WHAT	this is for check_impatient.pl
#
# A gap is the time between two acknowledged commits.  Prints each gap above 5 s with
# its causes.  The exit status is 0 unless a gap has
#
#	- 30 s in which a majority that could serve was up and connected,
#	- 120 s in which a majority was, counting nodes that were rejoining, or
#	- 5 s without a cause: no fault was in force, and by their states the servers
#	  should have committed.
#
# While the fault "pause" is in force, no other one has to be overcome.
#
# Then prints a table of the episodes.  Depending on its SCOPE, an episode has to show
#
#	slow		(the primary is slow) no failover, and a commit in every 10 s;
#	lossy		(the primary's link loses packets) at most one failover;
#	one			(one node is sick in any other way) that within 30 s the clients have
#				half of the throughput of the 10 s before, and keep it in every 5 s until
#				the relief;
#	all			(all nodes are sick) at most one failover;
#	workload	(a user exhausts something) at most one failover; gaps are excused;
#	busy		(the primary is saturated) no failover.
#
# No pg_wal may exceed the sum of wal_keep_size, max_wal_size and pg_leader.member_wal_keep_size
# by more than two segments: the one that is being written, and a spare one for a promotion.
#
# FACTOR multiplies the limits of time, for a machine that may stand still.

use strict;
use warnings;

use List::Util qw(max sum0);

use constant {
	LONG_GAP     => 5,
	SLOW_LIMIT   => 10,
	SERVE_LIMIT  => 30,
	REJOIN_LIMIT => 120
};

# Seconds over which the throughput is measured before an episode, and during it.
use constant {
	BASELINE => 10,
	WINDOW   => 5
};

# Commits per second.  Half of less than this would prove nothing.
use constant LEAST_BASELINE => 10;

my %most_failovers =
  (slow => 0, lossy => 1, all => 1, workload => 1, busy => 0);

# A node that has entered one of the first confirms no commit before one of the second.
my $begins_rejoin = qr/^(diverged|foreign data|marking|rewinding|cloning)$/;
my $ends_rejoin   = qr/^(streaming|draining)$/;

my $leads_without_writes =
  qr/^(draining|promoting|awaiting quorum|read-only|switchover|handed over|stopping|stopped)$/;

my ($nodes, $start, @groups, %roles, %state, %is_rejoining, %in_force);
my ($primary, $episode, @episodes, @commits, %settings, %most_wal);
my $last_fault = 'none';

# Returns [time, verb, rest] in the order of time.
sub read_events
{
	my ($history, $events) = @_;
	my @events;

	open my $file, '<', $events or die "could not open \"$events\": $!\n";
	while (<$file>)
	{
		/^([\d.]+) (start|end|state|groups|roles|begins|ends|relief|promise)(?: (.*))?$/
		  or
		  /^([\d.]+) (episode) ((?:slow|lossy|one|all|workload|busy) \S+ .+)$/
		  or /^([\d.]+) (setting|wal) (\S+ \d+)$/
		  or die "line $.: this is no event\n";
		push @events, [ $1, $2, $3 // '' ];
	}
	close $file;
	foreach my $verb (qw(start end))
	{
		die "the events have no $verb\n"
		  unless grep { $_->[1] eq $verb } @events;
	}

	open $file, '<', $history or die "could not open \"$history\": $!\n";
	while (<$file>)
	{
		push @events, [ $1, 'commit' ] if /^\S+ (\S+) \S+ append \S+ \S+ ok /;
	}
	close $file;
	@events = sort { $a->[0] <=> $b->[0] } @events;
	return @events;
}

sub apply_event
{
	my ($at, $verb, $rest) = @_;

	($start, $nodes) = ($at, $rest) if $verb eq 'start';
	@groups = map { [ split /,/ ] } split ' ', $rest if $verb eq 'groups';
	%roles  = split /[ =]/, $rest if $verb eq 'roles';
	$in_force{ $last_fault = $rest }++ if $verb eq 'begins';
	delete $in_force{$rest} if $verb eq 'ends' && --$in_force{$rest} <= 0;
	if ($verb eq 'state')
	{
		my ($id, $name) = split ' ', $rest, 2;

		$state{$id}        = $name;
		$is_rejoining{$id} = 1 if $name =~ $begins_rejoin;
		$is_rejoining{$id} = 0 if $name =~ $ends_rejoin;
		note_primary($id) if $name =~ /^(promoting|primary)$/;
	}
	push @commits, $at if $verb eq 'commit';
	%settings = (%settings, split ' ', $rest) if $verb eq 'setting';
	if ($verb eq 'wal')
	{
		my ($id, $size) = split ' ', $rest;
		$most_wal{$id} = max($size, $most_wal{$id} // 0);
	}
	if ($verb eq 'episode')
	{
		push @episodes, $episode = { begin => $at, failovers => 0 };
		@$episode{qw(scope nodes fault)} = split ' ', $rest, 3;
	}
	$episode->{end} = $at if $episode;
	undef $episode        if $verb eq 'relief';
	return;
}

# It is no failover if the same node becomes the primary again.
sub note_primary
{
	my ($id) = @_;

	$episode->{failovers}++ if $episode && $id != ($primary // $id);
	$primary = $id;
	return;
}

sub is_majority
{
	my (@ids) = @_;

	return 2 * @ids > $nodes unless %roles;
	my @there = grep { $_ ne 'replica' } map { $roles{$_} // () } @ids;
	my @all   = grep { $_ ne 'replica' } values %roles;

	return 2 * @there > @all && scalar grep { $_ eq 'voter' } @there;
}

sub in_state
{
	my ($pattern, @ids) = @_;
	return grep { ($state{$_} // '') =~ $pattern } @ids;
}

sub describe
{
	my (@ids) = @_;
	return join ' and ',
	  map { "node $_ is \"" . ($state{$_} // 'starting') . '"' } @ids;
}

# Why is nothing committed now?  Returns the kind of time that this is, and the cause.
sub find_cause
{
	my @majorities = grep { is_majority(@$_) } @groups
	  or return ('excused', 'no majority is up and connected');
	my %is_there = map  { $_ => 1 } map { @$_ } @majorities;
	my @there    = sort { $a <=> $b } keys %is_there;

	return ('excused', 'the cluster is paused')
	  if $in_force{pause} && keys %in_force > 1;
	return ('excused', 'the workload holds up commits')
	  if $episode && $episode->{scope} eq 'workload';
	return ('rejoin', describe(grep { $is_rejoining{$_} } @there))
	  unless grep {
		is_majority(grep { !$is_rejoining{$_} } @$_)
	  } @majorities;

	if (my @leaders = in_state($leads_without_writes, @there))
	{
		return ('serve', describe(@leaders));
	}
	if (!in_state(qr/^primary$/, @there))
	{
		my ($lost) = in_state(qr/^primary$/, sort keys %state);

		return ('serve',
			defined $lost && in_state(qr/^(streaming|catching up)$/, @there)
			? "node $lost leads but is out of service"
			: 'no node is elected');
	}
	return ('serve',
		describe(in_state(qr/^(?!primary$|streaming$|witness$)/, @there)))
	  unless is_majority(in_state(qr/^(primary|streaming|witness)$/, @there));
	return ('serve',   'the fault holds up commits') if %in_force;
	return ('unknown', 'no cause');
}

sub extend_gap
{
	my ($gap,  $seconds) = @_;
	my ($kind, $cause)   = find_cause();

	push @{ $gap->{causes} }, $cause unless exists $gap->{by_cause}{$cause};
	$gap->{by_cause}{$cause} += $seconds;
	$gap->{$kind} += $seconds;
	$gap->{faults}{$_} = 1 foreach keys %in_force;
	return;
}

sub new_gap
{
	my ($at) = @_;
	return { begin => $at, serve => 0, rejoin => 0, unknown => 0 };
}

# Prints it, and returns the number of its problems.
sub judge_gap
{
	my ($gap, $end, $factor) = @_;
	my $could_serve = $gap->{serve} + $gap->{unknown};
	my $faults      = join ', ', sort keys %{ $gap->{faults} };
	my @problems;

	printf "gap of %.1f s from %.1f on (%s): %s\n", $end - $gap->{begin},
	  $gap->{begin} - $start, $faults || "after $last_fault", join '; ',
	  map { sprintf '%.1f s %s', $gap->{by_cause}{$_}, $_ }
	  grep { $gap->{by_cause}{$_} >= 0.25 } @{ $gap->{causes} };

	push @problems, sprintf 'a majority could serve for %.1f s', $could_serve
	  if $could_serve > SERVE_LIMIT * $factor;
	push @problems, sprintf 'a majority was up for %.1f s',
	  $could_serve + $gap->{rejoin}
	  if $gap->{rejoin} > 0
	  && $could_serve + $gap->{rejoin} > REJOIN_LIMIT * $factor;
	push @problems, sprintf '%.1f s have no cause', $gap->{unknown}
	  if $gap->{unknown} > LONG_GAP * $factor;
	print "problem: in that gap $_\n" foreach @problems;
	return scalar @problems;
}

# Returns the commits per second before the episode, and the seconds after which the
# clients have half of that for good.  The second is undef if they never do.
sub measure_throughput
{
	my ($begin, $end) = @_;
	my @counts   = (0) x ($end - $begin);
	my $baseline = 0;

	foreach my $at (grep { $_ >= $begin - BASELINE } @commits)
	{
		last if $at - $begin >= @counts;
		$at < $begin ? $baseline++ : $counts[ $at - $begin ]++;
	}
	$baseline /= BASELINE;

	my $last = @counts - WINDOW;
	my ($bad) =
	  grep { sum0(@counts[ $_ .. $_ + WINDOW - 1 ]) < WINDOW * $baseline / 2 }
	  reverse 0 .. $last;

	# A good window can begin with seconds in which the clients still waited.
	my ($seconds) =
	  grep { $counts[$_] >= $baseline / 2 } ($bad // -1) + 1 .. $last;
	return ($baseline, $seconds);
}

# Returns the longest time without a commit.
sub measure_pause
{
	my ($begin, $end) = @_;
	my @times = ($begin, grep({ $_ > $begin && $_ < $end } @commits), $end);

	return max(map { $times[$_] - $times[ $_ - 1 ] } 1 .. $#times);
}

# Prints the episode's row of the table, and returns its problem if it has one.
sub judge_episode
{
	my ($judged,   $factor)  = @_;
	my ($baseline, $seconds) = measure_throughput(@$judged{qw(begin end)});
	my $most = $most_failovers{ $judged->{scope} };
	my $problem;

	if ($baseline < LEAST_BASELINE)
	{
		$problem = "only $baseline commits per second came before it";
	}
	elsif (defined $most)
	{
		my $pause = measure_pause(@$judged{qw(begin end)});

		$problem = sprintf 'nothing was committed for %.0f s', $pause
		  if $judged->{scope} eq 'slow' && $pause > SLOW_LIMIT * $factor;
		$problem = "failovers: $judged->{failovers}, allowed: $most"
		  if $judged->{failovers} > $most;
	}
	elsif (!defined $seconds || $seconds > SERVE_LIMIT * $factor)
	{
		$problem = 'half of the throughput '
		  . (defined $seconds ? "took $seconds s" : 'has not returned');
	}
	printf "%7.1f  %-26s %-9s %4.0f s %9.0f %10s %9d  %s\n",
	  $judged->{begin} - $start, @$judged{qw(fault nodes)},
	  $judged->{end} - $judged->{begin}, $baseline,
	  defined $seconds ? "$seconds s" : 'never', $judged->{failovers},
	  defined $problem ? 'FAILED' : 'ok';
	return unless defined $problem;
	return sprintf '%s from %.1f on: %s', $judged->{fault},
	  $judged->{begin} - $start, $problem;
}

# Prints the table, and returns the number of problems.
sub judge_episodes
{
	my ($factor) = @_;

	return 0 unless @episodes;
	printf "%7s  %-26s %-9s %6s %9s %10s %9s\n", 'from', 'fault', 'nodes',
	  'lasted', 'commits/s', 'half after', 'failovers';
	my @problems = map { judge_episode($_, $factor) } @episodes;
	print "problem: $_\n" foreach @problems;
	return scalar @problems;
}

# Prints the largest size of each pg_wal, and returns the number of problems.
sub judge_wal
{
	my @ids   = sort keys %most_wal or return 0;
	my $limit = sum0(
		map { $settings{$_} // die "the events have no setting $_\n" }
		  qw(wal_keep_size max_wal_size pg_leader.member_wal_keep_size),
		('wal_segment_size') x 2);
	my @large = grep { $most_wal{$_} > $limit } @ids;

	print
	  "pg_wal: at most @most_wal{@ids} MB; the settings allow $limit MB\n";
	print "problem: pg_wal of node $_ has had $most_wal{$_} MB\n"
	  foreach @large;
	return scalar @large;
}

die "usage: check_liveness.pl HISTORY EVENTS [FACTOR]\n"
  unless (@ARGV == 2 || @ARGV == 3) && ($ARGV[2] // 1) =~ /^[1-9]\d*$/;

my ($gap, $before);
my ($gaps, $problems, $longest_serve, $longest_up) = (0, 0, 0, 0);

foreach my $event (read_events(@ARGV))
{
	my ($at, $verb) = @$event;
	my $is_boundary = $verb =~ /^(commit|start|end)$/;

	extend_gap($gap, $at - $before) if $gap && $at > $before;
	if ($gap && $is_boundary)
	{
		my $serve = $gap->{serve} + $gap->{unknown};
		my $up    = $serve + $gap->{rejoin};

		$longest_serve = $serve if $serve > $longest_serve;
		$longest_up    = $up    if $up > $longest_up;
		if ($at - $gap->{begin} > LONG_GAP)
		{
			$gaps++;
			$problems += judge_gap($gap, $at, $ARGV[2] // 1);
		}
	}
	apply_event(@$event);
	last if $verb eq 'end';
	$gap    = new_gap($at) if $is_boundary && defined $start;
	$before = $at;
}
$problems += judge_episodes($ARGV[2] // 1) + judge_wal();
printf "gaps: %d above %d s; at most %.1f s while a majority could serve,"
  . " %.1f s while one was up\n", $gaps, LONG_GAP, $longest_serve,
  $longest_up;
print $problems == 0
  ? "liveness ok\n"
  : "liveness broken: $problems problems\n";
exit($problems == 0 ? 0 : 1);
