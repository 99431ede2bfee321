# How a node finds its own address, and what it does while that address is wrong or missing.
#
# If this broke, a cluster whose nodes are given by host name would never have a
# leader where /etc/hosts leads a host's own name to loopback, as Debian's
# installer and cloud images write it; or a node would take no part, and blame its
# peers, while its own address is wrong or missing.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Hosts;
use PostgreSQL::Test::Utils;
use Test::More;


# Node 0 will be misled about another one, which then could not follow it.
# The subject is how a node finds where to listen from its own entry in a fixed list.
my $cluster = PgLeader::Cluster->new(
	failover      => 0,
	fixed_list    => 1,
	settings      => { cluster => PgLeader::Hosts::list(3) },
	node_settings => { 0       => { priority => 0 } });
my $hosts = PgLeader::Hosts->new($cluster);
my $port  = $PgLeader::Hosts::port;

# What the hosts know of each other, whatever each thinks of itself.
sub others
{
	my ($id) = @_;
	return map { "10.9.0.1$_ db$_" } grep { $_ != $id } $cluster->ids;
}

#
# Own names on loopback, in each way that there is
#

$hosts->name(
	0,
	'127.0.0.1 localhost',
	'127.0.1.1 db0.example.net db0',
	others(0));
$hosts->name(1, '127.0.0.1 localhost db1', others(1));
$hosts->name(2, '127.0.0.1 localhost', '::1 localhost db2', others(2));
$cluster->start_all;
my ($leader, $term) = $cluster->wait_for_leader;
pass('own names on loopback: a leader all the same');
foreach my $id ($cluster->ids)
{
	eventually
	{
		is($cluster->peers($id)->[$id]{address},
			"10.9.0.1$id:$port",
			"node $id knows by which address others know it");
	};
	$cluster->log_ok(
		$id,
		qr/LOG: .*node $id uses address "10\.9\.0\.1$id:$port".*\n.*DETAIL: .*"db$id" resolves to /,
		"node $id says so");
	$cluster->note_ok($id, qr/^$/, "node $id has nothing to complain of");
}

#
# The way to the peers changes, but they go on to know the node as before
#

my $pids = join ' ',
  map { $cluster->status(1)->{"${_}_pid"} } qw(receiver ticker sender);
$hosts->ip(1, 'address add 10.8.0.11/24 dev eth0');
$hosts->ip(1, 'route replace 10.9.0.0/24 dev eth0 src 10.8.0.11');
$cluster->reload(1);
$cluster->wait_for_heartbeats(1, 20);
$cluster->wait_for_leader;
is_now(
	join(' ',
		map { $cluster->status(1)->{"${_}_pid"} } qw(receiver ticker sender)),
	$pids,
	'another route: what works stays as it is');

#
# Several addresses under one name: that counts which the others reach
#

$hosts->ip(0, 'address add 10.8.0.10/24 dev eth0');
$hosts->name(0, '127.0.1.1 db0', '10.8.0.10 db0', '10.9.0.10 db0', others(0));
$cluster->restart(0);
$cluster->wait_for_leader;
eventually
{
	is($cluster->peers(0)->[0]{address},
		"10.9.0.10:$port", 'of several addresses, the one that peers know');
};

#
# There is no network yet when the server starts
#

$hosts->ip(1, 'link set eth0 down');
my $from = $cluster->restart(1);
$cluster->note_ok(
	1,
	qr/"db1" resolves to loopback, and there is no route/,
	'no network: the note says what is missing');
my $loopback = qr/DETAIL: .*"127\.0\.0\.1:$port".*\n.*HINT: .*\/etc\/hosts/;
$cluster->wait_for_log(
	1,
	qr/WARNING: .*could not find the address by which other hosts know node 1\n.*$loopback/,
	$from);

# Meanwhile, another one is misled about node 1.
$hosts->name(0, '10.9.0.10 db0', '127.0.0.1 localhost db1', '10.9.0.12 db2');
my $misled_from = $cluster->restart(0);

$hosts->ip(1, 'link set eth0 up');
$cluster->wait_for_leader(among => [ 1, 2 ]);
pass('with the network, the node takes part by itself');
eventually
{
	is($cluster->count_in_log(1, qr/could not find the address/, $from),
		1, 'and has complained once');
};

$cluster->wait_for_log(
	0,
	qr/WARNING: .*host name "db1" of node 1 resolves to this host.*\n.*$loopback/,
	$misled_from);
$cluster->note_ok(
	0,
	qr/host name "db1" of node 1 resolves to this host/,
	'a peer\'s name that leads to this host: the note says so');
$hosts->name(0, '10.9.0.10 db0', others(0));
$cluster->reload(0);
$cluster->wait_for(sub { ($cluster->peers(0)->[1]{reachable} // '') eq 't' },
	'node 0 to hear node 1');
$cluster->reload(0);
$cluster->wait_for_note(0, qr/\A\z/);
pass('/etc/hosts mended: a reload is enough');

#
# Addresses that an operator has written are taken as they are
#

my $numbers = join ', ', map { "10.9.0.1$_:$port" } $cluster->ids;
$cluster->set(2, cluster => $numbers =~ s/10\.9\.0\.12/127.0.0.1/r);
$from = $cluster->restart(2);
my $unreachable =
  qr/other hosts cannot reach this node's address "127\.0\.0\.1"/;
$cluster->wait_for_log(2,
	qr/WARNING: .*$unreachable\n.*DETAIL: .*\n.*HINT: .*pg_leader\.cluster/,
	$from);
$cluster->note_ok(
	2,
	qr/other hosts cannot reach this node's address/,
	'loopback written as a number: the note says what is wrong');
is_now($cluster->peers(2)->[2]{address},
	"127.0.0.1:$port", 'and it is not replaced');

#
# The address is not on this host: a virtual one, or DHCP is late
#

my $absent = qr/WARNING: .*could not bind UDP address "10\.9\.0\.12:$port"/;
my $back   = qr/LOG: .*address "10\.9\.0\.12:$port" of node 2 can be used/;
$hosts->ip(2, 'address del 10.9.0.12/24 dev eth0');
$cluster->set(2, cluster => $numbers);
$from = $cluster->restart(2);
$cluster->note_ok(
	2,
	qr/this host does not have the node's address/,
	'no such address: the note says so');
$cluster->wait_for_heartbeats(0, 100);
eventually
{
	is($cluster->count_in_log(2, $absent, $from), 1, 'the log says so once');
};
cmp_ok_now($cluster->count_in_log(2, qr/pg_leader|UDP/, $from),
	'<', 5, 'and does not grow of it');
$hosts->ip(2, 'address add 10.9.0.12/24 dev eth0');
$cluster->wait_for_leader;
pass('the address appears: the node takes part by itself');
$cluster->log_ok(2, $back, 'and the log says so', $from);

# It goes while the node runs, and comes back.
$from = $cluster->log_size(2);
$hosts->ip(2, 'address del 10.9.0.12/24 dev eth0');
$cluster->reload(2);
$cluster->wait_for_log(2, $absent, $from);
$cluster->note_ok(
	2,
	qr/this host does not have the node's address/,
	'the address has gone: the note says so');
$hosts->ip(2, 'address add 10.9.0.12/24 dev eth0');
$cluster->reload(2);
$cluster->wait_for_log(2, $back, $from);
$cluster->wait_for_leader;
$cluster->note_ok(2, qr/^$/, 'the address is back, and so is the node');

# A node that listens on all addresses begins without its own, and its peers
# refuse what it sends from another one.
$hosts->ip(2, 'address del 10.9.0.12/24 dev eth0');
$hosts->ip(2, 'address add 10.9.0.99/24 dev eth0');
$cluster->set(2, listen_addresses => '*');
$cluster->restart(2);
$cluster->wait_for(
	sub {
		($cluster->peers(0)->[2]{note} // '') =~ /not from its address/;
	},
	'node 0 to refuse datagrams from another address');
$hosts->ip(2, 'address add 10.9.0.12/24 dev eth0');
$cluster->reload(2);
$cluster->wait_for_leader;
pass('the address appears on a node that listens on all: it is used');

$cluster->stop_all;
done_testing();
