# "pg_leaderctl recover" on data that lacks WAL: a delayed standby, a survivor, and backups.
#
# If this broke, a new cluster would silently lack commits that the archive or the former cluster has.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Hosts;
use PgLeader::Runbook;
use Test::More;

my $site = PgLeader::Runbook->new('Debian', hosts => 4);

# No recovery is published, so each finds the archive as the cluster has left it.
sub recover
{
	my ($id,     @options) = @_;
	my ($status, $output)  = $site->finish(
		$site->start(
			$id, "pg_leaderctl recover --address=db$id --yes @options"));

	note $output;
	return ($status >> 8) . " $output";
}

$site->create_archive;
$site->create_database(3);
$site->follow('variants.md', 'Create a cluster host by host');
$site->settle;
$site->follow('variants.md', 'Archiving');
$site->run([ $site->settle ], <<'END');
pg_basebackup --no-sync --checkpoint=fast -D /mnt/archive/with_wal
pg_basebackup --no-sync --checkpoint=fast -D /mnt/archive/without_wal -X none
END
$site->follow(
	'variants.md', 'A delayed standby',
	host    => 3,
	replace => { 'connect_timeout=2' => 'connect_timeout=60' });
$site->wait_for_value(
	3,
	q{SELECT wait_event FROM pg_stat_activity WHERE backend_type = 'startup'},
	'RecoveryApplyDelay');

# --- The delayed standby loses its stream, and then a node is stopped

$site->run([0], 'pg_leaderctl switchover');
my $primary  = $site->settle;
my $survivor = ($primary + 1) % 3;
my $other    = ($primary + 2) % 3;
$site->run([$survivor], 'server stop');
$site->value($primary, 'CREATE TABLE orders AS SELECT 42');
my @kept = $site->wait_for_rows;
my $time = $site->value($primary, 'SELECT now()');
$site->value($primary, 'DROP TABLE orders');
my @archived = $site->archive_rows;

$site->follow(
	'nodes.md', 'A second site',
	blocks  => [2],
	host    => 3,
	replace => { '2026-12-27 12:00:00+00' => $time });
$site->wait_for_value(3, 'SELECT pg_get_wal_replay_pause_state()', 'paused');
$site->run([$_], 'server stop') foreach $other, $primary;
my @takeover = ('nodes.md', 'Take over at the second site');
$site->run([3], (PgLeader::Runbook::blocks(@takeover))[0]{text});
$site->follow(@takeover, blocks => [1]);
is($site->value(3, 'TABLE orders'), 42, 'a delayed standby undoes a mistake');
is(join(' ', $site->missing(3, @kept)),
	'', '... with all rows since the switchover');
$site->run([3], 'server stop');

# --- The survivor

rename '/mnt/archive', '/mnt/away' or die "could not rename the archive: $!";
like(
	recover($survivor),
	qr/^1 .*archive has none of the WAL.*No such file/s,
	'an archive that is not mounted is not taken for an empty one');
rename '/mnt/away', '/mnt/archive' or die "could not rename the archive: $!";
like(
	recover($survivor),
	qr/^0 .*recovery has ended at \w+\/\w+, with the transaction of/s,
	'a survivor replays the archive');
is(join(' ', $site->missing($survivor, @archived)),
	'', '... and has all archived rows');
like(
	$site->run([$survivor], 'grep ^server= $PGDATA.pg_leader/cluster.join'),
	qr/\Aserver=db$survivor:\d+\s*\z/,
	'... and its join file names no former server');
$site->run([$survivor], 'server stop');

# --- Backups, on a member's host

foreach my $row (
	[ without_wal => 'touch', 'a standby without WAL' ],
	[ with_wal    => 'rm -f', 'a backup without a signal file' ])
{
	my ($backup, $command, $about) = @$row;

	$site->run([$other], <<"END");
rm -rf "\$PGDATA"
cp -a /mnt/archive/$backup "\$PGDATA"
rm -f "\$PGDATA/standby.signal"
$command "\$PGDATA/standby.signal"
END
	like(
		recover($other, '--set=restore_command='),
		qr/^1 .*could not (?:locate|find)/s,
		'without the archive, a backup that lacks its WAL fails at once'
	) if $backup eq 'without_wal';
	like(recover($other), qr/^0 .*is the primary/s, "$about is recovered");
	is(join(' ', $site->missing($other, @archived)),
		'', '... with all archived rows');
	$site->run([$other], 'server stop');
}

# --- A target before the switchover, whose timeline the recovery aims at

$site->run([$other], <<'END');
rm -rf "$PGDATA"
cp -a /mnt/archive/with_wal "$PGDATA"
touch "$PGDATA/recovery.signal"
echo "recovery_target = immediate" >>"$PGDATA/postgresql.auto.conf"
END
like(
	recover($other),
	qr/^0 .*is the primary/s,
	'a backup is recovered to a target');
my ($begun) =
  $site->run([$other], 'cat /mnt/archive/with_wal/backup_label') =~
  /^START TIMELINE: (\d+)/m;
like(
	$site->run(
		[$other], 'cat "$(ls "$PGDATA"/pg_wal/*.history | tail -n 1)"'),
	qr/^$begun\t\S+\treached consistency$/m,
	'... and its history leaves the timeline of the backup there');
$site->run([$other], 'server stop');

done_testing();
