/*-------------------------------------------------------------------------
 *
 * test_postmaster.c
 *		Unit tests of how pg_leaderctl finds out whether a server is running.
 *
 * If this broke, a command would take a server that restarts in place, or is slow
 * to start, for one that has ended.  This process plays the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#define FRONTEND
#include "bin/lib/presence.c"
#include "bin/lib/wait.c"
#include "bin/server/postmaster.c"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/wait.h>

#include <cmocka.h>

#define PAUSE_US	INT64CONST(100000)

static CtlLocal server = {.data_directory = "/usr"};

/* The process that postmaster.pid names, or 0 if there is no such file. */
static pid_t locked_by;

static int	pauses;
static int	programs_run;
static void (*meanwhile) (void);
static pid_t child;

/* The command never frees its strings. */
const char *__asan_default_options(void);
const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

char *
ctl_local_data_file(const CtlLocal *local, const char *name)
{
	return NULL;
}

char *
ctl_file_read(const char *path, size_t *size)
{
	return locked_by != 0 ? psprintf("%d\n", (int) locked_by) : NULL;
}

bool
ctl_container_may_be_server(pid_t process)
{
	return false;
}

bool
ctl_unit_may_be_starting(void)
{
	return false;
}

bool
ctl_container_ends_with_server(const char *node_directory, pid_t postmaster)
{
	return false;
}

char *
ctl_installation_program(const CtlLocal *local, const char *name)
{
	return NULL;
}

char *
ctl_unit_stop(void)
{
	abort();
}

void
ctl_steps_fail(const char *detail, const char *hint)
{
	abort();
}

char *
ctl_hint(FindingAction action)
{
	abort();
}

void
ctl_say(const char *format,...)
{
}

int64
ctl_clock_now_us(void)
{
	return pauses * PAUSE_US;
}

void
ctl_clock_pause(int64 pause_us)
{
	if (++pauses == 3 && meanwhile != NULL)
		meanwhile();
}

static void
run_as_postmaster(void)
{
	assert_int_equal(chdir(server.data_directory), 0);
	locked_by = getpid();
}

static int
see_postmaster(void **state)
{
	pauses = 0;
	meanwhile = NULL;
	run_as_postmaster();
	return ctl_postmaster_pid(&server) == getpid() && pauses == 0 ? 0 : -1;
}

static int
forget_postmaster(void **state)
{
	meanwhile = NULL;
	locked_by = 0;
	(void) ctl_postmaster_pid(&server);
	pauses = 0;
	return 0;
}

static void
test_lock_file_is_replaced(void **state)
{
	locked_by = 0;
	meanwhile = run_as_postmaster;
	assert_int_equal(ctl_postmaster_pid(&server), getpid());
}

static void
test_postmaster_looks_for_its_program(void **state)
{
	assert_int_equal(chdir("/"), 0);
	meanwhile = run_as_postmaster;
	assert_int_equal(ctl_postmaster_pid(&server), getpid());
}

/* Leaves the child as a zombie. */
static void
end_child(void)
{
	siginfo_t	info;

	assert_int_equal(kill(child, SIGKILL), 0);
	assert_int_equal(waitid(P_PID, child, &info, WEXITED | WNOWAIT), 0);
}

static void
see_child(void)
{
	if ((child = fork()) == 0)
	{
		pause();
		_exit(0);
	}
	assert_true(child > 0);
	locked_by = child;
	assert_int_equal(ctl_postmaster_pid(&server), child);
}

static void
test_wait_ends_with_the_process(void **state)
{
	see_child();
	locked_by = 0;
	meanwhile = end_child;
	assert_int_equal(ctl_postmaster_pid(&server), 0);
	assert_int_equal(pauses, 3);
}

/* Plays a "pg_ctl stop" whose first run reports a success too early. */
bool
ctl_program_run(const char *const *arguments, int flags, char **output)
{
	if (++programs_run == 2)
		end_child();
	return true;
}

static void
test_stop_is_judged_by_the_postmaster(void **state)
{
	see_child();
	ctl_postmaster_stop(&server);
	assert_int_equal(programs_run, 2);
	assert_false(ctl_postmaster_is_running(&server));
}

static void
test_wait_has_a_limit_and_is_not_repeated(void **state)
{
	locked_by = 0;
	assert_int_equal(ctl_postmaster_pid(&server), 0);
	assert_int_equal(ctl_postmaster_pid(&server), 0);
	assert_int_equal(ctl_clock_now_us(), REAPPEAR_LIMIT_US);
}

/* A copy of a data directory has the lock file of its original. */
static void
test_copy_is_not_waited_for(void **state)
{
	CtlLocal	copy = {.data_directory = "/"};

	assert_int_equal(ctl_postmaster_pid(&copy), 0);
	assert_int_equal(pauses, 0);
}

static void
test_slow_start_is_waited_for(void **state)
{
	int64		began_us = ctl_clock_now_us() - START_WAIT_S * INT64CONST(1000000);

	meanwhile = run_as_postmaster;
	await_slow_start(&server, began_us);
	assert_true(ctl_postmaster_is_running(&server));
}

static void
test_slow_start_has_a_limit(void **state)
{
	int64		began_us = ctl_clock_now_us() - START_WAIT_S * INT64CONST(1000000);

	await_slow_start(&server, began_us);
	assert_int_equal(ctl_clock_now_us() - began_us, APPEAR_LIMIT_US);
}

static void
test_failed_start_is_not_waited_for(void **state)
{
	CtlLocal	service = {.data_directory = server.data_directory,.unit = "failed.service"};

	await_slow_start(&server, ctl_clock_now_us() - START_WAIT_S * INT64CONST(1000000) + 1);
	await_slow_start(&service, ctl_clock_now_us() - START_WAIT_S * INT64CONST(1000000));
	assert_int_equal(pauses, 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_lock_file_is_replaced, see_postmaster),
		cmocka_unit_test_setup(test_postmaster_looks_for_its_program, see_postmaster),
		cmocka_unit_test_setup(test_wait_ends_with_the_process, see_postmaster),
		cmocka_unit_test_setup(test_stop_is_judged_by_the_postmaster, see_postmaster),
		cmocka_unit_test_setup(test_wait_has_a_limit_and_is_not_repeated, see_postmaster),
		cmocka_unit_test_setup(test_copy_is_not_waited_for, see_postmaster),
		cmocka_unit_test_setup(test_slow_start_is_waited_for, forget_postmaster),
		cmocka_unit_test_setup(test_slow_start_has_a_limit, forget_postmaster),
		cmocka_unit_test_setup(test_failed_start_is_not_waited_for, forget_postmaster),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests_name("postmaster", tests, NULL, NULL);
}
