# The HTTP server itself: addresses, odd and idle clients, and a build without libmicrohttpd.
#
# If this broke, a client, a taken port or a missing library could keep health checks from
# being answered, or disturb the election.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IO::Select;
use IO::Socket::IP;
use List::Util qw(first);
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Http;
use PostgreSQL::Test::Utils;
use Socket;
use Test::More;

$SIG{PIPE} = 'IGNORE';

my $cluster = PgLeader::Cluster->new(failover => 0, steady => 1);
my $http    = PgLeader::Http->new($cluster);

# All that arrives until the other side closes the connection.
sub rest_of
{
	my ($socket) = @_;
	my $text = '';

	do
	{
		IO::Select->new($socket)
		  ->can_read($PostgreSQL::Test::Utils::timeout_default)
		  or die 'the connection stays open';
	} while (sysread $socket, $text, 4096, length $text);
	return $text;
}

sub exchange
{
	my ($id, $request) = @_;
	my $socket = $http->connection($id);

	syswrite $socket, $request;
	return rest_of($socket);
}

sub is_closed
{
	my ($socket) = @_;
	return scalar IO::Select->new($socket)->can_read(0);
}

#
# Addresses: node 0 has a name, node 1 few descriptors, and node 2 a port that is taken.
#

my $intruder = IO::Socket::IP->new(
	LocalHost => '127.0.0.1',
	LocalPort => $http->port(2),
	ReuseAddr => 1,
	Listen    => 1) or die "could not take the port: $@";
$cluster->set(0, http_address => ' localhost:' . $http->port(0));
$cluster->start_all;
my ($leader, $term) = $cluster->wait_for_leader;
my $ticker = $cluster->status(2)->{ticker_pid};

$cluster->wait_for(
	sub {
		($cluster->status(2)->{note} // '') =~
		  /does not listen for HTTP on \S+: Address already in use/;
	},
	'the note');
$cluster->wait_for_log(2, qr/WARNING:  could not listen for HTTP/);
close $intruder;
$http->wait_for_code($_, '/readiness', 200) foreach $cluster->ids;
unlike_now($cluster->status(2)->{note} // '',
	qr/HTTP/, 'a taken port is named until it is free');

my $worker = $http->worker(2);
kill 'TERM', $worker;
$cluster->wait_for(sub { $http->worker(2) != $worker }, 'another worker');
$http->wait_for_code(2, '/health', 200);
is_now($cluster->status(2)->{ticker_pid},
	$ticker, 'the worker restarts alone');

#
# Without failover
#

($leader) = $cluster->wait_for_leader;
is_deeply([ grep { $http->code($_, '/leader') == 200 } $cluster->ids ],
	[$leader], 'the leader answers /leader');
is(join(' ', map { $http->code($leader, $_) } qw(/primary /replica)),
	'503 503', 'no server is a primary or a replica');
is_deeply(
	[ map { $_->{role} } @{ $http->json($leader, '/cluster')->{members} } ],
	[ map { $_ == $leader ? 'leader' : 'follower' } $cluster->ids ],
	'the roles are those of the election');
is( $http->json(0, '/cluster')->{members}[0]{api_url},
	'http://localhost:' . $http->port(0) . '/patroni',
	'a node names the address at which it listens');

#
# Clients
#

my $idle = $http->connection(2);
my $from = $cluster->log_size(0);

like(
	exchange(0, "OPTIONS /health HTTP/1.0\r\n\r\n"),
	qr{\AHTTP/1\.. 200 .*\r\n\r\n\z}s,
	"HAProxy's request");
is( scalar(
		() = exchange(0,
				"GET /liveness HTTP/1.1\r\nHost: x\r\n\r\n" x 2
			  . "GET /liveness HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"
		) =~ /^HTTP\S+ 200/mg),
	3,
	'a connection serves several requests');
like(
	exchange(
		0,
		"GET /health HTTP/1.1\r\nHost: x\r\nContent-Length: 999999999\r\n\r\n"
	),
	qr{\AHTTP\S+ 200 },
	'a body is not awaited');
like(
	exchange(0, "GET /health HTTP/1.0\r\nCookie: " . 'x' x 8000 . "\r\n\r\n"),
	qr{\AHTTP\S+ 200 },
	'a long request is answered');

# The answer is lost if the rest of the request makes the kernel reset the connection.
like(
	exchange(
		0, "GET /health HTTP/1.0\r\nCookie: " . 'x' x 17000 . "\r\n\r\n"),
	qr{\A(HTTP\S+ 431 |\z)},
	'one that is too long is not');

# Each of these uses up the library's memory at another step.
my %large = (
	'parameters'      => sub { '?' . 'a=b&' x $_[0] . ' HTTP/1.0' },
	'long parameters' =>
	  sub { '?' . 'a&' x 99 . 'x' x (32 * $_[0]) . ' HTTP/1.0' },
	'a long path'   => sub { 'x' x (33 * $_[0]) . ' HTTP/1.0' },
	'headers'       => sub { ' HTTP/1.0' . "\r\nA: b" x $_[0] },
	'a long header' => sub { " HTTP/1.0\r\nA: " . 'x' x (33 * $_[0]) },
	'cookies'       => sub { " HTTP/1.0\r\nCookie: " . 'a=b; ' x $_[0] });
foreach my $kind (sort keys %large)
{
	my $unanswered = first
	{
		exchange(0, 'GET /health' . $large{$kind}->($_) . "\r\n\r\n") !~
		  /\AHTTP\S+ \d{3} /
	} 1 .. 500;
	is($unanswered, undef, "every request with $kind gets an answer");
}
unlike(exchange(0, "\x16\x03\x01 no HTTP\r\n\r\n"), qr/ 200 /,
	'nor is noise');
foreach my $request ('', 'GET /pri', "GET /patroni HTTP/1.0\r\n\r\n")
{
	my $socket = $http->connection(0);
	syswrite $socket, $request;
	setsockopt $socket, SOL_SOCKET, SO_LINGER, pack 'ii', 1, 0;
	close $socket;
}

# Every other one has begun a request.
sub crowd
{
	my ($id, $count) = @_;
	my @sockets = map { $http->connection($id) } 1 .. $count;

	syswrite $sockets[ 2 * $_ ], 'GET /' foreach 0 .. $count / 2 - 1;
	return @sockets;
}

$worker = $http->worker(0);
my $began = time;
my @crowd = crowd(0, 600);
is($http->code(0, '/health'),
	200, 'idle clients do not lock out a health check');
rest_of($crowd[88]);
my @closed = grep { is_closed($crowd[$_]) } 0 .. $#crowd;

# On a machine that stalls, the others reach the idle time.
splice @closed, 89 if time - $began > 8;
is("@closed", join(' ', 0 .. 88), 'the oldest make room at 512');
@crowd = ();
is($http->worker(0), $worker, 'the worker has outlived its clients');
unlike_now(
	$cluster->log_of(0, $from),
	qr/HTTP|microhttpd|WARNING|ERROR|FATAL/,
	'and logged none');

# The next worker inherits the postmaster's limit.
$worker = $http->worker(1);
system_or_bail('prlimit', '--nofile=100:', '--pid',
	$cluster->node(1)->{_pid});
kill 'TERM', $worker;
$cluster->wait_for(sub { $http->worker(1) != $worker }, 'another worker');
$http->wait_for_code(1, '/health', 200);
@crowd = crowd(1, 200);
is($http->code(1, '/health'), 200, 'nor when descriptors are few');
rest_of($crowd[160]);
ok(!is_closed($crowd[-1]) || time - $began > 8, 'the limit is lower then');
@crowd = ();

#
# The setting
#

sub alter_system
{
	my ($value) = @_;
	my (undef, undef, $errors) =
	  $cluster->node(0)
	  ->psql('postgres',
		"ALTER SYSTEM SET pg_leader.http_address = '$value'");

	return $errors;
}

my %refused = (
	'0'           => 'port is outside',
	'*'           => 'port is missing',
	'*:0'         => 'port is outside',
	'::1:8008'    => 'must be written in brackets',
	'a:8008, b:1' => 'more than one address');
like(alter_system($_), qr/$refused{$_}/, "\"$_\" is refused")
  foreach sort keys %refused;
is(alter_system($_), '', "\"$_\" is accepted")
  foreach '8008', '*:8008', ':8008', '0.0.0.0:8008', '[::]:8008', '';

SKIP:
{
	skip 'this host has no IPv6', 1
	  unless IO::Socket::IP->new(LocalHost => '::1', Listen => 1);
	alter_system('[::1]:' . $http->port(0));
	$cluster->stop('fast', 0);
	$cluster->start(0);
	$cluster->wait_for_log(0, qr/listens for HTTP on "\[::1\]/);
	is( PgLeader::Http::request('[::1]:' . $http->port(0), '/liveness')
		  ->{status},
		200, 'IPv6');
}

#
# A build without the library; the objects of the shared build spare most of the work.
#

my $tree  = PostgreSQL::Test::Utils::tempdir();
my $build = "$FindBin::RealBin/../script/dev/build.sh";

# That of the temporary installation comes first, and has no headers.
my ($pg_config) =
  grep { -x && -e `'$_' --includedir-server` =~ s{\n}{/postgres.h}r }
  $ENV{PG_CONFIG} // (), map { "$_/pg_config" } split /:/, $ENV{PATH};
{
	local $ENV{PG_CONFIG} = $pg_config;
	chomp(my $shared = `'$build' --folder`);
	$shared = "$FindBin::RealBin/../$shared";
	system_or_bail('cp', '-a', "$shared/.", $tree) if -d $shared;

	local $ENV{BUILD_FOLDER} = $tree;
	system_or_bail($build, 'with_http=no');
}
unlike(slurp_file("$tree/pg_leader.so"),
	qr/libmicrohttpd\.so|MHD_/, 'the extension builds without libmicrohttpd');

my $node = $cluster->node(0);
$cluster->stop('fast', 0);
$node->append_conf('postgresql.conf',
	"dynamic_library_path = '$tree:\$libdir'");
$node->append_conf('postgresql.auto.conf',
	"pg_leader.http_address = '" . $http->address(0) . "'");
$from = $cluster->log_size(0);
ok(!$node->start(fail_ok => 1), 'then it refuses the setting');
$cluster->log_ok(0, qr/FATAL.*http_address.*\n.*without libmicrohttpd/,
	'and says why', $from);
$node->append_conf('postgresql.auto.conf', "pg_leader.http_address = ''");
$node->start;
ok($cluster->wait_for_log(0, qr/node 0 .*leader.* term \d/, $from),
	'but works without it');
command_fails_like(
	[
		"$tree/src/bin/pg_leaderctl",
		'setup',
		'--nodes=127.0.0.1',
		'--http-address=' . $http->port(0),
		'--dry-run',
		"--pgdata=$tree/data",
		'--pg-port=' . PostgreSQL::Test::Cluster::get_free_port(),
		'--udp-port=' . PgLeader::Cluster::free_udp_port()
	],
	qr/no HTTP endpoint.*without libmicrohttpd/s,
	'setup refuses the option');

#
# A note that quotes a path
#

$cluster->stop('fast', 1);
$cluster->set(1, state_directory => qq{a"b\x01\xc3\xa9\xff});
$cluster->node(1)->start;
like(
	$cluster->wait_for(
		sub {
			my $document = $http->json(1, '/patroni') // return undef;
			return ($document->{pg_leader}{note} =~ /(file ".*)/)[0];
		},
		'the note'),
	qr{a"b\x01\x{e9}\?/state},
	'any bytes make valid JSON');

is(rest_of($idle), '', 'an idle connection is closed in the end');

done_testing();
