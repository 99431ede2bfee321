# The probes of a Kubernetes pod: /readiness and "pg_leaderctl prepare-stop".
#
# A node is ready only when the others know its address, and one that is to stop waits for its turn.
# If this broke, Kubernetes could take a majority down by an update or a drain.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Configuration;
use PgLeader::Hosts;
use PgLeader::Http;
use PgLeader::Playbook;
use POSIX ();
use Test::More;
use Time::HiRes qw(time);

my $cluster = PgLeader::Cluster->new(roles => [qw(voter voter witness)]);

sub prepare_stop
{
	return PgLeader::Playbook->start($cluster, [@_], 'prepare-stop');
}

# Kills a command, and returns when its session has ended.  The server shows only the beginning of
# each message, which sets up the transaction.
sub kill_command
{
	my ($id, $play) = @_;

	$play->signal('KILL', $id);
	$play->finish;
	$cluster->wait_for_sql($id,
		q{SELECT count(*) = 0 FROM pg_stat_activity WHERE query ~ '^SET TRANSACTION'}
	);
	return;
}

# Kills a command that waits, and returns when the primary knows that the request is withdrawn.
sub withdraw
{
	my ($id, $play) = @_;

	kill_command($id, $play);
	$cluster->wait_for_note($id, qr/\A(?!.*stop of this node waits)/s);
	$cluster->wait_for_heartbeats($id, 5);
	return;
}

# A short --timeout could end before the primary has answered.  So a first command waits without one,
# and the second shares its request, and thus the answer.
sub is_refused
{
	my ($id, $pattern, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $waiting = prepare_stop($id);

	$cluster->wait_for_note($id, qr/stop of this node waits: [^;]*$pattern/);
	typed_ok($cluster, $id, [qw(prepare-stop --timeout=0.2)],
		1, qr/not granted a stop of node $id.*$pattern/s, $name);
	withdraw($id, $waiting);
	return;
}

#
# A witness
#

$cluster->start_database;
typed_ok($cluster, 2, [qw(prepare-stop --json)], 0, qr/"changed":true/,
	'a witness gets a grant');
is_refused(1, 'restart of node 2\b.* is not over', 'a standby waits for it');
typed_ok(
	$cluster, 0, [qw(switchover --timeout=6)],
	1,
	qr/timed out before.*restart is granted to node 2\b/s,
	'so does a switchover, which says why');

# The command logs in as that role if the superuser has another name than the server's owner.
my $may_call =
  q{SELECT has_function_privilege('pgleader', 'pg_leader_prepare_stop(boolean)', 'EXECUTE')};
is($cluster->value($_, $may_call), 't', "the nodes' role may ask on node $_")
  foreach 0, 2;
$cluster->ask(0, "ALTER EXTENSION pg_leader UPDATE TO '0.4'");
typed_ok(
	$cluster, 0, [qw(prepare-stop --json)], 1,
	qr/"changed":false.*Run ALTER EXTENSION/s,
	'an older extension lacks the function');
$cluster->ask(0, 'ALTER EXTENSION pg_leader UPDATE');
is($cluster->value(0, $may_call), 't', '... and its update grants that');
$cluster->stop_all;

#
# A standby returns with a new address
#

$cluster = PgLeader::Cluster->new(
	conf     => "listen_addresses = '*'",
	settings => { http_address => '*:8008' });
my $hosts     = PgLeader::Hosts->new($cluster);
my @addresses = map { "10.9.0.1$_" } $cluster->ids;

sub code
{
	my ($id, $path) = @_;
	return PgLeader::Http::request("$addresses[$id]:8008", $path)->{status};
}

sub await_code
{
	my ($id, $path, $code) = @_;
	return $cluster->wait_for(
		sub { code($id, $path) == $code },
		"node $id to answer $path with $code");
}

sub tell_addresses
{
	$hosts->name(
		$_,
		'127.0.0.1 localhost',
		map { "$addresses[$_] db$_" } $cluster->ids) foreach @_;
	return;
}

$hosts->enter;
$hosts->introduce($cluster);
$cluster->start_database;
await_code($_, '/readiness', 200) foreach $cluster->ids;

$cluster->stop('fast', 1);
$hosts->ip(1, 'address flush dev eth0');
$addresses[1] = '10.9.0.21';
$hosts->ip(1, "address add $addresses[1]/24 dev eth0");
tell_addresses(0, 1);
$cluster->start(1);
await_code(1, '/readiness?verdict=ignore', 200);
$cluster->wait_for_sql(0,
	'SELECT rank IS NOT NULL FROM pg_leader_readiness WHERE node_id = 1');
is_refused(0, 'no majority',
	'the primary stays while its standbys cannot reach each other');
is(code(1, '/readiness'),
	503, 'a standby is not ready while another has its former address');
ok(await_code(2, '/readiness', 200), '... but that other one is');

# The lookup for a silent node comes every ten seconds.
foreach my $address ('10.9.0.22', '10.9.0.23')
{
	my $began = time;

	$hosts->name(2, "$addresses[0] db0", "$address db1", "$addresses[2] db2");
	$cluster->wait_for_log(2, qr/"db1" has address "\Q$address\E/);
	cmp_ok(time - $began,
		'<', 9,
		'datagrams from another address bring the next lookup forward');
}
tell_addresses(2);
ok(await_code(1, '/readiness', 200), 'it is ready when all know it');

#
# A node is down
#

$cluster->stop('immediate', 1);
$cluster->restart(2);
ok(await_code(2, '/readiness', 200),
	'a standby turns ready while another is down');
is_refused(2, 'no majority', '... and must not stop');
is_refused(0, 'no majority', '... nor must the primary');

my $play = prepare_stop(2);
$cluster->note_ok(
	2,
	qr/stop of this node waits: without this node/,
	'the wait shows');
ok( $cluster->wait_for(
		sub { $play->output =~ /waiting for the primary.*no majority/s },
		'the command to give the reason'),
	'... also in the output of the command');

# A snapshot from before the deletion would hold up the replay, until its query is canceled.
$cluster->ask(0, $_)
  foreach 'CREATE TABLE dead WITH (vacuum_truncate = off) AS SELECT 1',
  'DELETE FROM dead';
$cluster->wait_for_sql(0,
	q{SELECT count(*) = 0 FROM pg_stat_activity WHERE backend_xmin IS NOT NULL AND pid <> pg_backend_pid()}
);
$cluster->ask(0, 'VACUUM dead');
$cluster->wait_for_standbys(0, 2);
is( $cluster->value(
		2, 'SELECT sum(confl_snapshot) FROM pg_stat_database_conflicts'),
	0,
	'the wait does not conflict with replay');
ok(!$play->has_ended, '... and goes on');

# The next request comes before this one would lapse by itself.
kill_command(2, $play);
$cluster->wait_for_heartbeats(2, 2);
is_refused(0, 'no majority', 'a request that was given up does not count');

$play = prepare_stop(2);
$cluster->note_ok(2, qr/stop of this node waits/, 'the next one waits again');
$cluster->start(1);
is($play->finish->statuses, '0', 'it ends when the other node is back');
is_refused(0, 'restart of node 2\b.* is not over', 'the next node waits');
$cluster->restart(2);
$cluster->wait_until_healthy;

#
# The primary stops
#

$cluster->change('SELECT pg_leader_alter_cluster(paused => true)');
await_code($_, '/readiness', 200) foreach 1, 2;
$cluster->kill9(0);
await_code($_, '/replica', 503) foreach 1, 2;
ok(await_code($_, '/readiness', 200),
	"node $_ stays ready while the primary is down")
  foreach 1, 2;
$hosts->unplug(2);
ok(await_code(1, '/readiness', 503), '... but not without a majority');
$hosts->ip(2, 'link set eth0 up');
$cluster->start(0);
$cluster->wait_for_primary;
$cluster->change('SELECT pg_leader_alter_cluster(paused => false)');
my $primary = $cluster->wait_until_healthy;
my ($standby) = $cluster->others($primary);

is(prepare_stop($primary)->finish->statuses,
	'0', 'a primary that can be replaced gets the grant');
is_refused(
	$standby,
	"restart of node $primary\\b.* is not over",
	'a standby waits for it');
is(prepare_stop($cluster->others($primary))->finish->statuses,
	'0 0', 'if all nodes are to stop, none waits');

$cluster->stop_all;
typed_ok($cluster, 0, ['prepare-stop'], 2, qr/error/,
	'there is no wait for a server that is down');

# This server stays in its start, as its startup process waits to open a named pipe.
my $node    = $cluster->node(0);
my $origins = $node->data_dir . '/pg_logical/replorigin_checkpoint';
unlink $origins;
POSIX::mkfifo($origins, 0600) or die "could not create a named pipe: $!";
my $log_start = length $cluster->log_of(0);
PostgreSQL::Test::Utils::system_or_bail(qw(pg_ctl start -W -l),
	$node->logfile, '-D', $node->data_dir);
$cluster->wait_for_log(0, qr/database system was/, $log_start);
$play = prepare_stop(0)->finish;
my @refusals = $cluster->log_of(0, $log_start) =~ /system is starting up/g;
cmp_ok(scalar @refusals, '>', 5, 'but there is for one that is starting');
is($play->statuses, '2', '... though not without an end');
PostgreSQL::Test::Utils::system_or_bail(qw(pg_ctl stop -m immediate -D),
	$node->data_dir);

done_testing();
