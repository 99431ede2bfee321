# The manual's settings for libpq, JDBC and HAProxy when the primary's host goes silent.
#
# If this broke, a client that connects as docs/guide/clients.md says would hang for
# minutes or hours when the primary's host dies, or not find the next primary.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Hosts;
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(time);

my $top = "$FindBin::RealBin/..";
my ($conninfo, $url, $sysctl) =
  map { PgLeader::Runbook::example('clients.md', $_) } qw(conninfo jdbc sh);
my $haproxy = slurp_file("$top/config/haproxy_external_check.cfg");

#
# The primary is db0, the first in each list.  Clients run on db3 and db4.
#
my $driver   = '/usr/share/java/postgresql.jar';
my $has_java = -e $driver && grep { -x "$_/javac" } split /:/, $ENV{PATH};
$ENV{PATH} .= ':/usr/sbin:/sbin';
my $has_haproxy = grep { -x "$_/haproxy" } split /:/, $ENV{PATH};

my $classes = PostgreSQL::Test::Utils::tempdir();
system_or_bail('javac', '-J-XX:TieredStopAtLevel=1', '-d', $classes,
	"$FindBin::RealBin/programs/JdbcClient.java")
  if $has_java;

my $site = PgLeader::Runbook->new('plain');
$site->create_database;
$site->follow('setup.md', 'Create the cluster');
$site->wait_for(
	sub {
		my $primary = $site->primary;
		$site->value($primary, 'SELECT pg_leader_transfer(0)')
		  if $primary != 0;
		return $primary == 0;
	},
	'db0 to be the primary');
$site->run([0], q{psql -c 'CREATE ROLE leader_check LOGIN'});

sub psql_command
{
	my ($where, $sql) = @_;
	return qq{psql -XAtq '$where user=app dbname=postgres' -c "$sql"};
}

sub java_command
{
	my ($where, $sql) = @_;
	return
		"java -XX:TieredStopAtLevel=1 -XX:-UsePerfData -cp $driver:$classes"
	  . qq{ JdbcClient '$where&user=app' autocommit "$sql"};
}

# HAProxy gives its servers turns, so each of them would show.
sub wait_for_proxy
{
	my $ask = psql_command('host=db4 port=5000 connect_timeout=2',
		'SELECT pg_leader_node_id()');

	$site->wait_for(
		sub {
			my $primary = $site->node_of($site->primary);
			my (undef, $answers) =
			  $site->finish($site->start(3, "$ask\n" x 3));
			return $answers eq join "\n", ($primary) x 3;
		},
		'HAProxy to use the primary alone');
	return;
}

if ($has_haproxy)
{
	$haproxy =~ s{/usr/share/pg_leader}{$top};
	$haproxy =~ s{path \K/usr/bin}{$ENV{PATH}};
	append_to_file($site->path(4, '~/haproxy.cfg'), "$haproxy\n");
	$site->start(4, 'exec haproxy -db -f haproxy.cfg');
	wait_for_proxy();
}

note 'clients start';
my $query = q{DO 'BEGIN PERFORM pg_sleep(3600); END'};

# A busy machine can take longer than connect_timeout to accept it.
my %waiting = (
	libpq => $site->start(
		3,
		'until '
		  . psql_command($conninfo, $query)
		  . ' 2>&1 | grep "could not receive"; do :; done'));
if ($has_java)
{
	$waiting{JDBC} = $site->start(3, java_command($url, $query));
	$waiting{'JDBC with sysctl'} = $site->start(4,
		"$sysctl >/dev/null\n"
		  . java_command($url =~ s/&socketTimeout=\d+//r, $query));
}
$site->wait_for(
	sub {
		$site->value(0,
			q{SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'DO %'})
		  eq keys %waiting;
	},
	'the clients to await their results');

#
# The host goes silent.  The others still know its Ethernet address, so nothing
# tells them, as with a host behind a router.
#
chomp(my $address = $site->run([0], 'cat /sys/class/net/eth0/address'));
system_or_bail(
	split ' ',
	"ip $_ neighbour replace 10.9.0.10 lladdr $address nud permanent dev "
	  . ($_ eq '' ? 'bridge0' : 'eth0')
) foreach '', map { "-n host$_" } 1 .. 4;
system_or_bail(qw(ip link set link0 nomaster));
$site->members(1, 2);

# Without the options: over two minutes to connect, and two hours for a result.
note 'db0 is silent';
my $limit = 60;
my $since = time;
$site->primary;
my %connecting = (
	libpq => $site->start(
		3,
		'until '
		  . psql_command($conninfo, q{SELECT 'COMMIT'})
		  . '; do :; done'));
$connecting{JDBC} = $site->start(3,
		'until '
	  . java_command($url, 'INSERT INTO written VALUES (0)')
	  . ' | grep COMMIT; do :; done')
  if $has_java;
foreach my $client (sort keys %connecting)
{
	like(($site->finish($connecting{$client}))[1],
		qr/COMMIT\z/, "$client passes over a first host that is silent");
	cmp_ok(time - $since, '<', $limit, '... in time');
}
foreach my $client (reverse sort keys %waiting)
{
	like(
		($site->finish($waiting{$client}))[1],
		qr/Connection timed out|^08006 /,
		"$client notices that the primary's host has died during a query");
	cmp_ok(time - $since, '<', $limit, '... in time');
}
$site->check_rows('a client that was writing');

SKIP:
{
	skip 'haproxy is not installed', 1 unless $has_haproxy;
	wait_for_proxy();
	pass('HAProxy follows the failover');
}
SKIP:
{
	skip 'JDBC or a compiler for Java is not installed', 1 unless $has_java;
}

done_testing();
