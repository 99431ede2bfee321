# A point-in-time recovery beside a running cluster, with mistakes, interruptions and hosts that return.
#
# If this broke, "pg_leaderctl recover" on a restored backup could harm a cluster that still
# runs or its archive, or leave a DBA with a recovery that cannot be finished.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Hosts;
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

my $site    = PgLeader::Runbook->new('plain', hosts => 4);
my $archive = '/mnt/archive';
my $force   = 'pg_leaderctl recover --yes';
my $join =
  'ssh db0 cat $PGDATA.pg_leader/cluster.join | pg_leaderctl setup --secret-file=- --address=$(hostname)';

sub attempt
{
	my ($id,     $commands) = @_;
	my ($status, $output)   = $site->finish($site->start($id, $commands));

	note $output;
	return ($status >> 8) . " $output";
}

sub restore
{
	my ($id, @settings) = @_;

	$site->run([$id], <<"END");
rm -rf "\$PGDATA"
cp -a $archive/base "\$PGDATA"
touch "\$PGDATA/recovery.signal"
END
	append_to_file($site->path($id, '$PGDATA/postgresql.auto.conf'), "$_\n")
	  foreach @settings;
	return;
}

sub timelines_in_archive
{
	return join ' ', map { m{/(\w+)\.history} } glob "$archive/*.history";
}

$site->create_archive;
$site->create_database(3);
$site->follow('variants.md', 'Create a cluster host by host');
$site->settle;
$site->follow('variants.md', 'Archiving');

# The backup is of a standby, which is not the host that will be restored.
my $source = $site->settle == 1 ? 2 : 1;
$site->run([$source], <<"END");
echo "pg_leader.tags = 'zone=b'" >> "\$CONF/pg_leader.conf"
pg_basebackup --no-sync --checkpoint=fast -D $archive/base
END
$site->run([0], 'pg_leaderctl config set work_mem=5MB');
$site->value($site->primary, $_)
  foreach 'CREATE TABLE orders AS SELECT 42',
  q{CREATE SUBSCRIPTION feed CONNECTION 'host=/nonexistent' PUBLICATION feed WITH (connect = false)},
  'ALTER SUBSCRIPTION feed ENABLE',
  'CREATE UNLOGGED TABLE cache ()', q{SELECT pg_create_restore_point('good')},
  'DROP TABLE orders';
$site->archive_rows;
my $timelines = timelines_in_archive();
my $target    = q{recovery_target_name = 'good'};

# --- A spare host, while the cluster runs

restore(3, $target, 'recovery_target_action = shutdown');
like(
	attempt(3, $force),
	qr/^0 .*is still running.*is the primary.*pg_leaderctl publish/s,
	'a spare host makes a separate cluster');
is_now(
	$site->value(
		3, 'SELECT *, (SELECT term > 100 FROM pg_leader_status) FROM orders'),
	'42|t',
	'... at the target, and far from the timelines of the original');
isnt(
	slurp_file($site->path(3, '$PGDATA.pg_leader/secret')),
	slurp_file($site->path(0, '$PGDATA.pg_leader/secret')),
	'... with another secret');
like(
	attempt(3, 'pg_leaderctl publish --yes'),
	qr/^1 .*of the former cluster is still running/s,
	'... which cannot be published');

# The host is now the only member of a cluster.
$site->run([3], 'server stop');
restore(
	3,
	'recovery_target = immediate',
	"archive_cleanup_command = 'pg_archivecleanup $archive %r'");
$site->run([3], 'rm "$PGDATA/pg_logical/pg_leader_servers"');
like(
	attempt(3, $force),
	qr/^0 .*is the primary/s,
	'another target can be tried');
is($site->value(3, q{SELECT to_regclass('orders') IS NULL}),
	't', '... and is reached');
$site->run([3], 'server stop');
$site->check_rows('the original cluster');
is(timelines_in_archive(), $timelines, '... has its archive to itself');

# The backup does not know of this node.
$site->run([3], "$join --role=witness --replace-data");

# No recovery below may ask for this silent host, which is no longer a member.
my $removed = $site->value($site->primary,
	q{SELECT pg_leader_add_node('10.9.0.99:5433', 'replica')});
my $is_member =
  "SELECT EXISTS (SELECT FROM pg_leader_nodes WHERE node_id = $removed)";
$site->wait_for_value(0, $is_member, 't');
$site->run([0], "pg_leaderctl remove $removed");
$site->wait_for_value(0, $is_member, 'f');

# --- A member, with the commands in the wrong order

$site->run([0], 'server stop');
restore(0, q{recovery_target_name = 'mistyped'});
like(
	attempt(0, $force),
	qr/^1 .*of the former cluster is still running.*take the place/s,
	'a member is not recovered while other nodes run');
like(
	attempt(0, $_),
	qr/^1 .*restored for an archive recovery.*recover/s,
	"another command names the right one: $_")
  foreach 'pg_leaderctl setup',
  'pg_leaderctl setup --secret-file=$PGDATA.pg_leader/cluster.join';

$site->run([ 1, 2 ], 'server stop');
like(
	attempt(0, $force),
	qr/^1 .*db3:5432 of the former cluster is still running/s,
	'a witness has to be stopped too');
$site->run([3], 'server stop');
$site->run([2], 'ip address del 10.9.0.12/24 dev eth0');
like(
	attempt(0, 'PGCONNECT_TIMEOUT=2 pg_leaderctl recover'),
	qr/^3 .*could not verify.*no answer from db2:5432\..*add --yes/s,
	'a silent host is named before the confirmation');
$site->run([2], 'ip address add 10.9.0.12/24 dev eth0');

# --- A target that is not reached, and interruptions

$timelines = timelines_in_archive();
like(
	attempt(0, $force),
	qr/^1 .*before configured recovery target.*restore the backup again/s,
	'a target that is not reached is an error');
is(timelines_in_archive(), $timelines, '... which leaves the archive alone');

# The recovery waits at its first segment.
restore(0, $target,
		"restore_command = 'case %p in */RECOVERYXLOG) touch $archive/waits; "
	  . "until [ -e $archive/go ]; do sleep 0.1; done; esac; cp $archive/%f %p'"
);
foreach my $sign ("$archive/waits", $site->path(0, '$PGDATA/standby.signal'))
{
	my $job = $site->start(0, "exec $force");

	$site->wait_for(sub { -e $sign }, $sign);
	$job->{run}->signal('TERM');
	like(($site->finish($job))[1], qr/again/, 'the command is interrupted');
	like(
		attempt(0, 'pg_leaderctl list'),
		qr/Remedy: The recovery of this host's data is unfinished/,
		'... as "list" says') unless -e "$archive/go";
	append_to_file("$archive/go", '');
}
like(
	attempt(0, $force),
	qr/^0 (?!.*warning).*node 0 .*is the primary/s,
	'it finishes when it is repeated');
is( $site->value(
		0, q{SELECT *, current_setting('pg_leader.tags'),
		current_setting('work_mem'), current_setting('restore_command') FROM orders}
	),
	"42||5MB|cp $archive/%f %p",
	'... with the data and the shared settings of the target');
like(
	attempt(0, $force),
	qr/^0 .*is the primary/s,
	'once more, it changes nothing');
is(timelines_in_archive(), $timelines,
	'... and the archive is still as it was');
$site->run([0], 'pg_leaderctl publish');
$site->wait_for(sub { timelines_in_archive() ne $timelines },
	'the new timeline to be archived');

# --- The other hosts start with the former data, and are a majority

$site->run([ 1 .. 3 ], 'server start');
$site->wait_for_value($_,
	q{SELECT note ~ 'given up' AND NOT takes_writes FROM pg_leader_status},
	't')
  foreach 1, 2;
pass('the former cluster learns that it was given up');

# Only unarchived WAL of the new cluster's history keeps a host from joining.
my $held    = $site->path(1, '$PGDATA/pg_wal/pgsql_tmp.unarchived');
my ($early) = map { m{(\w{24})$} } glob "$archive/*";
my $late    = substr($early, 0, 8) . '0000000100000000';
$site->run([1], 'server stop');
mkdir $held;
append_to_file("$held/$_", '') foreach $early, $late;
like(
	attempt(1, "$join --replace-data"),
	qr/^1 .*holds WAL segments/s,
	'WAL from before the target is not abandoned');
unlink "$held/$early" or die "could not remove \"$held/$early\": $!";
unlike($site->run([ 1 .. 3 ], "$join --replace-data"),
	qr/warning/, 'the hosts join, whether their servers run or not');
$site->wait_for_value($_, 'TABLE orders', '42') foreach 1, 2;
is_now($site->value(3, 'SELECT node_role FROM pg_leader_status'),
	'witness', '... and a witness remains one');

done_testing();
