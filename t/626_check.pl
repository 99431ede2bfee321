# "pg_leaderctl check" finds faults of logins, settings, replay, the archive, slots and nodes.
#
# If this broke, "pg_leaderctl check" would call a cluster ready that is not, raise an
# alarm for a healthy one, or show a password.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IO::Socket::UNIX;
use PgLeader::Check;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Process;
use POSIX qw(mkfifo);
use PostgreSQL::Test::Utils;
use Test::More;

# The primary is to stay, whatever holds up the other nodes.
my $database = PgLeader::Cluster->new(
	settings => { stall_timeout => 0 },
	conf     => <<'END');
archive_mode = on
archive_command = 'test ! -e refuse'
max_wal_size = 1GB
max_worker_processes = 8
END
$database->start_database;

my $read_file = 'FUNCTION pg_read_binary_file(text)';
$database->ask_primary(<<"END");
CREATE ROLE monitor LOGIN IN ROLE pg_monitor;
CREATE ROLE viewer LOGIN;
GRANT SELECT ON pg_leader_status, pg_leader_peers, pg_leader_nodes TO viewer;
GRANT EXECUTE ON FUNCTION pg_leader_get_status(), pg_leader_get_peers(), pg_leader_get_nodes() TO viewer;
CREATE ROLE without_peers LOGIN;
GRANT SELECT ON pg_leader_status, pg_leader_nodes TO without_peers;
GRANT EXECUTE ON FUNCTION pg_leader_get_status(), pg_leader_get_nodes() TO without_peers;
CREATE ROLE replicator REPLICATION LOGIN PASSWORD 'hush';
GRANT EXECUTE ON $read_file, pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean),
	pg_read_binary_file(text, bigint, bigint, boolean) TO replicator
END
$database->wait_until_healthy;

sub file_of { return $database->node($_[0])->data_dir . "/$_[1]" }

# Replaces a file of a node by a rename, as the server may read it at any time.
sub write_file
{
	my ($id, $name, $text) = @_;

	$database->write_secret(file_of($id, "$name.new"), $text);
	rename file_of($id, "$name.new"), file_of($id, $name) or die "$name: $!";
	return;
}

# Replaces what earlier calls have set on that node.
sub configure
{
	my ($id, @lines) = @_;

	write_file($id, 'postgresql.auto.conf', join "\n", @lines);
	$database->reload($id);
	return;
}

sub admit
{
	my ($id, $databases) = @_;

	write_file($id, 'pg_hba.conf',
		"local all all trust\nhost $databases replicator 127.0.0.1/32 scram-sha-256"
	);
	$database->reload($id);
	return;
}

foreach my $id ($database->ids)
{
	write_file($id, 'passwords', '*:*:*:replicator:hush');
	$database->node($id)->append_conf('postgresql.conf',
			"primary_conninfo = 'user=replicator passfile="
		  . file_of($id, 'passwords')
		  . "'");
	admit($id, 'all,replication');
}
my $primary = $database->wait_until_healthy;
my ($one, $other) = grep { $_ != $primary } $database->ids;

sub servers
{
	my ($user, @ids) = @_;

	@ids = $database->ids unless @ids;
	return [
		'-U', $user,
		'-d', 'postgres',
		'-h', join(',', map { $database->node($_)->host } @ids),
		'-p', join(',', map { $database->node($_)->port } @ids)
	];
}
my $all = servers('monitor');

my @findings = expect_check('a healthy cluster', $all, 0,
	qr/^notice workers $one -: 1 of 8 worker slots .* max_worker_processes to 15/
);
is_deeply([ grep { !/^notice workers/ } @findings ],
	[], '... has no other finding');

my @mixed = @$all;
$mixed[5] =~ s/^[^,]*/127.0.0.1/;
$mixed[1] = 'replicator';
$database->ask_primary('GRANT pg_monitor TO replicator');
{
	local $ENV{PGPASSWORD} = 'hush';
	is( scalar(
			grep { / settings / }
			  expect_check('by TCP and by sockets', \@mixed, 0)),
		0,
		'... no settings differ');
}

#
# What could not be checked is not fine.
#
expect_check(
	'a node that is not named, and that this user cannot find',
	servers('without_peers', $primary, $one),
	2,
	qr/^unknown node - $other: .* -- Name the servers of all nodes/);
expect_check(
	'a user who may only read the views',
	servers('viewer'),
	2,
	qr/^unknown server $one -: .*permission denied for function pg_leader_check/,
	qr/^unknown archive $primary -: .*permission denied.* -- .*pg_monitor/,
	qr/^unknown settings $one -: .*permission denied/);

my ($status, $out) = ctl('check', @{ servers("\e[2J\"") });
like(
	$out,
	qr/^UNKNOWN \[node\] .*role "\\x1B\[2J"" does not exist \[not_checked\]\n  Remedy: /m,
	"a user's text does not control the terminal");
expect_check('... and stays text in JSON',
	servers("\e[2J\""), 2, qr/role "\e\[2J"" does not exist/);

{
	local $ENV{PGPASSWORD} = 'outdated';
	expect_check(
		"a wrong password of the client",
		[
			@{ servers('replicator') }[ 0 .. 5 ], '-h',
			'127.0.0.1',                          '-p',
			$database->node($one)->port
		],
		2,
		qr/^unknown node .*authentication failed.* -- .*PGPASSWORD\.$/);
}

#
# Logins.  The streams that are there go on meanwhile.
#
write_file($primary, 'passwords', '*:*:*:replicator:outdated');
admit($other, 'replication');
$database->ask_primary("REVOKE EXECUTE ON $read_file FROM replicator");
mkfifo(file_of($one, 's'), 0600) or die "could not create a pipe: $!";
write_file($other, 'pg_wal/notes', '');
my $sockets = PostgreSQL::Test::Utils::tempdir_short();
IO::Socket::UNIX->new(Local => "$sockets/socket") or die "no socket: $!";
symlink "$sockets/socket", file_of($other, '.s.PGSQL.1') or die "no link: $!";
@findings = expect_check(
	'logins and rewind',
	$all,
	1,
	qr/^critical login $primary $one: .*password authentication failed.* -- .*password file/,
	qr/^critical login $primary $other: /,
	qr/^warning rewind $one $other: .*no pg_hba\.conf entry.* -- .*pg_hba\.conf/,
	qr/^warning rewind \d \d: .*may not execute.* -- .*GRANT EXECUTE ON \Q$read_file\E TO replicator/,
	qr/^notice rewind $other -: .*cloned instead.*"pg_wal.notes" is not part/,
	qr/^warning rewind $other -: .*unix_socket_directories puts the socket/,
	qr/^warning rewind $one -: .*"s" is not a regular file/);
is(scalar(grep { /GRANT/ } @findings), 1, '... with the GRANT once');
unlink file_of($one, 's'), glob file_of($other, '{pg_wal/notes*,.s.PGSQL.1}');
write_file($primary, 'passwords', '*:*:*:replicator:hush');
admit($other, 'all,replication');
$database->ask_primary("GRANT EXECUTE ON $read_file TO replicator");

#
# Settings
#
configure(
	$one,
	"restore_command = 'false hush'",
	"work_mem = '5MB'",
	'max_prepared_transactions = 3',
	"log_line_prefix = 'one '",
	'pg_leader.priority = 0',
	"pg_leader.initial_state = 'new'");
configure($primary, 'pg_leader.commit_quorum = off');
write_file($other, 'postgresql.auto.conf',
	"\nprimary_conninfo = 'password='hush''");
@findings = expect_check(
	'settings',
	$all,
	1,
	qr/^warning settings - -: restore_command differs: one value on node 0, /,
	qr/^notice settings - -: work_mem differs: .*"5MB" on node $one/,
	qr/^warning settings - -: pg_leader\.commit_quorum differs/,
	qr/^warning settings $one -: a restart is pending for max_prepared_transactions -- /,
	qr/^notice node - $one: .*priority 0/,
	qr/^warning initial_state $one -: .* -- Remove line 6 of ".*auto\.conf"/,
	qr/^critical commit_quorum $primary -: /,
	qr/^warning note $primary -: .*a failover may lose commits.* -- Set pg_leader\.commit_quorum/,
	qr/^critical note $other -: .*not survive a restart: syntax error .* line 2/,
	qr/^warning configuration $other -: line 2 of /);
is(scalar(grep { / settings - -: / } @findings),
	3, '... but not those that describe the host');
is(scalar(grep { /^warning configuration/ } @findings),
	1, '... and a pending restart is no error');
unlike("@findings", qr/hush/, '... and no secret is shown');
configure($_) foreach $primary, $other;

configure($primary, "primary_conninfo = 'postgres://replicator:hush\@[db'");
@findings = expect_check('a connection string that cannot be read',
	$all, 1, qr/^critical login $primary $one: .*primary_conninfo is not/);
unlike("@findings", qr/hush/, '... is not shown');
configure($primary);

#
# Lag, archive and slots
#
my $startup =
  $database->value($one,
	"SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'");
$database->ask($other, 'SELECT pg_wal_replay_pause()');
append_to_file(file_of($primary, 'refuse'), '');
$database->ask_primary(
	"SELECT pg_create_physical_replication_slot('forgotten', true)");

# A query that holds up replay
configure($one, 'max_standby_streaming_delay = -1');
$database->ask($one, 'BEGIN; LOCK written IN ACCESS SHARE MODE');
$database->ask_primary('TRUNCATE written');
$database->ask_primary('SELECT pg_switch_wal()');
expect_check(
	'replay, archive and slots',
	$all,
	1,
	qr/^warning replay_lag $other -: replay is paused.* -- .*pg_wal_replay_resume/,
	qr/^warning replay_lag $one -: a query holds up replay; \d+ \w+ of WAL .* -- End the queries/,
	qr/^warning archive $primary -: .*archiving fails for \w{24}/,
	qr/^warning slot $primary -: inactive replication slot "forgotten" holds /
);
$database->ask($one,   'COMMIT');
$database->ask($other, 'SELECT pg_wal_replay_resume()');
unlink file_of($primary, 'refuse');
$database->ask_primary("SELECT pg_drop_replication_slot('forgotten')");
configure($one);

$database->wait_until_healthy;
my $receiver = $database->value($one, 'SELECT pid FROM pg_stat_wal_receiver');
PgLeader::Process::suspend($receiver);
$database->ask_primary(
	'INSERT INTO written VALUES (1); SELECT pg_switch_wal()')
  foreach 1 .. 32 / $database->{wal_segment_mb} + 1;
expect_check('a standby that receives nothing',
	$all, 1, qr/^warning receive_lag $primary $one: .* \d+ MB of WAL/);
kill 'CONT', $receiver;

#
# A node is down, and comes back with other limits and a wrong password.
#
$database->stop('fast', $other);
my $is_down = qr/^critical node - $other: node $other is down/;
expect_check('a node is down', $all, 1,
	qr/$is_down.*only 1 of 2 needed standbys are ready.*No such file.* -- Start its server/
);
my $name = $database->value($primary,
	"SELECT name FROM pg_leader_get_servers() WHERE node_id = $other");
like(
	(ctl('check', @$all))[1],
	qr/\ACRITICAL \[node\] \Q$name\E is down/,
	'... which comes first, with its name');

# The leader may know of a failed login there until the next heartbeat is answered.
$database->wait_for(
	sub {
		(undef, @findings) = check(@$all);
		@findings = grep { !/^notice workers|restart is pending/ } @findings;
		return @findings == 1;
	},
	'one finding to be left');
like($findings[0], qr/node $other is down/, '... and is the only finding');

# A note names the limits of a node only after a login there.
write_file($other, 'postgresql.auto.conf', 'max_connections = 110');
$database->start($other);
$database->wait_for(
	sub {
		($database->status($primary)->{note} // '') =~ /max_connections is/;
	},
	'the note about the limit');
@findings = expect_check(
	'a limit that differs',
	$all, 1,
	qr/^warning settings - -: max_connections differs/,
	qr/^notice workers $other /);
is(scalar(grep { /max_connections/ } @findings), 1, '... is reported once');
$database->stop('fast', $other);

write_file($other, 'postgresql.auto.conf',
	"max_connections = 110\nlisten_addresses = ''");
write_file($other, 'passwords', '*:*:*:replicator:outdated');
$database->start($other);
@findings = expect_check(
	'other limits, and no stream',
	$all,
	1,
	qr/^warning node - $other: node $other is not ready/,
	qr/^critical quorum /,
	qr/^warning settings - -: max_connections differs: .*"110" on node $other/,
	qr/^critical login \d $other: .*refused.* -- .*not running, or not listening/
);
is(scalar(grep { /^critical login \d $other: .*refused/ } @findings),
	1, '... and a server that does not listen is reported once');

#
# An older extension
#
$database->ask_primary("ALTER EXTENSION pg_leader UPDATE TO '0.2'");
expect_check(
	'version 0.2',
	$all,
	1,
	qr/^unknown server $one -: could not check logins.* -- .*ALTER EXTENSION/,
	qr/^warning settings - -: max_connections differs/);
$database->ask_primary('ALTER EXTENSION pg_leader UPDATE');

$database->stop('immediate', $one, $other);
expect_check('no primary', $all, 1, qr/^critical leader /);
$database->stop('immediate', $primary);

#
# Without failover, only the election counts.
#
$database = PgLeader::Cluster->new(
	failover      => 0,
	nodes         => 3,
	conf          => "max_worker_processes = 6\nmax_parallel_workers = 0",
	node_settings => { map { $_ => { priority => 0 } } 1, 2 });
$database->separate_databases;
$database->start_all;
$database->wait_for_leader;
configure(1, 'max_wal_size = 2GB');
$all = servers(scalar getpwuid $<);
expect_check('no successor',
	$all, 1, qr/^critical quorum - -: all nodes .* have priority 0/);
$database->reload(1, priority => 50);
@findings = expect_check('election only', $all, 0);
is(scalar(grep { !/^notice node - 2: / } @findings),
	0, '... compares no settings of the database');

my $stranger = PgLeader::Cluster->new(failover => 0, nodes => 1);
$stranger->start_all;
my $pair = [
	@$all[ 0 .. 3 ],
	'-h',
	join(',', map { $_->node(0)->host } $database, $stranger),
	'-p',
	join(',', map { $_->node(0)->port } $database, $stranger)
];
expect_check(
	'a copy of node 0 in another cluster',
	$pair,
	1,
	qr/^warning node - -: it belongs to another cluster/,
	qr/^critical leader - -: more than one server/);

configure(1, 'max_parallel_workers = 4');
expect_check('no worker slot left',
	$all, 1, qr/^warning workers 1 -: 0 of 6 .* to 10 /);

$database->write_secret($database->node(2)->basedir . '/secret', 'x' x 40);
$database->reload(2);
expect_check('another secret',
	$all, 1,
	qr/^critical udp 0 2: it drops .* not signed .* -- .*same secret/);

done_testing();
