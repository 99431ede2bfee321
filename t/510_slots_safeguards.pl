# Copies of replication slots that would not work after a failover: plugins, namesakes and missing copies.
#
# If this broke, a node would pass for a successor though a slot would not work there, or
# would give up a sound copy.

use strict;
use warnings;

use File::Copy;
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	roles    => [qw(voter voter witness)],
	settings => { failover_slots => 'on' },
	conf     => "wal_level = logical\nautovacuum = off\n");
my ($primary, $standby, $witness) = $database->ids;
$database->start_database;

sub sql
{
	my ($id, $sql) = @_;
	return $database->node($id)->safe_psql('postgres', $sql);
}

sub comes_true
{
	my ($query, $about) = @_;

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return ok($database->node($standby)->poll_query_until('postgres', $query),
		$about);
}

sub note_is
{
	my ($pattern, $about) = @_;

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return comes_true(
		"SELECT coalesce(note, '') ~ '$pattern' FROM pg_leader_status",
		$about);
}

sub has_slot
{
	my ($name) = @_;
	return
	  "SELECT count(*) = 1 FROM pg_replication_slots WHERE slot_name = '$name'";
}

sub is_lost
{
	my ($name) = @_;
	return sql($standby,
		"SELECT wal_status = 'lost' FROM pg_replication_slots WHERE slot_name = '$name'"
	);
}

sub configure
{
	my ($id, $change) = @_;

	sql($id, "ALTER SYSTEM $change; SELECT pg_reload_conf()");
	return;
}

sql($primary,
	q{SELECT pg_create_logical_replication_slot('changes', 'test_decoding')});
$database->wait_for_sql($standby, has_slot('changes'));

# A plugin that only the primary has

my $folder = PostgreSQL::Test::Utils::tempdir();
my $libdir =
  sql($primary, q{SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'});
copy("$libdir/test_decoding.so", "$folder/rare.so")
  or die "could not copy the plugin: $!";
my $path        = "SET dynamic_library_path = '\$libdir:$folder'";
my $allow       = 'SET output_plugin_libraries = test_decoding, rare';
my $has_setting = sql($primary,
	q{SELECT 1 FROM pg_settings WHERE name = 'output_plugin_libraries'});
my @settings = ($path, $has_setting ? $allow : ());

configure($primary, $_) foreach @settings;
sql($primary, join '; ', @settings,
	q{SELECT pg_create_logical_replication_slot('rare', 'rare')});
note_is('"rare" would not survive .*: its plugin "rare" is not installed',
	'a missing plugin shows');
configure($standby, $path);

SKIP:
{
	skip 'this release has no output_plugin_libraries', 4 unless $has_setting;
	my $barred = 'its plugin "rare" is not in output_plugin_libraries';

	note_is($barred, 'so does one that is not allowed');
	configure($primary, 'RESET output_plugin_libraries');
	note_is('^$', '... unless the primary leaves that to a role, too');
	configure($primary, $allow);
	note_is($barred, '... but only so long');
	configure($standby, $allow);
	note_is('^$', '... and a reload mends it');
}
sql($primary, q{SELECT pg_drop_replication_slot('rare')});

# A database is dropped, and no list follows: the primary cannot read a mark.

my $taken = 'a slot of that name was created on this server';
sql($_, q{SELECT pg_create_physical_replication_slot('both')})
  foreach $standby, $primary;
sql($primary, 'CREATE DATABASE brief');
$database->node($primary)
  ->safe_psql('brief',
	q{SELECT pg_create_logical_replication_slot('brief', 'test_decoding')});
$database->wait_for_sql($standby, has_slot('brief'));

my $mark =
  $database->node($primary)->data_dir . '/pg_replslot/changes/pg_leader';
chmod 0, $mark or die "could not change $mark: $!";
sql($primary, 'DROP DATABASE brief');
$database->wait_for_sql($standby,
	q{SELECT count(*) = 0 FROM pg_database WHERE datname = 'brief'});
foreach my $time (qw(once twice))
{
	$database->wait_for_sql($standby,
		q{SELECT pg_drop_replication_slot('changes') IS NOT NULL});
	comes_true(has_slot('changes'),
		"after DROP DATABASE, a copy comes back $time");
}
is(sql($standby, has_slot('brief')), 'f', '... but not one of that database');
like_now(sql($standby, 'SELECT note FROM pg_leader_status'),
	qr/$taken/, '... and a lack still shows');
chmod 0600, $mark or die "could not change $mark: $!";
sql($primary, q{SELECT pg_drop_replication_slot('both')});
sql($standby, q{SELECT pg_drop_replication_slot('both')});

# A node without a membership, as one that joins.  At another port, it is told of none.
# It creates pg_leader_catalog when it has looked at its copies.

my $empty = PostgreSQL::Test::Utils::tempdir();
$database->stop('fast', $standby);
$database->try_start(
	$standby,
	"-c pg_leader.state_directory=$empty",
	'-c pg_leader.port=' . PgLeader::Cluster::free_udp_port()
) or die 'the standby does not start';
$database->wait_for_sql($standby, has_slot('pg_leader_catalog'));
is_now(sql($standby, 'SELECT count(*) FROM pg_leader_nodes'),
	0, 'a node has no membership');
is(is_lost('changes'), 'f', '... and keeps its copies');
$database->stop('fast', $standby);

# The standby gets a logical slot of its own under a listed name.  Only from PostgreSQL 16
# on could it be created there.

unlink $database->node($standby)->data_dir . '/pg_replslot/changes/pg_leader'
  or die "could not remove the mark: $!";
$database->start($standby);
note_is($taken, 'a namesake shows');
sql($primary, q{SELECT pg_create_physical_replication_slot('missing')});
$database->wait_for_sql($standby, has_slot('missing'));

# Recovery that begins at a shutdown checkpoint meets no list.

$database->stop('fast', $witness, $primary);
sql($standby, 'CHECKPOINT');
$database->stop('fast', $standby);
$database->start($standby);
note_is($taken, '... also after a clean stop of the cluster');
sql($standby, q{SELECT pg_drop_replication_slot('missing')});
note_is('"missing" would not survive .*: there is no copy until',
	'... as does a missing copy');
$database->start($witness);
$database->wait_for_sql($standby,
	'SELECT takes_writes FROM pg_leader_status');
is(is_lost('changes'), 't', '... and the promotion invalidates the namesake');

done_testing();
