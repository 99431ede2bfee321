# Three voters go to a new major version under a writing and a reading client.
#
# If this broke, an upgrade would lose rows, slots or settings, or leave a cluster that cannot
# fail over; or its dry run would pass what the upgrade then fails on.

use strict;
use warnings;

use File::Path qw(make_path remove_tree);
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Major;
use PgLeader::Major::Clients;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my ($from, $to) = ($PgLeader::Major::from, $PgLeader::Major::to);
my $folder = File::Spec->rel2abs(PostgreSQL::Test::Utils::tempdir());
mkdir "$folder/$_" foreach qw(archive space);

# The first node has its node directory inside its data directory, as version 0.5 could choose.
# That is accepted only if there is a secret already.
{
	no warnings qw(redefine once);
	*PgLeader::Cluster::node_directory = sub {
		$_[0]->node($_[1])->data_dir
		  . ($_[1] == 0 ? '/pg_leader.node' : '.pg_leader');
	};

	my $options_of = PgLeader::Cluster->can('setup_options');
	*PgLeader::Cluster::setup_options = sub {
		my @options = $options_of->(@_);
		my $secret  = $_[0]->node_directory($_[1]) . '/secret';

		append_to_file($secret, '') if $_[1] == 0;
		chmod 0600, $secret;
		return @options;
	};
}

my $cluster = PgLeader::Cluster->new(
	settings => { failover_slots => 'on' },
	conf     => <<"END");
wal_level = logical
max_replication_slots = 20
archive_mode = on
archive_command = 'cp %p $folder/archive/%f.\$\$ && mv $folder/archive/%f.\$\$ $folder/archive/%f'
END
my $primary = $cluster->start_database;

sub sql
{
	my ($database, $sql) = @_;
	return $cluster->node($primary)->safe_psql($database, $sql);
}

sub on_primary { return ctl('-D', $cluster->node($primary)->data_dir, @_) }

sub await_in_shop
{
	my ($sql) = @_;

	$cluster->wait_for(sub { sql('shop', $sql) eq 't' }, $sql);
	return;
}

# A server outside the cluster, to which the database "shop" subscribes.
my $publisher;

# Inserts a row there, and waits until the subscription has applied it.
sub publish
{
	my ($id) = @_;

	$publisher->safe_psql('postgres', "INSERT INTO feed VALUES ($id)");
	await_in_shop("SELECT max(id) = $id FROM feed");
	return;
}

# One standby has its WAL elsewhere.  Both keep the tablespace in their data directory.
my $data = $cluster->node(2)->data_dir;
$cluster->stop('fast', 2);
rename "$data/pg_wal", "$folder/wal" or die "could not move pg_wal: $!";
symlink "$folder/wal", "$data/pg_wal" or die "could not link pg_wal: $!";
$cluster->start(2);
sql('postgres',
	"CREATE EXTENSION amcheck; CREATE TABLESPACE space LOCATION '$folder/space'"
);
sql('postgres',
	q{CREATE DATABASE shop ENCODING 'UTF8' LOCALE 'C' TEMPLATE template0});
sql('shop', <<'END');
CREATE EXTENSION amcheck;
CREATE TABLE item (id serial PRIMARY KEY, tags int[], body text) TABLESPACE space;
INSERT INTO item (tags, body) SELECT ARRAY[i % 7], CASE WHEN i % 500 = 0 THEN
	(SELECT string_agg(md5((i * j)::text), '') FROM generate_series(1, 400) j) END FROM generate_series(1, 3000) i;
CREATE INDEX ON item USING gin (tags);
CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM item;
CREATE UNLOGGED TABLE scratch (k serial PRIMARY KEY, at point) TABLESPACE space;
CREATE INDEX ON scratch USING gist (at);
SELECT lo_from_bytea(0, repeat('large', 5000)::bytea);
BEGIN; SELECT FROM item WHERE id < 9 FOR SHARE; SAVEPOINT s; UPDATE item SET body = 's' WHERE id < 9; COMMIT;
BEGIN; DELETE FROM item WHERE id % 3 = 0; ROLLBACK;
VACUUM FULL pg_class; VACUUM item;
END
is((on_primary(qw(config set work_mem=5MB)))[0], 0, 'a setting is shared');

# A transaction of an earlier term, and one that was rolled back.
my $receipt =
  q{SELECT format('%s, %L, %L', pg_leader_fencing_token(), pg_current_wal_insert_lsn(), pg_current_xact_id())};
my @receipts = map {
	sql('postgres', "BEGIN; INSERT INTO written VALUES (0); $receipt; $_")
} qw(COMMIT ROLLBACK);
$cluster->make_primary($primary = 1);
PgLeader::Major::Clients::prepare($cluster);
sql('shop', 'CREATE TABLE feed (id int)');

# Autovacuum would analyze neither of these tables.
sql('shop', <<'END');
CREATE TABLE parted (k int) PARTITION BY LIST (k);
CREATE TABLE manual PARTITION OF parted DEFAULT WITH (autovacuum_enabled = off);
INSERT INTO parted VALUES (1);
END

# The two installations may have different versions of ICU, or none.
my $icu =
  q{SELECT pg_collation_actual_version(oid) FROM pg_collation WHERE collname = 'en-x-icu'};
my $has_icu = sql('shop', $icu)
  && slurp_file("$PgLeader::Major::bindir/postgres") =~ /ucol_open/;
my $old_icu = $has_icu ? sql('shop', $icu) : '';
sql('shop', 'CREATE TABLE word (t text COLLATE "en-x-icu" PRIMARY KEY)')
  if $has_icu;
my $major = PgLeader::Major->new($cluster);

#
# What the dry run finds
#

my $starts = $cluster->starts($primary);

# The file stands for a segment that a former primary has set aside for the archive.  The replay of the
# next checkpoint would release it.
$cluster->ask(2, 'SELECT pg_wal_replay_pause()');
$cluster->wait_for_sql(2,
	q{SELECT pg_get_wal_replay_pause_state() = 'paused'});
my $held = "$data/pg_leader.unarchived";
make_path("$held/pgsql_tmp.wal");
append_to_file("$held/pgsql_tmp.wal/" . '00000001' x 3, '');
$major->run_ok(
	2, ['--dry-run'],
	qr/\A1: .*holds WAL segments that the archive may lack/s,
	'a standby that holds WAL is refused');
remove_tree($held);
$cluster->ask(2, 'SELECT pg_wal_replay_resume()');

# Only from version 17 on does pg_upgrade keep the position of a subscription.
if ($from < 17)
{
	sql('shop',
		q{CREATE SUBSCRIPTION feed CONNECTION '' PUBLICATION feed WITH (connect = false, slot_name = NONE)}
	);
	$major->run_ok(
		$primary, ['--dry-run'],
		qr/\A1: .*subscription "feed" would lose its position/s,
		'so is a subscription');
	sql('shop', 'DROP SUBSCRIPTION feed');
}
else
{
	$publisher = PostgreSQL::Test::Cluster->new('publisher');
	$publisher->init(allows_streaming => 'logical');
	$publisher->start;
	$publisher->safe_psql('postgres',
		'CREATE TABLE feed AS SELECT 1 AS id; CREATE PUBLICATION feed FOR TABLE feed'
	);
	my $source = $publisher->connstr . ' dbname=postgres';
	sql('shop',
		"CREATE SUBSCRIPTION feed CONNECTION '$source' PUBLICATION feed");
	await_in_shop(q{SELECT srsubstate = 'r' FROM pg_subscription_rel});
	publish(2);

	# Version 18 has a new limit on subscriptions, which is ten by default.
	sql('shop',
		"CREATE SUBSCRIPTION idle$_ CONNECTION '' PUBLICATION feed WITH (connect = false, slot_name = NONE)"
	) foreach $from == 17 ? 1 .. 10 : ();
}

# From version 17 on, a slot also has the option "failover".
my $options = $from < 17 ? 'true' : 'true, true';
sql('shop',
	"SELECT pg_create_logical_replication_slot('t1_idle', 'test_decoding', false, $options);"
	  . ' INSERT INTO item DEFAULT VALUES');
$major->run_ok(
	$primary, ['--dry-run'],
	qr/\A1: .*logical slot "t1_idle" is not drained/s,
	'a slot with changes is refused');
sql('shop',
	q{SELECT FROM pg_logical_slot_get_changes('t1_idle', NULL, NULL)});

# The function's library is changed in the catalog, as if only the old version had it.
sql('shop',
	q{CREATE FUNCTION absent() RETURNS text LANGUAGE c AS 'pg_leader', 'pg_leader_version';
	UPDATE pg_proc SET probin = 'absent' WHERE proname = 'absent'});
$cluster->wait_for_standbys($primary);
$major->run_ok(
	2, ['--dry-run'],
	qr/\A1: .*PostgreSQL $to cannot load library "absent"/s,
	'a missing library is found, also on a standby');
sql('shop', 'DROP FUNCTION absent');

SKIP:
{
	skip "nothing is known to be dropped from $from to $to", 2
	  if $from > 15 || $to < 17;
	on_primary(qw(config set vacuum_defer_cleanup_age=1));
	$major->run_ok(
		$primary,
		['--dry-run'],
		qr/\A1: .*unrecognized configuration parameter "vacuum_defer_cleanup_age"/s,
		'a shared setting that was dropped is found');
	on_primary(qw(config reset vacuum_defer_cleanup_age));

	# "pg_upgrade --check" passes this view.
	sql('shop',
		'CREATE VIEW old_column AS SELECT buffers_backend FROM pg_stat_bgwriter'
	);
	$major->adapt;
	$major->run_ok(
		$primary,
		['--dry-run'],
		qr/\A1: .*pg_upgrade has failed.*buffers_backend"? does not exist/s,
		'so is a view on a column that was dropped');
	sql('shop', 'DROP VIEW old_column');
}

# A consumer that is connected, while the writer goes on.
my $server = $cluster->connection;
sql('postgres',
	q{SELECT pg_create_logical_replication_slot('busy', 'test_decoding')});
my $consumer = IPC::Run::start(
	[
		qw(pg_recvlogical --start --no-loop -s 1 -F 1 -S busy -f),
		"$folder/changes", '-d', $server
	],
	'<',
	'/dev/null',
	'>&',
	'/dev/null');
my $clients = PgLeader::Major::Clients->start($cluster, $major);
$major->run_ok(
	$primary, ['--dry-run'],
	qr/\A0: .*rehearsing.*can go from PostgreSQL $from to $to$/s,
	'the rehearsal succeeds under load');
my $rehearsal = $major->said($primary);
is_now($cluster->starts($primary),
	$starts, '... and no dry run has restarted the server');
is(join('', map { $major->leftovers($_) } $cluster->ids),
	'', '... or left a file');

#
# The upgrade
#

sub unlogged_counter
{
	my $directory = $cluster->node($primary)->data_dir;
	my $programs =
	  slurp_file("$directory/PG_VERSION") == $to
	  ? "$PgLeader::Major::bindir/"
	  : '';

	sql('postgres', 'CHECKPOINT');
	my ($output) = run_command([ "${programs}pg_controldata", $directory ]);
	return hex(($output =~ m{^Fake LSN counter.*/(\w+)$}m)[0]);
}

my $state =
  q{SELECT (SELECT string_agg(concat_ws(' ', node_id, name, host, cluster_id), ',') FROM pg_leader_get_servers()),
	(SELECT version || settings FROM pg_leader_fetch_config()), current_setting('work_mem'),
	current_setting('data_checksums'),
	(SELECT string_agg(term || ' ' || primary_id, ',' ORDER BY term) FROM pg_leader_primary_changes WHERE term <= %d)};
my $term   = sql('postgres', 'SELECT pg_leader_term()');
my $before = sql('postgres', sprintf $state, $term);
my $rows   = $major->dump($primary, qw(--data-only --exclude-table=written));
my $table  = $cluster->node(0)->data_dir . '/'
  . sql('postgres', q{SELECT pg_relation_filepath('written')});
my $inode = (stat $table)[1];

my $position =
  q{SELECT subname, subenabled, srrelid::regclass, srsubstate, remote_lsn - '0/0' FROM pg_subscription AS s
	JOIN pg_subscription_rel ON srsubid = s.oid JOIN pg_replication_origin_status ON external_id = 'pg_' || s.oid};
my $subscribed = sql('shop', $position);

my $fill =
  'INSERT INTO scratch (at) SELECT point(random(), random()) FROM generate_series(1, 30000)';
sql('shop', $fill);
my $counter = unlogged_counter();

$clients->upgrade_ok;
cmp_ok(unlogged_counter(), '>=', $counter,
	'the counter for the pages of unlogged indexes goes on');
is( sql('shop',
		qq{$fill; SET enable_seqscan = off; SELECT count(*) FROM scratch WHERE at <@ box '0,0,1,1'}
	),
	60000,
	'an unlogged table has kept its rows, its sequence and its index');
like(
	$major->said($primary),
	qr/analyzes the databases in the background/,
	'the primary analyzes');
my $mark =
  $cluster->node($primary)->data_dir . '/pg_stat/pg_leader_unanalyzed.stat';
$cluster->wait_for(sub { !-e $mark }, 'the renewal of the statistics');
is_now(
	sql('shop',
		q{SELECT string_agg(DISTINCT tablename, ' ') FROM pg_stats WHERE tablename IN ('item', 'manual', 'parted')}
	),
	'item manual parted',
	'... its tables, also those that autovacuum leaves out');
my $new_icu = $has_icu ? sql('shop', $icu) : '';
is( join('', $rehearsal =~ /warning: collation (.*)/g),
	$new_icu eq $old_icu
	? ''
	: qq{"en-x-icu" of database "shop" changes from version $old_icu to $new_icu},
	'the rehearsal has named the collations that differ');
is($major->leftovers($_), '', "node $_ has no old files")
  foreach $cluster->ids;
is((stat $table)[1], $inode, 'a standby has kept the file of a table');
ok(-l "$data/pg_wal", '... and the other its place for WAL');

is(sql('postgres', sprintf $state, $term),
	$before, 'members, settings, checksums and history have stayed');
is_now(
	sql('postgres',
		"SELECT term > $term AND NOT paused AND copies = 2 FROM pg_leader_status"
	),
	't',
	'the terms go on, and the cluster is resumed');
is( join(' ',
		map { sql('postgres', "SELECT pg_leader_commit_outcome($_)") }
		  @receipts),
	'committed aborted',
	'the outcomes of earlier transactions are known');
ok( $major->dump($primary, qw(--data-only --exclude-table=written)) eq $rows,
	'the other rows are as before');
$major->data_ok('after the upgrade');
is( sql('shop',
		q{SELECT two_phase, to_jsonb(s) -> 'failover' = 'true' IS TRUE FROM pg_replication_slots AS s
		WHERE slot_name = 't1_idle'}),
	$from < 17 ? 't|f' : 't|t',
	'a slot has kept its options');
is($cluster->node($_)->safe_psql('shop', $position) || 'none',
	$subscribed, "node $_ has the position of the subscription")
  foreach $publisher ? $cluster->ids : ();
$major->run_ok(
	0, [],
	qr/\A0: this node has PostgreSQL $to already/,
	'another run does nothing');
$major->run_ok(
	0, ['--undo'],
	qr/\A1: .*cannot undo/,
	'... and there is no way back');

my $segment = sql('postgres', 'SELECT pg_walfile_name(pg_switch_wal())');
$cluster->wait_for(sub { -e "$folder/archive/$segment" },
	'the archive to go on');

#
# A failover with a rewind
#

$ENV{PATH} = "$PgLeader::Major::bindir:$ENV{PATH}";
my $former = $primary;
my $offset = $cluster->log_size($former);
$primary = $cluster->let_diverge($former);
$cluster->rejoin($former);
$cluster->wait_for_log($former, qr/ its data .*took \d+ s/, $offset);
$cluster->log_ok(
	$former,
	qr/Rewinding its data took/,
	'the former primary is rewound', $offset);
sql('shop',
	'INSERT INTO scratch VALUES (1); INSERT INTO item (body) VALUES (\'after\')'
);

if ($publisher)
{
	publish(3);
	is(sql('shop', 'SELECT array_agg(id ORDER BY id) FROM feed'),
		'{1,2,3}', 'the subscription goes on, and repeats no row');
	is($cluster->value($_, 'SHOW max_active_replication_origins'),
		20, "node $_ has kept the limit on subscriptions")
	  foreach $from == 17 ? $cluster->ids : ();
}
$major->data_ok('after a failover');

$consumer->finish;
my %sent = map { $_ => 1 } (
	slurp_file("$folder/changes")
	  . sql(
		'postgres',
		q{SELECT data FROM pg_logical_slot_get_changes('busy', NULL, NULL)})
) =~ /written: INSERT: id\[bigint\]:(\d+)/g;
is( scalar(
		grep { !$sent{$_} } split /\n/,
		sql('postgres', 'SELECT id FROM written WHERE id > 0')),
	0,
	'the consumer of a slot gets each row of both versions');
like(
	sql('shop',
		q{SELECT data FROM pg_logical_slot_get_changes('t1_idle', NULL, NULL) WHERE data ~ 'item'}
	),
	qr/\A[^\n]*'after'\z/,
	'an idle slot has exactly the changes since the upgrade');
$major->settle;

done_testing();
