# A standby that computes other settings than the primary, or that has no HTTP endpoint.
#
# If this broke, equal hosts would rank differently, or a failover would choose a node that no proxy finds.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Check;
use PgLeader::Cluster;
use PgLeader::Http;
use Test::More;

my $module   = PgLeader::Build::module('measurer');
my $database = PgLeader::Cluster->new(conf => <<"END");
shared_preload_libraries = '$module, pg_leader'
measurer.on_request = -1
max_worker_processes = 16
END
my $http = PgLeader::Http->new($database);
$database->start_database;
my $primary = $database->wait_until_healthy;
my ($one, $other) = grep { $_ != $primary } $database->ids;

sub verdict_is
{
	my ($id, $expected, $name) = @_;

	$database->value_is(
		$primary,
		"SELECT concat_ws(': ', can_take_over, take_over_reason) FROM pg_leader_readiness WHERE node_id = $id",
		$expected,
		$name);
	return;
}

# --- Settings that an extension computes; see measurer.c

$database->ask($one, 'ALTER SYSTEM SET measurer.by_hook = 1');
$database->reload($one);
verdict_is(
	$one,
	'last resort: has other settings than the primary',
	'a value that the administrator has set counts');
eventually
{
	my (undef, @findings) =
	  check('-d', $database->connstr($database->ids));
	is(join(' ', map { /(measurer\S+) differs/ } @findings),
		'measurer.by_hook', '... and check names no other');
};
$database->ask($one, 'ALTER SYSTEM RESET measurer.by_hook');
$database->reload($one);
verdict_is($one, 'yes', 'computed values change no rank');

# --- A standby without an HTTP endpoint

$database->stop('fast', $one);
$database->set($one, http_address => '', priority => 200);
$database->start($one);
$database->note_ok(
	$one,
	qr/does not listen for HTTP, unlike the primary, as it started without/,
	'a standby without an endpoint says so');
verdict_is(
	$one,
	'last resort: does not listen for HTTP, unlike the primary',
	'... and is a last resort');
verdict_is($other, 'yes', '... unlike the other');
$database->stop('fast', $primary);
is($database->wait_for_primary,
	$other, '... which takes over despite its lower priority');
$http->wait_for_code($other, '/primary', 200);

done_testing();
