# idle.pl ROUNDS: what does an idle node cost, beside an idle member of etcd?
#
# Three servers of a replicated database and three members of etcd rest side by side,
# both with their default timings, which are the same: a heartbeat in 100 ms, an election
# after 1 s.  pg_leader signs its datagrams; etcd runs without TLS.  A round is some
# seconds of that, and gives the mean of each system's three nodes.  Without etcd on the
# machine, pg_leader rests alone.
#
# Three nodes without failover rest beside them.  Fails if one of these writes its state
# file, or if there is an election meanwhile.
#
# With a BASE, a database of that commit rests there too.  Medians of rounds miss what happens
# seldom, and pg_leader's processes are not all that works for it.  So the last table has the
# means of the whole run, for all processes of the servers, and the WAL that was written.

use strict;
use warnings;

use PgLeaderBench qw(report);
use PgLeader::Cluster;
use PgLeaderEtcd;
use Time::HiRes qw(sleep time);

use constant ROUND_SECONDS => 3;
use constant NODES         => 3;

my ($rounds) = @ARGV;

my %params = (
	steady   => 0,
	nodes    => NODES,
	settings => { PgLeaderBench::default_timings() });
my %databases = (pg_leader => PgLeader::Cluster->new(%params));
$databases{base} = PgLeaderBench::base_cluster(%params) if $ENV{BASE_BINDIR};
my @names     = grep { $databases{$_} } qw(pg_leader base);
my @databases = @databases{@names};
$_->start_database foreach @databases;
my $electors = PgLeader::Cluster->new(
	failover => 0,
	nodes    => NODES,
	settings => { PgLeaderBench::default_timings() });
$electors->start_all;
$electors->wait_for_leader;
my $etcd = defined PgLeaderEtcd->missing ? undef : PgLeaderEtcd->new(NODES);

foreach my $database (@databases)
{
	$database->wait_until_healthy;

	# Standbys look around more often for two seconds after an election.
	$database->wait_for_heartbeats($_, 20) foreach $database->ids;
}
$electors->wait_for_both_slots($_) foreach $electors->ids;

# Leaders and terms; inode, size and times of each state file.
sub what_must_stay
{
	return join ' ', map({ $_->wait_for_leader } @databases, $electors),
	  map { (stat $electors->state_directory($_) . '/state')[ 1, 7, 9, 10 ] }
	  $electors->ids;
}
my $at_first = what_must_stay();

sub processes_of
{
	my ($cluster) = @_;
	return map { $cluster->processes($_) } $cluster->ids;
}

# Process ids: of each system, and of each kind of process of pg_leader.
my %pids = defined $etcd ? (etcd => [ $etcd->members ]) : ();
foreach my $name (@names)
{
	my %processes = processes_of($databases{$name});

	foreach my $pid (keys %processes)
	{
		my ($kind) = $processes{$pid} =~ /: pg_leader ([a-z ]*[a-z])/ or next;
		push @{ $pids{$_} }, $pid foreach $name, "$name $kind";
	}
}

my %processes = processes_of($electors);
$pids{'without failover'} =
  [ grep { $processes{$_} =~ /: pg_leader / } keys %processes ];

sub take_stock
{
	return map { $_ => [ PgLeaderBench::usage(@{ $pids{$_} }) ] } keys %pids;
}

# What a database has used up to now.  A process that has ended counts with its parent.
sub take_totals
{
	my ($database) = @_;
	my %titles     = processes_of($database);
	my ($busy)     = PgLeaderBench::usage(keys %titles);
	my $wal =
	  $database->ask_primary("SELECT pg_current_wal_insert_lsn() - '0/0'");

	return { busy => $busy, wal => $wal->[0][0], at => time };
}

my %first_totals = map { $_ => take_totals($databases{$_}) } @names;
my (%busy_ms, %wake_ups);    # a second and node, of each round
foreach (1 .. $rounds)
{
	my $began  = time;
	my %before = take_stock();
	sleep ROUND_SECONDS;
	my $seconds = NODES * (time - $began);
	my %after   = take_stock();

	foreach my $name (keys %pids)
	{
		my ($busy, $sleeps) =
		  map { ($after{$name}[$_] - $before{$name}[$_]) / $seconds } 0, 1;
		push @{ $busy_ms{$name} },  1000 * $busy;
		push @{ $wake_ups{$name} }, $sleeps;
	}
}
my %last_totals = map { $_ => take_totals($databases{$_}) } @names;
my $at_last     = what_must_stay();
if ($at_first ne $at_last)
{
	report 'There was an election meanwhile, or a state file was written.';
	report "  $_" foreach $at_first, $at_last;
	exit 1;
}
$_->stop_all('immediate') foreach @databases, $electors;
$etcd->end if defined $etcd;

report sprintf '%-28s %14s %10s', 'a second and node', 'processor, ms',
  'wake-ups';
report sprintf '%-28s %14.2f %10.1f', $_,
  PgLeaderBench::median(@{ $busy_ms{$_} }),
  PgLeaderBench::median(@{ $wake_ups{$_} })
  foreach sort keys %pids;
report '';
PgLeaderBench::compare('processor, ms a second',
	map { $_ => $busy_ms{$_} } grep { $busy_ms{$_} } qw(pg_leader etcd));
if ($databases{base})
{
	report '';
	PgLeaderBench::compare('processor, ms a second',
		map { $_ => $busy_ms{$_} } @names);
}

report '';
report sprintf '%-24s %32s %14s', 'whole servers, whole run',
  'processor, ms a second and node', 'WAL, bytes';
my @totals;
foreach my $name (@names)
{
	my ($busy, $wal, $seconds) =
	  map { $last_totals{$name}{$_} - $first_totals{$name}{$_} }
	  qw(busy wal at);

	push @totals, [ 1000 * $busy / $seconds / NODES, $wal ];
	report sprintf '%-24s %32.2f %14d', $name, @{ $totals[-1] };
}
report sprintf '%-24s %32s %14s', 'ratio', map {
	$totals[1][$_] ? sprintf '%.2f', $totals[0][$_] / $totals[1][$_] : '-'
  } 0, 1
  if $databases{base};
