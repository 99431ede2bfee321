# How often the processes of a node wake up, and how often nodes and commands log in.
#
# If this broke, processes would wake each other in a loop, or each command and each reload
# would cost the nodes many logins, of which each stretches a password.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use List::Util qw(max);
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Consumers;
use PgLeader::Ctl qw(ctl);
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(CLOCK_MONOTONIC clock_gettime);

use constant EVENTS => 8;

my $database = PgLeader::Cluster->new(
	settings => { stall_timeout => 0 },
	conf     => "log_connections = on\nwal_level = logical\n");
my $primary = $database->start_database;
my ($standby) = grep { $_ != $primary } $database->ids;

# Returns the seconds that a function takes.
sub seconds_of
{
	my $began = clock_gettime(CLOCK_MONOTONIC);

	$_[0]->();
	return clock_gettime(CLOCK_MONOTONIC) - $began;
}

#
# Wakeups
#

sub wakeups
{
	return (slurp_file("/proc/$_[0]/status") =~ /^voluntary_\w+:\s*(\d+)/m)
	  [0];
}

# Two processes keep a wakeup going only if both can run at once.
sub give_each_a_processor
{
	my @pids = @_;
	my ($allowed) =
	  slurp_file('/proc/self/status') =~ /^Cpus_allowed_list:\s*(\S+)/m;
	my @processors = map { /(\d+)-(\d+)/ ? ($1 .. $2) : $_ } split /,/,
	  $allowed;

	system_or_bail('taskset', '-pc', $processors[ $_ % @processors ],
		$pids[$_])
	  foreach 0 .. $#pids;
	return;
}

# Pauses and resumes the cluster.  The first process may wake a few times for each such event, and
# by its timers.
sub is_quiet
{
	my ($pids, $name) = @_;

	give_each_a_processor(@$pids);
	my $before  = wakeups($pids->[0]);
	my $seconds = seconds_of(
		sub {
			foreach my $count (1 .. EVENTS)
			{
				$database->ask($primary,
					"SELECT pg_leader_alter_cluster(paused => $count % 2 = 1)"
				);
				$database->wait_for_heartbeats($standby, 3);
			}
		});
	my $wakeups = wakeups($pids->[0]) - $before;

	note "$wakeups wakeups in $seconds s";
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return cmp_ok($wakeups, '<', 8 * EVENTS + 12 * $seconds, $name);
}

is_quiet(
	[
		map { $database->wait_for_process($primary, qr/pg_leader $_/) }
		  'hook runner',
		'failover'
	],
	'the hook runner and the failover worker do not wake each other');

my $consumers = PgLeader::Consumers->new($database);
foreach my $name (qw(one two))
{
	$database->ask($primary,
		"SELECT pg_create_logical_replication_slot('$name', 'test_decoding')"
	);
	$consumers->start_service($name, 'pg_recvlogical',
		'--dbname=' . $database->connection . ' user=consumer',
		"--slot=$name", '--start', '--no-loop', '--file=-');
}
my $walsenders = $database->wait_for(
	sub {
		my $rows = $database->ask($primary,
			"SELECT pid FROM pg_stat_replication WHERE usename = 'consumer' AND state = 'streaming'"
		);
		return @$rows == 2 && [ map { $_->[0] } @$rows ];
	},
	'two consumers to stream');

# They wait for pg_leader only while they have WAL that no standby has confirmed.
my @receivers = map { $database->wait_for_process($_, qr/walreceiver/) }
  grep { $_ != $primary } $database->ids;
PgLeader::Process::suspend(@receivers);
$database->ask($primary, "SELECT pg_logical_emit_message(false, 'test', '')");
$database->ask($primary, 'SELECT pg_switch_wal()');
$database->wait_for_sql($primary,
	"SELECT count(*) = 2 FROM pg_stat_activity WHERE usename = 'consumer' AND wait_event_type = 'Extension'"
);
is_quiet($walsenders, 'nor do the walsenders of two consumers');
kill 'CONT', @receivers;
$consumers->stop_all;

#
# Logins
#

# Returns the most logins with such an application name that one node has had, while a function ran.
sub logins
{
	my ($name, $function) = @_;
	my @sizes = map { $database->log_size($_) } $database->ids;

	$function->();
	return max map {
		$database->count_in_log($_,
			qr/connection authorized: .*application_name=$name/,
			$sizes[$_])
	} $database->ids;
}

# A server logs a login before it answers.
foreach my $command (['list'], ['nodes'], ['history'], [qw(config show)])
{
	local $ENV{PGAPPNAME}  = 'counted';
	local $ENV{PGDATABASE} = 'postgres';
	my $count = logins(
		'counted',
		sub {
			ctl(@$command, '-d',
				$database->connection =~ s/target_session_attrs=\S+//r);
		});
	is_now($count, 1, "\"@$command\" logs in once at each node");
}

# One change of the configuration reloads each node several times.
my $seconds;
my $probes = logins(
	"probe_pg_leader_$standby",
	sub {
		$seconds = seconds_of(
			sub {
				foreach (1 .. 20)
				{
					$database->reload($standby);
					$database->wait_for_heartbeats($standby, 4);
				}
			});
	});
note "$probes probes in $seconds s";
cmp_ok_now(
	$probes, '<=',
	2 + $seconds / 3,
	'reloads that follow each other share a probe');

my $size = $database->log_size($primary);
$database->reload($standby);
$database->log_ok(
	$primary,
	qr/authorized: .*application_name=probe_pg_leader_$standby/,
	'... but none goes without one', $size);

unlike_now(
	$database->log_of($primary),
	qr/application_name=pg_leader names/,
	'no node with data logs in for the names alone');

done_testing();
