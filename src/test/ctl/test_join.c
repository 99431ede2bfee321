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
#define UNUSED			"remove data/standby.signal", STATE "shut down", "Latest checkpoint's NextOID=16384"
#define ANALYZED		"Latest checkpoint's NextOID=16388", "Database system identifier=43"
#define FRESH			"create data/pg_leader.copy/complete/"
#define AUTO_FILE		"data/postgresql.auto.conf"
#define HELD			"create data/pg_wal/" HELD_DIRECTORY_NAME "/"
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
		CASE("row 1",
			 CLONE, "remove data"),
		CASE("row 2",
			 CLONE, "remove data", "create data/lost+found/", "create data/standby.signal"),
		CASE("row 3",
			 "refused: *neither empty nor a data directory*\"notes\"", "remove data", "create data/notes"),
		CASE("row 4",
			 "refused: *neither empty nor a data directory", "remove data/PG_VERSION", "--replace-data"),
		CASE("row 5",
			 "refused: *holds another database", "write control file of database 43"),
		CASE("row 6",
			 CLONE, "write control file of database 43", "--replace-data"),
		CASE("row 7",
			 CLONE, "--replace-data", "damaged control file"),
		CASE("row 8",
			 "refused: *which a witness does not have", "--role=witness"),
		CASE("row 9",
			 OWN_DATA, "write control file of database 43", "--role=witness", "configure pg_leader.witness = on",
			 "create data/" OWNER_FILE " with text 5"),
		CASE("row 10",
			 OWN_DATA, FRESH, "--replace-data"),
		CASE("row 11",
			 "refused: *holds another database", FRESH, "write control file of database 43"),
		CASE("row 12",
			 "refused: *which a witness does not have", FRESH, "--role=witness"),
		CASE("row 13",
			 "refused: *half replaced", "create data/pg_leader.copy/complete/PG_VERSION"),
		CASE("row 14",
			 "refused: *restored for an archive recovery", "create data/recovery.signal"),
		CASE("row 15",
			 CLONE, "create data/recovery.signal", "--replace-data"),
		CASE("row 16",
			 "refused: *major upgrade*upgrade --undo", UPGRADING, "remove data/global"),
		CASE("row 17",
			 "refused: *major upgrade*upgrade --undo", UPGRADING, "remove data/global", "--replace-data"),
		CASE("row 18",
			 CLONE, UPGRADING, "--replace-data"),
		CASE("row 19",
			 CLONE, "remove data/global", "--replace-data"),
		CASE("row 20",
			 OWN_DATA, "Debian"),
		CASE("row 21",
			 OWN_DATA, "older version"),
		CASE("row 22",
			 "refused: *of another major version", "Debian", "older version"),
		CASE("row 23",
			 "refused: *neither empty nor a data directory", "remove data", FRESH),
		CASE("row 24",
			 "refused: *neither empty nor a data directory", "remove data",
			 "create data/" TABLESPACE_STAND_INS "/9/own"),
		CASE("row 25",
			 "refused: *could not read the control file", "remove data", "short control file")
	};

	RUN_CASES(ctl_commands_join, standby, dry_run, cases);
}

static void
test_only_unused_data_is_replaced_unasked(void **state)
{
	static const char *const other[] = {"--dry-run", "write control file of database 43", UNUSED, NULL};
	static const Case cases[] = {
		CASE("row 26",
			 CLONE),
		CASE("row 27",
			 CLONE, "write control file of database 42"),
		CASE("row 28",
			 "refused: *another database*start its server", "Latest checkpoint's NextOID=16385"),
		CASE("row 29",
			 CLONE, ANALYZED, "create node/" JOINING_FILE " with text 43 0/2800\n"),
		CASE("row 30",
			 "refused: *another database", ANALYZED, "create node/" JOINING_FILE " with text 43 0/2000\n"),
		CASE("row 31",
			 "refused: *another database", ANALYZED, "create node/" JOINING_FILE " with text 44 0/2800\n"),
		CASE("row 32",
			 "refused: *another database", ANALYZED, "create node/" JOINING_FILE " with text 43 0/2800\n",
			 STATE "in production"),
		CASE("row 33",
			 "refused: *another database", ANALYZED, "create node/" JOINING_FILE),
		CASE("row 34",
			 "refused: *another database", STATE "in production"),
		CASE("row 35",
			 "refused: *another database", STATE "shut down in recovery"),
		CASE("row 36",
			 "refused: *another database", "create data/standby.signal"),
		CASE("row 37",
			 CLONE, RUNNING, STATE "in production"),
		CASE("row 38",
			 "refused: *another database", RUNNING, "?own postgres: *FROM pg_database => row="),
		CASE("row 39",
			 "refused: *another database", RUNNING, "?own template1: *FROM pg_depend => row="),
		CASE("row 40",
			 "refused: *another database", RUNNING, "?FROM pg_authid => row="),
		CASE("row 41",
			 "refused: *another database", RUNNING, "?FROM pg_namespace => row="),
		CASE("row 42",
			 "refused: *another database", RUNNING, "?FROM pg_tablespace WHERE => row="),
		CASE("row 43",
			 "refused: *another database", RUNNING, "?FROM pg_largeobject_metadata => row="),
		CASE("row 44",
			 "refused: *another database", RUNNING, "?FROM pg_depend => error"),
		CASE("row 45",
			 "refused: *another database", RUNNING, "login fails")
	};

	RUN_CASES(ctl_commands_join, standby, other, cases);
}

/* The primary has left timeline 1 at 0/1000, and timeline 2 at 0/2000. */
static void
test_standby_has_to_be_able_to_follow(void **state)
{
	static const Case cases[] = {
		CASE("row 46",
			 OWN_DATA),
		CASE("row 47",
			 "refused: *not a standby", "remove data/standby.signal"),
		CASE("row 48",
			 "refused: *not a standby", STATE "shut down"),
		CASE("row 49",
			 OWN_DATA, STATE "in production", "create data/backup_label"),
		CASE("row 50",
			 "refused: *not a standby", "remove data/standby.signal", "create data/backup_label"),
		CASE("row 51",
			 OWN_DATA, TIMELINE "1", CHECKPOINT "0/FFF"),
		CASE("row 52",
			 "refused: *diverged", TIMELINE "1", CHECKPOINT "0/1000"),
		CASE("row 53",
			 OWN_DATA, TIMELINE "1", CHECKPOINT "0/800", "Minimum recovery ending location=0/1000"),
		CASE("row 54",
			 "refused: *diverged", TIMELINE "1", CHECKPOINT "0/800", "Minimum recovery ending location=0/1001"),
		CASE("row 55",
			 OWN_DATA, TIMELINE "1", CHECKPOINT "0/800",
			 "at control file: Minimum recovery ending location=0/2800",
			 "at control file: Min recovery ending loc's timeline=3"),
		CASE("a control file with a wrong checksum is not believed",
			 "refused: *checksum is incorrect", "damaged control file"),
		CASE("a control file that was just being written is read again",
			 OWN_DATA, "damaged control file", "at control file: no damaged control file"),
		CASE("a timeline that is no number is not taken for 0",
			 "refused: *is not a number", TIMELINE "???"),
		CASE("a position that is none is not taken for 0",
			 "refused: *is not a WAL location", CHECKPOINT "???"),
		CASE("row 56",
			 "refused: *diverged", TIMELINE "4"),
		CASE("row 57",
			 "refused: *diverged", "Min recovery ending loc's timeline=4"),
		CASE("row 58",
			 OWN_DATA, TIMELINE "1", "Min recovery ending loc's timeline=3"),
		CASE("row 59",
			 "refused: *diverged", "create data/pg_wal/00000003.history with text 1\t0/1000\n2\t0/2008\n"),
		CASE("row 60",
			 "refused: *diverged", "create data/pg_wal/00000003.history with text 1\t0/FF8\n2\t0/2000\n"),
		CASE("row 61",
			 "refused: *diverged", "create data/pg_wal/00000003.history with text damaged\n"),
		CASE("row 62",
			 "refused: *is delayed", "configure recovery_min_apply_delay = 5"),
		CASE("row 63",
			 "refused: *names replication slot", "configure primary_slot_name = 'own'",
			 "?synchronized_standby_slots*<own> => row=")
	};

	RUN_CASES(ctl_commands_join, standby, dry_run, cases);
}

static void
test_former_node_has_to_be_of_this_cluster(void **state)
{
	static const char *const stopped_primary[] = {"--dry-run", STATE "shut down", NULL};
	static const Case cases[] = {
		CASE("row 64",
			 OWN_DATA),
		CASE("row 65",
			 OWN_DATA, "create data/" OWNER_FILE " with text 6 1 1"),
		CASE("row 66",
			 OWN_DATA, "remove data/" OWNER_FILE),
		CASE("row 67",
			 "refused: *another forced cluster", "create data/" OWNER_FILE " with text 5 1 1 7"),
		CASE("row 68",
			 "refused: *another forced cluster", "create data/" OWNER_FILE " with text 8 1 1"),
		CASE("row 69",
			 "refused: *another forced cluster", "create data/" OWNER_FILE " with text 9 1 1"),
		CASE("row 70",
			 "refused: *gone on in a former cluster", "create data/" TIMELINE_FILE " with text 4"),
		CASE("row 71",
			 "refused: *gone on in a former cluster", "create data/pg_wal/00000003.history with text 1\t0/800\n"),
		CASE("row 72",
			 "refused: *gone on in a former cluster", "create data/" TIMELINE_FILE " with text 2",
			 "create data/pg_wal/00000002.history with text 1\t0/8"),
		CASE("row 73",
			 OWN_DATA, "create data/" TIMELINE_FILE " with text 2",
			 "create data/pg_wal/00000002.history with text 1\t0/1000"),
		CASE("row 74",
			 "refused: *from another cluster", "create node/secret with text hash"),
		CASE("row 75",
			 "refused: *from another cluster", "create node/secret with text hus"),
		CASE("row 76",
			 OWN_DATA, "create node/secret with text hash", NODE(1, IS_DOWN), "create node/" JOINING_FILE),
		CASE("row 77",
			 "refused: *not a standby", "remove node/secret"),
		CASE("row 78",
			 OWN_DATA, "remove node/secret", STATE "in archive recovery"),
		CASE("row 79",
			 OWN_DATA, "remove node/secret", "--replace=0", NODE(0, IS_DOWN)),

		/* These are no nodes, but copies of one. */
		CASE("row 80",
			 "refused: *not a standby", "remove data/" TIMELINE_FILE),
		CASE("row 81",
			 "refused: *not a standby", "copied configuration"),
		CASE("row 82",
			 "refused: *not a standby", "create data/backup_label", "remove data/standby.signal")
	};

	RUN_CASES(ctl_commands_join, node, stopped_primary, cases);
}

/* Member 1 is running.  A server that is not that member cannot take its place. */
static void
test_server_is_recognized_as_a_member(void **state)
{
	static const char *const running[] = {"--dry-run", "--replace=1", NODE(1, IS_UP), NULL};
	static const Case cases[] = {
		CASE("row 83",
			 UPDATE),
		CASE("row 84",
			 "refused: *still running", "configure pg_leader.port = 5434"),
		CASE("row 85",
			 "refused: *still running", "remove data/PG_VERSION"),
		CASE("row 86",
			 "refused: *still running", "remove node/secret"),
		CASE("row 87",
			 "refused: *still running", "write state of cluster 6, node 1, roles voter voter voter"),
		CASE("row 88",
			 "refused: *still running", "write state of cluster 7, node 2, roles voter voter voter"),
		CASE("row 89",
			 UPDATE, "remove node/state"),
		CASE("row 90",
			 "refused: *still running", "write control file of database 43"),
		CASE("row 91",
			 UPDATE, "write control file of database 43", "configure pg_leader.witness = on"),
		CASE("row 92",
			 CLONE, "write control file of database 43", "--replace-data"),
		CASE("row 93",
			 "refused: *still running", "configure pg_leader.node_id = 2",
			 "write state of cluster 7, node 2, roles voter voter voter", "--replace=2", NODE(2, IS_UP)),
		CASE("row 94",
			 OWN_DATA, "configure pg_leader.node_id = 2", "write state of cluster 7, node 2, roles voter voter voter",
			 "--replace=2", NODE(2, IS_UP), "configure pg_leader.listen_addresses = '*'"),

		/* A plain backup of the member has no node directory. */
		CASE("row 95",
			 UPDATE, "create data/backup_label"),
		CASE("row 96",
			 UPDATE, "node directory=other"),
		CASE("row 97",
			 "refused: *still running", "create data/backup_label", "node directory=other"),
		CASE("row 98",
			 UPDATE, "create data/backup_label", "node directory=other", RUNNING),
		CASE("row 99",
			 UPDATE, "create data/backup_label", "node directory=other", NODE(1, IS_DOWN))
	};

	RUN_CASES(ctl_commands_join, node, running, cases);
}

static void
test_member_that_is_set_up(void **state)
{
	static const Case cases[] = {
		CASE("row 100",
			 UPDATE),
		CASE("row 101",
			 CLONE, "--replace-data"),
		CASE("row 102",
			 UPDATE, "--replace-data", FRESH, RUNNING, NODE(1, IS_UP)),
		CASE("row 103",
			 OWN_DATA, "--udp-port=6000"),
		CASE("row 104",
			 OWN_DATA, FRESH),
		CASE("row 105",
			 OWN_DATA, "create data/" JOIN_VERIFIED_FILE),
		CASE("row 106",
			 OWN_DATA, "create node/" JOINING_FILE, RUNNING),
		CASE("row 107",
			 OWN_DATA, "create node/" JOINING_FILE, NODE(1, IS_UP)),
		CASE("row 108",
			 UPDATE, "create node/" JOINING_FILE, RUNNING, NODE(1, IS_UP)),
		CASE("row 109",
			 "refused: *pg_leaderctl alter", "--role=replica"),
		CASE("row 110",
			 "refused: *is node 1 of the cluster already", "--replace=2", NODE(2, IS_DOWN)),
		CASE("row 111",
			 "refused: *is the primary", "--replace-data", NODE(1, "is_leader=t,reachable=t")),
		CASE("row 112",
			 "refused: *needs this node", "--replace-data", "needed=for a majority"),
		CASE("row 113",
			 CLONE, "--replace-data", "needed=for commits"),
		CASE("row 114",
			 "refused: *server of a container", "--replace-data", "in a container"),
		CASE("row 115",
			 UPDATE, "--role=voter")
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
		CASE("row 116",
			 "refused: *has no node 2", "--replace=2"),
		CASE("row 117",
			 "refused: *has no node 0", "--replace=0"),
		CASE("row 118",
			 OWN_DATA, "--replace=2", NODE(2, IS_DOWN), "needed=for a majority"),
		CASE("row 119",
			 "refused: *still running", "--replace=2", NODE(2, IS_UP)),
		CASE("row 120",
			 "refused: *is the primary", "--replace=0", NODE(0, "is_leader=t,reachable=f")),
		CASE("row 121",
			 "refused: *still running", "?lower(n.address)*<h1:5433> => " NODE_ROW(1) IS_UP),
		CASE("row 122",
			 "refused: *node 2*is down, and has the address", LOST("lost", "h1"), NODE(2, IS_DOWN)),
		CASE("row 123",
			 OWN_DATA, LOST("lost", "h1"), NODE(2, IS_UP)),
		CASE("row 124",
			 OWN_DATA, LOST("lost", "h1"), NODE(2, IS_DOWN), "--replace=2"),
		CASE("row 125",
			 "refused: *node 2*is down, and has the name", LOST("h1", "far"), NODE(2, IS_DOWN)),
		CASE("row 126",
			 OWN_DATA, LOST("lost", "far"), NODE(2, IS_DOWN)),
		CASE("row 127",
			 "refused: *node of another cluster", RUNNING, "?own*leader_id, node_count => leader_id=0,node_count=3"),
		CASE("row 128",
			 OWN_DATA, RUNNING, "?own*leader_id, node_count => leader_id=,node_count=3"),
		CASE("row 129",
			 "refused: *Patroni still manages", RUNNING, "?'^Patroni => row="),
		CASE("row 130",
			 "refused: *lost the connection", "primary is lost"),
		CASE("row 131",
			 "refused: *in use by a server", "lock data/pg_leader/" STATE_LOCK_NAME),
		CASE("row 132",
			 "refused: *another pg_leaderctl", "lock node/"),
		CASE("row 133",
			 "refused: *belongs to the server in", "create node/" NODE_OWNER_FILE " with text /"),
		CASE("row 134",
			 OWN_DATA, LOST("lost", "far"), NODE(2, IS_DOWN), "--replace-name=lost"),
		CASE("row 135",
			 "refused: *has no node \"other\"", LOST("lost", "far"), NODE(2, IS_DOWN), "--replace-name=other")
	};

	RUN_CASES(ctl_commands_join, standby, dry_run, cases);
}

static void
test_state_and_files_of_the_host(void **state)
{
	static const char *const with_notes[] = {"--replace-data", "create data/notes with text own", NULL};
	static const Case cases[] = {
		CASE("row 136",
			 "done: *<hold>*<clone", RUNNING, "expect file data/base/1/1259 with text new",
			 "expect file data.old.*/base/1/1259 with text old", "expect no file data.replacing"),
		CASE("row 137",
			 "done: ", "expect file node/state/state", "expect file data/notes with text own",
			 "expect no file data/pg_leader.copy", "expect no file node/" JOINING_FILE),
		CASE("row 138",
			 "done: ", "remove data/notes", "expect no file data/notes"),
		CASE("row 139",
			 "done: ", "remove data/notes", "remove node/state", "expect file data/notes with text the primary's"),
		CASE("row 140",
			 "done: ", "configure pg_leader.state_directory = 'state'", "link data/state to node/state",
			 "expect file data/state/state", "expect no file data.old.*/state"),
		CASE("row 141",
			 "done: ", "--role=replica", "create node/state/progress", "expect file node/state/progress",
			 "expect no file node/state/members.0"),
		CASE("row 142",
			 "done: ", "--role=replica", "expect no file node/state/state", "expect no file node/state/forgotten",
			 "expect file data/notes with text own"),
		CASE("row 143",
			 "done: ", "--udp-port=6000", "expect no file node/state/state"),
		CASE("row 144",
			 "done: ", "write state of cluster 6, node 1, roles voter voter voter", "expect no file node/state/state"),
		CASE("a torn record of the state file does not count, although it seems the newer one",
			 "done: ", "damage node/state/state at byte 49", "expect file node/state/state"),
		CASE("a state file without a sound record is neither believed nor removed",
			 "refused: *state/state\" is damaged", "damage node/state/state at byte 60",
			 "damage node/state/state at byte 4156"),
		CASE("an empty state file is not taken for a missing one",
			 "refused: *state/state\" is damaged", "create node/state/state"),
		CASE("row 145",
			 "done: ", "remove node/state", "write control file of database 43",
			 "expect file data/notes with text the primary's", "expect file data.old.*/notes with text own"),
		CASE("row 146",
			 "done: ", "remove node/state", "remove node/secret", "expect file data/notes with text the primary's"),
		CASE("row 147",
			 "done: ", "write control file of database 43", "expect file data/notes with text own"),
		CASE("row 148",
			 "done: ", "configure pg_leader.witness = on", "expect file data/notes with text the primary's"),
		CASE("row 149",
			 "refused: *could not clone", "clone fails", RUNNING, "expect file data/postmaster.pid"),
		CASE("row 150",
			 "refused: *could not clone*alter_node*<h1:5433> <voter>", "clone fails", "--role=replica")
	};

	RUN_CASES(ctl_commands_join, member, with_notes, cases);
}

static void
test_undoing(void **state)
{
	static const Case cases[] = {
		CASE("row 151",
			 "done: ", "at start: remove data/" JOIN_VERIFIED_FILE, "create node/" CREATING_FILE,
			 "expect no file node/" CREATING_FILE),
		CASE("row 152",
			 "done: *<stop after changes>*<start", RUNNING, "expect file data/" JOIN_VERIFIED_FILE,
			 "expect file data/base/1/1259 with text old"),
		CASE("row 153",
			 "failed: *could not start", "--replace-data", "start fails", "expect no file data/pg_leader.copy"),
		CASE("row 154",
			 "failed: *could not start", "start fails",
			 "at start: create data/pg_replslot/a/" SLOT_LABEL_FILE " with text " SLOT_COPY_LABEL,
			 "expect no file data/pg_replslot/a"),
		CASE("row 155",
			 "refused: *would not start", "trial fails", "--replace-data", RUNNING, "expect no output <hold",
			 "expect no output _node("),
		CASE("row 156",
			 "failed: *has begun to replace", "start fails", "at start: at stop: create data/" REJOIN_PLAN_FILE),
		CASE("row 157",
			 "failed: *somebody else has changed", "at trial: create node/" JOINING_FILE " with text other"),
		CASE("row 158",
			 "failed: *could not start", "start fails", "at start: create data/notes", "expect file data/notes",
			 "expect file data/standby.signal"),
		CASE("row 159",
			 "refused: *could not clone*pg_leader_remove_node*<5>", "--replace-data", "clone fails"),
		CASE("row 160",
			 "refused: *could not start", "start fails", "at start: create data/" TIMELINE_FILE,
			 "at start: write state of cluster 7, node 5, roles voter voter voter"),
		CASE("row 161",
			 "failed: *has begun to replace its data", "start fails", "at start: create data/" REJOIN_PLAN_FILE,
			 "at start: write state of cluster 7, node 5, roles voter voter voter", "expect file node/state/state"),
		CASE("row 162",
			 "failed: *could not start", "--replace-data", "start fails", "expect file data/base/1/1259 with text new"),
		CASE("row 163",
			 "refused: *could not start", "start fails", "limits are too low", "expect no file " AUTO_FILE),
		CASE("row 164",
			 "refused: *could not start", RUNNING, "start fails", "expect no file " AUTO_FILE),
		CASE("row 165",
			 "failed: *keeps the primary's limits*<start", RUNNING, "start fails", "limits are too low",
			 "expect file " AUTO_FILE),
		CASE("row 166",
			 "refused: *could not clone", RUNNING, "--replace-data", "clone fails", "limits are too low"),
		CASE("row 167",
			 "refused: *has failed", RUNNING, "?pg_leader_add_node => error", "limits are too low",
			 "expect no output <stop")
	};
	static const Case of_node[] = {
		CASE("row 168",
			 "failed: *<hold>*could not start", RUNNING, "start fails", "expect no file node/state/state")
	};

	/*
	 * What the server has had before this start stays, and so does what it
	 * has added to that.
	 */
	static const Case of_member[] = {
		CASE("row 169",
			 "failed: *could not start", "create node/" JOINING_FILE, RUNNING, "start fails",
			 "at start: create node/state/members.1", "expect file node/state/members.1"),
		CASE("row 170",
			 "refused: *could not start", "create node/" JOINING_FILE, RUNNING, "start fails",
			 "create data/" PRIMARY_CHANGES_FILE)
	};

	RUN_CASES(ctl_commands_join, standby, NULL, cases);
	RUN_CASES(ctl_commands_join, node, NULL, of_node);
	RUN_CASES(ctl_commands_join, member, NULL, of_member);
}

static void
test_old_data_has_to_be_movable(void **state)
{
	static const Case cases[] = {
		CASE("row 171",
			 "done: "),
		CASE("row 172",
			 "refused: *cannot rename data directory", "mount data"),
		CASE("row 173",
			 "refused: *cannot rename data directory", "mount data/pg_wal"),
		CASE("row 174",
			 "refused: *cannot rename data directory", "node directory=data/inner"),
		CASE("row 175",
			 "refused: *pg_wal/notes\" is not part of the database", "create data/pg_wal/notes"),
		CASE("row 176",
			 "done: ", "remove data/pg_wal", "create wal/", "link data/pg_wal to wal",
			 "expect file wal/000000030000000000000009"),
		CASE("row 177",
			 "done: ", "remove data/pg_wal", "mount wal", "link data/pg_wal to wal",
			 "expect file wal/pg_wal/000000030000000000000009"),
		CASE("row 178",
			 "refused: *is not empty", "remove data/pg_wal", "create wal/pg_wal/notes", "link data/pg_wal to wal"),
		CASE("row 179",
			 "refused: *cannot use*Mount its volume", "remove data/pg_wal", "link data/pg_wal to wal"),
		CASE("row 180",
			 "refused: *several versions", TABLESPACE, "create space/PG_15_1/", "create space/PG_16_1/",
			 "link data/pg_tblspc/9 to space"),
		CASE("row 181",
			 "done: ", TABLESPACE, "create space/PG_15_1/5/7 with text old", "link data/pg_tblspc/9 to space",
			 "expect file space.old.*/PG_15_1/5/7"),
		CASE("row 182",
			 "refused: *could not clone", TABLESPACE, "create space/PG_15_1/5/7", "link data/pg_tblspc/9 to space",
			 "clone fails"),
		CASE("row 183",
			 "refused: *was started while", "at hold: " RUNNING),
		CASE("row 184",
			 "refused: *cannot rename data", "remove data", "create real/PG_VERSION", "create real/postgresql.conf",
			 "link data to real"),
		CASE("row 185",
			 "done: ", "remove data/pg_wal", "create data/own/", "link data/pg_wal to data/own",
			 "expect file data.old.*/own", "expect no file data/own*"),
		CASE("row 186",
			 "failed: *could not clone", "remove data/pg_wal", "create wal/", "link data/pg_wal to wal", "clone fails",
			 "at end of clone: create wal/notes", "expect file wal/notes"),

		/* The archive needs no segment that the primary's history has left. */
		CASE("row 187",
			 "refused: *archive may lack", HELD "000000030000000000000002"),
		CASE("row 188",
			 "refused: *archive may lack", "create data/" HELD_IN_DATA "/000000020000000000000001"),
		CASE("row 189",
			 "refused: *archive may lack", HELD "000000010000000000000000"),
		CASE("row 190",
			 "refused: *archive may lack", HELD "000000020000000000000002", HELD "000000030000000000000002"),
		CASE("row 191",
			 "done: ", HELD "000000010000000000000001"),
		CASE("row 192",
			 "done: *not archived its WAL", "create data/pg_wal/archive_status/000000030000000000000002.ready"),
		CASE("row 193",
			 "done: ", "create data/pg_wal/archive_status/000000030000000000000002.done",
			 "expect no output not archived"),
		CASE("row 194",
			 "done: ", HELD "000000020000000000000002"),
		CASE("row 195",
			 "done: ", HELD "000000040000000000000002"),
		CASE("row 196",
			 "refused: *archive may lack", HELD "000000040000000000000002", "write control file of database 43"),
		CASE("row 197",
			 "failed: *archive may lack", "at hold: " HELD "000000030000000000000002",
			 "expect file data/base/1/1259 with text old"),
		CASE("row 198",
			 "refused: *directory*is not empty", "remove data/pg_wal", "create wal/pg_wal/notes",
			 "link data/pg_wal to wal", "expect no output <hold"),
		CASE("row 199",
			 "done: ", TABLESPACE, "create data/pg_tblspc/9/PG_15_1/5/7 with text old",
			 "expect file data.old.*/pg_tblspc/9/PG_15_1/5/7")
	};

	RUN_CASES(ctl_commands_join, standby, replacing, cases);
}

/* The data directory is a copy, and has the links of its source.  The command plays the server of that one. */
static void
test_volumes_of_another_server_stay(void **state)
{
	static const char *const copy[] = {
		"--replace-data", "remove data/pg_wal", "create wal/000000010000000000000001", "link data/pg_wal to wal",
		"create source/", "link source/pg_wal to wal", "working directory=source", NULL
	};
	static const Case cases[] = {
		CASE("row 200",
			 "done: ", "create source/postmaster.pid", "expect file wal/000000010000000000000001",
			 "expect no file wal.*"),
		CASE("row 201",
			 "done: ", "expect no file wal/000000010000000000000001", "expect file wal.old.*/000000010000000000000001"),
		CASE("row 202",
			 "done: ", "create source/postmaster.pid", "remove source/pg_wal",
			 "expect file wal.old.*/000000010000000000000001"),
		CASE("row 203",
			 "done: ", RUNNING, "working directory=data", "expect file wal.old.*/000000010000000000000001")
	};
	static const char *const with_tablespace[] = {
		"--replace-data", TABLESPACE, "create space/PG_15_1/5/7", "link data/pg_tblspc/9 to space",
		"create source/pg_tblspc/", "link source/pg_tblspc/9 to space", "working directory=source",
		"--tablespace-mapping=space", NULL
	};
	static const Case of_tablespace[] = {
		CASE("row 204",
			 "refused: *tablespace directory*is not empty", "create source/postmaster.pid"),
		CASE("row 205",
			 "done: ", "expect no file space/PG_15_1/5/7", "expect file space.old.*/PG_15_1/5/7")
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
		CASE("row 206",
			 "done: ", "--role=witness", "expect file node/state/state", "expect file data/base/1/1259 with text old",
			 "expect no file node/" JOINING_FILE),
		CASE("row 207",
			 "refused: *major upgrade", UPGRADING, "remove data/global"),
		CASE("row 208",
			 "refused: *another database", "write control file of database 43")
	};

	RUN_CASES(join_for_run, member, NULL, cases);
}

/* A run was killed after it had renamed the data directory. */
static void
test_interrupted_replacement(void **state)
{
	static const char *const interrupted[] = {
		"remove data", "create data.replacing with text .old\nstate\n", "create data.old/PG_VERSION",
		"create data.old/state/state with text own", NULL
	};
	static const Case cases[] = {
		CASE("row 209",
			 "failed: *putting the former data back*another database", "expect file data/state/state with text own",
			 "expect no file data.*"),
		CASE("row 210",
			 "failed: *neither empty nor", "create data/notes", "expect file data/notes",
			 "expect file data.old/PG_VERSION", "expect no file data.replacing"),
		CASE("row 211",
			 "done: ", "remove data.old", "expect file data/base/1/1259 with text new"),
		CASE("row 212",
			 "failed: *renamed the former data", "create data/pg_leader.copy/complete/PG_VERSION",
			 "expect file data/state/state with text own", "expect file data.old/PG_VERSION",
			 "expect no file data.replacing"),
		CASE("row 213",
			 "refused: *another pg_leaderctl", "lock node/"),
		CASE("row 214",
			 "refused: *is missing", "create data.replacing with text .old\n\na\nb\nb\npg_wal\nc\nc\n", "create b.old/",
			 "working directory=."),
		CASE("row 215",
			 "refused: *is damaged", "create data.replacing with text \n\n"),
		CASE("row 216",
			 "refused: *is damaged", "create data.replacing with text .old\n\npg_wal\n"),
		CASE("row 217",
			 "refused: *is missing*Mount its volume",
			 "create data.replacing with text .old\n\npg_wal\n/nonexistent/a\n/nonexistent/a\n"),
		CASE("row 218",
			 "refused: *is damaged", "create data.replacing with text .old\nstate"),
		CASE("row 219",
			 "done: ", "remove data.old", "create data.replacing with text .old\n\npg_wal\n$HOST/wal\n$HOST/wal\n",
			 "create wal/", "expect file wal"),
		CASE("row 220",
			 "failed: *neither empty nor", "create data/notes",
			 "create data.replacing with text .old\n\npg_wal\n$HOST/wal\n$HOST/wal\n", "create wal.old/",
			 "expect file wal.old"),
		CASE("row 221",
			 "failed: *renamed the former data", FRESH "PG_VERSION", "remove data.old/state",
			 "create data/state/state with text own", "expect file data/state/state")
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
		CASE("row 222",
			 "done: ", MEMBERS MEMBER(2, "far", "far")),
		CASE("row 223",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "h1"), "--name=b"),
		CASE("row 224",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "h1"), "--replace=3"),
		CASE("row 225",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "h1"), "--name=b", "own host=h3"),
		CASE("row 226",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "h3"), "--name=b", "own host=h3"),
		CASE("row 227",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "db"), "--name=b", "loopback=db"),
		CASE("row 228",
			 "done: ", MEMBERS MEMBER(2, "a", "db"), "--name=b", "loopback=db", "others reach it"),
		CASE("row 229",
			 "done: ", MEMBERS MEMBER(2, "far", "far"), "own host=db", "loopback=db"),
		CASE("row 230",
			 "done: ", MEMBERS MEMBER(2, "a", "db"), "--name=b"),
		CASE("row 231",
			 "done: ", MEMBERS MEMBER(2, "a", "localhost"), "loopback=localhost"),
		CASE("row 232",
			 "done: ", MEMBERS MEMBER(2, "a", "h1"), "--replace=2"),
		CASE("row 233",
			 "done: ", MEMBERS MEMBER(2, "a", "h1"), "node 2 runs"),

		/* The member may be another server. */
		CASE("row 234",
			 LOST_BY("address") "*--name", MEMBERS MEMBER(2, "a", "h1"), OTHER_PORT),
		CASE("row 235",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "localhost"), OTHER_PORT, "own host=localhost"),
		CASE("row 236",
			 "done: ", MEMBERS MEMBER(2, "a", "h1"), OTHER_PORT, "--name=b"),
		CASE("row 237",
			 LOST_BY("name"), MEMBERS MEMBER(2, "DB", "far")),
		CASE("row 238",
			 LOST_BY("name"), MEMBERS MEMBER(2, "h1", "far")),
		CASE("row 239",
			 LOST_BY("name"), MEMBERS MEMBER(2, "a", "db.elsewhere")),
		CASE("row 240",
			 "done: ", MEMBERS MEMBER(2, "db", "far"), "--replace=3"),
		CASE("row 241",
			 LOST_BY("name"), MEMBERS MEMBER(2, "a", "far"), "--name=A"),
		CASE("row 242",
			 "done: ", MEMBERS MEMBER(2, "a", "far"), "--name=a", "node 2 runs"),
		CASE("row 243",
			 "done: ", MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "a", "db.elsewhere"), "node 3 runs"),
		CASE("row 244",
			 "done: ", MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "db-3", "near"), "node 3 runs"),
		CASE("row 245",
			 LOST_BY("name"), MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "db-4", "near"), "node 3 runs"),
		CASE("row 246",
			 LOST_BY("name"), MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "a-3", "near"), "node 3 runs"),
		CASE("row 247",
			 LOST_BY("name"), MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "db-3", "near")),
		CASE("row 248",
			 "done: ", MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "a", "h1"), "node 3 runs"),
		CASE("row 249",
			 LOST_BY("name"), MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "a", "10.0.0.1"), "node 3 runs")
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
		"--dry-run", "remove data", "?SELECT address FROM => address=any:5433", NODE(2, IS_DOWN), NULL
	};
	static const Case cases[] = {
		CASE("row 250",
			 CLONE "*<node 2>", MEMBERS MEMBER(2, "a", "10.0.0.1"), "10.0.0.1 is h1"),
		CASE("row 251",
			 CLONE "*<node 2>", MEMBERS MEMBER(2, "a", "db"), "loopback=db"),
		CASE("row 252",
			 CLONE "*<node 2>", MEMBERS MEMBER(2, "a", "h1"), "own host=db", "loopback=db"),
		CASE("row 253",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "10.0.0.1"), "10.0.0.1 is h1", "join"),
		CASE("row 254",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "h1"), "own host=h3"),
		CASE("row 255",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "10.0.0.1"), "10.0.0.1 is h1", OTHER_PORT),
		CASE("row 256",
			 CLONE, MEMBERS MEMBER(2, "a", "10.0.0.1"), "10.0.0.1 is h1", NODE(2, IS_UP), "expect no output <node 2>"),
		CASE("row 257",
			 CLONE, MEMBERS MEMBER(2, "a", "10.0.0.1"), "expect no output <node 2>")
	};

	RUN_CASES(join_for_setup, standby, rebuilt, cases);
}

static void
test_dry_run_names_the_replaced_node(void **state)
{
	static const Case cases[] = {
		CASE("row 258",
			 "done: *would join*would take the place of node 1", "remove data",
			 "?lower(n.address) => " NODE_ROW(1) IS_DOWN),
		CASE("row 259",
			 CLONE, "remove data", "expect no output take the place")
	};
	static const Case of_member[] = {
		CASE("row 260",
			 CLONE, "--replace-data", "expect no output take the place")
	};

	RUN_CASES(join_for_setup, standby, dry_run, cases);
	RUN_CASES(join_for_setup, member, dry_run, of_member);
}

/* A failed start of a clone is not undone, and so ends as an interruption does. */
static void
test_removal_is_suggested_only_for_a_new_node(void **state)
{
	static const char *const failing[] = {"remove data", "start fails", NULL};
	static const Case cases[] = {
		CASE("row 261",
			 "failed: *same command again*pg_leaderctl remove 5", "join"),
		CASE("row 262",
			 "failed: *same command again", "expect no output pg_leaderctl remove"),
		CASE("row 263",
			 "failed: *same command again", "join", "?lower(n.address) => " NODE_ROW(1) IS_DOWN,
			 "expect no output pg_leaderctl remove")
	};

	RUN_CASES(join_for_setup, standby, failing, cases);
}

#define WORK			"data/pg_leader.copy"
#define OWN_WAL			"remove data/pg_wal", "create wal/000000010000000000000001", "link data/pg_wal to wal"

/* After a crash between any two steps, the next run has to find out what has been done. */
static void
test_order_of_a_replacement(void **state)
{
	static const char *const traced[] = {"--replace-data", "trace", NULL};
	static const Case cases[] = {
		CASE("row 264",
			 "done: *to data.replacing>*<sync .><rename data to data.old.*><sync .>*<clone"),
		CASE("row 265",
			 "done: *<rename data to *<rename wal/0* to wal.old*><sync wal><rename data.old*/pg_wal>*<clone", OWN_WAL),
		CASE("row 266",
			 "done: *to " WORK "/tablespaces>*<sync " WORK ">cloning*<clone", OWN_WAL),
		CASE("row 267",
			 "done: *<end of clone*<sync .>*/unfinished to " WORK "/complete><sync " WORK ">", OWN_WAL),
		CASE("row 268",
			 "done: *unfinished/standby.signal>*unfinished/" JOIN_VERIFIED_FILE ">*/unfinished to " WORK "/complete>"),
		CASE("row 269",
			 "done: *<remove data.replacing>*to data/PG_VERSION><sync data>",
			 "expect no output to data/PG_VERSION>*/complete/"),
		CASE("row 270",
			 "done: *<start", OWN_WAL, "expect no output <remove " WORK "/complete>*<remove " WORK "/tablespaces>"),
		CASE("row 271",
			 "done: *<remove " WORK "/tablespaces><sync " WORK ">*<remove " WORK ">", OWN_WAL),
		CASE("row 272",
			 "done: *to data/PG_VERSION>*<hold*<start"),
		CASE("row 273",
			 "done: *to node/" JOINING_FILE ">*_add_node(*<rename data to *<start*<remove node/" JOINING_FILE ">"),
		CASE("row 274",
			 "refused: *<rename wal.old*/0* to wal/0*<rename data.old* to data>*<remove data.replacing>", OWN_WAL,
			 "clone fails")
	};
	static const Case of_member[] = {
		CASE("row 275",
			 "done: *<sync " WORK "/unfinished/own><sync " WORK "/unfinished>*/unfinished to " WORK "/complete>",
			 "create data/own/notes", "expect file data/own/notes", "expect file data.old.*/own/notes")
	};

	RUN_CASES(ctl_commands_join, standby, traced, cases);
	RUN_CASES(ctl_commands_join, member, traced, of_member);
}

/* A failed clone is removed from its directories, so these have to be empty before it. */
static void
test_places_of_a_clone(void **state)
{
	static const Case cases[] = {
		CASE("row 276",
			 "done: ", "--waldir=wal", "expect file wal/000000030000000000000009"),
		CASE("row 277",
			 "done: ", "primary's WAL=$HOST/wal", "expect file wal/000000030000000000000009"),
		CASE("row 278",
			 "done: *pg_wal will be in the data directory", "primary's WAL=$HOST/absent/wal", "expect no file absent"),
		CASE("row 279",
			 "refused: *WAL directory*is not empty", "--waldir=wal", "create wal/000000010000000000000001"),
		CASE("row 280",
			 "refused: *is within the data directory", "--waldir=data/wal"),
		CASE("row 281",
			 "failed: *is not empty", "--waldir=wal", "at hold: create wal/000000010000000000000001",
			 "expect file wal/000000010000000000000001", "expect no output <clone"),
		CASE("row 282",
			 "refused: *could not clone", "--waldir=wal", "create wal/", "clone fails"),
		CASE("row 283",
			 "refused: *cannot take effect without a clone", "--waldir=wal", "no --replace-data"),
		CASE("row 284",
			 "done: ", TABLESPACE, "--tablespace-mapping=space", "expect file space/PG_*/5/2619 with text new"),
		CASE("row 285",
			 "refused: *is not empty", TABLESPACE, "--tablespace-mapping=space", "create space/PG_15_1/5/7"),
		CASE("row 286",
			 "refused: *is within the data directory", TABLESPACE, "--tablespace-mapping=data/space"),
		CASE("row 287",
			 "refused: *would be used twice", TABLESPACE, "--tablespace-mapping=space", "--waldir=space"),
		CASE("row 288",
			 "refused: *has no tablespace in", "--tablespace-mapping=space"),
		CASE("row 289",
			 "refused: *cannot take effect without a clone", "--tablespace-mapping=space", "no --replace-data"),
		CASE("row 290",
			 "failed: *is not empty", TABLESPACE, "--tablespace-mapping=space", "--waldir=wal",
			 "at hold: create space/PG_15_1/7", "expect file space/PG_15_1/7"),

		/* These files of the source would make the clone pose as that server. */
		CASE("row 291",
			 "done: ", "at end of clone: create " WORK "/unfinished/pg_leader/state",
			 "expect no file data/pg_leader/state"),
		CASE("row 292",
			 "done: ", "at end of clone: create " WORK "/unfinished/" INNER_NODE_DIRECTORY "/",
			 "expect no file data/" INNER_NODE_DIRECTORY),
		CASE("row 293",
			 "done: ", "at end of clone: create " WORK "/unfinished/postgresql.auto.conf with text a=1",
			 "expect empty file data/postgresql.auto.conf"),
		CASE("row 294",
			 "done: ", "expect file data/standby.signal"),
		CASE("row 295",
			 "done: ", OWN_WAL, "--waldir=wal", "no --replace-data"),
		CASE("row 296",
			 "refused: *cannot take effect without a clone", OWN_WAL, "--waldir=other", "no --replace-data"),
		CASE("row 297",
			 "done: ", "create space/", "link data/pg_tblspc/9 to space", "--tablespace-mapping=space",
			 "no --replace-data")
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
	static const char *const interrupted[] = {
		"create " WORK "/unfinished/PG_VERSION", "create wal/000000010000000000000001", NULL
	};
	static const Case cases[] = {
		CASE("row 298",
			 "done: ", "create wal/notes", "create data/standby.signal", "expect no file wal/0*",
			 "expect file wal/notes", "expect no file data/*"),
		CASE("row 299",
			 "done: ", "create data/PG_VERSION", "create data/standby.signal", "expect file wal/0*",
			 "expect file data/standby.signal", "expect file " WORK),
		CASE("row 300",
			 "done: ", FRESH, "expect file wal/0*", "expect file " WORK),
		CASE("row 301",
			 "done: ", FRESH "PG_VERSION", FRESH "base/1", "expect file wal/0*", "expect file data/PG_VERSION",
			 "expect file data/base/1"),
		CASE("row 302",
			 "done: ", "without places", "create data/" TABLESPACE_STAND_INS "/9/own",
			 "expect file data/" TABLESPACE_STAND_INS "/9/own"),
		CASE("row 303",
			 "done: ", FRESH, "end", "expect file wal/0*", "expect no file " WORK),
		CASE("row 304",
			 "done: ", "create data/PG_VERSION", "end", "expect file " WORK "/unfinished"),
		CASE("row 305",
			 "done: ", "create data/" TABLESPACE_STAND_INS "/9/PG_15_1/5/7", "expect no file data/*")
	};

	RUN_CASES(resume, interrupted, NULL, cases);
}

static void
test_only_the_former_slot_is_dropped(void **state)
{
	static const char *const with_slot[] = {
		"configure primary_slot_name = 'own'",
		"&drop=primary: *drop_repl*slot_name = $1 AND slot_type = 'physical'*<own>", NULL
	};
	static const Case cases[] = {
		CASE("row 306",
			 "done: *<start*<drop", "expect no file node/former_slot"),
		CASE("row 307",
			 "refused: *could not start", "start fails", "expect no output <drop"),
		CASE("row 308",
			 "done: ", "--replace-data", "expect no output <drop")
	};

	RUN_CASES(ctl_commands_join, standby, with_slot, cases);
}

/* The WAL and two tablespaces are on volumes of their own. */
static void
test_each_volume_counts(void **state)
{
	static const char *const volumes[] = {
		"--replace-data", OWN_WAL, "?SELECT oid, path FROM => oid=8,path=$HOST/far8|oid=9,path=$HOST/far9",
		"?oid = $1::oid <8> => path=$HOST/far8", "?oid = $1::oid <9> => path=$HOST/far9",
		"create a/PG_15_1/5/7 with text a", "create b/PG_15_1/5/7 with text b", "link data/pg_tblspc/8 to a",
		"link data/pg_tblspc/9 to b", NULL
	};
	static const Case cases[] = {
		CASE("row 309",
			 "done: ", "expect file data.old.*/pg_tblspc/8/PG_15_1/5/7 with text a",
			 "expect file data.old.*/pg_tblspc/9/PG_15_1/5/7 with text b"),
		CASE("row 310",
			 "done: ", "expect file data.old.*/pg_wal/000000010000000000000001",
			 "expect file data/pg_tblspc/9/PG_*/5/2619 with text new"),
		CASE("row 311",
			 "done: ", "create b/notes", "expect file b/notes",
			 "expect file data.old.*/pg_tblspc/9/PG_15_1/5/7 with text b",
			 "expect no file data.old.*/pg_tblspc/9/notes"),
		CASE("row 312",
			 "done: ", "--tablespace-mapping=c", "expect file b/PG_15_1/5/7 with text b",
			 "expect file c/PG_*/5/2619 with text new"),
		CASE("row 313",
			 "refused: *could not clone", "clone fails"),
		CASE("row 314",
			 "refused: *could not clone", "clone fails", "create b/notes"),
		CASE("row 315",
			 "refused: *several versions", "create b/PG_16_1/"),
		CASE("row 316",
			 "refused: *Mount its volume", "remove b")
	};

	RUN_CASES(ctl_commands_join, standby, volumes, cases);
}

/* Only a clone of the primary lets a member keep its vote. */
static void
test_source_of_a_clone(void **state)
{
	static const char *const nearby[] = {"--replace-data", "standby nearby", NULL};
	static const Case cases[] = {
		CASE("row 317",
			 "done: *cloning server h2", "expect no output cloning server h0"),
		CASE("row 318",
			 "done: *cloning server h2*cloning server h0", "--waldir=wal", "clone fails",
			 "at clone: at clone: no clone fails"),
		CASE("row 319",
			 "refused: *cloning server h2*cloning server h0*could not clone the primary", "clone fails")
	};
	static const Case of_member[] = {
		CASE("row 320",
			 "done: *cloning server h0", "expect no output cloning server h2"),
		CASE("row 321",
			 "done: *cloning server h2", "remove node/state")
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
		CASE("row 322",
			 "failed: *start*undoing", "remove data/" TIMELINE_FILE, "create node/" JOINING_FILE,
			 "at start: create node/state/members.1", "expect file node/state/members.1")
	};
	static const Case of_standby[] = {
		CASE("row 323",
			 "refused: *start*undoing", "at start: create data/" SLOT_LIST_FILE, "create data/pg_logical/"),
		CASE("row 324",
			 "refused: *start*undoing", "create data/" TIMELINE_FILE " with text 3", "create data/" SLOT_LIST_FILE)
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
	static const char *const failing[] = {"remove data", "clone fails", NULL};
	static const Case cases[] = {
		CASE("row 325",
			 "done: *could not clone*<0 s>", "attempts=6", "expect no output to spare"),
		CASE("row 326",
			 "done: *waiting for 22 s to spare*could not clone*<22 s>", "attempts=7",
			 "expect no output to spare*to spare"),
		CASE("row 327",
			 "done: *could not clone*<9 s>", "at clone: wait 9 s", "expect no output to spare"),
		CASE("row 328",
			 "done: *waiting for 20 s to spare*<30 s>", "at clone: wait 10 s"),
		CASE("row 329",
			 "done: *could not clone*<10 s>", "at clone: wait 10 s", "attended"),
		CASE("row 330",
			 "done: *could not clone*<10 s>", "at clone: wait 10 s", "at clone: ?primary: SELECT => error")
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
