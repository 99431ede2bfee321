# The upgrade of a cluster of "init" and "join" from version 0.3 or later, and the way back.
#
# check_upgrade_setup.pl TREE OLD-TREE HOSTS: run by check_upgrade.sh.
#
# Two voters and a witness, which "init" and "join" of version 0.3 or later have set up,
# are upgraded node by node under a writing client, and taken back.  If this broke, the new
# version would lose rows, slots, the stored membership or the shared configuration, could
# not work beside the old one, or would raise other alarms.

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::Ctl;
use PgLeader::Process;
use PgLeaderPromises;
use PgLeaderSession;
use PgLeader::Setup;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

my ($new_tree, $old_tree, $hosts, $new_build) = @ARGV;

# From version 0.6 on, the programs are built in a folder of their own.
my %program_of = (
	$old_tree =>
	  (grep { -e } glob "$old_tree/{,build/pg*/}src/bin/pg_leaderctl")[0],
	$new_tree => "$new_build/src/bin/pg_leaderctl");
my ($new_version, $old_version) =
  map { slurp_file("$_/pg_leader.control") =~ /^default_version = '(.*)'/m }
  $new_tree, $old_tree;
my $shares_config = $old_version ne '0.3';

# "check" warns of these slots, as nobody reads them, so its exit status would tell nothing.
my $has_slots = !$shares_config;

# The last release is upgraded with its own defaults.
my @copy_slots =
  $old_version eq '0.8' ? () : '--set=pg_leader.failover_slots=on';
my $bindir = $ENV{STAGE_BINDIR} =~ s{^.*/build/stage/}{}r;
my @nodes  = map { server("from_${old_version}_node$_" =~ tr/./_/r) } 0 .. 2;
my $voters =
	'dbname=postgres host='
  . join(',', map { $_->host } @nodes[ 0, 1 ])
  . ' port='
  . join(',', map { $_->port } @nodes[ 0, 1 ]);

sub on_host
{
	my ($id, $action) = @_;
	local $ENV{PATH} = "$hosts/$id/$bindir:$ENV{PATH}";

	return $action->($nodes[$id]);
}

sub value
{
	my ($id, $query) = @_;
	return $nodes[$id]->safe_psql('postgres', $query);
}

# As PgLeaderPromises asks a cluster.
sub ask
{
	my (undef, $id, $query) = @_;
	my $session = PgLeaderSession->new(
		host => $nodes[$id]->host,
		port => $nodes[$id]->port);

	return $session->query($query) // die $session->error;
}

sub promises
{
	my ($id, $tree) = @_;

	return [
		PgLeaderPromises::objects('main', $id),
		PgLeaderPromises::settings('main', $id),
		PgLeaderPromises::program($program_of{$tree})
	];
}

#
# The old version
#
on_host(
	0,
	sub {
		set_up_ok(shift, 'init', '--set=wal_level=logical', @copy_slots);
	});
on_host(1, sub { set_up_ok(shift, 'join', join_file($nodes[0])) });
on_host(2,
	sub { set_up_ok(shift, 'join', join_file($nodes[0]), '--role=witness') });

my $membership =
  "SELECT string_agg(node_id || ' ' || role, ', ' ORDER BY node_id) FROM pg_leader_nodes";
wait_until($_, "SELECT ($membership) = '0 voter, 1 voter, 2 witness'")
  foreach @nodes;
is(value($_, 'SELECT pg_leader_version()'),
	$old_version, "node $_ runs version $old_version")
  foreach 0 .. 2;
my $released = promises(0, $old_tree);

value(0, 'CREATE TABLE written (id bigint)');
if ($has_slots)
{
	value(0, "SELECT pg_create_physical_replication_slot('receiver', true)");
	value(0,
		"SELECT pg_create_logical_replication_slot('consumer', 'test_decoding')"
	);
}

# A pipe would fill up, and hold the client, while this test waits.
my $acknowledged = PostgreSQL::Test::Utils::tempdir() . '/acknowledged';
my $writer       = IPC::Run::start(
	PgLeader::Writer::command(
		"$voters target_session_attrs=read-write",
		1, 50),
	'<',
	\undef,
	'>',
	$acknowledged,
	'2>',
	"$acknowledged.errors");

my $primary          = 0;
my $is_extension_old = 1;

# The standby has what was written since this call, and could take over with the slots.
sub wait_until_healthy
{
	my $standby = $nodes[ 1 - $primary ];

	wait_until($nodes[$primary], 'SELECT takes_writes FROM pg_leader_status');
	my $last = value($primary, 'SELECT coalesce(max(id), 0) FROM written');
	wait_until($standby, "SELECT max(id) > $last + 20 FROM written");
	wait_until($standby,
		"SELECT count(*) = 2 FROM pg_replication_slots WHERE slot_name IN ('receiver', 'consumer')"
	) if $has_slots;
	wait_until($nodes[2],
		"SELECT leader_id = $primary FROM pg_leader_status");
	wait_until($nodes[$primary],
		'SELECT pg_leader_prepare_switchover(check_only => true) IS NOT NULL'
	);
	return;
}

sub install
{
	my ($id, $tree, $version) = @_;

	system_or_bail("$tree/script/dev/stage.sh",   "$hosts/$id");
	system_or_bail(qw(pg_ctl stop -s -m fast -D), $nodes[$id]->data_dir);
	halt($nodes[$id]);
	checks_agree(1, "node $id is down")
	  if $is_extension_old && $shares_config;
	on_host($id, sub { shift->start });
	wait_until_healthy();
	is(value($id, 'SELECT pg_leader_version()'),
		$version, "node $id runs version $version, and takes part");
	return;
}

sub switch_over
{
	my ($tree, $about) = @_;

	$primary = 1 - $primary;
	command_ok([ $program_of{$tree}, 'switchover', $primary, $voters ],
		$about);
	wait_until_healthy();
	return;
}

# The pg_leaderctl of that tree, as on the primary's host.
sub on_primary
{
	my ($tree, @arguments) = @_;

	return [ $program_of{$tree}, '-D',
		$nodes[$primary]->data_dir, @arguments ];
}

#
# What the nodes share
#
my $rules = slurp_file($nodes[0]->data_dir . '/pg_hba.conf');
my $round = 0;

# Each round changes a setting and adds a rule.  Those of the first round have to stay.
sub share
{
	my ($tree, $about) = @_;
	my $file = PostgreSQL::Test::Utils::tempdir() . '/rules';

	return if !$shares_config;
	$round++;
	append_to_file($file, $rules .= "local all user$round reject\n");
	command_ok(
		on_primary(
			$tree,                 qw(config set),
			"work_mem=${round}MB", $round == 1 ? 'temp_buffers=9MB' : ()),
		"$about shares a setting");
	command_ok(on_primary($tree, qw(config hba), $file), '... and rules');
	check_shared('... which both voters have');
	return;
}

sub check_shared
{
	my ($about) = @_;

	return if !$shares_config;
	wait_until($_, <<"END") foreach @nodes[ 0, 1 ];
SELECT current_setting('work_mem') = '${round}MB' AND current_setting('temp_buffers') = '9MB'
  AND count(*) = $round FROM pg_hba_file_rules WHERE auth_method = 'reject'
END
	pass($about);
	return;
}

#
# Monitoring raises the same alarms, until the extension is updated.
#
sub status_of_check
{
	my ($tree) = @_;
	my $output;

	IPC::Run::run(on_primary($tree, 'check'), '>&', \$output);
	return ($? >> 8, $output);
}

sub checks_agree
{
	my ($expected, $about) = @_;
	my (@old, @new);

	PgLeader::Process::poll(
		sub {
			@old = status_of_check($old_tree);
			@new = status_of_check($new_tree) if $old[0] == $expected;
			return @new && $new[0] == $expected;
		});
	is("$old[0] $new[0]", "$expected $expected", "both checks: $about")
	  or diag "old: $old[1]new: $new[1]";
	return;
}

sub compare_checks
{
	my ($libraries) = @_;
	my $standby = 1 - $primary;

	return if !$shares_config;
	checks_agree(0, "healthy, with $libraries libraries");

	# From 0.5 on, the settings of applications' sessions are compared too.
	my $of_sessions = $old_version eq '0.4' ? 0 : 1;
	foreach my $case (
		[ $of_sessions, 'search_path',             'other' ],
		[ 1,            'pg_leader.commit_quorum', 'off' ],
		[ 1,            'max_files_per_process',   500 ])
	{
		my ($expected, $name, $value) = @$case;

		value($standby,
			"ALTER SYSTEM SET $name = '$value'; SELECT pg_reload_conf()");
		wait_until($nodes[$standby],
			"SELECT setting = '$value' OR pending_restart FROM pg_settings WHERE name = '$name'"
		);
		checks_agree($expected, "a standby has another $name");
		value($standby, "ALTER SYSTEM RESET $name; SELECT pg_reload_conf()");
		checks_agree(0, '... no longer') if $expected != 0;
	}
	system_or_bail(@{ on_primary($old_tree, 'pause', '-q') });
	checks_agree(1, 'paused');
	system_or_bail(@{ on_primary($old_tree, 'resume', '-q') });
	return;
}

# Nothing is lost by surprise at a primary that neither copies its slots nor guards its unlogged tables.
sub check_refusals
{
	my $refuses = sub {
		my ($command, $words, $about) = @_;

		command_checks_all(
			on_primary($new_tree, @$command), 1,
			[qr/\A(?!.*restarting)/s],        [$words],
			"@$command refuses to $about");
	};

	value(0,
		"CREATE UNLOGGED TABLE scratch (id int PRIMARY KEY); INSERT INTO scratch VALUES (1)"
	);
	$refuses->(
		['restart'],
		qr/would reset its unlogged tables.*pg_leaderctl pause/s,
		'empty a table');
	value(0, 'TRUNCATE scratch');
	value(0,
		"SELECT pg_create_logical_replication_slot('early', 'test_decoding')"
	);
	value(0, 'CREATE TABLE unread AS SELECT 7 AS id');
	$refuses->(
		$_,
		qr/would lack "early".*"pg_leaderctl config set pg_leader.failover_slots=on"/s,
		'leave a slot behind'
	) foreach ['restart'], ['switchover'], ['step-down'], [qw(transfer 1)];
	foreach my $value (qw(off on))
	{
		system_or_bail(
			@{
				on_primary(
					$new_tree, qw(config set -q),
					"pg_leader.failover_slots=$value")
			});
		command_ok(
			on_primary($new_tree, qw(restart --dry-run)),
			"... but not once failover_slots is set to $value");
	}
	return;
}

wait_until_healthy();
share($old_tree, "version $old_version");
compare_checks('old');

#
# Node by node, the primary last.  Each version follows the other.
#
install(1, $new_tree, $new_version);
share($new_tree, 'the new program, at an old primary,');
check_refusals() if !@copy_slots;
switch_over($new_tree, 'an old primary hands over to the new version');
if (!@copy_slots)
{
	like(
		value(
			$primary,
			"SELECT data FROM pg_logical_slot_get_changes('early', NULL, NULL)"
		),
		qr/unread: INSERT: id\[integer\]:7/,
		'... and the slot follows with its changes');
	value($primary, "SELECT pg_drop_replication_slot('early')");
}
share($old_tree, 'the old program, at a new primary,');
install(2, $new_tree, $new_version);

# Version 0.3 shows its proof, which holds for the term.
my $term = value($primary, 'SELECT pg_leader_term()');
my ($name) = value(0, 'SELECT conninfo FROM pg_stat_wal_receiver') =~
  / application_name='?(pg_leader_0\S* [0-9a-f]{32})/;

# This login displaces the node's own stream.  If that returns at once, it displaces the login in turn.
sub refusal
{
	my $connection = $nodes[$primary]->connstr . ' replication=true';
	my $errors;

	foreach (1 .. 20)
	{
		(undef, $errors) = run_command(
			[
				qw(psql -Xc IDENTIFY_SYSTEM),
				"$connection application_name='$name'"
			]);
		last if $errors !~ /due to administrator command/;
	}
	return $errors;
}

is(refusal(), '', 'the proof of a node of 0.3 counts')
  if $old_version eq '0.3';
install(0, $new_tree, $new_version);
is(value($primary, 'SELECT pg_leader_term()'), $term, 'in the same term ...');
like(refusal(), qr/does not prove/, '... it is void once that is upgraded')
  if $old_version eq '0.3';
check_shared('the upgraded voters have what is shared');
compare_checks('new');

$is_extension_old = 0;
value($_, 'ALTER EXTENSION pg_leader UPDATE') foreach $primary, 2;
wait_until($_,
	"SELECT extversion = '$new_version' FROM pg_extension WHERE extname = 'pg_leader'"
) foreach @nodes;

# CHANGELOG.md names the successors of these.
my @withdrawn = ('command init', 'command join', 'option --force');
my $present   = [ @withdrawn, @{ promises($primary, $new_tree) } ];
is_deeply([ PgLeaderPromises::broken($released, $present) ],
	[],
	'all ' . @$released . " names of $old_version are kept, or withdrawn");
is( value($_, $membership),
	'0 voter, 1 voter, 2 witness',
	"node $_ has the membership") foreach 0 .. 2;

# As the manual says.  On the witness, a command then has only the role of the nodes.
on_host($primary, sub { set_up_ok(shift, 'setup', '--name=upgraded') });
my @on_witness =
  ($program_of{$new_tree}, '-D', $nodes[2]->data_dir);
command_like(
	[ @on_witness, 'list' ],
	$old_version eq '0.3'
	? qr/id0 .* standby .*upgraded .* primary .*id2 /s
	: qr/ standby .*upgraded .* primary .* witness /s,
	'the nodes are listed');
command_ok([ @on_witness, @$_ ], "@$_ needs no login")
  foreach ['pause'], ['resume'], [qw(history --verbose)];
share($new_tree, 'the new version');
switch_over($old_tree, 'the old pg_leaderctl works with the new version');

#
# The way back, and a failover to it
#
wait_until($_,
	"SELECT count(*) = 0 FROM pg_leader_findings WHERE code = 'login_unbound'"
) foreach @nodes;
wait_until($nodes[$primary],
	'SELECT bool_and(ssl) FROM pg_stat_replication JOIN pg_stat_ssl USING (pid)'
);
pass('the upgraded nodes have begun to demand channel binding');
foreach my $id (0 .. 2)
{
	on_host(
		$id,
		sub {
			system_or_bail(
				$program_of{$new_tree}, 'setup', '-D',
				$nodes[$id]->data_dir,
				'--set=primary_conninfo=channel_binding=disable');
		});
}
value($primary, "ALTER EXTENSION pg_leader UPDATE TO '$old_version'");
install(1, $old_tree, $old_version);
check_shared('the old version reads what the new one has shared');
share($old_tree, 'after the way back, the old program');
kill 'STOP', $nodes[0]{_pid};
kill 'KILL', PgLeader::Process::in_directory($nodes[0]->data_dir);
$primary = 1;
wait_until($nodes[$primary], 'SELECT takes_writes FROM pg_leader_status');
my $last = value($primary, 'SELECT max(id) FROM written');
wait_until($nodes[$primary], "SELECT max(id) > $last + 20 FROM written");
$writer->signal('TERM');
$writer->finish;

my @told   = slurp_file($acknowledged) =~ /^(\d+)/mg;
my %stored = map { $_ => 1 } split ' ', value($primary, 'TABLE written');
cmp_ok(scalar @told, '>', 100, 'the client has written all the time');
is_deeply([ grep { !$stored{$_} } @told ], [], 'no acknowledged row is lost');
if ($has_slots)
{
	my %decoded =
	  map { $_ => 1 } value($primary,
		"SELECT data FROM pg_logical_slot_get_changes('consumer', NULL, NULL)"
	  ) =~ /INSERT: id\[bigint\]:(\d+)/g;
	is_deeply([ grep { !$decoded{$_} } @told ],
		[], 'the logical slot has them all');
	is( value(
			$primary,
			"SELECT wal_status FROM pg_replication_slots WHERE slot_name = 'receiver'"
		),
		'reserved',
		'the physical slot has its WAL');
}
unlike_now(
	join('', map { server_log($_) } @nodes),
	qr/pg_rewind|pg_basebackup -|cannot be used|has less WAL/,
	'each node has kept its data');

done_testing();
