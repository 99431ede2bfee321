# Each setting that a node needs is spoiled on all nodes, which are then booted.
#
# If this broke, a change of the configuration could keep a cluster from coming back after a
# power failure months later.  The rows are those of src/common/needed_settings.c.  They share
# one boot, or with EACH_SETTING=1 each gets one for each file.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use List::Util qw(pairs);
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Remedies;
use PostgreSQL::Test::Utils;
use Test::More;

# By setting, or else by rule: the spoiled value, and what the server then shows.
my %values = (
	ON                        => [ 'off',        'on' ],
	HINTS                     => [ 'off',        'on' ],
	EMPTY                     => [ 'gone',       '' ],
	ZERO                      => [ '1h',         '0' ],
	WAL_LEVEL                 => [ 'replica',    'logical' ],
	SENDERS                   => [ 0,            10 ],
	SLOTS                     => [ 0,            11 ],
	WORKERS                   => [ 4,            15 ],
	recovery_target           => [ 'immediate',  '' ],
	recovery_target_lsn       => [ '0/1',        '' ],
	recovery_target_name      => [ 'night',      '' ],
	recovery_target_time      => [ '2020-01-01', '' ],
	recovery_target_xid       => [ 1000,         '' ],
	recovery_target_action    => [ 'shutdown',   'shutdown' ],
	recovery_target_inclusive => [ 'off',        'off' ],
	recovery_target_timeline  => [ 'current',    'latest' ],
	restart_after_crash       => [ 'off',        'on' ],
	sync_replication_slots    => [ 'on',         'off' ],
	synchronous_standby_names =>
	  [ 'gone', 'ANY 1 (pg_leader_0, pg_leader_1, pg_leader_2)' ]);

my $database = PgLeader::Cluster->new(
	settings => { failover_slots => 'on' },
	conf     => 'wal_level = logical');
my $primary = $database->start_database;
my @all     = ('-d', $database->connstr($database->ids));

my @rows;
foreach (
	pairs slurp_file("$FindBin::RealBin/../src/common/needed_settings.c") =~
	/\{"(\w+)", NEED_(\w+)/g)
{
	my ($name, $rule) = @$_;
	my %row = (
		name        => $name,
		is_reported => $rule ne 'ANY' && $rule ne 'DEFAULT',
		is_target   => $rule eq 'NO_TARGET');

	@row{qw(spoiled shown)} = @{ $values{$name} // $values{$rule}
		  // die "there is no value for $name" };

	# Checksums, which are the default since version 18, serve instead of hints.
	@row{qw(is_reported shown)} = (0, 'off')
	  if $rule eq 'HINTS'
	  && $database->value($primary, 'SHOW data_checksums') eq 'on';
	push @rows, \%row
	  if defined $database->value($primary,
		"SELECT current_setting('$name', true)");
}
cmp_ok(scalar @rows, '>=', 20, 'the table is read');

# Appends lines to a file of these nodes, and returns a function that takes them out again.
sub edit
{
	my ($file, $lines, @ids) = @_;
	my %texts = map { $_ => slurp_file($_) }
	  map { $database->node($_)->data_dir . "/$file" } @ids;

	append_to_file($_, "$lines\n") foreach keys %texts;
	return sub {
		truncate $_, length $texts{$_}
		  or die "could not truncate $_: $!"
		  foreach keys %texts;
	};
}

# Waits until these nodes have recorded that they ran after the last edit.
sub run_on
{
	my $edited = time;

	foreach my $id (@_)
	{
		my $file = $database->state_directory($id) . '/state';
		$database->wait_for(sub { (stat $file)[9] > $edited + 1 },
			"node $id to renew its state");
	}
	return;
}

sub boot
{
	$database->stop_all('immediate');
	$database->start_all;
	$database->commit_row;
	return;
}

sub repair
{
	my ($undo) = @_;

	$undo->();
	$database->reload($_) foreach $database->ids;
	$primary = $database->wait_until_healthy;
	return;
}

sub boot_ok
{
	my ($file, @spoiled) = @_;
	my $undo =
	  edit($file, join("\n", map { "$_->{name} = '$_->{spoiled}'" } @spoiled),
		$database->ids);
	my $reported = join ', ',
	  map { $_->{name} } grep { $_->{is_reported} } @spoiled;
	my @offsets = map { $database->log_size($_) } $database->ids;

	run_on($database->ids) if grep { $_->{is_target} } @spoiled;
	boot();
	foreach my $id ($database->ids)
	{
		$database->reload($id);
		foreach my $row (@spoiled)
		{
			$database->value_is($id, "SHOW $row->{name}",
				$row->{shown}, "node $id runs with $row->{name} in $file");
			next if !$row->{is_reported};
			$database->log_ok(
				$id,
				qr/WARNING: +ignoring setting "$row->{name}"/,
				'... and warns',
				$offsets[$id]);
			$database->value_is($id,
				"SELECT pg_leader_awaits_restart('$row->{name}')",
				'f', '... and needs no restart');
		}
		$database->note_ok(
			$id,
			qr/overrides its configuration.*$reported/,
			'... which shows') if $reported;
	}
	repair($undo);
	return;
}

$database->ask($primary,
	q{SELECT pg_create_logical_replication_slot('feed', 'pgoutput')});
$database->wait_for_sql($_,
	q{SELECT count(*) = 1 FROM pg_replication_slots WHERE slot_name = 'feed'})
  foreach $database->ids;

# --- ALTER SYSTEM

foreach my $row (grep { $_->{is_reported} } @rows)
{
	like(
		(   $database->error(
				$_, "ALTER SYSTEM SET $row->{name} = '$row->{spoiled}'"))[0],
		qr/cannot change the configuration of a node .*$row->{name}/,
		"node $_ refuses to spoil $row->{name}") foreach $database->ids;
}
$database->ask(0, 'ALTER SYSTEM SET hot_standby = on');
my $undo = edit('postgresql.conf', 'hot_standby = off', 0);
like(
	($database->error(0, 'ALTER SYSTEM RESET hot_standby'))[0],
	qr/hot_standby is off/,
	'RESET does not uncover an unsuitable value');
$undo->();
$database->ask(0, 'ALTER SYSTEM RESET hot_standby');
like(($database->error(0, 'ALTER SYSTEM SET max_replication_slots = 1'))[0],
	qr/at least 2/, 'a slot is left for a clone');

$undo = edit('postgresql.conf', 'hot_standby = off', 0);
$database->reload(0);
$database->value_is(
	0,
	q{SELECT pending_restart AND NOT pg_leader_awaits_restart(name) FROM pg_settings}
	  . q{ WHERE name = 'hot_standby'},
	't',
	'no restart is pending for a value that it would correct');
$undo->();

# --- Edits, and what ALTER SYSTEM has written under an earlier version

if ($ENV{EACH_SETTING})
{
	foreach my $row (@rows)
	{
		boot_ok($_, $row) foreach qw(postgresql.conf postgresql.auto.conf);
	}
}

# The node's own default for the sync at a start yields to the administrator.
$database->value_is(
	0,        'SHOW recovery_init_sync_method',
	'syncfs', 'a start syncs whole file systems');
edit('postgresql.conf', 'recovery_init_sync_method = fsync', 0);

# PostgreSQL accepts only one recovery target.
boot_ok('postgresql.conf',
	grep { !$_->{is_target} || $_->{name} eq 'recovery_target' } @rows);
$database->value_is(
	0,       'SHOW recovery_init_sync_method',
	'fsync', 'a chosen method of syncing is kept');

$undo = edit('postgresql.auto.conf',
	"wal_level = replica\npg_leader.failover_slots = off", $primary);
$database->reload($primary);
$database->note_ok(
	$primary,
	qr/not survive a restart.*logical replication slots/,
	'a start would not know of a logical slot that does not fail over');
$undo->();

$database->ask_primary(q{SELECT pg_drop_replication_slot('feed')});
$database->wait_for_sql($_,
	q{SELECT count(*) = 0 FROM pg_replication_slots WHERE slot_name = 'feed'})
  foreach $database->ids;
$undo = edit('postgresql.auto.conf', <<'END', $database->ids);
wal_level = minimal
max_wal_senders = 0
max_connections = 15
max_locks_per_transaction = 10
pg_leader.heartbeat_interval = 1s
pg_leader.election_timeout_min = 3s
pg_leader.election_timeout_max = 2s
END
boot();
$database->value_is(0, 'SHOW wal_level',
	'replica', 'a cluster boots with minimal WAL, and lower limits');
$database->status_is(0, 'settings_in_force', 'f',
	'... and with timings that conflict');
repair($undo);

# --- One node alone

my ($standby) = $database->standbys($primary);
$undo = edit('postgresql.auto.conf', 'full_page_writes = off', $primary);
$database->ask($primary, q{SELECT pg_leader_set_config('work_mem', '5MB')});
$database->value_is($primary, 'SHOW work_mem',
	'5MB', 'a corrected value does not fail the trial of another');
$undo->();

$undo = edit('postgresql.auto.conf',
	"recovery_target = immediate\nrecovery_target_name = a", $standby);
$database->node($standby)->reload;
$database->note_ok(
	$standby,
	qr/not survive a restart.*multiple recovery targets/,
	'no start corrects two targets');
$undo->();
$database->reload($standby);
$database->wait_until_healthy;

$undo = edit('postgresql.auto.conf', 'wal_level = minimal', $standby);
$database->reload($standby);
remedy_ok(
	'start_prevented', \@all,
	qr/Correct that/,
	sub { $undo->(); $database->ask($standby, @_) },
	own => 1);

$undo = edit('postgresql.auto.conf', 'wal_level = minimal', $standby);
my $starts = $database->starts($standby);
kill 'KILL', $database->wait_for_process($standby, qr/checkpointer/);
$database->log_ok(
	$standby,
	qr/cannot restart the server/,
	'a restart in place awaits what it cannot correct');
$undo->();
$database->wait_for_restart($standby, $starts);
$database->wait_for_state($standby, 'streaming');

# The other nodes still run with the values of the last boot.
eventually
{
	my $output = (ctl('check', @all))[1];

	like(
		$output,
		qr/max_connections differs/,
		'check compares the values that were configured');
	unlike($output, qr/wal_level differs/, '... and no override');
};

my ($restored) = grep { $_ != $standby } $database->standbys($primary);
edit('postgresql.auto.conf', 'recovery_target = immediate', $restored);
run_on($restored);

# After a clean stop, pg_ctl of version 18 would report the refusal as a success.
$database->stop('immediate', $standby, $restored);
edit('postgresql.auto.conf', 'recovery_target = immediate', $standby);
append_to_file($database->node($restored)->data_dir . '/backup_label', '');
ok(!$database->try_start($standby),
	'a target that was given to a stopped node is not passed');
ok(!$database->try_start($restored), 'nor is that of a restored backup');
$database->log_ok($_, qr/FATAL: .*recovery_target is set/, "node $_ says why")
  foreach $standby, $restored;

$database->stop_all('immediate');
done_testing();
