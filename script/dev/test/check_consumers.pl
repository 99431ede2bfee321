#!/usr/bin/perl
# check_consumers.pl FOLDER: have the consumers of a database got its rows, and no others?
#
# The folder has what there was when all was over:
#
#	cluster			the primary's rows, a line each: "TABLE ID"; for each number in a
#					list of t/programs/appender.c, "lists ID NUMBER"
#	subscription	the same, of the subscriber
#	restored		the same, of a backup that was restored from "wal"
#	decoded			the output of pg_recvlogical, with test_decoding
#	wal				the directory of pg_receivewal
#	N.history		the history file of the primary's timeline
#
# Prints what is wrong, with the number of the rule, and a summary; the exit status is 0
# if nothing is.
#
#	1	each consumer has each row of the cluster
#	2	it has no other row
#	3	only pg_recvlogical has a row twice
#	4	pg_receivewal has nothing of a timeline beyond the point where the primary's
#		history leaves it

use strict;
use warnings;

# For each rule and consumer.
use constant MOST_LINES => 10;

die "usage: check_consumers.pl FOLDER\n" unless @ARGV == 1;
my ($folder) = @ARGV;
my $problems = 0;

sub problems
{
	my ($rule, @texts) = @_;

	$problems += @texts;
	print "rule $rule: $_\n" foreach splice @texts, 0, MOST_LINES;
	return;
}

sub text_of
{
	my ($name) = @_;

	open my $file, '<:raw', "$folder/$name"
	  or die "could not open \"$folder/$name\": $!\n";
	local $/;
	return readline($file) // '';
}

sub names_in
{
	my ($path) = @_;

	opendir my $directory, $path or die "could not open \"$path\": $!\n";
	my @names = sort readdir $directory;
	return @names;
}

# Returns how often each row was committed.  A row whose transaction was cut short has
# the count 0: it is not delivered, but must not be foreign either.
sub decoded_rows
{
	my ($cluster) = @_;
	my %is_compared = map { s/ .*//r => 1 } keys %$cluster;
	my (%rows, @open);

	foreach my $line (split /\n/, text_of('decoded'))
	{
		next if $line =~ /^table public\.(\w+):/ && !$is_compared{$1};
		if ($line =~ /^BEGIN \d+$/)
		{
			@open = ();
		}
		elsif ($line =~ /^COMMIT \d+$/)
		{
			$rows{$_}++ foreach splice @open;
		}
		elsif ($line =~
			/^table public\.(lists): \w+: id\S+:(\S+) .*[',](-?\d+),'$/
			|| $line =~ /^table public\.(\w+): INSERT: id\S+:'(\S+)'/)
		{
			push @open, join ' ', $1, $2, $3 // ();
			$rows{ $open[-1] } //= 0;
		}
		elsif ($line !~ /^message: /)
		{
			die
			  "pg_recvlogical has written this, which is no change: $line\n";
		}
	}
	return \%rows;
}

sub listed_rows
{
	my ($name) = @_;
	my %rows;

	$rows{$_}++ foreach split /\n/, text_of($name);
	return \%rows;
}

# Rules 1 to 3.  Returns a line for the summary.
sub compare
{
	my ($consumer, $rows, $cluster) = @_;
	my @missing  = sort grep { !$rows->{$_} } keys %$cluster;
	my @foreign  = sort grep { !$cluster->{$_} } keys %$rows;
	my @repeated = sort grep { $rows->{$_} > 1 } keys %$rows;

	problems(1, map { "$consumer lacks $_" } @missing);
	problems(2, map { "$consumer has $_, but the cluster has not" } @foreign);
	problems(3, map { "$consumer has $_ twice" } @repeated)
	  if $consumer ne 'pg_recvlogical';
	return sprintf "%s: %d of %d rows missing, %d foreign, %d repeated\n",
	  $consumer, scalar @missing, scalar keys %$cluster, scalar @foreign,
	  scalar @repeated;
}

# For each timeline of the history, where it ends.
sub timeline_ends
{
	my ($name) = grep { /^[0-9A-F]{8}\.history$/ } names_in($folder)
	  or die "there is no history file\n";
	my %ends = (hex(substr $name, 0, 8) => 'inf');

	foreach my $line (split /\n/, text_of($name))
	{
		$ends{$1} = hex($2) << 32 | hex($3)
		  if $line =~ m{^(\d+)\s+(\w+)/(\w+)};
	}
	return \%ends;
}

# Rule 4.  pg_receivewal fills a new file with zeros.
sub check_forks
{
	my $ends = timeline_ends();
	my (%timelines, @beyond);

	foreach my $name (grep { /^[0-9A-F]{8}/ } names_in("$folder/wal"))
	{
		my ($timeline, $high, $low) = map { hex } $name =~ /([0-9A-F]{8})/g;
		my $size = -s "$folder/wal/$name";
		my $end  = $ends->{$timeline};

		$timelines{$timeline} = 1;
		if (!defined $end)
		{
			push @beyond, "$name, of a timeline that is not in the history";
			next;
		}
		next if !defined $low || !$size;

		my $valid = $end - (($high << 32) + $low * $size);
		next if $valid >= $size;
		my $count =
		  substr(text_of("wal/$name"), $valid > 0 ? $valid : 0) =~ tr/\0//c;
		push @beyond, sprintf '%d bytes in %s beyond the fork at %X/%X',
		  $count, $name, $end >> 32, $end & 0xFFFFFFFF
		  if $count > 0;
	}
	problems(4, map { "pg_receivewal has $_" } @beyond);
	return sprintf "received WAL: %d timelines, %d files beyond a fork\n",
	  scalar keys %timelines, scalar @beyond;
}

my $cluster = listed_rows('cluster');
die "the cluster has no rows\n" unless %$cluster;
my @summary = (
	compare('subscription',   listed_rows('subscription'), $cluster),
	compare('pg_recvlogical', decoded_rows($cluster),      $cluster),
	compare('pg_receivewal',  listed_rows('restored'),     $cluster),
	check_forks());
print @summary, $problems == 0
  ? "consumers ok\n"
  : "consumers broken: $problems problems\n";
exit($problems == 0 ? 0 : 1);
