# The HTTP endpoint under load.
#
# If this broke, many requests or idle connections would cause an election, keep health
# checks from being answered, or make the HTTP process grow.  "make bench BENCH=http" does
# the same for a minute, with the default timeouts.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Http;
use PgLeader::HttpLoad;
use Test::More;

my $database = PgLeader::Cluster->new;
my $http     = PgLeader::Http->new($database);
$database->start_database;

my $result = PgLeader::HttpLoad::run($database, $http, 3);
is($result->{failed}, 0, "$result->{requests} requests are answered");
is(scalar(grep { $_->{status} != 200 } @{ $result->{checks} }),
	0, '... and ' . @{ $result->{checks} } . ' health checks meanwhile');
is($result->{terms}[1], $result->{terms}[0], 'there is no election');

# The buffers of 220 connections are touched little by little, and take up to 3.5 MB.  A
# request that did not free its memory would add five times as much.
cmp_ok($result->{memory}[-1] - $result->{memory}[0],
	'<', 4096, 'the process does not grow');

$database->stop_all;
done_testing();
