/*-------------------------------------------------------------------------
 *
 * test_diagnosis.c
 *		Unit tests of the words for what keeps a node from being counted.
 *
 * If this broke, an operator would be told something that does not hold any
 * more, or not what it takes to have a leader again.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "port/clock.h"
#include "report/diagnosis.h"

#define NOW_NS		(1000 * CLOCK_NS_PER_S)
#define SELF		0
#define NODES		3

static RaftView view;
static RaftMembership membership;
static RaftPeerView peers[NODES];

/* The server frees what diagnosis.c allocates, with the memory's context. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

/* A member that hears its peers, all members, and knows no leader. */
static int
set_up(void **state)
{
	memset(&view, 0, sizeof(view));
	view.standing = RAFT_MEMBER;
	view.leader_id = RAFT_NO_NODE;
	view.reported_leader_id = RAFT_NO_NODE;
	view.quorum = 2;
	membership_from_setting(&membership, NODES);
	view.timings.heartbeat_interval_ns = 100 * CLOCK_NS_PER_MS;
	view.timings.priority = 100;
	memset(peers, 0, sizeof(peers));
	for (int id = 0; id < NODES; id++)
	{
		peers[id].standing = RAFT_MEMBER;
		peers[id].priority = 100;
		if (id != SELF)
			peers[id].last_heard_ns = NOW_NS - CLOCK_NS_PER_S;
	}
	peers[SELF].priority = -1;
	return 0;
}

static const char *
diagnose(void)
{
	Findings	findings = {0};

	diagnosis_self(&findings, &view, peers, SELF, &membership, NOW_NS);
	return findings_note(&findings);
}

static void
make_amnesiac(void)
{
	view.standing = RAFT_AMNESIAC;
	view.amnesia = RAFT_AMNESIA_RECORD;
	view.recover_at_ns = NOW_NS;
	peers[1].awaited = true;
}

static void
test_nothing_to_be_told(void **state)
{
	assert_string_equal(diagnose(), "");
}

static void
test_former_leader(void **state)
{
	view.awaits_successor = true;
	assert_string_equal(diagnose(),
						"this node resigned and is waiting for a new leader");

	/* It has no turn to wait for. */
	make_amnesiac();
	assert_null(strstr(diagnose(), "waiting for a new leader"));
}

static void
test_amnesiac_that_waits(void **state)
{
	make_amnesiac();
	assert_string_equal(diagnose(),
						"this node neither votes nor leads: state lost; waiting for the term of node 1");
	peers[1].last_heard_ns = NOW_NS - 12 * CLOCK_NS_PER_S;
	assert_string_equal(diagnose(),
						"this node neither votes nor leads: state lost; "
						"waiting for the term of node 1 (silent for 12.0 s)");
}

static void
test_amnesiacs_that_wait_for_each_other(void **state)
{
	make_amnesiac();
	peers[1].standing = RAFT_AMNESIAC;
	assert_string_equal(diagnose(),
						"this node neither votes nor leads: state lost; "
						"waiting for the term of node 1 (has lost its state file); "
						"nodes that have lost their state files wait for each other: "
						"call pg_leader_forget_state() on one of these");

	/* Of one that is silent now, nobody knows. */
	peers[1].last_heard_ns = NOW_NS - 12 * CLOCK_NS_PER_S;
	assert_null(strstr(diagnose(), "pg_leader_forget_state"));
}

static void
test_amnesiac_that_is_alone(void **state)
{
	make_amnesiac();
	view.recover_at_ns = 0;
	assert_string_equal(diagnose(),
						"this node neither votes nor leads: state lost; "
						"no other node can report the term: call pg_leader_forget_state()");
}

static void
test_priority_of_zero(void **state)
{
	view.timings.priority = 0;
	assert_string_equal(diagnose(),
						"this node cannot lead: its priority is 0");
	peers[1].priority = 0;
	assert_string_equal(diagnose(),
						"this node cannot lead: its priority is 0");

	/* The one that may lead is not heard. */
	peers[2].last_heard_ns = NOW_NS - 12 * CLOCK_NS_PER_S;
	assert_string_equal(diagnose(),
						"this node cannot lead: its priority is 0, like that of every reachable node");

	/* It hears nobody. */
	peers[1].last_heard_ns = 0;
	assert_string_equal(diagnose(),
						"this node cannot lead: its priority is 0");
}

/* Whoever leads, and on each side. */
static void
test_failover_on_some_nodes_only(void **state)
{
	StringInfoData text;

	peers[1].differs = true;
	view.leader_id = SELF;
	assert_string_equal(diagnose(),
						"this node does not take part in elections with node 1: pg_leader.failover is not the same");
	peers[2].differs = true;
	assert_string_equal(diagnose(),
						"this node does not take part in elections with nodes 1, 2: "
						"pg_leader.failover is not the same");
	initStringInfo(&text);
	assert_true(diagnosis_peer(&text, &view, &peers[1], NOW_NS));
	assert_string_equal(text.data, "differs in pg_leader.failover");
}

static const char *
count_votes(void)
{
	Findings	findings = {0};

	diagnosis_votes(&findings, &view, peers, SELF, &membership, NOW_NS);
	return findings_note(&findings);
}

/* "2 of 2 needed votes" would read as if nothing were missing. */
static void
test_votes_are_counted_only_if_too_few(void **state)
{
	peers[2].last_heard_ns = 0;
	assert_string_equal(count_votes(), "enough nodes can vote; node 2 never heard");
	view.data.state = RAFT_DATA_STANDBY;
	view.data_mark.is_set = true;
	assert_string_equal(count_votes(), "another node has to be elected; node 2 never heard");
	peers[1].last_heard_ns = 0;
	assert_string_equal(count_votes(), "1 of 2 needed votes; node 1 never heard; node 2 never heard");
}

static void
test_a_pause_is_named(void **state)
{
	membership.is_paused = true;
	membership.stamp.author = 2;
	peers[2].last_heard_ns = 0;
	assert_string_equal(count_votes(),
						"the cluster is paused, and elects no other than node 2 until it is resumed; "
						"node 2 never heard");
	membership.stamp.author = SELF;
	assert_string_equal(count_votes(), "enough nodes can vote; node 2 never heard");
}

static void
test_votes_follow_the_membership(void **state)
{
	view.stamp.version = membership.stamp.version = 1;
	view.node_role = RAFT_NODE_WITNESS;
	membership.members[1].role = peers[1].node_role = RAFT_NODE_REPLICA;
	assert_string_equal(count_votes(),
						"1 of 2 needed votes; node 2 has a new state file, and is not yet admitted by a leader");
	peers[2].node_role = RAFT_NODE_VOTER;
	assert_string_equal(count_votes(), "another node has to be elected");

	view.node_role = RAFT_NODE_NONE;
	assert_string_equal(diagnose(),
						"this node has a new state file, and neither votes nor leads until a leader has admitted it");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_nothing_to_be_told, set_up),
		cmocka_unit_test_setup(test_former_leader, set_up),
		cmocka_unit_test_setup(test_amnesiac_that_waits, set_up),
		cmocka_unit_test_setup(test_amnesiacs_that_wait_for_each_other, set_up),
		cmocka_unit_test_setup(test_amnesiac_that_is_alone, set_up),
		cmocka_unit_test_setup(test_priority_of_zero, set_up),
		cmocka_unit_test_setup(test_failover_on_some_nodes_only, set_up),
		cmocka_unit_test_setup(test_votes_are_counted_only_if_too_few, set_up),
		cmocka_unit_test_setup(test_a_pause_is_named, set_up),
		cmocka_unit_test_setup(test_votes_follow_the_membership, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
