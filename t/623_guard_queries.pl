# The queries on which the guards of pg_leaderctl rest give the right answers on real servers.
#
# The tests of src/test/ctl make these answers up.  So if this broke, a command could replace data,
# or make a second primary, although all its decisions are right.

use strict;
use warnings;

use IPC::Run;
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Cluster;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my ($primary, $standby, $witness, $replica) = (0 .. 3);
my $cluster = PgLeader::Cluster->new(
	roles          => [qw(voter voter witness replica)],
	wal_segment_mb => 1);
$cluster->start_database;
$cluster->make_primary($primary);
$cluster->ask_primary('CREATE ROLE visitor LOGIN IN ROLE pg_monitor');

my $plain = PostgreSQL::Test::Cluster->new('plain');
$plain->init(allows_streaming => 'logical', extra => ['--wal-segsize=2']);
$plain->append_conf('postgresql.conf', 'max_logical_replication_workers = 0');
$plain->append_conf('postgresql.conf', 'allow_in_place_tablespaces = on');
$plain->start;

my $fresh = PgLeader::Cluster->new(
	prefix             => 'fresh',
	nodes              => 1,
	failover           => 0,
	without_membership => 1);
my %outsiders = (plain => $plain, fresh => $fresh->node(0));

my $objects = $cluster->ask_primary(
	q(SELECT proname FROM pg_proc WHERE proname ~ '^pg_(stat_)?leader'
	  UNION SELECT viewname FROM pg_views WHERE viewname ~ '^pg_(stat_)?leader')
);
my $program = PgLeader::Build::named_statement(map { @$_ } @$objects);

my @address = map { $cluster->address($_) } $cluster->ids;
my @port    = map { $cluster->node($_)->port } $cluster->ids;
my $cluster_id =
  $cluster->value($primary, 'SELECT cluster_id FROM pg_leader_get_servers()');
my $system = $cluster->value($primary,
	'SELECT system_identifier FROM pg_control_system()');
my $timeline   = $cluster->timeline($primary);
my $lsn        = $plain->lsn('flush');
my $secret     = $cluster->value($replica, 'SHOW pg_leader.secret_file');
my $tablespace = PostgreSQL::Test::Utils::tempdir_short();
my $absent     = 'localhost:' . PostgreSQL::Test::Cluster::get_free_port();
my $visitor    = "$primary user=visitor";
my ($receiver, $slot_holder, $tablespace_oid);

sub on_plain
{
	my ($sql) = @_;
	return sub { $plain->safe_psql('postgres', $sql) };
}

sub on_primary
{
	my ($sql) = @_;
	return sub { $cluster->ask_primary($sql) };
}

# The rows for one kind of object that only a user can have made.
sub user_object
{
	my ($kind, $create, $drop) = @_;
	return (on_plain($create),
		[ 'user_objects', 'plain', 'a row', "$kind shows use" ],
		on_plain($drop));
}

sub make_slots
{
	my @connection = ('-d', $plain->connstr('postgres'));

	$plain->safe_psql(
		'postgres',
		"SELECT pg_create_physical_replication_slot(unnest('{idle,busy,other}'::name[]));
		 SELECT pg_create_logical_replication_slot('logical', 'pgoutput')");
	$receiver = IPC::Run::start(
		[
			qw(pg_receivewal --no-loop --slot=busy -D),
			PostgreSQL::Test::Utils::tempdir(),
			@connection
		]);
	$slot_holder = IPC::Run::start(
		[
			'psql',
			'-Xq',
			@connection,
			'-c',
			"SELECT pg_create_physical_replication_slot('passing', false, true), pg_sleep(3600)"
		]);
	$plain->poll_query_until('postgres',
		'SELECT count(*) = 2 FROM pg_replication_slots WHERE active')
	  or die 'the slots have not become active';
	return;
}

# Replaces the files of all nodes by copies, as a restore from a backup does.
sub restore_all
{
	$cluster->stop('immediate', reverse $cluster->running);
	foreach my $id ($cluster->ids)
	{
		foreach my $path ($cluster->node($id)->data_dir,
			$cluster->node_directory($id))
		{
			rename $path, "$path.original" or die "could not move $path: $!";
			system_or_bail('cp', '-a', "$path.original", $path);
		}
	}
	return;
}

# A row has a statement of src/bin/client/statement_list.h with its arguments, a server with any further
# options of the login, the answer, and a title.  In an answer, "|" separates the rows, and "*" stands
# for any part of one.  A function between the rows changes the servers.
#<<<
my @table = (
	# --- A server without pg_leader
	[ 'has_extension', 'plain', 'no rows', 'other extensions do not count' ],
	[ 'has_recent_extension', 'plain', 'is_there=f', 'without the extension' ],
	[ 'known_leader', 'plain', 'an error: *42P01*', 'the view is undefined' ],
	[ 'is_primary_node', 'plain', 'no rows', 'a plain primary is no node' ],
	[ 'can_reload_secret', 'plain', 'no rows', 'without the setting' ],
	[ 'permit_restart', 'plain', 'a row', 'without the function, nothing is asked' ],
	[ 'config_file', 'plain', 'config_file=' . $plain->data_dir . '/postgresql.conf', 'a plain server' ],
	[ 'command_line_settings', 'plain', 'name=cluster_name,current_setting=plain', 'files do not count' ],
	[ 'wal_segment_size', 'plain', 'setting=2097152', 'the unit is the byte' ],
	[ 'identify_system', 'plain replication=true', 'systemid=*,timeline=1,*', 'a new server' ],
	[ 'timeline_history(2)', 'plain replication=true', 'an error: *58P01*', 'an unknown timeline' ],
	[ 'show(pg_leader.failover)', 'plain replication=true', 'an error: *42704*', 'the setting is undefined' ],
	[ "start_replication($lsn, 1)", 'plain replication=true', 'a stream', 'WAL that the server has' ],
	[ "start_replication($lsn, 2)", 'plain replication=true', 'an error: *timeline 2*', 'an unknown timeline' ],
	[ 'patroni_sessions', 'plain application_name=Patronize', 'no rows', 'a similar name' ],
	[ 'patroni_sessions', "plain application_name='no Patroni'", 'no rows', 'a longer name' ],
	map({ [ 'patroni_sessions', "plain application_name='$_'", 'a row', "a session of $_" ] }
		'Patroni', 'Patroni heartbeat', 'Patroni restapi'),
	[ 'read_file(note)', 'plain', 'bytes=', 'a missing file' ],
	sub { append_to_file($plain->data_dir . '/note', '12') },
	[ 'read_file(note)', 'plain', 'bytes=3132', 'a whole file' ],

	# --- Synchronous commits
	[ 'synchronous_commits', 'plain', 'names=,awaits_replay=f', 'a new server' ],
	[ 'synchronous_commits', "plain options='-c synchronous_commit=remote_apply'", '*,awaits_replay=t', 'in force' ],
	map({ (on_plain("ALTER $_ SET synchronous_commit = 'Remote_Apply'"),
		[ 'synchronous_commits', 'plain', '*,awaits_replay=t', "remote_apply for $_" ],
		on_plain("ALTER $_ RESET ALL")) } 'ROLE CURRENT_USER IN DATABASE template1', 'DATABASE template1'),
	[ 'synchronous_commits', $primary, 'names=ANY 1 *,awaits_replay=f', 'a primary that waits' ],
	[ 'synchronous_standbys', 'plain', 'no rows', 'without standbys' ],
	[ 'synchronous_standbys', $primary, qr/^name=pg_leader_1\b[^|]*,client=[^|]*$/, 'not the replica' ],

	# --- What users have made
	[ 'user_objects', 'plain', 'no rows', 'a new server is unused' ],
	user_object('a database', 'CREATE DATABASE d', 'DROP DATABASE d'),
	user_object('a role', 'CREATE ROLE r', 'DROP ROLE r'),
	user_object('a schema', 'CREATE SCHEMA s', 'DROP SCHEMA s'),
	user_object('a table', 'CREATE TABLE t ()', 'DROP TABLE t'),
	user_object('a large object', 'SELECT lo_create(1)', 'SELECT lo_unlink(1)'),
	user_object('a tablespace', "CREATE TABLESPACE s LOCATION '$tablespace'", 'DROP TABLESPACE s'),
	[ 'user_objects', 'plain', 'no rows', 'what was dropped does not count' ],
	# The location is used again, so no crash recovery may replay that tablespace.
	on_plain('CHECKPOINT'),

	# --- Tablespaces, and the room for a clone
	[ 'tablespaces', 'plain', 'no rows', 'the built-in ones do not count' ],
	on_plain("CREATE TABLESPACE inside LOCATION ''"),
	[ 'tablespaces', 'plain', 'oid=*,path=pg_tblspc/*', 'one within the data directory' ],
	[ 'outer_tablespaces', 'plain', 'no rows', 'one within the data directory' ],
	[ 'clone_sizes', 'plain', qr/^space=0,sum=\d{8},\w+=2097152$/, 'only the data directory' ],
	on_plain("CREATE TABLESPACE outside LOCATION '$tablespace'; SET default_tablespace = outside;
		CREATE TABLE copied AS SELECT 1; CREATE UNLOGGED TABLE skipped AS SELECT 1"),
	sub { $tablespace_oid = $plain->safe_psql('postgres', "SELECT oid FROM pg_tablespace WHERE spcname = 'outside'") },
	[ 'tablespaces', 'plain', "*|oid=*,path=$tablespace", 'one elsewhere' ],
	[ 'outer_tablespaces', 'plain', "oid=*,path=$tablespace", 'one elsewhere' ],
	sub { check("tablespace_path($tablespace_oid)", 'plain', "path=$tablespace", 'an existing one') },
	[ 'tablespace_path(1)', 'plain', 'no rows', 'an unknown one' ],
	[ 'clone_sizes', 'plain', 'space=0,*|space=*,sum=8192,*', 'a tablespace, without its unlogged table' ],
	[ 'clone_settings', 'plain', 'is_off=f,rate=0', 'without the settings' ],
	[ 'clone_settings', $primary, 'is_off=f,rate=0', 'the defaults' ],
	[ 'room_check_is_off(pg_leader.clone_check_room, )', 'plain', 'is_off=f', 'without the setting' ],
	[ 'room_check_is_off(pg_leader.clone_check_room, no)', $primary, 'is_off=t', 'the host turns it off' ],
	sub { $cluster->reload($primary, clone_check_room => 'off', clone_max_rate => '2MB') },
	[ 'clone_settings', $primary, 'is_off=t,rate=2048', 'other values' ],
	[ 'room_check_is_off(pg_leader.clone_check_room, )', $primary, 'is_off=t', 'the primary turns it off' ],
	[ 'room_check_is_off(pg_leader.clone_check_room, on)', $primary, 'is_off=f', 'the host overrides that' ],
	[ 'clone_rate(pg_leader.clone_max_rate, )', $primary, 'rate=2048', "the primary's value, with a unit" ],
	[ 'clone_rate(pg_leader.clone_max_rate, 64)', $primary, 'rate=64', "the host's value, without one" ],

	# --- Replication slots
	on_plain("SELECT pg_create_physical_replication_slot('more' || n) FROM generate_series(1, 10) n"),
	[ 'slots_are_taken', 'plain', 'are_taken=t', 'the last one is taken' ],
	on_plain("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"),
	\&make_slots,
	on_plain("SELECT pg_create_physical_replication_slot('more' || n) FROM generate_series(6, 10) n"),
	[ 'slots_are_taken', 'plain', 'are_taken=f', 'that of another clone will soon be free' ],
	on_plain("SELECT pg_drop_replication_slot('more' || n) FROM generate_series(6, 10) n"),
	[ 'logical_slots', 'plain', 'a row', 'one of this database' ],
	[ 'logical_slots', 'plain dbname=template1', 'no rows', 'one of another database' ],
	[ 'inactive_slots', 'plain', 'slot_name=idle|slot_name=other', 'none that is logical or in use' ],
	[ 'drop_inactive_slots(busy)', 'plain', 'no rows', 'a slot in use stays' ],
	[ 'drop_inactive_slots(busy,idle)', 'plain', 'pg_drop_replication_slot=', 'an idle one goes' ],
	[ 'drop_former_slot(logical)', 'plain', 'no rows', 'a logical slot stays' ],
	[ 'drop_former_slot(passing)', 'plain', 'no rows', 'a temporary slot stays' ],
	[ 'inactive_slots', 'plain', 'slot_name=other', 'a slot that was not named has stayed' ],
	[ 'drop_former_slot(other)', 'plain', 'pg_drop_replication_slot=', 'a physical slot goes' ],
	[ 'is_synchronized_slot()', 'plain', 'no rows', 'without a value' ],

	# A function stands in for this setting, which is new in PostgreSQL 17.
	on_plain(q(CREATE FUNCTION public.current_setting(text, boolean) RETURNS text
		RETURN CASE $1 WHEN 'synchronized_standby_slots' THEN 'One, "two"' END)),
	map({ [ "is_synchronized_slot($_->[0])", 'plain options=-csearch_path=public,pg_catalog', @$_[ 1, 2 ] ] }
		[ 'one', 'a row', 'case is ignored' ], [ 'two', 'a row', 'quotes are ignored' ],
		[ 'on', 'no rows', 'a part of a name' ], [ '', 'no rows', 'a standby without a slot' ]),

	# --- A server that has pg_leader, but is no node
	on_plain('CREATE EXTENSION pg_leader'),
	[ 'known_leader', 'plain', 'an error: *55000*', 'the library is not loaded' ],
	sub {
		$plain->stop('immediate');
		$_->finish foreach $receiver, $slot_holder;
		$plain->append_conf('postgresql.conf', "shared_preload_libraries = 'pg_leader'");
		$plain->start;
	},
	[ 'has_extension', 'plain', 'a row', 'with the extension' ],
	[ 'has_recent_extension', 'plain', 'is_there=t', 'with the extension' ],
	[ 'is_primary_node', 'plain', 'no rows', 'without failover' ],
	[ 'node_id', 'plain', 'an error: *55000*', 'pg_leader is disabled' ],
	[ 'state_directory', 'plain', 'path=pg_leader', 'the default' ],
	[ 'secrets_in_use', 'plain', 'secret_file=,conninfo=', 'none' ],

	# --- A plain standby that holds WAL back
	[ 'replay_and_time(1970-01-01 00:00:01+00)', 'plain', 'replayed=*,time_us=1000000', 'a time' ],
	[ 'replay_and_time(Jan 2 1970 UTC)', 'plain', 'replayed=*,time_us=86400000000', 'a time in any form' ],
	[ 'held_replay', 'plain', 'is_paused=,is_delayed=f,has_target=f,*', 'a primary' ],
	sub {
		$plain->stop;
		$plain->set_standby_mode;
		$plain->append_conf('postgresql.conf', $_) foreach "recovery_target_name = 'later'",
		  'recovery_min_apply_delay = 1h', 'max_connections = 101', 'max_worker_processes = 22',
		  'max_wal_senders = 23', 'max_prepared_transactions = 24', 'max_locks_per_transaction = 205';
		$plain->start;
	},
	[ 'held_replay', 'plain',
		'is_paused=f,is_delayed=t,has_target=t,connections=101,workers=22,senders=23,prepared=24,locks=205',
		'a delay and a target' ],
	on_plain('SELECT pg_wal_replay_pause()'),
	[ 'held_replay', 'plain', 'is_paused=t,*', 'a pause' ],
	sub { $plain->stop },

	# --- A node that belongs to no cluster yet
	sub { $fresh->start_all },
	[ 'permit_restart', 'fresh', 'an error: *55000*', 'a refusal is an error' ],
	[ 'any_member', 'fresh', 'no rows', 'no cluster' ],
	[ 'own_member', 'fresh', 'no rows', 'no cluster' ],
	[ 'known_leader', 'fresh', 'leader_id=,*', 'no cluster' ],
	[ 'own_standing', 'fresh', 'address=,*,is_lost=f,is_alone=f', 'no cluster' ],
	[ 'members', 'fresh', '*,node_id=,host=,*', 'no cluster' ],
	[ 'needs_of_joins', 'fresh', '*,lacks_role=t', "without the nodes' role" ],
	sub { $fresh->ask(0, 'CREATE ROLE pgleader NOLOGIN') },
	[ 'needs_of_joins', 'fresh', '*,lacks_role=t', 'with a role that cannot log in' ],
	sub { $fresh->stop_all('fast') },

	# --- The primary and a standby
	[ 'is_standby', $primary, 'is_standby=f', 'the primary' ],
	[ 'is_standby', $standby, 'is_standby=t', 'a standby' ],
	[ "is_rival($system)", "$primary user=pgleader", 'is_rival=t', 'the primary' ],
	[ "is_rival($system)", $standby, 'is_rival=f', 'a standby' ],
	[ "is_rival($system)", $witness, 'is_rival=f', 'another database' ],
	map({ ([ $_, $primary, "$_=t", 'the primary' ], [ $_, $standby, "$_=f", 'a standby' ],
			[ $_, $witness, qr/^$_=f?$/, 'a witness, which is not in recovery either' ]) }
		qw(is_primary is_promoted is_leader)),
	[ 'is_primary_node', $primary, 'a row', 'the primary' ],
	[ 'is_primary_node', $standby, 'no rows', 'a standby' ],
	[ 'streaming_source', $standby, "host=*,port=$port[0]", 'a standby' ],
	[ 'streaming_source', $primary, 'no rows', 'the primary' ],
	[ 'replaying_standbys', $primary, 'several rows', 'the primary' ],
	[ 'replaying_standbys', $standby, 'no rows', 'a standby' ],
	[ 'primary_lacks_extension', "$primary dbname=template1", 'a row', 'a database without it' ],
	[ 'primary_lacks_extension', $primary, 'no rows', 'one with it' ],
	[ 'primary_lacks_extension', "$standby dbname=template1", 'no rows', 'a standby' ],
	[ 'primary_lacks_extension', "$witness dbname=template1", 'no rows', 'a witness' ],
	[ 'cluster_id', "$primary user=pgleader", "cluster_id=$cluster_id", 'a node' ],
	[ 'cluster_id', "$primary dbname=template1", 'cluster_id=', 'a database without the extension' ],
	[ 'status_for_join', $primary, "cluster_id=$cluster_id,*cluster_name=*,is_promoted=t", 'the primary' ],
	[ 'status_for_join', $standby, "*,leader_port=$port[0],*is_promoted=f", 'a standby names the primary' ],
	[ 'status_for_setup', "$primary user=pgleader",
		"*,leader_port=$port[0],node_role=voter,is_promoted=t,cluster_id=$cluster_id", 'the primary' ],
	[ 'status_for_setup', $standby, "is_leader=f,note=*,quorum=2,voters=@address[0, 1, 2],*", 'a replica is no voter' ],
	[ 'status_for_setup', $standby,
		"*,leader_port=$port[0],node_role=voter,is_promoted=f,cluster_id=$cluster_id", 'a standby names the primary' ],
	[ 'status_for_setup', $visitor, 'no rows', 'a role that could not join' ],
	[ 'status_for_leave', $primary, 'server_state=primary,node_role=voter,leader_id=0,*', 'the primary' ],
	[ 'status_for_leave', $replica,
		"server_state=streaming,node_role=replica,leader_id=0,timeline=$timeline,lsn=0/*,note=*", 'a replica' ],
	[ 'own_standing', $primary, "address=$address[0],is_primary=t,*,is_lost=f,is_alone=f", 'the primary' ],
	[ 'own_standing', $standby, "address=$address[1],is_primary=f,*,leader_port=$port[0],is_lost=f,*", 'a standby' ],
	[ 'stream_progress', $standby, 'replayed=0/*,is_streaming=t', 'a standby' ],
	[ 'stream_progress', $primary, 'replayed=*,is_streaming=', 'the primary' ],
	[ 'identify_system', "$primary replication=true", "systemid=$system,timeline=$timeline,*", 'the primary' ],
	[ 'show(in_hot_standby)', "$standby replication=true", 'in_hot_standby=on', 'a standby' ],
	[ 'known_leader', $standby, 'leader_id=0,node_count=4', 'a member' ],
	[ 'node_id', $primary, 'node_id=0,is_leader=t', 'the lowest ID' ],
	[ 'node_id', $standby, 'node_id=1,is_leader=f', 'a follower' ],
	[ 'needs_of_joins', $primary, qr/^node_count=4,membership_version=[1-9]\d*,lacks_role=f$/, 'all is prepared' ],
	[ 'wal_segment_size', $primary, 'setting=1048576', 'another size' ],
	[ 'config_file', $primary, 'config_file=' . $cluster->node($primary)->data_dir . '/postgresql.conf', 'a node' ],
	[ 'state_directory', $primary, 'path=*/state', 'the one in the node directory' ],
	[ 'secrets_in_use', $replica, "secret_file=$secret,conninfo=*passfile=*", 'a node' ],
	[ 'can_reload_secret', $replica, 'a row', 'a setting of a file' ],
	[ 'try_force', $standby, 'an error: *CONSTRAINT NAME:  cluster_has_leader*', 'a cluster that has a leader' ],
	[ "awaits_force(0, $cluster_id, 1)", $primary, 'no rows', 'a node that was not restored' ],
	[ 'restore_state', $standby, 'needs_force=f,newest=,has_leader=t,is_forcing=f,is_unadmitted=f,'
		. "cluster_id=$cluster_id,is_young=*,silent=,hears_others=t", 'a healthy cluster' ],

	# --- The members
	[ 'any_member', $standby, 'several rows', 'a cluster' ],
	[ 'own_member', $standby, "node_id=1,address=$address[1]", 'only the node itself' ],
	[ 'members', $standby, join('|', map { "*_id=1,*_id=0,*,node_id=$_,*,port=$port[$_],cluster_id=$cluster_id,*" }
		0 .. 3), 'all, with their ports' ],
	[ 'members_with_data', $primary, "node_id=0,*|node_id=1,*|node_id=3,address=$address[3]", 'no witness' ],
	[ 'voters', $standby, 'node_id=0|node_id=1|node_id=2', 'all but the replica' ],
	[ 'other_voters', $primary, 'node_id=2,reachable=t,wanted_role=witness|node_id=1,reachable=t,wanted_role=voter',
		'a witness comes before a voter' ],
	[ 'member_roles', $standby, 'node_id=0,role=voter,wanted_role=voter,is_self=f,*=t,min_copies=1|'
		. 'node_id=1,*,is_self=t,*=t,*|node_id=2,role=witness,*|node_id=3,role=replica,*', 'all run' ],
	[ 'require_two_copies', $primary, 'no rows', 'two voters are too few' ],

	# --- A further member that has never run
	on_primary("SELECT pg_leader_add_node('$absent', 'voter')"),
	[ 'voters', $primary, 'node_id=0|node_id=1|node_id=2|node_id=4', 'a node that is yet to vote counts' ],
	[ 'other_voters', $primary, 'node_id=4,reachable=f,*|node_id=2,*|node_id=1,*', 'one that is down comes first' ],
	[ 'members_with_data', $primary, "*|*|*|node_id=4,address=$absent", 'one that is down counts' ],
	[ 'member_roles', $primary, '*|*|*|*|node_id=4,role=replica,wanted_role=voter,is_self=f,*=f,*', 'one is down' ],
	[ 'member_by_id(0)', $primary, 'node_id=0,*is_leader=t*', 'the leader' ],
	[ 'member_by_id(1)', $primary, 'node_id=1,*is_leader=f*,reachable=t', 'one that runs' ],
	[ 'member_by_id(4)', $primary, 'node_id=4,*,reachable=f', 'one that is down' ],
	[ 'member_by_id(5)', $primary, 'no rows', 'an unknown ID' ],
	[ "member_at_address(\U$absent\E)", $primary, 'node_id=4,*', 'case is ignored' ],
	[ 'member_at_address(localhost:1)', $primary, 'no rows', 'another port' ],
	[ 'member_address(4)', $primary, "address=$absent", 'a member' ],
	[ 'member_address(5)', $primary, 'no rows', 'an unknown ID' ],
	[ "is_member(4, \U$absent\E)", $primary, 'a row', 'case is ignored' ],
	[ "is_member(1, $absent)", $primary, 'no rows', "one member's ID with another's address" ],
	[ 'messages_of_member(0)', $primary, '*,is_self=t,*', 'the node itself' ],
	[ 'messages_of_member(1)', $primary, qr/^reachable=t,is_self=f,messages_received=[1-9]\d*$/, 'one that runs' ],
	[ 'messages_of_member(4)', $primary, 'reachable=f,is_self=f,messages_received=0', 'one that is down' ],
	[ 'other_peers', $primary, 'node_id=1,*=t|node_id=2,*=t|node_id=3,*=t|node_id=4,host=localhost,reachable=f',
		'one is down' ],
	[ 'reached_nodes', $primary, 'node_id=1,host=127.0.0.1|node_id=2,*|node_id=3,*|node_id=0,host=', 'one is down' ],

	# --- Names
	[ 'may_rename', "$primary user=pgleader", 'a row', "the nodes' role" ],
	[ 'may_rename', $visitor, 'no rows', 'another role' ],
	on_primary("SELECT pg_leader_rename_node(id, 'former' || id) FROM generate_series(0, 3) AS id"),
	on_primary("SELECT pg_leader_rename_node(id, 'db' || id) FROM generate_series(0, 3) AS id"),
	[ 'is_unnamed(4)', $primary, 'a row', 'a node without a name' ],
	[ 'is_unnamed(1)', $primary, 'no rows', 'a node with one' ],
	[ 'has_name(1, db1)', $primary, 'a row', 'its own name' ],
	[ 'has_name(1, db2)', $primary, 'no rows', "another node's name" ],
	[ 'stale_names(node_0)', $primary, qr/^list=(DROP (node_[123]|former_\d)(, |$)){7}$/, 'all but the first' ],
	[ 'stale_names(node_3)', $primary, qr/^list=(DROP (node_[012]|former_\d)(, |$)){7}$/, 'all but the last' ],
	on_primary('SELECT pg_leader_remove_node(4)'),

	# --- Three voters, and the privileges for ending failover
	[ 'may_end_failover', $visitor, 'no rows', 'a role that cannot alter nodes' ],
	on_primary('GRANT EXECUTE ON FUNCTION pg_leader_alter_node TO visitor'),
	[ 'may_end_failover', $visitor, 'several rows', 'a role that can' ],
	on_primary("SELECT pg_leader_alter_node(3, NULL, 'voter')"),
	sub { $cluster->wait_for_roles($replica => 'voter') },
	[ 'require_two_copies', $primary, 'pg_leader_alter_cluster=*', 'three voters are enough' ],
	[ 'member_roles', $primary, '*,min_copies=2|*|*|*', 'two copies are required' ],
	[ 'may_end_failover', $visitor, 'no rows', 'a role that cannot lower min_copies' ],
	[ 'may_end_failover', "$primary user=pgleader", 'several rows', "the nodes' role" ],
	[ 'permit_restart', $replica, 'pg_leader_prepare_restart=*', 'one node may stop' ],
	sub { $cluster->stop('fast', $replica) },
	[ 'other_voters', $primary, 'node_id=3,reachable=f,*|node_id=2,*|node_id=1,*', 'a stopped voter comes first' ],

	# --- Nodes that were restored from backups
	sub { $cluster->commit_row },
	\&restore_all,
	sub { $cluster->start($primary) },
	[ 'other_peers', $primary, 'node_id=1,*=f|node_id=2,*=f|node_id=3,*=f', 'all are down' ],
	[ 'reached_nodes', $primary, 'node_id=0,host=', 'all are down' ],
	[ 'own_standing', $primary, "address=$address[0],is_primary=f,*,is_lost=t,is_alone=f", 'a restored node' ],
	[ 'restore_state', $primary, '*,has_leader=f,*,silent=node 1, node 2, node 3,hears_others=f', 'one node runs' ],
	sub { $cluster->try_start($replica, "--pg_leader.secret_file=$secret") or die 'could not start the node' },
	[ 'command_line_settings', $replica, qr/name=pg_leader.secret_file,current_setting=\Q$secret\E/, 'an option' ],
	[ 'can_reload_secret', $replica, 'no rows', 'a setting of the command line' ],
	[ 'restore_state', $replica, 'needs_force=t,newest=0,has_leader=f,is_forcing=f,is_unadmitted=t,'
		. "cluster_id=$cluster_id,is_young=*,silent=node 1, node 2,hears_others=t", 'two nodes run' ],
	[ "awaits_force(0, $cluster_id, 3)", "$primary user=pgleader", 'may_force=t', 'the expected node' ],
	[ "awaits_force(0, $cluster_id, 3)", $visitor, 'may_force=f', 'a role that cannot force' ],
	[ "awaits_force(1, $cluster_id, 3)", $primary, 'no rows', 'another node' ],
	[ 'awaits_force(0, 1, 3)', $primary, 'no rows', 'another cluster' ],
	[ "awaits_force(0, $cluster_id, 1)", $primary, 'no rows', 'a node that does not hear the caller' ],
	[ 'try_force', $primary, 'pg_leader_init=*', 'the node with the newest data' ],

	# --- A cluster of one node
	sub {
		$cluster->stop('immediate', $replica);
		$cluster->wait_for_sql($primary, 'SELECT NOT reachable FROM pg_leader_peers WHERE node_id = 3');
		$cluster->force($primary);
	},
	[ 'own_standing', $primary, '*,is_primary=t,*,is_lost=f,is_alone=t', 'the only node' ],
	[ 'voters', $primary, 'node_id=0', 'the only voter' ],
	[ 'other_voters', $primary, 'no rows', 'the only voter' ],
	sub {
		check('timeline_history(' . $cluster->timeline($primary) . ')', "$primary replication=true",
			"filename=*,content=1\t0/*", 'the present timeline');
	});
#>>>

# For each statement, the answers that its rows expect.
my %answers;

sub check
{
	my ($call, $where, $expected, $title) = @_;
	my ($name, $arguments) = $call =~ /^(\w+)(?:\((.*)\))?$/;
	my ($id,   $options)   = split / /, $where, 2;
	my $server  = $outsiders{$id} // $cluster->node($id);
	my @command = (
		$program, $server->connstr('postgres') . ' ' . ($options // ''), $name
	);

	push @command, "$arguments, " =~ /(.*?), /g if defined $arguments;
	$answers{$name}{$expected} = 1;
	if (!ref $expected)
	{
		my $pattern = quotemeta($expected) =~ s/\\\*/[^|]*/gr;
		$expected = qr/^$pattern$/;
	}
	eventually
	{
		my ($answer, $errors);

		IPC::Run::run(\@command, '>', \$answer, '2>', \$errors)
		  or die $errors;
		like($answer, $expected, "$name: $title");
	};
	return;
}

foreach my $row (@table)
{
	if   (ref $row eq 'CODE') { $row->() }
	else                      { check(@$row) }
}

my @guards = split /\n/, (run_command([$program]))[0];
ok(@guards > 0, 'the guards are listed');
is(join(' ', grep { keys %{ $answers{$_} } < 2 } @guards),
	'', 'each guard has rows for at least two different answers');

done_testing();
