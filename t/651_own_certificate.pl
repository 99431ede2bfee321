# Each node has TLS, and the nodes demand channel binding of each other, with no option given.
#
# If this broke, rows would cross the network in plain text, a server would not start because of settings that have had
# no effect, or a cluster that began without the binding would never get it, or would lose it again.

use strict;
use warnings;

use File::Copy qw(copy);
use PgLeader::Assert;
use PgLeader::Certificates;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

use constant STREAM_HAS_TLS =>
  'SELECT bool_and(ssl) FROM pg_stat_replication JOIN pg_stat_ssl USING (pid)';
use constant UNBOUND =>
  "SELECT count(*) FROM pg_leader_findings WHERE code = 'login_unbound'";

my ($conf) = PgLeader::Certificates::make('IP:127.0.0.1');
my %provided = $conf =~ /^(ssl_\w+_file) = '(.*)'/mg;
my ($first, $second) = map { server($_) } qw(first second);

sub subject_is
{
	my ($server, $expected, $about) = @_;

	eventually
	{
		my ($output) = run_command(
			[
				'sh',
				'-c',
				'openssl s_client -starttls postgres -connect "$0" </dev/null',
				'127.0.0.1:' . $server->port
			]);
		like($output, qr/^subject=CN ?= ?$expected/m, $about);
	};
	return;
}

sub reload
{
	my ($server, @statements) = @_;

	$server->safe_psql('postgres', join ';', @statements,
		'SELECT pg_reload_conf()');
	return;
}

sub use_method
{
	my ($server, $method) = @_;
	my $path = $server->data_dir . '/pg_hba.conf';
	my $text = slurp_file($path) =~ s/(pgleader +all +)\S+/$1$method/r;

	unlink $path;
	append_to_file($path, $text);
	reload($server);
	return;
}

sub restart_second
{
	halt($second);
	system_or_bail('pg_ctl', 'start', '-D', $second->data_dir, '-l',
		$second->logfile);
	return;
}

# --- Rules that rule the binding out

plain_server($first, '');
my $rules = $first->data_dir . '/pg_hba.conf';
my $usual = slurp_file($rules);
append_to_file($rules, "host replication,postgres pgleader all trust\n");
refuses_ok(
	$first,
	[ to_create() ],
	qr/none with method scram-sha-256.*channel_binding=disable/s,
	'rules of the administrator that verify nobody');
unlink $rules;
append_to_file($rules, $usual);

my $key = $first->basedir . '/edwards.pem';
system_or_bail(qw(openssl req -x509 -newkey ed25519 -nodes -subj /CN=edwards),
	'-keyout', $key, '-out', "$key.crt");
chmod 0600, $key;
refuses_ok(
	$first,
	[
		to_create(),                    '--set=ssl=on',
		"--set=ssl_cert_file=$key.crt", "--set=ssl_key_file=$key"
	],
	qr/cannot serve for channel binding/,
	'a certificate that is signed without a hash function');

# --- A new cluster

set_up_ok($first, to_create());
set_up_ok($second, to_join(join_file($first)), '--role=replica');
wait_until($first, STREAM_HAS_TLS);
wait_until($second,
	"SELECT conninfo ~ 'channel_binding=require' FROM pg_stat_wal_receiver");
subject_is($_, 'pg_leader node', 'a node has a certificate of its own')
  foreach $first, $second;
is( $second->safe_psql(
		'postgres',
		"SELECT count(*) FROM pg_file_settings WHERE name ~ '^ssl'"),
	0,
	'... which its files do not name');

# --- The administrator's certificate

copy($provided{"ssl_$_->[0]_file"}, $second->data_dir . "/server.$_->[1]")
  foreach [qw(cert crt)], [qw(key key)];
chmod 0600, $second->data_dir . '/server.key';
reload($second);
subject_is($second, 'server',
	'one at the usual place takes over at a reload');
unlink $second->data_dir . "/server.$_" foreach qw(crt key);
reload($second);
subject_is($second, 'pg_leader node', '... until it is removed');
reload($second,
	map { "ALTER SYSTEM SET $_ = '$provided{$_}'" } sort keys %provided);
subject_is($second, 'server', 'so does one that the settings name');

reload(
	$second,
	'ALTER SYSTEM SET ssl = off',
	"ALTER SYSTEM SET ssl_ca_file = 'missing'");
restart_second();
subject_is(
	$second,
	'pg_leader node',
	'files that were not in use, and cannot be used, do not end a start');
reload($second, 'ALTER SYSTEM RESET ssl_ca_file');
subject_is($second, 'server', '... and take over once they are corrected');

# --- A certificate with which no other node could log in

my $offset = length server_log($second);
reload(
	$second,
	'ALTER SYSTEM SET ssl = on',
	"ALTER SYSTEM SET ssl_cert_file = '$key.crt'",
	"ALTER SYSTEM SET ssl_key_file = '$key'");
eventually
{
	like(
		substr(server_log($second), $offset),
		qr/cannot serve for channel binding.*SSL configuration was not reloaded/s,
		'a reload refuses a certificate that is signed without a hash function'
	);
};
subject_is($second, 'server', '... and keeps the former one');
restart_second();
subject_is($second, 'pg_leader node', "... and a start uses the node's own");
reload($second,
	map { "ALTER SYSTEM SET $_ = '$provided{$_}'" } sort keys %provided);
subject_is($second, 'server', '... until a usable one is back');

# --- A node that began without the binding

my $conninfo = $second->safe_psql('postgres', 'SHOW primary_conninfo');
my $sign     = $second->data_dir . '.pg_leader/state/channel_binding';
$conninfo =~ s/channel_binding=require// or die "no binding in $conninfo";
use_method($first, 'password');
reload($first,  'ALTER SYSTEM SET log_connections = on');
reload($second, "ALTER SYSTEM SET primary_conninfo = \$\$$conninfo\$\$");
eventually
{
	cmp_ok(
		scalar(() = server_log($first) =~ /connection received: host=127/g),
		'>=', 4, 'a node tries the binding again and again');
};
eventually
{
	is($second->safe_psql('postgres', UNBOUND),
		1, '... and reports that it lacks it, while a member cannot bind');
};
$first->safe_psql('postgres', 'CREATE TABLE streamed ()');
wait_until($second, "SELECT to_regclass('streamed') IS NOT NULL");
ok(!-e $sign, '... and streams meanwhile');

use_method($first, 'scram-sha-256');
eventually
{
	is($second->safe_psql('postgres', UNBOUND),
		0, 'it demands the binding once all members accept that');
};

use_method($first, 'password');
restart_second();
eventually
{
	like(
		server_log($second),
		qr/channel binding required but not supported/,
		'... and does not go back, not even after a restart');
};

done_testing();
