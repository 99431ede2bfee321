/*-------------------------------------------------------------------------
 *
 * test_join.c
 *		Unit tests of what "pg_leaderctl join" keeps, replaces and refuses.
 *
 * If this broke, the command would set aside a database that is in use, let a server with other commits into the
 * cluster, or take the vote from a member that still runs.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/setup/lost_node.h"
#include "bin/setup/new_data.h"
#include "cluster_fixture.h"

#define OWN_DATA		"done: *with its own data"
#define CLONE			"done: *with a clone of the primary"
#define UPDATE			"done: *would reload its configuration"
#define TIMELINE		"Latest checkpoint's TimeLineID="
#define CHECKPOINT		"Latest checkpoint location="
#define UNUSED			"-data/standby.signal", STATE "shut down", "Latest checkpoint's NextOID=16384"
#define ANALYZED		"Latest checkpoint's NextOID=16388", "Database system identifier=43"
#define FRESH			"+data/pg_leader.copy/complete/"
#define AUTO_FILE		"data/postgresql.auto.conf"
#define HELD			"+data/pg_wal/" HELD_DIRECTORY_NAME "/"
#define TABLESPACE		"?SELECT oid, path FROM => oid=9,path=$HOST/far9", "?oid = $1::oid => path=$HOST/far9"

static const char *const standby[] = {A_STANDBY, NULL};
static const char *const node[] = {A_NODE, NULL};
static const char *const member[] = {A_NODE, NODE(1, IS_DOWN), NULL};
static const char *const dry_run[] = {"--dry-run", NULL};
static const char *const replacing[] = {"--replace-data", NULL};

static void
test_contents_of_the_directory(void **state)
{
	static const Case cases[] = {
		{CLONE, {"-data"}},
		{CLONE, {"-data", "+data/lost+found/", "+data/standby.signal"}},
		{"refused: *neither empty nor a data directory*\"notes\"", {"-data", "+data/notes"}},
		{"refused: *neither empty nor a data directory", {"-data/PG_VERSION", "--replace-data"}},
		{"refused: *holds another database", {"control=43"}},
		{CLONE, {"control=43", "--replace-data"}},
		{CLONE, {"--replace-data", "damaged control file"}},
		{"refused: *which a witness does not have", {"--role=witness"}},
		{OWN_DATA, {"control=43", "--role=witness", "%pg_leader.witness = on", "+data/" OWNER_FILE "=5"}},
		{OWN_DATA, {FRESH, "--replace-data"}},
		{"refused: *holds another database", {FRESH, "control=43"}},
		{"refused: *which a witness does not have", {FRESH, "--role=witness"}},
		{"refused: *half replaced", {"+data/pg_leader.copy/complete/PG_VERSION"}},
		{"refused: *restored for an archive recovery", {"+data/recovery.signal"}},
		{CLONE, {"+data/recovery.signal", "--replace-data"}},
		{"refused: *major upgrade*upgrade --undo", {UPGRADING, "-data/global"}},
		{"refused: *major upgrade*upgrade --undo", {UPGRADING, "-data/global", "--replace-data"}},
		{CLONE, {UPGRADING, "--replace-data"}},
		{CLONE, {"-data/global", "--replace-data"}},
		{OWN_DATA, {"Debian"}},
		{OWN_DATA, {"older version"}},
		{"refused: *of another major version", {"Debian", "older version"}},
		{"refused: *neither empty nor a data directory", {"-data", FRESH}},
		{"refused: *neither empty nor a data directory", {"-data", "+data/" TABLESPACE_STAND_INS "/9/own"}},
		{"refused: *could not read the control file", {"-data", "short control file"}}
	};

	RUN_CASES(ctl_commands_join, standby, dry_run, cases);
}

static void
test_only_unused_data_is_replaced_unasked(void **state)
{
	static const char *const other[] = {"--dry-run", "control=43", UNUSED, NULL};
	static const Case cases[] = {
		{CLONE},
		{CLONE, {"control=42"}},
		{"refused: *another database*start its server", {"Latest checkpoint's NextOID=16385"}},
		{CLONE, {ANALYZED, "+node/" JOINING_FILE "=43 0/2800\n"}},
		{"refused: *another database", {ANALYZED, "+node/" JOINING_FILE "=43 0/2000\n"}},
		{"refused: *another database", {ANALYZED, "+node/" JOINING_FILE "=44 0/2800\n"}},
		{"refused: *another database", {ANALYZED, "+node/" JOINING_FILE "=43 0/2800\n", STATE "in production"}},
		{"refused: *another database", {ANALYZED, "+node/" JOINING_FILE}},
		{"refused: *another database", {STATE "in production"}},
		{"refused: *another database", {STATE "shut down in recovery"}},
		{"refused: *another database", {"+data/standby.signal"}},
		{CLONE, {RUNNING, STATE "in production"}},
		{"refused: *another database", {RUNNING, "?own postgres: *FROM pg_database => row="}},
		{"refused: *another database", {RUNNING, "?own template1: *FROM pg_depend => row="}},
		{"refused: *another database", {RUNNING, "?FROM pg_authid => row="}},
		{"refused: *another database", {RUNNING, "?FROM pg_namespace => row="}},
		{"refused: *another database", {RUNNING, "?FROM pg_tablespace WHERE => row="}},
		{"refused: *another database", {RUNNING, "?FROM pg_largeobject_metadata => row="}},
		{"refused: *another database", {RUNNING, "?FROM pg_depend => error"}},
		{"refused: *another database", {RUNNING, "login fails"}}
	};

	RUN_CASES(ctl_commands_join, standby, other, cases);
}

/* The primary has left timeline 1 at 0/1000, and timeline 2 at 0/2000. */
static void
test_standby_has_to_be_able_to_follow(void **state)
{
	static const Case cases[] = {
		{OWN_DATA},
		{"refused: *not a standby", {"-data/standby.signal"}},
		{"refused: *not a standby", {STATE "shut down"}},
		{OWN_DATA, {STATE "in production", "+data/backup_label"}},
		{"refused: *not a standby", {"-data/standby.signal", "+data/backup_label"}},
		{OWN_DATA, {TIMELINE "1", CHECKPOINT "0/FFF"}},
		{"refused: *diverged", {TIMELINE "1", CHECKPOINT "0/1000"}},
		{OWN_DATA, {TIMELINE "1", CHECKPOINT "0/800", "Minimum recovery ending location=0/1000"}},
		{"refused: *diverged", {TIMELINE "1", CHECKPOINT "0/800", "Minimum recovery ending location=0/1001"}},
		{
			OWN_DATA,
			{
				TIMELINE "1", CHECKPOINT "0/800",
				"at Min recovery ending loc's timeline: Minimum recovery ending location=0/2800",
				"at Min recovery ending loc's timeline: Min recovery ending loc's timeline=3"
			}
		},
		{"refused: *diverged", {TIMELINE "4"}},
		{"refused: *diverged", {"Min recovery ending loc's timeline=4"}},
		{OWN_DATA, {TIMELINE "1", "Min recovery ending loc's timeline=3"}},
		{"refused: *diverged", {"+data/pg_wal/00000003.history=1\t0/1000\n2\t0/2008\n"}},
		{"refused: *diverged", {"+data/pg_wal/00000003.history=1\t0/FF8\n2\t0/2000\n"}},
		{"refused: *diverged", {"+data/pg_wal/00000003.history=damaged\n"}},
		{"refused: *is delayed", {"%recovery_min_apply_delay = 5"}},
		{
			"refused: *names replication slot",
			{"%primary_slot_name = 'own'", "?synchronized_standby_slots*<own> => row="}
		}
	};

	RUN_CASES(ctl_commands_join, standby, dry_run, cases);
}

static void
test_former_node_has_to_be_of_this_cluster(void **state)
{
	static const char *const stopped_primary[] = {"--dry-run", STATE "shut down", NULL};
	static const Case cases[] = {
		{OWN_DATA},
		{OWN_DATA, {"+data/" OWNER_FILE "=6 1 1"}},
		{OWN_DATA, {"-data/" OWNER_FILE}},
		{"refused: *another forced cluster", {"+data/" OWNER_FILE "=5 1 1 7"}},
		{"refused: *another forced cluster", {"+data/" OWNER_FILE "=8 1 1"}},
		{"refused: *another forced cluster", {"+data/" OWNER_FILE "=9 1 1"}},
		{"refused: *gone on in a former cluster", {"+data/" TIMELINE_FILE "=4"}},
		{"refused: *gone on in a former cluster", {"+data/pg_wal/00000003.history=1\t0/800\n"}},
		{
			"refused: *gone on in a former cluster",
			{"+data/" TIMELINE_FILE "=2", "+data/pg_wal/00000002.history=1\t0/8"}
		},
		{OWN_DATA, {"+data/" TIMELINE_FILE "=2", "+data/pg_wal/00000002.history=1\t0/1000"}},
		{"refused: *from another cluster", {"+node/secret=hash"}},
		{"refused: *from another cluster", {"+node/secret=hus"}},
		{OWN_DATA, {"+node/secret=hash", NODE(1, IS_DOWN), "+node/" JOINING_FILE}},
		{"refused: *not a standby", {"-node/secret"}},
		{OWN_DATA, {"-node/secret", STATE "in archive recovery"}},
		{OWN_DATA, {"-node/secret", "--replace=0", NODE(0, IS_DOWN)}},

		/* These are no nodes, but copies of one. */
		{"refused: *not a standby", {"-data/" TIMELINE_FILE}},
		{"refused: *not a standby", {"copied configuration"}},
		{"refused: *not a standby", {"+data/backup_label", "-data/standby.signal"}}
	};

	RUN_CASES(ctl_commands_join, node, stopped_primary, cases);
}

/* Member 1 is running.  A server that is not that member cannot take its place. */
static void
test_server_is_recognized_as_a_member(void **state)
{
	static const char *const running[] = {"--dry-run", "--replace=1", NODE(1, IS_UP), NULL};
	static const Case cases[] = {
		{UPDATE},
		{"refused: *still running", {"%pg_leader.port = 5434"}},
		{"refused: *still running", {"-data/PG_VERSION"}},
		{"refused: *still running", {"-node/secret"}},
		{"refused: *still running", {"state=6 1 222"}},
		{"refused: *still running", {"state=7 2 222"}},
		{UPDATE, {"-node/state"}},
		{"refused: *still running", {"control=43"}},
		{UPDATE, {"control=43", "%pg_leader.witness = on"}},
		{CLONE, {"control=43", "--replace-data"}},
		{"refused: *still running", {"%pg_leader.node_id = 2", "state=7 2 222", "--replace=2", NODE(2, IS_UP)}},
		{
			OWN_DATA,
			{
				"%pg_leader.node_id = 2", "state=7 2 222", "--replace=2", NODE(2, IS_UP),
				"%pg_leader.listen_addresses = '*'"
			}
		},

		/* A plain backup of the member has no node directory. */
		{UPDATE, {"+data/backup_label"}},
		{UPDATE, {"node directory=other"}},
		{"refused: *still running", {"+data/backup_label", "node directory=other"}},
		{UPDATE, {"+data/backup_label", "node directory=other", RUNNING}},
		{UPDATE, {"+data/backup_label", "node directory=other", NODE(1, IS_DOWN)}}
	};

	RUN_CASES(ctl_commands_join, node, running, cases);
}

static void
test_member_that_is_set_up(void **state)
{
	static const Case cases[] = {
		{UPDATE},
		{CLONE, {"--replace-data"}},
		{UPDATE, {"--replace-data", FRESH, RUNNING, NODE(1, IS_UP)}},
		{OWN_DATA, {"--udp-port=6000"}},
		{OWN_DATA, {FRESH}},
		{OWN_DATA, {"+data/" JOIN_VERIFIED_FILE}},
		{OWN_DATA, {"+node/" JOINING_FILE, RUNNING}},
		{OWN_DATA, {"+node/" JOINING_FILE, NODE(1, IS_UP)}},
		{UPDATE, {"+node/" JOINING_FILE, RUNNING, NODE(1, IS_UP)}},
		{"refused: *pg_leaderctl alter", {"--role=replica"}},
		{"refused: *is node 1 of the cluster already", {"--replace=2", NODE(2, IS_DOWN)}},
		{"refused: *is the primary", {"--replace-data", NODE(1, "is_leader=t,reachable=t")}},
		{"refused: *needs this node", {"--replace-data", "needed=for a majority"}},
		{CLONE, {"--replace-data", "needed=for commits"}},
		{"refused: *server of a container", {"--replace-data", "in a container"}},
		{UPDATE, {"--role=voter"}}
	};

	RUN_CASES(ctl_commands_join, member, dry_run, cases);
}

/* Answers ctl_members_query with one member. */
#define LOST(name, host) \
	"?AS one LEFT JOIN => a=0,b=0,c=off,d=test,id=2,host=" host ",udp_port=5433,port=5432,cluster=7,name=" name, \
	"?SELECT address FROM => address=" host ":5433"

static void
test_member_that_is_replaced(void **state)
{
	static const Case cases[] = {
		{"refused: *has no node 2", {"--replace=2"}},
		{"refused: *has no node 0", {"--replace=0"}},
		{OWN_DATA, {"--replace=2", NODE(2, IS_DOWN), "needed=for a majority"}},
		{"refused: *still running", {"--replace=2", NODE(2, IS_UP)}},
		{"refused: *is the primary", {"--replace=0", NODE(0, "is_leader=t,reachable=f")}},
		{"refused: *still running", {"?lower(n.address)*<h1:5433> => " NODE_ROW(1) IS_UP}},
		{"refused: *node 2*is down, and has the address", {LOST("lost", "h1"), NODE(2, IS_DOWN)}},
		{OWN_DATA, {LOST("lost", "h1"), NODE(2, IS_UP)}},
		{OWN_DATA, {LOST("lost", "h1"), NODE(2, IS_DOWN), "--replace=2"}},
		{"refused: *node 2*is down, and has the name", {LOST("h1", "far"), NODE(2, IS_DOWN)}},
		{OWN_DATA, {LOST("lost", "far"), NODE(2, IS_DOWN)}},
		{"refused: *node of another cluster", {RUNNING, "?own*leader_id, node_count => leader_id=0,node_count=3"}},
		{OWN_DATA, {RUNNING, "?own*leader_id, node_count => leader_id=,node_count=3"}},
		{"refused: *Patroni still manages", {RUNNING, "?'^Patroni => row="}},
		{"refused: *lost the connection", {"primary is lost"}},
		{"refused: *in use by a server", {"#data/pg_leader/" STATE_LOCK_NAME}},
		{"refused: *another pg_leaderctl", {"#node/"}},
		{"refused: *belongs to the server in", {"+node/" NODE_OWNER_FILE "=/"}},
		{OWN_DATA, {LOST("lost", "far"), NODE(2, IS_DOWN), "--replace-name=lost"}},
		{"refused: *has no node \"other\"", {LOST("lost", "far"), NODE(2, IS_DOWN), "--replace-name=other"}}
	};

	RUN_CASES(ctl_commands_join, standby, dry_run, cases);
}

static void
test_state_and_files_of_the_host(void **state)
{
	static const char *const with_notes[] = {"--replace-data", "+data/notes=own", NULL};
	static const Case cases[] = {
		{"done: *<hold>*<clone", {RUNNING, "=data/base/1/1259=new", "=data.old.*/base/1/1259=old", "!data.replacing"}},
		{"done: ", {"=node/state/state", "=data/notes=own", "!data/pg_leader.copy", "!node/" JOINING_FILE}},
		{"done: ", {"-data/notes", "!data/notes"}},
		{"done: ", {"-data/notes", "-node/state", "=data/notes=the primary's"}},
		{
			"done: ",
			{"%pg_leader.state_directory = 'state'", "@data/state=node/state", "=data/state/state", "!data.old.*/state"}
		},
		{"done: ", {"--role=replica", "+node/state/progress", "=node/state/progress", "!node/state/members.0"}},
		{"done: ", {"--role=replica", "!node/state/state", "!node/state/forgotten", "=data/notes=own"}},
		{"done: ", {"--udp-port=6000", "!node/state/state"}},
		{"done: ", {"state=6 1 222", "!node/state/state"}},
		{"done: ", {"-node/state", "control=43", "=data/notes=the primary's", "=data.old.*/notes=own"}},
		{"done: ", {"-node/state", "-node/secret", "=data/notes=the primary's"}},
		{"done: ", {"control=43", "=data/notes=own"}},
		{"done: ", {"%pg_leader.witness = on", "=data/notes=the primary's"}},
		{"refused: *could not clone", {"clone fails", RUNNING, "=data/postmaster.pid"}},
		{"refused: *could not clone*alter_node*<h1:5433> <voter>", {"clone fails", "--role=replica"}}
	};

	RUN_CASES(ctl_commands_join, member, with_notes, cases);
}

static void
test_undoing(void **state)
{
	static const Case cases[] = {
		{"done: ", {"at start: -data/" JOIN_VERIFIED_FILE, "+node/" CREATING_FILE, "!node/" CREATING_FILE}},
		{"done: *<stop after changes>*<start", {RUNNING, "=data/" JOIN_VERIFIED_FILE, "=data/base/1/1259=old"}},
		{"failed: *could not start", {"--replace-data", "start fails", "!data/pg_leader.copy"}},
		{
			"failed: *could not start",
			{"start fails", "at start: +data/pg_replslot/a/" SLOT_LABEL_FILE "=" SLOT_COPY_LABEL, "!data/pg_replslot/a"}
		},
		{"refused: *would not start", {"trial fails", "--replace-data", RUNNING, "~<hold", "~_node("}},
		{"failed: *has begun to replace", {"start fails", "at start: at stop: +data/" REJOIN_PLAN_FILE}},
		{"failed: *somebody else has changed", {"at trial: +node/" JOINING_FILE "=other"}},
		{"failed: *could not start", {"start fails", "at start: +data/notes", "=data/notes", "=data/standby.signal"}},
		{"refused: *could not clone*pg_leader_remove_node*<5>", {"--replace-data", "clone fails"}},
		{"refused: *could not start", {"start fails", "at start: +data/" TIMELINE_FILE, "at start: state=7 5 222"}},
		{
			"failed: *has begun to replace its data",
			{"start fails", "at start: +data/" REJOIN_PLAN_FILE, "at start: state=7 5 222", "=node/state/state"}
		},
		{"failed: *could not start", {"--replace-data", "start fails", "=data/base/1/1259=new"}},
		{"refused: *could not start", {"start fails", "limits are too low", "!" AUTO_FILE}},
		{"refused: *could not start", {RUNNING, "start fails", "!" AUTO_FILE}},
		{"failed: *keeps the primary's limits*<start", {RUNNING, "start fails", "limits are too low", "=" AUTO_FILE}},
		{"refused: *could not clone", {RUNNING, "--replace-data", "clone fails", "limits are too low"}},
		{"refused: *has failed", {RUNNING, "?pg_leader_add_node => error", "limits are too low", "~<stop"}}
	};
	static const Case of_node[] = {
		{"failed: *<hold>*could not start", {RUNNING, "start fails", "!node/state/state"}}
	};

	/*
	 * What the server has had before this start stays, and so does what it
	 * has added to that.
	 */
	static const Case of_member[] = {
		{
			"failed: *could not start",
			{"+node/" JOINING_FILE, RUNNING, "start fails", "at start: +node/state/members.1", "=node/state/members.1"}
		},
		{"refused: *could not start", {"+node/" JOINING_FILE, RUNNING, "start fails", "+data/" PRIMARY_CHANGES_FILE}}
	};

	RUN_CASES(ctl_commands_join, standby, NULL, cases);
	RUN_CASES(ctl_commands_join, node, NULL, of_node);
	RUN_CASES(ctl_commands_join, member, NULL, of_member);
}

static void
test_old_data_has_to_be_movable(void **state)
{
	static const Case cases[] = {
		{"done: "},
		{"refused: *cannot rename data directory", {"^data"}},
		{"refused: *cannot rename data directory", {"^data/pg_wal"}},
		{"refused: *cannot rename data directory", {"node directory=data/inner"}},
		{"refused: *pg_wal/notes\" is not part of the database", {"+data/pg_wal/notes"}},
		{"done: ", {"-data/pg_wal", "+wal/", "@data/pg_wal=wal", "=wal/000000030000000000000009"}},
		{"done: ", {"-data/pg_wal", "^wal", "@data/pg_wal=wal", "=wal/pg_wal/000000030000000000000009"}},
		{"refused: *is not empty", {"-data/pg_wal", "+wal/pg_wal/notes", "@data/pg_wal=wal"}},
		{"refused: *cannot use*Mount its volume", {"-data/pg_wal", "@data/pg_wal=wal"}},
		{"refused: *several versions", {TABLESPACE, "+space/PG_15_1/", "+space/PG_16_1/", "@data/pg_tblspc/9=space"}},
		{"done: ", {TABLESPACE, "+space/PG_15_1/5/7=old", "@data/pg_tblspc/9=space", "=space.old.*/PG_15_1/5/7"}},
		{"refused: *could not clone", {TABLESPACE, "+space/PG_15_1/5/7", "@data/pg_tblspc/9=space", "clone fails"}},
		{"refused: *was started while", {"at hold: " RUNNING}},
		{"refused: *cannot rename data", {"-data", "+real/PG_VERSION", "+real/postgresql.conf", "@data=real"}},
		{"done: ", {"-data/pg_wal", "+data/own/", "@data/pg_wal=data/own", "=data.old.*/own", "!data/own*"}},
		{
			"failed: *could not clone",
			{"-data/pg_wal", "+wal/", "@data/pg_wal=wal", "clone fails", "at end of clone: +wal/notes", "=wal/notes"}
		},

		/* The archive needs no segment that the primary's history has left. */
		{"refused: *archive may lack", {HELD "000000030000000000000002"}},
		{"refused: *archive may lack", {"+data/" HELD_IN_DATA "/000000020000000000000001"}},
		{"refused: *archive may lack", {HELD "000000010000000000000000"}},
		{"refused: *archive may lack", {HELD "000000020000000000000002", HELD "000000030000000000000002"}},
		{"done: ", {HELD "000000010000000000000001"}},
		{"done: *not archived its WAL", {"+data/pg_wal/archive_status/000000030000000000000002.ready"}},
		{"done: ", {"+data/pg_wal/archive_status/000000030000000000000002.done", "~not archived"}},
		{"done: ", {HELD "000000020000000000000002"}},
		{"done: ", {HELD "000000040000000000000002"}},
		{"refused: *archive may lack", {HELD "000000040000000000000002", "control=43"}},
		{"failed: *archive may lack", {"at hold: " HELD "000000030000000000000002", "=data/base/1/1259=old"}},
		{"refused: *directory*is not empty", {"-data/pg_wal", "+wal/pg_wal/notes", "@data/pg_wal=wal", "~<hold"}},
		{"done: ", {TABLESPACE, "+data/pg_tblspc/9/PG_15_1/5/7=old", "=data.old.*/pg_tblspc/9/PG_15_1/5/7"}}
	};

	RUN_CASES(ctl_commands_join, standby, replacing, cases);
}

/* The data directory is a copy, and has the links of its source.  The command plays the server of that one. */
static void
test_volumes_of_another_server_stay(void **state)
{
	static const char *const copy[] = {
		"--replace-data", "-data/pg_wal", "+wal/000000010000000000000001", "@data/pg_wal=wal", "+source/",
		"@source/pg_wal=wal", "working directory=source", NULL
	};
	static const Case cases[] = {
		{"done: ", {"+source/postmaster.pid", "=wal/000000010000000000000001", "!wal.*"}},
		{"done: ", {"!wal/000000010000000000000001", "=wal.old.*/000000010000000000000001"}},
		{"done: ", {"+source/postmaster.pid", "-source/pg_wal", "=wal.old.*/000000010000000000000001"}},
		{"done: ", {RUNNING, "working directory=data", "=wal.old.*/000000010000000000000001"}}
	};
	static const char *const with_tablespace[] = {
		"--replace-data", TABLESPACE, "+space/PG_15_1/5/7", "@data/pg_tblspc/9=space", "+source/pg_tblspc/",
		"@source/pg_tblspc/9=space", "working directory=source", "--tablespace-mapping=space", NULL
	};
	static const Case of_tablespace[] = {
		{"refused: *tablespace directory*is not empty", {"+source/postmaster.pid"}},
		{"done: ", {"!space/PG_15_1/5/7", "=space.old.*/PG_15_1/5/7"}}
	};

	RUN_CASES(ctl_commands_join, standby, copy, cases);
	RUN_CASES(ctl_commands_join, standby, with_tablespace, of_tablespace);
}

static void
observe_login(void *argument)
{
}

static CtlExit
join_for_run(Ctl *ctl)
{
	ctl_commands_join_without_start(ctl, ctl_join_file_read(NULL), observe_login, NULL);
	return start_lock_is_taken(on_host("data")) ? CTL_NO : CTL_YES;
}

static void
test_join_of_run(void **state)
{
	static const Case cases[] = {
		{"done: ", {"--role=witness", "=node/state/state", "=data/base/1/1259=old", "!node/" JOINING_FILE}},
		{"refused: *major upgrade", {UPGRADING, "-data/global"}},
		{"refused: *another database", {"control=43"}}
	};

	RUN_CASES(join_for_run, member, NULL, cases);
}

/* A run was killed after it had renamed the data directory. */
static void
test_interrupted_replacement(void **state)
{
	static const char *const interrupted[] = {
		"-data", "+data.replacing=.old\nstate\n", "+data.old/PG_VERSION", "+data.old/state/state=own", NULL
	};
	static const Case cases[] = {
		{"failed: *putting the former data back*another database", {"=data/state/state=own", "!data.*"}},
		{"failed: *neither empty nor", {"+data/notes", "=data/notes", "=data.old/PG_VERSION", "!data.replacing"}},
		{"done: ", {"-data.old", "=data/base/1/1259=new"}},
		{
			"failed: *renamed the former data",
			{
				"+data/pg_leader.copy/complete/PG_VERSION", "=data/state/state=own", "=data.old/PG_VERSION",
				"!data.replacing"
			}
		},
		{"refused: *another pg_leaderctl", {"#node/"}},
		{"refused: *is missing", {"+data.replacing=.old\n\na\nb\nb\npg_wal\nc\nc\n", "+b.old/", "working directory=."}},
		{"refused: *is damaged", {"+data.replacing=\n\n"}},
		{"refused: *is damaged", {"+data.replacing=.old\n\npg_wal\n"}},
		{"refused: *is missing*Mount its volume", {"+data.replacing=.old\n\npg_wal\n/nonexistent/a\n/nonexistent/a\n"}},
		{"refused: *is damaged", {"+data.replacing=.old\nstate"}},
		{"done: ", {"-data.old", "+data.replacing=.old\n\npg_wal\n$HOST/wal\n$HOST/wal\n", "+wal/", "=wal"}},
		{
			"failed: *neither empty nor",
			{"+data/notes", "+data.replacing=.old\n\npg_wal\n$HOST/wal\n$HOST/wal\n", "+wal.old/", "=wal.old"}
		},
		{
			"failed: *renamed the former data",
			{FRESH "PG_VERSION", "-data.old/state", "+data/state/state=own", "=data/state/state"}
		}
	};

	RUN_CASES(ctl_commands_join, standby, interrupted, cases);
}

#define MEMBER(id, name, host) \
	"a=0,b=0,c=off,d=test,id=" #id ",host=" host ",udp_port=5433,port=5432,cluster=7,name=" name
#define MEMBERS			"?AS one LEFT JOIN => "
#define OTHER_PORT		"?SELECT address FROM => address=any:6433"
#define LOST_BY(what)	"refused: *node 2*is down, and has the " what

int
gethostname(char *name, size_t length)
{
	strlcpy(name, "db.example", length);
	return 0;
}

bool
ctl_address_is_reached(const char *host)
{
	return holds("others reach it");
}

static bool
is_running(int node_id, const void *about)
{
	return holds(psprintf("node %d runs", node_id));
}

static CtlExit
look_for_lost_node(Ctl *ctl)
{
	CtlSetup	setup = {.options = ctl->local,.udp_port = 5433,.node_id = ctl->local->replaced_id};

	setup.host = fact("own host", "h1");
	ctl_lost_node_check(&setup, TO_PRIMARY, is_running, NULL);
	return CTL_YES;
}

/* The host is called "db.example", and joins at "h1". */
static void
test_rebuilt_host_does_not_join_twice(void **state)
{
	static const char *const cluster[] = {"?SELECT address FROM => address=any:5433", NULL};
	static const Case cases[] = {
		{"done: ", {MEMBERS MEMBER(2, "far", "far")}},
		{LOST_BY("address"), {MEMBERS MEMBER(2, "a", "h1"), "--name=b"}},
		{LOST_BY("address"), {MEMBERS MEMBER(2, "a", "h1"), "--replace=3"}},
		{LOST_BY("address"), {MEMBERS MEMBER(2, "a", "h1"), "--name=b", "own host=h3"}},
		{LOST_BY("address"), {MEMBERS MEMBER(2, "a", "h3"), "--name=b", "own host=h3"}},
		{LOST_BY("address"), {MEMBERS MEMBER(2, "a", "db"), "--name=b", "loopback=db"}},
		{"done: ", {MEMBERS MEMBER(2, "a", "db"), "--name=b", "loopback=db", "others reach it"}},
		{"done: ", {MEMBERS MEMBER(2, "far", "far"), "own host=db", "loopback=db"}},
		{"done: ", {MEMBERS MEMBER(2, "a", "db"), "--name=b"}},
		{"done: ", {MEMBERS MEMBER(2, "a", "localhost"), "loopback=localhost"}},
		{"done: ", {MEMBERS MEMBER(2, "a", "h1"), "--replace=2"}},
		{"done: ", {MEMBERS MEMBER(2, "a", "h1"), "node 2 runs"}},

		/* The member may be another server. */
		{LOST_BY("address") "*--name", {MEMBERS MEMBER(2, "a", "h1"), OTHER_PORT}},
		{LOST_BY("address"), {MEMBERS MEMBER(2, "a", "localhost"), OTHER_PORT, "own host=localhost"}},
		{"done: ", {MEMBERS MEMBER(2, "a", "h1"), OTHER_PORT, "--name=b"}},
		{LOST_BY("name"), {MEMBERS MEMBER(2, "DB", "far")}},
		{LOST_BY("name"), {MEMBERS MEMBER(2, "h1", "far")}},
		{LOST_BY("name"), {MEMBERS MEMBER(2, "a", "db.elsewhere")}},
		{"done: ", {MEMBERS MEMBER(2, "db", "far"), "--replace=3"}},
		{LOST_BY("name"), {MEMBERS MEMBER(2, "a", "far"), "--name=A"}},
		{"done: ", {MEMBERS MEMBER(2, "a", "far"), "--name=a", "node 2 runs"}},
		{"done: ", {MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "a", "db.elsewhere"), "node 3 runs"}},
		{"done: ", {MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "db-3", "near"), "node 3 runs"}},
		{LOST_BY("name"), {MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "db-4", "near"), "node 3 runs"}},
		{LOST_BY("name"), {MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "a-3", "near"), "node 3 runs"}},
		{LOST_BY("name"), {MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "db-3", "near")}},
		{"done: ", {MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "a", "h1"), "node 3 runs"}},
		{LOST_BY("name"), {MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "a", "10.0.0.1"), "node 3 runs"}}
	};

	RUN_CASES(look_for_lost_node, cluster, NULL, cases);
}

static CtlExit
join_for_setup(Ctl *ctl)
{
	CtlSetup   *setup = ctl_setup_begin(ctl);

	setup->is_listed = !holds("join");
	ctl_commands_join_with(setup, ctl_join_file_read(NULL));
	printf("<node %d>", setup->node_id);
	return CTL_YES;
}

static void
test_setup_takes_another_spelling_of_its_address(void **state)
{
	static const char *const rebuilt[] = {
		"--dry-run", "-data", "?SELECT address FROM => address=any:5433", NODE(2, IS_DOWN), NULL
	};
	static const Case cases[] = {
		{CLONE "*<node 2>", {MEMBERS MEMBER(2, "a", "10.0.0.1"), "10.0.0.1 is h1"}},
		{CLONE "*<node 2>", {MEMBERS MEMBER(2, "a", "db"), "loopback=db"}},
		{CLONE "*<node 2>", {MEMBERS MEMBER(2, "a", "h1"), "own host=db", "loopback=db"}},
		{LOST_BY("address"), {MEMBERS MEMBER(2, "a", "10.0.0.1"), "10.0.0.1 is h1", "join"}},
		{LOST_BY("address"), {MEMBERS MEMBER(2, "a", "h1"), "own host=h3"}},
		{LOST_BY("address"), {MEMBERS MEMBER(2, "a", "10.0.0.1"), "10.0.0.1 is h1", OTHER_PORT}},
		{CLONE, {MEMBERS MEMBER(2, "a", "10.0.0.1"), "10.0.0.1 is h1", NODE(2, IS_UP), "~<node 2>"}},
		{CLONE, {MEMBERS MEMBER(2, "a", "10.0.0.1"), "~<node 2>"}}
	};

	RUN_CASES(join_for_setup, standby, rebuilt, cases);
}

static void
test_dry_run_names_the_replaced_node(void **state)
{
	static const Case cases[] = {
		{"done: *would join*would take the place of node 1", {"-data", "?lower(n.address) => " NODE_ROW(1) IS_DOWN}},
		{CLONE, {"-data", "~take the place"}}
	};
	static const Case of_member[] = {{CLONE, {"--replace-data", "~take the place"}}};

	RUN_CASES(join_for_setup, standby, dry_run, cases);
	RUN_CASES(join_for_setup, member, dry_run, of_member);
}

/* A failed start of a clone is not undone, and so ends as an interruption does. */
static void
test_removal_is_suggested_only_for_a_new_node(void **state)
{
	static const char *const failing[] = {"-data", "start fails", NULL};
	static const Case cases[] = {
		{"failed: *same command again*pg_leaderctl remove 5", {"join"}},
		{"failed: *same command again", {"~pg_leaderctl remove"}},
		{"failed: *same command again", {"join", "?lower(n.address) => " NODE_ROW(1) IS_DOWN, "~pg_leaderctl remove"}}
	};

	RUN_CASES(join_for_setup, standby, failing, cases);
}

#define WORK			"data/pg_leader.copy"
#define OWN_WAL			"-data/pg_wal", "+wal/000000010000000000000001", "@data/pg_wal=wal"

/* After a crash between any two steps, the next run has to find out what has been done. */
static void
test_order_of_a_replacement(void **state)
{
	static const char *const traced[] = {"--replace-data", "trace", NULL};
	static const Case cases[] = {
		{"done: *to data.replacing>*<sync .><rename data to data.old.*><sync .>*<clone"},
		{"done: *<rename data to *<rename wal/0* to wal.old*><sync wal><rename data.old*/pg_wal>*<clone", {OWN_WAL}},
		{"done: *to " WORK "/tablespaces>*<sync " WORK ">cloning*<clone", {OWN_WAL}},
		{"done: *<end of clone*<sync .>*/unfinished to " WORK "/complete><sync " WORK ">", {OWN_WAL}},
		{"done: *unfinished/standby.signal>*unfinished/" JOIN_VERIFIED_FILE ">*/unfinished to " WORK "/complete>"},
		{"done: *<remove data.replacing>*to data/PG_VERSION><sync data>", {"~to data/PG_VERSION>*/complete/"}},
		{"done: *<start", {OWN_WAL, "~<remove " WORK "/complete>*<remove " WORK "/tablespaces>"}},
		{"done: *<remove " WORK "/tablespaces><sync " WORK ">*<remove " WORK ">", {OWN_WAL}},
		{"done: *to data/PG_VERSION>*<hold*<start"},
		{"done: *to node/" JOINING_FILE ">*_add_node(*<rename data to *<start*<remove node/" JOINING_FILE ">"},
		{
			"refused: *<rename wal.old*/0* to wal/0*<rename data.old* to data>*<remove data.replacing>",
			{OWN_WAL, "clone fails"}
		}
	};
	static const Case of_member[] = {
		{
			"done: *<sync " WORK "/unfinished/own><sync " WORK "/unfinished>*/unfinished to " WORK "/complete>",
			{"+data/own/notes", "=data/own/notes", "=data.old.*/own/notes"}
		}
	};

	RUN_CASES(ctl_commands_join, standby, traced, cases);
	RUN_CASES(ctl_commands_join, member, traced, of_member);
}

/* A failed clone is removed from its directories, so these have to be empty before it. */
static void
test_places_of_a_clone(void **state)
{
	static const Case cases[] = {
		{"done: ", {"--waldir=wal", "=wal/000000030000000000000009"}},
		{"done: ", {"primary's WAL=$HOST/wal", "=wal/000000030000000000000009"}},
		{"done: *pg_wal will be in the data directory", {"primary's WAL=$HOST/absent/wal", "!absent"}},
		{"refused: *WAL directory*is not empty", {"--waldir=wal", "+wal/000000010000000000000001"}},
		{"refused: *is within the data directory", {"--waldir=data/wal"}},
		{
			"failed: *is not empty",
			{"--waldir=wal", "at hold: +wal/000000010000000000000001", "=wal/000000010000000000000001", "~<clone"}
		},
		{"refused: *could not clone", {"--waldir=wal", "+wal/", "clone fails"}},
		{"refused: *cannot take effect without a clone", {"--waldir=wal", "no --replace-data"}},
		{"done: ", {TABLESPACE, "--tablespace-mapping=space", "=space/PG_*/5/2619=new"}},
		{"refused: *is not empty", {TABLESPACE, "--tablespace-mapping=space", "+space/PG_15_1/5/7"}},
		{"refused: *is within the data directory", {TABLESPACE, "--tablespace-mapping=data/space"}},
		{"refused: *would be used twice", {TABLESPACE, "--tablespace-mapping=space", "--waldir=space"}},
		{"refused: *has no tablespace in", {"--tablespace-mapping=space"}},
		{"refused: *cannot take effect without a clone", {"--tablespace-mapping=space", "no --replace-data"}},
		{
			"failed: *is not empty",
			{TABLESPACE, "--tablespace-mapping=space", "--waldir=wal", "at hold: +space/PG_15_1/7", "=space/PG_15_1/7"}
		},

		/* These files of the source would make the clone pose as that server. */
		{"done: ", {"at end of clone: +" WORK "/unfinished/pg_leader/state", "!data/pg_leader/state"}},
		{"done: ", {"at end of clone: +" WORK "/unfinished/" INNER_NODE_DIRECTORY "/", "!data/" INNER_NODE_DIRECTORY}},
		{"done: ", {"at end of clone: +" WORK "/unfinished/postgresql.auto.conf=a=1", "=data/postgresql.auto.conf="}},
		{"done: ", {"=data/standby.signal"}},
		{"done: ", {OWN_WAL, "--waldir=wal", "no --replace-data"}},
		{"refused: *cannot take effect without a clone", {OWN_WAL, "--waldir=other", "no --replace-data"}},
		{"done: ", {"+space/", "@data/pg_tblspc/9=space", "--tablespace-mapping=space", "no --replace-data"}}
	};

	RUN_CASES(ctl_commands_join, standby, replacing, cases);
}

static CtlExit
resume(Ctl *ctl)
{
	const CtlLocal *local = ctl_local_find(ctl->local);

	write_bytes(WORK "/tablespaces", on_host("wal"), holds("without places") ? 0 : strlen(on_host("wal")), O_TRUNC);
	ctl_new_data_resume(local);
	if (holds("end"))
		ctl_new_data_end(local);
	return CTL_YES;
}

/* An interrupted run has recorded that its clone fills the directory "wal". */
static void
test_only_an_unfinished_clone_is_removed(void **state)
{
	static const char *const interrupted[] = {"+" WORK "/unfinished/PG_VERSION", "+wal/000000010000000000000001", NULL};
	static const Case cases[] = {
		{"done: ", {"+wal/notes", "+data/standby.signal", "!wal/0*", "=wal/notes", "!data/*"}},
		{"done: ", {"+data/PG_VERSION", "+data/standby.signal", "=wal/0*", "=data/standby.signal", "=" WORK}},
		{"done: ", {FRESH, "=wal/0*", "=" WORK}},
		{"done: ", {FRESH "PG_VERSION", FRESH "base/1", "=wal/0*", "=data/PG_VERSION", "=data/base/1"}},
		{"done: ", {"without places", "+data/" TABLESPACE_STAND_INS "/9/own", "=data/" TABLESPACE_STAND_INS "/9/own"}},
		{"done: ", {FRESH, "end", "=wal/0*", "!" WORK}},
		{"done: ", {"+data/PG_VERSION", "end", "=" WORK "/unfinished"}},
		{"done: ", {"+data/" TABLESPACE_STAND_INS "/9/PG_15_1/5/7", "!data/*"}}
	};

	RUN_CASES(resume, interrupted, NULL, cases);
}

static void
test_only_the_former_slot_is_dropped(void **state)
{
	static const char *const with_slot[] = {
		"%primary_slot_name = 'own'", "&drop=primary: *drop_repl*slot_name = $1 AND slot_type = 'physical'*<own>", NULL
	};
	static const Case cases[] = {
		{"done: *<start*<drop", {"!node/former_slot"}},
		{"refused: *could not start", {"start fails", "~<drop"}},
		{"done: ", {"--replace-data", "~<drop"}}
	};

	RUN_CASES(ctl_commands_join, standby, with_slot, cases);
}

/* The WAL and two tablespaces are on volumes of their own. */
static void
test_each_volume_counts(void **state)
{
	static const char *const volumes[] = {
		"--replace-data", OWN_WAL, "?SELECT oid, path FROM => oid=8,path=$HOST/far8|oid=9,path=$HOST/far9",
		"?oid = $1::oid <8> => path=$HOST/far8", "?oid = $1::oid <9> => path=$HOST/far9", "+a/PG_15_1/5/7=a",
		"+b/PG_15_1/5/7=b", "@data/pg_tblspc/8=a", "@data/pg_tblspc/9=b", NULL
	};
	static const Case cases[] = {
		{"done: ", {"=data.old.*/pg_tblspc/8/PG_15_1/5/7=a", "=data.old.*/pg_tblspc/9/PG_15_1/5/7=b"}},
		{"done: ", {"=data.old.*/pg_wal/000000010000000000000001", "=data/pg_tblspc/9/PG_*/5/2619=new"}},
		{"done: ", {"+b/notes", "=b/notes", "=data.old.*/pg_tblspc/9/PG_15_1/5/7=b", "!data.old.*/pg_tblspc/9/notes"}},
		{"done: ", {"--tablespace-mapping=c", "=b/PG_15_1/5/7=b", "=c/PG_*/5/2619=new"}},
		{"refused: *could not clone", {"clone fails"}},
		{"refused: *could not clone", {"clone fails", "+b/notes"}},
		{"refused: *several versions", {"+b/PG_16_1/"}},
		{"refused: *Mount its volume", {"-b"}}
	};

	RUN_CASES(ctl_commands_join, standby, volumes, cases);
}

/* Only a clone of the primary lets a member keep its vote. */
static void
test_source_of_a_clone(void **state)
{
	static const char *const nearby[] = {"--replace-data", "standby nearby", NULL};
	static const Case cases[] = {
		{"done: *cloning server h2", {"~cloning server h0"}},
		{
			"done: *cloning server h2*cloning server h0",
			{"--waldir=wal", "clone fails", "at clone: at clone: no clone fails"}
		},
		{"refused: *cloning server h2*cloning server h0*could not clone the primary", {"clone fails"}}
	};
	static const Case of_member[] = {
		{"done: *cloning server h0", {"~cloning server h2"}},
		{"done: *cloning server h2", {"-node/state"}}
	};

	RUN_CASES(ctl_commands_join, standby, nearby, cases);
	RUN_CASES(ctl_commands_join, member, nearby, of_member);
}

/* A member may have voted in that start.  The list of slots of a former node is older than the command. */
static void
test_failed_start_leaves_a_former_node_its_files(void **state)
{
	static const char *const failing[] = {"start fails", NULL};
	static const Case of_member[] = {
		{
			"failed: *start*undoing",
			{"-data/" TIMELINE_FILE, "+node/" JOINING_FILE, "at start: +node/state/members.1", "=node/state/members.1"}
		}
	};
	static const Case of_standby[] = {
		{"refused: *start*undoing", {"at start: +data/" SLOT_LIST_FILE, "+data/pg_logical/"}},
		{"refused: *start*undoing", {"+data/" TIMELINE_FILE "=3", "+data/" SLOT_LIST_FILE}}
	};

	RUN_CASES(ctl_commands_join, member, failing, of_member);
	RUN_CASES(ctl_commands_join, standby, failing, of_standby);
}

static void
tell_clock(void)
{
	printf("<%d s>", (int) (now_us / 1000000));
}

/* Makes as many attempts as the fact "attempts" says, each in a process of its own, as "run" does. */
static CtlExit
join_repeatedly(Ctl *ctl)
{
	ctl_new_data_share_failures();
	for (int left = (int) strtol(fact("attempts", "1"), NULL, 10); left > 0; left--)
	{
		fflush(NULL);
		if (fork() == 0)
		{
			if (left == 1)
				atexit(tell_clock);
			exit(holds("attended") ? ctl_commands_join(ctl) : join_for_run(ctl));
		}
		(void) wait(NULL);
	}
	return CTL_YES;
}

/* Clones that fail at once count as 1, 2, 3, 4, 6, 8 and then 11 wasted seconds. */
static void
test_failed_clones_of_run_become_rare(void **state)
{
	static const char *const failing[] = {"-data", "clone fails", NULL};
	static const Case cases[] = {
		{"done: *could not clone*<0 s>", {"attempts=6", "~to spare"}},
		{"done: *waiting for 22 s to spare*could not clone*<22 s>", {"attempts=7", "~to spare*to spare"}},
		{"done: *could not clone*<9 s>", {"at clone: wait=9", "~to spare"}},
		{"done: *waiting for 20 s to spare*<30 s>", {"at clone: wait=10"}},
		{"done: *could not clone*<10 s>", {"at clone: wait=10", "attended"}},
		{"done: *could not clone*<10 s>", {"at clone: wait=10", "at clone: ?primary: SELECT => error"}}
	};

	RUN_CASES(join_repeatedly, standby, failing, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_contents_of_the_directory),
		TEST(test_only_unused_data_is_replaced_unasked),
		TEST(test_standby_has_to_be_able_to_follow),
		TEST(test_former_node_has_to_be_of_this_cluster),
		TEST(test_server_is_recognized_as_a_member),
		TEST(test_member_that_is_set_up),
		TEST(test_member_that_is_replaced),
		TEST(test_state_and_files_of_the_host),
		TEST(test_undoing),
		TEST(test_old_data_has_to_be_movable),
		TEST(test_volumes_of_another_server_stay),
		TEST(test_join_of_run),
		TEST(test_interrupted_replacement),
		TEST(test_rebuilt_host_does_not_join_twice),
		TEST(test_setup_takes_another_spelling_of_its_address),
		TEST(test_dry_run_names_the_replaced_node),
		TEST(test_removal_is_suggested_only_for_a_new_node),
		TEST(test_order_of_a_replacement),
		TEST(test_places_of_a_clone),
		TEST(test_only_an_unfinished_clone_is_removed),
		TEST(test_only_the_former_slot_is_dropped),
		TEST(test_each_volume_counts),
		TEST(test_source_of_a_clone),
		TEST(test_failed_start_leaves_a_former_node_its_files),
		TEST(test_failed_clones_of_run_become_rare),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
