/*-------------------------------------------------------------------------
 *
 * test_leave.c
 *		Unit tests of when "pg_leaderctl leave" lets a server run without pg_leader, and of what it removes.
 *
 * If this broke, there could be two primaries, or a server would lose its slots or another server's state.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/server/unit.h"
#include "cluster_fixture.h"

#define STATUS(state, role, leader) \
	"?own: SELECT server_state => server_state=" state ",node_role=" role ",leader_id=" leader ",lsn=,note="
#define ONE_VOTER	"?WHERE wanted_role <> 'replica' => node_id=1"
#define VOTERS		"?WHERE wanted_role <> 'replica' => node_id=0|node_id=1"
#define UNHEARD		STATUS("streaming", "voter", "")
#define OWN_ROW		"?address FROM pg_leader_nodes WHERE is_self => node_id=1,address=h1"
#define IS_MEMBER	OWN_ROW, "?lower(address) = lower($2) => row="
#define LEFT_FILE	"create data/pg_leader.conf with text pg_leaderctl.leaving = 'standby'"
#define HELD_SEGMENT "create data/" HELD_IN_DATA "/000000010000000000000001"
#define COPY_OF_SLOT "create data/pg_replslot/copy/" SLOT_LABEL_FILE " with text " SLOT_COPY_LABEL

static const char *const node[] = {
	A_NODE, RUNNING, "?pg_stat_wal_receiver => replayed=0/1,is_streaming=t",
	"?SELECT [*] FROM pg_leader_status => node_id=0,min_copies=1,membership_version=1",
	"?SELECT node_id, reachable => node_id=2,reachable=t,wanted_role=voter", NULL
};

LoginFailure
ctl_sql_login_failure(void)
{
	return holds("login is refused") ? LOGIN_FAILURE_PASSWORD : LOGIN_FAILURE_NOT_LISTENING;
}

void
ctl_unit_plan_restart(bool is_wanted)
{
}

char *
ctl_primary_conninfo(const CtlLocal *local, const CtlPrimary *primary)
{
	return pg_strdup("host=h0");
}

static void
test_server_has_to_be_a_node(void **state)
{
	static const Case cases[] = {
		CASE("row 1",
			 "refused: *not a data directory", "remove data/PG_VERSION"),
		CASE("row 2",
			 "refused: *major upgrade", UPGRADING, "remove data/global"),
		CASE("row 3",
			 "refused: *failover is off", "configure pg_leader.failover = off"),
		CASE("row 4",
			 "refused: *another pg_leaderctl", "lock node/"),
		CASE("row 5",
			 "refused: *server of a container", "in a container"),
		CASE("row 6",
			 "refused: *has been part of a cluster", "create data/postgresql.conf"),
		CASE("row 7",
			 "done: *nothing to do", "create data/postgresql.conf", "remove data/" TIMELINE_FILE,
			 "create data/pg_leader.conf", "expect file data/pg_leader.conf"),
		CASE("row 8",
			 "done: *nothing to do", "create data/postgresql.conf", "remove data/" TIMELINE_FILE, LEFT_FILE,
			 "expect no file data/pg_leader.conf"),
		CASE("row 9",
			 "done: *nothing to do", "create data/postgresql.conf", "remove data/" TIMELINE_FILE, LEFT_FILE,
			 "--dry-run", "expect file data/pg_leader.conf"),
		CASE("row 10",
			 "refused: *archive may lack", "create data/pg_wal/" HELD_DIRECTORY_NAME "/000000090000000000000001"),
		CASE("row 11",
			 "refused: *in use by a server", STOPPED, "lock node/state/" STATE_LOCK_NAME),
		CASE("row 12",
			 "refused: *archive may lack", HELD_SEGMENT),
		CASE("row 13",
			 "done: *witness is stopped", "configure pg_leader.failover = off", "configure pg_leader.witness = on",
			 STATUS("", "replica", "0")),
		CASE("row 14",
			 "done: *nothing to do", "create data/postgresql.conf", "remove data/" TIMELINE_FILE),
		CASE("row 15",
			 "done: *nothing to do", "create data/postgresql.conf with text include pg_leader.conf",
			 "remove data/" TIMELINE_FILE, "create data/pg_leader.conf with text # pg_leaderctl.leaving",
			 "expect file data/pg_leader.conf")
	};

	RUN_CASES(ctl_commands_leave, node, NULL, cases);
}

static void
test_primary(void **state)
{
	static const char *const primary[] = {
		STATUS("primary", "voter", "1"), ONE_VOTER, "create data/standby.signal with text " GUARD_SENTINEL,
		STATE "shut down", "write state of cluster 7, node 1, roles replica voter replica",
		"?pg_leader.state_directory => path=../node/state", NULL
	};
	static const Case cases[] = {
		CASE("row 16",
			 "done: *<hold>*<start after changes>*DROP EXTENSION*plain primary", "expect no file data/standby.signal",
			 "expect no file node/state"),
		CASE("row 17",
			 "done: *nothing was changed", "--dry-run", "expect file node/state/state",
			 "expect file data/standby.signal"),
		CASE("row 18",
			 "refused: *did not stop as the primary", "at hold: " STATE "shut down in recovery"),
		CASE("row 19",
			 "refused: *did not stop as the primary", "at hold: " STATE "in production"),
		CASE("row 20",
			 "failed: *did not stop as the primary", "at hold: create data/standby.signal",
			 "expect file node/state/state"),
		CASE("row 21",
			 "refused: *did not stop as the only voter", "write state of cluster 7, node 1, roles replica voter voter"),
		CASE("row 22",
			 "refused: *did not stop as the only voter", "write state of cluster 7, node 1, roles voter voter replica"),
		CASE("row 23",
			 "refused: *did not stop as the only voter", "remove node/state/state"),
		CASE("row 24",
			 "refused: *did not stop as the only voter", "remove node/state/members.0"),
		CASE("a voter that damage has turned into a replica is not overlooked",
			 "refused: *members.0\" is damaged", "write state of cluster 7, node 1, roles voter voter replica",
			 "damage node/state/members.0 at byte 49", "damage node/state/members.0 at byte 50"),
		CASE("a sound member list that the record does not name is not believed",
			 "refused: *members.0\" is damaged", "list number=1",
			 "write state of cluster 7, node 1, roles replica voter replica", "list number=0",
			 "write state of cluster 7, node 1, roles voter voter replica", "remove node/state/members.0",
			 "link node/state/members.0 to node/state/members.1"),
		CASE("an older record proves nothing if the newer one is damaged",
			 "refused: *did not stop as the only voter", "mirrored state",
			 "write state of cluster 7, node 1, roles replica voter replica", "damage node/state/state at byte 4156"),
		CASE("row 25",
			 "refused: *did not stop as the only voter",
			 "write state of cluster 7, node 1, roles replica voter witness"),
		CASE("row 26",
			 "refused: *did not stop as the only voter",
			 "write state of cluster 7, node 0, roles replica voter replica"),
		CASE("row 27",
			 "done: *plain primary", "write state of cluster 7, node 1, roles removed voter replica"),
		CASE("row 28",
			 "refused: *did not stop as the only voter", "present roles=replica voter replica",
			 "write state of cluster 7, node 1, roles replica voter voter"),
		CASE("row 29",
			 "refused: *did not stop as the only voter", "list number=1",
			 "write state of cluster 7, node 1, roles replica voter voter"),
		CASE("row 30",
			 "done: *plain primary", "write state of cluster 7, node 1, roles voter voter voter", "list number=1",
			 "write state of cluster 7, node 1, roles replica voter replica"),
		CASE("row 31",
			 "refused: *did not stop as the only voter", "fixed list=2",
			 "write state of cluster 7, node 1, roles replica voter replica"),
		CASE("row 32",
			 "done: *plain primary", "fixed list=1", "write state of cluster 7, node 0"),
		CASE("row 33",
			 "failed: *did not stop as the only voter",
			 "at hold: write state of cluster 7, node 1, roles replica voter voter", "expect file data/standby.signal"),
		CASE("row 34",
			 "refused: *would not start", "trial fails", VOTERS, "--yes", "expect no output _node(",
			 "expect no output <hold"),
		CASE("row 35",
			 "refused: *ends automatic failover", VOTERS, "no --yes"),
		CASE("row 36",
			 "refused: *changed the membership meanwhile*roles back", VOTERS, "--yes"),
		CASE("row 37",
			 "refused: *could not make the other nodes replicas", VOTERS, "--yes", "&demote=_node(*'replica'::text",
			 "at demote: own is lost", "expect no output <demote>*<demote>"),
		CASE("row 38",
			 "failed: *is a standby", "?AS is_standby => is_standby=t", "expect file data/" OWN_CONFIG_FILE),
		CASE("row 39",
			 "done: ", COPY_OF_SLOT, "expect file data/pg_replslot/copy",
			 "expect no file data/pg_replslot/copy/" SLOT_LABEL_FILE),
		CASE("row 40",
			 "done: *would end failover", VOTERS, "--dry-run", "expect no output is down"),
		CASE("row 41",
			 "done: *node 2 is down", VOTERS, "--dry-run", "?SELECT node_id, reachable => node_id=2,reachable=f"),
		CASE("row 42",
			 "refused: *no other primary was found", "?pg_leader.state_directory => error"),
		CASE("row 43",
			 "refused: *no other primary was found", "?SELECT node_id, reachable => error"),
		CASE("row 44",
			 "refused: *no other primary was found", VOTERS, "&ask=<> 'replica'", "at ask: own is lost"),
		CASE("row 45",
			 "refused: *needs version 0.3", "?SELECT server_state => error")
	};

	RUN_CASES(ctl_commands_leave, node, primary, cases);
}

static void
test_standby(void **state)
{
	static const char *const standby[] = {
		STATUS("streaming", "voter", "0"), ONE_VOTER, "?SELECT WHERE NOT pg_is_in_recovery => row=",
		"?has_function_privilege => row=", NULL
	};
	static const Case cases[] = {
		CASE("row 46",
			 "done: *<trial>*<hold>*as a plain server*plain standby", "expect file data/standby.signal"),
		CASE("row 47",
			 "done: ", "expect no file data/" TIMELINE_FILE, "expect no file node/secret",
			 "expect no file data/" OWN_CONFIG_FILE),
		CASE("row 48",
			 "done: ", "at hold: remove data/standby.signal", "expect file data/standby.signal"),
		CASE("row 49",
			 "done: ", "at hold: create data/standby.signal with text " GUARD_SENTINEL,
			 "expect file data/standby.signal"),
		CASE("row 50",
			 "refused: *no other primary was found", "no primary"),
		CASE("row 51",
			 "refused: *no other primary was found", "create data/standby.signal with text " GUARD_SENTINEL),
		CASE("row 52",
			 "refused: *no other primary was found", STATUS("starting", "voter", "0")),
		CASE("row 53",
			 "refused: *ends automatic failover", VOTERS, "no --yes"),
		CASE("row 54",
			 "refused: *does not hear the primary", VOTERS, STATUS("streaming", "voter", "2"), "--yes"),
		CASE("row 55",
			 "refused: *does not hear the primary", VOTERS, STATUS("streaming", "voter", ""), "--yes"),
		CASE("row 56",
			 "refused: *cannot leave before the primary", VOTERS, "?has_function_privilege =>"),
		CASE("row 57",
			 "done: *plain standby", VOTERS, STATUS("streaming", "removed", "")),
		CASE("row 58",
			 "done: *no longer a member", VOTERS, OWN_ROW),
		CASE("row 59",
			 "refused: *could not start", "start fails"),

		/* Only pg_leader's own files go. */
		CASE("row 60",
			 "done: ", COPY_OF_SLOT, "expect no file data/pg_replslot/*"),
		CASE("row 61",
			 "done: ", "create data/pg_replslot/a/state", COPY_OF_SLOT, "expect no file data/pg_replslot/copy"),
		CASE("row 62",
			 "done: ", "create data/pg_leader.notes", "expect file data/pg_leader.notes", "create node/notes",
			 "expect file node/notes"),
		CASE("row 63",
			 "done: ", "create data/pg_replslot/own/state", "expect file data/pg_replslot/own/state"),
		CASE("row 64",
			 "done: ", "create data/pg_replslot/own/" SLOT_LABEL_FILE " with text own\n",
			 "expect file data/pg_replslot/own"),
		CASE("row 65",
			 "done: ", "create node/state/notes", "expect file node/state/notes", "expect no file node/state/state"),
		CASE("row 66",
			 "done: ", "create node/pgpass", "expect file node/pgpass", "create data/pg_leader.saved/wal",
			 "expect file data/pg_leader.saved/wal"),
		CASE("row 67",
			 "done: *is in use, and is not removed", "lock node/state/" STATE_LOCK_NAME,
			 "expect file node/state/state"),
		CASE("row 68",
			 "done: ", "create node/state/" STATE_LOCK_NAME, "expect no file node/state"),
		CASE("row 69",
			 "done: *plain standby", "primary is lost", "at pause: no primary is lost"),
		CASE("row 70",
			 "refused: *needs version 0.3", VOTERS, "?SELECT server_state => error"),
		CASE("row 71",
			 "refused: *ends automatic failover", VOTERS, IS_MEMBER, "no --yes"),
		CASE("row 72",
			 "done: *no longer a member", VOTERS, OWN_ROW, STATUS("streaming", "voter", "")),
		CASE("row 73",
			 "refused: *ends automatic", VOTERS, UNHEARD, "at pause: " STATUS("streaming", "voter", "0"), "no --yes"),
		CASE("row 74",
			 "refused: *could not get an answer", VOTERS, UNHEARD, "at pause: primary is lost"),
		CASE("row 75",
			 "refused: *no other primary was found", VOTERS, UNHEARD, "at pause: own is lost"),
		CASE("row 76",
			 "refused: *no other primary was found", VOTERS, "&ask=WHERE is_self", "at ask: own is lost"),
		CASE("row 77",
			 "refused: *could not get an answer", VOTERS, "?has_function_privilege => error",
			 "&ask=has_function_privilege", "at ask: primary is lost"),
		CASE("row 78",
			 "done: *plain standby", VOTERS, "?has_function_privilege =>", "&ask=has_function_priv",
			 "at ask: plain primary"),
		CASE("row 79",
			 "refused: *could not get an answer", VOTERS, "primary is down"),
		CASE("row 80",
			 "refused: *cannot leave before the primary", VOTERS, "primary is down", "login is refused")
	};

	RUN_CASES(ctl_commands_leave, node, standby, cases);
}

/* An earlier run has taken pg_leader out of the configuration, and recorded the role. */
static void
test_repeated_run(void **state)
{
	static const char *const half_left[] = {"create data/postgresql.conf", STOPPED,
	"create data/standby.signal with text " GUARD_SENTINEL, NULL};
	static const Case cases[] = {
		CASE("row 81",
			 "done: *plain primary", "configure pg_leaderctl.leaving = 'primary'",
			 "expect no file data/standby.signal"),
		CASE("row 82",
			 "done: *plain standby", "configure pg_leaderctl.leaving = 'standby'", "expect file data/standby.signal"),
		CASE("row 83",
			 "done: *plain standby", "configure pg_leaderctl.leaving = 'standby'", "remove data/standby.signal",
			 "expect file data/standby.signal"),
		CASE("row 84",
			 "done: ", "configure pg_leaderctl.leaving = 'primary'", "create data/standby.signal",
			 "expect file data/standby.signal")
	};

	RUN_CASES(ctl_commands_leave, node, half_left, cases);
}

static void
test_witness(void **state)
{
	static const char *const witness[] = {"configure pg_leader.witness = on", NULL};
	static const Case cases[] = {
		CASE("row 85",
			 "done: *witness is stopped", STATUS("", "replica", "0"), "expect no file data/postmaster.pid"),
		CASE("row 86",
			 "done: *witness is stopped", STATUS("", "removed", "0")),
		CASE("row 87",
			 "refused: *may still need this witness*on a node with data", STATUS("", "witness", "0")),
		CASE("row 88",
			 "refused: *may still need this witness*on a node with data", STATUS("", "witness", "0"), "--yes"),
		CASE("row 89",
			 "refused: *may still need this witness*add --yes", STATUS("", "witness", ""), "no --yes"),
		CASE("row 90",
			 "done: *witness is stopped", STATUS("", "witness", ""), "--yes")
	};

	RUN_CASES(ctl_commands_leave, node, witness, cases);
}

int
PQgetCopyData(PGconn *conn, char **buffer, int async)
{
	return (int) strtol(fact("streamed bytes", "1"), NULL, 10);
}

bool
ctl_answer_await(PGconn *connection)
{
	take_steps_at("wait");
	pg_usleep(1000000);
	return true;
}

PGresult *
ctl_answer_take(PGconn *connection)
{
	return PQmakeEmptyPGresult(NULL, holds("timeline ends") ? PGRES_TUPLES_OK : PGRES_FATAL_ERROR);
}

#define REPLAYED(lsn, is_streaming)	"?pg_stat_wal_receiver => replayed=" lsn ",is_streaming=" is_streaming
#define BEHIND(state, lsn) \
	"?own: SELECT server_state => server_state=" state ",node_role=voter,leader_id=0,timeline=2,lsn=" lsn ",note="

/* Without pg_leader, a standby is neither rewound nor given missing WAL. */
static void
test_standby_has_to_be_able_to_stream(void **state)
{
	static const char *const standby[] = {
		BEHIND("recovering", "1/0"), ONE_VOTER, "&stream=primary: START_REPLICATION 0/FFFFFFFF TIMELINE 2", NULL
	};
	static const Case cases[] = {
		CASE("row 91",
			 "done: *<stream>*plain standby"),
		CASE("row 92",
			 "refused: *could not stream*reinit", "?START_REPLICATION => error"),
		CASE("row 93",
			 "refused: *could not stream*reinit", "?START_REPLICATION => error", "--yes", "plain primary"),
		CASE("row 94",
			 "refused: *could not stream", "streamed bytes=-1"),
		CASE("row 95",
			 "refused: *could not stream", "streamed bytes=0", "at wait: streamed bytes=-1"),
		CASE("row 96",
			 "done: *plain standby", "streamed bytes=-1", "timeline ends"),
		CASE("row 97",
			 "refused: *could not get an answer", "streamed bytes=-2", "at stream: primary is lost"),
		CASE("row 98",
			 "done: *plain standby", BEHIND("streaming", "1/0"), "expect no output <stream"),
		CASE("row 99",
			 "refused: *no other primary was found", BEHIND("recovering", "")),
		CASE("row 100",
			 "refused: *no other primary was found", "own is lost"),
		CASE("row 101",
			 "failed: *has left the cluster, but does not stream",
			 "?pg_stat_wal_receiver => replayed=0/1,is_streaming=f"),
		CASE("row 102",
			 "done: *plain standby", REPLAYED("0/1", "f"), "at pause: at pause: at pause: " REPLAYED("0/1", "t")),
		CASE("row 103",
			 "done: *plain standby", "--timeout=0", REPLAYED("0/1", "f"), "at pause: " REPLAYED("0/1", "t")),
		CASE("row 104",
			 "done: *plain standby", "--timeout=1", REPLAYED("0/1", "f"), "at pause: " REPLAYED("0/2", "f"),
			 "at pause: at pause: " REPLAYED("0/2", "t"))
	};

	RUN_CASES(ctl_commands_leave, node, standby, cases);
}

#define NO_DEMOTION	"?_node(*'replica'::text => error"
#define TWO_OTHERS \
	"?SELECT node_id, reachable => node_id=2,reachable=t,wanted_role=voter|node_id=3,reachable=t,wanted_role=witness"
#define COPIES(count, version) \
	"?SELECT [*] FROM pg_leader_status => node_id=0,min_copies=" count ",membership_version=" version

/* The server is a standby, and the primary is node 0. */
static void
test_failover_ends_before_the_server_leaves(void **state)
{
	static const char *const standby[] = {
		STATUS("streaming", "voter", "0"), VOTERS, "--yes", "?SELECT WHERE NOT pg_is_in_recovery => row=",
		"?has_function_privilege => row=", "&demote=SELECT*_node(*'replica'::text",
		"&store=SELECT pg_leader_store_membership", "&one copy=alter_cluster(NULL::boolean, 1)",
		"&two copies=alter_cluster*<2>", NULL
	};
	static const Case cases[] = {
		CASE("row 105",
			 "done: *<trial>*<demote>*<hold>*plain standby", "at demote: " ONE_VOTER, "expect no output <store",
			 "expect no output <one copy"),
		CASE("row 106",
			 "done: *<store>*<one copy>*<demote>", "at demote: " ONE_VOTER, COPIES("2", "0")),
		CASE("row 107",
			 "done: *would end failover", "--dry-run", "expect no output <demote"),
		CASE("row 108",
			 "done: *plain standby", "plain primary", "expect no output <demote"),
		CASE("row 109",
			 "refused: *could not get an answer", "?SELECT WHERE NOT pg_is_in_recovery =>", "expect no output <demote"),
		CASE("row 110",
			 "refused: *could not get an answer", "?SELECT node_id, reachable => error"),
		CASE("row 111",
			 "refused: *changed the membership meanwhile*<2> <voter>*<two copies>", COPIES("2", "1"),
			 "expect no output <hold"),
		CASE("row 112",
			 "refused: *could not restore min_copies*min-copies 2", COPIES("2", "1"), "?alter_cluster*<2> => error"),
		CASE("row 113",
			 "refused: *could not make the other nodes replicas", NO_DEMOTION, "expect no output <hold"),
		CASE("row 114",
			 "refused: *could not make", COPIES("2", "1"), "?alter_cluster(NULL::boolean, 1) => error",
			 "expect no output <demote"),
		CASE("row 115",
			 "refused: *could not make*roles back", "?alter_node*'replica'*<3> => error", TWO_OTHERS),
		CASE("row 116",
			 "done: *<2>*<3>*<hold>", TWO_OTHERS, "at demote: at demote: " ONE_VOTER),
		CASE("row 117",
			 "refused: *roles back*<3> <witness>*<2> <voter>", TWO_OTHERS),
		CASE("row 118",
			 "done: *<ordered>", "at demote: " ONE_VOTER,
			 "&ordered=NOT n.is_self AND wanted_role <> 'replica' ORDER BY reachable,"),
		CASE("row 119",
			 "refused: *could not make", COPIES("1", "0"), "?SELECT pg_leader_store_membership => error",
			 "expect no output <demote"),
		CASE("row 120",
			 "refused: *changed the membership", "expect no output <demote>*<demote>"),
		CASE("row 121",
			 "refused: *changed the membership*could not connect", "at demote: primary is down",
			 "expect no output roles back"),
		CASE("row 122",
			 "refused: *changed the membership*roles back", "at demote: primary is down",
			 "at demote: at pause: no primary is down"),
		CASE("row 123",
			 "refused: *could not make", NO_DEMOTION, "at demote: at pause: plain primary"),
		CASE("row 124",
			 "refused: *could not start*roles back", "at demote: " ONE_VOTER, "start fails"),

		/* The command on the primary's host has been faster. */
		CASE("row 125",
			 "done: *plain standby", NO_DEMOTION, "at demote: plain primary"),
		CASE("row 126",
			 "done: *<demote>*<search>\n<close primary>", NO_DEMOTION, "at demote: plain primary", "trace connections"),
		CASE("row 127",
			 "refused: *could not start", "at demote: " ONE_VOTER, "start fails", "at hold: primary is down",
			 "at hold: plain primary", "expect no output roles back", "expect no output could not connect"),
		CASE("row 128",
			 "done: *plain standby", NO_DEMOTION, "at demote: no primary",
			 "at demote: ?own: *wanted_role <> 'replica' => node_id=0", "expect no output <demote>*<search>*<search>"),
		CASE("row 129",
			 "refused: *could not make", NO_DEMOTION, "at demote: plain primary",
			 "at demote: timeline of the primary=4"),
		CASE("row 130",
			 "done: ", NO_DEMOTION, "at demote: ?own: *wanted_role <> 'replica' => node_id=0"),
		CASE("row 131",
			 "refused: *could not make", NO_DEMOTION, "at demote: ?own: *wanted_role <> 'replica' => node_id=2"),
		CASE("row 132",
			 "refused: *could not connect to the primary", "at trial: primary is down"),
		CASE("row 133",
			 "done: *<demote>", "at trial: primary is down", "at search: at search: no primary is down",
			 "at demote: " ONE_VOTER),
		CASE("row 134",
			 "refused: *could not make", "at demote: primary is lost"),
		CASE("row 135",
			 "refused: *changed the membership", "at demote: no primary"),
		CASE("row 136",
			 "done: ", NO_DEMOTION, "at demote: no primary", "at pause: ?own: *wanted_role <> 'replica' => node_id=0")
	};

	RUN_CASES(ctl_commands_leave, node, standby, cases);
}

static void
test_each_wait_ends_at_the_timeout(void **state)
{
	static const char *const standby[] = {
		STATUS("streaming", "voter", "0"), VOTERS, "--yes", "?SELECT WHERE NOT pg_is_in_recovery => row=",
		"?has_function_privilege => row=", "&demote=SELECT*_node(*'replica'::text", "--timeout=3", NULL
	};
	static const Case cases[] = {
		CASE("row 137",
			 "refused: *waited 3.0 s for the WAL that this node holds", HELD_SEGMENT),
		CASE("row 138",
			 "refused: *waited 3.0 s for this server to hear the primary", UNHEARD),
		CASE("row 139",
			 "refused: *waited 3.0 s for the primary", "at trial: primary is down"),
		CASE("row 140",
			 "refused: *changed the membership*waited 3.0 s for a primary", "at demote: primary is down"),
		CASE("row 141",
			 "refused: *waited 3.0 s for enough voters for min_copies", COPIES("2", "1"),
			 "?alter_cluster*<2> => error"),
		CASE("row 142",
			 "failed: *waited 3.0 s for this server to stream", "at demote: " ONE_VOTER, REPLAYED("", "f"))
	};

	RUN_CASES(ctl_commands_leave, node, standby, cases);
}

static void
test_order_of_the_changes(void **state)
{
	static const char *const standby[] = {STATUS("streaming", "voter", "0"), ONE_VOTER, "trace", NULL};
	static const Case cases[] = {
		CASE("row 143",
			 "done: *<hold>*<start*<remove node/state/state>*<remove data/" TIMELINE_FILE ">*<remove node/secret>"),
		CASE("row 144",
			 "done: *to data/standby.signal>*.conf>*<start", "at hold: remove data/standby.signal",
			 "expect no output .conf>*standby.signal>"),
		CASE("row 145",
			 "done: *<rename data/pg_replslot/copy to data/pg_replslot/copy.tmp>*<start", COPY_OF_SLOT)
	};

	RUN_CASES(ctl_commands_leave, node, standby, cases);
}

static CtlExit
leave_and_show(Ctl *ctl)
{
	(void) ctl_commands_leave(ctl);
	printf("<%s>", ctl_editor_get(ctl_local_editor(ctl_local_find(ctl->local)), fact("name", NULL), "unset"));
	return CTL_YES;
}

/* These settings take effect again without pg_leader. */
static void
test_settings_of_a_plain_standby(void **state)
{
	static const char *const standby[] = {STATUS("streaming", "voter", "0"), ONE_VOTER, NULL};
	static const Case cases[] = {
		CASE("row 146",
			 "done: *<host=h0>", "name=primary_conninfo", "configure primary_conninfo = 'host=former'"),
		CASE("row 147",
			 "done: *<unset>", "name=recovery_target_timeline", "configure recovery_target_timeline = 2"),
		CASE("row 148",
			 "done: *<unset>", "name=synchronous_standby_names", "configure synchronous_standby_names = 'a'"),
		CASE("row 149",
			 "done: *<unset>", "name=primary_slot_name", "configure primary_slot_name = 'a'"),
		CASE("row 150",
			 "done: *<unset>", "name=recovery_min_apply_delay", "configure recovery_min_apply_delay = 5"),
		CASE("row 151",
			 "done: *<a>", "name=shared_preload_libraries", "configure shared_preload_libraries = 'a,pg_leader'"),
		CASE("row 152",
			 "done: *<1GB>", "name=wal_keep_size"),
		CASE("row 153",
			 "done: *<5GB>", "name=wal_keep_size", "configure wal_keep_size = 5GB"),
		CASE("row 154",
			 "done: *<on>", "name=default_transaction_read_only", "configure pg_leader.witness = on",
			 STATUS("", "removed", "0"))
	};

	RUN_CASES(leave_and_show, node, standby, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_server_has_to_be_a_node),
		TEST(test_primary),
		TEST(test_standby),
		TEST(test_repeated_run),
		TEST(test_witness),
		TEST(test_standby_has_to_be_able_to_stream),
		TEST(test_failover_ends_before_the_server_leaves),
		TEST(test_each_wait_ends_at_the_timeout),
		TEST(test_order_of_the_changes),
		TEST(test_settings_of_a_plain_standby),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
