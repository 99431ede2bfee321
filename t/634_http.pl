# The paths and documents of the HTTP endpoint, on a primary and on its standbys.
#
# If this broke, a load balancer that was set up for Patroni would send writes or reads
# to the wrong node, or monitoring would not find its keys.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Http;
use PgLeader::Limits;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $manual   = slurp_file("$FindBin::RealBin/../docs/reference/http.md");
my $database = PgLeader::Cluster->new;
my $http     = PgLeader::Http->new($database);
$database->start_database;
my $primary = $database->wait_until_healthy;
my ($standby, $other) = grep { $_ != $primary } $database->ids;

# Waits for each, as a standby that a busy machine has stalled says no for a moment.
sub answers
{
	my ($id, $code, $paths, $about) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	$http->wait_for_code($id, $_, $code) foreach @$paths;
	return pass("$about: $code for @$paths");
}

sub document
{
	my ($id, $path, $condition) = @_;

	return $database->wait_for(
		sub {
			local $_ = $http->json($id, $path);
			return $_ && $condition->() ? $_ : undef;
		},
		"$path of node $id");
}

#
# Paths and methods
#

my @of_primary = qw(/ /primary /master /read-write /leader);
my @of_standby = qw(/replica /quorum);
my @of_both    = qw(/read-only /read-only-quorum /health /liveness /readiness
  /patroni /cluster /metrics);
my @with_sync = qw(/read-only-sync /read-only-synchronous);
my @of_none   = qw(/sync /synchronous /async /asynchronous /standby-leader);
my ($table)   = $manual =~ /^## Paths\n(.*?)^## /ms;
is_deeply(
	[ sort map { /`(\S+)`/g } $table =~ /^\| (`[^|]*)/mg ],
	[ sort @of_primary, @of_standby, @of_both, @with_sync, @of_none ],
	'the manual has these paths');

answers($standby, 200, [ @of_standby, @of_both,   '/replica/' ], 'a standby');
answers($standby, 503, [ @of_primary, @with_sync, @of_none ],    'a standby');
answers($primary, 200, [ @of_primary, @of_both, @with_sync ], 'the primary');
answers($primary, 503, [ @of_standby, @of_none, qw(/config /primaryx) ],
	'the primary');

foreach my $method (qw(HEAD OPTIONS))
{
	my @responses = map { $http->get($_, '/primary', $method) } $primary,
	  $standby;
	is_deeply(
		[ map { $_->{status}, $_->{content} // '' } @responses ],
		[ 200, '', 503, '' ],
		"$method has the code alone");
}
foreach my $method (qw(POST PUT PATCH DELETE))
{
	my $response = $http->get($primary, '/switchover', $method);
	is( "$response->{status} $response->{headers}{allow}",
		'405 GET, HEAD, OPTIONS',
		"$method is refused");
}

#
# /patroni and /cluster
#

my $identifier = $database->value($primary,
	'SELECT system_identifier FROM pg_control_system()');
my $status = $database->status($primary);
my $of_primary =
  document($primary, '/patroni', sub { @{ $_->{replication} // [] } == 2 });
my $of_standby =
  document($standby, '/replica', sub { $_->{replication_state} });
is_deeply(
	[
		@$of_primary{qw(state role timeline server_version)},
		@{ $of_primary->{patroni} }{qw(scope name)},
		@{ $of_primary->{pg_leader} }{qw(node_id leader_id term server_state)}
	],
	[
		'running',
		'primary',
		$status->{term},
		$database->value($primary, 'SHOW server_version_num'),
		'pg_leader',
		"pg_leader_$primary",
		$primary,
		$primary,
		$status->{term},
		'primary'
	],
	'/patroni describes the primary');
like(
	$http->get($primary, '/patroni')->{content},
	qr/"database_system_identifier": "$identifier".*"location": \d+/,
	'with a string for the identifier, and an integer for the position');
is( $database->value(
		$primary,
		"SELECT pg_postmaster_start_time() = '$of_primary->{postmaster_start_time}'"
	),
	't',
	'and the time of its start');
is_deeply(
	[ map { $_->{application_name} } @{ $of_primary->{replication} } ],
	[
		map { $_->[0] } @{
			$database->ask(
				$primary,
				q{SELECT application_name FROM pg_stat_replication
				  WHERE application_name !~ '^probe_' ORDER BY 1})
		}
	],
	'and its standbys');
is( "@$of_standby{qw(state role timeline replication_state quorum_standby)}",
	"running replica $status->{term} streaming 1",
	'a health check has the same document');

my $cluster;
foreach my $id ($standby, $primary)
{
	$cluster = document(
		$id,
		'/cluster',
		sub {
			2 == grep { $_->{state} eq 'streaming' && $_->{lag} eq '0' }
			  @{ $_->{members} };
		});
	is_deeply(
		[
			map { "@$_{qw(name role host port timeline)}" }
			  @{ $cluster->{members} }
		],
		[
			map {
				join ' ', "pg_leader_$_",
				  $_ == $primary ? 'leader' : 'quorum_standby',
				  '127.0.0.1', $database->node($_)->port, $status->{term}
			} $database->ids
		],
		"node $id lists the members");
	is_deeply(
		[ map { $_->{api_url} // () } @{ $cluster->{members} } ],
		[ 'http://' . $http->address($id) . '/patroni' ],
		'and guesses no URL for those on its own host');
}

sub keys_in
{
	return map {
			ref eq 'HASH'  ? (keys %$_, keys_in(values %$_))
		  : ref eq 'ARRAY' ? keys_in(@$_)
		  : ()
	} @_;
}
is_deeply(
	[
		grep { $manual !~ /`$_`/ } keys_in($of_primary, $of_standby, $cluster)
	],
	[],
	'the manual has all keys');

$database->node($standby)
  ->append_conf('postgresql.conf', 'max_files_per_process = 999');
$database->reload($standby);
ok( !$of_standby->{pending_restart}
	  && document($standby, '/patroni', sub { $_->{pending_restart} }),
	'a pending restart shows');
$database->node($standby)
  ->adjust_conf('postgresql.conf', 'max_files_per_process', undef);
$database->reload($standby);
ok(document($standby, '/patroni', sub { !$_->{pending_restart} }),
	'... until the line is removed');

#
# The query
#

$database->ask($standby, 'SELECT pg_wal_replay_pause()');
$database->ask_primary(
	"SELECT pg_logical_emit_message(true, 'lag', repeat('x', 3 * 1024 * 1024))"
);
answers(
	$standby, 503,
	[
		'/readiness',
		map { "/replica?lag=$_" } qw(0 1048576 16kB 2MB 2.5MB 2%20mb)
	],
	'3 MB behind');
answers(
	$standby, 200,
	[
		qw(/replica /readiness?lag=1GB /readiness?mode=write),
		map { "/replica?lag=$_" } '',
		qw(100MB 5GB 1TB 99999999999 much 1PB)
	],
	'3 MB behind');
ok( document(
		$primary,
		'/cluster',
		sub {
			my $member = $_->{members}[$standby];
			$member->{receive_lag} eq '0'
			  && $member->{replay_lag} > 3_000_000;
		}),
	'the leader tells replay from receipt');
ok($http->json($standby, '/patroni')->{xlog}{paused}, 'paused replay shows');
$database->ask($standby, 'SELECT pg_wal_replay_resume()');
answers(
	$standby,
	200,
	[qw(/replica?lag=0 /replica?replication_state=streaming /replica?tag_x=)],
	'caught up');
answers(
	$standby, 503,
	[qw(/replica?replication_state=other /replica?tag_x=y /health?tag_x=y)],
	'other conditions');
answers($primary, 200, ['/primary?tag_x=y&lag=0'], 'they concern no primary');

$database->reload($standby, commit_quorum => 'off');
answers($standby, 200, ['/async'],  'without commit_quorum');
answers($standby, 503, ['/quorum'], 'without commit_quorum');
$database->reload($standby, commit_quorum => 'on');

#
# A stream that brings nothing, although heartbeats arrive
#

my $walsender = $database->value($primary,
	"SELECT pid FROM pg_stat_replication WHERE application_name = 'pg_leader_$standby'"
);
PgLeader::Process::suspend($walsender);
$database->ask_primary('INSERT INTO written VALUES (1)');
answers($standby, 503, [qw(/replica /read-only /readiness)], 'without WAL');
is($http->json($standby, '/patroni')->{pg_leader}{server_state},
	'streaming', 'before its walreceiver gives up');
kill 'CONT', $walsender;
answers($standby, 200, ['/replica'], 'with WAL again');

#
# A primary that loses its majority, while nobody but the lease says so
#

$primary = $database->wait_until_healthy;
($standby, $other) = grep { $_ != $primary } $database->ids;
my %titles = $database->processes($primary);
my @stopped =
  grep { $titles{$_} =~ /pg_leader (ticker|failover worker)/ } keys %titles;
PgLeader::Process::suspend($_) foreach @stopped;
my $next = $database->wait_for(
	sub {
		my ($id) = grep { $http->code($_, '/primary') == 200 } $standby,
		  $other;
		return defined $id ? [$id] : undef;
	},
	'another primary')->[0];
is( join(' ',
		map { $http->code($primary, $_) } qw(/primary /leader /read-only)),
	'503 503 503',
	'the former primary says no before the next says yes');
is($http->json($primary, '/patroni')->{role}, 'demoted', 'and is none');
answers($primary, 503, ['/liveness'], 'a ticker that hangs');
$database->power_off($primary);

#
# A standby that is cut off
#

($standby) = grep { $_ != $next } $standby, $other;
$http->wait_for_code($standby, '/replica', 200);

# It cannot tell that from an election, and waits for so many heartbeats.
$database->reload(
	$standby,
	heartbeat_interval   => '10s',
	election_timeout_min => '50s',
	election_timeout_max => '60s');
$database->wait_for(
	sub { $database->status($standby)->{heartbeat_interval} eq '00:00:10' },
	'the long heartbeat');
$database->stop('fast', $next);
$database->wait_for_state($standby, 'awaiting leader');
is($http->code($standby, '/replica?lag=1MB'),
	200, 'reads go on during an election');
$database->reload(
	$standby,
	heartbeat_interval => '100ms',
	%PgLeader::Limits::election);
answers($standby, 503, [qw(/replica /read-only /readiness /primary)],
	'cut off');
answers($standby, 200, [qw(/health /liveness)], 'cut off');
ok($http->json($standby, '/patroni')->{cluster_unlocked},
	'no leader is known');
ok( document(
		$standby, '/cluster',
		sub { $_->{members}[$next]{state} eq 'unreachable' }),
	'a silent member is listed as such');

done_testing();
