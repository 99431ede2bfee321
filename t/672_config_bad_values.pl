# No value of the shared configuration stops a cluster, or locks its administrator out.
#
# A client writes all the time.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Configuration;
use PgLeader::Ctl;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster = PgLeader::Cluster->new;
my $primary = $cluster->start_database;
my $writer  = PgLeader::Writer->start($cluster);
my $folder  = PostgreSQL::Test::Utils::tempdir();

sub has_huge_pages
{
	return slurp_file('/proc/meminfo') =~ /^Hugetlb:\s+[1-9]/m;
}

sub has_setting
{
	my ($name) = @_;
	return $cluster->value($primary,
		"SELECT count(*) FROM pg_settings WHERE name = '$name'");
}

# Refused before the commit
foreach my $case (
	[ 'work_mem=16mb',              qr/invalid value/ ],
	[ 'wrok_mem=16MB',              qr/unrecognized/ ],
	[ 'pg_leader.stall_timeuot=5s', qr/unrecognized/ ],
	[
		'shared_preload_libraries=pg_stat_statments,pg_leader',
		qr/pg_stat_statments/
	],
	[ 'session_preload_libraries=auto_explian', qr/auto_explian/ ],
	[ 'local_preload_libraries=auto_explian',   qr/auto_explian/ ],
	[
		'shared_preload_libraries=pg_stat_statements',
		qr/must include pg_leader/
	],
	[ 'max_connections=2',                  qr/less than "?max_connections/ ],
	[ 'wal_level=minimal',                  qr/wal_level/ ],
	[ 'fsync=off',                          qr/fsync is off/ ],
	[ 'max_wal_senders=2',                  qr/max_wal_senders is 2/ ],
	[ 'pg_leader.election_timeout_min=50s', qr/conflicting/ ],
	[ 'ssl=on',                             qr/certificate|not supported/ ],
	[ 'shared_buffers=7TB',                 qr/MB of shared memory/ ],
	has_huge_pages() ? () : [ 'huge_pages=on', qr/MB of huge pages/ ],
	[ 'max_locks_per_transaction=100000000', qr/MB of shared memory/ ],
	[ 'logging_collector=on log_directory=/proc/logs', qr/log_directory/ ],
	[ 'max_worker_processes=2',                        qr/at least 7/ ],
	[ 'recovery_min_apply_delay=1h',                   qr/cannot be shared/ ],
	[ 'default_transaction_isolation=serializable',    qr/in a hot standby/ ],
	[ 'default_transaction_read_only=on',              qr/accept no writes/ ],
	[ 'statement_timeout=60',     qr/statement timeout; is a unit missing/ ],
	[ 'idle_session_timeout=600', qr/unit missing/ ],
	[ 'idle_in_transaction_session_timeout=30', qr/session could not work/ ],
	has_setting('transaction_timeout')
	? [ 'transaction_timeout=30', qr/session could not work/ ]
	: (),
	has_setting('restrict_nonsystem_relation_kind')
	? [ 'restrict_nonsystem_relation_kind=view', qr/pg_leader_status/ ]
	: (),
	[ 'recovery_end_command=/no/such/script', qr/cannot be shared/ ],
	[
		'shared_preload_libraries=pg_leader,plpgsql plpgsql.check_asserts=banana',
		qr/requires a Boolean/
	],
	[
		'shared_preload_libraries=pg_leader,plpgsql plpgsql.check_aserts=on',
		qr/invalid configuration parameter name/
	],
	[ 'pre_auth_delay=60',                 qr/cannot be shared/ ],
	[ 'wal_sender_timeout=1',              qr/unit missing/ ],
	[ 'superuser_reserved_connections=99', qr/reserved connections/ ],
	[ 'archive_library=basic_archiv',      qr/basic_archiv/ ],
	[ 'include=/dev/null',                 qr/unrecognized/ ],
	[ "search_path=a\nfsync=off",          qr/newline/ ])
{
	my ($words, $pattern) = @$case;

	typed_ok(
		$cluster, 1, [ qw(config set), split / /, $words ],
		1,
		qr/$pattern.*nothing was changed/s,
		"refused: $words" =~ tr/\n/ /r);
	$writer->wait_for_rows(1);
}
typed_ok(
	$cluster,
	1,
	[ qw(config set --dry-run statement_timeout=5s), 'search_path="a b\\"' ],
	0,
	qr/would start/,
	'a time limit that a client can keep is accepted');
append_to_file("$folder/typo", "local all all trsut\n");
typed_ok(
	$cluster, 1, [ qw(config hba), "$folder/typo" ],
	1,
	qr/trsut.*nothing was changed/s,
	'refused: a mistyped rule');
typed_ok(
	$cluster, 1, [qw(config hba -)], 1,
	qr/no rule.*nothing was changed/s,
	'refused: no input');
append_to_file("$folder/one", "host all app samenet scram-sha-256\n");
typed_ok(
	$cluster, 1, [ qw(config hba), "$folder/one" ],
	1,
	qr/replaces all rules.*nothing was changed/s,
	'refused: only the rule that is to be added');
append_to_file("$folder/tls",
	"local all all trust\nhostssl all all samenet trust\n");

# A node's own certificate would serve such rules, but not nodes that name an authority.
foreach my $id ($cluster->ids)
{
	my $conninfo = $cluster->value($id, 'SHOW primary_conninfo');
	$cluster->ask($id,
		"ALTER SYSTEM SET primary_conninfo = \$\$$conninfo sslrootcert=missing\$\$"
	);
}
typed_ok(
	$cluster, 1, [ qw(config hba), "$folder/tls" ],
	1,
	qr/ssl would be off.*nothing was changed/s,
	'refused: rules that need TLS');
$cluster->ask($_, 'ALTER SYSTEM RESET primary_conninfo')
  foreach $cluster->ids;

# Hosts that differ: node 2 lacks a library.
my ($libraries) = run_command([qw(pg_config --pkglibdir)]);
foreach my $id ($cluster->ids)
{
	mkdir "$folder/$id";
	symlink "$libraries/plpgsql.so", "$folder/$id/extra.so" if $id != 2;
	$cluster->ask($id,
		qq{ALTER SYSTEM SET dynamic_library_path = '\$libdir:$folder/$id'});
}
typed_ok(
	$cluster, 0, [qw(config set session_preload_libraries=extra)],
	1,
	qr/node 2 could not start.*nothing was changed/s,
	'each node verifies first');
is_now(
	$cluster->value($primary, 'SELECT version FROM pg_leader_fetch_config()'),
	0,
	'none of this was committed');

# Undone after the commit
$cluster->ask_primary(
	q{SELECT pg_leader_set_config('session_preload_libraries', 'extra'), pg_leader_set_config('work_mem', '5MB')}
);
$cluster->wait_for_sql($_,
	q{SELECT node_version = 2 AND settings = '' AND refusal ~ 'node 2.*extra' FROM pg_leader_fetch_config()}
) foreach $cluster->ids;
setting_ok(
	$cluster,
	work_mem => '4MB',
	'in SQL, the whole transaction is undone when a node refuses');

# In SQL, only the primary tries a value.  Its own defaults must not hide the outcome.
$cluster->ask_primary(
	'ALTER ROLE pgleader SET default_transaction_read_only = on');
foreach my $case (
	[ 'default_transaction_isolation', 'serializable', qr/in a hot standby/ ],
	[ 'statement_timeout',             '60',           qr/statement timeout/ ]
  )
{
	my ($name, $value, $pattern) = @$case;

	like(
		join(
			' ',
			$cluster->error(
				$primary, "SELECT pg_leader_set_config('$name', '$value')")),
		$pattern,
		"the primary alone refuses $name = $value");
}
$cluster->ask_primary(
	'ALTER ROLE pgleader RESET default_transaction_read_only');
typed_ok(
	$cluster, 1, [qw(config set db_user_namespace=on)],
	1,
	qr/was undone.*could no longer log in/,
	'a setting that makes logins fail is undone'
) if has_setting('db_user_namespace');

append_to_file("$folder/closed", "local all app trust\n");
my $rules_file = $cluster->node(1)->data_dir . '/pg_hba.conf';
my $rules      = slurp_file($rules_file);
typed_ok(
	$cluster,
	1,
	[ qw(config hba), "$folder/closed" ],
	1,
	qr/was undone.*could no longer log in/,
	'rules that lock out the host\'s administrator are undone');
is(slurp_file($rules_file), $rules, 'and the file is as it was');

append_to_file("$folder/local", "local all all trust\n");
typed_ok(
	$cluster, 1, [ qw(config hba --dry-run), "$folder/local" ],
	0,
	qr/would remove: host +all +all +127/,
	'the rules that would go are shown');
my ($status, undef, $errors) = ctl(
	qw(config hba -h 127.0.0.1 -p),
	$cluster->node(0)->port,
	"$folder/local");
like(
	"$status $errors",
	qr/^1 .*was undone, as its author could no longer log in/s,
	'and so are those that lock out a remote one');

my $version_query = 'SELECT version FROM pg_leader_fetch_config()';
my $version       = $cluster->value(0, $version_query);
my $command       = IPC::Run::start(
	[
		qw(pg_leaderctl config hba -h 127.0.0.1 -p),
		$cluster->node(0)->port,
		"$folder/local"
	],
	'>&',
	\my $output);
$cluster->wait_for_sql(0, "SELECT ($version_query) > $version");
$command->signal('TERM');
$command->finish;
like($output, qr/was undone/, '... also if a signal comes after the commit');
is( $cluster->node($_)->safe_psql(
		'postgres',
		'SELECT 1',
		extra_params => [
			'-d',
			'host=127.0.0.1 dbname=postgres port=' . $cluster->node($_)->port
		]),
	1,
	"who logs in at node $_ again") foreach $cluster->ids;

# The power fails during a probation.
$cluster->power_off(1);
my $state = $cluster->state_directory(1);
rename $rules_file, "$state/config.former_hba" or die "could not rename: $!";
append_to_file("$state/config.former", '');
append_to_file($rules_file,            "local all all reject\n");
$cluster->rejoin(1);
is(slurp_file($rules_file), $rules,
	'files whose probation was interrupted are taken back');

# A node that was down refuses alone.
$cluster->stop('fast', 2);
typed_ok(
	$cluster, 0,
	[
		qw(config set work_mem=6MB),
		'shared_preload_libraries=extra,pg_leader'
	],
	0,
	qr/pg_leader,extra/,
	'pg_leader becomes the first library');
$cluster->rejoin(2);
$cluster->note_ok(
	2,
	qr/refuses version \d+ .*extra/,
	'a node that returns refuses what it cannot load');
typed_ok(
	$cluster, 0, [qw(config show)], 1,
	qr/pending restart.*refused: .*extra/s,
	'the others keep it');
symlink "$libraries/plpgsql.so", "$folder/2/extra.so";
$cluster->node(2)->reload;
$cluster->wait_for_sql(2, q{SELECT note IS NULL FROM pg_leader_status});
setting_ok(
	$cluster,
	work_mem => '6MB',
	'it takes it once its host is repaired');

# Starts that fail
$cluster->stop('fast', 2);
append_to_file($cluster->node(2)->data_dir . '/recovery.signal', '');
is( system_log('timeout', $PostgreSQL::Test::Utils::timeout_default,
		'postgres', '-D', $cluster->node(2)->data_dir) >> 8,
	1,
	'a start that fails for another reason ends');
like(slurp_file($cluster->node(2)->data_dir . '/pg_leader.shared.conf'),
	qr/extra/, 'and leaves the shared settings');
unlink $cluster->node(2)->data_dir . '/recovery.signal', "$folder/2/extra.so";
$cluster->rejoin(2);
$cluster->note_ok(
	2,
	qr/did not start with it/,
	'a server starts although a new library has gone');
is($cluster->value(2, 'SHOW work_mem'),
	'6MB', 'and keeps what reloads have changed');
typed_ok($cluster, 0, [qw(config reset shared_preload_libraries)],
	0, qr/applied/, 'a reset ends that');

typed_ok(
	$cluster,
	0,
	[qw(config set logging_collector=on log_filename=missing/log)],
	0,
	qr/pending restart/,
	'no trial finds a missing directory in log_filename');
my @starts = map { $cluster->starts($_) } $cluster->ids;
typed_ok(
	$cluster, 0, ['restart'], 1,
	qr/did not start with it.*No further node/s,
	'a rolling restart stops at the first node');
is_now(scalar(grep { $cluster->starts($_) != $starts[$_] } $cluster->ids),
	1, 'and leaves the others alone');

$cluster->stop_all('immediate');
$cluster->start($cluster->ids);
$writer->wait_for_rows(5);
$cluster->note_ok(
	$_,
	qr/did not start with it/,
	"node $_ survives a restart of all nodes") foreach $cluster->ids;

$cluster->ask_primary(
	q{SELECT pg_replication_origin_create('origin' || n) FROM generate_series(1, 11) AS n}
);
my $origins =
  $cluster->node(0)->pg_version >= 18
  ? 'max_active_replication_origins'
  : 'max_replication_slots';
like(
	(   $cluster->error(
			$cluster->wait_for_primary,
			"SELECT pg_leader_set_config('$origins', '11'), pg_leader_reset_config('$origins')"
		))[0],
	qr/own value is too low/,
	'a reset is verified too');
$cluster->ask_primary(
	'SELECT pg_replication_origin_drop(roname) FROM pg_replication_origin');

# Only recovery finds this, when the postmaster has children.
$cluster->ask_primary(
	qq{SELECT pg_leader_alter_config('{"logging_collector": null, "log_filename": null, "$origins": 3}')}
);
my ($standby) = $cluster->standbys;
$cluster->wait_for_sql($standby,
	q{SELECT count(*) = 1 FROM pg_leader_config WHERE state = 'pending restart' AND value = '3'}
);
$cluster->ask_primary(
	"SELECT pg_replication_origin_$_ FROM generate_series(1, 4) AS n")
  foreach q{create('origin' || n)}, q{advance('origin' || n, '0/1')};
$cluster->checkpoint_all;
typed_ok(
	$cluster, 0, [ 'restart', $standby ],
	1,
	qr/did not start with it/,
	'a server also returns if its recovery refuses a value');

$writer->check('bad values');

done_testing();
