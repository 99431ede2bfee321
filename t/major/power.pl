# A node with a table of several segments loses its power during a major upgrade, and after it.
#
# If this broke, an upgrade would lose all but the first gigabyte of each table, or a power failure would leave
# files that are empty or missing; or a plain pg_upgrade would fail on a database that "setup" has made.

use strict;
use warnings;

use File::Path qw(remove_tree);
use PgLeader::Cluster;
use PgLeader::DiskKeeper;
use PgLeader::Major;
use PostgreSQL::Test::Utils;
use Test::More;

my ($from, $to) = ($PgLeader::Major::from, $PgLeader::Major::to);
my $bindir = $PgLeader::Major::bindir;

my $cluster = PgLeader::Cluster->new(
	nodes  => 1,
	initdb => 1,
	conf   => "fsync = on\nautovacuum = off");
my $node = $cluster->node(0);

# The data, the WAL and a tablespace each have a disk, since one sync saves all names of a file system.
my @disks = qw(data0 wal0 space0);
my ($data, $wal, $space) =
  map { PgLeader::DiskKeeper::folder() . "/$_/files" } @disks;
PgLeader::DiskKeeper::demand("make $_ ext4") foreach @disks;

sub move_to
{
	my ($path, $place) = @_;

	system_or_bail('mv', $path, $place);
	symlink $place, $path or die "could not create \"$path\": $!";
	return;
}

sub cut_power
{
	$cluster->stop('immediate', $cluster->running);
	PgLeader::DiskKeeper::demand("cut $_") foreach @disks;
	return;
}

move_to($node->basedir, $data);
$cluster->start_database;
$cluster->ask(0, $_)
  foreach 'CREATE EXTENSION amcheck',
  'CREATE TABLE large (id int, filler char(500))';
my $major = PgLeader::Major->new($cluster);
my $file  = $cluster->value(0, q{SELECT pg_relation_filepath('large')});
$cluster->stop('fast', 0);

#
# A plain pg_upgrade, of a copy
#

{
	my $folder =
	  File::Spec->rel2abs(PostgreSQL::Test::Utils::tempdir_short());
	my ($old) = grep { -x "$_/postgres" } split /:/, $ENV{PATH};
	local $ENV{PGHOST} = $folder;

	system_or_bail('cp', '-a', $node->data_dir,             "$folder/old");
	system_or_bail('cp', '-a', $cluster->node_directory(0), "$folder/node");
	system_or_bail("$bindir/initdb", '--no-sync', '--data-checksums',
		"$folder/new");
	command_ok(
		[
			'env',       '-C',
			$folder,     "$bindir/pg_upgrade",
			'--no-sync', '--link',
			'-b',        $old,
			'-d',        'old',
			'-D',        'new',
			'-p',        $node->port,
			'-P',        $node->port,
			'-o',        "-c pg_leader.state_directory=$folder/node/state"
		],
		'a plain pg_upgrade accepts the database that "setup" has made');
	remove_tree($folder);
}

#
# The data
#

# Pages of zeros are valid and empty, so the first segment needs no room.
$file = $node->data_dir . "/$file";
truncate $file, 1024**3 or die "could not extend \"$file\": $!";
move_to($node->data_dir . '/pg_wal', $wal);
mkdir $space or die "could not create \"$space\": $!";
$cluster->start(0);
$cluster->ask_primary($_)
  foreach q{INSERT INTO large SELECT generate_series(1, 100), ''},
  "CREATE TABLESPACE space LOCATION '$space'",
  'CREATE TABLE small TABLESPACE space AS SELECT generate_series(1, 100) AS id';
$major->adapt;
ok(-s "$file.1", 'the table has a second segment');
system_or_bail('sync', '-f', $data, $wal, $space);

sub rows_ok
{
	my ($version, $name) = @_;
	my $sql = q{SELECT concat_ws(' ', (SELECT sum(id) FROM small),
		(SELECT sum(id) FROM large WHERE ctid >= '(131071,0)'))};

	$cluster->wait_for_primary;
	return is($major->version(0) . ' ' . $cluster->value(0, $sql),
		"$version 5050 5050", $name);
}

sub cut_at
{
	my ($step) = @_;

	$major->run_ok(0, [ { kill => $step } ],
		qr/\Akilled: /, "the power fails at \"$step\"");
	cut_power();
	return;
}

#
# The upgrade
#

# This takes a further upgrade, so it is left out with a stride.
if (($ENV{STEP_STRIDE} || 1) == 1)
{
	cut_at('rename PG_VERSION');
	$major->run_ok(0, ['--undo'], qr/\A0: /, '... and the node goes back');
	cut_power();
	$cluster->start(0);
	rows_ok($from,
		'the old version has all rows after another power failure');
}

cut_at($_) foreach 'rename base', 'rename PG_VERSION';
$major->upgrade_ok(0);
rows_ok($to, 'the new version has all rows');

cut_power();
$ENV{PATH} = "$bindir:$ENV{PATH}";
$cluster->start(0);
rows_ok($to, '... also after another power failure');
command_ok(
	[
		"$bindir/pg_amcheck", '--exclude-table=large', '-h', $node->host,
		'-p', $node->port, 'postgres'
	],
	'... and its catalogs are sound');
is($major->leftovers(0), '', '... and no old files have returned');

done_testing();
