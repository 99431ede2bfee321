# A rejoin whose source stops answering, and a shutdown during a rejoin.
#
# If this broke, a rejoin would wait for hours for a source that has vanished,
# and the server could not be stopped meanwhile.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Hosts;
use PgLeader::Process;
use PgLeaderSession;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	wal_segment_mb => 1,
	conf           => <<'END');
listen_addresses = '*'
autovacuum = off
primary_conninfo = 'connect_timeout=60'
END
my $hosts = PgLeader::Hosts->new($database);
$hosts->introduce($database);
$database->start_database;

my ($id, $primary, $locker, $from);

# Lets the primary diverge.  Its pg_rewind will wait for a catalog of the next one, which
# it reads before it changes anything.
sub prepare
{
	$id      = $database->wait_until_healthy;
	$primary = $database->let_diverge($id);
	$database->ask($primary, 'CHECKPOINT');
	$locker = PgLeaderSession->new(
		host => $database->node($primary)->host,
		port => $database->node($primary)->port);
	$locker->query($_) // die $locker->error
	  foreach 'BEGIN', 'LOCK TABLE pg_tablespace';
	$from = $database->log_size($id);
	return;
}

sub await_waiter
{
	my $sql = q{SELECT client_port FROM pg_stat_activity
		WHERE application_name = 'pg_leader rejoin' AND wait_event_type = 'Lock'};

	return $database->wait_for(sub { $database->ask($primary, $sql)->[0] },
		'the rejoin to wait')->[0];
}

# Returns its port.  The postmaster reads that catalog first, before and after it sets
# its data aside, and has to be let through.
sub await_rewind
{
	foreach (1, 2)
	{
		await_waiter();
		my ($postmaster) =
		  slurp_file($database->node($id)->data_dir . '/postmaster.pid') =~
		  /\A(\d+)/;

		PgLeader::Process::suspend($postmaster);
		$locker->query($_) // die $locker->error
		  foreach 'ROLLBACK', 'BEGIN', 'LOCK TABLE pg_tablespace';
		kill 'CONT', $postmaster;
	}
	return await_waiter();
}

#
# A request to stop
#

prepare();
my $node = $database->node($id);
$database->start_without_waiting($id);
await_rewind();
like(
	(run_command([ 'psql', '-d', $node->connstr('postgres'), '-c', '' ]))[1],
	qr/Connection refused|No such file/,
	'clients are refused during a rewind');
$database->stop('fast', $id);
$database->wait_for(sub { !$database->processes($id) }, 'pg_rewind to end');
ok(!-e $node->data_dir . '/postmaster.pid',
	'the server obeys a stop request');

# That start cannot know that pg_rewind has changed nothing.
$locker->query('ROLLBACK');
$database->rejoin($id);
$database->log_ok(
	$id,
	qr/pg_basebackup: \d+\/\d+ kB \(100%\)/,
	'... continues with a clone, and logs its progress');

#
# The source's packets are lost, as if its host had no power.
#

prepare();
$database->start_without_waiting($id);
my $port = await_rewind();
system_or_bail('ip', 'netns', 'exec', "host$id", 'nft',
		'add table inet lost;'
	  . ' add chain inet lost input { type filter hook input priority 0; };'
	  . " add rule inet lost input tcp dport $port drop");
$locker->query('ROLLBACK');
$database->wait_for_log($id, qr/can follow its leader again/, $from);
$database->log_ok(
	$id,
	qr/pg_rewind: error: .*timed out.*kB \(100%\) copied.*Rewinding its data/s,
	'a dead connection ends, and the rewind is repeated',
	$from);

done_testing();
