/*-------------------------------------------------------------------------
 *
 * test_process_tree.c
 *		Unit tests of what is known of a process's descendants.
 *
 * If this broke, a hook that became another user would be taken for ended, and
 * the next one would run beside it; or the log would blame the wrong process.
 *
 * An ordinary user has no process that he may not signal, so this test brings
 * a kill() of its own that refuses one.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "hook/process_tree.h"

#define NAME	"some \002name)"

/*
 *	this test ── child ── grandchild, in a session of its own
 *			 └── zombie
 */
static pid_t child;
static pid_t grandchild;
static pid_t zombie;
static pid_t refused;			/* no signal for this one; 0: for all */

int
kill(pid_t pid, int signal_number)
{
	if (pid == refused)
	{
		errno = EPERM;
		return -1;
	}
	return (int) syscall(SYS_kill, pid, signal_number);
}

static void
run_grandchild(int fd)
{
	pid_t		own = getpid();

	setsid();
	prctl(PR_SET_NAME, NAME);
	if (write(fd, &own, sizeof(own)) != sizeof(own))
		_exit(1);
	for (;;)
		pause();
}

/* A child's, without waiting for it as its parent should: a zombie is left. */
static int
await_end(pid_t pid)
{
	siginfo_t	info;

	return waitid(P_PID, pid, &info, WEXITED | WNOWAIT);
}

static int
set_up(void **state)
{
	int			fds[2];

	refused = 0;
	if (pipe(fds) < 0)
		return -1;
	child = fork();
	if (child == 0)
	{
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (fork() == 0)
			run_grandchild(fds[1]);
		for (;;)
			pause();
	}
	zombie = fork();
	if (zombie == 0)
		_exit(0);
	if (read(fds[0], &grandchild, sizeof(grandchild)) != sizeof(grandchild))
		return -1;
	close(fds[0]);
	close(fds[1]);
	return await_end(zombie);
}

static int
tear_down(void **state)
{
	refused = 0;
	kill(grandchild, SIGKILL);
	kill(child, SIGKILL);
	while (waitpid(-1, NULL, 0) > 0)
		;
	return 0;
}

static void
test_signal_reaches_all(void **state)
{
	int			status;

	/* Orphans become this process's. */
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	assert_true(process_tree_signal(getpid(), SIGTERM));
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(WTERMSIG(status), SIGTERM);
	assert_int_equal(waitpid(grandchild, &status, 0), grandchild);
	assert_int_equal(WTERMSIG(status), SIGTERM);
}

static void
test_survivors(void **state)
{
	ProcessSurvivor survivor;

	assert_true(process_tree_survivor(getpid(), &survivor));
	assert_int_equal(survivor.hold, PROCESS_FREE);

	/* The one that is to blame, whichever is listed first. */
	refused = child;
	assert_true(process_tree_survivor(getpid(), &survivor));
	assert_int_equal(survivor.pid, child);
	assert_int_equal(survivor.hold, PROCESS_NOT_OURS);
	refused = grandchild;
	assert_true(process_tree_survivor(getpid(), &survivor));
	assert_int_equal(survivor.pid, grandchild);
	assert_int_equal(survivor.hold, PROCESS_NOT_OURS);
	assert_string_equal(survivor.name, "some ?name)");

	/* Its children only. */
	assert_true(process_tree_survivor(child, &survivor));
	assert_int_equal(survivor.pid, grandchild);
	assert_false(process_tree_survivor(grandchild, &survivor));
}

/*
 * A parent that waits for its vfork()ed child looks as if it waited for a
 * device.
 */
static void
test_wait_for_device(void **state)
{
	pid_t		waiting = fork();
	ProcessSurvivor survivor;

	if (waiting == 0)
	{
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (vfork() == 0)
		{
			pause();
			_exit(0);
		}
		_exit(0);
	}
	do
		assert_true(process_tree_survivor(getpid(), &survivor));
	while (survivor.hold == PROCESS_FREE);
	assert_int_equal(survivor.pid, waiting);
	assert_int_equal(survivor.hold, PROCESS_WAITS_FOR_DEVICE);

	/* What may not even be signalled is worse. */
	refused = child;
	assert_true(process_tree_survivor(getpid(), &survivor));
	assert_int_equal(survivor.pid, child);
	refused = 0;
	assert_true(process_tree_signal(waiting, SIGKILL));
}

static void
test_dead_are_no_survivors(void **state)
{
	ProcessSurvivor survivor;

	kill(grandchild, SIGKILL);
	kill(child, SIGKILL);
	assert_int_equal(await_end(child), 0);
	while (process_tree_survivor(getpid(), &survivor))
		assert_int_equal(survivor.pid, grandchild);
	assert_int_equal(survivor.pid, 0);
}

static void
test_find_by_name_and_directory(void **state)
{
	char		directory[MAXPGPATH];

	assert_non_null(getcwd(directory, sizeof(directory)));
	assert_int_equal(process_tree_find("some ?name)", directory), grandchild);
	assert_int_equal(process_tree_find("some ?name)", "/"), 0);
	assert_int_equal(process_tree_find("some name", directory), 0);
	assert_int_equal(process_tree_find("some ?name)", "/nonexistent"), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_signal_reaches_all, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_survivors, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_wait_for_device, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_dead_are_no_survivors, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_find_by_name_and_directory, set_up, tear_down),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
