# failover_database.pl ROUNDS database [BASE]: what failover.sh runs, in a temporary
# installation.
#
# The primary of three servers is lost in each of several ways, ROUNDS times each,
# while clients insert a row after the other.  The time of a failover is that from
# the fault to the first commit that is acknowledged afterwards.  Beside it:
#
#	base		another version of pg_leader, installed in the folder BASE, in turns
#	floor		what PostgreSQL needs without any election: the same clients and the
#				same fault, and pg_promote() of a lone standby at once
#	Patroni		the same clients and faults, if it is installed (PgLeaderPatroni.pm)
#
# Fails if an acknowledged row is lost, or if a server acknowledged one after another
# server had: two primaries.

use strict;
use warnings;

use PgLeaderBench qw(report);
use PgLeaderDatabase;
use PgLeaderOutage;
use PgLeaderPatroni;

my ($rounds, undef, $base) = @ARGV;
my $outages = PgLeaderOutage->new;

#
# Three servers with pg_leader
#

my %common  = (nodes => 3, settings => { PgLeaderBench::default_timings() });
my @systems = ([ pg_leader => PgLeaderDatabase->new(%common) ]);
if (defined $base)
{
	my $bindir = $ENV{STAGE_BINDIR} =~ s{^.*/build/stage/}{}r;

	push @systems,
	  [
		base => PgLeaderDatabase->new(
			%common, install_paths => [ ("$base/$bindir/..") x 3 ])
	  ];
}
$_->[1]->start_database foreach @systems;

# The one that is measured at present.
my $database;

sub kill_backend
{
	my ($cluster, $primary) = @_;
	kill 'KILL', $cluster->value($primary, 'SELECT pg_backend_pid()');
	return;
}

# A former primary mends itself once it runs.
my $start  = sub { $database->start($_[0]) };
my @faults = (
	[ 'postmaster killed' => sub { $database->kill9($_[0]) }, $start ],
	[ 'backend killed'    => sub { kill_backend($database, $_[0]) } ],
	[
		'immediate stop' => sub { $database->stop('immediate', $_[0]) },
		$start
	],
	[ 'host dead' => sub { $database->power_off($_[0]) }, $start ],
	[
		'fast stop' => sub { $database->stop('fast', $_[0]) },
		$start,
		elsewhere => 1
	],
	[
		'step down' =>
		  sub { $database->ask($_[0], 'SELECT pg_leader_step_down()') },
		undef,
		elsewhere => 1
	],
	[
		'transfer' => sub {
			my $successor = ($_[0] + 1) % 3;
			$database->ask($_[0], "SELECT pg_leader_transfer($successor)");
		},
		undef,
		elsewhere => 1
	]);

foreach my $round (1 .. $rounds)
{
	foreach (@faults)
	{
		my ($fault, $deed, $mend, %option) = @$_;

		foreach my $system ($round % 2 ? @systems : reverse @systems)
		{
			$database = $system->[1];
			$database->wait_until_whole;
			my $former =
			  $outages->measure($system->[0], $fault, $database, $deed,
				%option);
			$mend->($former) if defined $mend;

			# A rewind would slow the other system down.
			$database->wait_for_standbys($database->wait_for_primary);
		}
	}
	report "  pg_leader, round $round" if $round % 5 == 0;
}
$_->[1]->stop_all('immediate') foreach @systems;

#
# The floor: two plain servers, without pg_leader
#

# Recovery can sleep for that interval although it was asked for promotion.
my $floor = PgLeaderDatabase->new(
	nodes => 2,
	conf  =>
	  "shared_preload_libraries = ''\nwal_retrieve_retry_interval = 5ms\n");
$floor->start(0);
$floor->ask(0, 'CREATE TABLE written (id bigint)');
foreach my $round (1 .. $rounds)
{
	my $primary = $floor->wait_for_primary;
	my $standby = 1 - $primary;

	PgLeaderBench::make_plain_standby($floor, $primary, $standby);
	$outages->measure(
		'floor',
		'pg_promote()',
		$floor,
		sub {
			$floor->kill_postmaster($primary);
			$floor->ask($standby, 'SELECT pg_promote(false)');
		});
}
$floor->stop_all('immediate');

#
# The peer
#

sub measure_patroni
{
	my $patroni = PgLeaderPatroni->new('fastest');
	$patroni->start_database;
	my @same_faults = (
		[ 'postmaster killed' => sub { $patroni->kill9($_[0]) } ],
		[ 'backend killed'    => sub { kill_backend($patroni, $_[0]) } ],
		[ 'immediate stop'    => sub { $patroni->quit_postmaster($_[0]) } ],
		[
			'host dead' => sub { $patroni->power_off($_[0]) },
			sub { $patroni->start($_[0]) }
		]);

	foreach my $round (1 .. $rounds)
	{
		foreach (@same_faults)
		{
			my ($fault, $deed, $mend) = @$_;

			$patroni->wait_until_whole;
			my $former =
			  $outages->measure('Patroni', $fault, $patroni, $deed);
			$mend->($former) if defined $mend;
		}
		report "  Patroni, round $round" if $round % 5 == 0;
	}
	$patroni->end;
	return;
}

my $missing = PgLeaderPatroni->missing;
if (defined $base)
{
	report 'Without Patroni beside it, as there is a base.';
}
elsif (defined $missing)
{
	report "Without Patroni beside it, as there is no program \"$missing\".";
}
elsif (!eval { measure_patroni(); 1 })
{
	report "Patroni was given up: $@";
}

#
# What came out
#

$outages->report_times('floor: pg_promote()');
report '';
$outages->report_rows($outages->systems);
exit($outages->wrong_rows('pg_leader') == 0 ? 0 : 1);
