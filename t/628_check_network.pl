# "pg_leaderctl check" finds firewalls and silent hosts.
#
# If this broke, "pg_leaderctl check" would miss a firewall between two standbys, or hang
# on a host that drops packets.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Check;
use PgLeader::Cluster;
use PgLeader::Hosts;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(conf => "listen_addresses = '*'\n");
my $hosts    = PgLeader::Hosts->new($database);
$hosts->introduce($database);
$hosts->enter;
$database->start_database;
my $primary = $database->wait_until_healthy;
my ($one, $other) = grep { $_ != $primary } $database->ids;

# The short time limit of this string ends the probes of a blocked port.
my $all = [ $database->connection =~
	  s/host=\S+/host=10.9.0.10,10.9.0.11,10.9.0.12/r ];

$hosts->cut($one, $other, $_) foreach 'udp', 'tcp';
expect_check(
	'a firewall between the standbys',
	$all,
	1,
	qr/^critical udp $other $one: .* -- Open UDP port $PgLeader::Hosts::port on db$other for db$one in the firewall/,
	qr/^critical login $one $other: .* -- .*TCP port/);

my $session = $database->session($one);
$session->query("SET statement_timeout = '100ms'");
$session->query("SELECT * FROM pg_leader_check('1 h')");
is($session->sqlstate, '57014', 'the function can be canceled');
$hosts->mend;

$hosts->ip($other, 'link set eth0 down');
expect_check(
	'a host that answers nothing',
	[ '-t', 1.5, @$all ],
	1,
	qr/^critical node - $other: .* -- Start its host, or repair the network/);
$hosts->ip($other, 'link set eth0 up');

done_testing();
