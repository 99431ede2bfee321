#!/usr/bin/perl
# check_defaults.pl JUDGE REQUESTS [FILE]: has a cluster without settings lost data, or given a wrong answer?
#
# REQUESTS has a line for each request of a client, in any order:
#
#	BEGIN END CLIENT NUMBER OUTCOME HOST ANSWER
#
#	BEGIN, END	seconds, of one clock
#	CLIENT		writer: has inserted the row NUMBER; these numbers ascend
#				final: the table of these rows has that one when all is over
#				reader: has asked for the highest of them, in a session that began on a primary
#				drawer: has asked a sequence for a number
#				keeper: has inserted the row NUMBER into an unlogged table, and was told the ID of
#				the node and all rows, as in "2 {[1,5),[7,8)}"
#				truncate: that table is emptied
#				A hyphen and anything may follow, which tells clients of a kind apart.
#	OUTCOME		ok, failed, or unknown; only the first has an ANSWER
#
# JUDGE is one of these:
#
#	slot		FILE is what a consumer has got from test_decoding.  It has each final row in a
#				complete transaction, and no other row.
#	reader		No read returns less than a row that was acknowledged before the read began.
#	numbers		No number is acknowledged twice.
#	unlogged	FILE has the events of check_liveness.pl.  From one answer to the next, the table
#				keeps its rows if no other node is promoted, and the server runs on or is restarted
#				cleanly.  It loses them after another primary, or after a crash.  In any other
#				case it keeps all or none.  A row that was gone never comes back.
#
# Prints the problems and a summary.  The exit status is 0 if there is none, and there was something to judge.

use strict;
use warnings;

use List::Util qw(any);

use constant MOST_LINES => 20;

my %judges = (
	slot     => { judge => \&judge_slot,     files => 2 },
	reader   => { judge => \&judge_reader,   files => 1 },
	numbers  => { judge => \&judge_numbers,  files => 1 },
	unlogged => { judge => \&judge_unlogged, files => 2 });

# After these states, a server has ended without a shutdown, or has other data.
my $is_unclean =
  qr/^(?:down|restarting|demoting|diverged|foreign data|marking|rewinding|cloning)$/;

my %acknowledged;    # by the kind of client, in the order of their beginnings
my $problems = 0;

sub problem
{
	my ($text) = @_;

	print "problem: $text\n" if $problems++ < MOST_LINES;
	return;
}

sub lines_of
{
	my ($path) = @_;

	open my $file, '<', $path or die "could not open \"$path\": $!\n";
	chomp(my @lines = <$file>);
	close $file;
	return @lines;
}

sub read_requests
{
	my ($path) = @_;
	my $line = 0;

	foreach (lines_of($path))
	{
		my %request = (line => ++$line);

		@request{qw(begin end kind number outcome host answer)} =
		  /^([\d.]+) ([\d.]+) ([a-z]+)\S* (\d+) (ok|failed|unknown) (\S+) (.+)$/
		  or die "line $line: this is no request\n";
		push @{ $acknowledged{ $request{kind} } }, \%request
		  if $request{outcome} eq 'ok';
	}
	@$_ = sort { $a->{begin} <=> $b->{begin} } @$_
	  foreach values %acknowledged;
	return;
}

sub answers_to
{
	my ($kind) = @_;
	return @{ $acknowledged{$kind} // die "no $kind has had an answer\n" };
}

# Each judge returns its summary.
sub judge_slot
{
	my ($path) = @_;
	my %is_final = map { $_->{number} => 1 } answers_to('final');
	my (%is_sent, %is_complete, @pending);

	foreach (lines_of($path))
	{
		@pending = () if /^BEGIN /;
		if (/^table public\.sale: INSERT: id\[bigint\]:(\d+)$/)
		{
			push @pending, $1;
			$is_sent{$1} = 1;
		}
		$is_complete{$_} = 1 foreach /^COMMIT / ? @pending : ();
	}

	my @missing = grep { !$is_complete{$_} } keys %is_final;
	my @foreign = grep { !$is_final{$_} } keys %is_sent;

	problem("the consumer has got row $_, which the cluster lacks")
	  foreach sort { $a <=> $b } @foreign;
	problem("the consumer has not got row $_")
	  foreach sort { $a <=> $b } @missing;
	return sprintf '%d of %d rows missing, %d foreign', scalar @missing,
	  scalar keys %is_final, scalar @foreign;
}

sub judge_reader
{
	my @writes = sort { $a->{end} <=> $b->{end} } answers_to('writer');
	my @reads  = answers_to('reader');
	my $last;

	foreach my $read (@reads)
	{
		$last = shift @writes
		  while @writes && $writes[0]{end} < $read->{begin};
		next if !defined $last || $read->{answer} >= $last->{number};
		problem(
			sprintf 'in line %d, %s knows only row %d, %.3f s after'
			  . ' %s has acknowledged row %d',
			@$read{qw(line host answer)},
			$read->{begin} - $last->{end},
			@$last{qw(host number)});
	}
	return sprintf '%d of %d answers stale', $problems, scalar @reads;
}

sub judge_numbers
{
	my @draws = answers_to('drawer');
	my %first;

	foreach my $draw (@draws)
	{
		my $first = $first{ $draw->{answer} } //= $draw;

		problem("$first->{host} has given $draw->{answer} in line"
			  . " $first->{line}, and $draw->{host} in line $draw->{line}")
		  if $first != $draw;
	}
	return sprintf '%d of %d numbers repeated', $problems, scalar @draws;
}

# Returns them in the order of time.  "former" is the node's state before.
sub read_changes
{
	my ($path) = @_;
	my @changes = sort { $a->{at} <=> $b->{at} } map {
		/^([\d.]+) state (\d+) (.+)$/
		  ? { at => $1, node => $2, state => $3 }
		  : ()
	} lines_of($path);
	my %state;

	foreach my $change (@changes)
	{
		$change->{former} = $state{ $change->{node} } // '';
		$state{ $change->{node} } = $change->{state};
	}
	return @changes;
}

# The nemesis notes a start, and the server logs no change to that state.
sub is_start
{
	my ($change) = @_;
	return $change->{state} eq 'starting';
}

# Returns why the table must have lost the rows of the first answer by the second, if it must.  Only
# what has certainly happened between them counts.
sub cause_of_loss
{
	my ($before, $after, @changes) = @_;
	my $is_between =
	  sub { $_[0] > $before->{end} && $_[0] < $after->{begin} };

	return 'TRUNCATE'
	  if any { $is_between->($_->{end}) } @{ $acknowledged{truncate} // [] };
	return 'another primary' if $before->{node} != $after->{node};
	foreach my $change (grep { $is_between->($_->{at}) } @changes)
	{
		my $is_own = $change->{node} == $before->{node};

		return 'another primary' if !$is_own && $change->{state} eq 'primary';
		return 'a crash'
		  if $is_own
		  && $change->{former} =~ /^(?:primary|read-only)$/
		  && $change->{state}  =~ /^(?:down|restarting|starting)$/;
	}
	return undef;
}

# Whether nothing has happened that permits a loss.
sub is_undisturbed
{
	my ($node, @changes) = @_;

	return !any
	{
			$_->{node} != $node ? $_->{state} =~ /^(?:promoting|primary)$/
		  : is_start($_)        ? $_->{former} ne 'stopped'
		  : $_->{state} =~ $is_unclean
	} @changes;
}

# Sets of rows are vectors of bits.
sub rows_of
{
	my ($ranges) = @_;
	my $rows = '';

	while ($ranges =~ /\[(\d+),(\d+)\)/g)
	{
		vec($rows, $_, 1) = 1 foreach $1 .. $2 - 1;
	}
	return $rows;
}

sub count_of
{
	my ($rows) = @_;
	return unpack '%32b*', $rows;
}

sub judge_unlogged
{
	my ($path)  = @_;
	my @changes = read_changes($path);
	my @looks   = answers_to('keeper');
	my ($gone, $restarts, $losses, $before) = ('', 0, 0);

	foreach my $after (@looks)
	{
		($after->{node}, my $ranges) = $after->{answer} =~ /^(\d+) (\{.*\})$/
		  or die "line $after->{line}: this is no answer to a keeper\n";
		$after->{rows} = rows_of($ranges);
		$before //= { %$after, rows => '' };
		shift @changes while @changes && $changes[0]{at} < $before->{begin};

		my @meanwhile = grep { $_->{at} <= $after->{end} } @changes;
		my $kept      = $before->{rows} & $after->{rows};
		my $lost      = $before->{rows} ^ $kept;
		my $back      = $after->{rows} & $gone;
		my $cause     = cause_of_loss($before, $after, @meanwhile);
		my $where     = "in line $after->{line}, node $after->{node}";

		problem(
			"$where has " . count_of($back) . ' rows again that were gone')
		  if count_of($back);
		if (defined $cause)
		{
			$losses++;
			problem(
				"$where still has " . count_of($kept) . " rows after $cause")
			  if count_of($kept);
		}
		elsif (is_undisturbed($after->{node}, @meanwhile))
		{
			my $is_restart =
			  any { $_->{node} == $after->{node} && is_start($_) } @meanwhile;

			$restarts++ if $is_restart;
			problem("$where has lost "
				  . count_of($lost)
				  . ' rows '
				  . ($is_restart ? 'in a clean restart' : 'while it ran'))
			  if count_of($lost);
		}
		elsif (count_of($kept) && count_of($lost))
		{
			problem(
				"$where has kept only " . count_of($kept) . ' of its rows');
		}

		# A row that has come back is reported once.
		$gone = ($gone ^ $back) | $lost;
		delete $before->{rows};
		$before = $after;
	}
	return
	  sprintf
	  '%d answers, %d after a clean restart, %d after a cause of loss',
	  scalar @looks, $restarts, $losses;
}

my ($name, $requests, @files) = @ARGV;
my $judge = $judges{ $name // '' };

die "usage: check_defaults.pl JUDGE REQUESTS [FILE]\n"
  unless $judge && @ARGV == 1 + $judge->{files};
read_requests($requests);
my $summary = $judge->{judge}->(@files);
print "$name: $summary\n",
  $problems == 0 ? "$name ok\n" : "$name broken: $problems problems\n";
exit($problems == 0 ? 0 : 1);
