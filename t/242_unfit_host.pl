# The verdict on a host that lacks what the database needs, in commands, switchovers and failovers.
#
# If this broke, a host that lacks what the database needs would become the primary beside a good
# one, the commands would disagree about it, or a cluster with no better host would have no primary.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use JSON::PP;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Http;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(settings => { stall_timeout => 0 });
my $http     = PgLeader::Http->new($database);
$database->start_database;
my $first = $database->wait_until_healthy;
my ($bad, $good) = $database->standbys($first);
my @servers = (
	'-d', 'postgres',
	'-h', join(',', map { $database->node($_)->host } $database->ids),
	'-p', join(',', map { $database->node($_)->port } $database->ids));
my $lack = 'lacks a library, locale or tablespace that a database needs';

sub verdict_ok
{
	my ($primary, $id, $condition, $about) = @_;

	$database->wait_for_sql($primary,
		"SELECT count(*) = 1 FROM pg_leader_readiness WHERE node_id = $id AND $condition"
	);
	return pass($about);
}

sub install
{
	append_to_file($database->node($_)->data_dir . '/extra', 'code')
	  foreach @_;
	return;
}

# Only the bad node receives the last row, so no other can win the election.
sub fail_over
{
	my ($primary, $behind, $row) = @_;

	PgLeader::Process::suspend(
		$database->value(
			$primary,
			"SELECT pid FROM pg_stat_replication WHERE application_name ~ '^pg_leader_$behind'"
		));
	$database->ask($primary, "INSERT INTO written VALUES ($row)");
	$database->power_off($primary);
	return;
}

#
# One verdict
#
verdict_ok(
	$first, $_,
	"can_take_over = 'yes' AND dispensable",
	"node $_ of a healthy cluster") foreach $database->ids;
is_now($database->value($good, 'SELECT count(*) FROM pg_leader_readiness'),
	0, 'only the leader has verdicts');

#
# Sessions that start slowly, or not at all.  No client has noticed that yet.
#
$database->reload_with($bad,
	"pg_leader.priority = 1000\npost_auth_delay = 2");
verdict_ok($first, $bad, 'rank = 0', 'the first in rank');

# A node that is late with an acknowledgement is passed over without a trial of its sessions.
my $choice;
$database->wait_for(
	sub {
		$choice = $database->value($first,
			'SELECT pg_leader_prepare_switchover(NULL, true)');
		return $database->value($first,
			"SELECT count(*) FROM pg_leader_readiness WHERE take_over_reason ~ 'starts sessions slowly'"
		);
	},
	'a switchover to try the sessions');
is($choice, $good,
	'... is passed over by a switchover if its sessions are slow');
verdict_ok(
	$first, $bad,
	"take_over_reason ~ 'starts sessions slowly' AND rank = 1",
	'... and ranks last from then on');
$database->reload_with($bad, 'post_auth_delay = 0');
verdict_ok(
	$first, $bad,
	"can_take_over = 'yes'",
	'... until they start in time again');

my $folder = PostgreSQL::Test::Utils::tempdir();
append_to_file("$folder/broken.so", 'no code');
$database->node($bad)
  ->append_conf('postgresql.conf',
	"session_preload_libraries = '$folder/broken'");
$database->node($bad)->reload;
$database->wait_for_log($bad, qr/"session_preload_libraries" changed/, 0);
like(
	join(
		' ',
		$database->error(
			$first, "SELECT pg_leader_prepare_switchover($bad, true)")),
	qr/Sessions do not start on node $bad/,
	'a switchover to a node without sessions is refused');
$database->node($bad)
  ->append_conf('postgresql.conf', "session_preload_libraries = ''");
$database->node($bad)->reload;
verdict_ok($first, $bad, "can_take_over = 'yes'", 'the node is repaired');

# A library that all hosts lack does not hide the other one.  A relative path is another file on each node.
install($first, $good);
$database->ask($first, <<'END');
CREATE FUNCTION handler() RETURNS language_handler LANGUAGE c AS 'plpgsql', 'plpgsql_call_handler';
UPDATE pg_proc SET probin = './extra' WHERE proname = 'handler';
CREATE FUNCTION leftover() RETURNS language_handler LANGUAGE c AS 'plpgsql', 'plpgsql_call_handler';
UPDATE pg_proc SET probin = './nowhere' WHERE proname = 'leftover';
END
$database->wait_for_standbys($first);
ctl('check', @servers);
verdict_ok(
	$first,
	$bad,
	"can_take_over = 'last resort' AND take_over_reason = '$lack' AND rank = 1",
	'a node that lacks a library ranks last, whatever its priority');


# The verdicts on a node are worse for as long as it, or the other standby, is late with an acknowledgement.
sub shows_ok
{
	my ($condition, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	return ok($database->wait_for($condition, "the verdict: $name"), $name);
}

shows_ok(
	sub {
		my ($status, $output) = ctl('list', @servers);
		return $status == 0
		  && $output =~
		  /^NOTICE \[node\] \S+ takes over only as a last resort/m;
	},
	'list says so');
my $readiness = $database->wait_for(
	sub {
		my $row = decode_json((ctl('check', '--json', @servers))[1])
		  ->{readiness}[$bad];
		return $row->{dispensable}
		  && $row->{can_take_over} ne 'no' ? $row : undef;
	},
	'check to find both standbys in step');
is_deeply(
	$readiness,
	{
		node_id          => $bad,
		can_take_over    => 'last resort',
		take_over_reason => $lack,
		dispensable      => JSON::PP::true,
		needed_reason    => undef
	},
	'so does check');
shows_ok(
	sub {
		$http->json($first, '/cluster')
		  ->{members}[$bad]{pg_leader}{can_take_over} eq 'last resort';
	},
	'so does the leader by HTTP');
shows_ok(
	sub {
		($http->json($bad, '/patroni')->{pg_leader}{take_over_reason} // '')
		  eq $lack;
	},
	'and the node itself');
shows_ok(
	sub {
		$http->get($first, '/metrics')->{content} =~
		  /^pg_leader_can_take_over\{.*member="pg_leader_$bad"\} 0\.5$/m;
	},
	'and the metrics');
$http->wait_for_code($bad,  '/readiness?verdict=ignore', 200);
$http->wait_for_code($good, '/readiness',                200);
is($http->code($bad, '/readiness'), 503, 'a rolling update stops there');

ctl_answers(
	[ 'switchover', '--dry-run', @servers ],
	0,
	qr/node $good can take over from node $first\n\z/,
	'a switchover takes the best node');

#
# A failover that the worse node wins
#
my $from = $database->log_size($bad);
fail_over($first, $good, 1);
is($database->wait_for_primary, $good, 'the better node becomes the primary');
$database->log_ok(
	$bad,
	qr/hands over to node $good, which fits better/,
	'because the elected one has handed over', $from);
unlike_now(
	$database->log_of($bad, $from),
	qr/selected new timeline/,
	'before it was promoted');
is($database->value($good, 'SELECT sum(id) FROM written'),
	1, 'no commit is lost');
verdict_ok(
	$good, $bad,
	"NOT dispensable AND NOT needed_anyway",
	'the last standby is needed');
verdict_ok(
	$good, $first,
	"can_take_over = 'no' AND dispensable",
	'a node that is down is not');
$database->rejoin($first);

#
# The operator's choice
#
verdict_ok($good, $_, "can_take_over <> 'no'", "node $_ follows")
  foreach $first, $bad;
ctl_answers(
	[ 'switchover', $bad, @servers ],
	0,
	qr/node $bad is the primary.*warning: node $bad should take over only as a last resort: it $lack/s,
	'a switchover to the worse node warns, and is not undone');
verdict_ok($bad, $_, "can_take_over = 'yes'", "node $_ follows")
  foreach $first, $good;
$database->make_primary($good);

#
# The last resort
#
verdict_ok($good, $first, "can_take_over = 'yes'", 'the good node is back');
verdict_ok($good, $bad,   "take_over_reason = '$lack'", 'and the bad one');
$database->wait_for_standbys($good);

# Without its startup process, that node votes but fetches no WAL.  A process that has paused holds no lock.
$database->ask($first, 'SELECT pg_wal_replay_pause()');
$database->wait_for_sql($first,
	"SELECT pg_get_wal_replay_pause_state() = 'paused'");
my $startup = $database->value($first,
	"SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'");
PgLeader::Process::suspend($startup);
$from = $database->log_size($bad);
fail_over($good, $first, 2);
$database->wait_for_log($bad, qr/no longer waits for node $first/, $from);
$database->wait_for_log($bad, qr/selected new timeline/,           $from);
kill 'CONT', $startup;
$database->ask($first, 'SELECT pg_wal_replay_resume()');
is($database->wait_for_primary,
	$bad, 'the worse node is promoted if the better one does not catch up');
is($database->value($bad, 'SELECT sum(id) FROM written'),
	3, 'with all commits');

done_testing();
