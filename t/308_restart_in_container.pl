# The restart in place of a postmaster that is the first process of a container.
#
# If this broke, a primary that has to become a standby would take its container
# down, or would come back with another process id than whoever started it knows.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Container;
use PostgreSQL::Test::Utils;
use Test::More;

my $missing = PgLeader::Container::missing();
plan skip_all => $missing if defined $missing;

# Alone, it is the primary again after each restart.
my $database  = PgLeader::Cluster->new(nodes => 1);
my $container = PgLeader::Container->new($database, 0);

$database->start_database;
$database->stop('fast', 0);
$container->start;
$database->{running}{0} = 1;
$database->wait_for_primary;
my $outside = $container->outside(1);

foreach my $row (1, 2)
{
	my $starts = $database->starts(0);

	$database->ask(0, "INSERT INTO written VALUES ($row)");
	kill 'KILL', $container->outside($database->wal_writer(0));
	$database->wait_for_restart(0, $starts);
	$database->wait_for_primary;
	is($database->value(0, 'SELECT count(*) FROM written'),
		$row, "restart $row: the data is there");
	is($container->outside(1),
		$outside, '... and the server is the same process');
}

is($container->stop, 'shut down', 'it stops in order');

done_testing();
