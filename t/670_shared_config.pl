# The shared configuration: "pg_leaderctl config" and the SQL functions that change it.
#
# A change reaches every node, whatever that node has missed, and only a superuser can make one.

use strict;
use warnings;

use Digest::SHA qw(hmac_sha256);
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Configuration;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster = PgLeader::Cluster->new;
my $primary = $cluster->start_database;

sub file_of
{
	my ($id, $name) = @_;
	return $cluster->node($id)->data_dir . "/$name";
}

typed_ok(
	$cluster, 1, [qw(config show)], 0,
	qr/Nothing is shared/,
	'at first, nothing is shared');
typed_ok(
	$cluster, 1, [qw(config set work_mem=9MB --dry-run)],
	0, qr/nothing was changed/,
	'a dry run');
unlike(slurp_file(file_of($_, 'pg_leader.conf')),
	qr/shared\.conf/, "node $_ has the files that it had")
  foreach $cluster->ids;
typed_ok($cluster, 1, [ 'config', @$_ ],
	3, qr/--help/, "\"config @$_\" is wrong usage")
  foreach ['sett'], ['set'], [qw(set work_mem)], [qw(reset a=b)];

my $odd = q{it's \\ "odd" # %p };
typed_ok(
	$cluster, 1,
	[ qw(config set), q{Work_Mem = '9MB'}, "log_line_prefix=$odd" ],
	0,
	qr/9MB .* applied/,
	'a change on the host of a standby');
is( $cluster->value(
		$_,
		q{SELECT current_setting('work_mem') || current_setting('log_line_prefix')}
	),
	"9MB$odd",
	"node $_ has it when the command ends") foreach $cluster->ids;

$cluster->ask(2, $_)
  foreach q{ALTER SYSTEM SET work_mem = '1MB'}, 'SELECT pg_reload_conf()';
typed_ok(
	$cluster, 0, [qw(config show)], 0,
	qr/applied.*overridden by ALTER SYSTEM/s,
	'an override shows');
$cluster->ask(2, 'ALTER SYSTEM RESET work_mem');

$cluster->ask_primary(
	q{BEGIN; SELECT pg_leader_set_config('work_mem', '1GB'); ROLLBACK});
$cluster->ask_primary(q{SELECT pg_leader_reset_config('log_line_prefix')});
setting_ok(
	$cluster,
	work_mem => '9MB',
	'a change that is rolled back reaches no node');

# Rights
my $change = q{'{"work_mem": "10MB"}'};
my $signature =
  $cluster->value(1, "SELECT pg_leader_sign_config($change, 2)");
$cluster->ask_primary(
	'CREATE ROLE writer IN ROLE pg_write_all_data, pg_monitor');
foreach my $case (
	[
		writer => "SELECT pg_leader_alter_config($change)",
		qr/permission denied/
	],
	[
		writer =>
		  q{ALTER USER MAPPING FOR PUBLIC SERVER pg_leader OPTIONS (SET settings '')},
		qr/must be owner/
	],
	[
		pgleader => "SELECT pg_leader_alter_config($change)",
		qr/must be superuser/
	],
	[
		pgleader =>
		  "SELECT pg_leader_alter_config('{}', false, '$signature')",
		qr/must be superuser/
	],
	[
		pgleader =>
		  "SELECT pg_leader_alter_config($change, false, '$signature');" x 2,
		qr/changed meanwhile/
	])
{
	my ($role, $sql, $pattern) = @$case;
	like(($cluster->error($primary, "SET LOCAL ROLE $role; $sql"))[0],
		$pattern, "$role cannot: $sql");
}

like(
	(   $cluster->error($primary,
			<<"END"))[0], qr/must be superuser/, 'nor can its code that a superuser runs');
CREATE FUNCTION trap() RETURNS bigint LANGUAGE sql SECURITY DEFINER RETURN pg_leader_alter_config($change);
ALTER FUNCTION trap OWNER TO pgleader;
SELECT trap()
END

# A role that reads all tables finds nothing of it, as it finds nothing of the files.
$cluster->ask_primary('CREATE ROLE analyst IN ROLE pg_read_all_data');

# Returns the catalogs in which that role finds the text.
sub places_of
{
	my ($text) = @_;

	$cluster->ask_primary('ANALYZE pg_user_mapping');
	return join ' ', grep {
		$cluster->ask_primary(
			"SET LOCAL ROLE analyst; SELECT count(*) FROM $_ t WHERE t::text ~ '$text'"
		)->[0][0]
	} qw(pg_user_mapping pg_statistic pg_foreign_server);
}

my $hidden =
  q{SELECT settings ~ 'echo sesame' FROM pg_leader_fetch_config() WHERE version <> 0};
typed_ok($cluster, 1,
	[ qw(config set), 'ssl_passphrase_command=echo sesame' ],
	0, qr/applied/, 'a setting that only superusers see can be shared');
is(places_of('sesame'), '', 'and is in no catalog');
$cluster->value_is($_, $hidden, 't', "but node $_ can decrypt it")
  foreach $cluster->ids;

# The format is stored, so it must not change.
my ($control) =
  run_command([ 'pg_controldata', $cluster->node(1)->data_dir ]);
my $key = pack 'H*', $control =~ /nonce: +(\w+)/;
my ($tag, $bytes) = unpack 'a32 a*', pack 'H*',
  $cluster->ask_primary('SELECT umoptions[1] FROM pg_user_mapping')->[0][0]
  =~ /^sealed=(\w+)$/;
$bytes ^= substr join('',
	map { hmac_sha256("P$tag" . pack('N', $_), $key) }
	  0 .. length($bytes) / 32),
  0, length $bytes;
like($bytes, qr/\0settings\0[^\0]*sesame/, 'the control file has the key');
is(hmac_sha256("T$bytes", $key), $tag, 'which also authenticates the text');

$cluster->ask_primary(q{ALTER EXTENSION pg_leader UPDATE TO '0.8'});
is( places_of('sesame'),
	'pg_user_mapping pg_statistic',
	'a downgrade stores it as the earlier version does');
$cluster->ask_primary('ALTER EXTENSION pg_leader UPDATE');
is(places_of('sesame'), '', 'an update hides what that version has stored');
is($cluster->ask_primary($hidden)->[0][0], 't', 'and keeps it');
is_deeply_now(
	$cluster->ask_primary(<<'END'),
ALTER USER MAPPING FOR PUBLIC SERVER pg_leader OPTIONS (SET sealed 'damaged');
SELECT version, settings ~ 'echo sesame' FROM pg_leader_fetch_config()
END
	[ [ 0, 't' ] ],
	'if it cannot be decrypted, the files count');
$cluster->ask_primary(
	q{SELECT pg_leader_reset_config('ssl_passphrase_command')});
setting_ok(
	$cluster,
	ssl_passphrase_command => '',
	'the next change works');
setting_ok($cluster, work_mem => '9MB', 'and begins with those files');

# Rules for logins
my $of_two = file_of(2, 'pg_hba.conf');
append_to_file("$of_two.new",
	"host all all 192.0.2.0/24 \\\n reject\n" . slurp_file($of_two));
rename "$of_two.new", $of_two or die "could not rename: $!";
my $rules = typed_ok($cluster, 1, [qw(config hba)], 0, qr/^local /m,
	'the rules of the primary can be printed');
my $file = PostgreSQL::Test::Utils::tempdir() . '/rules';
append_to_file($file,
	"\xEF\xBB\xBFlocal all writer reject\n$rules" =~ s/\n/\r\n/gr);
typed_ok(
	$cluster, 1, [ qw(config hba), $file ],
	0,
	qr/pg_hba.conf .* applied/,
	'they are shared, as an editor on Windows has saved them');
my $first_rules =
  q{SELECT string_agg(user_name[1], ' ' ORDER BY line_number) FROM pg_hba_file_rules WHERE user_name <> '{all}'};
is( $cluster->value($_, $first_rules),
	'pgleader writer',
	"node $_ has them after its line for the nodes") foreach $cluster->ids;
is(slurp_file(file_of(0, 'pg_hba.conf.unshared')),
	$rules, 'the former file is kept');
like(
	slurp_file($of_two),
	qr{\Ahost all all 192.0.2.0/24 +reject\n},
	'a rejection stays before the line for the nodes');
append_to_file(file_of(1, 'pg_hba.conf'), "local all guest reject\n");

# A tool replaces files.
unlink file_of(0, 'pg_hba.conf');
append_to_file(file_of(0, 'pg_hba.conf'), "local all all trust\n");
$cluster->node(0)->reload;
$cluster->wait_for_sql(0, "SELECT ($first_rules) = 'pgleader writer'");
pass('a node gets its rules back, although it has lost its login');

my $main = file_of(2, 'postgresql.conf');
rename $main, "$main.kept" or die "could not rename: $!";
append_to_file($main, slurp_file("$main.kept") =~ s/^.*pg_leader.*\n//mgr);
like(
	(   ctl('setup', '-D',
			$cluster->node(2)->data_dir,
			'--node-directory=' . $cluster->node_directory(2)))[2],
	qr/Put the line "include/,
	'setup names a line that is lost');
rename "$main.kept", $main or die "could not rename: $!";

# Nodes that miss a change
$cluster->ask(1, 'SELECT pg_wal_replay_pause()');
$cluster->stop('fast', 2);
typed_ok(
	$cluster,
	0,
	[qw(config set work_mem=11MB max_files_per_process=900)],
	0,
	qr/unknown.*pending restart.*could not verify/s,
	'a change while a node is down');
is($cluster->value(1, 'SHOW work_mem'),
	'11MB', 'it reaches a node whose replay is paused');
is( $cluster->value(1, $first_rules),
	'pgleader writer guest',
	'which keeps a rule of its own');
$cluster->ask(1, 'SELECT pg_wal_replay_resume()');
$cluster->rejoin(2);
setting_ok($cluster, work_mem => '11MB', 'and the node that was down');

$cluster->wait_until_healthy;
$primary = $cluster->let_diverge(0);
$cluster->ask_primary(q{SELECT pg_leader_set_config('work_mem', '12MB')});
$cluster->rejoin(0);
setting_ok(
	$cluster,
	work_mem => '12MB',
	'a change reaches a node that is rewound');

typed_ok(
	$cluster, 0, [qw(config set max_worker_processes=31)],
	0,
	qr/pending restart/,
	'a limit that join sets too');
my $late = $cluster->add(role => 'replica');
is($cluster->value($late, 'SHOW max_files_per_process'),
	900, 'a node that joins starts with the shared settings');
is( $cluster->value($late, $first_rules) =~ s/ guest//r,
	'pgleader writer',
	'and rules');
typed_ok($cluster, $late, [qw(config reset work_mem)],
	0, qr/not shared/, 'a reset');
setting_ok($cluster, work_mem => '4MB', 'leaves no copy of the value behind');
unlike(slurp_file(file_of($late, 'pg_leader.conf')),
	qr/'31'/, 'nor has join copied the limit');
typed_ok(
	$cluster, 0, [qw(config show work_men)],
	1,
	qr/not in the shared/,
	'a mistyped name');

# As after a return to version 0.3 of the extension
my $kept =
  q{SELECT settings ~ 'max_files_per_process', hba FROM pg_leader_fetch_config()};
my $shared_rules = $cluster->ask_primary($kept)->[0][1]
  // die 'no rules are shared';
$cluster->ask_primary('DROP USER MAPPING FOR PUBLIC SERVER pg_leader');
is_deeply(
	$cluster->ask_primary($kept),
	[ [ 't', $shared_rules ] ],
	'an export has what only the files still have');
$cluster->ask_primary(q{SELECT pg_leader_set_config('work_mem', '7MB')});
is_deeply(
	$cluster->ask_primary($kept),
	[ [ 't', $shared_rules ] ],
	'a change keeps what only the files still have');
$cluster->wait_for_sql($_, q{SELECT current_setting('work_mem') = '7MB'})
  foreach $late, $primary;

# A restore, and the way out
$cluster->node($primary)->backup('copy');
my $copy = $cluster->node($primary)->backup_dir . '/copy';
my (undef, undef, $errors) = ctl(
	qw(recover --address=127.0.0.1),
	'-D',
	$copy,
	'--node-directory',
	"$copy.node",
	map { "--$_-port=" . PostgreSQL::Test::Cluster::get_free_port() }
	  qw(pg udp));
like(
	$errors,
	qr/keeps the shared configuration.*max_files_per_process = '900'.*not confirmed/s,
	'recover shows what a backup brings back, and asks');

foreach my $id ($late, $primary)
{
	my ($status) = ctl(qw(leave --yes -D), $cluster->node($id)->data_dir);
	is($status, 0, "node $id leaves");
	is( $cluster->node($id)->safe_psql(
			'postgres',
			q{SELECT setting, sourcefile ~ '/postgresql.conf$' FROM pg_settings WHERE name = 'max_files_per_process'}
		),
		'900|t',
		'and has the value in its own file');
	unlike(
		slurp_file(file_of($id, $_)),
		qr/shared\.conf|shared rules/,
		"$_ no longer speaks of sharing"
	) foreach qw(postgresql.conf pg_hba.conf);
}
is( $cluster->node($primary)
	  ->safe_psql('postgres', 'SELECT count(*) FROM pg_foreign_server'),
	0,
	'the database no longer has it');

done_testing();
