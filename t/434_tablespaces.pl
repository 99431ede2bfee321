# If this broke, a tablespace whose directory a host lacks would stop that node, in
# replay, in a rewind or in a clone.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Ctl;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my @nodes = set_up_cluster([qw(voter voter voter)]);
my ($first, $second, $third) = @nodes;

# The same path is another directory for each server, as on separate hosts.
my $volume = '/proc/self/cwd/volume';
my %volume_of;
foreach my $node (@nodes)
{
	$volume_of{$node} = PostgreSQL::Test::Utils::tempdir();
	symlink $volume_of{$node}, $node->data_dir . '/volume'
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

	$primary->safe_psql('postgres',
			"CREATE TABLESPACE $name LOCATION '$volume/$name';"
		  . "CREATE TABLE $name TABLESPACE $name AS SELECT 1 AS id");
	return;
}

# Waits until the node has the table, and returns where that is.
sub place
{
	my ($node, $name) = @_;

	wait_until($node, "SELECT count(*) = 1 FROM $name");
	my $path = $node->safe_psql('postgres',
		"SELECT pg_tablespace_location(oid) FROM pg_tablespace WHERE spcname = '$name'"
	);
	return 'location' if $path eq "$volume/$name";
	return
	  index($path, $node->data_dir . '/pg_leader.tablespaces/') == 0
	  ? 'stand-in'
	  : $path;
}

sub stop
{
	system_or_bail(qw(pg_ctl stop -s -m fast -D), $_->data_dir) foreach @_;
	return;
}

#
# Replay, at once and after a downtime
#
provide('missing', $first, $third);
provide($_, @nodes) foreach qw(protected taken);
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
wait_until($second,
	"SELECT note ~ 'keeps tablespace \\d+ and 2 more in its data directory' FROM pg_leader_status"
);

stop($third);
provide('late', $first);
create($first, 'late');
start_server($third);
is(place($third, 'late'), 'stand-in', 'a standby that was down');

# As the manual says.  After the crash, recovery meets the creation again.
place($second, 'late');
crash_server($third);
provide('late', $third);
my $oid = $first->safe_psql('postgres',
	"SELECT oid FROM pg_tablespace WHERE spcname = 'late'");
system_or_bail(
	'sh',
	'-c',
	'cd "$0" && mv pg_leader.tablespaces/$1/PG_* "$2" && ln -sfn "$2" pg_tblspc/$1',
	$third->data_dir,
	$oid,
	"$volume_of{$third}/late");
start_server($third);
is(place($third, 'late'), "$volume_of{$third}/late", 'it can be moved');
wait_until($third, "SELECT note IS NULL FROM pg_leader_status");

#
# A clone takes the locations that there are by now
#
provide('missing', $second);
my ($status, undef, $errors) = ctl('reinit', '-D', $second->data_dir);
is($status, 0, 'a node with stand-ins is cloned') or diag $errors;
is( join(' ', map { place($second, $_) } qw(missing protected taken late)),
	'location stand-in stand-in stand-in',
	'... to the location where it can');

#
# A rewind, in which the source has a tablespace that is new to the node
#
wait_until($first, 'SELECT count(rank) = 2 FROM pg_leader_peers');
stop($second, $third);
$first->safe_psql('postgres', 'CHECKPOINT');
crash_server($first);
start_server($_) foreach $second, $third;
my $primary = primary_among($second, $third);
provide('newer', $primary);
create($primary, 'newer');
start_server($first, '-W');
is(place($first, 'newer'), 'stand-in', 'a former primary');
like(
	server_log($first),
	qr/pg_rewind: Done(?!.*base backup of)/s,
	'... is rewound');
is(place($first, 'late'), 'location', '... and keeps its other tablespaces');

$primary->safe_psql('postgres', 'DROP TABLE newer; DROP TABLESPACE newer');
wait_until($first,
	"SELECT coalesce(note, '') !~ 'tablespace' FROM pg_leader_status");
is(join('', glob $first->data_dir . '/pg_leader.tablespaces/*/*'),
	'', 'DROP TABLESPACE empties the stand-in, and ends the note');

done_testing();
