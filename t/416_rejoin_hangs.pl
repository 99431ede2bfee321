# A rejoin that meets a named pipe or a slow checkpoint, or loses a process.
#
# If this broke, a slow checkpoint, a killed process or a named pipe would keep a node
# from rejoining for ever.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Process;
use POSIX qw(mkfifo);
use Test::More;

my $database = PgLeader::Cluster->new(
	sick_hosts => 1,
	conf       => "wal_keep_size = 1MB\n");
$database->start_database;

#
# The source has a named pipe, which pg_rewind would open.
#

my $id      = $database->wait_until_healthy;
my $primary = $database->let_diverge($id);
my $pipe    = $database->node($primary)->data_dir . '/pipe';
mkfifo($pipe, 0600) or die "could not create a pipe: $!";
my $from = $database->log_size($id);
$database->start_without_waiting($id);
$database->wait_for_log($id, qr/can follow its leader again/, $from);
$database->log_ok(
	$id,
	qr/cannot be rewound\n.*"pipe" is not a regular file/,
	'a source with a named pipe refuses a rewind, and is cloned', $from);
unlink $pipe;

#
# The source's checkpoint takes longer than one round of attempts allows.
#

$primary = $database->wait_until_healthy;
($id) = grep { $_ != $primary } $database->ids;
$database->stop('fast', $id);
$database->remove_wal;
$database->node($id)
  ->append_conf('postgresql.conf', 'wal_receiver_timeout = 1s');
my $checkpointer = $database->value($primary,
	q{SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'});
PgLeader::Process::suspend($checkpointer);
$from = $database->log_size($id);
$database->start_without_waiting($id);
$database->wait_for_log($id, qr/(?:terminated pg_basebackup.*){3}/s, $from);
$database->begin_fault($primary, 'copy_waits');
kill 'CONT', $checkpointer;
my @limits =
  $database->log_of($id, $from) =~ /terminated pg_basebackup .* for (\d+) s/g;
is("@limits[0 .. 2]", '1 2 4',
	'the limit goes on doubling in the next round');

#
# The process that guards pg_basebackup is killed.
#

my ($guard, $streamer) = @{
	$database->wait_for(
		sub {
			my %guards =
			  PgLeader::Process::children($database->node($id)->{_pid});
			foreach my $parent (keys %guards)
			{
				my %programs = PgLeader::Process::children($parent);
				my ($program) =
				  grep { PgLeader::Process::title($_) =~ /pg_basebackup/ }
				  keys %programs;
				my %streamers = PgLeader::Process::children($program // next);
				return [ $parent, keys %streamers ] if %streamers;
			}
			return undef;
		},
		'pg_basebackup to stream WAL')
};
kill 'KILL', $guard;
$database->end_fault($primary, 'copy_waits');
$database->wait_for_log($id, qr/can follow its leader again/, $from);
unlike(PgLeader::Process::title($streamer) // '',
	qr/pg_basebackup/,
	'a clone is repeated if its guard is killed, and leaves no process');

done_testing();
