# size.pl ROUNDS: how long does a database accept no writes when it loses its primary?
#
# Each system (PgLeaderSystems) meets each fault in each case (PgLeaderCases).  These
# variables choose, by lists of names:
#
#	CASES		empty load replay report dirty; all by default
#	FAULTS		kill stop switchover by default, and for "empty" host; also backend and
#				immediate
#	SYSTEMS		pg_leader pg_leader_bounded pg_leader_nine floor patroni by default, and base
#				if there is a BASE; also pg_leader_seven, pg_leader_fastest, patroni_default,
#				pg_auto_failover and pg_auto_failover_default
#
# pg_leader_bounded has max_replay_lag = 500ms.  pg_leader_nine, with nine nodes, and
# pg_auto_failover run "empty" only.  Without a BASE, "pg_leaderctl setup" makes
# pg_leader's clusters.
#
# A case can name its own faults, as in "dirty:stop,switchover", and a case or a system
# its own rounds, as in "load=1" or "dirty:kill=1"; then the lesser number counts.  SIZE
# is a percentage of the cases' sizes.
#
# Fails if pg_leader loses an acknowledged row, has two primaries, or cannot be measured.
# Any failure ends only the rounds of that system, case and fault.

use strict;
use warnings;

use List::Util    qw(max min pairkeys sum0);
use PgLeaderBench qw(median report);
use PgLeaderCases;
use PgLeaderOutage;
use PgLeaderSystems;
use Time::HiRes qw(sleep time);

# A standby has done what it does after a failover within that time.
use constant REST_SECONDS => 1.5;

my ($rounds) = @ARGV;

my %cases   = PgLeaderCases::all();
my %systems = PgLeaderSystems::all();
my @faults  = (
	kill       => 'postmaster killed',
	stop       => 'fast stop',
	switchover => 'switchover',
	backend    => 'backend killed',
	immediate  => 'immediate stop',
	host       => 'host dead');
my %fault_titles = @faults;

# The steps of a failover, and the line in the successor's log that ends each.
my @steps = (
	[ 'the others hear of it' => qr/has lost leader/ ],
	[ 'election'              => qr/became leader/ ],
	[ 'replay ends'           => qr/redo done/ ],
	[ 'PostgreSQL promotes'   => qr/to "awaiting quorum"/ ],
	[ 'a standby confirms'    => qr/takes writes/ ]);

my %plan;           # rounds, by case and fault
my %most_rounds;    # by system
my %databases;      # those that run, by system
my %built;          # has the present case's tables, by system
my %failures;       # by case, fault and system
my %outages;        # lists, by case, fault and system
my %step_times;     # lists of milliseconds, by system and step
my %figures;        # lists, by what they are of
my $has_failed = 0;

#
# What to measure
#

sub check_name
{
	my ($name, $known, $what) = @_;

	return $name if exists $known->{$name};
	report "There is no $what \"$name\", only: ", join ' ', sort keys %$known;
	exit 1;
}

sub chosen
{
	my ($variable, @default) = @_;
	return $ENV{$variable} ? split ' ', $ENV{$variable} : @default;
}

foreach (chosen('CASES', keys %cases, $ENV{FAULTS} ? () : 'empty:host'))
{
	my ($case, $own_faults, $count) = /^(.*?)(?::(.+?))?(?:=([1-9]\d*))?$/;

	$plan{ check_name($case, \%cases, 'case') }
	  { check_name($_, \%fault_titles, 'fault') } =
	  $count // $rounds
	  foreach defined $own_faults
	  ? split /,/, $own_faults
	  : chosen('FAULTS', qw(kill stop switchover));
}
my @case_names = grep { $plan{$_} } pairkeys PgLeaderCases::all();

my @system_names;
foreach (
	chosen(
		'SYSTEMS', 'pg_leader',
		$ENV{BASE_BINDIR} ? 'base' : (),
		qw(pg_leader_bounded pg_leader_nine floor patroni)))
{
	my ($name, $count) = /^(.*?)(?:=([1-9]\d*))?$/;
	my $missing = $systems{ check_name($name, \%systems, 'system') }{missing};

	if (defined $missing && defined $missing->())
	{
		report "Without $name, as there is no \"", $missing->(), '".';
		next;
	}
	push @system_names, $name;
	$most_rounds{$name} = $count // $rounds;
}


sub rounds_of
{
	my ($name, $case, $fault) = @_;
	my $count = $plan{$case}{$fault} // 0;

	return 0 if !$systems{$name}{faults}{$fault};
	return 0 if $name =~ /^pg_auto_failover|_nine$/ && $case ne 'empty';
	return min($count, $most_rounds{$name});
}

#
# Measuring
#

sub note_steps
{
	my ($name, $log, $before) = @_;

	foreach my $step (@steps)
	{
		my $at = PgLeaderBench::time_of_line($log, $step->[1]) // return;

		push @{ $step_times{$name}{ $step->[0] } }, 1000 * ($at - $before);
		$before = $at;
	}
	return;
}

# Each round begins after a checkpoint, with nothing left of the one before.
sub come_to_rest
{
	my ($system, $database) = @_;
	my $primary = $system->{settle}->($database);

	PgLeaderBench::checkpoint($database, $primary);
	return $system->{settle}->($database);
}

# In milliseconds; undef if it is unknown.
sub read_estimate
{
	my ($database, $primary, $fault) = @_;
	my $column =
	  { kill => 'after_crash', host => 'after_host_loss' }->{$fault}
	  // return undef;

	return $database->value($primary,
		"SELECT round(1000 * extract(epoch FROM $column)) FROM pg_leader_next_failover"
	);
}

sub measure
{
	my ($name, $database, $case, $fault) = @_;
	my ($cause, $repair) = @{ $systems{$name}{faults}{$fault} };
	my $began   = time;
	my $primary = come_to_rest($systems{$name}, $database);

	sleep REST_SECONDS;
	my ($state, $end_load, %seen) =
	  $cases{$case}{begin} ? $cases{$case}{begin}->($database, $primary) : ();
	my $estimate;
	my @from   = map { $database->log_size($_) } $database->ids;
	my $outage = PgLeaderOutage::measure(
		$database,
		$primary,
		sub {
			$estimate = read_estimate($database, $primary, $fault)
			  if $name =~ /^pg_leader/;
			$cause->($database, $primary);
		},
		anywhere => $fault ne 'stop' && $fault ne 'switchover',
		then     => $end_load);

	if ($case eq 'empty' && $fault eq 'kill' && $name =~ /^(pg_leader|base)/)
	{
		my $next = $database->wait_for_primary;
		note_steps($name, $database->log_of($next, $from[$next]),
			$outage->{began});
	}
	$repair->($database, $primary) if defined $repair;

	# A rewind would slow the next system down.
	$systems{$name}{settle}->($database) if $name ne 'floor';
	push @{ $outages{$case}{$fault}{$name} }, $outage;
	$seen{'outage, ms'} = $outage->{ms};
	@seen{ 'estimate, ms', 'estimate / outage' } =
	  ($estimate, $estimate / $outage->{ms})
	  if defined $estimate;
	push @{ $figures{"$name, $case, $fault: $_"} }, $seen{$_}
	  foreach keys %seen;
	report sprintf '%-17s %-6s %-11s %6.0f ms  (%s%s%d rows lost, %.0f s)',
	  $name, $case, $fault, $outage->{ms}, defined $state ? "$state, " : '',
	  defined $estimate ? "estimate $estimate ms, " : '',
	  $outage->{lost}, time - $began;
	return;
}

sub discard
{
	my ($name) = @_;
	my $database = delete $databases{$name} // return;

	delete $built{$name};
	eval { $systems{$name}{end}->($database); 1 }
	  or report "Could not stop $name: $@";
	return;
}

# After a failure the database is in an unknown state, so the next step gets a new one.
# Patroni, for one, demotes its primary when a busy disk keeps etcd from answering.
sub attempt
{
	my ($name, $what, $step) = @_;

	return 1 if eval { $step->(); 1 };
	report "$name has failed in $what: $@" =~ s/\n\z//r;
	$has_failed = 1 if $name =~ /^pg_leader/;
	PgLeaderOutage::end_clients();
	PgLeaderCases::end_slow_disk();
	discard($name);
	return 0;
}

sub run_step
{
	my ($name, $case, $step) = @_;
	my $database = $databases{$name};

	$cases{$case}{$step}->($database, $database->wait_for_primary)
	  if $cases{$case}{$step};
	return;
}

sub database_for
{
	my ($name, $case) = @_;

	$databases{$name} //= $systems{$name}{make}->(PgLeaderCases::settings());
	run_step($name, $case, 'build') unless $built{$name}++;
	return $databases{$name};
}

# The systems take turns.
sub measure_case
{
	my ($case, @names) = @_;

	foreach my $round (1 .. $rounds)
	{
		foreach my $fault (pairkeys @faults)
		{
			foreach my $name ($round % 2 ? @names : reverse @names)
			{
				next
				  if $round > rounds_of($name, $case, $fault)
				  || $failures{$case}{$fault}{$name};
				attempt(
					$name,
					"$case, $fault",
					sub {
						measure($name, database_for($name, $case),
							$case, $fault);
					}) or $failures{$case}{$fault}{$name} = 1;
			}
		}
	}
	foreach my $name (grep { delete $built{$_} } @names)
	{
		attempt($name, $case, sub { run_step($name, $case, 'drop') });
	}
	return;
}

sub measure_group
{
	my (@names) = @_;

	measure_case($_, sort @names) foreach @case_names;
	discard($_) foreach @names;
	return;
}

#
# The results
#

sub median_of
{
	my ($case, $fault, $name) = @_;
	my $sample = $outages{$case}{$fault}{$name} // return undef;

	return median(map { $_->{ms} } @$sample);
}

sub cell
{
	my ($case, $fault, $name) = @_;
	my $median = median_of($case, $fault, $name)
	  // return $failures{$case}{$fault}{$name} ? 'failed' : '';
	my $count = @{ $outages{$case}{$fault}{$name} };

	return sprintf '%.0f%s', $median, $count < $rounds ? " ($count)" : '';
}

sub ratio
{
	my ($value, $reference) = @_;
	return $value && $reference ? sprintf '%.1f', $value / $reference : '';
}

sub report_table
{
	my ($own, @others) = @system_names;
	my @heads = ('database', 'fault', $own, 'x empty', 'x floor', @others);

	report "Milliseconds without a commit: medians of $rounds,"
	  . ' or of the number in parentheses.';
	report '';
	report '| ', join(' | ', @heads), ' |';
	report '|', '---|' x @heads;
	foreach my $case (@case_names)
	{
		foreach my $fault (grep { $plan{$case}{$_} } pairkeys @faults)
		{
			my $median = median_of($case, $fault, $own);

			report '| ',
			  join(' | ',
				$cases{$case}{title},
				$fault_titles{$fault},
				cell($case, $fault, $own),
				ratio($median, median_of('empty', $fault, $own)),
				ratio($median, median_of($case,   'kill', 'floor')),
				map { cell($case, $fault, $_) } @others),
			  ' |';
		}
	}
	return;
}

sub report_ratios_to_base
{
	foreach my $case (@case_names)
	{
		foreach my $fault (pairkeys @faults)
		{
			my $own  = median_of($case, $fault, 'pg_leader') // next;
			my $base = median_of($case, $fault, 'base')      // next;

			report sprintf
			  '%s, %s: pg_leader / base, ratio of the medians: %.2f',
			  $case, $fault, $own / $base;
		}
	}
	return;
}

sub report_figures
{
	foreach my $what (sort keys %figures)
	{
		my @values = @{ $figures{$what} };

		report sprintf '%s: %.2f (%d from %.2f to %.2f)', $what,
		  median(@values), scalar @values, min(@values), max(@values);
	}
	return;
}

sub report_steps
{
	foreach my $name (sort keys %step_times)
	{
		report "$name, empty, postmaster killed, ms: ", join ', ',
		  map { sprintf '%s %.0f', $_, median(@{ $step_times{$name}{$_} }) }
		  grep { $step_times{$name}{$_} } map { $_->[0] } @steps;
	}
	return;
}

sub report_rows
{
	foreach my $name (@system_names)
	{
		my @all =
		  map { @{ $_->{$name} // [] } } map { values %$_ } values %outages;
		my ($acknowledged, $lost, $late) = map {
			my $key = $_;
			sum0(map { $_->{$key} } @all)
		} qw(acknowledged lost late);

		report "$name: $acknowledged rows acknowledged, $lost lost,"
		  . " $late acknowledged after another server had taken over";
		$has_failed = 1 if $name =~ /^pg_leader/ && $lost + $late > 0;
	}
	return;
}

# Peers may take minutes until they are whole.
$PostgreSQL::Test::Utils::timeout_default *= 2;
PgLeaderCases::install_slow_disk() if $plan{dirty} || $plan{load};

my @in_turns = grep { $_ eq 'pg_leader' || $_ eq 'base' } @system_names;
measure_group(@in_turns);
measure_group($_)
  foreach grep { $_ ne 'pg_leader' && $_ ne 'base' } @system_names;

foreach
  my $part (\&report_table, $most_rounds{base} ? \&report_ratios_to_base : (),
	\&report_figures, \&report_steps, \&report_rows)
{
	report '';
	$part->();
}
exit $has_failed;
