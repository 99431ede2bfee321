# The handover from an elected standby that is stuck in replay to a quicker one.
#
# If this broke, a standby that is stuck in replay, and is elected because it has
# received the most WAL, would keep the cluster without a primary until it has caught up.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Process;
use Test::More;

my $database = PgLeader::Cluster->new(
	nodes          => 5,
	wal_segment_mb => 1,
	settings       => { stall_timeout => 0 },
	conf           => 'autovacuum = off');
$database->start_database;
my $primary = $database->wait_until_healthy;
my ($slow, @quick) = $database->standbys($primary);

# Returns a query for whether a standby has received it.  No commit waits for that.
sub write_wal
{
	my ($bytes) = @_;
	my $end = $database->value($primary,
		"SELECT pg_logical_emit_message(false, '', repeat('x', $bytes))");

	$database->ask($primary, 'SELECT pg_switch_wal()');
	return "SELECT pg_last_wal_receive_lsn() >= '$end'";
}

# An election would end a mere pause.  But a process that has paused holds no lock.
$database->ask($slow, 'SELECT pg_wal_replay_pause()');
$database->wait_for_sql($slow,
	"SELECT pg_get_wal_replay_pause_state() = 'paused'");
my $startup = $database->value($slow,
	"SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'");
PgLeader::Process::suspend($startup);
$database->ask($primary, 'INSERT INTO written VALUES (1)');
write_wal(1_500_000);
$database->wait_for_standbys($primary, @quick);
$database->wait_for_sql($primary, <<'END');
SELECT count(*) = 3 FROM pg_stat_replication WHERE sent_lsn - replay_lsn < 1e6 AND sent_lsn = pg_current_wal_flush_lsn()
END

my $senders = $database->ask($primary, <<'END');
SELECT pid FROM pg_stat_replication ORDER BY replay_lsn OFFSET 1
END
PgLeader::Process::suspend(map { $_->[0] } @$senders);
$database->wait_for_sql($slow, write_wal(1));

# Without this node, nobody else can be elected.
my $from = $database->log_size($slow);
$database->freeze($quick[-1]);
$database->power_off($primary);
$database->wait_for_log($slow, qr/became leader/, $from);
$database->thaw($quick[-1]);

$database->ask_primary('INSERT INTO written VALUES (2)');
$database->log_ok(
	$slow,
	qr/hands over to node \d, which can be promoted sooner/,
	'writes resume although the elected node has replayed nothing', $from);

kill 'CONT', $startup;
$database->wait_for_standbys($database->wait_for_primary);
is($database->value($slow, 'SELECT sum(id) FROM written'),
	3, 'that node follows');
unlike_now(
	$database->log_of($slow, $from),
	qr/has diverged/,
	'and its successor had all of its WAL');

done_testing();
