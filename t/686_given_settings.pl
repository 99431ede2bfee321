# A setting that the user gives takes effect on a database that has been adopted, or he is told.
#
# If this broke, "config set" would lose to what ALTER SYSTEM had set before there was a cluster,
# or would wipe out a value that was chosen for one node.  Or a library would be ignored in silence.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Ctl;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my @servers = map { server($_) } qw(first standby late);
my ($first, $standby, $late) = @servers;
my $folder = PostgreSQL::Test::Utils::tempdir_short();
my %etc    = map { $_->name => $_->data_dir } @servers;

# As on Debian, where all users can read the configuration.
sub separate_files
{
	my ($server, $settings) = @_;
	my $etc = $etc{ $server->name } = "$folder/" . $server->name;

	mkdir $_ or die "could not create $_: $!" foreach $etc, "$etc/conf.d";
	append_to_file("$etc/postgresql.conf",
		"data_directory = '@{[ $server->data_dir ]}'\n${settings}include_dir = 'conf.d'\n"
	);
	chmod 0755, $folder, $etc, "$etc/conf.d";
	chmod 0644, "$etc/postgresql.conf";
	return $etc;
}

sub on_host
{
	my ($server, @arguments) = @_;

	delete local @ENV{qw(PGHOST PGPORT PGDATABASE)};
	return join ' ', ctl('-D', $etc{ $server->name }, @arguments);
}

sub make_node
{
	my ($server, @arguments) = @_;

	return set_up_ok($server, @arguments, '-D', $etc{ $server->name });
}

sub alter_system
{
	my ($server, @changes) = @_;

	$server->safe_psql('postgres', $_)
	  foreach (map { "ALTER SYSTEM $_" } @changes), 'SELECT pg_reload_conf()';
	return;
}

sub values_are
{
	my ($setting, $expected, $name) = @_;
	my @running = grep { is_running($_) } @servers;

	eventually
	{
		is( join(' ',
				map { $_->safe_psql('postgres', "SHOW $setting") } @running),
			$expected,
			$name);
	};
	return;
}

# --- A database in use, and a standby that was cloned from it

my $data =
  plain_server($first,
	"wal_keep_size = 64MB\nshared_preload_libraries = auto_explain")
  ->data_dir;
my $etc = separate_files($first, slurp_file("$data/postgresql.conf"));
unlink "$data/postgresql.conf";
system_or_bail('mv', "$data/pg_hba.conf",    "$data/pg_ident.conf", $etc);
system_or_bail(qw(pg_ctl start -s -D), $etc, '-l', $first->logfile);
alter_system(
	$first,
	q{SET shared_preload_libraries = plpgsql},
	q{SET work_mem = '5MB'},
	q{SET lock_timeout = '1h'},
	q{SET effective_cache_size = '5MB'},
	q{SET temp_buffers = '5MB'},
	q{SET maintenance_work_mem = '5MB'},
	q{SET archive_mode = on},
	q{SET archive_command = 'KEY=hunter2 true'},
	q{SET archive_cleanup_command = 'hunter2'});
system_or_bail(qw(pg_basebackup --no-sync -c fast -R -d),
	$first->connstr, '-D', $standby->data_dir);
system_or_bail('cp', "$etc/pg_hba.conf", "$etc/pg_ident.conf",
	$standby->data_dir);
$standby->append_conf('postgresql.conf',
	"port = @{[ $standby->port ]}\nunix_socket_directories = '@{[ $standby->host ]}'"
);
$standby->append_conf('postgresql.auto.conf', 'effective_cache_size = 7MB');
system_or_bail(qw(pg_ctl start -s -D),
	$standby->data_dir, '-l', $standby->logfile);

make_node($first, to_create());
$first->safe_psql('postgres', 'CREATE ROLE guest');
like(
	(   $first->psql(
			'postgres', 'SET ROLE guest; SHOW pg_leaderctl.inherited'))[2],
	qr/must be superuser|permission denied/,
	'other users cannot read the checksums of the inherited values');
like(
	on_host($first, qw(config set archive_command=true --dry-run)),
	qr/^0 .*would end the archiving/s,
	'the cost of replacing an inherited value is foreseen');

# --- Nodes that join afterwards

like(
	on_host(
		$first, qw(config set work_mem=6MB archive_cleanup_command=shared)),
	qr/^0 (?!.*overridden)/s,
	'shared values replace inherited ones');
unlike(join('', map { slurp_file($_) } glob "$etc/*.conf"),
	qr/hunter2/, '... of which no secret becomes public');
make_node($standby, to_join(join_file($first)));
separate_files($late, '');
make_node($late, to_join(join_file($first)));
values_are(
	work_mem => '6MB 6MB 6MB',
	'nodes that join have the shared value');
values_are(
	archive_cleanup_command => 'shared shared shared',
	'... also in place of a secret one');

# --- Values for one node

alter_system($standby, q{SET temp_buffers = '7MB'});
alter_system($late,    'RESET maintenance_work_mem');
values_are(
	maintenance_work_mem => '5MB 5MB 64MB',
	'ALTER SYSTEM can reset an inherited value');
append_to_file("$folder/whole",
		"work_mem = 6MB\ntemp_buffers = 6MB\nlock_timeout = 2h\n"
	  . "effective_cache_size = 6MB\n");
like(on_host($late, qw(config apply), "$folder/whole"),
	qr/^0 /, 'a file is applied');
values_are(lock_timeout => '2h 2h 2h', '... and wins on all nodes');
values_are(
	temp_buffers => '6MB 7MB 6MB',
	'... except over a later ALTER SYSTEM');
values_are(
	effective_cache_size => '6MB 7MB 6MB',
	'... or over one that was only for a plain standby');
values_are(
	archive_cleanup_command => 'hunter2 hunter2 hunter2',
	'an inherited value returns when the shared one goes');

alter_system($standby, q{SET lock_timeout = '1h'});
like(
	on_host($first, qw(config set lock_timeout=3h)),
	qr/^0 .*overridden by ALTER SYSTEM/s,
	'a node can choose the value that it had inherited');
values_are(lock_timeout => '3h 1h 3h', '... and keeps it');

# --- A library in the user's own files

sub ignored_is
{
	my ($expected, $name) = @_;

	eventually
	{
		is( $first->safe_psql(
				'postgres',
				q{SELECT substring(note FROM '(shared_preload.* not load [^.;]*)') FROM pg_leader_status}
			),
			$expected,
			$name);
	};
	return;
}

unlike_now(server_log($first), qr/is ignored/,
	'a library that ALTER SYSTEM had left out is not reported');
append_to_file("$etc/conf.d/shop.conf",
	"shared_preload_libraries = '\$libdir/plpgsql.so, pg_stat_statements'\n");
$first->safe_psql('postgres', 'SELECT pg_reload_conf()');
ignored_is(
	'shared_preload_libraries in line 1 of shop.conf, and so will not load pg_stat_statements',
	'a library that is added in vain is reported');
like_now(
	server_log($first),
	qr/WARNING: +a library .* is ignored\n.*load pg_stat_statements/,
	'... in the log too');
like(
	on_host(
		$first, qw(config set),
		'shared_preload_libraries=pg_leader,pg_stat_statements'),
	qr/^0 .*pending restart/s,
	'the remedy works');
ignored_is('', '... and ends the finding');

# --- Leaving

my $kept =
  q{SELECT current_setting('lock_timeout'), current_setting('archive_cleanup_command'), count(*)}
  . q{ FROM pg_file_settings WHERE name ~ 'pg_leader' OR sourcefile ~ '(shared[.]conf|inherited_settings)$'};
like(on_host($late, qw(leave --yes)), qr/^0 /, 'a node leaves');
is_now($late->safe_psql('postgres', $kept),
	'3h|hunter2|0', '... with the values that were in force');
unlike(slurp_file("$etc{late}/postgresql.conf"),
	qr/hunter2|inherited/, '... and no secret in its public file');

done_testing();
