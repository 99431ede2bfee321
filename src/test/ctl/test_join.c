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

#include "cluster_fixture.h"

#define OWN_DATA		"done: *with its own data"
#define CLONE			"done: *with a clone of the primary"
#define UPDATE			"done: *would reload its configuration"
#define TIMELINE		"Latest checkpoint's TimeLineID="
#define CHECKPOINT		"Latest checkpoint location="
#define UNUSED			"-data/standby.signal", STATE "shut down", "Latest checkpoint's NextOID=16384"
#define FRESH			"+data/pg_leader.copy/complete/"
#define HELD			"+data/pg_wal/" HELD_DIRECTORY_NAME "/"
#define TABLESPACE		"?SELECT oid, path FROM => oid=9,path=/space9", "?oid = $1::oid => path=/space9"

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
		{CLONE, {"-data/global", "--replace-data"}}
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
		{"refused: *another database", {"Latest checkpoint's NextOID=16385"}},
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
		{"refused: *server of a container", {"--replace-data", "in a container"}}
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
		{"refused: *lost the connection", {"primary is lost"}},
		{"refused: *in use by a server", {"#data/pg_leader/" STATE_LOCK_NAME}},
		{"refused: *another pg_leaderctl", {"#node/"}},
		{"refused: *belongs to the server in", {"+node/" NODE_OWNER_FILE "=/"}}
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
			{"start fails", "at start: +data/pg_replslot/a/" SLOT_MARK_FILE "=" SLOT_COPY_MARK, "!data/pg_replslot/a"}
		},
		{"failed: *somebody else has changed", {"at trial: +node/" JOINING_FILE "=other"}},
		{"failed: *could not start", {"start fails", "at start: +data/notes", "=data/notes", "=data/standby.signal"}},
		{"refused: *could not clone*pg_leader_remove_node*<5>", {"--replace-data", "clone fails"}},
		{"refused: *could not start", {"start fails", "at start: +data/" TIMELINE_FILE, "at start: state=7 5 222"}},
		{
			"failed: *has begun to replace its data",
			{"start fails", "at start: +data/" REJOIN_PLAN_FILE, "at start: state=7 5 222", "=node/state/state"}
		},
		{"failed: *could not start", {"--replace-data", "start fails", "=data/base/1/1259=new"}}
	};
	static const Case of_node[] = {
		{"failed: *<hold>*could not start", {RUNNING, "start fails", "!node/state/state"}}
	};

	RUN_CASES(ctl_commands_join, standby, NULL, cases);
	RUN_CASES(ctl_commands_join, node, NULL, of_node);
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
		{"done: ", {HELD "000000020000000000000002"}},
		{"done: ", {HELD "000000040000000000000002"}},
		{"refused: *archive may lack", {HELD "000000040000000000000002", "control=43"}},
		{"failed: *archive may lack", {"at hold: " HELD "000000030000000000000002", "=data/base/1/1259=old"}}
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
		{"done: ", {"!wal/000000010000000000000001", "=wal.old.*/000000010000000000000001"}}
	};

	RUN_CASES(ctl_commands_join, standby, copy, cases);
}

static void
note_login(void *argument)
{
}

static CtlExit
join_for_run(Ctl *ctl)
{
	ctl_commands_join_without_start(ctl, ctl_join_file_read(NULL), note_login, NULL);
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
		{"refused: *is damaged", {"+data.replacing=\n\n"}},
		{"refused: *is damaged", {"+data.replacing=.old\n\npg_wal\n"}},
		{"refused: *is missing*Mount its volume", {"+data.replacing=.old\n\npg_wal\n/nonexistent/a\n/nonexistent/a\n"}}
	};

	RUN_CASES(ctl_commands_join, standby, interrupted, cases);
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
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
