/*-------------------------------------------------------------------------
 *
 * test_failover_state.c
 *		Unit tests of whose records a standby may confirm.
 *
 * If this broke, a former leader would count a standby that has voted for
 * another.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "miscadmin.h"
#include "shared/failover_state.h"

static FailoverState failover;

void
ConditionVariableInit(ConditionVariable *cv)
{
}

static int
set_up(void **state)
{
	memset(&failover, 0xff, sizeof(failover));
	failover_state_init(&failover);
	return 0;
}

static void
assert_kept(uint64 term, int32 leader, uint64 kept_term, int32 kept_leader)
{
	const RaftAckTarget given = {.term = term,.leader = leader};
	RaftAckTarget kept;

	failover_state_set_ack_target(&failover, &given);
	kept = failover_state_ack_target(&failover);
	assert_int_equal(kept.term, kept_term);
	assert_int_equal(kept.leader, kept_leader);
}

static void
test_nobody_at_first(void **state)
{
	assert_int_equal(failover_state_ack_target(&failover).term, 0);
	assert_int_equal(failover_state_ack_target(&failover).leader, RAFT_NO_NODE);
}

static void
test_ack_target(void **state)
{
	assert_kept(7, 0, 7, 0);
	assert_kept(PG_UINT32_MAX, RAFT_MAX_NODES - 1, PG_UINT32_MAX, RAFT_MAX_NODES - 1);

	/* A term without a leader, or the other way round, is nobody's. */
	assert_kept(7, RAFT_NO_NODE, 0, RAFT_NO_NODE);
	assert_kept(0, 1, 0, RAFT_NO_NODE);
}

#define TEST(function)	cmocka_unit_test_setup(function, set_up)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_nobody_at_first),
		TEST(test_ack_target),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
