# The end of WAL as a rejoining node and its source see it.
#
# If this broke, a node that rejoins would wait for WAL that nobody has to send, because
# it measures the end of WAL differently from its source.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::WalEnd;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(conf => "autovacuum = off\n");
$database->start_database;

#
# The WAL of an idle primary ends with a segment, as archive_timeout leaves it.  For
# pg_rewind it ends where the next record would begin, after a page header.
#

my $former  = $database->wait_until_healthy;
my $primary = $database->let_diverge($former);

# The queries of pg_rewind shall set no hint bits, which would be logged.
$database->ask($primary, $_) foreach qw(VACUUM CHECKPOINT);
my $background_writer = suspend_background_writer($database->node($primary));
$database->ask($primary, 'SELECT pg_switch_wal()');
my $end = $database->value($primary, 'SELECT pg_current_wal_lsn()');

$database->start_without_waiting($former);
$database->wait_for_log($former,
	qr/can follow its leader again\n.*Rewinding its data/);
is($database->value($former, 'SELECT pg_last_wal_replay_lsn()'),
	$end, 'a rewound node is consistent without a further record');
kill 'CONT', $background_writer;

#
# A node has lost its data, and had confirmed part of a record.  The only source is a
# standby that has restarted, of which PostgreSQL tells the last whole record.
#

$primary = $database->wait_until_healthy;
my ($lost, $source) = grep { $_ != $primary } $database->ids;
my $part = write_part($database->node($primary),
	PAGE, 4000, map { $database->node($_) } $lost, $source);
my $timeline =
  $database->value($source, 'SELECT timeline FROM pg_leader_status');

$database->power_off($_) foreach $lost, $primary, $source;
$database->start($source);

# The plan that an interrupted pg_rewind leaves.
my $plan  = $database->node($lost)->data_dir . '/pg_leader.rejoin';
my @ports = ((map { $database->node($_)->port } 0 .. 2), (0) x 125);
append_to_file($plan, '');
append_to_file($plan,
	"1 @{[ (stat $plan)[1] ]} 0 3 1 $primary $timeline 1 @{[ time ]} @ports"
	  . " 0 1 $timeline 0 0 0 $timeline $part->{end} 0 0\n");

my $from = $database->log_size($lost);
$database->start_without_waiting($lost);
$database->wait_for_log($lost, qr/takes a base backup of node $source/,
	$from);
$database->start($primary);
$database->wait_until_healthy;

done_testing();
