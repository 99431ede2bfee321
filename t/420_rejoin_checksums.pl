# A rejoin between nodes that differ in the use of data checksums.
#
# If this broke, a rewind from a node with data checksums would leave a node without
# them unable to read its pages.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(initdb => 1);
$database->start_database;

# No node has checksums when the table is written.
$database->stop('fast', reverse $database->ids);
system_or_bail(qw(pg_checksums --disable --no-sync -D),
	$database->node($_)->data_dir)
  foreach $database->ids;
$database->start($database->ids);
my $former = $database->wait_for_primary;
my @others = $database->others($former);
$database->node($former)->safe_psql('postgres',
	'CREATE TABLE account AS SELECT generate_series(1, 1000); VACUUM FREEZE account; CHECKPOINT'
);
$database->wait_for_sql($_, 'SELECT count(*) = 1000 FROM account')
  foreach @others;

# The standbys get them, and the primary fails before its turn, with WAL of its own.
$database->stop('fast', @others);
$database->node($former)->safe_psql('postgres', 'CHECKPOINT');
$database->power_off($former);
system_or_bail(qw(pg_checksums --enable --no-sync -D),
	$database->node($_)->data_dir)
  foreach @others;
$database->start(@others);
$database->ask_primary('CREATE TABLE later ()');

$database->start_without_waiting($former);
$database->wait_for_sql($former, 'SELECT count(*) = 0 FROM later');
is($database->value($former, 'SELECT count(*) FROM account'),
	1000, 'the former primary reads all rows');
$database->log_ok(
	$former,
	qr/cannot be rewound\n.*differs from this server in the use of data checksums/,
	'... and says why it was cloned');

done_testing();
