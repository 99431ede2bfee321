# Two voters and a witness go to a new major version under a writing and a reading client.
#
# If this broke, the witness would stay behind or lose its vote, and the cluster could not fail
# over; or the new primary would go on with the witness alone, and keep one copy of its commits.

use strict;
use warnings;

use PgLeader::Cluster;
use PgLeader::Major;
use PgLeader::Major::Clients;
use PostgreSQL::Test::Utils;
use Test::More;

my ($from, $to) = ($PgLeader::Major::from, $PgLeader::Major::to);

# "setup" runs initdb, so this database has checksums.  The primary suspends a standby that is silent
# for the election timeout, so that is long enough for a busy machine.
my $cluster = PgLeader::Cluster->new(
	roles    => [qw(voter voter witness)],
	initdb   => 1,
	settings => { election_timeout_min => '8s', election_timeout_max => '9s' }
);
my ($primary, $standby, $witness) = ($cluster->start_database, 1, 2);

$cluster->ask($primary, <<'END');
CREATE EXTENSION amcheck;
CREATE INDEX ON written (id);
CREATE TABLE locked ();
CREATE TABLE item (id int PRIMARY KEY, body text);
INSERT INTO item SELECT i, md5(i::text) FROM generate_series(1, 1000) AS i;
END
$cluster->ask($witness, 'CREATE ROLE watcher LOGIN IN ROLE pg_monitor');
PgLeader::Major::Clients::prepare($cluster);
my $major = PgLeader::Major->new($cluster);

$major->run_ok(
	$witness, ['--dry-run'],
	qr/\A0: .*rehearsing.*can go from PostgreSQL $from to $to$/s,
	'the witness rehearses on its own database');

#
# The upgrade
#

my $members =
  q{SELECT string_agg(concat_ws(' ', node_id, address, role), ',' ORDER BY node_id) FROM pg_leader_nodes};
my $roles =
  q{SELECT string_agg(concat_ws(' ', rolname, rolpassword, pg_has_role(oid, 'pg_monitor', 'USAGE')), ','
	ORDER BY rolname) FROM pg_authid WHERE rolcanlogin};
my @before = map { $cluster->value($witness, $_) } $members, $roles;
my $rows   = $major->dump($primary, qw(--data-only --exclude-table=written));

# One session on the standby holds a lock that replay needs, and another a snapshot.
$cluster->ask($standby, $_)
  foreach 'ALTER SYSTEM SET max_standby_streaming_delay = -1',
  'SELECT pg_reload_conf()';
my @reports = map { $cluster->open_session($standby, $_) }
  'BEGIN; LOCK locked IN ACCESS SHARE MODE',
  'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1';
$cluster->ask($primary, $_)
  foreach 'TRUNCATE locked', 'INSERT INTO locked DEFAULT VALUES',
  'DELETE FROM locked', 'VACUUM locked';

# Replay is also paused, and far behind.
$cluster->ask($primary,
	q{SELECT pg_logical_emit_message(false, '', ''), pg_switch_wal()})
  foreach 1 .. 6;
$cluster->ask($standby, 'SELECT pg_wal_replay_pause()');

PgLeader::Major::Clients->start($cluster, $major)->upgrade_ok(
	sub {
		$major->await($primary,
			qr/waiting for node $standby to replay its WAL/);
		ok($cluster->takes_writes($primary),
			'the primary goes on while its standby is far behind');
		$cluster->ask($standby, 'SELECT pg_wal_replay_resume()');
	});
like(
	$major->said($standby),
	qr/(disconnecting sessions that hold up replay.*){2}/s,
	'queries that hold up replay do not hold up the upgrade');
is(join(' ', map { $major->version($_) } $cluster->ids),
	"$to $to $to", 'all nodes have the new version');
is(join('', map { $major->leftovers($_) } $cluster->ids),
	'', '... and no old files');
is_deeply([ map { $cluster->value($witness, $_) } $members, $roles ],
	\@before, 'the witness has kept the members and its roles');
is(($cluster->error($witness, 'CREATE TABLE stray ()'))[1],
	'25006', '... and still refuses writes');
ok( -e $cluster->node($witness)->data_dir . '/standby.signal',
	'... also if it were started without the library');
ok( $major->dump($primary, qw(--data-only --exclude-table=written)) eq $rows,
	'the other rows are as before');
$major->data_ok('after the upgrade');

#
# A failover with a rewind
#

$ENV{PATH} = "$PgLeader::Major::bindir:$ENV{PATH}";
my $written = $cluster->value($primary, 'SELECT count(*) FROM written');
my $offset  = $cluster->log_size($primary);

is($cluster->let_diverge($primary),
	$standby, 'the witness votes in a failover');
$cluster->commit_row;
$cluster->rejoin($primary);
$cluster->wait_for_log($primary, qr/ its data .*took \d+ s/, $offset);
$cluster->log_ok(
	$primary,
	qr/Rewinding its data took/,
	'the former primary is rewound', $offset);
is( $cluster->value($primary, 'SELECT count(*) FROM written'),
	$written + 1,
	'... and has exactly the rows that were acknowledged');
$major->data_ok('after a failover');

done_testing();
