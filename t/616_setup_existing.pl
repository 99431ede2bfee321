# "pg_leaderctl setup", host by host, on an existing primary and its standbys.
#
# If this broke, the command would harm a database that is in use,
# or leave it with a cluster that cannot fail over.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Ctl;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my ($primary, $standby, $clone, $stray) =
  map { server($_) } qw(primary standby clone stray);
my $folder = PostgreSQL::Test::Utils::tempdir_short();

sub configuration
{
	my ($server) = @_;
	return join '', map { slurp_file($_) } glob $server->data_dir . '/*.conf';
}

sub nodes
{
	return $primary->safe_psql('postgres',
		"SELECT string_agg(role, ' ' ORDER BY node_id) FROM pg_leader_nodes");
}

# A primary with a synchronous standby, as Patroni leaves them.
$primary->init(allows_streaming => 1, extra => ['--wal-segsize=1']);
$primary->append_conf('postgresql.conf',
	"log_statement = all\nmax_worker_processes = 12\nwal_keep_size = 128MB\nwork_mem = 5MB"
);
$primary->append_conf('postgresql.auto.conf',
	"shared_preload_libraries = 'pg_stat_statements'");
$primary->append_conf('patroni.dynamic.json', '{"slots": {"backup": {}}}');
$primary->start;
$primary->safe_psql(
	'postgres', q{
	SELECT pg_create_physical_replication_slot(name, true)
		FROM unnest('{standby,lost,backup}'::text[]) AS name;
	CREATE TABLE kept AS SELECT 1 AS id;
	CREATE UNLOGGED TABLE scratch AS SELECT 1 AS id});
$primary->backup('backup');
$standby->init_from_backup($primary, 'backup', has_streaming => 1);
$standby->append_conf('postgresql.conf', 'primary_slot_name = standby');
$standby->start;
$primary->wait_for_catchup($standby);
$primary->append_conf('postgresql.conf', "synchronous_standby_names = '*'");
$primary->reload;

# The first node
wait_until($primary, "SELECT sync_state = 'sync' FROM pg_stat_replication");
set_up_fails(
	$primary,
	[ to_create() ],
	qr/^1 .*wait for more standbys than the cluster would have/s,
	'a lone host does not end its synchronous commits');
$primary->append_conf('postgresql.conf', "synchronous_standby_names = ''");
$primary->reload;
wait_until($primary, "SELECT sync_state = 'async' FROM pg_stat_replication");

my $before = configuration($primary);
set_up_fails(
	$standby,
	[ to_create() ],
	qr/^1 .*this server is a standby/s,
	'setup needs a primary');

my ($input, $output) = ("SELECT 'connected';\n", '');
my $patroni = IPC::Run::start(
	[
		'psql', '-XAt',
		$primary->connstr('postgres') . ' application_name=Patroni'
	],
	\$input,
	\$output,
	IPC::Run::timeout($PostgreSQL::Test::Utils::timeout_default));
$patroni->pump until $output =~ /connected/;
set_up_fails(
	$primary,
	[ to_create() ],
	qr/^1 .*Patroni still manages/s,
	'Patroni has to be gone');
$patroni->finish;
wait_until($primary,
	"SELECT count(*) = 0 FROM pg_stat_activity WHERE application_name = 'Patroni'"
);

like(
	set_up_ok($primary, to_create(), '--dry-run'),
	qr/comment out shared_preload_libraries/,
	'a dry run shows the changes');
ok( configuration($primary) eq $before && !-e join_file($primary),
	'neither that nor the refusals have changed anything');

my $of_alter_system = $primary->data_dir . '/postgresql.auto.conf.tmp';
append_to_file($of_alter_system, '');
set_up_ok($primary, to_create());
is($primary->safe_psql('postgres', 'TABLE scratch'),
	1, 'setup keeps the rows of an unlogged table');
ok(unlink($of_alter_system),
	'setup leaves the temporary file of ALTER SYSTEM alone');
is_now(
	$primary->safe_psql(
		'postgres', q{
		SELECT current_setting('shared_preload_libraries'), current_setting('max_worker_processes'),
			current_setting('wal_keep_size'), takes_writes, string_agg(slot_name, ',' ORDER BY slot_name)
		FROM pg_leader_status, pg_replication_slots WHERE NOT temporary GROUP BY takes_writes}
	),
	'pg_stat_statements,pg_leader|18|1GB|t|backup,standby',
	'setup keeps libraries, workers and the slots that are needed');
unlike(
	configuration($primary),
	qr/^synchronous_standby_names/m,
	'the list of synchronous standbys cannot return');

my $file       = join_file($primary);
my $text       = slurp_file($file);
my ($password) = $text =~ /^password=(\w+)$/m;
is((stat $file)[2] & 0777, 0600, 'the join file is private');
unlike_now(server_log($primary), qr/$password|SCRAM-SHA-256\$/,
	'the password is not logged');

my $started =
  $primary->safe_psql('postgres', 'SELECT pg_postmaster_start_time()');
set_up_ok($primary, to_create());
is( $primary->safe_psql('postgres', 'SELECT pg_postmaster_start_time()')
	  . slurp_file($file),
	$started . $text,
	'a second setup changes nothing');

# What a host that joins is told
foreach my $case (
	[ 'password', 1, qr/does not accept the password/ ],
	[ 'secret',   1, qr/the secret in the join file is not that of server/ ],
	[ 'format',   3, qr/is not a join file/ ])
{
	my ($key, $status, $message) = @$case;

	append_to_file("$folder/$key", $text =~ s/^$key=/$key=00/mr);
	set_up_fails(
		$clone,
		[ to_join("$folder/$key") ],
		qr/^$status .*$message/s,
		"a wrong $key is named");
}

# Waits for the reload, which a new session shows.
sub set_hba
{
	my ($lines, $work_mem) = @_;

	unlink $primary->data_dir . '/pg_hba.conf';
	$primary->append_conf('pg_hba.conf',     $lines);
	$primary->append_conf('postgresql.conf', "work_mem = $work_mem");
	$primary->reload;
	wait_until($primary, "SELECT current_setting('work_mem') = '$work_mem'");
	return;
}
my $hba = slurp_file($primary->data_dir . '/pg_hba.conf');
set_hba("local all all trust\nhost postgres pgleader all scram-sha-256",
	'6MB');
set_up_fails(
	$clone,
	[ to_join($file) ],
	qr/^1 .*pg_hba\.conf of server \S+ does not admit/s,
	'a missing line for replication is named');
set_hba($hba, '7MB');

$stray->init_from_backup($primary, 'backup');
set_up_fails(
	$stray,
	[ to_join($file) ],
	qr/^1 .*a copy of this database that is not a standby/s,
	'a copy that may have commits of its own is kept');
$stray->set_standby_mode;
$stray->start;
$stray->promote;
$stray->safe_psql('postgres', 'CHECKPOINT');
$stray->stop;
$stray->set_standby_mode;
$stray->start;
set_up_fails(
	$stray,
	[ to_join($file) ],
	qr/^1 .*has diverged from the cluster/s,
	'and so is a standby of another timeline');
$stray->stop('immediate');
ok_now(
	nodes() eq 'voter' && !-e $clone->data_dir,
	'these joins have changed nothing');

# An existing standby.  It has paused its replay, as setup has raised max_worker_processes.
wait_until($standby, 'SELECT pg_is_wal_replay_paused()');
my $long = "$folder/" . 'x' x 110;
mkdir $long or die "could not create $long: $!";
set_up_fails(
	$standby,
	[ to_join($file), "--set=unix_socket_directories=$long" ],
	qr/^1 .*could not start.*keeps the primary's limits.*were undone/s,
	'a standby that does not start as a node runs as before');
my $table = $standby->data_dir . '/'
  . $primary->safe_psql('postgres', "SELECT pg_relation_filepath('kept')");
link $table, $standby->basedir . '/table' or die "could not link $table: $!";
like(
	set_up_ok($standby, to_join($file)),
	qr/when a third node has joined/,
	'the second node waits for a third');
is((stat $table)[3], 2, 'the standby has kept its files');
is( $primary->safe_psql(
		'postgres',
		'SELECT slot_name FROM pg_replication_slots WHERE NOT temporary'),
	'backup',
	'and has dropped its slot');

# A clone, which fails once and is killed once
my $unreadable = $primary->data_dir . '/unreadable';
append_to_file($unreadable, 'x');
chmod 0, $unreadable;
set_up_fails(
	$clone,
	[ to_join($file) ],
	qr/^1 .*could not clone.*changes of this run were undone/s,
	'a join that fails is undone');
ok_now(nodes() eq 'voter replica' && !-e $clone->data_dir,
	'... in the cluster and on its host');
unlink $unreadable;

$output = '';
my $join = IPC::Run::start(
	[ 'pg_leaderctl', options_of($clone), to_join($file) ],
	'<', \undef, '>&', \$output,
	init => sub { setpgrp },
	IPC::Run::timeout($PostgreSQL::Test::Utils::timeout_default));
$join->pump until $output =~ / kB /;
kill 'KILL', -$join->{KIDS}[0]{PID};
$join->finish;

like(
	set_up_ok($clone, to_join(join_file($standby))),
	qr/node 2 has joined as a voter/,
	'the next run completes it, with the file of any node');
wait_until($primary,
	"SELECT count(*) = 3 FROM pg_leader_nodes WHERE role = 'voter'");
is( $clone->safe_psql(
		'postgres', "SELECT current_setting('work_mem'), count(*) FROM kept"),
	'7MB|1',
	"the clone has the primary's data and settings");

my @servers = ($primary, $standby, $clone);
my (undef, $findings) = ctl(
	qw(check -d postgres),
	-h => join(',', map { $_->host } @servers),
	-p => join(',', map { $_->port } @servers));
like($findings, qr/^The cluster/m, 'check has run');
unlike(
	$findings,
	qr/\[(login|rewind|workers|configuration)\]|WARNING \[settings\]/,
	'each node can log in at each other, and be rewound from it');

done_testing();
