# A major upgrade is killed at each step on a primary, a standby and a witness, and is undone or finished.
#
# If this broke, a kill or a power failure would leave a node that neither version can start.
# STEP_STRIDE in the environment leaves steps out, except for the cheap ones of the exchange.

use strict;
use warnings;

use List::Util qw(min);
use PgLeader::Cluster;
use PgLeader::Major;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

# The phases of src/bin/upgrade/upgrade.h.
use constant { PREPARING => 1, SWITCHED => 5 };

my ($from, $to) = ($PgLeader::Major::from, $PgLeader::Major::to);

# The exchange has more steps than this, so no stride passes over all of it.
my $stride = min($ENV{STEP_STRIDE} || 1, 9);

# "init" runs initdb, so this database has checksums and segments of 16 MB.
my $cluster =
  PgLeader::Cluster->new(roles => [qw(voter voter witness)], initdb => 1);
my ($primary, $standby, $witness) = ($cluster->start_database, 1, 2);
my $space = File::Spec->rel2abs(PostgreSQL::Test::Utils::tempdir());

$cluster->ask($primary, $_)
  foreach 'CREATE EXTENSION amcheck',
  "CREATE TABLESPACE space LOCATION '$space'",
  'ALTER TABLE written SET TABLESPACE space', 'CREATE INDEX ON written (id)';
$cluster->ask($primary, $_)
  foreach q{SELECT pg_leader_set_config('work_mem', '5MB')},
  q{SELECT pg_leader_rename_node(1, 'second')};

# The extension was created in single-user mode, so the command has to carry it over by itself.
my $extension =
  q{SELECT concat((SELECT settings FROM pg_leader_fetch_config()), (SELECT srvoptions FROM pg_foreign_server),
	(SELECT string_agg(concat(proname, has_function_privilege(role, oid, 'EXECUTE')), ' ' ORDER BY proname, role)
	 FROM pg_proc, unnest('{public, pg_monitor, pgleader}'::name[]) AS role WHERE proname ~ '^pg_leader'))};
my $before = $cluster->value($primary, $extension);
my $major  = PgLeader::Major->new($cluster);
my $rows   = 0;
my $boots  = 0;

sub commits_ok
{
	my ($name) = @_;

	$cluster->ask_primary('INSERT INTO written VALUES (' . ++$rows . ')');
	$cluster->wait_for_standbys($cluster->wait_for_primary);
	is( join(
			' ',
			map {
				$cluster->value($_,
					'SELECT count(*), paused FROM written, pg_leader_status GROUP BY 2 HAVING NOT paused'
				  )
				  // 'paused'
			} 0,
			1),
		"$rows $rows",
		"$name: both voters have each commit");
	return;
}

# Runs the command until it is killed at that step, and returns the words for a test's name.
sub kill_at
{
	my ($id, $step) = @_;

	$major->begin($id, { kill => $step });
	my $status = $major->end($id);
	die "node $id, step $step: status $status\n" . $major->said($id)
	  if $status ne 'killed' && $status ne '0';
	return
	  "node $id, step $step (" . (($major->steps($id))[-1] // 'none') . ')';
}

# Every other time the old server is started before, as by a boot.
sub undo_ok
{
	my ($id, $name) = @_;
	my $node = $cluster->node($id);

	system_log(qw(pg_ctl start -s -t 5 -D),
		$node->data_dir, '-l', $node->logfile)
	  if $boots++ % 2 == 0
	  && !$cluster->{running}{$id}
	  && slurp_file($node->data_dir . '/PG_VERSION') == $from;
	$major->begin($id, '--undo');
	my $status = $major->end($id);
	is("$status " . $major->version($id) . $major->leftovers($id),
		"0 $from", "$name: undone");
	return;
}

# Kills and undoes at one step after the other, until the new server would have been started.
sub undo_each_step
{
	my ($id) = @_;

	for (
		my ($step, $phase) = (1 + int($stride / 2), 0);
		$phase < SWITCHED;
		$step += $phase > PREPARING ? 1 : $stride)
	{
		my $name = kill_at($id, $step);

		$phase = $major->phase($id);
		undo_ok($id, $name);
	}
	return;
}

# Repeats the command, and kills each run a step later than the one before, until the function is true.
sub repeat_each_step
{
	my ($id, $is_done) = @_;
	my $data  = $cluster->node($id)->data_dir;
	my $state = sub {
		join ' ', $major->phase($id),
		  glob "$data/{global,base,pg_wal/archive_status}";
	};
	my ($step, $kills) = (1 + int($stride / 2), 0);

	until ($is_done->())
	{
		my $before = $state->();

		kill_at($id, $step);
		$kills++;
		$step =
			$major->phase($id) <= PREPARING ? $step + $stride
		  : $state->() eq $before           ? $step + 1
		  :                                   1;
	}
	cmp_ok($kills, '>', 1, "node $id goes on after each of $kills kills");
	return;
}

# Takes the primary to where it offers its result.  The standby's command ends when it has fetched that.
sub offer
{
	$major->begin($standby, { kill => 'rename manifest' });
	$major->begin($primary, { kill => 0 });
	$major->await($primary, qr/waiting for the new version to elect/);
	$major->end($standby);
	$major->end($primary, 'KILL');
	return scalar $major->steps($primary);
}

#
# The way back
#

$major->begin($witness);
my $steps = offer();
undo_each_step($standby);
is($cluster->value($primary, 'SELECT count(*) FROM written'),
	0, 'the former primary serves reads with the new version');

# Undoing is interrupted too.
for (my $step = 1; $major->phase($primary) > PREPARING; $step++)
{
	$major->begin($primary, { kill => $step }, '--undo');
	$major->end($primary);
}
undo_ok($primary, 'the primary, which has offered its result');
commits_ok('after that');

$major->begin($standby);
for (
	my $step = $steps % $stride || $stride;
	$step <= $steps;
	$step += $stride)
{
	my $name = kill_at($primary, $step);

	undo_ok($primary, $name);
	commits_ok($name);
}

$major->run_ok(
	$primary,
	[ { failure => 'rename PG_VERSION' } ],
	qr/\A1: .*The changes of this run were undone/s,
	'an error during the exchange is undone at once');
commits_ok('after that');
$major->end($standby, 'TERM');

#
# The way forward
#

# The pg_hba.conf of such a database asks for a password over TCP.
my $writer = PgLeader::Writer->start(
	$cluster,
	$cluster->connstr($primary, $standby)
	  . ' dbname=postgres target_session_attrs=read-write',
	PgLeader::Writer::ROWS_PER_WRITER);
$major->begin($standby, { kill => 'rename manifest' });
repeat_each_step($primary, sub { $major->phase($primary) == SWITCHED });
$major->end($witness, 'TERM');
$major->begin($primary, { kill => 1 });
$major->end($standby);
repeat_each_step($standby, sub { $major->phase($standby) == SWITCHED });
kill_at($standby, 1);
is($major->end($primary), 'killed', 'both are killed after the election');
$major->run_ok(
	$_, ['--undo'],
	qr/\A1: .*cannot undo the upgrade/s,
	"node $_ refuses to go back") foreach $primary, $standby;

# The files tell that too.
$cluster->stop('fast', $standby);
$major->run_ok(
	$standby, ['--undo'],
	qr/\A1: .*cannot undo the upgrade/s,
	'... also if its server is down');
$stride = 1;
foreach my $id ($primary, $standby)
{
	repeat_each_step($id, sub { $major->phase($id) == 0 });
}

$stride = min($ENV{STEP_STRIDE} || 1, 9);
undo_each_step($witness);
repeat_each_step($witness, sub { $major->phase($witness) == SWITCHED });
$major->upgrade_ok($witness);

$writer->wait_for_rows(10);
$writer->check('an upgrade that was killed again and again');
is(join(' ', map { $major->version($_) } $cluster->ids),
	"$to $to $to", 'all nodes have the new version');
is($cluster->count_in_log($_, qr/takes a base backup/),
	0, "node $_ was never cloned")
  foreach $primary, $standby;
is($cluster->value($primary, $extension),
	$before, 'settings, names and privileges have stayed');
$major->data_ok('after the upgrade');

$ENV{PATH} = "$PgLeader::Major::bindir:$ENV{PATH}";
$major->settle;
my $offset = $cluster->log_size($primary = $cluster->wait_for_primary);
$cluster->let_diverge($primary);
$cluster->rejoin($primary);
like(
	$cluster->log_of($primary, $offset),
	qr/Rewinding its data took/,
	'the witness votes in a failover, with a rewind');
$major->data_ok('after a failover');

done_testing();
