/*-------------------------------------------------------------------------
 *
 * test_member_notes.c
 *		Unit tests of the notes on a stored membership.
 *
 * If this broke, an operator would not learn that only they can end an outage.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "port/clock.h"
#include "report/member_notes.h"

#define NOW_NS		(1000 * CLOCK_NS_PER_S)
#define NODES		5

static RaftMembership membership;
static RaftView view;
static RaftPeerView peers[NODES];
static MemberFacts facts;

/* The server frees what the code allocates, with the memory's context. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

static void
set_role(int id, RaftNodeRole role, RaftNodeRole wanted)
{
	membership.members[id].role = peers[id].node_role = role;
	membership.members[id].wanted = wanted;
	if (id == facts.node_id)
		view.node_role = role;
}

/* Node 1 of five voters with data, which follows node 0. */
static int
set_up(void **state)
{
	MemberFacts first = {NOW_NS, 1, true, true, &membership, &view, peers};

	facts = first;
	memset(&view, 0, sizeof(view));
	memset(peers, 0, sizeof(peers));
	membership_from_setting(&membership, NODES);
	view.stamp.version = membership.stamp.version = 1;
	view.reported_leader_id = RAFT_NO_NODE;
	view.data.state = RAFT_DATA_STANDBY;
	for (int id = 0; id < NODES; id++)
	{
		set_role(id, RAFT_NODE_VOTER, RAFT_NODE_VOTER);
		peers[id].last_heard_ns = NOW_NS;
		peers[id].standing = RAFT_MEMBER;
		peers[id].data_state = RAFT_DATA_STANDBY;
	}
	return 0;
}

static const char *
describe(void)
{
	Findings	findings = {0};

	member_notes_cluster(&findings, &facts);
	return findings_note(&findings);
}

#define ASSERT_SAYS(text) \
	do { \
		if (strstr(describe(), text) == NULL) \
			fail_msg("\"%s\" is not in \"%s\"", text, describe()); \
	} while (0)

static void
test_whole_cluster_says_nothing(void **state)
{
	set_role(2, RAFT_NODE_NONE, RAFT_NODE_NONE);
	set_role(3, RAFT_NODE_WITNESS, RAFT_NODE_WITNESS);
	set_role(4, RAFT_NODE_REPLICA, RAFT_NODE_REPLICA);
	assert_string_equal(describe(), "");
}

static void
test_fewer_copies(void **state)
{
	set_role(2, RAFT_NODE_WITNESS, RAFT_NODE_VOTER);
	set_role(3, RAFT_NODE_WITNESS, RAFT_NODE_VOTER);
	set_role(4, RAFT_NODE_WITNESS, RAFT_NODE_WITNESS);
	peers[2].data_state = RAFT_DATA_UNKNOWN;
	assert_string_equal(describe(), "new commits are guaranteed to be on 2 nodes instead of 3; "
						"node 2 is a suspended voter instead of a full voter (its data has not caught up); "
						"node 3 is a suspended voter instead of a full voter (catching up)");
	peers[3].is_witness = true;
	ASSERT_SAYS("(has no data, as pg_leader.witness is on)");

	membership.min_copies = 3;
	ASSERT_SAYS("commits wait because min_copies is 3, but only 2 nodes are voters");
	facts.commit_quorum = false;
	assert_null(strstr(describe(), "commits"));
}

/* Nodes that have lost their state run, but do not count. */
static void
test_majority_has_lost_its_state(void **state)
{
	view.leader_id = RAFT_NO_NODE;
	peers[0].node_role = peers[2].node_role = RAFT_NODE_NONE;
	assert_string_equal(describe(), "");
	peers[3].node_role = RAFT_NODE_NONE;
	ASSERT_SAYS("no majority is available");

	/* It is this node that is cut off, and force would be a mistake. */
	view.reported_leader_id = 4;
	assert_string_equal(describe(), "");
}

static void
test_primary_without_majority(void **state)
{
	view.role = RAFT_LEADER;
	view.leader_id = facts.node_id;
	view.acting_leader = RAFT_NO_NODE;
	peers[0].last_heard_ns = peers[2].last_heard_ns = peers[3].last_heard_ns = 0;
	ASSERT_SAYS("no majority is available");
}

/* The cluster may be healthy, with another server in this node's place. */
static void
test_node_that_hears_nobody(void **state)
{
	view.leader_id = RAFT_NO_NODE;
	peers[0].last_heard_ns = peers[2].last_heard_ns = peers[3].last_heard_ns = 0;
	assert_null(strstr(describe(), "was replaced"));
	peers[4].last_heard_ns = 0;
	ASSERT_SAYS("it is cut off or was replaced, and force would make a second cluster; no majority is available");
}

static void
test_only_witnesses_are_left(void **state)
{
	view.leader_id = RAFT_NO_NODE;
	for (int id = 1; id < 4; id++)
		set_role(id, RAFT_NODE_WITNESS, RAFT_NODE_WITNESS);
	peers[0].last_heard_ns = peers[4].last_heard_ns = 0;
	ASSERT_SAYS("all voters are down");

	set_role(4, RAFT_NODE_WITNESS, RAFT_NODE_VOTER);
	peers[0].last_heard_ns = NOW_NS;
	peers[0].node_role = RAFT_NODE_NONE;
	ASSERT_SAYS("the only voter, node 0, has lost its state file");
}

static void
test_pause_without_a_leader(void **state)
{
	view.leader_id = RAFT_NO_NODE;
	membership.is_paused = true;
	ASSERT_SAYS("only node 0 can be elected: it runs");
	peers[0].last_heard_ns = 0;
	ASSERT_SAYS("only node 0 can be elected: start it");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_whole_cluster_says_nothing, set_up),
		cmocka_unit_test_setup(test_fewer_copies, set_up),
		cmocka_unit_test_setup(test_majority_has_lost_its_state, set_up),
		cmocka_unit_test_setup(test_primary_without_majority, set_up),
		cmocka_unit_test_setup(test_node_that_hears_nobody, set_up),
		cmocka_unit_test_setup(test_only_witnesses_are_left, set_up),
		cmocka_unit_test_setup(test_pause_without_a_leader, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
