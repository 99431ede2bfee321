# "pg_leaderctl setup", "recover" and "leave" on servers that already have logical replication slots.
#
# If this broke, "setup" would stop the consumers of a primary's logical slots,
# or its vacuum, and "leave" would keep pg_upgrade from taking the slots along.

use strict;
use warnings;

use PgLeader::Ctl;
use PgLeader::Process;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my ($first, $second) = map { server($_) } qw(first second);

sub sql { return $first->safe_psql('postgres', shift) }

sub consume
{
	return sql(
		"SELECT count(*) FROM pg_logical_slot_get_changes('changes', NULL, NULL)"
	);
}

plain_server($first,
	"wal_level = logical\nhot_standby_feedback = on\nautovacuum = off")
  ->start;

# Before version 17, PostgreSQL has no slots that fail over.
my $has_sync = sql('SHOW server_version_num') >= 170000;
system_or_bail(
	qw(pg_basebackup -N -c fast -R -C -S standby -d),
	$first->connstr('postgres'),
	'-D', $second->data_dir);
$second->append_conf('postgresql.conf',
		'port = '
	  . $second->port
	  . ($has_sync ? "\nsync_replication_slots = on" : ''));
sql("SELECT pg_create_logical_replication_slot('changes', 'test_decoding'"
	  . ($has_sync ? ', failover => true)' : ')'));
$second->start;
if ($has_sync)
{
	PgLeader::Process::poll(
		sub {
			sql('SELECT pg_log_standby_snapshot()');
			consume();
			return $second->safe_psql('postgres',
				'SELECT count(*) FROM pg_replication_slots WHERE synced AND NOT temporary'
			);
		}) or die 'PostgreSQL does not synchronize the slot';
	sql("ALTER SYSTEM SET synchronized_standby_slots = 'standby'");
}

# "recover" warns only of what its user would lose.
sub dry_run { return join '', set_up($first, qw(recover --dry-run)) }

sql('CREATE TABLE used ()');
wait_until($first, 'SELECT replay_lsn IS NOT NULL FROM pg_stat_replication');
like(
	dry_run(),
	qr/^0(?!.*commits do not wait)/s,
	'recover does not warn of an asynchronous standby');
sql("ALTER SYSTEM SET synchronous_standby_names = '*'");
$first->reload;
wait_until($first, "SELECT sync_state = 'sync' FROM pg_stat_replication");
like(
	dry_run(),
	qr/warning: commits do not wait/,
	'... but of a synchronous one');
sql('ALTER SYSTEM RESET synchronous_standby_names');
$first->reload;
wait_until($first, "SELECT sync_state = 'async' FROM pg_stat_replication");

set_up_ok($first,  to_create());
set_up_ok($second, to_join(join_file($first)));
cmp_ok(consume(), '>', 0, 'the consumer goes on');

my $position = sql(
	"SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = 'changes'"
);
wait_until($second,
	"SELECT confirmed_flush_lsn = '$position' FROM pg_replication_slots WHERE slot_name = 'changes'"
);
wait_until($second, q{SELECT concat(note) !~ 'slot' FROM pg_leader_status});
pass('the standby has a copy that advances');

is((ctl(qw(leave --yes -D), $first->data_dir))[0], 0, 'the primary leaves');
is(consume(), 0, '... with nothing for the slot to consume') if $has_sync;

done_testing();
