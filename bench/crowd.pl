# crowd.pl ROUNDS: a switchover and "pg_leaderctl check" with many connections, and with many nodes.
#
# The switchover is compared with a bare fast shutdown and promotion of two plain servers.  Both have
# the same idle connections, and the writing clients of PgLeaderOutage.
#
# Fails if a row is lost, or if "check" does not end with 0.

use strict;
use warnings;

use PgLeader::Ctl;
use PgLeaderBench qw(median report);
use PgLeaderOutage;
use PgLeaderSystems;
use Time::HiRes qw(sleep time);

# A standby has done what it does after a failover within that time.
use constant REST_SECONDS => 1.5;

my ($rounds)   = @ARGV;
my %systems    = PgLeaderSystems::all();
my $has_failed = 0;

sub time_check
{
	my ($database, $primary) = @_;
	my $began = time;
	my ($status, $output, $errors) =
	  ctl('check', '-d', $database->node($primary)->connstr('postgres'));

	report "check has ended with $status: $output$errors" if $status != 0;
	$has_failed ||= $status != 0;
	return 1000 * (time - $began);
}

# Returns the milliseconds without a commit, and those that "check" has taken.
sub measure
{
	my ($name, $fault, $database, $connections) = @_;
	my ($cause, $repair) = @{ $systems{$name}{faults}{$fault} };
	my $primary = $systems{$name}{settle}->($database);
	my @idle =
	  map { $database->open_session($primary, 'TABLE written') }
	  1 .. $connections;

	PgLeaderBench::checkpoint($database, $primary);
	sleep REST_SECONDS;
	my $check  = $name eq 'floor' ? undef : time_check($database, $primary);
	my $outage = PgLeaderOutage::measure($database, $primary,
		sub { $cause->($database, $primary) });

	$_->close foreach @idle;
	$repair->($database, $primary) if defined $repair;
	$systems{$name}{settle}->($database);
	$has_failed ||= $outage->{lost} > 0;
	return ($outage->{ms}, $check);
}

foreach my $case (
	[ '2,000 connections', 'pg_leader',       2000 ],
	[ 'seven nodes',       'pg_leader_seven', 0 ])
{
	my ($title, $name, $connections) = @$case;
	my @settings = (
		max_connections => $connections + 100,
		shared_buffers  => '128MB',
		log_statement   => 'none');
	my $database = $systems{$name}{make}->(@settings);
	my $floor    = $systems{floor}{make}->(@settings);
	my (@own, @bare, @checks);

	foreach (1 .. $rounds)
	{
		my ($outage, $check) =
		  measure($name, 'switchover', $database, $connections);

		push @own,    $outage;
		push @checks, $check;
		push @bare, (measure('floor', 'stop', $floor, $connections))[0];
	}
	PgLeaderBench::compare(
		"$title, ms",
		switchover               => \@own,
		'shutdown and promotion' => \@bare);
	report sprintf "check takes %.0f ms\n", median(@checks);
	$_->stop_all('immediate') foreach $database, $floor;
}
exit($has_failed ? 1 : 0);
