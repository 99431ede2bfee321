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
#define LEFT_FILE	"+data/pg_leader.conf=pg_leaderctl.leaving = 'standby'"
#define HELD_SEGMENT "+data/" HELD_IN_DATA "/000000010000000000000001"
#define COPY_OF_SLOT "+data/pg_replslot/copy/" SLOT_LABEL_FILE "=" SLOT_COPY_LABEL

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
		{"refused: *not a data directory", {"-data/PG_VERSION"}},
		{"refused: *major upgrade", {UPGRADING, "-data/global"}},
		{"refused: *failover is off", {"%pg_leader.failover = off"}},
		{"refused: *another pg_leaderctl", {"#node/"}},
		{"refused: *server of a container", {"in a container"}},
		{"refused: *has been part of a cluster", {"+data/postgresql.conf"}},
		{
			"done: *nothing to do",
			{"+data/postgresql.conf", "-data/" TIMELINE_FILE, "+data/pg_leader.conf", "=data/pg_leader.conf"}
		},
		{
			"done: *nothing to do",
			{"+data/postgresql.conf", "-data/" TIMELINE_FILE, LEFT_FILE, "!data/pg_leader.conf"}
		},
		{
			"done: *nothing to do",
			{"+data/postgresql.conf", "-data/" TIMELINE_FILE, LEFT_FILE, "--dry-run", "=data/pg_leader.conf"}
		},
		{"refused: *archive may lack", {"+data/pg_wal/" HELD_DIRECTORY_NAME "/000000090000000000000001"}},
		{"refused: *in use by a server", {STOPPED, "#node/state/" STATE_LOCK_NAME}},
		{"refused: *archive may lack", {HELD_SEGMENT}},
		{
			"done: *witness is stopped",
			{"%pg_leader.failover = off", "%pg_leader.witness = on", STATUS("", "replica", "0")}
		},
		{"done: *nothing to do", {"+data/postgresql.conf", "-data/" TIMELINE_FILE}},
		{
			"done: *nothing to do",
			{
				"+data/postgresql.conf=include pg_leader.conf", "-data/" TIMELINE_FILE,
				"+data/pg_leader.conf=# pg_leaderctl.leaving", "=data/pg_leader.conf"
			}
		}
	};

	RUN_CASES(ctl_commands_leave, node, NULL, cases);
}

static void
test_primary(void **state)
{
	static const char *const primary[] = {
		STATUS("primary", "voter", "1"), ONE_VOTER, "+data/standby.signal=" GUARD_SENTINEL, STATE "shut down",
		"state=7 1 121", "?pg_leader.state_directory => path=../node/state", NULL
	};
	static const Case cases[] = {
		{"done: *<hold>*<start after changes>*DROP EXTENSION*plain primary", {"!data/standby.signal", "!node/state"}},
		{"done: *nothing was changed", {"--dry-run", "=node/state/state", "=data/standby.signal"}},
		{"refused: *did not stop as the primary", {"at hold: " STATE "shut down in recovery"}},
		{"refused: *did not stop as the primary", {"at hold: " STATE "in production"}},
		{"failed: *did not stop as the primary", {"at hold: +data/standby.signal", "=node/state/state"}},
		{"refused: *did not stop as the only voter", {"state=7 1 122"}},
		{"refused: *did not stop as the only voter", {"state=7 1 221"}},
		{"refused: *did not stop as the only voter", {"-node/state/state"}},
		{"refused: *did not stop as the only voter", {"-node/state/members.0"}},
		{"refused: *did not stop as the only voter", {"state=7 1 123"}},
		{"refused: *did not stop as the only voter", {"state=7 0 121"}},
		{"done: *plain primary", {"state=7 1 021"}},
		{"refused: *did not stop as the only voter", {"present roles=121", "state=7 1 122"}},
		{"refused: *did not stop as the only voter", {"list number=1", "state=7 1 122"}},
		{"done: *plain primary", {"state=7 1 222", "list number=1", "state=7 1 121"}},
		{"refused: *did not stop as the only voter", {"fixed list=2", "state=7 1 121"}},
		{"done: *plain primary", {"fixed list=1", "state=7 0"}},
		{"failed: *did not stop as the only voter", {"at hold: state=7 1 122", "=data/standby.signal"}},
		{"refused: *would not start", {"trial fails", VOTERS, "--yes", "~_node(", "~<hold"}},
		{"refused: *ends automatic failover", {VOTERS, "no --yes"}},
		{"refused: *changed the membership meanwhile*roles back", {VOTERS, "--yes"}},
		{
			"refused: *could not make the other nodes replicas",
			{VOTERS, "--yes", "&demote=_node(*'replica'::text", "at demote: own is lost", "~<demote>*<demote>"}
		},
		{"failed: *is a standby", {"?AS is_standby => is_standby=t", "=data/" OWN_CONFIG_FILE}},
		{"done: ", {COPY_OF_SLOT, "=data/pg_replslot/copy", "!data/pg_replslot/copy/" SLOT_LABEL_FILE}},
		{"done: *would end failover", {VOTERS, "--dry-run", "~is down"}},
		{"done: *node 2 is down", {VOTERS, "--dry-run", "?SELECT node_id, reachable => node_id=2,reachable=f"}},
		{"refused: *no other primary was found", {"?pg_leader.state_directory => error"}},
		{"refused: *no other primary was found", {"?SELECT node_id, reachable => error"}},
		{"refused: *no other primary was found", {VOTERS, "&ask=<> 'replica'", "at ask: own is lost"}},
		{"refused: *needs version 0.3", {"?SELECT server_state => error"}}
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
		{"done: *<trial>*<hold>*as a plain server*plain standby", {"=data/standby.signal"}},
		{"done: ", {"!data/" TIMELINE_FILE, "!node/secret", "!data/" OWN_CONFIG_FILE}},
		{"done: ", {"at hold: -data/standby.signal", "=data/standby.signal"}},
		{"done: ", {"at hold: +data/standby.signal=" GUARD_SENTINEL, "=data/standby.signal"}},
		{"refused: *no other primary was found", {"no primary"}},
		{"refused: *no other primary was found", {"+data/standby.signal=" GUARD_SENTINEL}},
		{"refused: *no other primary was found", {STATUS("starting", "voter", "0")}},
		{"refused: *ends automatic failover", {VOTERS, "no --yes"}},
		{"refused: *does not hear the primary", {VOTERS, STATUS("streaming", "voter", "2"), "--yes"}},
		{"refused: *does not hear the primary", {VOTERS, STATUS("streaming", "voter", ""), "--yes"}},
		{"refused: *cannot leave before the primary", {VOTERS, "?has_function_privilege =>"}},
		{"done: *plain standby", {VOTERS, STATUS("streaming", "removed", "")}},
		{"done: *no longer a member", {VOTERS, OWN_ROW}},
		{"refused: *could not start", {"start fails"}},

		/* Only pg_leader's own files go. */
		{"done: ", {COPY_OF_SLOT, "!data/pg_replslot/*"}},
		{"done: ", {"+data/pg_replslot/a/state", COPY_OF_SLOT, "!data/pg_replslot/copy"}},
		{"done: ", {"+data/pg_leader.notes", "=data/pg_leader.notes", "+node/notes", "=node/notes"}},
		{"done: ", {"+data/pg_replslot/own/state", "=data/pg_replslot/own/state"}},
		{"done: ", {"+data/pg_replslot/own/" SLOT_LABEL_FILE "=own\n", "=data/pg_replslot/own"}},
		{"done: ", {"+node/state/notes", "=node/state/notes", "!node/state/state"}},
		{"done: ", {"+node/pgpass", "=node/pgpass", "+data/pg_leader.saved/wal", "=data/pg_leader.saved/wal"}},
		{"done: *is in use, and is not removed", {"#node/state/" STATE_LOCK_NAME, "=node/state/state"}},
		{"done: ", {"+node/state/" STATE_LOCK_NAME, "!node/state"}},
		{"done: *plain standby", {"primary is lost", "at pause: no primary is lost"}},
		{"refused: *needs version 0.3", {VOTERS, "?SELECT server_state => error"}},
		{"refused: *ends automatic failover", {VOTERS, IS_MEMBER, "no --yes"}},
		{"done: *no longer a member", {VOTERS, OWN_ROW, STATUS("streaming", "voter", "")}},
		{"refused: *ends automatic", {VOTERS, UNHEARD, "at pause: " STATUS("streaming", "voter", "0"), "no --yes"}},
		{"refused: *could not get an answer", {VOTERS, UNHEARD, "at pause: primary is lost"}},
		{"refused: *no other primary was found", {VOTERS, UNHEARD, "at pause: own is lost"}},
		{"refused: *no other primary was found", {VOTERS, "&ask=WHERE is_self", "at ask: own is lost"}},
		{
			"refused: *could not get an answer",
			{VOTERS, "?has_function_privilege => error", "&ask=has_function_privilege", "at ask: primary is lost"}
		},
		{
			"done: *plain standby",
			{VOTERS, "?has_function_privilege =>", "&ask=has_function_priv", "at ask: plain primary"}
		},
		{"refused: *could not get an answer", {VOTERS, "primary is down"}},
		{"refused: *cannot leave before the primary", {VOTERS, "primary is down", "login is refused"}}
	};

	RUN_CASES(ctl_commands_leave, node, standby, cases);
}

/* An earlier run has taken pg_leader out of the configuration, and recorded the role. */
static void
test_repeated_run(void **state)
{
	static const char *const half_left[] = {"+data/postgresql.conf", STOPPED,
	"+data/standby.signal=" GUARD_SENTINEL, NULL};
	static const Case cases[] = {
		{"done: *plain primary", {"%pg_leaderctl.leaving = 'primary'", "!data/standby.signal"}},
		{"done: *plain standby", {"%pg_leaderctl.leaving = 'standby'", "=data/standby.signal"}},
		{"done: *plain standby", {"%pg_leaderctl.leaving = 'standby'", "-data/standby.signal", "=data/standby.signal"}},
		{"done: ", {"%pg_leaderctl.leaving = 'primary'", "+data/standby.signal", "=data/standby.signal"}}
	};

	RUN_CASES(ctl_commands_leave, node, half_left, cases);
}

static void
test_witness(void **state)
{
	static const char *const witness[] = {"%pg_leader.witness = on", NULL};
	static const Case cases[] = {
		{"done: *witness is stopped", {STATUS("", "replica", "0"), "!data/postmaster.pid"}},
		{"done: *witness is stopped", {STATUS("", "removed", "0")}},
		{"refused: *may still need this witness*on a node with data", {STATUS("", "witness", "0")}},
		{"refused: *may still need this witness*on a node with data", {STATUS("", "witness", "0"), "--yes"}},
		{"refused: *may still need this witness*add --yes", {STATUS("", "witness", ""), "no --yes"}},
		{"done: *witness is stopped", {STATUS("", "witness", ""), "--yes"}}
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
		{"done: *<stream>*plain standby"},
		{"refused: *could not stream*reinit", {"?START_REPLICATION => error"}},
		{"refused: *could not stream*reinit", {"?START_REPLICATION => error", "--yes", "plain primary"}},
		{"refused: *could not stream", {"streamed bytes=-1"}},
		{"refused: *could not stream", {"streamed bytes=0", "at wait: streamed bytes=-1"}},
		{"done: *plain standby", {"streamed bytes=-1", "timeline ends"}},
		{"refused: *could not get an answer", {"streamed bytes=-2", "at stream: primary is lost"}},
		{"done: *plain standby", {BEHIND("streaming", "1/0"), "~<stream"}},
		{"refused: *no other primary was found", {BEHIND("recovering", "")}},
		{"refused: *no other primary was found", {"own is lost"}},
		{
			"failed: *has left the cluster, but does not stream",
			{"?pg_stat_wal_receiver => replayed=0/1,is_streaming=f"}
		},
		{"done: *plain standby", {REPLAYED("0/1", "f"), "at pause: at pause: at pause: " REPLAYED("0/1", "t")}},
		{"done: *plain standby", {"--timeout=0", REPLAYED("0/1", "f"), "at pause: " REPLAYED("0/1", "t")}},
		{
			"done: *plain standby",
			{
				"--timeout=1", REPLAYED("0/1", "f"), "at pause: " REPLAYED("0/2", "f"),
				"at pause: at pause: " REPLAYED("0/2", "t")
			}
		}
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
		{"done: *<trial>*<demote>*<hold>*plain standby", {"at demote: " ONE_VOTER, "~<store", "~<one copy"}},
		{"done: *<store>*<one copy>*<demote>", {"at demote: " ONE_VOTER, COPIES("2", "0")}},
		{"done: *would end failover", {"--dry-run", "~<demote"}},
		{"done: *plain standby", {"plain primary", "~<demote"}},
		{"refused: *could not get an answer", {"?SELECT WHERE NOT pg_is_in_recovery =>", "~<demote"}},
		{"refused: *could not get an answer", {"?SELECT node_id, reachable => error"}},
		{"refused: *changed the membership meanwhile*<2> <voter>*<two copies>", {COPIES("2", "1"), "~<hold"}},
		{"refused: *could not restore min_copies*min-copies 2", {COPIES("2", "1"), "?alter_cluster*<2> => error"}},
		{"refused: *could not make the other nodes replicas", {NO_DEMOTION, "~<hold"}},
		{"refused: *could not make", {COPIES("2", "1"), "?alter_cluster(NULL::boolean, 1) => error", "~<demote"}},
		{"refused: *could not make*roles back", {"?alter_node*'replica'*<3> => error", TWO_OTHERS}},
		{"done: *<2>*<3>*<hold>", {TWO_OTHERS, "at demote: at demote: " ONE_VOTER}},
		{"refused: *roles back*<3> <witness>*<2> <voter>", {TWO_OTHERS}},
		{
			"done: *<ordered>",
			{"at demote: " ONE_VOTER, "&ordered=NOT n.is_self AND wanted_role <> 'replica' ORDER BY reachable,"}
		},
		{"refused: *could not make", {COPIES("1", "0"), "?SELECT pg_leader_store_membership => error", "~<demote"}},
		{"refused: *changed the membership", {"~<demote>*<demote>"}},
		{"refused: *changed the membership*could not connect", {"at demote: primary is down", "~roles back"}},
		{
			"refused: *changed the membership*roles back",
			{"at demote: primary is down", "at demote: at pause: no primary is down"}
		},
		{"refused: *could not make", {NO_DEMOTION, "at demote: at pause: plain primary"}},
		{"refused: *could not start*roles back", {"at demote: " ONE_VOTER, "start fails"}},

		/* The command on the primary's host has been faster. */
		{"done: *plain standby", {NO_DEMOTION, "at demote: plain primary"}},
		{"done: *<demote>*<search>\n<close primary>", {NO_DEMOTION, "at demote: plain primary", "trace connections"}},
		{
			"refused: *could not start",
			{
				"at demote: " ONE_VOTER, "start fails", "at hold: primary is down", "at hold: plain primary",
				"~roles back", "~could not connect"
			}
		},
		{
			"done: *plain standby",
			{
				NO_DEMOTION, "at demote: no primary", "at demote: ?own: *wanted_role <> 'replica' => node_id=0",
				"~<demote>*<search>*<search>"
			}
		},
		{
			"refused: *could not make",
			{NO_DEMOTION, "at demote: plain primary", "at demote: timeline of the primary=4"}
		},
		{"done: ", {NO_DEMOTION, "at demote: ?own: *wanted_role <> 'replica' => node_id=0"}},
		{
			"refused: *could not make",
			{NO_DEMOTION, "at demote: ?own: *wanted_role <> 'replica' => node_id=2"}
		},
		{"refused: *could not connect to the primary", {"at trial: primary is down"}},
		{
			"done: *<demote>",
			{"at trial: primary is down", "at search: at search: no primary is down", "at demote: " ONE_VOTER}
		},
		{"refused: *could not make", {"at demote: primary is lost"}},
		{"refused: *changed the membership", {"at demote: no primary"}},
		{"done: ", {NO_DEMOTION, "at demote: no primary", "at pause: ?own: *wanted_role <> 'replica' => node_id=0"}}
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
		{"refused: *waited 3.0 s for the WAL that this node holds", {HELD_SEGMENT}},
		{"refused: *waited 3.0 s for this server to hear the primary", {UNHEARD}},
		{"refused: *waited 3.0 s for the primary", {"at trial: primary is down"}},
		{"refused: *changed the membership*waited 3.0 s for a primary", {"at demote: primary is down"}},
		{"refused: *waited 3.0 s for enough voters for min_copies", {COPIES("2", "1"), "?alter_cluster*<2> => error"}},
		{"failed: *waited 3.0 s for this server to stream", {"at demote: " ONE_VOTER, REPLAYED("", "f")}}
	};

	RUN_CASES(ctl_commands_leave, node, standby, cases);
}

static void
test_order_of_the_changes(void **state)
{
	static const char *const standby[] = {STATUS("streaming", "voter", "0"), ONE_VOTER, "trace", NULL};
	static const Case cases[] = {
		{"done: *<hold>*<start*<remove node/state/state>*<remove data/" TIMELINE_FILE ">*<remove node/secret>"},
		{"done: *to data/standby.signal>*.conf>*<start", {"at hold: -data/standby.signal", "~.conf>*standby.signal>"}},
		{"done: *<rename data/pg_replslot/copy to data/pg_replslot/copy.tmp>*<start", {COPY_OF_SLOT}}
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
		{"done: *<host=h0>", {"name=primary_conninfo", "%primary_conninfo = 'host=former'"}},
		{"done: *<unset>", {"name=recovery_target_timeline", "%recovery_target_timeline = 2"}},
		{"done: *<unset>", {"name=synchronous_standby_names", "%synchronous_standby_names = 'a'"}},
		{"done: *<unset>", {"name=primary_slot_name", "%primary_slot_name = 'a'"}},
		{"done: *<unset>", {"name=recovery_min_apply_delay", "%recovery_min_apply_delay = 5"}},
		{"done: *<a>", {"name=shared_preload_libraries", "%shared_preload_libraries = 'a,pg_leader'"}},
		{"done: *<1GB>", {"name=wal_keep_size"}},
		{"done: *<5GB>", {"name=wal_keep_size", "%wal_keep_size = 5GB"}},
		{
			"done: *<on>",
			{"name=default_transaction_read_only", "%pg_leader.witness = on", STATUS("", "removed", "0")}
		}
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
