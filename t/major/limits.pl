# What a major upgrade has to carry or refuse besides tables, and a node that goes back alone and follows late.
#
# If this broke, the new version would not start with many subscriptions, the position of a replication origin or a
# warning of pg_upgrade would be lost silently, or a standby that has all data would be cloned.

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Major;
use PostgreSQL::Test::Utils;
use Test::More;

my ($from, $to) = ($PgLeader::Major::from, $PgLeader::Major::to);
my $is_17_to_18 = $from == 17 && $to == 18;

my $cluster = PgLeader::Cluster->new(conf => 'max_replication_slots = 12');
my $primary = $cluster->start_database;
my ($standby, $late) = $cluster->others($primary);

sub sql { return $cluster->node($primary)->safe_psql('postgres', $_[0]) }

sql('CREATE EXTENSION amcheck');
my $major = PgLeader::Major->new($cluster);

#
# Refusals
#

SKIP:
{
	sql('CREATE TABLE item AS SELECT 1 AS id');
	skip 'the new version knows all options of columns', 3
	  if PgLeader::Major::adapt_catalog() eq 'SELECT'
	  || !sql(
		q{SELECT count(*) FROM pg_attribute WHERE attoptions::text ~ 'pg_attver'}
	  );
	my $starts = $cluster->starts($primary);

	$major->run_ok(
		$primary,
		['--dry-run'],
		qr/\A1: .*pg_upgrade has failed.*"pg_attver".*Use the latest minor release/s,
		'a minor release of the new version that is too old is found');
	is_now($cluster->starts($primary), $starts, '... without a restart');
	is($major->leftovers($primary), '', '... and no file is left');
}
$major->adapt;

sql(q{SELECT pg_replication_origin_create('other_tool')});
$major->run_ok(
	$primary, ['--dry-run'],
	qr/\A1: .*replication origin "other_tool" would be lost/s,
	'an origin without a subscription is refused');
sql(q{SELECT pg_replication_origin_drop('other_tool')});

sql(q{CREATE ROLE app; ALTER ROLE app SET session_preload_libraries = auto_explain, 'Absent'}
);
$major->run_ok(
	$primary, ['--dry-run'],
	qr/\A1: .*cannot load library "Absent"/s,
	'so is a missing library that only a role preloads');
sql('ALTER ROLE app SET session_preload_libraries = auto_explain');

my $among_tables = $cluster->node($standby)->data_dir . '/base/1/dump.sql';
append_to_file($among_tables, 'foreign');
$major->run_ok(
	$standby, [],
	qr/\A1: .*dump\.sql" is not part of the database/s,
	'so is a foreign file within the database');
unlink $among_tables;

my @beside_wal =
  map { $cluster->node($_)->data_dir . '/pg_wal/dump.sql' } $cluster->ids;
append_to_file($_, 'foreign') foreach @beside_wal;

if ($is_17_to_18)
{
	sql(join '',
		map {
			"CREATE SUBSCRIPTION s$_ CONNECTION '' PUBLICATION p WITH (connect = false);"
		} 1 .. 11);
	sql(q{SELECT pg_replication_origin_advance(roname, '1/1') FROM pg_replication_origin;
		CREATE DATABASE words ENCODING 'UTF8' LOCALE 'C' TEMPLATE template0});
	$cluster->node($primary)->safe_psql('words',
		'CREATE EXTENSION amcheck; CREATE TABLE word (t text); CREATE INDEX normalized ON word (normalize(t))'
	);
	$major->adapt;
}

#
# A standby goes back alone, stops, and follows when the others are done
#

$major->begin($late, { kill => 'rename PG_VERSION' });
$major->begin($_) foreach $primary, $standby;
is($major->end($late), 'killed', 'a standby is interrupted in its switch');
$major->upgraded_ok($primary, $standby);

# Its new server would have recorded the other database as soon as it had heard a majority.
my $note = $cluster->node_directory($late) . '/state/database';
my $text = slurp_file($note);
$text =~ s/\d+$/1/ or die "unexpected contents of $note";
unlink $note;
append_to_file($note, $text);

$major->run_ok($late, ['--undo'], qr/\A0: .*this node has PostgreSQL $from/s,
	'it goes back');
$cluster->stop('fast', $late);
sql('INSERT INTO item VALUES (2); SELECT pg_switch_wal(); CHECKPOINT')
  for 1 .. 2;
$major->upgrade_ok($late);
like(
	$major->said($late),
	qr/fetching the result of pg_upgrade/,
	'... by the result of pg_upgrade, as it has stopped at the last checkpoint'
);
is_now($cluster->count_in_log($late, qr/takes a base backup/),
	0, '... and needs no clone afterwards');
$major->data_ok('after the upgrade');
is(slurp_file($_), 'foreign', 'a file beside the WAL stays')
  foreach @beside_wal;

SKIP:
{
	skip 'only from 17 to 18', 4 if !$is_17_to_18;
	is( $cluster->node($_)->safe_psql(
			'postgres',
			q{SELECT current_setting('max_active_replication_origins'), count(*)
			FROM pg_replication_origin_status WHERE remote_lsn = '1/1'}),
		'12|11',
		"node $_ has the former limit, and the position of each subscription"
	) foreach $cluster->ids;
	like(
		$major->said($primary),
		qr/warning: pg_upgrade says: .*Unicode.*normalized/s,
		'a warning of pg_upgrade is shown, with its list');
}

done_testing();
