# An election while a standby is still flushing the last WAL of the primary.
#
# If this broke, that standby would elect a node with less WAL, would be ahead of the winner
# a moment later, and writes would wait until it has been rewound.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Process;
use Test::More;

my $database =
  PgLeader::Cluster->new(sick_hosts => 1, settings => { stall_timeout => 0 });
$database->start_database;
my $primary = $database->wait_until_healthy;
my ($slow, $behind) = $database->standbys($primary);

# The other standby is to campaign first.
$database->reload($slow, priority => 0);
$database->wait_for_sql($primary,
	"SELECT rank IS NULL FROM pg_leader_peers WHERE node_id = $slow");

# The standbys have flushed the same WAL.  From here on, only the standby with the slow disk receives WAL.
my $sender = $database->value($primary,
	"SELECT pid FROM pg_stat_replication WHERE application_name ~ '_$behind\$'"
);
$database->ask($primary, 'CHECKPOINT');
$database->wait_for_sql($primary,
	'SELECT count(*) = 2 FROM pg_stat_replication WHERE flush_lsn = pg_current_wal_flush_lsn()'
);
PgLeader::Process::suspend($sender);
$database->begin_fault($slow, 'wal_hangs');
$database->ask($primary, 'CHECKPOINT');
$database->wait_for_sql($slow,
	'SELECT written_lsn > flushed_lsn FROM pg_stat_wal_receiver');

$database->kill_postmaster($primary);
kill 'KILL', $sender;
$database->wait_for_sql($slow, <<'END');
SELECT sum(pre_votes + votes) > 0 FROM pg_stat_leader_refusals
WHERE reason IN ('does not know its own data yet', 'is further with the data')
END
pass('the standby refuses a candidate that lacks the WAL which it is flushing'
);

# With priority 0 it would hand over at once, and so disconnect the client.
$database->reload($slow, priority => 1);
$database->end_fault($slow, 'wal_hangs');
$database->ask_primary('INSERT INTO written VALUES (1)');
$database->wait_for_standbys($database->wait_for_primary);
is_now($database->count_in_log($slow, qr/its data has diverged/),
	0, 'writes resume, and the standby has needed no rewind');

done_testing();
