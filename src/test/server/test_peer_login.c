/*-------------------------------------------------------------------------
 *
 * test_peer_login.c
 *		Unit tests of test logins that hang.
 *
 * If this broke, a login that hangs at one node would not be reported, or would hide what is known of the others.
 *
 *-------------------------------------------------------------------------
 */
#include "failover/peer/peer_login.c"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "job_fixture.h"

#define HANGING		1
#define WORKING		2

TimestampTz PgReloadTime;
bool		DefaultXactReadOnly;

static bool is_down[NODE_COUNT];

bool
RecoveryInProgress(void)
{
	return false;
}

bool
HotStandbyActive(void)
{
	return false;
}

bool
shutdown_has_begun(void)
{
	return false;
}

const char *
GetConfigOption(const char *name, bool missing_ok, bool restrict_privileged)
{
	return "1";
}

bool
diagnosis_reachable(const RaftView *view, const RaftPeerView *peer, uint64 at_ns)
{
	return !is_down[peer - published.peers];
}

bool
new_password_is_pending(void)
{
	return false;
}

void
peer_probe_prepare(PeerProbe *probe, const PublishedState *state, int32 node_id)
{
	probe->node_id = node_id;
}

void
peer_probe_run(const PeerProbe *probe, const PublishedState *state, PeerProbeResult *result)
{
	abort();
}

/* Takes a turn after that time, and returns whether result_unknown stands. */
static bool
is_unknown_after(uint64 duration_ns)
{
	now_ns += duration_ns;
	(void) peer_login_watch();
	return periodic_is_stale(PERIODIC_LOGINS);
}

static void
expect_probe_of(int32 node_id)
{
	assert_true(periodic_is_running(&prober));
	assert_int_equal(attempt.probe.node_id, node_id);
}

/* The running probe, which is of that node, works.  Returns whether result_unknown stands. */
static bool
is_unknown_after_login_at(int32 node_id)
{
	static const PeerProbeResult works = {.works = true};

	expect_probe_of(node_id);
	job_report = &works;
	return is_unknown_after(FIRST_RETRY_NS);
}

/* This node is the primary.  Both logins have worked, and the next probe of HANGING has begun. */
static int
set_up(void **state)
{
	job_fixture_begin(&prober);
	memset(peers, 0, sizeof(peers));
	memset(is_down, 0, sizeof(is_down));
	look_at_ns = 0;
	shared_fixture_enter(SERVER_PRIMARY);
	shared_state->published.valid = true;
	for (int id = 0; id < NODE_COUNT; id++)
		shared_state->published.peers[id].data_state = RAFT_DATA_STANDBY;
	assert_false(is_unknown_after(SETTLED_NS));
	assert_false(is_unknown_after_login_at(HANGING));
	assert_false(is_unknown_after_login_at(WORKING));
	assert_false(is_unknown_after(INTERVAL_NS));
	expect_probe_of(HANGING);
	return 0;
}

static void
test_each_node_has_its_own_result(void **state)
{
	assert_true(is_unknown_after(LIMIT_NS));
	assert_false(peers[HANGING].works);
	assert_true(peers[WORKING].works);
	assert_true(is_unknown_after_login_at(WORKING));
	assert_false(is_unknown_after_login_at(HANGING));
}

static void
test_a_node_that_has_gone_is_not_awaited(void **state)
{
	assert_true(is_unknown_after(LIMIT_NS));
	is_down[HANGING] = true;
	assert_false(is_unknown_after_login_at(WORKING));
}

static void
test_a_server_that_makes_no_probes_awaits_none(void **state)
{
	shared_fixture_enter(SERVER_STARTING);
	assert_false(is_unknown_after(LIMIT_NS));
	assert_false(is_unknown_after(LIMIT_NS));
}

static void
test_a_child_that_cannot_exit_makes_all_results_stale(void **state)
{
	job_cannot_exit = true;
	assert_true(is_unknown_after(LIMIT_NS));
	assert_true(peers[WORKING].works);
	assert_true(is_unknown_after(LIMIT_NS));
	assert_false(peers[WORKING].works);

	job_cannot_exit = false;
	assert_true(is_unknown_after(FIRST_RETRY_NS));
	assert_true(is_unknown_after_login_at(HANGING));
	assert_false(is_unknown_after_login_at(WORKING));
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_each_node_has_its_own_result),
		TEST(test_a_node_that_has_gone_is_not_awaited),
		TEST(test_a_server_that_makes_no_probes_awaits_none),
		TEST(test_a_child_that_cannot_exit_makes_all_results_stale)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
