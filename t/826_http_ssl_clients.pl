# HAProxy and Prometheus use the HTTP endpoint by TLS, through a renewal and beside clients that stall.
#
# If this broke, the comments in the shipped files would lead nowhere, a renewal would make a
# proxy drop the primary, or one silent client would cost a node a whole processor.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IO::Select;
use IO::Socket::UNIX;
use IPC::Run;
use JSON::PP;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::HAProxy;
use PgLeader::Http;
use PgLeader::Https;
use PgLeader::Metrics;
use PostgreSQL::Test::Utils;
use Test::More;

$ENV{PATH} .= ':/usr/sbin:/sbin';
foreach my $program (qw(curl haproxy))
{
	plan
	  skip_all => "$program is not installed"
	  unless grep { -x "$_/$program" } split /:/,
	  $ENV{PATH};
}
PgLeader::Metrics::require_prometheus();

my $config  = "$FindBin::RealBin/../config";
my $scratch = PostgreSQL::Test::Utils::tempdir_short();
my $https   = PgLeader::Https->new;
$https->issue($_, $PgLeader::Https::for_nodes) foreach qw(first second);
$https->issue('misnamed', 'subjectAltName = DNS:elsewhere');
$https->issue('forged',   $PgLeader::Https::for_nodes, by => 'forged');
$https->issue('client',   $PgLeader::Https::for_clients);
append_to_file($https->path('client.pem'),
	join '', map { slurp_file($https->path("client.$_")) } qw(crt key));
$https->install('first', $scratch);

my $database = PgLeader::Cluster->new(
	settings => { http_ssl => 'verify-ca' },
	conf     => <<"END");
ssl = on
ssl_cert_file = '$scratch/server.crt'
ssl_key_file = '$scratch/server.key'
ssl_ca_file = '@{[ $https->path('root.crt') ]}'
END
my $http = PgLeader::Http->new($database);
$database->start_database;
my $primary = $database->wait_until_healthy;
my $address = $http->address($primary);
foreach my $id ($database->ids)
{
	$database->wait_for(
		sub {
			$https->curl($http->address($id), '/read-only',
				$https->as('client'))->{status} == 200;
		},
		"node $id to answer");
}

my @processes;
END { $_->signal('KILL') foreach @processes }

sub log_of
{
	my ($name) = @_;

	return ($PostgreSQL::Test::Utils::test_logfile =~ s/regress_log_//r)
	  . "_$name.log";
}

sub start
{
	my ($name, @command) = @_;

	push @processes,
	  IPC::Run::start([ qw(setpriv --pdeathsig KILL), @command ],
		'<', '/dev/null', '>&', log_of($name));
	return;
}

# A shipped file without the signs before its lines for TLS, and with the paths of this test.
sub uncommented
{
	my ($name) = @_;

	return slurp_file("$config/$name") =~ s/^    #(?! \S)/    /mgr =~
	  s{/etc/\w+/ca\.crt}{/etc/any/root.crt}r =~
	  s{/etc/\w+/(\S+)}{$https->path($1)}ger;
}

#
# The shipped files for HAProxy.  A busy machine must not fail a check by its time limits, of which "inter" is one.
# So passing checks are rare here.  But each node is down in one backend, which checks it five times a second.
#

my %ports;
foreach my $name (qw(plain container))
{
	local $_ = PgLeader::HAProxy::for_test(
		uncommented(
			$name eq 'plain' ? 'haproxy.cfg' : 'container/haproxy.cfg'),
		PostgreSQL::Test::Cluster::get_free_port());

	$ports{$name} = PostgreSQL::Test::Cluster::get_free_port();
	s/\S+:5000/127.0.0.1:$ports{$name}/;
	s{\S+:(5001|8404)}{$scratch/$name.$1}g;
	s/^ *parse-resolv-conf$/    nameserver none 127.0.0.1:53/m;
	s{^global$}{global\n    stats socket $scratch/$name.stats}m;
	s/^(    timeout (?:connect|check)) \ds$/$1 1m/mg;
	s/ inter 1s .*?fall/ inter 1m downinter 200ms fall/g;
	s/^defaults$/defaults\n    option log-health-checks/m;
	s/ (?:db|"\$\{DB)(\d)\}?:5432"?( verifyhost)?/
		' 127.0.0.1:' . $database->node($1)->port . ($2 ? ' port ' . $http->port($1) . $2 : '')/ge;
	append_to_file("$scratch/$name.cfg", $_);
	start(
		$name,
		'env',
		map({ "DB$_=db$_" } $database->ids),
		'CHECK_CA_FILE=' . $https->path('root.crt'),
		'CHECK_CERT_FILE=' . $https->path('client.pem'),
		qw(haproxy -db -f),
		"$scratch/$name.cfg");
}

# HAProxy's statistics of each server, by "backend/server".
sub servers_of
{
	my ($name) = @_;
	my $socket = IO::Socket::UNIX->new("$scratch/$name.stats") // return {};
	my %servers;

	print {$socket} "show stat\n";
	my @columns = split /,/, readline($socket) // '';
	foreach my $line (grep { /,db\d,/ } readline $socket)
	{
		my @values = split /,/, $line;
		@{ $servers{"$values[0]/$values[1]"} }{@columns} = @values;
	}
	return \%servers;
}

# The checks that have to succeed.
my @checks = (
	"candidates/db$primary",
	map { "standbys/db$_" } $database->others($primary));

sub column_of_checks
{
	my ($column) = @_;

	return join ' ', map {
		my $servers = servers_of($_);
		map { $servers->{$_}{$column} // '?' } @checks
	} sort keys %ports;
}

# The failures of those checks, and each change to another result than 200 or 503 of any check.
sub failures
{
	return join "\n", column_of_checks('chkfail'),
	  grep { /Health check/ && !/code: (200|503)/ }
	  map { split /\n/, slurp_file(log_of($_)) } sort keys %ports;
}

eventually
{
	is( column_of_checks('check_status'),
		join(' ', ('L7OK') x 6),
		'HAProxy verifies the certificates, and presents its own');
};
foreach my $name (sort keys %ports)
{
	my $conninfo = "host=127.0.0.1 port=$ports{$name} dbname=postgres";

	eventually
	{
		my ($id) =
		  run_command(
			[ qw(psql -XAt -c), 'SELECT pg_leader_node_id()', $conninfo ]);
		is($id, $primary, "the $name file leads to the primary");
	};
}

# An application gets the certificate of the node, which does not have the name of the proxy.
sub verify_through_proxy
{
	my ($mode, $host) = @_;

	return join '',
	  run_command(
		[
			qw(psql -XAt -c),
			'SELECT 1',
			"host=$host hostaddr=127.0.0.1 port=$ports{plain} dbname=postgres sslmode=$mode sslrootcert="
			  . $https->path('root.crt')
		]);
}

is(verify_through_proxy('verify-ca', 'localhost'),
	1, 'an application verifies the authority through the proxy');
like(
	verify_through_proxy('verify-full', 'localhost'),
	qr/does not match host name/,
	'... but not the name');
is(verify_through_proxy('verify-full', 'db0'),
	1, '... unless all certificates have it');

#
# The shipped file for Prometheus
#

my $prometheus = '127.0.0.1:' . PostgreSQL::Test::Cluster::get_free_port();
append_to_file("$scratch/prometheus.yml",
	uncommented('prometheus.yml') =~ s/db(\d):8008/$http->address($1)/ger =~
	  s/scrape_interval: 5s/scrape_interval: 1s/r);
start(
	'prometheus',
	'prometheus',
	"--config.file=$scratch/prometheus.yml",
	"--storage.tsdb.path=$scratch/data",
	"--web.listen-address=$prometheus");

# What Prometheus says of its last scrape of the primary.
sub last_scrape
{
	my $response = PgLeader::Http::request($prometheus, '/api/v1/targets');
	my ($target) = grep { $_->{scrapeUrl} eq "https://$address/metrics" }
	  @{ decode_json($response->{content})->{data}{activeTargets} };

	return "$target->{health}: $target->{lastError}";
}

eventually { is(last_scrape(), 'up: ', 'Prometheus does so too') };

#
# Renewals, and a bad one
#

sub renew
{
	my ($name, @ids) = @_;

	$https->install($name, $scratch);
	$database->reload($_) foreach @ids;
	return;
}

my $failures = failures();
my $term     = $database->status($primary)->{term};
foreach my $name (qw(second first second))
{
	renew($name, $database->ids);
	eventually
	{
		is($https->curl($address, '/liveness')->{server},
			$name, "the $name certificate is served");
	};
	$database->wait_for_heartbeats(($database->others($primary))[0], 6);
}
truncate "$scratch/server.crt", 100;
$database->reload($primary);
$database->note_ok($primary, qr/keeps its previous/, 'a bad one is not');
$database->wait_for_heartbeats(($database->others($primary))[0], 6);
renew('second', $primary);
is(failures(), $failures, 'no check has failed meanwhile');

#
# Clients that stall at each step of a handshake, and some that speak plain text
#

my $worker = $http->worker($primary);
my $from   = $database->log_size($primary);
my $hello  = PgLeader::Https::client_hello();
my @crowd  = (
	PgLeader::Https::crowd(
		$address, 200, '', "\x16", substr($hello, 0, 50), $hello),
	PgLeader::Https::crowd($address, 200, "GET /primary HTTP/1.0\r\n\r\n"));

# Connections are accepted in their order, so the crowd has been by the time of this answer.
is($https->curl($address, '/primary', $https->as('client'))->{status},
	200, 'a crowd does not lock out a health check');

# A process that spins is never asleep, however busy the machine is.  Should the crowd reach the idle time
# first, another client takes its place.
my $silent = $crowd[0];
$database->wait_for(
	sub {
		my $sleeps = slurp_file("/proc/$worker/status") =~ /^State:\s*S/m;

		return $sleeps unless IO::Select->new($silent)->can_read(0);
		($silent) = PgLeader::Https::crowd($address, 1, "\x16");
		$https->curl($address, '/liveness');
		return 0;
	},
	'the worker to sleep');
pass('the worker sleeps while handshakes are unfinished');

my $answers = '';
foreach my $socket (@crowd)
{
	do
	{
		IO::Select->new($socket)
		  ->can_read($PostgreSQL::Test::Utils::timeout_default)
		  or die 'a connection stays open';
	} while (sysread $socket, $answers, 4096, length $answers);
}
unlike($answers, qr{HTTP/1}, 'all are closed in the end, without plain text');
is(failures(),              $failures, 'no check has failed meanwhile');
is($http->worker($primary), $worker,   'the worker has outlived them');
is_now($database->status($primary)->{term}, $term, 'there was no election');
unlike_now(
	$database->log_of($primary, $from),
	qr/\[$worker\]|HTTP|TLS|microhttpd/,
	'nothing was logged');

#
# The clients do verify.
#

foreach my $name (qw(misnamed forged))
{
	renew($name, $primary);
	eventually
	{
		is(servers_of($_)->{"standbys/db$primary"}{check_status},
			'L6RSP', "the $_ file refuses a $name certificate")
		  foreach sort keys %ports;
		like(last_scrape(), qr/^down: .*x509/, '... and so does Prometheus');
		like(
			$https->curl($address, '/liveness')->{said},
			qr/certificate problem|no alternative certificate/,
			'... and curl');
	};
	renew('second', $primary);
	eventually
	{
		is(servers_of($_)->{"standbys/db$primary"}{check_code},
			503, "the $_ file accepts a good one again")
		  foreach sort keys %ports;
		is(last_scrape(), 'up: ', '... and so does Prometheus');
	};
}

done_testing();
