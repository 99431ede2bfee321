# The renewal of autovacuum's statistics on a new primary.
#
# If this broke, tables would bloat because each new primary forgets their dead rows, or
# the renewal would hold up DDL or a switchover.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	settings => { switchover_drain_timeout => '1min' },
	conf     => "autovacuum = off\nautovacuum_naptime = 1\n"
	  . "autovacuum_vacuum_cost_delay = 3\n");
my $primary = $database->start_database;
my ($second, $third) = $database->others($primary);

my $is_renewal = q{backend_type = 'pg_leader statistics renewal'};

sub run_in
{
	my ($name, $sql) = @_;
	return $database->node($primary)->safe_psql($name, $sql);
}

sub start_psql
{
	my @commands = map { ('-c', $_) } @_;
	my $connstr  = $database->node($primary)->connstr('postgres');

	return IPC::Run::start([ 'psql', '-X', @commands, $connstr ],
		'<', \undef, '>&', \my $output);
}

sub wait_for_exit
{
	my ($pid) = @_;
	$database->wait_for(sub { !kill 0, $pid }, "process $pid to exit");
	return;
}

# Returns the value of an expression over a table's row of pg_stat_all_tables.
sub statistic
{
	my ($table, $expression) = @_;
	return $database->value($primary,
		"SELECT $expression FROM pg_stat_all_tables WHERE relid = $table");
}

sub named { return "'$_[0]'::regclass"; }

sub toast_of
{
	return "(SELECT reltoastrelid FROM pg_class WHERE relname = '$_[0]')";
}

# Returns the file whose size tells how often a node has crashed in a table.
sub crash_file
{
	my ($id, $table) = @_;
	my $oids = $database->value($primary,
			"SELECT oid || '.' || '$table'::regclass::oid"
		  . ' FROM pg_database WHERE datname = current_database()');

	return $database->state_directory($id) . "/renewal.$oids";
}

sub wait_for_finding
{
	my ($words) = @_;
	$database->wait_for_sql($primary,
			'SELECT count(*) = 1 FROM pg_leader_findings'
		  . " WHERE code = 'statistics_not_renewed' AND finding LIKE '%$words%'"
	);
	return;
}

# Waits until the worker is stuck in a table of that database, and returns its process ID.
# A reload begins the next pass at once.
sub wait_for_stuck_worker
{
	my ($name) = @_;

	$database->reload($primary);
	return $database->wait_for(
		sub {
			$database->value($primary,
					"SELECT max(pid) FROM pg_stat_activity WHERE $is_renewal"
				  . " AND datname = '$name' AND wait_event = 'PgSleep'");
		},
		"the worker is stuck in $name");
}

# An ANALYZE of "slow" does not end while a role is named after the database and the server,
# and one of "failing" fails while the role "fail" exists.
my $obstacles = q{
	CREATE FUNCTION probe(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
	BEGIN
		IF n = 1 AND to_regrole(current_database() || current_setting('port')) IS NOT NULL THEN
			PERFORM pg_sleep(3600);
		ELSIF n = 2 AND to_regrole('fail') IS NOT NULL THEN
			RAISE 'run by % with a delay of %', current_user, current_setting('vacuum_cost_delay');
		END IF;
		RETURN n;
	END $$;
	CREATE TABLE slow AS SELECT 1 AS n;
	CREATE INDEX ON slow (probe(n));};

run_in('postgres', "CREATE DATABASE $_") foreach qw(closed dropped);
run_in($_,         $obstacles)           foreach qw(postgres closed dropped);
run_in(
	'postgres', q{
	ALTER DATABASE closed ALLOW_CONNECTIONS false;
	CREATE ROLE owner;
	CREATE TABLE failing AS SELECT 2 AS n;
	CREATE INDEX ON failing (probe(n));
	ALTER TABLE failing OWNER TO owner;
	CREATE TABLE locked AS SELECT 1 AS n;
	CREATE TABLE altered AS SELECT 1 AS n;
	CREATE TABLE churn AS SELECT generate_series(1, 10000) AS n;
	CREATE TABLE calm AS TABLE churn;
	CREATE TABLE appended AS TABLE churn;
	CREATE TABLE barely AS TABLE churn;
	CREATE TABLE whole (n int) PARTITION BY LIST (n);
	CREATE TABLE part PARTITION OF whole DEFAULT;
	INSERT INTO whole VALUES (1);
	CREATE MATERIALIZED VIEW summary AS SELECT 1;
	CREATE TABLE toasted AS SELECT string_agg(md5(n::text), '') FROM churn;
	CREATE TABLE manual WITH (autovacuum_enabled = off) AS TABLE toasted;
	CREATE TABLE elder AS SELECT text 'parent' AS string_agg;
	ALTER TABLE manual INHERIT elder;
	VACUUM ANALYZE churn, calm, appended, barely;
	DELETE FROM churn WHERE n <= 3000;
	DELETE FROM calm WHERE n % 20 = 0;
	INSERT INTO appended SELECT generate_series(1, 5000);
	INSERT INTO barely SELECT generate_series(1, 2000);});

my $port = $database->node($second)->port;
run_in('postgres', "CREATE ROLE fail; CREATE ROLE postgres$port");

#
# With either setting off, nothing is renewed, and autovacuum has forgotten the tables.
#
$database->make_primary($second);
$primary = $second;
$database->wait_for_heartbeats($primary, 20);
unlike_now(
	$database->log_of($primary),
	qr/renewing the statistics/,
	'with autovacuum off, nothing is renewed');

$database->reload($second, renew_statistics => 'off');
$database->reload_with($_, 'autovacuum = on') foreach $second, $third;
run_in('postgres', 'CREATE TABLE canary (n int)');
foreach my $count (1 .. 3)
{
	run_in('postgres', 'INSERT INTO canary SELECT generate_series(1, 100)');
	$database->wait_for_sql($primary,
		"SELECT pg_stat_get_autoanalyze_count('canary'::regclass) >= $count");
}
is( statistic(
		named('churn'), 'n_dead_tup + analyze_count + autovacuum_count'),
	0,
	'with renew_statistics off, autovacuum passes over a table with many dead rows'
);

# These have lost nothing, except for the altered table.  The worker comes to them before its first pass ends.
run_in(
	'postgres', q{
	CREATE TABLE recent AS TABLE toasted;
	ALTER TABLE altered ALTER n TYPE bigint;
	GRANT SELECT (tableoid) ON altered TO owner;
	CREATE DATABASE recent});

#
# The first pass gets past a slow, a failing and a locked table.
#
my $holder = $database->open_session($primary, 'BEGIN; LOCK locked');
$database->reload($primary, renew_statistics => 'on');
wait_for_finding('still renewing');
wait_for_finding('postponed');
$database->reload_with($primary, 'autovacuum_naptime = 1000');

$database->log_ok(
	$primary,
	qr/a table takes too long/,
	'a slow table is postponed');
$database->log_ok(
	$primary,
	qr/lock is not available\n.*table public\.locked in database "postgres"/,
	'so is a locked one');
$database->log_ok(
	$primary,
	qr/ERROR: +run by owner with a delay of 3ms/,
	"an index's function runs as the table's owner, with autovacuum's delay");

is(statistic(named('calm'), 'n_dead_tup'), 500,
	'dead rows are counted again');
is(statistic(named('calm'), 'vacuum_count + autovacuum_count'),
	0, '... and a few of them cause no VACUUM');
is(statistic(named('appended'), 'vacuum_count'),
	1, 'a table with many inserted rows is vacuumed');
is(statistic(named('barely'), 'vacuum_count'),  0, '... but none with few');
is(statistic(named($_),       'analyze_count'), 1, "$_ is analyzed")
  foreach qw(part summary);
is(statistic(toast_of('toasted'), 'vacuum_count'),
	1, 'a TOAST table is vacuumed');
is(statistic(named('pg_am'), 'vacuum_count'), 1, 'so is a catalog');
is( statistic(named('manual'), 'analyze_count') +
	  statistic(toast_of('manual'), 'vacuum_count'),
	0,
	'a table without autovacuum is left alone, with its TOAST table');
is( statistic(named('recent'), 'analyze_count') +
	  statistic(toast_of('recent'), 'vacuum_count'),
	0,
	'so is one that was created after the promotion');
is(statistic(named('altered'), 'analyze_count'),
	1, '... but not one that was only altered');
is(run_in('recent', q{SELECT pg_stat_get_vacuum_count('pg_am'::regclass)}),
	0, 'a database that was created after the promotion is left alone');

#
# The worker makes way.  Its time limit is hours now, so each command would hang otherwise.
#
foreach my $command (
	'ALTER TABLE slow ADD COLUMN m int',
	'CREATE INDEX CONCURRENTLY ON calm (n)')
{
	wait_for_stuck_worker('postgres');
	run_in('postgres', $command);
	pass("the worker makes way for $command");
}

my $stuck = wait_for_stuck_worker('postgres');
is(-s crash_file($primary, 'slow'),
	1, 'a crash would now be counted, but the interruptions were not');
kill 'TERM', $database->wait_for_process($primary, qr/failover worker/);
wait_for_exit($stuck);
pass('a new failover worker ends the worker of its predecessor');

# That failover worker passes through all databases again.  Two of them get work and an obstacle.
$holder->query('COMMIT');
run_in(
	'postgres', "DROP ROLE fail, postgres$port;
	CREATE ROLE closed$port; CREATE ROLE dropped$port;
	ALTER DATABASE closed ALLOW_CONNECTIONS true");
run_in($_, q{SELECT pg_stat_reset_single_table_counters('slow'::regclass)})
  foreach qw(closed dropped);
run_in('postgres', 'ALTER DATABASE closed ALLOW_CONNECTIONS false');

# A parallel query takes all worker slots.
run_in('postgres', 'ALTER TABLE appended SET (parallel_workers = 30)');
my $query = start_psql(
	'SET max_parallel_workers = 30; SET max_parallel_workers_per_gather = 30;'
	  . ' SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0',
	'SELECT count(pg_sleep(3600)) FROM appended');
$database->wait_for_sql($primary,
	q{SELECT count(*) > 0 FROM pg_stat_activity WHERE backend_type = 'parallel worker'}
);
$database->reload_with($primary, 'autovacuum_naptime = 1');
wait_for_finding('no background worker slot');
$database->wait_for_sql($primary,
	q{SELECT pg_stat_get_autovacuum_count('churn'::regclass) > 0});
is(statistic(named('churn'), 'vacuum_count'),
	0, 'autovacuum itself vacuums the table with many dead rows');
$database->reload_with($primary, 'autovacuum_naptime = 1000');
$query->signal('INT');
$query->finish;

wait_for_stuck_worker('closed');
pass('when a worker slot is free, the renewal goes on');
is(statistic(named($_), 'analyze_count'), 1, "$_ has been made up for")
  foreach qw(slow failing locked);
is(statistic(named('calm'), 'analyze_count'), 1, 'no table is done twice');

run_in('postgres', 'CREATE DATABASE copy TEMPLATE closed');
pass('a database that allows no connections is renewed, and can be copied');
wait_for_stuck_worker('dropped');
run_in('postgres', 'DROP DATABASE dropped');
pass('a database can be dropped meanwhile');

#
# A switchover in the middle
#
$database->wait_until_healthy;
$stuck = wait_for_stuck_worker('closed');

# The next primary has crashed once in one table, and twice in another.
append_to_file(crash_file($third, 'calm'),    'x');
append_to_file(crash_file($third, 'summary'), 'xx');

# The switchover waits for this transaction, and would end it together with the worker.
$holder->query('BEGIN; INSERT INTO canary VALUES (1)');
$query = start_psql("SELECT pg_leader_transfer($third)");
wait_for_exit($stuck);
ok(defined $holder->query('COMMIT'),
	'a switchover need not wait for the worker');
$query->finish;
$database->make_primary($third);
$primary = $third;
$database->wait_for_log($primary,
	qr/not renewing the statistics of table public\.summary/);
wait_for_finding('postponed');
is(statistic(named('summary'), 'analyze_count'),
	0, 'a table is left out after two crashes');
run_in('postgres', 'VACUUM (ANALYZE) summary');
$database->reload($primary);
$database->wait_for_log($primary, qr/finished renewing the statistics/);
is(join(' ', glob $database->state_directory($primary) . '/renewal.*.*'),
	'', '... until a user has processed it');
is(statistic(named('calm'), 'n_dead_tup'),
	500, 'the next primary renews the statistics by default');

$database->reload($primary);
$database->wait_for_heartbeats($primary, 20);
is_now(
	$database->count_in_log($primary, qr/finished renewing the statistics/),
	1, 'after that, nothing more is done');
is_now(
	$database->value(
		$primary,
		q{SELECT count(*) FROM pg_leader_findings WHERE code = 'statistics_not_renewed'}
	),
	0,
	'... and no finding is left');

#
# A clean restart of the same primary keeps the statistics.
#

# The primary has more WAL than the one standby that returns, so only it can be elected.
my $from = $database->log_size($primary);
$database->stop('fast', $database->others($primary), $primary);
$database->start($_) foreach $primary, $second;
is($database->wait_for_primary, $primary, 'the primary is the same');
foreach my $count (1 .. 3)
{
	my $former = statistic(named('canary'), 'autoanalyze_count');

	run_in('postgres',
		'TRUNCATE canary; INSERT INTO canary SELECT generate_series(1, 100)');
	$database->wait_for_sql($primary,
		"SELECT pg_stat_get_autoanalyze_count('canary'::regclass) > $former");
}
unlike_now(
	$database->log_of($primary, $from),
	qr/renewing the statistics/,
	'nothing is renewed after a clean restart');

$database->stop_all('fast');
done_testing();
