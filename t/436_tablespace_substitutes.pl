# The substitute directories of tablespaces, in "setup" and in data that is set aside.
#
# If this broke, a node that joins, or one that replays WAL before its rewind, would put a
# tablespace into the directory of another server; or a base backup would rule out rewinds.

use strict;
use warnings;

use File::Path qw(make_path);
use FindBin;
use IPC::Run;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(nodes => 1);
my $first    = $database->start_database;

# On one host, the location is in use for all but the primary.
sub create
{
	my ($primary, $name, $location) = @_;

	$location //= PostgreSQL::Test::Utils::tempdir_short();
	$database->node($primary)->safe_psql('postgres',
			"CREATE TABLESPACE $name LOCATION '$location';"
		  . "CREATE TABLE $name TABLESPACE $name AS SELECT 1 AS id");
	return $database->node($primary)
	  ->safe_psql('postgres',
		"SELECT oid FROM pg_tablespace WHERE spcname = '$name'");
}

# A real one's path would be too long for pg_basebackup here.
my $early = 1;
my $stand_in =
  PostgreSQL::Test::Utils::tempdir_short() . "/pg_leader.tablespaces/$early";
make_path($stand_in);
my $early_oid = create($first, 'early', $stand_in);

# What an interrupted join leaves.
my $new = 1;
$database->make_server($new, role => 'replica');
$database->empty_data($new);
my $data = $database->node($new)->data_dir;
make_path("$data/pg_leader.copy",
	"$data/pg_leader.tablespaces/$early/PG_half");
append_to_file(
	"$data/pg_leader.copy/tablespaces",
	"$data/pg_leader.tablespaces/$early\n");

my ($status, undef, $errors) =
  $database->try_set_up($new, 'setup',
	'--secret-file=' . $database->join_file($first),
	'--role=replica');
die "setup failed: $errors" if $status != 0;
$database->wait_for_sql($new, 'SELECT count(*) = 1 FROM early');
is( readlink "$data/pg_tblspc/$early_oid",
	"$data/pg_leader.tablespaces/$early",
	'a node that joins a primary with a stand-in gets its own');

# As a rejoin does, with one creation that is replayed again and one that is new.
my %oid = map { $_ => create($first, $_) } qw(replayed received);
$database->wait_for_sql($new, 'SELECT count(*) = 1 FROM received');
$database->power_off($new);

my $former = "$data/pg_leader.former";
system_or_bail('cp', '-a', $data, "$data.copy");
rename "$data.copy", $former or die "could not set the data aside: $!";
unlink map { "$former/$_" } qw(standby.signal postmaster.pid),
  "pg_tblspc/$oid{received}";
ok( run_log(
		[
			qw(postgres --single -D),
			$former, '-c', "config_file=$data/postgresql.conf",
			'-c',    "data_directory=$former", 'template1'
		],
		'<',
		\''),
	'data that is set aside is recovered');
is( readlink "$former/pg_tblspc/$oid{$_}",
	"$data/pg_leader.tablespaces/$oid{$_}",
	"... and keeps the $_ tablespace in the node's stand-in"
) foreach sort keys %oid;

# The primary's standby.signal is a link for as long as this runs.
my $backup = IPC::Run::start(
	[
		qw(pg_basebackup --checkpoint=fast --max-rate=32k -Ft -X none -D),
		PostgreSQL::Test::Utils::tempdir(),
		'-d',
		$database->node($first)->connstr
	]);
$database->wait_for_sql($first,
	q{SELECT size = 0 FROM pg_stat_file('standby.signal')});
is_now(
	$database->node($first)->safe_psql(
		'postgres',
		q{SELECT finding FROM pg_leader_check() WHERE check_name = 'rewind' AND peer IS NULL}
	),
	'',
	'a base backup keeps no node from being rewound');
$backup->kill_kill;

done_testing();
