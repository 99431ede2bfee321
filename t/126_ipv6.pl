# Elections over IPv6.
#
# If this broke, servers that reach each other over IPv6 could not have a
# leader.

use strict;
use warnings;

use FindBin;
use IO::Socket::IP;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

plan skip_all => 'this machine has no IPv6 loopback address'
  unless IO::Socket::IP->new(Proto => 'udp', LocalHost => '::1');

# Listening on the own address, and on all that the host has.
my $cluster = PgLeader::Cluster->new(
	failover      => 0,
	host          => '[::1]',
	node_settings => {
		1 => { listen_addresses => '*' },
		2 => { listen_addresses => '::' }
	});
my $list = $cluster->membership;
$cluster->start_all;
$cluster->start_sampler;

my ($leader, $term) = $cluster->wait_for_leader;
foreach my $id ($cluster->ids)
{
	my @addresses = map { $_->{address} } @{ $cluster->peers($id) };
	is(join(', ', @addresses), $list, "node $id shows addresses of IPv6");
}
$cluster->status_is($leader, 'leader_host', '::1', 'and so does the status');

# The successor is named by the exit resignation, which goes the same way.
$cluster->kill9($leader);
my ($next, $next_term) = $cluster->wait_for_leader(above => $term);
isnt($next, $leader, 'the leader was killed, another node leads');
$cluster->start($leader);
$cluster->wait_for_leader;

$cluster->check_samples('IPv6');
$cluster->stop_all;
done_testing();
