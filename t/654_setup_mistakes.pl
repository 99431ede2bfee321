# "pg_leaderctl setup" and "leave" refuse wrong options and settings before they change anything.
#
# If this broke, a typo or an unusual host would make "setup" or "leave" stop a
# server that then does not start, or an option would silently do nothing.

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::Ctl;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my ($first, $second) = map { server($_) } qw(first second);
my $data   = $first->data_dir;
my $folder = PostgreSQL::Test::Utils::tempdir_short();

sub sql { return $first->safe_psql('postgres', shift) }

sub start_with
{
	my ($options) = @_;

	halt($first);
	system_or_bail(qw(pg_ctl start -s -D),
		$data, '-o', $options, '-l', $first->logfile);
	return;
}

# --- A plain server

plain_server($first, "include_dir = 'conf.d'");
mkdir "$data/$_"
  or die "could not create $_: $!"
  foreach qw(conf.d conf.d/old.conf);
foreach
  my $case ([qw(config_file postgresql.conf)], [qw(hba_file pg_hba.conf)])
{
	my ($setting, $name) = @$case;

	system_or_bail('cp', '-r', "$data/$name", "$data/conf.d", $folder);
	start_with("-c $setting=$folder/$name");
	refuses_ok(
		$first,
		[ to_create() ],
		qr/was started with $setting/,
		"another $setting is refused");
}
start_with('-c work_mem=7MB');
halt($first);
chmod 0, "$data/global/pg_control";
like(
	(set_up($first, 'recover', '--yes'))[2],
	qr/could not read the control file.*hint: Give the server's user access/s,
	'a control file without permissions has a hint');
chmod 0600, "$data/global/pg_control";
start_with('-c work_mem=7MB');

foreach my $case (
	[ '--allow=127.0.0.0/244', qr/invalid value/ ],
	[ '--allow=10.0.0.0/8',    qr/does not include 127\.0\.0\.1/ ],
	[
		'--set=work_mem=64mb',
		qr/invalid value for parameter "work_mem".*"\Q$data\E\/pg_leader.conf"/s
	],
	[ '--set=pg_leader.priorty=1', qr/unrecognized.*priorty/ ],
	[
		'--set=pg_leader.heartbeat_interval=5s',
		qr/conflicting pg_leader settings/
	],
	[
		'--set=shared_preload_libraries=missing',
		qr/could not access file "missing"/
	],
	[ '--set=max_worker_processes=2',           qr/too low for pg_leader/ ],
	[ '--set=unix_socket_directories=/missing', qr/cannot use "\/missing"/ ],
	[ '--set=ssl=on',                           qr/server\.crt/ ],
	[ '--set=fsync=off',                        qr/cannot change fsync/ ],
	[ '--set=primary_conninfo=user=me',         qr/a server or a login/ ],
	[ '--sslmode=verify-ca',                    qr/ssl is off/ ],
	[ '--auto-restart=on',                      qr/needs a systemd unit/ ])
{
	refuses_ok(
		$first,     [ to_create(), $case->[0] ],
		$case->[1], "setup refuses $case->[0]");
}
like(
	(ctl(to_create(), '-D', "$folder/\$data"))[2],
	qr/pg_ctl cannot start/,
	'a path that a shell would change is refused');

my $length = -s "$data/pg_hba.conf";
append_to_file("$data/pg_hba.conf", "host all all all trusty\n");
refuses_ok(
	$first,
	[ to_create() ],
	qr/invalid authentication method "trusty"(?!.*shut down)/s,
	'an error in pg_hba.conf is found');
truncate "$data/pg_hba.conf", $length or die "could not truncate: $!";
chmod 0400, "$data/pg_hba.conf";
refuses_ok(
	$first,
	[ to_create() ],
	qr/cannot change file/,
	'so is a read-only file');
chmod 0600, "$data/pg_hba.conf";

# Only a real start finds that the path of its socket is too long.
my $long = "$folder/" . 'x' x 110;
mkdir $long or die "could not create $long: $!";
my $before = files_of($first);
like(
	(set_up($first, to_create(), "--set=unix_socket_directories=$long"))[2],
	qr/could not start.*were undone/s,
	'a start that fails is undone');
is_deeply(files_of($first), $before, '... with the former files');
is(sql('CREATE TABLE kept (); SHOW work_mem'),
	'7MB', '... and the server accepts writes, with its former options');

my @options = grep { !/timeout_max/ } options_of($first);
my (undef, $output) = ctl(@options, to_create());
eventually
{
	is(sql('SELECT election_timeout_max FROM pg_leader_status'),
		'00:00:04.5', 'the longest election timeout follows the shortest');
};
like(
	$output,
	qr/\A(?!.*wal_log_hints).*can log in with its password from any address/s,
	'setup says what it opens, but not each setting');

# --- A node that is set up

foreach my $case (
	[ '--set=work_mem=64mb',       qr/invalid value/ ],
	[ '--set=pg_leader.node_id=5', qr/cannot change pg_leader.node_id/ ],
	[ '--set=session_preload_libraries=missing', qr/could not access file/ ],
	[
		'--set=pg_leader.listen_addresses=192.0.2.1',
		qr/not an address of this host/
	],
	[ '--address=127.0.0.2',           qr/is set up with address/ ],
	[ '--pg-port=' . $second->port,    qr/cannot change the TCP port/ ],
	[ "--node-directory=$folder/node", qr/cannot change the node directory/ ])
{
	refuses_ok(
		$first,     [ 'setup', $case->[0] ],
		$case->[1], "a node refuses $case->[0]");
}
like(
	join(
		'',
		set_up(
			$first,
			qw(setup --verbose --allow=127.0.0.0/8 --s=shared_preload_libraries=pg_stat_statements)
		)),
	qr/^0.*'pg_stat_statements,pg_leader'.*shared_preload_libraries takes effect when the server is restarted/s,
	'other options take effect, or say when');
is( sql("SELECT address FROM pg_hba_file_rules WHERE user_name = '{pgleader}'"
	),
	'127.0.0.0',
	'--allow replaces the line');

# --- The join file

append_to_file("$folder/large", '#' x (2 * 1024 * 1024));
like((ctl(@$_))[2], qr/larger than 1 MB/, "$_->[0] reads no large file")
  foreach [ to_join("$folder/large") ],
  [ 'status', "--config=$folder/large" ];
my $file = "$folder/edited";
append_to_file($file,
	"\xEF\xBB\xBF" . slurp_file(join_file($first)) =~ s/^#.*\n//r =~
	  s/\n/ \t\r\n/gr);
refuses_ok(
	$second,
	[ to_join($file), "--tablespace-mapping=/missing=$folder/space" ],
	qr/has no tablespace/,
	'a mapping has to match');
set_up_ok($second, to_join($file), '--set=max_connections=20');
refuses_ok(
	$second,
	[ to_join($file), "--waldir=$folder/wal" ],
	qr/without a clone/,
	'a node does not ignore --waldir');

# --- A volume that Kubernetes has mounted with fsGroup

halt($second);
system_or_bail('chmod', '-R', 'g+rwX', $second->data_dir . '.pg_leader');
$second->start;
undef $second->{_pid};
wait_until($second,
	"SELECT server_state = 'streaming' FROM pg_leader_status");
is((stat join_file($second))[2] & 0777,
	0600, 'a node takes group access to its secrets back');

# --- leave

chmod 0400, "$data/pg_leader.conf";
refuses_ok(
	$first, [qw(leave --yes)],
	qr/cannot change file/,
	'leave checks its files first');
chmod 0600, "$data/pg_leader.conf";

# Another host has taken its place, of which nobody tells it.
halt($second);
my $third = server('third');
set_up_ok($third, to_join($file), '--replace=1');
$second->start;
undef $second->{_pid};
my $hosts  = join ',', map { $_->host } $second, $first;
my $ports  = join ',', map { $_->port } $second, $first;
my $report = (ctl(qw(check --verbose -h), $hosts, '-p', $ports))[1];
like(
	$report,
	qr/another server has taken its place \[server_removed\]/,
	'check tells a replaced node that it is one');
unlike(
	$report,
	qr/\[(udp_blocked|isolated|no_majority)\]/,
	'... and does not take it for its successor');
halt($second);
is((ctl('leave', '-D', $second->data_dir))[0],
	0, 'a replaced node leaves without --yes');
is_now(sql('SELECT wanted_role FROM pg_leader_nodes WHERE node_id = 1'),
	'voter', '... and its successor keeps its role');
is( $second->safe_psql('postgres', 'SHOW max_connections'),
	sql('SHOW max_connections'),
	'leave raises a limit that a plain standby needs');

# --- A secret that was set up by hand

halt($_) foreach $second, $third, $first;
system_or_bail('cp', '-p', "$data.pg_leader/secret", "$folder/secret");
$first->append_conf('pg_leader.conf',
	"pg_leader.secret_file = '$folder/secret'");
set_up_ok($first, 'setup');
$length = -s "$folder/secret";
ctl(qw(secret add), "$data.pg_leader/secret");
cmp_ok(-s "$folder/secret",
	'>', $length,
	'a rotation in the node directory changes the secret that is in use');

done_testing();
