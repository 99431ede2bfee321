# The manual's procedures for moving a data directory and its WAL, with Debian's layout.
#
# If this broke, a moved server would run without the shared settings that need a restart, such
# as archive_mode, or would go on reading those in the former directory.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Hosts;
use PgLeader::Runbook;
use Test::More;

plan skip_all => 'postgresql-common is not installed'
  unless -x '/usr/bin/pg_createcluster';

my $site = PgLeader::Runbook->new('Debian');

$site->create_archive;
$site->create_database;
$site->follow('variants.md', 'Create a cluster host by host');

my $primary = $site->settle;
my $moved   = ($primary + 1) % 3;

# A copy of a node on another host must not be taken for that node.
$site->run([$moved], 'control stop');
$site->run(
	[3],
	join "\n",
	map { "scp -a db$moved:$_/. $_" } qw(/etc/postgresql /var/lib/postgresql)
);
$site->run([ $moved, 3 ], 'control start');
$site->settle;
eventually
{
	my $report = $site->run([3], 'pg_leaderctl list --verbose');

	like(
		$report,
		qr{ /\S+: another server has taken its place},
		'"list" tells a copy on another host that it is one');
	like(
		$report,
		qr/^ $moved .* streaming /m,
		'... and shows the state of the original');
};
$site->run([3], 'control stop');

$site->run([$primary], 'pg_leaderctl config set max_files_per_process=777');
$site->wait_for_value(
	$moved,
	q{SELECT pending_restart FROM pg_settings WHERE name = 'max_files_per_process'},
	't');

sub check_server
{
	my ($directory, $corrections, $about) = @_;

	$site->wait_for_value($moved, 'SHOW data_directory', $directory);
	is( $site->value(
			$moved,
			q{SELECT setting, sourcefile FROM pg_settings WHERE name = 'max_files_per_process'}
		),
		"777|$directory/pg_leader.shared.conf",
		"$about starts with the shared settings");
	is_now(
		scalar(
			() = $site->log_of($moved) =~ /data directory has been moved/g),
		$corrections,
		'... and has corrected their path only where needed');
	return;
}

# /mnt is another file system.
my $other = ($primary + 2) % 3;
$site->follow(
	'operation.md', 'Move the WAL',
	host    => $other,
	replace => { '/srv/postgresql' => '/mnt' });
is_now(readlink $site->path($other, '$PGDATA/pg_wal'),
	'/mnt/wal', 'the WAL has moved');
$site->follow(
	'monitoring.md', 'Check a cluster',
	host  => $primary,
	until => qr/A failover would take/);
$site->check_rows('moved WAL');

# A move that has failed leaves a partial copy, which the server must not be started on.
my ($recipe) =
  PgLeader::Runbook::blocks('operation.md', 'Move the data directory');
my ($move) = $recipe->{text} =~ /^(sudo mv .*) &&$/m;
$site->run([$moved], 'mkdir -p /mnt/main/base');
like(
	$site->run(
		[$moved],
		($move =~ s{/srv/postgresql}{/mnt}r) . ' 2>&1 || echo refused'),
	qr/^refused$/m,
	'the move is refused while a partial copy is in the new place');
$site->run([$moved], 'rmdir /mnt/main/base /mnt/main');

$site->follow(
	'operation.md', 'Move the data directory',
	host    => $moved,
	replace => { '/srv/postgresql' => '/mnt' });
check_server('/mnt/main', 1, 'a moved server');
$site->check_rows('a moved data directory');

# While the former directory exists, this server could be a copy that was started by mistake.
my $try_reinit = 'pg_leaderctl reinit --dry-run -D "$CONF"';
like(
	$site->run([$moved], qq{mkdir "\$PGDATA"\n$try_reinit 2>&1 || true}),
	qr/is not a node with pg_leader.failover/,
	'pg_leaderctl disowns the server while the former directory exists');
like(
	$site->run([$moved], qq{rmdir "\$PGDATA"\n$try_reinit 2>&1}),
	qr/the command would replace the data/,
	'... and knows it as the node once that is gone');

$site->run([$moved], "control stop\ncontrol start");
check_server('/mnt/main', 1, 'a server that has stayed');

# The former directory still has the file, and the configuration does not lead to the copy at first.
# Then only -D leads to pg_hba.conf, which has to hold when the server begins its start again.
$site->run([$moved], <<'END');
control stop
cp -a /mnt/main /mnt/copy
pg_ctl -D "$CONF" -o '-c data_directory=/mnt/copy' -l /mnt/log start
pg_ctl -D /mnt/copy stop
grep -q /mnt/main/pg_leader.shared.conf "$CONF/pg_leader.conf"
pg_conftool $PG_MAJOR main set data_directory /mnt/copy
pg_conftool $PG_MAJOR main remove hba_file
pg_ctl -D "$CONF" -l /var/log/postgresql/postgresql-$PG_MAJOR-main.log start
END
check_server('/mnt/copy', 2, 'a copied server');
$site->run([$moved], 'pg_ctl -D /mnt/copy stop');

done_testing();
