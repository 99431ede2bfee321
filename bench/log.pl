# log.pl ROUNDS: does the algorithm log slow a failover?
#
# Two clusters of three nodes: one logs every input and output of the
# algorithm, the other nothing.

use strict;
use warnings;

use PgLeaderBench;
use PgLeader::Cluster;
use PgLeader::EventLog;

my ($rounds) = @ARGV;

my $logging = PgLeader::Cluster->new(
	failover => 0,
	settings => { PgLeaderBench::default_timings() });
my $log = PgLeader::EventLog->new($logging);
$log->enable($_, 'replay') foreach $logging->ids;
my $without = PgLeader::Cluster->new(
	failover => 0,
	settings => { PgLeaderBench::default_timings() });
$_->start_all foreach $logging, $without;

my (@logging, @without);
foreach my $round (1 .. $rounds)
{
	push @logging, PgLeaderBench::measure_failover($logging);
	push @without, PgLeaderBench::measure_failover($without);
}

# Was all of it logged?
foreach my $id ($logging->ids)
{
	die "node $id has logged nothing of elections\n"
	  unless $log->events($id, event => 'in_receive');
	die "node $id has lost events\n" if $log->events($id, event => 'lost');
}
$_->stop_all foreach $logging, $without;

PgLeaderBench::report(
	'A leader is killed; milliseconds until the next one answers:');
PgLeaderBench::compare(
	'',
	'enable_log = replay' => \@logging,
	'enable_log = off'    => \@without);
