# The election after all nodes have stopped, while the former primary still recovers.
#
# If this broke, the standbys would elect one of themselves after a power cut, while
# the former primary is still recovering, and that one would need a rewind.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(sick_hosts => 1);
my $newest   = $database->start_database;
my @others   = grep { $_ != $newest } $database->ids;

# Only the last to stop has its shutdown checkpoint.
$database->stop('fast', @others, $newest);

my %from = map { $_ => $database->log_size($_) } $database->ids;
$database->begin_fault($newest, 'recovery_waits');
$database->start_without_waiting($newest);
$database->wait_for(
	sub {
		my %titles = $database->processes($newest);
		return grep { /pg_leader sender/ } values %titles;
	},
	'the former primary to speak');
$database->start(@others);
$database->wait_for_note($_, qr/node $newest, which is still recovering/)
  foreach @others;
pass('the standbys wait for the former primary, and say so');

$database->end_fault($newest, 'recovery_waits');
is($database->wait_for_primary, $newest,
	'the node with the newest data wins');
$database->wait_until_healthy;
unlike_now(
	$database->log_of($_, $from{$_}),
	qr/pg_rewind|pg_basebackup/,
	"node $_ needs no rewind") foreach $database->ids;

done_testing();
