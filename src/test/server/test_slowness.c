/*-------------------------------------------------------------------------
 *
 * test_slowness.c
 *		What a primary reports as slow.
 *
 * If this broke, a slow volume or link would go unreported, or a single delay would raise an alarm.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>

#include <cmocka.h>

#include "failover/health/slowness.h"
#include "port/clock.h"

#define LIMIT_S		10
#define LIMIT_NS	(LIMIT_S * CLOCK_NS_PER_S)

static SlowVolumes volumes;
static Slowness slowness;
static SlownessSample sample;

static int
set_up(void **state)
{
	memset(&volumes, 0, sizeof(volumes));
	memset(&slowness, 0, sizeof(slowness));
	memset(&sample, 0, sizeof(sample));
	sample.now_ns = CLOCK_NS_PER_S;
	return 0;
}

/* Notes so many writes in a directory, and returns what is reported of it then. */
static uint32
write_in(const char *path, uint64 device, int count, uint64 took_ms)
{
	while (count-- > 0)
		slowness_observe_write(&volumes, path, device, took_ms * CLOCK_NS_PER_MS, sample.now_ns);
	return slowness_write_ms(&volumes, path, sample.now_ns);
}

static int
count_notable(void)
{
	int			count = 0;

	for (int i = 0; i < SLOW_DIRECTORIES_MAX; i++)
		count += slowness_is_notable(&volumes, i, sample.now_ns);
	return count;
}

static void
test_volume_has_to_be_slow_steadily(void **state)
{
	assert_int_equal(write_in("a", 1, 100, SLOWNESS_MS - 1), 0);
	assert_int_equal(write_in("a", 1, 2, 700), 0);
	assert_int_equal(write_in("a", 1, 1, 700), 700);
	assert_int_equal(write_in("a", 1, 1, 1), 0);
	assert_int_equal(write_in("a", 1, 1, 4999), 0);
	assert_int_equal(write_in("b", 2, 1, 5000), 5000);
}

static void
test_each_slow_volume_is_reported_once(void **state)
{
	assert_int_equal(write_in("a", 1, 3, 99), 99);
	assert_int_equal(count_notable(), 0);
	(void) write_in("a", 1, 2, 100);
	(void) write_in("b", 1, 3, 100);
	assert_int_equal(count_notable(), 1);
	(void) write_in("c", 2, 3, 100);
	(void) write_in("d", 3, 3, 1);
	assert_int_equal(count_notable(), 2);

	/* A tablespace that was dropped gets no further write. */
	sample.now_ns += 30 * CLOCK_NS_PER_S;
	assert_int_equal(count_notable(), 0);
}

/* Sends heartbeats for ten seconds, of which so many in ten are answered. */
static bool
judge_link(SlowLink *link, uint64 round_trip_ms, int answered)
{
	bool		is_slow = false;

	for (int i = 0; i < 10; i++)
	{
		link->sent += 10;
		link->answered += answered;
		is_slow = slowness_judge_link(link, round_trip_ms * CLOCK_NS_PER_MS, false, CLOCK_NS_PER_S);
	}
	return is_slow;
}

static void
test_link_is_compared_with_its_usual_time(void **state)
{
	SlowLink	link = {0};

	assert_false(judge_link(&link, 80, 10));
	assert_false(judge_link(&link, 80 + SLOWNESS_MS - 1, 9));
	assert_true(judge_link(&link, 80 + SLOWNESS_MS, 10));
	assert_true(judge_link(&link, 80, 5));

	/* A standby that was down has lost no datagram. */
	assert_false(slowness_judge_link(&link, 0, true, CLOCK_NS_PER_S));
	assert_false(slowness_judge_link(&link, 80 * CLOCK_NS_PER_MS, false, CLOCK_NS_PER_S));
}

/* So many sessions wait all the time, and so many commits end in each second. */
static SlowCause
commit(int seconds, int waiting, int rate)
{
	SlowCause	cause = SLOW_NOTHING;

	sample.committing = waiting;
	for (int i = 0; i < seconds; i++)
	{
		sample.now_ns += CLOCK_NS_PER_S;
		sample.commits += rate;
		cause = slowness_observe(&slowness, &sample, LIMIT_NS);
	}
	return cause;
}

static void
test_slow_commits_take_both_clients_and_host(void **state)
{
	sample.is_slow[SLOW_WAL_DISK] = true;
	assert_int_equal(commit(100, 0, 0), SLOW_NOTHING);
	assert_int_equal(commit(100, 4, 200), SLOW_NOTHING);
	assert_in_range(slowness_commit_ms(&slowness), 19, 20);

	sample.is_slow[SLOW_WAL_DISK] = false;
	assert_int_equal(commit(100, 4, 4), SLOW_NOTHING);
	assert_in_range(slowness_commit_ms(&slowness), 999, 1000);

	sample.is_slow[SLOW_LINKS] = true;
	assert_int_equal(commit(LIMIT_S / 2 - 1, 4, 4), SLOW_NOTHING);
	assert_int_equal(commit(1, 4, 4), SLOW_LINKS);
	sample.is_slow[SLOW_WAL_DISK] = true;
	assert_int_equal(commit(1000, 4, 4), SLOW_WAL_DISK);

	/* It ends with the clients' commits, however long it has lasted. */
	assert_int_equal(commit(2 * LIMIT_S, 0, 0), SLOW_NOTHING);
	sample.is_slow[SLOW_STARTS] = true;
	assert_int_equal(commit(LIMIT_S / 2, 0, 0), SLOW_STARTS);
}

static void
test_good_moments_of_a_lossy_link_hide_nothing(void **state)
{
	for (int i = 0; i < 4; i++)
	{
		sample.is_slow[SLOW_LINKS] = false;
		(void) commit(1, 4, 0);
		sample.is_slow[SLOW_LINKS] = true;
		(void) commit(4, 4, 0);
		(void) commit(3, 4, 400);
	}
	assert_int_equal(commit(1, 4, 400), SLOW_LINKS);
	assert_true(slowness_commit_ms(&slowness) < SLOWNESS_MS / 2);
	assert_int_equal(commit(LIMIT_S, 4, 400), SLOW_NOTHING);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_volume_has_to_be_slow_steadily, set_up),
		cmocka_unit_test_setup(test_each_slow_volume_is_reported_once, set_up),
		cmocka_unit_test_setup(test_link_is_compared_with_its_usual_time, set_up),
		cmocka_unit_test_setup(test_slow_commits_take_both_clients_and_host, set_up),
		cmocka_unit_test_setup(test_good_moments_of_a_lossy_link_hide_nothing, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
