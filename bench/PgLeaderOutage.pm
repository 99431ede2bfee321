
=head1 NAME

PgLeaderOutage - how long a database takes no writes after a fault

=head1 SYNOPSIS

  my $outages = PgLeaderOutage->new;
  $outages->measure('pg_leader', 'host dead', $database,
      sub { $database->power_off($_[0]) });
  $outages->report_times;
  $outages->report_rows('pg_leader');

=head1 DESCRIPTION

Clients insert a row after the other into a L<PgLeaderDatabase>, or into one that
something else manages, while its primary is lost.  The time of an outage is that
from the fault to the first commit that is acknowledged afterwards.

=cut

package PgLeaderOutage;

use strict;
use warnings;

use List::Util    qw(first max);
use PgLeaderBench qw(report percentile);
use Time::HiRes   qw(time);

# Rows of the client that knows one server only begin here.
use constant LOYAL_ROWS => 1_000_000_000;

=head1 METHODS

=over

=item PgLeaderOutage->new

=cut

sub new
{
	my ($class) = @_;

	return bless {
		lines => []
		,    # "system: fault", in the order of their first measurement
		times => {},    # milliseconds, by line
		rows  => {}     # acknowledged, lost, late: by system and by line
	}, $class;
}

# What the writer was told: [ row, port, time, backend ], ...
sub _acknowledged
{
	my ($writer) = @_;

	return map { [split] } $writer->{acknowledged} =~ /^(.*)\n/mg;
}

# Counts what a server acknowledged after another one had taken over.
sub _count_late
{
	my (@answers) = sort { $a->[2] <=> $b->[2] } @_;
	my %left;
	my $port = 0;
	my $late = 0;

	foreach my $answer (@answers)
	{
		if ($answer->[1] != $port)
		{
			$left{$port} = 1;
			$port = $answer->[1];
		}
		$late++ if $left{$port};
	}
	return $late;
}

=item $outages->measure($system, $fault, $database, $deed, %option)

One fault under load: $deed is called with the id of the primary, which is returned.
With C<elsewhere> only a commit on another server counts, as the former one may well
take some more until it has closed.

=cut

sub measure
{
	my ($self, $system, $fault, $database, $deed, %option) = @_;
	my $primary = $database->wait_for_primary;
	my $port    = $database->node($primary)->port;
	my $writer  = $database->start_writer;
	my $loyal   = $database->start_writer($database->connection($primary),
		LOYAL_ROWS, 10);

	$database->wait_for_rows($writer, 100);
	my $fault_at = time;
	$deed->($primary);
	my $next;
	$database->wait_for(
		sub {
			$database->written($writer);
			my @answers = _acknowledged($writer);
			my ($before) = grep { $_->[2] <= $fault_at } reverse @answers;
			$next = first
			{
				$_->[2] > $fault_at
				  && (
					  $option{elsewhere}
					? $_->[1] != $port
					: "@{$_}[1, 3]" ne "@{$before}[1, 3]")
			} @answers;
			return defined $next;
		},
		"a commit after the fault \"$fault\"");
	$database->wait_for_rows($writer, 20);

	my $line = "$system: $fault";
	push @{ $self->{lines} },        $line unless $self->{times}{$line};
	push @{ $self->{times}{$line} }, 1000 * ($next->[2] - $fault_at);
	$self->{last} = [ $fault_at, $next->[2] ];

	foreach my $client ($writer, $loyal)
	{
		$client->{run}->signal('TERM');
		$client->{run}->finish;
	}
	my $heir  = $database->wait_for_primary;
	my %there = map { $_->[0] => 1 }
	  @{ $database->ask($heir, 'SELECT id FROM written') };
	my @answers = (_acknowledged($writer), _acknowledged($loyal));
	my $lost    = grep { !$there{ $_->[0] } } @answers;
	my $late    = _count_late(@answers);
	foreach my $rows (map { $self->{rows}{$_} //= {} } $system, $line)
	{
		$rows->{acknowledged} += @answers;
		$rows->{lost}         += $lost;
		$rows->{late}         += $late;
	}
	$database->ask($heir, 'TRUNCATE written');
	return $primary;
}

=item $outages->last_outage

When the last one began and ended, in seconds since 1970.

=cut

sub last_outage
{
	my ($self) = @_;
	return @{ $self->{last} };
}

=item $outages->lines, $outages->systems

What was measured: "system: fault", in order; the systems by name.

=cut

sub lines
{
	my ($self) = @_;
	return @{ $self->{lines} };
}

sub systems
{
	my ($self)  = @_;
	my %is_line = map { $_ => 1 } $self->lines;
	return grep { !$is_line{$_} } sort keys %{ $self->{rows} };
}

=item $outages->report_times($floor)

Prints a table of the times; if a line is named, with the ratio of each median to
that of this one.

=cut

sub report_times
{
	my ($self, $floor) = @_;
	my $least =
	  defined $floor ? percentile(0.5, @{ $self->{times}{$floor} }) : undef;
	my $width = max(30, map { length } $self->lines);

	report sprintf(
		"%-${width}s %6s %8s %8s %8s",
		'ms until a commit',
		'rounds', 'median', 'p95', 'maximum'),
	  defined $least ? sprintf(' %8s', 'x floor') : '';
	foreach my $line ($self->lines)
	{
		my @sample = @{ $self->{times}{$line} };
		my $median = percentile(0.5, @sample);

		report sprintf(
			"%-${width}s %6d %8.0f %8.0f %8.0f",
			$line,   scalar @sample,
			$median, percentile(0.95, @sample),
			max(@sample)),
		  defined $least ? sprintf(' %8.1f', $median / $least) : '';
	}
	return;
}

=item $outages->report_rows(@names)

Prints what became of the rows, of these systems or lines.

=cut

sub report_rows
{
	my ($self, @names) = @_;
	my $width = max(12, map { length } @names);

	report sprintf "%-${width}s %14s %8s %22s", 'rows', 'acknowledged',
	  'lost', 'after another primary';
	report sprintf "%-${width}s %14d %8d %22d", $_,
	  @{ $self->{rows}{$_} }{qw(acknowledged lost late)}
	  foreach @names;
	return;
}

=item $outages->wrong_rows($system)

How many rows were lost, or acknowledged after another server had taken over.

=back

=cut

sub wrong_rows
{
	my ($self, $system) = @_;
	my $rows = $self->{rows}{$system};

	return $rows->{lost} + $rows->{late};
}

1;
