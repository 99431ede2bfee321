# pg_leader.max_unconfirmed_wal lets some commits do without a quorum.
#
# If this broke, any client could give up the safety of its commits, or of those of a
# subscription; a switchover or a stop would lose commits; or a loader would wait for each of its own.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Check;
use PgLeader::Clients;
use PgLeader::Cluster;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

# The WAL writer is slow, so that an asynchronous commit stays unflushed.
my $database = PgLeader::Cluster->new(
	settings => { stall_timeout => 0 },
	conf     => <<'END');
max_prepared_transactions = 10
autovacuum = off
synchronous_commit = off
wal_writer_delay = 10s
wal_retrieve_retry_interval = 100ms
END
my $primary = $database->start_database;
my $clients = PgLeader::Clients->new($database, $primary);

my $publisher = PostgreSQL::Test::Cluster->new('publisher');
$publisher->init(allows_streaming => 'logical');
$publisher->append_conf('postgresql.conf', 'wal_sender_timeout = 0');
$publisher->start;
$publisher->safe_psql('postgres',
	'CREATE TABLE sale (id int PRIMARY KEY); CREATE PUBLICATION sales FOR TABLE sale'
);

sub permitted
{
	my (undef, @findings) = check('-d', $database->connstr($database->ids));
	return join ' ',
	  map { /may lose the commits of (.*), as pg_leader.max_unconfirmed_wal/ }
	  @findings;
}

is(permitted(), '', 'by default, nobody has the permission');
$database->ask($primary, <<'END');
CREATE TABLE entry (id int, filler text);
CREATE TABLE sale (id int PRIMARY KEY);
GRANT ALL ON entry TO PUBLIC;
CREATE ROLE other LOGIN;
CREATE ROLE loader LOGIN;
CREATE ROLE mover LOGIN SUPERUSER;
CREATE ROLE chooser LOGIN;
ALTER ROLE other SET pg_leader.max_unconfirmed_wal = 0;
ALTER ROLE loader IN DATABASE postgres SET pg_leader.max_unconfirmed_wal = '1MB';
ALTER ROLE mover SET pg_leader.max_unconfirmed_wal = '1MB';
GRANT SET ON PARAMETER pg_leader.max_unconfirmed_wal TO chooser;
END
is( permitted(),
	'role "chooser", role "loader" in database "postgres", role "mover"',
	'check names those who have it');

sub start_as
{
	my ($role, @commands) = @_;
	return $clients->start("\\connect -reuse-previous=on - $role", @commands);
}

like(
	$clients->finish(
		start_as('loader', q{SET pg_leader.max_unconfirmed_wal = '1GB'})),
	qr/permission denied/,
	'a role cannot raise its own limit');

# --- Which commits wait

my $insert = 'INSERT INTO entry VALUES (0)';
$clients->hold_standbys;
is( $clients->outcome(
		start_as('loader', "SET synchronous_commit = $_", $insert)),
	'',
	"with the permission, synchronous_commit = $_ does not wait"
) foreach qw(off local);
is($database->value($primary, 'SELECT count(*) FROM entry'),
	2, '... and others see the rows');

my $token = $clients->finish(
	start_as(
		'loader',
		q{SELECT format('%s, %L, %L', pg_leader_term(),}
		  . q{ pg_logical_emit_message(true, 'outcome', ''), pg_current_xact_id())}
	));

# These writes change nothing, and an unconfirmed commit may be the reason.
my $in_vain = 'INSERT INTO entry SELECT 0 WHERE NOT EXISTS (TABLE entry)';
is($clients->outcome(start_as('loader', $in_vain)),
	'', 'with the permission, a write that changes no row does not wait');
my @empty_writes = map { [ "without it, $_", 'other', $_ ] } $in_vain,
  'DELETE FROM entry WHERE id = 9',
  'SELECT FROM entry WHERE id = 9 FOR UPDATE',
  "DO 'BEGIN $in_vain; COMMIT; END'",
  'SET client_min_messages = warning; DROP TABLE IF EXISTS absent';

# The last one is beyond the limit, and takes all later ones there.
my @waiting;
foreach my $case (
	[ 'a role without it', 'other', $insert ],
	@empty_writes,
	[
		'synchronous_commit = on',     'loader',
		'SET synchronous_commit = on', $insert
	],
	[
		'PREPARE TRANSACTION', 'loader',
		'BEGIN',               $insert,
		q{PREPARE TRANSACTION 'p'}
	],
	[ 'a change of a role', 'mover', q{ALTER ROLE chooser PASSWORD 'new'} ],
	[
		'a name of a node',
		'mover', q{SELECT FROM pg_leader_rename_node(0, 'first')}
	],
	[
		'the outcome of such a commit',
		'other',
		"SELECT WHERE pg_leader_commit_outcome($token) <> 'committed'"
	],
	[
		'a commit beyond the limit',
		'loader',
		q{INSERT INTO entry SELECT 0, repeat('x', 1000) FROM generate_series(1, 1100)}
	])
{
	my ($what, @client) = @$case;

	push @waiting, start_as(@client);
	is($clients->outcome($waiting[-1]), 'waits', "$what waits");
}
$clients->release_standbys;
is(join('', map { $clients->finish($_) } @waiting),
	'', '... until the standbys are back');
$database->ask($primary, q{ROLLBACK PREPARED 'p'});

# --- A switchover loses nothing

$clients->finish(start_as('loader', 'INSERT INTO entry VALUES (1)'));
$database->make_primary(($database->standbys($primary))[0]);
$primary = $database->wait_until_healthy;
$clients = PgLeader::Clients->new($database, $primary);
is($database->value($primary, 'SELECT count(*) FROM entry WHERE id = 1'),
	1, 'a switchover keeps such a commit');

# --- Nor does a clean stop

foreach my $case ([ 2, 'fast', 'on' ], [ 3, 'smart', 'off' ])
{
	my ($id, $mode, $quorum) = @$case;
	my $stopped = $primary;

	$database->reload($stopped, commit_quorum => $quorum);
	$clients->hold_standbys;
	$clients->finish(start_as('loader', "INSERT INTO entry VALUES ($id)"));
	$database->session($stopped)->close;
	truncate $database->node($stopped)->logfile, 0;
	system_or_bail('pg_ctl', '-D', $database->node($stopped)->data_dir,
		'-W', '-m', $mode, 'stop');
	$database->log_ok(
		$stopped,
		qr/shutdown is waiting for the standbys/,
		"a $mode stop with commit_quorum = $quorum waits for the standbys");
	$clients->release_standbys;
	$database->wait_for_end($stopped);
	$database->wait_for_primary(not => $stopped);
	$database->set($stopped, commit_quorum => 'on');
	$database->start($stopped);
	$primary = $database->wait_until_healthy;
	$clients = PgLeader::Clients->new($database, $primary);
	is( $database->value(
			$primary, "SELECT count(*) FROM entry WHERE id = $id"),
		1,
		'... and keeps such a commit');
}

# --- A failover loses nothing of a subscription

is( $clients->finish(
		start_as(
			'mover',
			'SET client_min_messages = warning',
			'CREATE SUBSCRIPTION sales CONNECTION $$'
			  . $publisher->connstr('postgres')
			  . ' user='
			  . getpwuid($>)
			  . '$$ PUBLICATION sales WITH (copy_data = off)')),
	'',
	'a role with the permission subscribes');

# Returns a query that tells whether the subscriber has reported this sale as applied.
sub sell
{
	my ($id) = @_;
	my $end = $publisher->safe_psql('postgres',
		"BEGIN; INSERT INTO sale VALUES ($id); SELECT pg_current_wal_insert_lsn(); COMMIT"
	);

	return "SELECT confirmed_flush_lsn > '$end' FROM pg_replication_slots";
}

$publisher->poll_query_until('postgres', sell(1))
  or die 'the first sale was not confirmed';

$clients->hold_standbys;
my $is_reported = sell(2);
$database->value_is($primary, 'SELECT count(*) FROM sale',
	2, '... which applies a transaction without the standbys');

# The worker has made a report when it is idle again, and makes another after the next sale.
my $is_idle =
  q{SELECT wait_event = 'LogicalApplyMain' FROM pg_stat_activity JOIN pg_stat_subscription USING (pid)};
$database->wait_for_sql($primary, $is_idle);
sell(3);
$database->value_is($primary, 'SELECT count(*) FROM sale',
	3, '... and goes on with the next one');
$database->wait_for_sql($primary, $is_idle);
is($publisher->safe_psql('postgres', $is_reported),
	'f', '... but does not report them');

my $former = $primary;
$database->power_off($former);
$clients->release_standbys;
$primary = $database->wait_for_primary(not => $former);
$database->value_is($primary, 'SELECT count(*) FROM sale',
	3, '... so that it receives them again after a failover');
ok( $publisher->poll_query_until('postgres', $is_reported),
	'... and reports them when a quorum has them');

$database->stop_all;
done_testing();
