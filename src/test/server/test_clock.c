/*-------------------------------------------------------------------------
 *
 * test_clock.c
 *		Tests of the clock on a machine that is suspended, whose time NTP
 *		corrects, and that interrupts its processes, at any of their steps.
 *
 * clock_gettime() is replaced: each reading takes time, and may meet any of
 * these.  Random; a failure prints the seed, which PG_LEADER_SEED repeats.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "port/clock.h"
#include "common/pg_prng.h"

#define READINGS		1000000

/* NTP makes clocks run by up to a tenth faster or slower. */
#define SLEW_MAX_PPM	100000

/* One step in so many meets something. */
#define RARITY			50

/* The machine; times in nanoseconds. */
static struct
{
	int64		awake;			/* since its start, by the hardware */
	int64		slept;
	int64		corrected;		/* by NTP, so far */
	int64		slew_ppm;		/* that it corrects at present */
	int64		boot_offset;	/* of the time namespace */
	bool		is_calm;		/* no interruption, no suspension */
}			machine;

static pg_prng_state prng;

static int64
draw(int64 least, int64 greatest)
{
	return least + (int64) (pg_prng_uint64(&prng) % (uint64) (greatest - least + 1));
}

static void
run(int64 duration)
{
	machine.awake += duration;
	machine.corrected += duration * machine.slew_ppm / 1000000;
}

int
clock_gettime(clockid_t id, struct timespec *now)
{
	int64		now_ns;

	run(draw(20, 60));
	if (!machine.is_calm && draw(1, RARITY) == 1)
	{
		run(draw(1, 200 * (int64) CLOCK_NS_PER_MS));
		if (draw(1, 4) == 1)
			machine.slept += draw(1, 100000) * (int64) CLOCK_NS_PER_S;
		if (draw(1, 4) == 1)
			machine.slew_ppm = draw(-SLEW_MAX_PPM, SLEW_MAX_PPM);
		run(draw(1, 200 * (int64) CLOCK_NS_PER_MS));
	}

	now_ns = machine.awake;
	if (id != CLOCK_MONOTONIC_RAW)
		now_ns += machine.corrected;
	if (id == CLOCK_BOOTTIME)
		now_ns += machine.slept + machine.boot_offset;
	now->tv_sec = now_ns / (int64) CLOCK_NS_PER_S;
	now->tv_nsec = now_ns % (int64) CLOCK_NS_PER_S;
	return 0;
}

/* What the clock is to show. */
static int64
truth(void)
{
	return machine.awake + machine.slept + machine.boot_offset;
}

/* In a process of its own, as what is found is kept. */
static void
test_begins_in_a_time_namespace(void **state)
{
	pid_t		pid = fork();
	int			status;

	if (pid == 0)
	{
		uint64		first_ns;
		uint64		second_ns;

		/* 1000 s after its start, 1 s ahead, it seems to start now. */
		memset(&machine, 0, sizeof(machine));
		machine.is_calm = true;
		machine.awake = 1000 * (int64) CLOCK_NS_PER_S;
		machine.corrected = (int64) CLOCK_NS_PER_S;
		machine.boot_offset = -machine.awake - machine.corrected;
		clock_begin();
		first_ns = clock_now_ns();
		run(2 * (int64) CLOCK_NS_PER_S);
		second_ns = clock_now_ns();
		_exit(first_ns < CLOCK_NS_PER_S &&
			  second_ns - first_ns >= 2 * CLOCK_NS_PER_S &&
			  second_ns - first_ns < 3 * CLOCK_NS_PER_S ? 0 : 1);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
}

static void
test_reading_is_of_a_moment_in_the_call(void **state)
{
	const char *given = getenv("PG_LEADER_SEED");
	uint64		seed = given != NULL ? strtoull(given, NULL, 10) : (uint64) getpid();
	uint64		last_ns = 0;

	pg_prng_seed(&prng, seed);
	machine.awake = draw(0, 1000000) * (int64) CLOCK_NS_PER_S;
	for (int i = 0; i < READINGS; i++)
	{
		int64		begin_ns = truth();
		uint64		now_ns = clock_now_ns();

		if ((int64) now_ns < begin_ns - (int64) CLOCK_ERROR_NS ||
			(int64) now_ns > truth() || now_ns < last_ns)
			fail_msg("PG_LEADER_SEED=" UINT64_FORMAT ", reading %d: " UINT64_FORMAT " after " UINT64_FORMAT
					 ", in a call from " INT64_FORMAT " to " INT64_FORMAT,
					 seed, i, now_ns, last_ns, begin_ns, truth());
		last_ns = now_ns;
	}
}

/* Once it knows, three readings are all that it takes. */
static void
test_calm_machine_is_asked_once(void **state)
{
	int64		begin_ns;

	machine.is_calm = true;
	(void) clock_now_ns();
	begin_ns = truth();
	(void) clock_now_ns();
	assert_true(truth() - begin_ns <= 3 * 60);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_begins_in_a_time_namespace),
		cmocka_unit_test(test_reading_is_of_a_moment_in_the_call),
		cmocka_unit_test(test_calm_machine_is_asked_once)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests_name("clock", tests, NULL, NULL);
}
