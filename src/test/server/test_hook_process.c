/*-------------------------------------------------------------------------
 *
 * test_hook_process.c
 *		Unit tests of the supervisor, which sees to it that nothing of a command
 *		outlives its run.
 *
 * If this broke, what a former leader's command has started would go on beside
 * the next one's.
 *
 * The test is the hook runner; supervisor, shell and all that the command starts
 * are real processes, in a data directory of the test's own.  A command writes
 * down the ids of what it leaves behind.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "port/clock.h"
#include "guc_values.h"
#include "error_fixture.h"
#include "hook/hook_process.h"
#include "libpq/pqsignal.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/pg_shmem.h"
#include "storage/proc.h"
#include "utils/ps_status.h"

/* So long everything that is started lives, if nobody ends it. */
#define AT_WORK		"sleep 300"

/* A process that minds no SIGTERM, and is nobody's child any more. */
#define LEAVE_DEAF_ONE_BEHIND \
	"(setsid sh -c 'trap \"\" TERM; echo $$ >deaf; exec " AT_WORK "' &)\n" \
	"until [ -s deaf ]; do sleep 0.01; done\n" \
	"pid=$(cat deaf); rm deaf; echo $pid\n"

/* Whoever waits for longer waits in vain. */
#define PATIENCE_NS		(60 * CLOCK_NS_PER_S)

static char directory[] = "/tmp/pg_leader_hook_XXXXXX";
static char path[] = "PATH=/usr/bin:/bin";
static char *environment[] = {path, NULL};
static int	output_fd;

/* What the hook runner and its child need of the server. */
char	   *DataDir = directory;
int			MyProcPid;
struct Latch *MyLatch;
PGPROC	   *MyProc;
emit_log_hook_type emit_log_hook;

/* Its name in the library, and what it returns, depend on the version. */
extern void *set_handler(int signal_number, void (*handler) (int)) asm(CppAsString2(pqsignal));

void *
set_handler(int signal_number, void (*handler) (int))
{
	(void) signal(signal_number, handler);
	return NULL;
}

void
SetLatch(Latch *latch)
{
}

void
on_exit_reset(void)
{
}

void
pgstat_reset_wait_event_storage(void)
{
}

void
PGSharedMemoryDetach(void)
{
}

void
init_ps_display(const char *fixed_part)
{
}

static int
make_directory(void **state)
{
	hook_process_prepare();
	return mkdtemp(directory) != NULL && chdir(directory) == 0 ? 0 : -1;
}

/* Whatever has failed, nothing of the test's own is left. */
static int
remove_directory(void **state)
{
	while (waitpid(-1, NULL, WNOHANG) >= 0)
	{
		(void) process_tree_signal(getpid(), SIGKILL);
		(void) poll(NULL, 0, 1);
	}
	(void) unlink("deaf");
	return chdir("/") == 0 ? rmdir(directory) : -1;
}

static void
start(const char *command)
{
	assert_true(hook_process_start(command, environment, &output_fd));
}

/* The next line that the command says: a number. */
static pid_t
read_number(void)
{
	char		line[32];
	size_t		length = 0;
	struct pollfd readable = {.fd = output_fd,.events = POLLIN};

	do
	{
		assert_true(length < sizeof(line));
		assert_int_equal(poll(&readable, 1, (int) (PATIENCE_NS / CLOCK_NS_PER_MS)), 1);
		assert_int_equal(read(output_fd, &line[length], 1), 1);
	} while (line[length++] != '\n');
	return (pid_t) strtol(line, NULL, 10);
}

static bool
lives(pid_t pid)
{
	return kill(pid, 0) == 0;
}

/* Wait until nothing of it is left; returns its status. */
static int
await_end(void)
{
	uint64		deadline_ns = clock_now_ns() + PATIENCE_NS;
	int			status;

	while (hook_process_look(&status) != HOOK_OVER)
	{
		assert_true(clock_now_ns() < deadline_ns);
		(void) poll(NULL, 0, 1);
	}
	close(output_fd);
	return status;
}

static void
test_status_and_output(void **state)
{
	start("echo 42; exit 3");
	assert_int_equal(read_number(), 42);
	assert_int_equal(await_end(), 3);
}

/* There is no file left for its standard input: it does not start, and that is said. */
static void
test_no_file_left(void **state)
{
	struct rlimit usual;
	struct rlimit full;
	int			next_fd = dup(STDIN_FILENO);
	bool		is_started;
	int			start_errno;

	/* Room for a pipe and a socket pair. */
	close(next_fd);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &usual), 0);
	full = usual;
	full.rlim_cur = (rlim_t) next_fd + 4;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &full), 0);
	is_started = hook_process_start("exit 0", environment, &output_fd);
	start_errno = errno;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &usual), 0);
	assert_false(is_started);
	assert_int_equal(start_errno, EMFILE);
	assert_int_equal(dup(STDIN_FILENO), next_fd);
	close(next_fd);
}

/* The command is over when all that it has started is. */
static void
test_what_is_left_behind(void **state)
{
	pid_t		deaf;

	start(LEAVE_DEAF_ONE_BEHIND "exit 0");
	deaf = read_number();
	assert_int_equal(await_end(), 0);
	assert_false(lives(deaf));
}

static void
test_end_now(void **state)
{
	pid_t		deaf;

	start(LEAVE_DEAF_ONE_BEHIND "trap '' TERM; " AT_WORK);
	deaf = read_number();
	hook_process_end(HOOK_END_NOW);
	assert_int_equal(await_end(), 128 + SIGKILL);
	assert_false(lives(deaf));
}

/* The next hook runner finds what the last one has left behind, and ends it. */
static void
test_former_command(void **state)
{
	ProcessSurvivor survivor;
	pid_t		deaf;

	assert_false(hook_process_former(&survivor));
	start(LEAVE_DEAF_ONE_BEHIND AT_WORK);
	deaf = read_number();
	assert_true(hook_process_former(&survivor));
	assert_int_equal(await_end(), 128 + SIGKILL);
	assert_false(lives(deaf));
	assert_false(hook_process_former(&survivor));
}

/* However the hook runner ends, its command does. */
static void
test_end_of_the_hook_runner(void **state)
{
	uint64		deadline_ns = clock_now_ns() + PATIENCE_NS;
	int			pipe_fds[2];
	pid_t		runner;
	pid_t		deaf;

	assert_int_equal(pipe(pipe_fds), 0);
	runner = fork();
	if (runner == 0)
	{
		start(LEAVE_DEAF_ONE_BEHIND AT_WORK);
		deaf = read_number();
		if (write(pipe_fds[1], &deaf, sizeof(deaf)) != sizeof(deaf))
			_exit(1);
		(void) kill(getpid(), SIGKILL);
	}
	assert_int_equal(read(pipe_fds[0], &deaf, sizeof(deaf)), sizeof(deaf));
	close(pipe_fds[0]);
	close(pipe_fds[1]);

	/* This process adopts whom it leaves. */
	while (waitpid(-1, NULL, WNOHANG) >= 0)
	{
		assert_true(clock_now_ns() < deadline_ns);
		(void) poll(NULL, 0, 1);
	}
	assert_false(lives(deaf));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_status_and_output),
		cmocka_unit_test(test_no_file_left),
		cmocka_unit_test(test_what_is_left_behind),
		cmocka_unit_test(test_end_now),
		cmocka_unit_test(test_former_command),
		cmocka_unit_test(test_end_of_the_hook_runner),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, make_directory, remove_directory);
}
