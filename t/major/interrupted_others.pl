# A major upgrade is killed at each step on standbys and a witness, and is undone or finished.
#
# If this broke, a kill or a power failure would leave a node that neither version can start.

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::MajorKills;
use PostgreSQL::Test::Utils;
use Test::More;

# With a stride, the clone and the failover are left to absent.pl and witness.pl, to save time.
my $is_complete = ($ENV{STEP_STRIDE} || 1) == 1;

my $major = PgLeader::MajorKills->new(
	roles => [ qw(voter voter witness), $is_complete ? 'replica' : () ],
	early_extension => 1);
my $cluster = $major->cluster;
my ($primary, $standby, $witness, $behind) = $cluster->ids;

$cluster->ask($primary, $_)
  foreach q{SELECT pg_leader_set_config('work_mem', '5MB')},
  q{SELECT pg_leader_rename_node(1, 'second')},
  'CREATE ROLE app',
  'ALTER DEFAULT PRIVILEGES GRANT ALL ON FUNCTIONS TO app',
  'ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO app',
  'GRANT UPDATE (node_id) ON pg_leader_nodes TO app',
  'GRANT USAGE ON FOREIGN SERVER pg_leader TO app';

# The extension was created in single-user mode, so the command has to carry it over by itself.
is( $cluster->value(
		$primary,
		q{SELECT oid < 16384 FROM pg_extension WHERE extname = 'pg_leader'}),
	't',
	'pg_upgrade would leave the extension out');
my $extension = <<'END';
SELECT concat((SELECT settings FROM pg_leader_fetch_config()), (SELECT srvoptions FROM pg_foreign_server),
	(SELECT string_agg(concat(proname, has_function_privilege(role, oid, 'EXECUTE')), ' ' ORDER BY proname, role)
	 FROM pg_proc, unnest('{public, pg_monitor, pgleader, app}'::name[]) AS role WHERE proname ~ '^pg_leader'),
	has_table_privilege('app', 'pg_leader_nodes', 'UPDATE'),
	has_any_column_privilege('app', 'pg_leader_nodes', 'UPDATE'), has_server_privilege('app', 'pg_leader', 'USAGE'))
END
my $before = $cluster->value($primary, $extension);

sub refuses_undo
{
	my ($id, $name) = @_;

	$major->run_ok($id, ['--undo'], qr/\A1: .*cannot undo the upgrade/s,
		$name);
	return;
}

sub finishes
{
	my ($id) = @_;

	$major->repeat_each_step($id);
	$major->has_only_ok($id,
		$PgLeader::Major::to, "node $id has only the new version");
	return;
}

$cluster->stop('fast', $behind) if $is_complete;
$cluster->commit_row;

# The primary goes on until it offers its result, and waits there.
$major->begin($_) foreach $primary, $witness;
$major->begin($standby, { kill => 'rename manifest' });
$major->await($primary, qr/waiting for the new version to elect/);
$major->end($standby);
$major->end($_, 'KILL') foreach $primary, $witness;

#
# The standby
#

my $has_rows = sub { $major->rows_ok(@_, $standby) };

$major->meddled_ok($standby);

# The next run has to begin with the sealed database.
$major->sealed_ok($standby);
$major->undo_each_step($standby, $has_rows);
$major->undo_each_rename($standby, $has_rows);
$major->undo_ok($standby, 'the standby begins anew');
$major->repeat_each_step($standby, $PgLeader::MajorKills::ELECTED);
refuses_undo($standby, 'after the election, the standby refuses to go back');

#
# The standby that is behind, and is cloned
#

# Its exchange is that of the other standby.  Since the election is over, it need not go back from there.
if ($is_complete)
{
	# The first step comes before any record, so there is no reason to start the server.
	$major->kill_next($behind, 'first');
	$major->run_ok(
		$behind, ['--undo'],
		qr/\A0: .*no upgrade is under way/s,
		'a stopped standby is killed at the first step, and goes back');
	is($major->leftovers($behind), '', '... without a file of the upgrade');
	ok(!-e $cluster->node($behind)->data_dir . '/postmaster.pid',
		'... and stays stopped');

	$cluster->start($behind);
	$major->undo_each_step($behind, sub { });
	$major->undo_ok($behind, 'the standby that is behind begins anew');
	finishes($behind);
}

#
# After the election
#

# Some old files cannot be removed, however often that is tried.  Among others, there is a foreign one.
my $stuck   = $major->work($primary) . '/old/base';
my $foreign = $major->work($primary) . '/old/pg_xact/dump.sql';
append_to_file($foreign, 'foreign');
chmod 0500, $stuck or die "could not protect $stuck: $!";
$major->run_ok(
	$primary,
	[ [ $major->full_disk($primary, 'reserve') ] ],
	qr/\A0: .*is resumed.*warning: could not remove.*^node $primary runs/ms,
	'the primary finishes on a full disk, and only warns of files that stay');
is($major->phase($primary), 0, '... so no upgrade is under way');
ok(-e $foreign, '... and a foreign file is kept');
chmod 0700, $stuck or die "could not open $stuck: $!";
$major->commits_ok('with the new version');
$cluster->stop('fast', $standby);
refuses_undo($standby, '... also if its server is down');
finishes($standby);

#
# The witness
#

my $votes = sub {
	my ($name) = @_;
	my $sql = 'SELECT leader_id FROM pg_leader_status';

	$cluster->wait_for_sql($witness, "SELECT ($sql) IS NOT NULL");
	is($cluster->value($witness, $sql),
		$primary, "$name: the witness follows");
};

$major->undo_each_step($witness, $votes);
$major->undo_each_rename($witness, $votes);
$major->undo_ok($witness, 'the witness begins anew');
$major->repeat_each_step($witness, $PgLeader::MajorKills::ELECTED);
refuses_undo($witness, 'once its new server has run, it refuses to go back');
finishes($witness);

$major->commits_ok('after the upgrade');
is_now($cluster->count_in_log($standby, qr/takes a base backup/),
	0, 'the standby was never cloned');
is($cluster->value($primary, $extension),
	$before, 'settings, names and privileges have stayed');

if ($is_complete)
{
	$ENV{PATH} = "$PgLeader::Major::bindir:$ENV{PATH}";
	$major->settle;
	my $offset = $cluster->log_size($primary);
	$cluster->let_diverge($primary);
	$cluster->rejoin($primary);
	$cluster->log_ok(
		$primary,
		qr/Rewinding its data took/,
		'the witness votes in a failover, with a rewind', $offset);
}
$major->data_ok('in the end');

done_testing();
