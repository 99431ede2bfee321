# "pg_leaderctl restart", on two servers with a witness, where each of them is needed.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Configuration;
use PgLeader::Ctl;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster = PgLeader::Cluster->new(roles => [qw(voter voter witness)]);
$cluster->start_database;
my $writer = PgLeader::Writer->start($cluster);

sub restarts_ok
{
	my ($arguments, $status, $pattern, $expected, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my @starts = map { $cluster->starts($_) } $cluster->ids;

	typed_ok($cluster, 0, [ 'restart', @$arguments ],
		$status, $pattern, $name);
	is_now(
		join(' ', grep { $cluster->starts($_) != $starts[$_] } $cluster->ids),
		$expected,
		"... which restarts these nodes: $expected");
	return;
}

# A witness has its own copy of the nodes' role.
like(
	($cluster->error(2, 'ALTER ROLE pgleader NOLOGIN'))[0],
	qr/cannot set NOLOGIN/,
	'a witness protects the role of the nodes');
$cluster->ask(2, q{ALTER ROLE pgleader PASSWORD 'other'});
typed_ok($cluster, 2, [qw(repair-login --dry-run --json)],
	0, qr/"changed":true/, '... would repair its password');
typed_ok(
	$cluster, 2, ['repair-login'], 0,
	qr/can log in here/,
	'... and repairs it, so that the commands below reach it');
typed_ok($cluster, $_, [qw(repair-login --json)], 0, qr/"changed":false/,
	"node $_ needs no repair then")
  foreach 0 .. 2;
$cluster->ask(0,
	'REVOKE EXECUTE ON FUNCTION pg_leader_step_down() FROM pgleader');
typed_ok($cluster, 0, [ $_, qw(--dry-run --json) ],
	0, qr/"changed":true/, "$_ would renew a privilege")
  foreach qw(setup repair-login);
typed_ok($cluster, 0, [qw(repair-login --json)], 0, qr/"changed":true/,
	'and that is a change');

restarts_ok(['--pending'], 0, qr/no node waits/, '', 'nothing is pending');
restarts_ok(
	[qw(--pending --json)], 0, qr/"changed":false/, '',
	'so that is no change');
restarts_ok([qw(--dry-run --json)], 0, qr/"changed":true/, '',
	'but a restart of all would be');
typed_ok(
	$cluster, 2, [qw(config set max_connections=15)],
	0,
	qr/restart --pending/,
	'a change on the host of the witness');
restarts_ok(['--dry-run'], 0, qr/is a witness.*would restart/s,
	'', 'a dry run');
restarts_ok(['--pending'], 0,
	qr/is back; writes stopped.*by a switchover.*2 nodes have restarted/s,
	'0 1', 'a rolling restart');
is($cluster->value($_, 'SHOW max_connections'), 15, "node $_ has the value")
  foreach 0, 1;
is($cluster->wait_for_primary, 1, 'the primary came last');
like(
	($cluster->error(1, 'SELECT pg_leader_restart()'))[0],
	qr/another node could take over/,
	'it does not restart by itself');

# Only the superuser's connections are left.
my @sessions;
push @sessions,
  $cluster->open_session(1, 'SET application_name = pool')
  while $cluster->value(
	1,
	q{SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'}
  ) < 12;
like(
	(   $cluster->error(
			1,
			q{SELECT pg_leader_set_config('default_transaction_read_only', 'on')}
		))[0],
	qr/could not serve clients/,
	'a primary that is full still tries a value in a session');
$cluster->ask(1, q{SELECT pg_leader_reset_config('max_connections')});
$cluster->wait_for_sql($_,
	q{SELECT state = 'pending restart' FROM pg_leader_config})
  foreach 0, 1;
pass('the limit can be raised on a primary that is full');
$cluster->ask(1,
	q{SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity WHERE application_name = 'pool'}
);
restarts_ok(['--pending'], 0, qr/2 nodes have restarted/,
	'0 1', 'a rolling restart after that reset');
$cluster->make_primary(1);
$cluster->wait_for_state(0, 'streaming');

$cluster->ask(0, 'ALTER SYSTEM SET max_files_per_process = 900');
$cluster->reload(0);
restarts_ok([qw(--pending --json)], 0,
	qr/\{"done": true, "restarted": \[0\],"changed":true\}/,
	'0', 'a setting of one node is pending');

$cluster->ask(1,
	q{ALTER SYSTEM SET shared_preload_libraries = 'pg_leader', 'missing'});
restarts_ok([], 1, qr/node 1 could not start.*missing/s,
	'', 'the last node could not start');
$cluster->ask(1, 'ALTER SYSTEM RESET shared_preload_libraries');

$cluster->change('SELECT pg_leader_alter_cluster(paused => true)');
restarts_ok([1], 0, qr/stays the primary/,
	'1', 'the primary of a paused cluster');
is($cluster->wait_for_primary, 1, 'is the primary again');
$cluster->change('SELECT pg_leader_alter_cluster(paused => false)');

$cluster->stop('fast', 2);
$cluster->wait_for_sql(1,
	'SELECT acknowledges IS NOT TRUE FROM pg_leader_peers WHERE node_id = 2');
restarts_ok([qw(0 --timeout=0)], 1, qr/no majority/,
	'', 'the witness is down');
$cluster->start(2);
$cluster->wait_for_sql(1,
	'SELECT acknowledges FROM pg_leader_peers WHERE node_id = 2');

$writer->check('restarts');
$cluster->wait_until_healthy;

# The witness has just started, and the short --timeout below would also limit the wait for its vote.
$cluster->wait_for_leader;
$cluster->ask(0, $_)
  foreach 'ALTER SYSTEM SET logging_collector = on',
  q{ALTER SYSTEM SET log_filename = 'missing/log'};
my $starts = $cluster->starts(1);
typed_ok(
	$cluster, 1, [qw(restart --timeout=3)], 1,
	qr/has not returned/,
	'a node does not return');
is_now($cluster->starts(1), $starts, 'so the primary goes on');
typed_ok(
	$cluster,
	1,
	[qw(restart --pending --timeout=3)],
	1,
	qr/is left out.*hint: "pg_leaderctl check"/s,
	'a further run leaves that node out, with a hint');

done_testing();
