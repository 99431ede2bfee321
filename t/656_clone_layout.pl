# What a clone by "pg_leaderctl setup" or "reinit" keeps of its host: volumes, TLS files and configuration files.
#
# If this broke, a clone would lose the volumes, certificates or configuration files of its
# host, or setting a node up would disclose a secret, or admit it without TLS.

use strict;
use warnings;

use PgLeader::Certificates;
use PgLeader::Ctl;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my ($first, $prepared, $empty, $split) =
  map { server($_) } qw(first prepared empty split);
my $folder = PostgreSQL::Test::Utils::tempdir_short();
my ($keys) =
  (PgLeader::Certificates::make('DNS:localhost'))[0] =~ /'(.*)\/server\.crt'/;
my @named = ('--address=localhost');

sub mode_of { return sprintf '%o', (stat shift)[2] & 0777 }

sub give_certificate
{
	my ($server) = @_;

	system_or_bail('cp', '-p', "$keys/server.crt", "$keys/server.key",
		$server->data_dir);
	append_to_file($server->data_dir . '/server.key',
		'of ' . $server->name . "\n");
	return;
}

sub move_wal
{
	my ($server, $place) = @_;

	system_or_bail('mv', $server->data_dir . '/pg_wal', $place);
	symlink $place, $server->data_dir . '/pg_wal'
	  or die "could not link pg_wal: $!";
	return;
}

# --- A primary that demands TLS, and has group access

my $data = plain_server($first, "ssl = on\ninclude_dir = 'conf.d'")->data_dir;
mkdir $_
  or die "could not create $_: $!"
  foreach "$data/conf.d", "$folder/space0";
append_to_file("$data/conf.d/shop.conf", "# For the shop.\nwork_mem = 5MB\n");
append_to_file("$data/postgresql.auto.conf", "maintenance_work_mem = 6MB\n");
append_to_file("$data/postgresql.conf",
	"archive_command = 'KEY=hunter2 true'\n");
unlink "$data/pg_hba.conf";
append_to_file("$data/pg_hba.conf",
	"local all all trust\nhostssl all \@clerks all scram-sha-256\n");
append_to_file("$data/clerks", "clerk\n");
system_or_bail('chmod', '-R', 'g+rX', $data);
chmod 0600, "$data/conf.d/shop.conf";
append_to_file("$data/krb5.keytab", 'of first');
give_certificate($first);
move_wal($first, "$folder/wal0");

my @tls = ('--sslmode=verify-full', "--sslrootcert=$keys/root.crt");
like(
	(set_up($first, to_create(), @tls, '--dry-run'))[2],
	qr/would not accept the certificate.*does not match host name/s,
	'setup checks that the certificate has the address');
like(
	set_up_ok($first, to_create(), '--dry-run'),
	qr/add hostssl .* pgleader/,
	'the role needs TLS where other clients do');
set_up_ok($first, to_create('localhost'), @tls, @named);
my $oid = $first->safe_psql('postgres',
	"CREATE TABLESPACE space LOCATION '$folder/space0'; CREATE TABLE kept TABLESPACE space AS SELECT 1;"
	  . "SELECT oid FROM pg_tablespace WHERE spcname = 'space'");
like(
	(   run_command(
			[
				'psql',
				'-Xw',
				'host=127.0.0.1 user=pgleader dbname=postgres sslmode=disable port='
				  . $first->port
			]))[1],
	qr/pg_hba.conf rejects/,
	'... and is refused without');

sub join_as
{
	my ($number) = @_;
	return (to_join(join_file($first)),
		@named, "--tablespace-mapping=$folder/space0=$folder/space$number");
}

refuses_ok(
	$empty,
	[ join_as(2), "--sslrootcert=$keys/rep.crt" ],
	qr/could not establish TLS/,
	'setup verifies the primary');

# --- A host with an unused database from the same image

$data = plain_server($prepared, "include = 'host.conf'")->data_dir;
append_to_file("$folder/managed.conf",
	"temp_buffers = 3MB\nssl_passphrase_command = 'cat krb5.keytab'\n");
symlink "$folder/managed.conf", "$data/host.conf" or die "could not link: $!";
append_to_file("$data/krb5.keytab", 'of prepared');
give_certificate($prepared);
system_or_bail(
	qw(openssl pkey -aes128 -passout), 'pass:of prepared',
	'-in',                             "$keys/server.key",
	'-out',                            "$data/server.key");
append_to_file("$data/server.key", "of prepared\n");
move_wal($prepared, "$folder/wal1");
mkdir "$folder/wal1/lost+found" or die "could not create lost+found: $!";

sub has_own_layout
{
	my ($mode, $file_mode, $when) = @_;

	is_deeply(
		[
			readlink "$data/pg_wal",
			readlink "$data/pg_tblspc/$oid",
			slurp_file("$data/server.key") =~ /^of (\w+)$/m,
			(   map { mode_of("$data/$_") }
				  qw(. base/1 global/pg_control server.key)),
			$prepared->safe_psql(
				'postgres', 'SHOW temp_buffers; SHOW work_mem; TABLE kept')
		],
		[
			"$folder/wal1/pg_wal", "$folder/space1",
			'prepared',            $mode,
			$mode,                 $file_mode,
			600,                   "3MB\n5MB\n1"
		],
		"the host keeps its volumes, key, modes and settings $when");
	is_deeply(
		[
			slurp_file("$data/krb5.keytab"), -l "$data/host.conf",
			mode_of("$data/conf.d/shop.conf")
		],
		[ 'of prepared', 1, 600 ],
		'... and its other files, and a private one stays private');
	return;
}

# Runs a command, and tries to start the server before one of its steps.
sub with_start
{
	my ($step, @arguments) = @_;
	my ($status, undef, $output) =
	  ctl_interrupted("run pg_ctl start -s -D '$data' -l '$folder/start.log'",
		$step, @arguments);
	my $log = slurp_file("$folder/start.log");

	unlink "$folder/start.log";
	return "$status: $output$log";
}

my $recording = 'rename ' . ($data =~ s{.*/}{}r) . '.replacing';
like(
	with_start($recording, options_of($prepared), join_as(1)),
	qr/\A1: .*the server was started while its data was being replaced/s,
	'setup leaves the data to a plain server that has started meanwhile');
set_up_ok($prepared, join_as(1));
has_own_layout(750, 640, 'in its first clone');
ok(-d ((glob "$data.old.*")[0] . '/pg_wal/archive_status'),
	'the former data still has its WAL');
chmod 0700, $data;
my $is_refused =
  qr/\A0: .*FATAL:  pg_leaderctl is working on data directory(?!.*FATAL)/s;
like(with_start('rename pg_leader.reinit', 'reinit', '-D', $data),
	$is_refused,
	'reinit works with verify-full, and no node starts meanwhile');
has_own_layout(700, 600, 'in reinit');

my @replace = (to_join(join_file($first)), @named, '--replace-data');
append_to_file("$data/base/dump.sql", 'foreign');
refuses_ok(
	$prepared, \@replace,
	qr/dump\.sql" is not part of the database/,
	'setup does not move a foreign file away with the former data');
unlink "$data/base/dump.sql";
ctl_interrupted('kill', 'rename complete', options_of($prepared), @replace);
rename "$folder/wal1", "$folder/unmounted" or die "could not rename: $!";
like(
	(set_up($prepared, @replace))[2],
	qr/is missing.*Mount its volume/s,
	'former data is not put back without its volumes');
rename "$folder/unmounted", "$folder/wal1" or die "could not rename: $!";
set_up_ok($prepared, @replace);
like(with_start($recording, options_of($prepared), @replace),
	$is_refused, 'no node starts while join replaces its data');
has_own_layout(700, 600, 'in setup --replace-data');

# --- An empty host

$data = $empty->data_dir;
my @certificate =
  map { "--set=ssl_$_->[0]_file=$keys/server.$_->[1]" }[qw(cert crt)],
  [qw(key key)];
refuses_ok(
	$empty,
	[ join_as(2) ],
	qr/this host has no certificate.*Give this host a certificate/s,
	"a host without a certificate does not get the primary's");
set_up_ok($empty, join_as(2), "--waldir=$folder/wal2", @certificate);
ok(!-e "$data/server.key", '... nor does its clone bring the key along');
my @servers = ($first, $prepared, $empty);
like(
	join(
		'',
		ctl(qw(check -d postgres),
			-h => join(',', map { $_->host } @servers),
			-p => join(',', map { $_->port } @servers))),
	qr/^0.*is ready for a failover/s,
	'check passes right after the last join');
is(readlink "$data/pg_wal", "$folder/wal2", '--waldir places its WAL');
is( $empty->safe_psql(
		'postgres',
		"SELECT sourcefile FROM pg_settings WHERE name IN ('work_mem', 'maintenance_work_mem')"
	),
	"$data/postgresql.auto.conf\n$data/conf.d/shop.conf",
	"it has the primary's settings in the same files");
like(
	slurp_file("$data/conf.d/shop.conf"),
	qr/For the shop/,
	'... with their comments');

# --- A configuration outside the data directory, which all users can read

my $etc = "$folder/etc";
$data = $split->data_dir;
mkdir $etc or die "could not create $etc: $!";
append_to_file("$etc/postgresql.conf", "data_directory = '$data'\n");
chmod 0755, $folder, $etc;
chmod 0644, "$etc/postgresql.conf";

sub public_text
{
	return join '', map { slurp_file($_) }
	  grep { -f && (stat)[2] & 4 } glob "$etc/* $etc/*/*";
}

like(
	join(
		'',
		set_up(
			$split, join_as(3), '-D', $etc, '--role=replica', @certificate,
			'--set=restore_command=KEY=hunter2 false')),
	qr/^0.*pg_wal will be in the data directory/s,
	"setup says if it cannot have the primary's WAL directory");
is( $split->safe_psql(
		'postgres',
		"SELECT count(*) FROM pg_file_settings WHERE setting ~ 'hunter2'"),
	2,
	'commands are set');
SKIP:
{
	skip 'other users cannot enter TMPDIR', 1
	  unless (stat "$folder/..")[2] & 1;
	unlike(public_text(), qr/hunter2/, '... but not in a public file');
}

# Barman saves postgresql.conf, but not pg_leader.conf.
rename "$etc/pg_leader.conf", "$folder/away" or die "could not rename: $!";
is((run_command([ qw(postgres -C max_worker_processes -D), $etc ]))[0],
	15, 'a backup has the limit that its recovery needs');
rename "$folder/away", "$etc/pg_leader.conf" or die "could not rename: $!";

chmod 0600, "$etc/pg_leader.conf";
append_to_file("$etc/pg_leader.conf",
	"recovery_end_command = 'KEY=hunter2 true'\n");
$first->safe_psql('postgres', 'SELECT pg_leader_remove_node(3)');
is((ctl('leave', '-D', $etc))[0], 0, 'it leaves');
{
	local @ENV{qw(PGHOST PGPORT PGDATA)} = ($split->host, $split->port, $etc);
	like(
		join(' ', ctl('check')),
		qr/^2 (?!.*CREATE).*without pg_leader, so it is not a member/s,
		'PGDATA leads "check" to the configuration of the server at the socket'
	);
}
like(
	$split->safe_psql(
		'postgres',
		"SELECT setting FROM pg_file_settings WHERE name = 'recovery_end_command'"
	),
	qr/hunter2/,
	'... with its settings');
SKIP:
{
	skip 'other users cannot enter TMPDIR', 1
	  unless (stat "$folder/..")[2] & 1;
	unlike(public_text(), qr/hunter2/, '... of which none has become public');
}

done_testing();
