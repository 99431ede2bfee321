# "pg_leaderctl recover" on a standby that holds a mistake back.
#
# If this broke, the command would replay the mistake on the last server that has the data.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Hosts;
use PgLeader::Runbook;
use Test::More;

my $site = PgLeader::Runbook->new('plain', hosts => 2);

sub force
{
	my ($status, $output) =
	  $site->finish($site->start(1, "pg_leaderctl recover --yes @_"));

	note $output;
	return ($status >> 8) . " $output";
}

sub await_pause
{
	$site->wait_for_value(1, 'SELECT pg_get_wal_replay_pause_state()',
		'paused');
	return;
}

sub create_primary_and_standby
{
	$site->create_database;
	$site->run([0], <<'END');
echo 'host replication postgres samenet trust' >> "$CONF/pg_hba.conf"
server stop
server start
psql -c 'CREATE TABLE orders AS SELECT 42'
END
	$site->run([1], <<'END');
pg_basebackup --no-sync --checkpoint=fast -h db0 -R -D "$PGDATA"
server start
END
	return;
}

create_primary_and_standby();
$site->run([1], q{psql -c 'SELECT pg_wal_replay_pause()'});
await_pause();
my ($early_time, $early_lsn, $early_xid) = split /\|/, $site->value(
	0, q{SELECT to_json(now()) #>> '{}', pg_create_restore_point('early'),
	pg_current_xact_id()});
$site->value(0, $_)
  foreach 'SELECT pg_switch_wal()', 'INSERT INTO orders VALUES (43)',
  'CHECKPOINT',
  q{SELECT pg_create_restore_point('good')};
my $lsn  = $site->value(0, 'SELECT pg_current_wal_lsn()');
my $time = $site->value(0, q{SELECT to_json(now()) #>> '{}'});
my $xid  = $site->value(0, 'SELECT pg_current_xact_id()');
$site->value(0, 'DROP TABLE orders');
my $late = $site->value(0, q{SELECT to_json(now() + '1 hour') #>> '{}'});
my $end  = $site->value(0, 'SELECT pg_current_wal_flush_lsn()');
$site->wait_for_value(1, "SELECT pg_last_wal_receive_lsn() >= '$end'", 't');
$site->run([0], 'server stop');

# --- Without a target

like(force(), qr/^1 .*replay is paused/, 'a paused standby is refused');
$site->run([1], "configure recovery_min_apply_delay 1h\nserver stop");
like(force(), qr/^1 .*is delayed/, 'so is a delayed one that is stopped');
$site->run([1], "server start\nconfigure recovery_min_apply_delay");
like(force(), qr/^1 .*is delayed/, '... or has the delay only in memory');

# --- With one that the server has not loaded

foreach my $row (
	[ xid  => $xid,  $xid + 1_000_000 ],
	[ lsn  => $lsn,  '1/0' ],
	[ time => $time, $late ],
	[qw(name good goo)])
{
	my ($kind, $right, $wrong) = @$row;

	$site->run([1], "configure recovery_target_$kind $wrong");
	like(force(), qr/^1 .*is not in the WAL/, "a wrong $kind is refused");
	$site->run([1], "configure recovery_target_$kind $right");
	like(
		force('--dry-run'),
		qr/^0 .*would recover/s,
		"the right $kind is found");
	$site->run([1], "configure recovery_target_$kind");
}

# --- With one that it has reached

$site->run([1], <<'END');
server stop
configure recovery_target_name good
server start
configure recovery_target_name
END
await_pause();
$site->value(1, 'CHECKPOINT');
like(
	force(),
	qr/^1 .*not from its configuration files/,
	'a target that a restart would lose is refused');

# PostgreSQL itself would stop at the checkpoint, or replay the mistake in search of the target.
foreach my $row (
	[ time => $early_time ],
	[ time => 'Jan 1 2000' ],
	[ lsn  => $early_lsn ],
	[ xid  => $early_xid ])
{
	my ($kind, $passed) = @$row;

	$site->run([1], "configure recovery_target_$kind '$passed'");
	like(
		force('--set=restore_command=false'),
		qr/^1 .*(?:has|may have) passed recovery target/,
		"a $kind that has passed is refused");
	$site->run([1], "configure recovery_target_$kind");
}

# The checkpoint has removed the WAL of this restore point.
$site->run([1], 'configure recovery_target_name early');
like(
	force('--set=restore_command=false'),
	qr/^1 .*error: recovery target "early" is not in the WAL/,
	'so is a name that neither pg_wal nor the archive can have');
is($site->value(1, 'SELECT pg_is_in_recovery()'),
	't', '... before any change');

$site->run([1], 'configure recovery_target_name good');
like(
	force(
		q{--set=restore_command='case %p in */RECOVERY*) exit 200; esac; cp pg_wal/%f %p'}
	),
	qr/^1 .*could not restore file/s,
	'an error of the archive does not end the recovery');
$site->run([1], 'configure recovery_target_name');
like(
	force(),
	qr/^1 .*no longer has a target/,
	'... and the next attempt needs a target too');
$site->run([1], 'configure recovery_target_name good');
like(force(), qr/^0 .*is the primary/s, 'the standby is forced');
is($site->value(1, 'SELECT count(*) FROM orders'), 2, '... at its target');
like(
	force('--json'),
	qr/^0 .*"changed": *false/s,
	'a repetition changes nothing');

# --- A plain copy of that node, which has its configuration but no recovery.signal

$site->run([1], 'server stop');
$site->replace_hosts(0);
system('cp', '-aT', map { $site->path($_, '$PGDATA') } 1, 0) == 0
  or die 'could not copy the data';
unlike(
	$site->run([0], 'pg_leaderctl recover --yes'),
	qr/will start voting in \d\d/,
	'a copy waits for no promise that its host has not made');
is($site->value(0, 'INSERT INTO orders VALUES (44) RETURNING *'),
	44, '... and takes writes');

# --- A standby that has replayed all that it has

$site->replace_hosts(0, 1);
create_primary_and_standby();
$site->run([0], 'server stop');
$site->run([1], "server stop\nconfigure recovery_target_time 2000-01-01");
like(force(), qr/^1 .*"immediate" instead/s, 'a hint names "immediate"');
$site->run([1],
	"configure recovery_target_time\nconfigure recovery_target immediate");
like(
	force('--set=restore_command=false'),
	qr/^0 .*is the primary/s,
	'... which is reached without a further record');
is($site->value(1, 'TABLE orders'), 42, '... and keeps the data as it is');

done_testing();
