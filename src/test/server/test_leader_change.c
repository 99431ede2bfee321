/*-------------------------------------------------------------------------
 *
 * test_leader_change.c
 *		Unit tests of what a worker is told of changes of leader.
 *
 * If this broke, a hook would go on serving for a leader that has lost its
 * lease, or believe a former leader, or sleep through a change.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

#include "hook/leader_change.h"
#include "shared_fixture.h"

#define NOBODY		RAFT_NO_NODE
#define LEASE_NS	(1 * CLOCK_NS_PER_S)

/* Longer than any doubt lasts, and than a ticker may say nothing. */
#define LONG_NS		(20 * CLOCK_NS_PER_S)

static LeaderListener listener;
static LeaderWatch watch;
static LeaderChange told;

/* Whoever reads what is being written waits without a clock. */
void
pg_usleep(long microsec)
{
	now_ns += (uint64) microsec * CLOCK_NS_PER_US;
}

static int
set_up(void **state)
{
	shared_fixture_begin();
	listener = shared_state->hook.listener;
	leader_change_listen(&watch, &listener);
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

static bool
look(void)
{
	return leader_change_look(&watch, now_ns);
}

/* There is a change, which names that leader; it is acted on. */
static void
expect_change(int32 leader_id, uint64 term)
{
	assert_true(look());
	assert_true(leader_change_is_true(&watch));
	assert_true(leader_change_is_untold(&watch));
	assert_true(leader_change_begin(&watch, &told));
	assert_int_equal(told.leader_id, leader_id);
	assert_int_equal(told.term, term);
	assert_int_equal(told.leader_port, leader_id == NOBODY ? 0 :
					 leader_id == SELF ? SELF_PORT : PEER_PORT + leader_id);
	leader_change_finish(&watch, true);
	assert_false(leader_change_is_untold(&watch));
}

static void
expect_none(void)
{
	assert_false(look());
	assert_false(leader_change_is_untold(&watch));
}

static void
test_first_change_names_a_leader(void **state)
{
	expect_none();
	shared_fixture_publish(NOBODY, 4, 0);
	expect_none();
	shared_fixture_publish(1, 5, 0);
	expect_change(1, 5);
	assert_int_equal(told.sequence, 1);
	assert_int_equal(told.old_leader, NOBODY);
	expect_none();
	shared_fixture_publish(NOBODY, 5, 0);
	expect_change(NOBODY, 5);
	assert_int_equal(told.old_leader, 1);

	/* Nobody has led in between: still the last one that was told. */
	shared_fixture_publish(2, 6, 0);
	expect_change(2, 6);
	assert_int_equal(told.old_leader, 1);
	assert_int_equal(told.sequence, 3);
}

static void
test_same_leader_in_another_term(void **state)
{
	shared_fixture_publish(1, 5, 0);
	expect_change(1, 5);
	shared_fixture_publish(1, 6, 0);
	expect_change(1, 6);
	assert_int_equal(told.old_leader, 1);
}

/* This node itself leads only while it holds the lease, whoever says so. */
static void
test_own_lease(void **state)
{
	shared_fixture_publish(SELF, 5, 0);
	expect_none();
	shared_fixture_publish(SELF, 5, LEASE_NS);
	expect_change(SELF, 5);
	assert_string_equal(told.role, "leader");
	assert_true(leader_change_next_look_ns(&watch, now_ns) <= now_ns + LEASE_NS);

	/* The ticker hangs, and the lease runs out: first there is a doubt. */
	now_ns += LEASE_NS;
	expect_none();
	assert_false(leader_change_is_true(&watch));
	assert_true(leader_change_next_look_ns(&watch, now_ns) < now_ns + LEASE_NS);

	/* Which may go away. */
	shared_fixture_publish(SELF, 5, LEASE_NS);
	expect_none();
	assert_true(leader_change_is_true(&watch));

	/* Or not. */
	now_ns += LEASE_NS;
	expect_none();
	now_ns += LEASE_NS;
	expect_change(NOBODY, 5);
	assert_string_equal(told.reason, "lease ran out");
}

/* A lease of another term than the published one is not the leadership's. */
static void
test_lease_of_a_later_term(void **state)
{
	shared_fixture_publish(SELF, 5, LEASE_NS);
	expect_change(SELF, 5);
	lease_cell_raise(&shared_state->lease, 6, now_ns + LEASE_NS);
	expect_none();
	assert_false(leader_change_is_true(&watch));
}

static void
test_dead_ticker(void **state)
{
	shared_fixture_publish(1, 5, 0);
	expect_change(1, 5);
	pg_atomic_write_u32(&shared_state->workers[WORKER_TICKER].pid, 0);
	expect_none();
	assert_false(leader_change_is_true(&watch));

	/* One that restarts takes a moment. */
	now_ns += 9 * CLOCK_NS_PER_S / 10;
	expect_none();
	now_ns += LONG_NS;
	expect_change(NOBODY, 5);
	assert_string_equal(told.role, "down");

	/* That it is back is no change that it would tell of: one has to look. */
	expect_none();
	assert_true(leader_change_next_look_ns(&watch, now_ns) < now_ns + LONG_NS);
	pg_atomic_write_u32(&shared_state->workers[WORKER_TICKER].pid, TICKER_PID);
	shared_fixture_refresh();
	expect_change(1, 5);
	assert_true(leader_change_next_look_ns(&watch, now_ns) < now_ns + LONG_NS);
}

/* A node that has lost its state may hear a leader that is past. */
static void
test_term_never_goes_back(void **state)
{
	shared_fixture_publish(1, 7, 0);
	expect_change(1, 7);
	shared_fixture_publish(2, 6, 0);
	expect_change(NOBODY, 7);
	shared_fixture_publish(2, 7, 0);
	expect_change(2, 7);
}

static void
test_what_was_too_brief_is_counted(void **state)
{
	shared_fixture_publish(1, 5, 0);
	expect_change(1, 5);
	assert_int_equal(told.skipped, 0);

	/* Even if all is as it was: the leader did lose its lease. */
	shared_fixture_publish(NOBODY, 5, 0);
	shared_fixture_publish(1, 5, 0);
	expect_change(1, 5);
	assert_int_equal(told.sequence, 3);
	assert_int_equal(told.skipped, 1);

	/* A change that nobody has acted on is skipped, too. */
	shared_fixture_publish(2, 6, 0);
	assert_true(look());
	shared_fixture_publish(1, 7, 0);
	expect_change(1, 7);
	assert_int_equal(told.sequence, 5);
	assert_int_equal(told.skipped, 1);
	assert_int_equal(told.old_leader, 1);
}

/* The server's stop is not told, but what comes after it is. */
static void
test_shutdown(void **state)
{
	shared_fixture_publish(SELF, 5, LEASE_NS);
	expect_change(SELF, 5);
	shared_fixture_publish(NOBODY, 5, 0);
	shared_state->published.raft.role_reason = RAFT_REASON_SHUTDOWN;
	expect_none();
	assert_false(leader_change_is_true(&watch));
	shared_fixture_publish(1, 6, 0);
	expect_change(1, 6);
	assert_int_equal(told.skipped, 1);
}

/* A newer change comes while the listener acts. */
static void
test_newer_change_is_told_next(void **state)
{
	shared_fixture_publish(1, 5, 0);
	assert_true(look());
	assert_true(leader_change_begin(&watch, &told));
	shared_fixture_publish(2, 6, 0);
	assert_true(look());
	leader_change_finish(&watch, true);
	assert_true(leader_change_is_untold(&watch));
	assert_true(leader_change_begin(&watch, &told));
	assert_int_equal(told.leader_id, 2);
	assert_int_equal(told.old_leader, 1);
	assert_int_equal(told.skipped, 0);
}

/* A listener ends in the middle, or before what it did was final. */
static void
test_unfinished_change_is_told_again(void **state)
{
	LeaderChange again;

	shared_fixture_publish(1, 5, 0);
	assert_true(look());
	for (int i = 0; i < 3; i++)
	{
		assert_true(leader_change_is_untold(&watch));
		assert_int_equal(leader_change_begin(&watch, &told), i == 0);
		if (i > 0)
			assert_memory_equal(&told, &again, sizeof(told));
		again = told;
		if (i == 1)
		{
			leader_change_finish(&watch, false);
			assert_false(leader_change_is_untold(&watch));
		}
		leader_change_listen(&watch, &listener);
		assert_false(look());
		assert_true(leader_change_is_true(&watch));
	}
	assert_false(leader_change_begin(&watch, &told));
	leader_change_finish(&watch, true);
	leader_change_listen(&watch, &listener);
	assert_false(leader_change_is_untold(&watch));
}

/*
 * Whatever happens, and whenever the listener looks, acts or dies: no term and
 * no number goes back, every change is told or counted, and the last is told.
 * PG_LEADER_SEED repeats a seed.
 */
static void
test_any_order_of_things(void **state)
{
	const char *given = getenv("PG_LEADER_SEED");
	uint64		seed = given != NULL ? strtoull(given, NULL, 10) : (uint64) getpid();
	uint64		changes = 0;
	uint64		term = 1;
	LeaderChange last = {0};
	bool		is_acting = false;

	print_message("# seed " UINT64_FORMAT "\n", seed);
	srandom((unsigned int) seed);
	for (int i = 0; i < 100000; i++)
	{
		int			leader_id = (int) (random() % (NODE_COUNT + 1)) - 1;

		now_ns += (uint64) random() % CLOCK_NS_PER_S;
		switch (random() % 8)
		{
			case 0:
				term += (uint64) random() % 2;
				shared_fixture_publish(leader_id, term - (uint64) random() % 2,
									   leader_id == SELF ? LEASE_NS : 0);
				break;
			case 1:
				shared_fixture_refresh();
				break;
			case 2:
				if (is_acting)
					leader_change_finish(&watch, random() % 2 == 0);
				is_acting = false;
				break;
			case 3:
				leader_change_listen(&watch, &listener);
				is_acting = false;
				break;
			default:
				(void) look();
				if (is_acting || !leader_change_is_true(&watch) ||
					!leader_change_is_untold(&watch))
					break;
				is_acting = true;
				if (!leader_change_begin(&watch, &told))
				{
					assert_memory_equal(&told, &last, sizeof(told));
					break;
				}
				changes += told.skipped + 1;
				assert_true(told.sequence > last.sequence);
				assert_int_equal(told.sequence, changes);
				assert_true(told.term >= last.term);
				last = told;
		}
	}
	leader_change_finish(&watch, true);
	shared_fixture_publish(2, term + 1, 0);
	expect_change(2, term + 1);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_first_change_names_a_leader),
		TEST(test_same_leader_in_another_term),
		TEST(test_own_lease),
		TEST(test_lease_of_a_later_term),
		TEST(test_dead_ticker),
		TEST(test_term_never_goes_back),
		TEST(test_what_was_too_brief_is_counted),
		TEST(test_shutdown),
		TEST(test_newer_change_is_told_next),
		TEST(test_unfinished_change_is_told_again),
		TEST(test_any_order_of_things),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
