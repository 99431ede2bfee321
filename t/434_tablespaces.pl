# Tablespaces whose directory a host lacks, in replay, clones and rewinds.
#
# If this broke, a tablespace whose directory a host lacks would stop that node, in
# replay, in a rewind or in a clone.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new;
my ($first, $second, $third) = $database->ids;
$database->start_database;

# The same path is another directory for each server, as on separate hosts.
my $volume = '/proc/self/cwd/volume';
my %volume_of;
foreach my $id ($database->ids)
{
	$volume_of{$id} = PostgreSQL::Test::Utils::tempdir();
	symlink $volume_of{$id}, $database->node($id)->data_dir . '/volume'
	  or die "could not create a link: $!";
}

sub provide
{
	my ($name, @hosts) = @_;

	mkdir "$volume_of{$_}/$name"
	  or die "could not create $name: $!"
	  foreach @hosts;
	return;
}

sub create
{
	my ($primary, $name) = @_;

	$database->node($primary)->safe_psql('postgres',
			"CREATE TABLESPACE $name LOCATION '$volume/$name';"
		  . "CREATE TABLE $name TABLESPACE $name AS SELECT 1 AS id");
	return;
}

# Waits until the node has the table, and returns where that is.
sub place
{
	my ($id, $name) = @_;

	$database->wait_for_sql($id, "SELECT count(*) = 1 FROM $name");
	my $path = $database->node($id)->safe_psql('postgres',
		"SELECT pg_tablespace_location(oid) FROM pg_tablespace WHERE spcname = '$name'"
	);
	return 'location' if $path eq "$volume/$name";
	return
	  index($path, $database->node($id)->data_dir . '/pg_leader.tablespaces/')
	  == 0
	  ? 'stand-in'
	  : $path;
}

#
# Replay, at once and after a downtime
#
provide('missing', $first, $third);
provide($_, $database->ids) foreach qw(protected taken);
chmod 0500, "$volume_of{$second}/protected";
create($first, 'missing');
my ($version) = map { m{([^/]+)$} } glob "$volume_of{$first}/missing/PG_*";
mkdir "$volume_of{$second}/taken/$version";
append_to_file("$volume_of{$third}/taken/lost+found", '');
create($first, $_) foreach qw(protected taken);

foreach my $name (qw(missing protected taken))
{
	is(place($second, $name), 'stand-in', "a directory that is $name");
	is(place($third,  $name), 'location', '... but not on the other host');
}
is(join('', glob "$volume_of{$second}/taken/$version/*"),
	'', 'the directory of another server is left alone');
$database->wait_for_sql($second,
	"SELECT note ~ 'keeps tablespace \\d+ and 2 more in its data directory' FROM pg_leader_status"
);

$database->stop('fast', $third);
provide('late', $first);
create($first, 'late');
$database->start($third);
is(place($third, 'late'), 'stand-in', 'a standby that was down');

# As the manual says.  After the crash, recovery meets the creation again.
place($second, 'late');
$database->power_off($third);
provide('late', $third);
my $oid =
  $database->node($first)
  ->safe_psql('postgres',
	"SELECT oid FROM pg_tablespace WHERE spcname = 'late'");
system_or_bail(
	'sh',
	'-c',
	'cd "$0" && mv pg_leader.tablespaces/$1/PG_* "$2" && ln -sfn "$2" pg_tblspc/$1',
	$database->node($third)->data_dir,
	$oid,
	"$volume_of{$third}/late");
$database->start($third);
is(place($third, 'late'), "$volume_of{$third}/late", 'it can be moved');
$database->wait_for_sql($third, "SELECT note IS NULL FROM pg_leader_status");

#
# A clone takes the locations that there are by now
#
provide('missing', $second);
my ($status, undef, $errors) =
  ctl('reinit', '-D', $database->node($second)->data_dir);
is($status, 0, 'a node with stand-ins is cloned') or diag $errors;
is( join(' ', map { place($second, $_) } qw(missing protected taken late)),
	'location stand-in stand-in stand-in',
	'... to the location where it can');

#
# A rewind, in which the source has a tablespace that is new to the node
#
$database->wait_for_sql($first,
	'SELECT count(rank) = 2 FROM pg_leader_peers');
$database->stop('fast', $second, $third);
$database->node($first)->safe_psql('postgres', 'CHECKPOINT');
$database->power_off($first);
$database->start($second, $third);
my $primary = $database->wait_for_primary;
provide('newer', $primary);
create($primary, 'newer');
$database->start_without_waiting($first);
is(place($first, 'newer'), 'stand-in', 'a former primary');
like_now(
	$database->log_of($first),
	qr/pg_rewind: Done(?!.*base backup of)/s,
	'... is rewound');
is(place($first, 'late'), 'location', '... and keeps its other tablespaces');

$database->wait_for_note($first,
	qr/keeps tablespace \d+ in its data directory/);
$database->node($primary)
  ->safe_psql('postgres', 'DROP TABLE newer; DROP TABLESPACE newer');
$database->wait_for_sql($first,
	"SELECT count(*) = 0 FROM pg_tablespace WHERE spcname = 'newer'");
$database->wait_for_sql($first,
	"SELECT coalesce(note, '') !~ 'tablespace' FROM pg_leader_status");
is( join('',
		glob $database->node($first)->data_dir
		  . '/pg_leader.tablespaces/*/*'),
	'',
	'DROP TABLESPACE empties the stand-in, and ends the note');

done_testing();
