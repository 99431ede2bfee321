# status, peers, wait, switchover, transfer and step-down of pg_leaderctl in a cluster with failover.
#
# If this broke, an operator would not see which server accepts writes and which
# one lags, a script would write too early, or a database that was handed over
# well would be reported as a failure.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use JSON::PP;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $json = JSON::PP->new->utf8;

# Nodes 0 and 1 succeed each other: who is next is known.
my $database =
  PgLeader::Cluster->new(node_settings => { 2 => { priority => 0 } });
my $primary = $database->start_database;

my $all = $database->connstr($database->ids);

# One of the two leads, and the other one may take over.  Node 2 does so if they
# hear nobody, and hands over to them.
sub wait_until_settled
{
	my $leader;

	$database->wait_for(sub { ($leader = $database->wait_for_primary) < 2 },
		'node 0 or 1 to lead');
	$database->wait_for_standbys($leader, 1 - $leader);
	$database->wait_for(
		sub { defined $database->peers($leader)->[ 1 - $leader ]{rank} },
		"node " . (1 - $leader) . ' to be fit');
	return $leader;
}

#
# status and peers
#

my (undef, $out) = ctl_until(
	$database,
	sub {
		my ($status, $table) = @_;
		return $status == 0 && 2 == grep {
			"$_->{server_state} $_->{streams_from} $_->{behind_bytes} $_->{behind_time}"
			  =~ /^streaming \d+ \d+ \d/
		} rows_of($table);
	},
	'status',
	$all);
my ($first) = grep { $_->{database_role} eq 'primary' } rows_of($out);
$primary = $first->{node_id};
is($first->{role}, 'leader', 'status: the leader is the primary');
is("$first->{streams_from}$first->{behind_bytes}$first->{behind_time}",
	'', '... and is behind nobody');
foreach my $row (grep { $_->{node_id} != $primary } rows_of($out))
{
	is( "$row->{database_role} $row->{streams_from}",
		"standby $primary",
		"status: node $row->{node_id} streams from the primary");
	like(
		"$row->{behind_bytes}, $row->{behind_time}",
		qr/^\d+, \d+(?:\.\d+)? s$/,
		'... and how far it is behind');
}
unlike($out, qr/in_recovery/, 'status: the role says that as well');

(undef, $out) = ctl('status', '--json', $all);
foreach my $status (map { $_->{status} } @{ $json->decode($out)->{nodes} })
{
	is_deeply_now(
		[ sort keys %$status ],
		[ sort keys %{ $database->status($status->{node_id}) } ],
		"status --json: all columns of node $status->{node_id}");
	like($status->{behind_time} // 0,
		qr/^[\d.]+$/, '... with the time in seconds');
}

# Standbys hear of each other once a second.
(undef, $out) = ctl_until(
	$database,
	sub {
		return !
		  grep { $_->{node_id} != $primary && $_->{behind_bytes} !~ /^\d+$/ }
		  rows_of($_[1]);
	},
	'peers',
	$all);
pass('peers: how far standbys are behind');
is_deeply(
	{ map { $_->{node_id} => $_->{database_role} } rows_of($out) },
	{ map { $_ => $_ == $primary ? 'primary' : 'standby' } $database->ids },
	'peers: the role of each node');

# A standby that has its data, but does not replay it
$database->ask(2, 'SELECT pg_wal_replay_pause()');
$database->ask_primary('INSERT INTO written SELECT generate_series(1, 1000)');
(undef, $out) = ctl_until(
	$database,
	sub {
		my ($row) = grep { $_->{node_id} eq '2' } rows_of($_[1]);
		return $row->{behind_bytes} > 0 && $row->{behind_time} =~ /[1-9]/;
	},
	'status',
	$all);
pass('status: a standby is behind');
$database->ask(2, 'SELECT pg_wal_replay_resume()');

# A database whose extension was not updated
$database->ask_primary('CREATE DATABASE former');
$database->node($primary)
  ->safe_psql('former', q{CREATE EXTENSION pg_leader VERSION '0.1'});
$database->ask_primary('CREATE DATABASE previous');
$database->node($primary)
  ->safe_psql('previous', q{CREATE EXTENSION pg_leader VERSION '0.2'});
$primary = $database->wait_for_standbys($primary);
my $former   = $all =~ s/postgres/former/r;
my $previous = $all =~ s/postgres/previous/r;
(undef, $out) = ctl_until($database, sub { $_[0] == 0 }, 'status', $previous);
is( join(' ', map { "$_->{database_role}$_->{server_state}" } rows_of($out)),
	join(' ', map { $_ == $primary ? 'primary' : 'standby' } $database->ids),
	'status: version 0.2 has roles, but no states');

foreach my $command ('status', 'peers')
{
	my ($status, $table) =
	  ctl_until($database, sub { $_[0] == 0 }, $command, $former);
	unlike($table, qr/database_role/,
		"$command: with an extension that was not updated");
}
(undef, $out) = ctl('status', $former);
is( join(' ', map { $_->{in_recovery} } rows_of($out)),
	join(' ', map { $_ == $primary ? 'no' : 'yes' } $database->ids),
	'... it still shows which server is in recovery');

#
# wait --for=writable
#

$database->ask_primary('CREATE ROLE nobody LOGIN');
$primary = $database->wait_for_standbys($primary);
foreach my $who ([$all], [$former], [$previous], [ '-U', 'nobody', $all ])
{
	my ($status, $told) = ctl('wait', '--for', 'writable', @$who);
	is($status, 0, "wait --for writable: @$who");
	like(
		$told,
		qr/^\S+: node $primary takes writes$/,
		'... and which server it is');
}

# The server's word counts, not what lease and role suggest.
$database->node($primary)->safe_psql(
	'previous',
	q{ALTER EXTENSION pg_leader UPDATE;
	CREATE OR REPLACE FUNCTION pg_leader_get_server_state(OUT server_state text,
		OUT server_state_since timestamptz, OUT takes_writes boolean)
	LANGUAGE sql AS 'SELECT text $$primary$$, now(), false'});
is((ctl('wait', '--for=writable', '--timeout=0', $previous))[0],
	1, 'wait: a primary that says that it accepts no writes');
$database->node($primary)
  ->safe_psql('previous', q{ALTER EXTENSION pg_leader UPDATE TO '0.2'});

my @standbys = grep { $_ != $primary } $database->ids;
my ($status, $told, $err) =
  ctl('wait', '--for=writable', '--timeout=0', $database->connstr(@standbys));
is("$status$told", '1', 'wait: standbys accept no writes');
like(
	$err,
	qr/timed out: no server has reported that it accepts writes/,
	'... as is told');
($status, $told, $err) = ctl('wait', '--for=writable', '--timeout=0',
	$database->connstr($standbys[0]));
like($err, qr/no other server was asked/, '... also that only one was asked');

$database->kill9($primary);
($status, $out) = ctl('wait', '--for=writable', '--json', $all);
my $next = $json->decode($out)->{writable_node_id};
is($status, 0,            'wait: until a standby is promoted');
is($next,   1 - $primary, '... which is told');
$database->ask($next, 'INSERT INTO written VALUES (1)');
pass('... and accepts writes');
$database->rejoin($primary);

#
# switchover; t/632_switchover_failures.pl has what can go wrong
#

$primary = wait_until_settled();
$next    = 1 - $primary;
($status, $out, $err) = ctl('switchover', '--dry-run', $previous);
like(
	"$status $err",
	qr/\A2 .*needs version 0\.3/,
	'switchover: no dry run with version 0.2');

($status, $out) = ctl('switchover', '--dry-run', $all);
is( "$status $out",
	"0 node $next can take over from node $primary\n",
	'switchover --dry-run');
like((ctl(qw(switchover --dry-run --json), $all))[1],
	qr/"changed":true/, '... which would be a change');
like(
	(ctl($_, $primary, '--json', $all))[1],
	qr/"done":true.*"changed":false/,
	"$_ to the primary is none") foreach qw(switchover transfer);
($status, $out, $err) = ctl('switchover', 2, $all);
like(
	"$status $out$err",
	qr/\A1 .*node 2 cannot take over.*detail: \S/s,
	'switchover: a refusal, with the reason of the server');
ok($database->takes_writes($primary), '... and the primary is the same');

($status, $out) = ctl('switchover', '--json', $previous);
ok($database->takes_writes($next),
	'switchover returns when the successor accepts writes');
my $result = $json->decode($out);
like(
	"$status " . delete $result->{writes_stopped},
	qr/\A0 \d+(?:\.\d+)?\z/,
	'... with how long they stopped');
is_deeply(
	$result,
	{
		done           => JSON::PP::true,
		changed        => JSON::PP::true,
		former_primary => $primary,
		successor      => $next,
		primary        => $next,
		message        => undef,
		detail         => undef
	},
	'... and who took over from whom');

#
# transfer and step-down: the server restarts right after its answer
#

$primary = wait_until_settled();
$next    = 1 - $primary;
($status, $out) = ctl('transfer', $next, $all);
is("$status $out", "0 node $next leads\n", 'transfer');
($status, $out) = ctl('wait', '--for=writable', $all);
like($out, qr/: node $next takes writes$/, '... and it accepts writes');

$primary = wait_until_settled();
($status, $out) = ctl('step-down', $all);
is($status, 0, 'step-down');
like($out, qr/^node $primary has stepped down, and /, '... is told');

# The connection breaks while the leader is at it, and then another one leads.
my ($run, $is_lost, $seen);
$database->wait_for(
	sub {
		$primary = wait_until_settled();
		$next    = 1 - $primary;
		my $ticker = $database->status($primary)->{ticker_pid};
		($out, $err) = ('', '');
		PgLeader::Process::suspend($ticker);
		$run = IPC::Run::start(
			[
				'pg_leaderctl', 'transfer',
				'--json',       $next,
				"$all application_name=hands_over"
			],
			'>',
			\$out,
			'2>',
			\$err);
		$database->wait_for(
			sub {
				my $rows = $database->session($primary)->query(
					q{SELECT pg_terminate_backend(pid) FROM pg_stat_activity
					  WHERE application_name = 'hands_over'
						AND state = 'active' AND query LIKE '%pg_leader_transfer(%'}
				);
				$is_lost = defined $rows && @$rows > 0;
				return $is_lost || !$run->pumpable;
			},
			'a request that is not answered');
		$run->finish;
		(undef, $seen) = ctl('status', '--json', $all);
		my ($elected) =
		  $database->wait_for_leader(among => [ $next, 2 ], not => $primary);
		kill 'CONT', $ticker;    # unless its server has restarted

		# On a busy machine any other node may be the first to miss the leader.
		return $is_lost && $elected == $next;
	},
	'a request whose connection is lost');
is($run->full_result(0) >> 8, 0, 'transfer: the connection is lost');
is_deeply(
	$json->decode($out),
	{
		done      => JSON::PP::true,
		changed   => JSON::PP::true,
		leader_id => $next,
		message   => undef
	},
	'... and the other nodes know what came of it');
is($err, '', '... so that there is nothing to complain of');
is($json->decode($seen)->{several_primaries},
	JSON::PP::false, 'status: a primary without a lease is no second one');

$primary = wait_until_settled();
$next    = 1 - $primary;
$database->stop('fast', 2);
$database->wait_for(
	sub {
		$database->value($primary,
			'SELECT count(*) FROM pg_leader_peers WHERE node_id = 2 AND reachable'
		) eq '0';
	},
	'the primary to miss node 2');
ctl_answers(
	[ 'switchover', '--dry-run', $next, $all ],
	0,
	qr/warning: writes will wait until node $primary has restarted/,
	'switchover: the dry run says that writes need the former primary');
is( join(' ', ctl('transfer', $next, $all)),
	"0 node $next leads\n ",
	'transfer: the election needs the vote of the former primary');

$database->stop_all('immediate');
done_testing();
