# The manual's page on pgBackRest, from its configuration to a point-in-time recovery.
#
# If this broke, a DBA who follows that page would have no backups, or could not restore
# a node or the cluster from them.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Hosts;
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

my $page      = 'backup.md';
my $config    = '/etc/pgbackrest.conf';
my ($program) = grep { -x } map { "$_/pgbackrest" } split /:/, $ENV{PATH};
plan skip_all => 'pgbackrest is not installed from a package'
  unless defined $program && -e $config;

# Debian's tools start a server with an empty environment.
my $site = PgLeader::Runbook->new(
	-x '/usr/bin/pg_createcluster' && $program eq '/usr/bin/pgbackrest'
	? 'Debian'
	: 'plain',
	hosts => 4);
append_to_file("$site->{folder}/pgbackrest.conf", '');
system_or_bail('mount', '--bind', "$site->{folder}/pgbackrest.conf", $config);

sub backups
{
	return
	  scalar(() =
		  glob '/mnt/archive/pgbackrest/backup/main/2*/backup.manifest');
}

sub check_passes
{
	my ($about) = @_;
	my $reports = '';

	$site->wait_for(
		sub {
			my ($status, $output) =
			  $site->finish($site->start(0, 'pg_leaderctl check'));

			$reports .= "$output\n";
			return $status == 0;
		},
		"check to pass $about");

	# On a very busy machine, a file may really wait for a minute.
	unlike(
		$reports,
		qr/\[archive\](?!.*oldest of (?:[6-9]\d|\d{3}) s)|restore_command/,
		"check passes $about, and never blames the archive");
	return;
}

$site->create_archive;
$site->create_database(3);
$site->follow('variants.md', 'Create a cluster host by host');
$site->settle;

# The hosts share /tmp and /var/log.
$site->follow(
	$page,
	'Configure pgBackRest',
	replace => {
			'[global]' => "[global]\nlock-path=$site->{home}/lock\n"
		  . "log-level-file=off\ncompress-type=none"
	});
$site->follow($page, 'Turn on archiving', blocks => [0]);
$site->settle;
is($site->value($_, 'SHOW archive_timeout'),
	'1min', "db$_ would archive a commit that fills no segment")
  foreach 0 .. 2;
$site->follow($page, 'Turn on archiving', blocks => [1]);
$site->run([ 0 .. 2 ], 'mkdir ~/space');
$site->value($site->primary,
	"CREATE TABLESPACE space LOCATION '$site->{home}/space'");
$site->run([ 0 .. 2 ], "configure work_mem 7MB\nserver reload");
like(
	$site->follow($page, 'Take backups', replace => { '/etc/cron.d' => '~' }),
	qr/status: ok.*full backup/s,
	'a first backup');

$site->run([0], 'pg_leaderctl switchover');
$site->settle;
$site->run(
	[ 0 .. 2 ],
	q{sh -c "$(sed -n 's/.* 1-6 postgres //p' ~/pgbackrest)" || [ $NODE != ${PRIMARY#db} ]}
);
is(backups(), 2, 'the schedule takes one more, on the next primary');

$site->value($site->primary,
	'CREATE TABLE deleted TABLESPACE space AS SELECT 42');
my @archived = $site->wait_for_rows;
my $moment   = $site->value($site->primary, 'SELECT now()');
$site->value($site->primary, 'DROP TABLE deleted');
$site->follow($page, 'Turn on archiving', blocks => [1]);
foreach my $about ('a restored copy', 'a second one on that host')
{
	$site->follow(
		$page, 'Restore a copy',
		host    => 3,
		replace => { '2026-12-27 12:00:00+00' => $moment });
	is( $site->value(
			3, q{SELECT *, current_setting('work_mem') FROM deleted}),
		'42|7MB',
		"$about has what was deleted, and the settings");
	is(join(' ', $site->missing(3, @archived)),
		'', '... and all earlier rows');
}
is($site->value(3, 'SELECT archived_count FROM pg_stat_archiver'),
	0, '... and does not archive');
$site->replace_hosts(3);

my $standby = ($site->primary + 1) % 3;
my $record  = $site->path($standby, '$PGDATA.pg_leader/state/config.own');
$site->value($standby, "ALTER SYSTEM SET pg_leader.priority = 99");
$site->wait_for(sub { slurp_file($record) =~ /priority = '99'/ },
	'the node to record its priority');
$site->follow($page, 'Restore one node', host => $standby);
is($site->value($standby, 'SHOW pg_leader.priority'),
	99, 'a restored node has its own settings');
$site->check_rows('one node is restored');
like(
	slurp_file($site->path($standby, '$PGDATA/backup_label.old')),
	qr/LABEL: pgBackRest/,
	'... without a clone');
check_passes('after that');

# The target is on an earlier timeline than the end of the archive.
$site->value($site->settle, 'CREATE TABLE orders AS SELECT 42');
my @rows = $site->wait_for_rows;
my $time = $site->value($site->primary, 'SELECT now()');
$site->value($site->primary, 'DROP TABLE orders');
$site->run([0], 'pg_leaderctl switchover');
$site->settle;
my @recovery = (
	$page,
	'Point-in-time recovery',
	replace => { '2026-12-27 12:00:00+00' => $time });
my $output = $site->follow(@recovery, blocks => [ 0 .. 3 ]);
$site->primary;
$site->run([ 1, 2 ], 'mv ~/space ~/space.former; mkdir ~/space');
$output .= $site->follow(@recovery, blocks => [4]);
unlike($output, qr/warning/, 'a point-in-time recovery warns of nothing');

foreach my $id (0 .. 2)
{
	$site->wait_for_value($id, 'TABLE orders', '42');
	is(join(' ', $site->missing($id, @rows)),
		'', "db$id has the table again, and all earlier rows");
	eventually
	{
		is( $site->value(
				$id,
				'SELECT name FROM pg_leader_get_servers() WHERE node_id = pg_leader_node_id()'
			),
			"db$id",
			'... and its name');
	};
}
$site->give_up_rows(@rows);
check_passes('after the recovery');
$site->follow($page, 'Take backups', blocks => [0]);
is(backups(), 3, 'the new cluster takes backups');
unlike_now(
	$site->log_of(0),
	qr/archive may lack|another server's file|archive refuses|cannot be used/,
	'... and has never doubted its archive');

@rows = $site->wait_for_rows;
$site->follow($page, 'Turn on archiving', blocks => [1]);
$site->replace_hosts(0 .. 2);
$site->run([0], 'mkdir ~/space');
like(
	$site->follow($page, 'If all hosts are lost'),
	qr/second primary: (?=.*db1:5432).*db2:5432/,
	'a new host names the former ones');
is(join(' ', $site->missing(0, @rows)), '', '... and has all archived rows');
is(join('', $site->left_out($page)), '', 'all commands of the page were run');

done_testing();
