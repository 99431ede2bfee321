# The option --http-address of "pg_leaderctl setup", and the HTTP endpoint of a witness.
#
# If this broke, nodes that the command sets up would lack their HTTP
# endpoint, or a witness would be taken for a database.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IO::Socket::INET;
use JSON::PP;
use PgLeader::Assert;
use PgLeader::Ctl;
use PgLeader::Http;
use PgLeader::Process;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my ($first, $second, $witness) = map { server($_) } qw(first second witness);
my $witness_port = PostgreSQL::Test::Cluster::get_free_port();

# The port that the second node will choose must not be another test's.
my $distance = $second->port - $first->port;
$distance = 1 if $distance < 1 || $distance >= 100;
my ($port, %is_reserved);
until (defined $port && $is_reserved{$port})
{
	$port = PostgreSQL::Test::Cluster::get_free_port();
	$is_reserved{$port} = 1;
	$port -= $distance;
}

sub address_of
{
	my ($server) = @_;
	return $server->safe_psql('postgres', 'SHOW pg_leader.http_address');
}

# The first response with that code.
sub await
{
	my ($server, $path, $code) = @_;
	my $address = address_of($server);

	return PgLeader::Process::poll(
		sub {
			my $response = PgLeader::Http::request($address, $path);
			return $response->{status} == $code ? $response : undef;
		});
}

sub take_port
{
	my ($number) = @_;

	return IO::Socket::INET->new(
		LocalAddr => "127.0.0.1:$number",
		ReuseAddr => 1,
		Listen    => 1) // die "could not take port $number: $!";
}

#
# The first node
#

is((set_up($first, to_create(), "--http-address=$_"))[0],
	3, "wrong usage: $_")
  foreach qw(0 65536 localhost *:port ::1);

# Patroni allows any scope.
like(
	join(' ', set_up($first, to_create(), "--set=pg_leader.cluster_name=$_")),
	qr/^1 .*invalid value "\Q$_\E" for pg_leader.cluster_name/s,
	"an invalid cluster name is refused: $_") foreach "my'db", 'x' x 64, '';

my $intruder = take_port($port);
like(
	join(' ', set_up($first, to_create(), "--http-address=$port")),
	qr/^1 .*cannot use TCP port $port of 127.0.0.1 for HTTP: Address already in use/s,
	'a taken port is named');
ok(!-e $first->data_dir, 'before anything changes');
close $intruder;
like(
	join(' ', set_up($first, to_create(), '--http-address=' . $first->port)),
	qr/^1 .*cannot use TCP port/s,
	"so is PostgreSQL's own");

set_up_ok($first, to_create(), "--http-address=$port");
is(address_of($first), "127.0.0.1:$port", 'a node on loopback listens there');
ok(await($first, '/primary', 200), 'and is the primary');
is($first->safe_psql('postgres', 'SHOW max_worker_processes'),
	16, 'its worker has a slot');
unlike(join(' ', set_up($first, to_create(), "--http-address=$port")),
	qr/^[^0]|restarted/, 'the command can be repeated');

foreach
  my $command ([ $first, 'setup' ], [ $second, to_join(join_file($first)) ])
{
	like(
		join(' ', set_up(@$command, '--set=pg_leader.cluster_name=scope')),
		qr/^1 .*cannot change pg_leader.cluster_name from "pg_leader" to "scope"/s,
		$command->[0]->name . ' gets no other cluster name');
}
set_up_ok($first, 'setup', '--set=pg_leader.cluster_name=pg_leader');

#
# Further nodes
#

set_up_ok($second, to_join(join_file($first)));
is( address_of($second),
	'127.0.0.1:' . ($port + $distance),
	'a second node on the host finds another port');
ok(await($second, '/replica', 200), 'and is a replica');
ok(await($second, '/async',   200), 'for which no commit waits');

my @join = (to_join(join_file($first)), '--role=witness');
like(
	join(' ', set_up($witness, @join, "--http-address=127.0.0.1:$port")),
	qr/^1 .*cannot use TCP port $port/s,
	'a port that is asked for is not replaced');
is_now($first->safe_psql('postgres', 'SELECT count(*) FROM pg_leader_nodes'),
	2, 'and the node is not added');

like(
	join(' ', set_up($witness, @join, '--http-address=off')),
	qr/^0 (?!.*turns off)/s,
	'a new node has no endpoint to lose');
is(address_of($witness), '', 'a node can do without');
like(
	join(' ', set_up($witness, @join, "--http-address=$witness_port")),
	qr/^0 .*takes effect when the server is restarted/s,
	'and get its endpoint later');
system_or_bail(qw(pg_ctl stop -s -D), $witness->data_dir);
set_up_ok($witness, @join);

#
# A cluster with a witness
#

ok(await($witness, '/readiness', 200), 'a witness is ready');
is( join(
		' ',
		map {
			PgLeader::Http::request("127.0.0.1:$witness_port", $_)->{status}
		} qw(/liveness /metrics /primary /replica /read-only)),
	'200 200 503 503 503',
	'and alive, but no database');
ok(await($second, '/sync', 200), 'every commit waits for the other standby');
ok( PgLeader::Process::poll(
		sub {
			my $cluster =
			  decode_json(await($witness, '/cluster', 200)->{content});
			return
			  join(' ', map { @$_{qw(role state)} } @{ $cluster->{members} })
			  eq 'leader running sync_standby streaming witness running';
		}),
	'the witness lists the members');

sub findings
{
	my ($status, $report) = ctl(
		'check',
		-h => join(',', map { $_->host } $first, $second, $witness),
		-p => join(',', map { $_->port } $first, $second, $witness));

	die 'check has not run' if $status > 2;
	return $report;
}

unlike(
	findings(),
	qr/http_address|max_worker_processes/,
	'check accepts an address for each node');
like(
	join(' ',
		set_up($second, to_join(join_file($first)), '--http-address=off')),
	qr/^0 .*turns off this node's HTTP endpoint.*lose the primary/s,
	'a node is told what it costs to do without');
system_or_bail(qw(pg_ctl restart -s -l),
	$second->logfile, '-D', $second->data_dir);
wait_until($second,
	q{SELECT server_state = 'streaming' FROM pg_leader_status});
like(
	findings(),
	qr/http_address differs: "on" on \S+, "off" on \S+-1/,
	'but not a node without one');
like(
	findings(),
	qr/http_address differs.*\n *Remedy: .*"pg_leaderctl config set"/,
	'... and advises "config set"');

#
# A shared address
#

sub config
{
	delete local @ENV{qw(PGHOST PGPORT PGDATABASE)};
	return join ' ', ctl('config', @_, -D => $first->data_dir);
}

like(
	config(set => "pg_leader.http_address=127.0.0.2:$port"),
	qr/^1 .*address of one host.*Give only a port/s,
	'the address of one host cannot be shared');
like(
	config(set => "pg_leader.http_address=$port", '--dry-run'),
	qr/^0 .*witness \S+ has its own configuration/s,
	'a port can, but not with a witness');
like(
	config(qw(set pg_leader.http_address=off --dry-run)),
	qr/^0 .*would turn off a node's HTTP endpoint.*lose the primary/s,
	'a dry run says what it costs to turn the endpoints off');

my $shared = '127.0.0.1:' . PostgreSQL::Test::Cluster::get_free_port();
like(
	config(set => "pg_leader.http_address=$shared"),
	qr/^0 .*pending restart.*restart --pending/s,
	'a node that gets an address has to be restarted');

my $third = server('third');
set_up_ok($third, to_join(join_file($first)));
is(address_of($third), $shared,
	'a new node has the shared address before the primary');
is( $third->safe_psql(
		'postgres',
		q{SELECT count(*) FROM pg_file_settings WHERE name = 'pg_leader.http_address'}
	),
	1,
	'... and no copy of it that would outlast a reset');

# All nodes are on this host, so only one can have the port.
system_or_bail(qw(pg_ctl stop -s -D), $third->data_dir);
system_or_bail(qw(pg_ctl restart -s -l),
	$second->logfile, '-D', $second->data_dir);
is(address_of($second), $shared,
	"the shared address replaces a node's earlier \"off\"");
ok(await($second, '/liveness', 200), '... and the node listens there');

done_testing();
