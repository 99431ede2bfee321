# The manual's recipes for standbys: other sources of their data, delayed replay, and a preferred primary.
#
# If this broke, the manual's recipes would fail: joining from a standby or from a backup,
# a delayed standby, and a preferred primary.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Hosts;
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

plan
  skip_all => 'pgbackrest is not installed'
  unless grep { -x "$_/pgbackrest" } split /:/,
  $ENV{PATH};

my $site       = PgLeader::Runbook->new('plain');
my $repository = PostgreSQL::Test::Utils::tempdir();

# Debian's tools start a server with an empty environment.
my $backrest = "pgbackrest --config=$repository/conf";
append_to_file("$repository/conf", <<"END");
[global]
repo1-path=$repository
repo1-bundle=y
lock-path=$site->{home}/lock
log-level-file=off
start-fast=y
compress-type=none
[main]
pg1-path=$site->{data}
pg1-socket-path=/run/postgresql
END
$site->{profile} .=
  qq{pgbackrest() { command $backrest "\$@"; }\nSTANDBY=db1\n};

sub joined_ok
{
	my ($id, $label, $about) = @_;

	$site->check_rows($about, $id);
	like(slurp_file($site->path($id, '$PGDATA/backup_label.old')),
		$label, '... without a clone');
	is($site->value($id, 'SHOW pg_leader.tags'),
		'', '... and without the tags of its source');
	return;
}

$site->create_database;
$site->run([0], <<"END");
pg_leaderctl setup --nodes=10.9.0.10 --set=pg_leader.tags=zone=a --set=archive_mode=on \\
	--set=archive_command='$backrest --stanza=main archive-push %p'
pgbackrest --stanza=main stanza-create
pgbackrest --stanza=main backup
END
my $oldest = $site->value(0, 'SELECT pg_walfile_name(pg_switch_wal() + 1)');
$site->primary;
$site->follow('nodes.md', 'Add a node', host => 1);
is($site->value(1, 'SHOW pg_leader.tags'),
	'', 'a clone does not inherit tags');
$site->run([1], (PgLeader::Runbook::blocks('nodes.md', 'Tags'))[0]{text});
$site->follow('variants.md', 'Join from a standby', host => 2);
joined_ok(2, qr/BACKUP FROM: standby/, 'a node joins from a standby');

# --- A delayed standby and a preferred primary, through a failover

$site->primary;
$site->follow('variants.md', 'A delayed standby', host => 3);
my $late = ($site->wait_for_rows)[-1];
$site->wait_for_value(
	3,
	q{SELECT wait_event FROM pg_stat_activity WHERE backend_type = 'startup'},
	'RecoveryApplyDelay');
is($site->value(3, "SELECT count(*) FROM written WHERE id = $late"),
	0, 'the delayed standby holds commits back');
$site->run([3],
	"configure recovery_min_apply_delay 2s\nconfigure wal_retrieve_retry_interval 500ms\nserver reload"
);

my $preferred = ($site->primary + 1) % 3;
$site->run([0], 'pg_leaderctl pause');
$site->wait_for_value($preferred, 'SELECT paused FROM pg_leader_status', 't');
$site->follow('operation.md', 'A preferred primary', host => $preferred);
my $hook = $site->value($preferred, 'SHOW pg_leader.on_leader_change');
$site->wait_for_value($preferred, 'SHOW pg_leader.tags', 'preferred=true');
is($site->run([$preferred], $hook =~ s/%n/$preferred/r),
	'', 'the hook does nothing during a pause');
$site->run([0],
	"pg_leaderctl config set pg_leader.hook_repeat_interval=1s\npg_leaderctl resume"
);
$site->wait_for(
	sub { $site->primary == $preferred },
	'the preferred node to take over');
$site->check_rows('the preferred node takes over');
$site->run([$preferred], 'pg_ctl stop -m immediate');
$site->check_rows('it fails', $site->primary);
$site->run([$preferred], 'server start');
$site->wait_for(
	sub { $site->primary == $preferred },
	'the preferred node to take over again');
$site->check_rows('it takes the role back');

$site->check_rows('the delayed standby follows all these primaries', 3);

# --- The backup is some timelines old by now, and only the archive has its WAL

$site->run([0], 'pg_leaderctl config set wal_keep_size=0');
$site->wait_for(
	sub {
		my $primary = $site->primary;

		$site->value($primary, 'SELECT pg_switch_wal(); CHECKPOINT');
		return !-e $site->path($primary, "\$PGDATA/pg_wal/$oldest");
	},
	"$oldest to be removed");
$site->follow('variants.md', 'Join from a backup', host => 4);
joined_ok(4, qr/LABEL: pgBackRest/, 'a node joins from a backup');

done_testing();
