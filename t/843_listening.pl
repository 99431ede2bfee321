# "pg_leaderctl setup" and a port alone for HTTP open only the addresses that the cluster needs.
#
# If this broke, a server that has relied on listening at localhost would answer in every network of its
# host, or a node would stay out of reach after its address has come late.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Hosts;
use PgLeader::Limits;
use PostgreSQL::Test::Utils;
use Test::More;

# Its data directories are not used: "setup" makes its own.
my $cluster = PgLeader::Cluster->new;
my $hosts   = PgLeader::Hosts->new($cluster);
my @all     = $cluster->ids;

END
{
	local $? = $?;
	$hosts->run($_,
		'cd; pg_ctl -m immediate stop; pg_ctl -D lone -m immediate stop')
	  foreach $hosts ? @all : ();
}

# As on Debian, the names of db0 and db1 lead to loopback on their own hosts.
sub give_names
{
	my ($id, $address_of_db2) = @_;

	$hosts->name(
		$id,
		'127.0.0.1 localhost',
		(map { $_ == $id ? "127.0.1.1 db$_" : "10.9.0.1$_ db$_" } 0, 1),
		"$address_of_db2 db2");
	return;
}

sub run
{
	my ($id,     $commands) = @_;
	my ($status, $output)   = $hosts->run($id, "set -e; cd\n$commands");

	die "db$id: $commands\n$output" if $status != 0;
	return $output;
}

sub addresses_ok
{
	my ($id, $port, $expected, $name) = @_;

	eventually
	{
		is( join(' ',
				sort(run($id, "ss -Htln sport = :$port") =~ /(\S+):$port\b/g)
			),
			$expected,
			$name);
	};
	return;
}

# Each host also has a public address.
foreach my $id (@all)
{
	give_names($id, '10.9.0.12');
	$hosts->ip($id, "address add 192.0.2.1$id/24 dev eth0");
}

my $limit   = "--timeout=$PostgreSQL::Test::Utils::timeout_default";
my @options = (
	$limit,                      PgLeader::Limits::election_options(),
	'--set=shared_buffers=16MB', '--set=unix_socket_directories=$PGHOST');
run($_, <<"END") foreach @all;
(umask 077; echo @{[ 'a' x 32 ]} >secret)
{ set +e; pg_leaderctl setup --nodes=db0,db1,db2 --secret-file=secret --http-address=8008 @options
echo \$? >status; } </dev/null >printed 2>&1 &
END
foreach my $id (@all)
{
	my $output;

	$cluster->wait_for(
		sub {
			(undef, $output) = $hosts->run($id, 'cd; cat status printed');
			return $output =~ /\A\d+\n/;
		},
		'the end of setup');
	like($output, qr/\A0\n/, "db$id is set up");
}

foreach my $id (@all)
{
	addresses_ok(
		$id, 5432,
		"10.9.0.1$id 127.0.0.1" . ($id < 2 ? ' 127.0.1.1' : ''),
		"db$id listens in the network of the cluster, and on loopback");
	addresses_ok($id, 8008, "10.9.0.1$id",
		'its endpoint listens only in that network');
}

run(0, "pg_leaderctl config set pg_leader.http_address=8009 $limit");
run(1, "pg_leaderctl restart 1 $limit");
addresses_ok(1, 8009, '10.9.0.11', 'so it does with a port that is shared');

# Two clusters of one node start before their addresses exist.  That on db1 has an unlogged table.
foreach my $id (0, 1)
{
	my $address  = "10.9.0.3$id";
	my $unlogged = $id == 1 ? 'UNLOGGED' : '';

	$hosts->ip($id, "address add $address/24 dev eth0");
	run($id, <<"END");
pg_leaderctl setup -D lone --nodes=$address --pg-port=5442 @options
psql -Xp 5442 -c 'CREATE $unlogged TABLE kept AS SELECT 1' postgres
pg_ctl -D lone stop
END
	$hosts->ip($id, "address del $address/24 dev eth0");
	run($id, <<'END');
pg_ctl -D lone -l lone.log start
pg_leaderctl wait -D lone --for=writable
END
	$hosts->ip($id, "address add $address/24 dev eth0");
}

# The name of a running standby gets another address.
$hosts->ip(2, 'address add 10.9.0.22/24 dev eth0');
give_names($_, '10.9.0.22') foreach @all;
addresses_ok(
	2, 5432,
	'10.9.0.22 127.0.0.1',
	'a standby restarts to listen at the new address of its name');
addresses_ok(2, 8009, '10.9.0.22', 'and so does its endpoint');

addresses_ok(
	0, 5442,
	'10.9.0.30 127.0.0.1',
	'a lone primary restarts to listen at an address that has come late');
eventually
{
	is( run(0,
			q{psql -XAtp 5442 -c 'INSERT INTO kept VALUES (2)' postgres 2>&1 || :}
		),
		"INSERT 0 1\n",
		'... and accepts writes again');
};
eventually
{
	like(
		run(1, 'cat lone.log'),
		qr/would empty the unlogged tables/,
		'one with an unlogged table only warns');
};
is(run(1, q{psql -XAtp 5442 -c 'TABLE kept' postgres}),
	"1\n", '... and keeps its rows');

done_testing();
