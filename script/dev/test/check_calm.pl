#!/usr/bin/perl
# check_calm.pl HISTORY EVENTS ERRORS [FACTOR]: was a healthy primary left alone, and a hung one replaced?
#
# HISTORY is that of check_history.pl, and ERRORS is what "appender --verbose" has printed.
# EVENTS has these lines, in any order, each after its time in seconds of the same clock:
#
#	start SECONDS			the clients are connected; stall_timeout has that value
#	end						the run ends
#	state NODE STATE		a server enters that state
#	chore NAME				a chore begins
#	switchover NODE			a switchover to that node is requested
#	hang NODE VOLUME FORM	a volume of the primary begins to hang,
#	release					until then
#	waits					meanwhile, that primary's note names a standby that lags
#	resigned				it says that it is no longer the leader
#	done					any of these is over, and the primary serves all clients
#
# Prints a table of the chores, and a line for each hang.  The exit status is 0 unless
#
#	- the primary changes, except once in each switchover, to the requested node, and once in
#	  each hang,
#	- a client meets an error or loses its connection, except in a switchover or a hang, or
#	- the primary neither gives way nor names a lag within stall_timeout and 10 s after a hang
#	  has begun, or within 10 s after it has last named one, or
#	- no other node acknowledges a commit before the release.
#
# The time until that commit is only printed, as it depends on what the standbys' disks have to do.
#
# FACTOR multiplies these 10 s, for a machine that may stand still.

use strict;
use warnings;

use List::Util qw(max sum0);

# Seconds beyond stall_timeout, and beyond the last report of a lag.
use constant MARGIN => 10;

# Of the errors in one period, only so many are printed.
use constant MOST_ERRORS => 3;

my ($start, $stall_timeout, $primary, @periods, @problems);

sub read_lines
{
	my ($path) = @_;

	open my $file, '<', $path or die "could not open \"$path\": $!\n";
	return readline $file;
}

# Returns [time, verb, words...] in the order of time.
sub read_events
{
	my ($history, $events, $errors) = @_;
	my @events;

	foreach (read_lines($events))
	{
			 /^([\d.]+) (state|hang) (\d+) (.+)$/
		  or /^([\d.]+) (start|chore|switchover) (.+)$/
		  or /^([\d.]+) (end|release|waits|resigned|done)$/
		  or die "this is no event: $_";
		push @events, [ @{^CAPTURE} ];
	}
	foreach my $verb (qw(start end))
	{
		die "the events have no $verb\n"
		  unless grep { $_->[1] eq $verb } @events;
	}
	foreach (read_lines($history))
	{
		push @events, [ $2, 'commit', $3, $2 - $1 ]
		  if /^(\S+) (\S+) \S+ append \S+ \S+ ok (\d+) /;
	}

	# The other lines are the warnings of servers.
	foreach (read_lines($errors))
	{
		push @events, [ $1, 'error', $2 ] if /^([\d.]+) (.+)$/;
	}
	@events = sort { $a->[0] <=> $b->[0] } @events;
	return @events;
}

# The run is divided into periods.  Those between the chores have the name "pause".
sub begin_period
{
	my ($at, $name, %facts) = @_;

	$periods[-1]{end} = $at if @periods;
	push @periods, { begin => $at, name => $name, commits => [], %facts };
	return;
}

sub complain
{
	my ($at, $words) = @_;

	push @problems, sprintf 'at %.1f (%s): %s', $at - $start,
	  $periods[-1]{name}, $words;
	return;
}

# Records what the primary of a hang does, until it gives way or the volume is released.
sub note_sign
{
	my ($at, $what) = @_;
	my $period = $periods[-1];

	return
		 if !$period->{volume}
	  || $period->{is_released}
	  || defined $period->{gave_way};
	push @{ $period->{signs} }, $at - $period->{begin};
	$period->{ $what eq 'waits' ? 'waited' : 'gave_way' } //=
	  $at - $period->{begin};
	return;
}

# It is no change if the same node becomes the primary again.
sub note_primary
{
	my ($at,     $id)     = @_;
	my ($former, $period) = ($primary, $periods[-1]);

	$primary = $id;
	return if !$period || $id == ($former // $id);
	note_sign($at, 'gives way');
	complain($at,
		"node $id replaces node $former, which nobody has asked for")
	  if !$period->{may_change}
	  || $period->{changes}++
	  || $id != ($period->{successor} // $id);
	return;
}

sub note_commit
{
	my ($at, $id, $seconds) = @_;
	my $period = $periods[-1];

	push @{ $period->{commits} }, $seconds;
	$period->{resumed} //= $at - $period->{begin}
	  if $period->{volume}
	  && !$period->{is_released}
	  && $id != $period->{node};
	return;
}

sub note_error
{
	my ($at, $message) = @_;
	my $period = $periods[-1];

	complain($at, "client $message")
	  if ++$period->{errors} <= MOST_ERRORS && !$period->{may_change};
	return;
}

sub apply_event
{
	my ($at, $verb, $first, $second) = @_;

	note_primary($at, $first)
	  if $verb eq 'state' && $second =~ /^(promoting|primary)$/;
	($start, $stall_timeout) = ($at, $first) if $verb eq 'start';
	return unless defined $start;

	begin_period($at, 'pause') if $verb =~ /^(start|done|end)$/;
	begin_period($at, $first)  if $verb eq 'chore';
	begin_period($at, $verb, may_change => 1, successor => $first)
	  if $verb eq 'switchover';
	begin_period(
		$at, $verb,
		may_change => 1,
		node       => $first,
		volume     => $second) if $verb eq 'hang';
	$periods[-1]{is_released} = 1     if $verb eq 'release';
	note_sign($at, $verb)             if $verb =~ /^(waits|resigned)$/;
	note_commit($at, $first, $second) if $verb eq 'commit';
	note_error($at, $first)           if $verb eq 'error';
	return;
}

# The table ends before the chore that the first hang has interrupted.
sub print_chores
{
	my %by_name;

	foreach my $i (0 .. $#periods)
	{
		last if $i < $#periods && $periods[ $i + 1 ]{volume};
		push @{ $by_name{ $periods[$i]{name} } }, $periods[$i];
	}
	printf "%-15s %5s %8s %8s %15s %7s\n", 'chore', 'times', 'lasted',
	  'commits', 'slowest commit', 'errors';
	foreach my $name (sort keys %by_name)
	{
		my @same    = @{ $by_name{$name} };
		my @commits = map { @{ $_->{commits} } } @same;

		printf "%-15s %5d %6.0f s %8d %13.2f s %7d\n", $name, scalar @same,
		  sum0(map { $_->{end} - $_->{begin} } @same), scalar @commits,
		  max(0, @commits), sum0(map { $_->{errors} // 0 } @same);
	}
	return;
}

sub after
{
	my ($seconds, $then, $never) = @_;

	return
	  defined $seconds ? sprintf('%s after %.1f s', $then, $seconds) : $never
	  // ();
}

sub judge_hang
{
	my ($hang, $factor) = @_;
	my $limit = $stall_timeout + MARGIN * $factor;
	my $words = sprintf 'hang of node %d (%s) from %.1f on: %s',
	  @$hang{qw(node volume)}, $hang->{begin} - $start,
	  join ', ', after($hang->{waited}, 'it names a lag'),
	  after($hang->{gave_way}, 'it gives way',  'it stays'),
	  after($hang->{resumed},  'writes resume', 'writes do not resume');

	print "$words\n";
	if (!defined $hang->{gave_way} || !defined $hang->{resumed})
	{
		push @problems, $words;
		return;
	}
	foreach my $at (@{ $hang->{signs} })
	{
		if ($at > $limit)
		{
			push @problems,
			  sprintf '%s; it had to give way or name a lag after %.1f s',
			  $words, $limit;
			last;
		}
		$limit = max($limit, $at + MARGIN * $factor);
	}
	return;
}

die "usage: check_calm.pl HISTORY EVENTS ERRORS [FACTOR]\n"
  unless (@ARGV == 3 || @ARGV == 4) && ($ARGV[3] // 1) =~ /^[1-9]\d*$/;

foreach my $event (read_events(@ARGV))
{
	apply_event(@$event);
	last if $event->[1] eq 'end';
}
pop @periods;
print_chores();
judge_hang($_, $ARGV[3] // 1) foreach grep { $_->{volume} } @periods;
print "problem: $_\n" foreach @problems;
print @problems ? 'calm broken: ' . @problems . " problems\n" : "calm ok\n";
exit(@problems ? 1 : 0);
