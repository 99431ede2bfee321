# Nodes that miss a major upgrade: they are behind, late or lost, or cannot use its result.
#
# If this broke, a standby would silently have other rows than the primary, or pages that do not
# match its control file; or the loss of one host would keep the others from finishing.

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Major;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

my ($from, $to) = ($PgLeader::Major::from, $PgLeader::Major::to);

# A standby keeps the tablespace in its data directory, and pg_basebackup limits that path to 99 bytes.
my $cluster = PgLeader::Cluster->new(
	roles  => [qw(voter voter voter replica replica)],
	prefix => 'c');
my $primary = $cluster->start_database;
my $space   = File::Spec->rel2abs(PostgreSQL::Test::Utils::tempdir());
my ($behind, $stale) = (3, 4);

$cluster->ask($primary, $_)
  foreach 'CREATE EXTENSION amcheck',
  "CREATE TABLESPACE space LOCATION '$space'",
  'CREATE TABLE account TABLESPACE space AS SELECT generate_series(1, 1000) AS id, 0 AS balance';
my $major    = PgLeader::Major->new($cluster);
my @standbys = $cluster->others($primary, $behind, $stale);

# Restarts the first standby with the other setting of data checksums.
sub toggle_checksums
{
	my $are_on = $cluster->value($standbys[0], 'SHOW data_checksums') eq 'on';
	my $option = $are_on ? '--disable' : '--enable';

	$cluster->stop('fast', $standbys[0]);
	system_or_bail('pg_checksums', $option,
		$cluster->node($standbys[0])->data_dir);
	$cluster->start($standbys[0]);
	return;
}

# Runs the old version's pg_leaderctl for a node.  Returns the status, a colon, a blank and the output.
sub old_ctl
{
	my ($id, @arguments) = @_;
	my ($status, @said) =
	  ctl(@arguments, '-D', $cluster->node($id)->data_dir);

	return join '', "$status: ", @said;
}

like(
	old_ctl($standbys[0], qw(upgrade --dry-run)),
	qr/\A1: .*nothing to rehearse/s,
	'the rehearsal fails on a host that lacks the new version');

#
# An upgrade that is undone, except on one node
#

$cluster->stop('fast', $behind, $standbys[1]);
$major->begin($standbys[0], { kill => 'rename manifest' });
$major->begin($_) foreach $stale, $primary;
$major->end($standbys[0]);
$major->await($stale, qr/waiting for the new version to elect/);
$major->end($stale, 'KILL');
$cluster->stop('fast', $stale);

toggle_checksums();
$major->begin($standbys[0]);
$major->await($standbys[0], qr/this node differs in data checksums/);
is($major->version($standbys[0]),
	$from, 'a standby that differs in checksums does not take the result');
$major->end($standbys[0], 'KILL');

$major->end($primary, 'KILL');
$major->run_ok($primary, ['--undo'], qr/\A0: /, 'the primary goes back');
$cluster->start($standbys[1]);
$primary = $cluster->wait_for_primary;

#
# The next upgrade
#

$cluster->ask($primary, 'UPDATE account SET balance = 1');
my $writer = PgLeader::Writer->start($cluster);

# The primary does not begin while a node that runs is not ready.
$major->begin($_) foreach $primary, $standbys[0];
$major->await($primary,
	qr/waiting for node $standbys[0] to have the primary's setting of data_checksums/
);
$major->end($standbys[0], 'KILL');
toggle_checksums();
$major->begin($standbys[0]);
$major->await($primary,
	qr/waiting for "pg_leaderctl upgrade" on node $standbys[1]/);
my $lacks = qr/\A1: .*other nodes have PostgreSQL $to or are getting it/s;
like(old_ctl($standbys[1], 'upgrade'),
	$lacks, 'a host that lacks the new version notices the upgrade');
old_ctl($primary, 'pause');
like(
	old_ctl($primary, qw(list --json)),
	qr/a major upgrade is unfinished.*upgrade --undo/,
	'"list" names the upgrade, and the ways out');
old_ctl($primary, 'resume');
$writer->wait_for_rows(10);

# Each standby's command ends as soon as it has the result, which only one of them then uses.
$major->end($standbys[0], 'TERM');
$major->begin($_, { kill => 'rename manifest' }) foreach @standbys;
is($major->end($_), 'killed', "the command of node $_ is killed")
  foreach @standbys;
like(
	$major->said($primary),
	qr/node $behind is down, and will be cloned/,
	'the primary warns of a node that is down');

$major->begin($behind);
$major->await($behind, qr/this node is behind and has to be cloned/);
is($major->version($behind),
	$from, 'a standby that is behind does not take the result');

# The primary's host is lost when one standby has the result, and has not started yet.
$major->begin($standbys[0], { kill => 'rename PG_VERSION' });
$major->end($standbys[0]);
$major->end($primary, 'KILL');
$cluster->power_off($primary);
$major->upgrade_ok(@standbys);
like(
	$major->said($standbys[1]),
	qr/fetching the result of pg_upgrade from node $standbys[0]/,
	'the other standby takes it from that one');
$major->upgraded_ok($behind);
like(
	$major->said($behind),
	qr/so it clones node/,
	'the node that was behind is cloned');
is($cluster->value($behind, 'SELECT sum(balance) FROM account'),
	1000, '... and has the rows that it missed');

$writer->wait_for_rows(10);
$major->upgrade_ok($primary);
$writer->check('an upgrade that has lost its primary');
is_now($cluster->count_in_log($_, qr/takes a base backup/),
	0, "node $_ was not cloned")
  foreach $primary, @standbys;

$major->run_ok(
	$stale, [],
	qr/\A1: .*result of an upgrade that the other nodes have undone/s,
	'a node with an earlier result does not finish');

# From now on, that node has its password in primary_conninfo.
my $conninfo   = $cluster->value($stale, 'SHOW primary_conninfo');
my ($passfile) = $conninfo             =~ /passfile='([^']+)'/;
my ($password) = slurp_file($passfile) =~ /([^:\s]+)$/;
$cluster->ask($stale,
	"ALTER SYSTEM SET primary_conninfo = \$\$$conninfo passfile=/none password=$password\$\$"
);
$cluster->stop('fast', $stale);
$major->run_ok(
	$stale, ['--undo'],
	qr/\A0: .*this node has PostgreSQL $from/s,
	'... but has kept its old files');

#
# Its clone follows the rules of all clones
#

$primary = $cluster->wait_for_primary;
$cluster->prepend_hba($primary,
	'host replication all 127.0.0.1/32 scram-sha-256');

# A base backup skips these files, of which the last two are those of an unlogged table.  They are holes of 4 TB.
my @holes = map { $cluster->node($primary)->data_dir . "/base/1/$_" }
  qw(pg_internal.init.large pg_internal.init.larger 999999 999999_init);
system_or_bail(qw(truncate -s 4T), @holes[ 0 .. 2 ]);
append_to_file($holes[3], '');
$major->run_ok(
	$stale, [],
	qr/\A1: .*no room for a clone.* \d+ GB are needed/s,
	'the clone needs room, but not for an unlogged table');

my $logged = $cluster->log_size($primary);
$cluster->stop('fast', $stale);
$cluster->set($stale, clone_check_room => 'off', clone_max_rate => '900MB');
$major->upgrade_ok($stale);
$cluster->log_ok(
	$primary,
	qr/BASE_BACKUP.*MAX_RATE 921600/,
	'... with the check turned off, and at its own rate', $logged);
unlink @holes;
$major->data_ok('after the upgrade');

$major->run_ok($_, [], qr/\A0: .*PostgreSQL $to already/, "node $_ is done")
  foreach $cluster->ids;
is(join('', map { $major->leftovers($_) } $cluster->ids),
	'', '... and another run removes the result that it had kept');

done_testing();
