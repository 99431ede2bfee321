#!/usr/bin/perl
# check_impatient.pl HISTORY EVENTS REQUESTS [FACTOR]: was an impatient application treated as
# the manual says?
#
# HISTORY is that of check_history.pl, which judges the answers to appends.  EVENTS are those of
# check_liveness.pl, of which these concern only this judge:
#
#	promise NODE reads		the node has to serve reads, although its state does not say so
#	promise NODE refusals	it leads without standbys, and has waited for its ten seconds
#	promise NODE nothing	that has ended
#
# REQUESTS has a line for each request, in any order:
#
#	BEGIN END CLIENT ACT NODE RESULT DETAIL
#
#	ACT		read: DETAIL is its kind
#			write: a statement that writes or commits
#			hold: the holder of an advisory lock, which it got in the term DETAIL, tests its session
#			load: a role with the permission inserts a row; DETAIL is that row and the term
#			bulk: the same, with a permission that sets no practical limit
#			question: a client that waits has sent what DETAIL names, such as COMMIT PREPARED
#			final: the row DETAIL exists when all is over
#			connect, outcome: these are only counted
#	RESULT	ok; wrong: a read has returned other data; full: no connection was free;
#			left: the client has closed the connection; dropped: the server has, after a
#			cancel or with a warning of 08007; lost: it has ended otherwise; or an SQLSTATE
#
# Prints what breaks these rules, and a summary; the exit status is 0 if nothing does.
#
#	1	a read returns the right data
#	2	a node that is up, and is a primary or streams, leaves no read unanswered for 5 s,
#		unless it has no free connection
#	3	a leader without standbys does not either, and has a free connection; it may refuse
#		reads because of commits in doubt.  Nor does it keep writes waiting for 5 s
#	4	while no fault but "standbys slow" or "standbys hesitate" is in force, a commit that has
#		waited for less than a second does not cost its connection
#	5	a lock is not held for 15 s beside a new primary
#	6	a loaded row exists if it was acknowledged, unless a failover followed before any
#		ordinary commit; and does not exist if it was refused.  Neither a switchover nor a clean
#		stop is a failover, unless another fault was in force
#	7	a failover loses no more of these rows than the permission allows
#	8	a question is not overtaken by more than three commits in a row on its primary
#
# FACTOR multiplies the limits of time, for a machine that may stand still.

use strict;
use warnings;

# Seconds.  The manual promises that writers have left ten seconds after a failover.
use constant {
	WAIT_LIMIT   => 5,
	CANCEL_GRACE => 1,
	LOCK_LIMIT   => 15
};

# One after the other, a question may wait for the commits that were abandoned before it, for those
# that have not waited, and for its own.
use constant MOST_OVERTAKERS => 3;

# Rows have more than 1000 bytes, and the distance is 64 kB.
use constant MOST_LOST_ROWS => 65;

use constant MOST_LINES => 100;

my $serves_reads = qr/^(primary|read-only|streaming)$/;

# The faults of PgLeader::Nemesis::PowerCuts let disks hang before a node counts as away.
my $hangs_disks = qr/^(cut|crash) (at|in) /;

# These change the primary only by a switchover.
my $is_gentle =
  qr/^(transfer|reload|rolling restart|(restart|switchover) on all hosts)$/;

my $is_clean_stop = qr/^(fast|smart) (stop|shutdown)\b/;

my $only_delays = qr/^standbys (slow|hesitate)$/;

my (@situations, @commits, %requests);
my $problems = 0;
my $factor;

sub problem
{
	my ($rule, $text) = @_;

	print "rule $rule: $text\n" if $problems++ < MOST_LINES;
	return;
}

sub read_fields
{
	my ($path, $what, @names) = @_;
	my @records;

	open my $file, '<', $path or die "could not open \"$path\": $!\n";
	while (my $line = <$file>)
	{
		my %record = (line => $.);

		chomp $line;
		@record{@names} = split / /, $line, scalar @names;
		die "line $.: this is no $what\n"
		  unless $line =~ /^[\d.]+ / && defined $record{ $names[-2] };
		delete $record{content};
		push @records, \%record;
	}
	close $file;
	@records = sort { $a->{begin} <=> $b->{begin} } @records;
	return @records;
}

# Each event begins a situation, which has the nodes' states, the promises and the faults.
sub read_situations
{
	my ($path) = @_;
	my (%state, %promise, %is_up, %faults);

	@situations = { begin => 0, states => {}, promises => {}, faults => [] };
	foreach my $event (read_fields($path, 'event', qw(begin verb rest)))
	{
		my ($verb, $rest) = ($event->{verb}, $event->{rest} // '');
		my ($id, $word) = split ' ', $rest, 2;

		$state{$id}   = $word if $verb eq 'state';
		$promise{$id} = $word if $verb eq 'promise';
		%is_up = map { $_ => 1 } split /[ ,]/, $rest if $verb eq 'groups';
		$faults{$rest}++ if $verb eq 'begins';
		$faults{$rest}-- if $verb eq 'ends';

		my @faults = grep { $faults{$_} > 0 } keys %faults;
		my %promises =
		  map { $_ => 'reads' }
		  grep { $is_up{$_} && $state{$_} =~ $serves_reads } keys %state;

		%promises = () if grep { $_ =~ $hangs_disks } @faults;
		$promises{$_} = $promise{$_}
		  foreach grep { $promise{$_} ne 'nothing' } keys %promise;
		push @situations,
		  {
			begin    => $event->{begin},
			states   => {%state},
			promises => \%promises,
			faults   => \@faults
		  };
	}
	return;
}

# The index of the first of these records that begins after that time.
sub index_after
{
	my ($records, $time) = @_;
	my ($low,     $high) = (0, scalar @$records);

	while ($low < $high)
	{
		my $middle = int(($low + $high) / 2);

		$records->[$middle]{begin} > $time
		  ? ($high = $middle)
		  : ($low = $middle + 1);
	}
	return $low;
}

sub situations_between
{
	my ($begin, $end) = @_;

	return @situations[ index_after(\@situations, $begin) -
	  1 .. index_after(\@situations, $end) - 1 ];
}

# What was promised of that node all that time, or "nothing".
sub promise_between
{
	my ($node, $begin, $end) = @_;
	my ($first, @others) =
	  map { $_->{promises}{$node} // 'nothing' }
	  situations_between($begin, $end);

	return (grep { $_ ne $first } @others) ? 'nothing' : $first;
}

# Rules 2 and 3.  A wait is a series of requests to one node that the function does not accept.
sub check_waits
{
	my ($act, $accepts) = @_;
	my %waits;

	foreach my $request (@{ $requests{$act} })
	{
		my $node = $request->{node};
		my $wait = $waits{$node} //= { first => $request };
		my $promise =
		  promise_between($node, $wait->{first}{begin}, $request->{end});

		if ($promise eq 'nothing' || $accepts->($request->{result}, $promise))
		{
			delete $waits{$node};
		}
		elsif ($request->{end} - $wait->{first}{begin} > WAIT_LIMIT * $factor
			&& !$wait->{is_reported}++)
		{
			problem(
				$promise eq 'reads' ? 2 : 3,
				"node $node has left a $act ($request->{detail}) unanswered"
				  . " from line $wait->{first}{line} to line $request->{line},"
				  . " at last with \"$request->{result}\"");
		}
	}
	return;
}

sub accepts_read
{
	my ($result, $promise) = @_;

	return $result =~ /^(ok|wrong)$/
	  || $result eq ($promise eq 'reads' ? 'full' : '55000');
}

sub accepts_write
{
	my ($result, $promise) = @_;
	return $promise ne 'refusals' || $result eq '25006';
}

# Rule 4.  The log can show the cause of a dismissal a moment later.
sub check_cancels
{
	foreach
	  my $write (grep { $_->{result} eq 'dropped' } @{ $requests{write} })
	{
		next
		  if $write->{end} - $write->{begin} >= CANCEL_GRACE
		  || grep {
			grep({ $_ !~ $only_delays } @{ $_->{faults} })
			  || ($_->{states}{ $write->{node} } // '') ne 'primary'
		  } situations_between($write->{begin}, $write->{end} + 1);
		problem(
			4,
			sprintf '%s, line %d, was disconnected by node %d after %.3f s',
			@$write{qw(client line node)},
			$write->{end} - $write->{begin});
	}
	return;
}

# Rule 5.  Only the time counts in which the former primary answers, as it may have been frozen.
sub check_locks
{
	my @ended = sort { $a->{end} <=> $b->{end} } @commits;
	my ($latest, %since, %is_reported);

	foreach my $hold (grep { $_->{result} eq 'ok' } @{ $requests{hold} })
	{
		my $tenure = "node $hold->{node} from term $hold->{detail}";

		while (@ended && $ended[0]{end} < $hold->{begin})
		{
			my $commit = shift @ended;
			$latest = $commit
			  if !$latest || $commit->{term} > $latest->{term};
		}
		next
		  if !$latest
		  || $latest->{term} <= $hold->{detail}
		  || $latest->{node} == $hold->{node};
		$since{$tenure} //= $hold->{begin};
		problem(5,
				"the lock on $tenure is still held in line $hold->{line},"
			  . " long after node $latest->{node} has committed")
		  if $hold->{begin} - $since{$tenure} > LOCK_LIMIT * $factor
		  && !$is_reported{$tenure}++;
	}
	return;
}

# Returns why no failover can have lost that row, if that is so.
sub why_row_is_safe
{
	my ($load, $term) = @_;
	my $next = $commits[ index_after(\@commits, $load->{end}) ];
	my @between =
	  situations_between($load->{end}, $next ? $next->{end} : 9**9**9);
	my @states = map { $_->{states}{ $load->{node} } // '' } @between;
	my @faults = map { @{ $_->{faults} } } @between;

	return "line $next->{line} of the history was committed after it"
	  if $next && $next->{term} == $term;
	return if grep { $_ !~ $is_gentle && $_ !~ $is_clean_stop } @faults;
	return 'a clean stop followed' if grep { $_ =~ $is_clean_stop } @faults;
	return 'a switchover followed' if grep { $_ eq 'handed over' } @states;
	return 'its primary has stayed' unless grep { $_ ne 'primary' } @states;
	return;
}

# Rules 6 and 7.  Returns the number of rows that failovers have lost.
sub check_loads
{
	my %exists = map { $_->{detail} => 1 } @{ $requests{final} };
	my (%lost, $count);

	foreach my $load (map { @{ $requests{$_} // [] } } qw(load bulk))
	{
		my ($row, $term) = split ' ', $load->{detail};
		my $what = "row $row of line $load->{line}";

		problem(6, "$what exists, but was refused with $load->{result}")
		  if $exists{$row} && $load->{result} !~ /^(ok|lost|left|dropped)$/;
		next if $exists{$row} || $load->{result} ne 'ok';

		my $reason = why_row_is_safe($load, $term);

		problem(6, "$what is lost, although $reason") if $reason;
		$lost{$term}++ if $load->{act} eq 'load';
		$count++;
	}
	problem(7, "$lost{$_} rows of term $_ are lost")
	  foreach grep { $lost{$_} > MOST_LOST_ROWS } sort keys %lost;
	return $count // 0;
}

# Counts the commits in a row that its node has made during a request.  Each began after the last had ended.
sub count_overtakers
{
	my ($request) = @_;
	my ($count, $since) = (0, $request->{begin});
	my @during = @commits[ index_after(\@commits, $request->{begin})
	  .. index_after(\@commits, $request->{end}) - 1 ];

	foreach my $commit (sort { $a->{end} <=> $b->{end} } @during)
	{
		next
		  if $commit->{node} != $request->{node}
		  || $commit->{begin} <= $since
		  || $commit->{end} >= $request->{end};
		$since = $commit->{end};
		$count++;
	}
	return $count;
}

# Rule 8.  After a power cut, a client may wait for a server that has forgotten it.
sub check_questions
{
	foreach my $question (@{ $requests{question} })
	{
		my ($node, $begin, $end) = @$question{qw(node begin end)};

		next
		  if $end - $begin <= WAIT_LIMIT * $factor
		  || grep { ($_->{states}{$node} // '') ne 'primary' }
		  situations_between($begin, $end);

		my $count = count_overtakers($question);

		problem(
			8,
			sprintf '%s, line %d, has waited for %.1f s,'
			  . ' while node %d made %d commits in a row',
			@$question{qw(detail line)},
			$end - $begin,
			$node,
			$count) if $count > MOST_OVERTAKERS;
	}
	return;
}

sub print_results
{
	my ($act) = @_;
	my %count;

	$count{ $_->{result} }++ foreach @{ $requests{$act} };
	print "results of $act: ",
	  join(', ', map { "$count{$_} $_" } sort keys %count), "\n"
	  if %count;
	return;
}

die "usage: check_impatient.pl HISTORY EVENTS REQUESTS [FACTOR]\n"
  unless (@ARGV == 3 || @ARGV == 4)
  && ($factor = $ARGV[3] // 1) =~ /^[1-9]\d*$/;

@commits =
  grep { "$_->{act} $_->{outcome}" eq 'append ok' && $_->{term} ne '-' }
  read_fields($ARGV[0], 'history',
	qw(begin end client act list number outcome node term content));
read_situations($ARGV[1]);
push @{ $requests{ $_->{act} } },
  $_
  foreach read_fields($ARGV[2], 'request',
	qw(begin end client act node result detail));
die "there is no read\n" unless $requests{read};

problem(1,
	"node $_->{node} has returned wrong data ($_->{detail}), line $_->{line}")
  foreach grep { $_->{result} eq 'wrong' } @{ $requests{read} };
check_waits('read',  \&accepts_read);
check_waits('write', \&accepts_write);
check_cancels();
check_locks();
my $lost = check_loads();
check_questions();

print_results($_)
  foreach qw(connect read write outcome question hold load bulk);
print "loaded rows that are lost: $lost\n"
  if @{ $requests{load} } || @{ $requests{bulk} };
print $problems == 0
  ? "application ok\n"
  : "application broken: $problems problems\n";
exit($problems == 0 ? 0 : 1);
