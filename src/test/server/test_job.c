/*-------------------------------------------------------------------------
 *
 * test_job.c
 *		Unit test of how a worker's child is stopped.
 *
 * If this broke, a child that has been suspended would never exit, and so would never have a successor.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "process/job.h"

static void
exit_at_once(int signal_number)
{
	_exit(0);
}

static void
test_a_suspended_child_exits(void **state)
{
	Job			job = {.is_running = true,.socket = dup(STDERR_FILENO),.child = fork()};
	pid_t		child = job.child;
	int			status;

	if (child == 0)
	{
		(void) prctl(PR_SET_PDEATHSIG, SIGKILL);
		(void) signal(SIGTERM, exit_at_once);
		(void) raise(SIGSTOP);
		_exit(1);
	}
	assert_int_equal(waitpid(child, &status, WUNTRACED), child);
	assert_true(WIFSTOPPED(status));
	job_stop(&job);

	/* If the child stays suspended, the alarm ends both processes. */
	alarm(180);
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_suspended_child_exits)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
