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
# FACTOR multiplies these limits, for a machine that may stand still.

use strict;
use warnings;

use constant {
	LONG_GAP     => 5,
	SERVE_LIMIT  => 30,
	REJOIN_LIMIT => 120
};

# A node that has entered one of the first confirms no commit before one of the second.
my $begins_rejoin = qr/^(diverged|foreign data|marking|rewinding|cloning)$/;
my $ends_rejoin   = qr/^(streaming|draining)$/;

my $leads_without_writes =
  qr/^(draining|promoting|awaiting quorum|read-only|switchover|handed over|stopping|stopped)$/;

my ($nodes, $start, @groups, %roles, %state, %is_rejoining, %in_force);
my $last_fault = 'none';

# Returns [time, verb, rest] in the order of time.
sub read_events
{
	my ($history, $events) = @_;
	my @events;

	open my $file, '<', $events or die "could not open \"$events\": $!\n";
	while (<$file>)
	{
		/^([\d.]+) (start|end|state|groups|roles|begins|ends)(?: (.*))?$/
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
	}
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
	last if $verb eq 'end';
	apply_event(@$event);
	$gap    = new_gap($at) if $is_boundary && defined $start;
	$before = $at;
}
printf "gaps: %d above %d s; at most %.1f s while a majority could serve,"
  . " %.1f s while one was up\n", $gaps, LONG_GAP, $longest_serve,
  $longest_up;
print $problems == 0
  ? "liveness ok\n"
  : "liveness broken: $problems problems\n";
exit($problems == 0 ? 0 : 1);
