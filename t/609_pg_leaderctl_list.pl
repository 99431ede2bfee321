# "pg_leaderctl list", the names of nodes, and how pg_leaderctl finds the servers.
#
# pg_leaderctl needs no arguments on a node's host, and one server from elsewhere.  The settings of a
# database's owner disturb no command.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use JSON::PP;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Sys::Hostname;
use Test::More;

my $cluster = PgLeader::Cluster->new(roles => [qw(voter voter witness)]);
$cluster->start_database;
$cluster->make_primary(0);
$cluster->wait_until_healthy;
$ENV{PG_CLUSTER_CONF_ROOT} = PostgreSQL::Test::Utils::tempdir;

# As on that node's host, where libpq's defaults lead to its socket.
sub on
{
	my ($id, @arguments) = @_;
	my $node = $cluster->node($id);

	local @ENV{qw(PGHOST PGPORT PGDATA)} =
	  ($node->host, $node->port, $node->data_dir);
	delete local @ENV{qw(PGDATABASE PGUSER)};
	my ($status, $output, $errors) = ctl(@arguments);
	return "$status: $output$errors";
}

sub listed
{
	my ($id, $key) = @_;
	my ($json) = on($id, 'list', '--json') =~ /(\{.*)/;

	return join ' ',
	  map { $_->{$key} // '-' } @{ decode_json($json)->{nodes} };
}

sub wait_until_listed
{
	my ($id, $key, $expected) = @_;

	$cluster->wait_for(sub { listed($id, $key) =~ /^$expected$/ },
		"$key to be $expected");
	return;
}

# --- Names

my $host = hostname() =~ s/\..*//r;
is( listed(2, 'name'),
	$host =~ /^(localhost|\d+)$/
	? 'id0 id1 id2'
	: "$host $host-1 $host-2",
	'the nodes of one host have names like it');
like(on(2, qw(alter 0 --name=anna)), qr/^0:/, 'alter --name');
is(($cluster->try_set_up(1, 'setup', '--name=bert'))[0],
	0, 'setup --name, on a standby');
my @join = (2, 'setup', '--secret-file=' . $cluster->join_file(0));
like(
	join(':', $cluster->try_set_up(@join, '--name=Anna', '--dry-run')),
	qr/^1:.*node 0 is named "Anna" already/s,
	'setup checks the name first');
like(
	join(':', $cluster->try_set_up(@join, '--replace=carl')),
	qr/^1:.*has no node "carl"/s,
	'... and that of --replace');
is(($cluster->try_set_up(@join, '--name=' . 'w' x 63))[0], 0, 'setup --name');
like(
	on(1, 'list'),
	qr/\A0: (?:.{1,80}\n){3}(?=.{1,80}\n) 2  w+\.\.\.w+  127/,
	'a long name is cut');
is( ($cluster->try_set_up(@join, '--replace=' . 'w' x 63, '--name=carl'))[0],
	0,
	'setup --replace takes a name');
$cluster->try_set_up(@join);
like(
	on(1, qw(alter carl --name=BERT)),
	qr/^1: .*named "bert" already/,
	'a name is unique');
like($cluster->error(0, q{SELECT pg_leader_rename_node(2, 'BERT')}),
	qr/42710/, '... in SQL too');
like($cluster->error(0, "SELECT pg_leader_rename_node($_)"),
	qr/22023/, "refused: $_")
  foreach q{2, '1'}, q{2, 'a b'}, q{-1, 'x'}, q{1000, 'x'};
like($cluster->error($_, q{SELECT pg_leader_rename_node(2, 'x')}),
	qr/25006|55000/, "refused on node $_")
  foreach 1, 2;
like(
	on(1, qw(alter anna --name=x --role=replica)),
	qr/^1: .*pg_leaderctl switchover/s,
	'a refused change of role');
is( listed(2, 'name'),
	'anna bert carl',
	'... changes no name, nor does another join');
like(on(1, qw(remove dora)), qr/^3: .*no node "dora"/, 'an unknown name');
like(on(2, qw(wait --for=node=anna)),  qr/^0:/, 'wait takes a name');
like(on(0, qw(is-leader --node=anna)), qr/^0:/, '... and so does is-leader');

# --- Without arguments

$cluster->wait_until_healthy;
like(
	on($_, 'list'),
	qr/\A0:\ ID\ +Name\ +Address\ +Role\ +State\ +Lag\ +Restart\n
	\ 0\ +anna\ +127\S+\ +primary\ +running\n
	\ 1\ +bert\ +127\S+\ +standby\ +streaming\ +\d+\ k?B\n
	\ 2\ +carl\ +127\S+\ +witness\ +running\n
	\n.*\ failover\ .*\n\z/x, "list on node $_") foreach 0 .. 2;
like(on(2, @$_), qr/^0:/, "@$_ on the witness")
  foreach ['nodes'], [qw(history --node=bert)], ['pause'], ['resume'],
  [qw(min-copies 1)];
unlike(on(2, 'check'), qr/^[23]|UNKNOWN/, 'check reaches all nodes');
like(on(1, 'is-leader'), qr/^1:/, 'is-leader speaks of the one server');
like(on(1, 'status'),    qr/^0: .*Of 1 server/s, '... and so does status');

# For as long as a node may take to answer, it waits for a run on the primary's host.
like(on(1, qw(step-down -t 2)),
	qr/^2:/, '... and step-down spares the primary');
is( $cluster->value(
		0,
		q{SELECT rolsuper::integer FROM pg_roles WHERE rolname = 'pgleader'}),
	0,
	'the role of the nodes is no superuser');
like(
	on(0, qw(list -D /nonexistent)),
	qr/^3: .*not been set up/,
	'-D must name a node');
like(
	on(0, qw(list -D /nonexistent -h a)),
	qr/^3: .*cannot be given/,
	'... and excludes -h');

my @remote = (
	'-d', 'postgres',
	'-h', '127.0.0.1,127.0.0.1',
	'-p', '1,' . $cluster->node(1)->port);
like(on(0, 'nodes', @remote),
	qr/^0:/, 'from elsewhere, one standby leads to the primary');

$cluster->node(1)
  ->append_conf('postgresql.auto.conf', 'max_files_per_process = 999');
$cluster->reload(1);
wait_until_listed(0, 'pending_restart', '0 1 0');
like(on(0, 'list'),  qr/bert .* pending$/m,  'a pending restart');
like(on(0, 'check'), qr/restart is pending/, '... also in check');

# PostgreSQL's own flag stays set.
$cluster->node(1)
  ->adjust_conf('postgresql.auto.conf', 'max_files_per_process', undef);
$cluster->reload(1);
is(listed(0, 'pending_restart'), '0 0 0', 'none once the line is removed');
unlike(on(0, 'check'), qr/restart is pending/, '... nor in check');

$cluster->ask(1, 'SELECT pg_wal_replay_pause()');
$cluster->ask_primary('CREATE TABLE big AS SELECT generate_series(1, 10000)');
wait_until_listed(0, 'lag_bytes', '- \d{6,} -');
$cluster->ask(1, 'SELECT pg_wal_replay_resume()');

# --- A witness of version 0.3 gets its grant with the update.

$cluster->ask(2, q{ALTER EXTENSION pg_leader UPDATE TO '0.3'});
$cluster->ask(2, 'REVOKE pg_monitor FROM pgleader');
wait_until_listed(2, 'name', 'anna bert carl');
like(
	on(0, qw(history --verbose)),
	qr/permission denied/,
	'the role of 0.3 may not read all');
$cluster->ask(2, 'ALTER EXTENSION pg_leader UPDATE');
unlike(
	on(0, qw(history --verbose)),
	qr/permission denied/,
	'... until the update');

# --- A pause

on(0, 'pause');
like(
	on(0, qw(list --json)),
	qr/Run \\"pg_leaderctl resume\\"\."/,
	'a node knows that no upgrade has paused the cluster');
like(
	on(0, qw(list --json -d postgres -h 127.0.0.1)),
	qr/resume\\", unless a major upgrade is unfinished/,
	'... but a client does not');
like(on(0, 'resume'), qr/^0:/, 'the pause ends');

# --- A node that is down

my $watched = '';
my $watch   = IPC::Run::start(
	[ qw(pg_leaderctl list --watch=0.3 -D), $cluster->node(1)->data_dir ],
	'>',
	\$watched,
	IPC::Run::timeout($PostgreSQL::Test::Utils::timeout_default));
$watch->pump until $watched =~ /bert .* streaming/;
$cluster->stop('fast', 1);
$watch->pump until $watched =~ /anna .* running\n.*bert .* down/;
$watch->kill_kill;
like(
	on(1, 'list'),
	qr/^0: .*\n.*\n 1  bert .* down\n.*carl.*\n\n.*bert/,
	'its own host lists it, and the cause comes first');
like(on(1, 'is-leader'), qr/^2:/, '... but is-leader cannot tell');

{
	my $node = $cluster->node(1);

	mkdir "$ENV{PG_CLUSTER_CONF_ROOT}/15";
	symlink $node->data_dir, "$ENV{PG_CLUSTER_CONF_ROOT}/15/main";
	local @ENV{qw(PGHOST PGPORT)} = ($node->host, $node->port);
	is((ctl('nodes'))[0], 0, 'a Debian cluster is found without PGDATA');

	my $lock = $node->host . '/.s.PGSQL.' . $node->port . '.lock';
	unlink $lock;
	append_to_file($lock, "1\n/no/such/directory\n");
	is((ctl('nodes'))[0],
		0, '... also beside the lock file of a former server');
	unlink $lock;
	unlink "$ENV{PG_CLUSTER_CONF_ROOT}/15/main";
}

my $other =
  PostgreSQL::Test::Cluster->new('other', port => $cluster->node(1)->port);
$other->init(extra => ['-N']);
$other->append_conf('postgresql.conf', "listen_addresses = '127.0.0.1'");
$other->start;
like(
	on(0, qw(history --verbose -d postgres -h 127.0.0.1)),
	qr/not the expected node/,
	'another server at its address is asked nothing');
$other->stop;
$cluster->rejoin(1);
$cluster->wait_until_healthy;

# --- The settings of a database's owner

my @settings = (
	qw(idle_session_timeout=1 statement_timeout=1 lock_timeout=1 idle_in_transaction_session_timeout=1
	  default_transaction_read_only=on default_transaction_isolation=serializable DateStyle=German
	  client_encoding=SJIS role=app local_preload_libraries=missing quote_all_identifiers=on),
	$other->pg_version >= 17 ? 'transaction_timeout=1' : ());
push @settings,
  'restrict_nonsystem_relation_kind=view'
  if $cluster->value(0,
	q{SELECT count(*) FROM pg_settings WHERE name = 'restrict_nonsystem_relation_kind'}
  );
$cluster->ask_primary(
	'CREATE ROLE app; ALTER DATABASE postgres OWNER TO app; SET LOCAL ROLE app;'
	  . join(';', map { "ALTER DATABASE postgres SET $_" } @settings));
like(
	on(1, @$_),
	qr/^0: (?!.*(ERROR|UNREACHABLE|UNKNOWN))/s,
	"@$_ is not disturbed")
  foreach [qw(alter bert --name=bob)], ['list'], ['history'], ['status'],
  [qw(reinit --dry-run --yes)];
is(($cluster->try_set_up(0, 'setup'))[0], 0, '... nor is setup');
like(on(2, qw(switchover bob)), qr/^0:/, '... nor switchover');
$cluster->wait_for(sub { on(0, qw(switchover anna --dry-run)) =~ /^0:/ },
	'a successor');
is( on(1, qw(transfer anna --json)),
	qq(0: {"done":true,"leader_id":0,"message":null,"changed":true}\n),
	'a transfer reports no crash');

done_testing();
