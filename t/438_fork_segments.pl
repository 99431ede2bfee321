# The last segments of timelines that fork within one WAL segment.
#
# If this broke, pg_receivewal would stop permanently, and a standby would be cloned, when
# they have missed two changes of primary within one WAL segment.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Archive;
use PgLeader::Cluster;
use PgLeader::Consumers;
use PostgreSQL::Test::Utils;
use Test::More;

# With an archive, a promotion renames the last segment of the former timeline.
my $database = PgLeader::Cluster->new(
	settings => { failover_slots => 'on' },
	conf     => 'autovacuum = off');
my $archive   = PgLeader::Archive->new($database, restoring => 1);
my $primary   = $database->start_database;
my $consumers = PgLeader::Consumers->new($database);
my $folder    = $consumers->wal_folder;

$consumers->start('receivewal');
my $backup = $archive->take_backup($primary);
$database->ask_primary('INSERT INTO written VALUES (0)');
my $first = $database->current_segment;

# It cannot go on with a file that it was stopped from filling with zeros.
my $size = $database->value($primary,
	"SELECT pg_size_bytes(current_setting('wal_segment_size'))");
$database->wait_for(sub { ((-s "$folder/$first.partial") // 0) == $size },
	'pg_receivewal to begin the segment');
$consumers->stop('receivewal');

my $middle;
foreach my $row (1, 2)
{
	my $former = $database->wait_until_healthy;

	$middle = $database->current_segment;
	$database->stop('immediate', $former);
	$database->ask_primary("INSERT INTO written VALUES ($row)");
	$database->rejoin($former) if $row == 1;
}
my $last = $database->current_segment;
is(substr($last, 8), substr($first, 8), 'two failovers in one segment');

$consumers->start('receivewal');
$database->ask_primary('SELECT pg_switch_wal()');
$database->wait_for(
	sub {
		-e "$folder/$last"
		  || slurp_file($consumers->log_file('receivewal')) =~ /been removed/;
	},
	'pg_receivewal to catch up');
ok(-e "$folder/$last", 'pg_receivewal follows through both');

my ($rows) = $archive->restore(
	$backup,
	'SELECT id FROM written ORDER BY id',
	$consumers->recovery_settings);
is_deeply($rows, [ [0], [1], [2] ], '... and its files restore all rows');

$database->ask_primary('CHECKPOINT');
ok($archive->wait_until_archived($PostgreSQL::Test::Utils::timeout_default),
	'the primary archives');
ok(!-e $archive->archived($middle),
	'... but not the incomplete segment of the timeline in between');

$consumers->stop_all;
$database->stop_all('immediate');
done_testing();
