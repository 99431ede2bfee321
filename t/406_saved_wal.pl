# The WAL that a rejoin saves before it discards commits.
#
# If this broke, a node would refuse to rejoin although nothing acknowledged is at
# stake, or would discard its other commits without a copy.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $segment_size = 1024 * 1024;

# Nothing else is to flush WAL, as a session would that evicts a buffer; a standby's
# report wakes its walsender.
my $database = PgLeader::Cluster->new(
	wal_segment_mb => 1,
	conf           => <<'END');
autovacuum = off
shared_buffers = 16MB
wal_buffers = 64kB
wal_keep_size = 1GB
wal_receiver_status_interval = 1s
END
$database->start_database;
my $id   = $database->wait_until_healthy;
my $node = $database->node($id);

# Starts the node, and returns its log up to the end of the rejoin.
sub rejoin_log
{
	my $from = $database->log_size($id);

	$database->start($id);
	$database->wait_for_log($id,
		qr/can follow its leader again|starts with the data that it had/,
		$from);
	return $database->log_of($id, $from);
}

sub saved_segments
{
	return grep { /\/\w{24}$/ } glob $node->data_dir . '/pg_leader.saved/*/*';
}

#
# The standbys have confirmed the first part of a record.  The primary has recorded
# that position, which is beyond the fork, and has an unacknowledged commit after it.
#

my $emit = "SELECT pg_logical_emit_message(%s, '', repeat('x', %d))";
$database->ask($id, $_)
  foreach 'CHECKPOINT', 'SELECT pg_switch_wal()', sprintf($emit, 'true', 1);
PgLeader::Process::suspend($database->wal_writer($id));
my ($end) =
  $database->value($id, sprintf $emit, 'false', 1.5 * $segment_size) =~
  m{/(\w+)};
my $torn_at = sprintf '%016X', hex($end) & ~($segment_size - 1);
$database->wait_for(
	sub {
		slurp_file($database->state_directory($id) . '/progress') =~
		  /\n.* $torn_at /;
	},
	'the committed position to be within that record');
$database->let_diverge($id);

my $log = rejoin_log();
like($log, qr/Rewinding its data took/, 'a torn record causes no refusal');
like(
	$log,
	qr/Commits in the saved WAL: 1\./,
	'... and the commit after it is saved');
is(scalar saved_segments(), 2, '... in the two segments since the fork');

#
# It writes outside of the cluster, on the leader's timeline, and more than the limit.
#

$database->wait_until_healthy;
$database->stop('fast', $id);
unlink $node->data_dir . '/standby.signal';
$database->set($id, node_id => -1);
$node->start;
$node->safe_psql('postgres',
	"SELECT pg_switch_wal(); INSERT INTO written VALUES (-1);\n" x 4);
my $newest = $node->safe_psql('postgres',
	'SELECT pg_walfile_name(pg_current_wal_insert_lsn())');
$node->stop;
$database->set($id, node_id => $id, max_saved_wal_size => '3MB');

my $from = $database->log_size($id);
like(
	rejoin_log(),
	qr/would discard 4 commits from outside/,
	'foreign commits are kept until reinit');
$database->wait_for_note($id, qr/keeps its data/);
$database->reinit($id);
$database->wait_for_log($id, qr/by a base backup took/, $from);
$log = $database->log_of($id, $from);
like_now(
	$log,
	qr/saved WAL: 3\..*fork is not known.*saved only 3 of/s,
	'... the newest ones are saved');
is(scalar saved_segments(), 3, '... and older copies have made room');
like((saved_segments())[-1], qr/$newest$/, '... up to the last segment');

done_testing();
