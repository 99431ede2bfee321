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
#define COPY_OF_SLOT "+data/pg_replslot/copy/" SLOT_MARK_FILE "=" SLOT_COPY_MARK

static const char *const node[] = {
	A_NODE, RUNNING, "?pg_stat_wal_receiver => replayed=0/1,is_streaming=t",
	"?SELECT [*] FROM pg_leader_status => node_id=0,min_copies=1,membership_version=1",
	"?SELECT node_id, reachable => node_id=2,reachable=t,wanted_role=voter", NULL
};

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
		{"refused: *archive may lack", {"+data/" HELD_IN_DATA "/000000010000000000000001"}}
	};

	RUN_CASES(ctl_commands_leave, node, NULL, cases);
}

static void
test_primary(void **state)
{
	static const char *const primary[] = {
		STATUS("primary", "voter", "1"), ONE_VOTER, "+data/standby.signal=" GUARD_MARK, STATE "shut down",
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
		{"refused: *ends automatic failover", {VOTERS}},
		{"refused: *changed the membership meanwhile*roles back", {VOTERS, "--yes"}},
		{"failed: *is a standby", {"?AS is_standby => is_standby=t", "=data/" OWN_CONFIG_FILE}},
		{"done: ", {COPY_OF_SLOT, "=data/pg_replslot/copy", "!data/pg_replslot/copy/" SLOT_MARK_FILE}}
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
		{"done: ", {"at hold: +data/standby.signal=" GUARD_MARK, "=data/standby.signal"}},
		{"refused: *no other primary was found", {"no primary"}},
		{"refused: *no other primary was found", {"+data/standby.signal=" GUARD_MARK}},
		{"refused: *no other primary was found", {STATUS("starting", "voter", "0")}},
		{"refused: *ends automatic failover", {VOTERS}},
		{"refused: *does not hear the primary", {VOTERS, STATUS("streaming", "voter", ""), "--yes"}},
		{"refused: *cannot leave before the primary", {VOTERS, "?has_function_privilege =>"}},
		{"done: *plain standby", {VOTERS, STATUS("streaming", "removed", "")}},
		{"done: *no longer a member", {VOTERS, "?address FROM pg_leader_nodes WHERE is_self => node_id=1,address=h1"}},
		{"refused: *could not start", {"start fails"}},

		/* Only pg_leader's own files go. */
		{"done: ", {COPY_OF_SLOT, "!data/pg_replslot/*"}},
		{"done: ", {"+data/pg_replslot/own/state", "=data/pg_replslot/own/state"}},
		{"done: ", {"+data/pg_replslot/own/" SLOT_MARK_FILE "=own\n", "=data/pg_replslot/own"}},
		{"done: ", {"+node/state/notes", "=node/state/notes", "!node/state/state"}},
		{"done: ", {"+node/pgpass", "=node/pgpass", "+data/pg_leader.saved/wal", "=data/pg_leader.saved/wal"}},
		{"done: *is in use, and is not removed", {"#node/state/" STATE_LOCK_NAME, "=node/state/state"}},
		{"done: ", {"+node/state/" STATE_LOCK_NAME, "!node/state"}}
	};

	RUN_CASES(ctl_commands_leave, node, standby, cases);
}

/* An earlier run has taken pg_leader out of the configuration, and recorded the role. */
static void
test_repeated_run(void **state)
{
	static const char *const half_left[] = {"+data/postgresql.conf", STOPPED, "+data/standby.signal=" GUARD_MARK, NULL};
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
		{"refused: *may still need this witness*add --yes", {STATUS("", "witness", "")}},
		{"done: *witness is stopped", {STATUS("", "witness", ""), "--yes"}}
	};

	RUN_CASES(ctl_commands_leave, node, witness, cases);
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
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
