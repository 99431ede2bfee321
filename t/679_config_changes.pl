# A change of the shared configuration by pg_leaderctl expires unless a new login confirms it.
#
# Also, several commands may run at once, overridden values are tried, and values mean what they mean
# in postgresql.conf.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Configuration;
use PgLeader::Ctl;
use PgLeader::HeldWal;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster = PgLeader::Cluster->new;
my $primary = $cluster->start_database;
my $folder  = PostgreSQL::Test::Utils::tempdir();

sub stored
{
	my ($columns) = @_;
	return $cluster->ask_primary(
		"SELECT $columns FROM pg_leader_fetch_config()")->[0][0];
}

sub propose
{
	my ($changes, $lifetime) = @_;
	return $cluster->ask_primary(
		"SELECT pg_leader_propose_config('$changes', '$lifetime')")->[0][0];
}

sub await_version
{
	my ($version) = @_;

	$cluster->wait_for_sql($_,
		"SELECT node_version >= $version FROM pg_leader_fetch_config()")
	  foreach $cluster->running;
	return;
}

# Starts pg_leaderctl on the host of that node.
sub begin
{
	my ($id, @arguments) = @_;

	delete local @ENV{qw(PGHOST PGPORT PGDATABASE)};
	return IPC::Run::start(
		[ 'pg_leaderctl', '-D', $cluster->node($id)->data_dir, @arguments ]);
}

sub statuses
{
	my (@runs) = @_;

	$_->finish foreach @runs;
	return join ' ', map { $_->full_result(0) >> 8 } @runs;
}

sub can_log_in
{
	my ($id, $host) = @_;

	return system_log('psql', '-X', '-h', $host, '-p',
		$cluster->node($id)->port,
		'-d', 'postgres', '-c', '') == 0;
}

# On all hosts at once
is(statuses(map { begin($_, qw(config set work_mem=5MB)) } $cluster->ids),
	'0 0 0', 'the same change succeeds on all hosts at once');
is_now(stored('version'), 1, 'and makes one version');
is( statuses(
		begin(0, qw(config set deadlock_timeout=2s)),
		begin(1, qw(config set temp_buffers=9MB)),
		begin(2, qw(config set maintenance_work_mem=70MB))),
	'0 0 0',
	'so do different changes');
is_now(
	$cluster->value(
		$_,
		q{SELECT string_agg(value, ' ' ORDER BY name) FROM pg_leader_config WHERE state = 'applied'}
	),
	'2s 70MB 9MB 5MB',
	"node $_ has all of them") foreach $cluster->ids;
is_now(
	$cluster->value($_, 'SELECT on_probation FROM pg_leader_get_proposal()'),
	'f',
	"and node $_ knows that they are final") foreach $cluster->ids;

# A command leaves its queue at exit, and logs in again for that if its sessions have ended.
{
	my ($input, $output) = ('', '');
	my $in_queue =
	  q{FROM pg_stat_activity WHERE application_name ~ '^pg_leaderctl.config'};

	delete local @ENV{qw(PGHOST PGPORT PGDATABASE)};
	my $run = IPC::Run::start(
		[
			qw(pg_leaderctl config apply /dev/stdin -D),
			$cluster->node($primary)->data_dir
		],
		\$input,
		'>&',
		\$output);
	$cluster->wait_for_sql($_,
		"SELECT count(*) > 0 $in_queue AND state = 'idle'")
	  foreach $cluster->ids;
	$cluster->ask($_, "SELECT pg_terminate_backend(pid, 60000) $in_queue")
	  foreach $cluster->ids;
	$run->finish;
	like(
		$run->full_result(0) . " $output",
		qr/\A256 .*the file is empty/s,
		'a command that has lost its sessions ends with its own exit status');
}

# A second change begins before the first one commits.
my $open = $cluster->open_session($primary,
	q{BEGIN; SELECT pg_leader_set_config('deadlock_timeout', '3s')});
my $rival = start_client($cluster, $primary, 'rival',
	q{SELECT pg_leader_set_config('maintenance_work_mem', '71MB')});
$cluster->wait_for_sql($primary,
	q{SELECT count(*) > 0 FROM pg_locks WHERE NOT granted});
$open->query('COMMIT') // die $open->error;
$open->close;
$rival->{run}->finish;
like_now(stored('settings'), qr/(?=.*'3s')(?=.*'71MB')/s,
	'a change that has waited for another transaction builds on it')
  or diag $rival->{output};
await_version(stored('version'));

# Values
typed_ok(
	$cluster, 0,
	[
		qw(config set pg_leader.stall_timeout=90000 temp_buffers=200),
		"\twork_mem\t= 6MB\t# for reports",
		q{trial.a = 'it''s # \101\\\\'  # a comment},
		q{trial.b='/my bin/x' %p "y"},
		'trial.c=a#b'
	],
	0,
	qr/stall_timeout +\| 90000ms .*temp_buffers +\| 1600kB /s,
	'a bare number is shown with its unit');
is( $cluster->value(
		1,
		q{SELECT string_agg(current_setting(name), '|')}
		  . q{ FROM unnest('{work_mem,trial.a,trial.b,trial.c}'::text[]) AS name}
	),
	q{6MB|it's # A\|'/my bin/x' %p "y"|a#b},
	'lines of postgresql.conf keep their meaning, and other words are literal'
);
typed_ok($cluster, 0, [ qw(config set), $_ ],
	3, qr/not quoted/, "refused: $_")
  foreach q{search_path = 'a', 'b'}, q{search_path = a, b # c},
  q{search_path = 'a};

typed_ok(
	$cluster, 0, [qw(config set pre_auth_delay=1)],
	1,
	qr/hint: Set it on one node/,
	'no role is suggested for a setting of the server');

# Overridden values
my ($libraries) = run_command([qw(pg_config --pkglibdir)]);
foreach my $id ($cluster->ids)
{
	mkdir "$folder/$id";
	symlink "$libraries/plpgsql.so", "$folder/$id/extra.so"
	  if $id != $primary;
	$cluster->ask($id, "ALTER SYSTEM SET $_")
	  foreach "dynamic_library_path = '\$libdir:$folder/$id'",
	  'session_preload_libraries = plpgsql';
}
typed_ok(
	$cluster,
	1,
	[qw(config set session_preload_libraries=plpgsq)],
	1,
	qr/overrides.*plpgsq.*nothing was changed/s,
	'a value is tried although all nodes override it');
like(
	(   $cluster->error(
			$primary,
			q{SELECT pg_leader_set_config('session_preload_libraries', 'plpgsq')}
		))[0],
	qr/overrides/,
	'also in SQL');
typed_ok(
	$cluster,
	1,
	[qw(config set --dry-run session_preload_libraries=extra)],
	0,
	qr/must keep its own value.*extra/,
	'one host may override a value that does not suit it');
symlink "$libraries/plpgsql.so", "$folder/$primary/extra.so";
$cluster->ask($_, 'ALTER SYSTEM RESET session_preload_libraries')
  foreach $cluster->ids;

$cluster->ask($_, 'ALTER SYSTEM SET default_transaction_read_only = off')
  foreach $cluster->ids;
typed_ok(
	$cluster,
	1,
	[qw(config set default_transaction_read_only=on)],
	1,
	qr/accept no writes.*nothing was changed/s,
	'an overridden value is tried in a session too');

# Proposals in SQL
$cluster->ask_primary('CREATE ROLE watcher IN ROLE pg_monitor');
like(
	($cluster->error($primary, "SET LOCAL ROLE watcher; SELECT $_"))[0],
	qr/permission denied/,
	"others cannot call $_"
) foreach q{pg_leader_propose_config('{}')}, 'pg_leader_confirm_config(1)';
like(
	(   $cluster->error(
			$primary, "SELECT pg_leader_propose_config('{}', '$_')"))[0],
	qr/between 1 and 60/,
	"a lifetime of $_ is refused") foreach '0.9 s', '61 s', '1 day 5 s';

my $version    = propose('{"work_mem": "7MB"}', '2 s');
my %signatures = (
	'no signature'            => q{''},
	'that of another version' =>
	  qq{pg_leader_sign_config('"confirm"', $version - 1)},
	'that of a change' => qq{pg_leader_sign_config('{}', $version)});
foreach my $name (sort keys %signatures)
{
	my $signature = $cluster->value($primary, "SELECT $signatures{$name}");

	like(
		(   $cluster->error(
				$primary,
				"SET LOCAL ROLE pgleader; SELECT pg_leader_confirm_config($version, '$signature')"
			))[0],
		qr/must be superuser/,
		"the role of the nodes cannot confirm with $name");
}
$cluster->ask_primary(q{SELECT pg_leader_set_config('temp_buffers', '10MB')});
like_now(
	stored('settings'),
	qr/'10MB'.*work_mem = '6MB'/s,
	'a change waits for a proposal to expire, and does not make it final');
like(
	($cluster->error($primary, "SELECT pg_leader_confirm_config($version)"))
	[0],
	qr/undone, as no new login has confirmed it within 2 s/,
	'a confirmation that comes too late fails');
is_now(
	$cluster->value(
		$primary, 'SELECT expires_in IS NULL FROM pg_leader_get_proposal()'),
	't',
	'a change by a released function is final');
await_version(stored('version'));

# No login works, on any node, not even that of the nodes.  Each node has to try the proposal within its lifetime.
$version = propose('{"session_preload_libraries": "extra"}', '15 s');
await_version($version);
unlink map { "$folder/$_/extra.so" } $cluster->ids;
ok(!can_log_in($primary, '127.0.0.1'), 'a proposal locks everybody out');
$cluster->wait_for(sub { can_log_in($_, '127.0.0.1') }, 'a login')
  foreach $cluster->ids;
await_version($version + 1);
unlike_now(stored('settings'), qr/extra/, 'it expires all the same');
$cluster->wait_for_log($primary, qr/taking back version $version /, 0);

$version = propose('{"work_mem": "8MB"}', '15 s');
setting_ok($cluster, work_mem => '8MB', 'a proposal reaches all nodes');
$cluster->power_off($primary);
$cluster->rejoin($primary);
$primary = $cluster->wait_for_primary;
await_version($version + 1);
setting_ok($cluster, work_mem => '6MB', 'and expires after a failover');

# A node that gives no verdict keeps the command waiting, so that it can be killed.
append_to_file("$folder/local", "local all all trust\n");
my ($standby) = $cluster->standbys($primary);
my $worker = $cluster->wait_for_process($standby, qr/failover worker/);
PgLeader::Process::suspend($worker);
my $command = IPC::Run::start(
	[
		qw(pg_leaderctl config hba -h 127.0.0.1 -p),
		$cluster->node($primary)->port,
		"$folder/local"
	]);
$cluster->wait_for(sub { !can_log_in($primary, '127.0.0.1') }, 'the lockout');
$command->signal('KILL');
$command->finish;
kill 'CONT', $worker;
is_now(
	$cluster->value(
		$primary,
		q{SELECT expires_in <= '30 s' FROM pg_leader_get_proposal()}),
	't',
	'the change of a command that was killed is going to expire');
$cluster->wait_for_sql($primary,
	q{SELECT note ~ 'not confirmed yet, and expires in \d+ s' FROM pg_leader_status}
);
append_to_file($cluster->node($primary)->data_dir . '/pg_hba.conf',
	"host all rescuer 127.0.0.1/32 trust\n");
$cluster->ask_primary(
	q{SELECT pg_leader_undo_config(version, 'the test goes on') FROM pg_leader_get_proposal()}
);
await_version(stored('version'));
$cluster->wait_for_sql($primary,
	q{SELECT concat(note) !~ 'not confirmed yet' FROM pg_leader_status});
$cluster->wait_for_log($primary,
	qr/reverting an edit.*\n.*loses line \d+, "host all rescuer /, 0);
like(slurp_file($cluster->state_directory($primary) . '/config.edited.1'),
	qr/rescuer/, 'an edit that goes with a proposal is logged and kept');

# pg_restore --clean
$cluster->ask_primary(q{SELECT pg_leader_rename_node(0, 'first')});
my $settings = stored('settings');
my @server   = (
	'-h', '127.0.0.1', '-p', $cluster->node($primary)->port,
	'-d', 'postgres');
system_or_bail('pg_dump', @server, '-Fc', '-f', "$folder/dump");
foreach my $options ([], ['--single-transaction'])
{
	command_ok(
		[ 'pg_restore', @server, '--clean', @$options, "$folder/dump" ],
		"pg_restore --clean @$options");
	is_now(
		stored(
			'settings || (SELECT name FROM pg_leader_get_servers() WHERE node_id = 0)'
		),
		"${settings}first",
		'keeps the shared configuration and the names');
}

# The author knows a password that the nodes do not.
$cluster->ask_primary(q{ALTER ROLE CURRENT_USER PASSWORD 'made up'});
append_to_file("$folder/password",
	"local all all scram-sha-256\nhost all all samenet trust\n");
typed_ok(
	$cluster,
	$primary,
	[ qw(config hba), "$folder/password" ],
	1,
	qr/undone, as its author could no longer log in/,
	'rules that ask for a password are undone if the author has none');
local $ENV{PGPASSWORD} = 'made up';
typed_ok($cluster, $primary, [ qw(config hba), "$folder/password" ],
	0, qr/applied/, 'and stay if the author has it');

done_testing();
