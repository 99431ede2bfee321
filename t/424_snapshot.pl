# A standby that is rolled back to a snapshot of its volume.
#
# If this broke, a standby whose volume is rolled back to a snapshot would vote as
# if it had never confirmed the later commits; or the writes that prevent this would
# make a slow disk cost the primary its lease.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use File::Find;
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Cluster;
use PgLeader::EventLog;
use PostgreSQL::Test::Utils;
use Test::More;

my $folder = PostgreSQL::Test::Utils::tempdir();
my $flag   = "$folder/hangs";

my $database = PgLeader::Cluster->new;
my $log      = PgLeader::EventLog->new($database);
$log->enable($_, 'replay') foreach $database->ids;
my $primary = do
{
	local $ENV{LD_PRELOAD} = PgLeader::Build::module('hung_disk');
	local $ENV{HUNG_DISK}  = $flag;
	$database->start_database;
};
my ($restored, $lagging) = grep { $_ != $primary } $database->ids;
my $term = $database->status($primary)->{term};

# The state files of all nodes hang, for longer than any lease.
append_to_file($flag, '');
$database->wait_for_log($_, qr/renewal of state file .* has not finished/)
  foreach $database->ids;
$database->ask($primary, 'INSERT INTO written VALUES (0)');
is_now($database->status($primary)->{term}, $term, 'hung disks: no election');
is_now($database->counters($primary)->{lease_lapses},
	0, 'hung disks: the lease never lapsed');
unlink $flag or die "could not remove \"$flag\": $!";

# A snapshot of a running standby, node directory included.
my $volume   = $database->node($restored)->basedir;
my $snapshot = "$folder/snapshot";
$database->freeze($restored);
system_or_bail('cp', '-a', $volume, $snapshot);
my $generation = $database->state_of($restored)->{generation};
$database->thaw($restored);

$database->wait_for(
	sub {
		$database->state_of($lagging)->{peer_generations}[$restored] >
		  $generation;
	},
	'a peer to record a later generation');
$database->stop('immediate', $lagging);
$database->ask($primary, 'INSERT INTO written SELECT generate_series(1, 99)');
$database->stop('immediate', $restored, $primary);

# The files keep their inodes, as in the rollback of a volume.
find(
	{
		no_chdir => 1,
		wanted   => sub {
			unlink $_ if -f $_ && !-e $snapshot . substr $_, length $volume;
		}
	},
	$volume);
unlink "$snapshot/pgdata/postmaster.pid"
  or die "could not remove the lock file: $!";
system_or_bail('cp', '-a', "$snapshot/.", $volume);

my $from = $database->log_size($restored);
$database->start($restored, $lagging);
my $outcome = $database->wait_for(
	sub {
		return 'noticed'
		  if $database->log_of($restored, $from) =~ /state rolled back/;
		return (grep { $database->takes_writes($_) } $database->running)
		  ? 'elected'
		  : undef;
	},
	'the rollback to be noticed, or an election');
is($outcome, 'noticed', 'a peer that has restarted tells the restored node');
unlike_now($database->log_of($restored, $from),
	qr/is a copy/, 'nothing else shows the rollback');

$database->start($primary);
is($database->ask_primary('SELECT count(*) FROM written')->[0][0],
	100, 'no acknowledged row is lost');

$database->stop_all('immediate');

like(slurp_file($log->file($lagging)),
	qr/event=in_renewed/, 'renewals are logged');
command_like(
	[ PgLeader::Build::replay(), $log->file($lagging) ],
	qr/^replay ok$/m,
	'and the log of a node with failover can be replayed');

done_testing();
