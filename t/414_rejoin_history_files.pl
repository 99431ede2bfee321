# A leader that lacks the history files of earlier timelines.
#
# If this broke, a node that has missed terms could not follow a leader that was cloned,
# as a base backup has only the history file of its own timeline.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(wal_segment_mb => 1);
$database->start_database;
my $first = $database->wait_until_healthy;
my ($cloned, $absent) = grep { $_ != $first } $database->ids;

$database->stop('fast', $absent);
foreach my $row (1, 2)
{
	my $primary = $database->wait_for_primary;

	$database->stop('fast', $primary);
	$database->start($primary);
	$database->ask_primary("INSERT INTO written VALUES ($row)");
}

# The next leader keeps only what a base backup would bring.
$database->wait_for_standbys($database->wait_for_primary);
$database->stop('fast', $first, $cloned);
my @files = glob $database->node($cloned)->data_dir . '/pg_wal/*.history';
cmp_ok(scalar @files, '>=', 3, 'there have been three terms');
pop @files;
unlink @files;

$database->start($cloned, $absent);
$database->ask_primary('INSERT INTO written VALUES (3)');
$database->wait_for_standbys($database->wait_for_primary);
is($database->value($absent, 'SELECT sum(id) FROM written'),
	6, 'a node follows a leader that had lost the history files it needs');

done_testing();
