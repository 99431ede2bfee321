/*-------------------------------------------------------------------------
 *
 * test_hook_runner.c
 *		Unit tests of when the hook runner runs its command, and what it tells.
 *
 * If this broke, two commands of a node would fight over an address, or one
 * would take it after the leadership is over.
 *
 * The test plays the ticker and the command.  It runs the worker's own main
 * function, and has a say whenever that waits: a test is a list of steps.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "hook/hook_output.h"
#include "hook/hook_process.h"
#include "process/worker.h"
#include "report/diagnosis.h"
#include "shared_fixture.h"
#include "storage/pmsignal.h"
#include "utils/memutils.h"
#include "worker_fixture.h"

#define NOBODY		RAFT_NO_NODE
#define LEASE_NS	(1 * CLOCK_NS_PER_S)

/* The command, as it was started last. */
typedef struct Command
{
	bool		is_running;
	int			status;			/* with which it has ended */
	int			starts;			/* that no step has looked at yet */
	char		told[256];		/* "leader 1 term 5 old -1 skipped 0 attempt
								 * 1" */
} Command;

static Command command;
static bool is_former_alive;	/* that of a former hook runner */
static pg_on_exit_callback at_exit;

static char configured[] = "command";
static char empty[] = "";

/* What hook_runner.c and hook_command.c need of the server. */
volatile sig_atomic_t postmaster_possibly_dead = false;
MemoryContext CurrentMemoryContext;
MemoryContext TopMemoryContext;
char	   *DataDir = configured;
char	   *Unix_socket_directories = empty;
char		my_exec_path[MAXPGPATH];

int
WaitLatchOrSocket(Latch *latch, int wakeEvents, pgsocket sock, long timeout,
				  uint32 wait_event_info)
{
	worker_fixture_wait();
	return 0;
}

bool
PostmasterIsAliveInternal(void)
{
	return true;
}

void
before_shmem_exit(pg_on_exit_callback function, Datum arg)
{
	at_exit = function;
}

void
proc_exit(int code)
{
	at_exit(0, (Datum) 0);
	worker_fixture_exit(code);
}

void
LWLockReleaseAll(void)
{
	assert_int_equal(locks_held, 0);
}

void
ConditionVariablePrepareToSleep(ConditionVariable *cv)
{
	assert_ptr_equal(cv, &shared_state->changed);
}

/* It returns nothing, or whether it was woken: that depends on the version. */
extern bool cancel_sleep(void) asm("ConditionVariableCancelSleep");

bool
cancel_sleep(void)
{
	return false;
}

char *
MemoryContextStrdup(MemoryContext context, const char *string)
{
	return pstrdup(string);
}

/* ----- what it calls of pg_leader ----- */

void
worker_begin(WorkerKind kind)
{
}

bool
worker_may_log(LogLimit *limit, uint64 at_ns, uint64 *suppressed)
{
	return false;
}

long
worker_timeout_ms(uint64 from_ns, uint64 deadline_ns)
{
	return -1;
}

const char *
diagnosis_duration(uint64 since_ns, uint64 until_ns)
{
	return "a while";
}

void
hook_output_begin(HookOutput *output, uint64 sequence, bool is_repetition)
{
}

void
hook_output_release(HookOutput *output)
{
}

HookOutputResult
hook_output_read(HookOutput *output, int fd)
{
	return HOOK_OUTPUT_END;
}

void
hook_output_finish(HookOutput *output)
{
}

void
hook_process_prepare(void)
{
}

static const char *
value_of(char *const *environment, const char *name)
{
	size_t		length = strlen(name);

	for (; *environment != NULL; environment++)
	{
		if (strncmp(*environment, name, length) == 0 && (*environment)[length] == '=')
			return *environment + length + 1;
	}
	fail_msg("the command does not learn %s", name);
	return NULL;
}

/* One at a time. */
bool
hook_process_start(const char *line, char *const *environment, int *output_fd)
{
	assert_false(command.is_running);
	assert_false(is_former_alive);
	command.is_running = true;
	command.starts++;
	snprintf(command.told, sizeof(command.told),
			 "leader %s term %s old %s skipped %s attempt %s",
			 value_of(environment, "PG_LEADER_LEADER_ID"),
			 value_of(environment, "PG_LEADER_TERM"),
			 value_of(environment, "PG_LEADER_OLD_LEADER_ID"),
			 value_of(environment, "PG_LEADER_SKIPPED"),
			 value_of(environment, "PG_LEADER_ATTEMPT"));
	*output_fd = -1;
	return true;
}

HookPhase
hook_process_look(int *status)
{
	*status = command.status;
	return command.is_running ? HOOK_AT_WORK : HOOK_OVER;
}

void
hook_process_end(HookEnd how)
{
	command.is_running = false;
}

bool
hook_process_survivor(ProcessSurvivor *survivor)
{
	return false;
}

bool
hook_process_former(ProcessSurvivor *survivor)
{
	return is_former_alive;
}

/* ----- the tests ----- */

static int
set_up(void **state)
{
	shared_fixture_begin();
	config_on_leader_change = configured;
	config_cluster_name = empty;
	config_hook_retry_interval_ms = 0;
	memset(&command, 0, sizeof(command));
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

/* A hook runner's life. */
static void
run(const Step *steps)
{
	worker_fixture_run(pg_leader_hook_runner_main, steps);
}

static void
expect_start(const char *told)
{
	assert_int_equal(command.starts, 1);
	assert_string_equal(command.told, told);
	command.starts = 0;
}

static void
expect_no_start(void)
{
	assert_int_equal(command.starts, 0);
}

static void
finish_command(void)
{
	command.is_running = false;
}

static void
find_leader(void)
{
	shared_fixture_publish(1, 5, 0);
}

/* ----- what a former hook runner has left behind ends first ----- */

static void
find_leader_too_early(void)
{
	is_former_alive = true;
	find_leader();
}

static void
end_former(void)
{
	expect_no_start();
	is_former_alive = false;
	now_ns += CLOCK_NS_PER_S;
	shared_fixture_refresh();
}

static void
expect_first_leader(void)
{
	expect_start("leader 1 term 5 old -1 skipped 0 attempt 1");
}

/* First: this process finds out once that none is left. */
static void
test_former_command(void **state)
{
	static const Step steps[] = {find_leader_too_early, end_former, expect_first_leader, NULL};

	run(steps);
}

/* ----- one at a time, and the newest news ----- */

static void
change_leader_twice(void)
{
	expect_first_leader();
	shared_fixture_publish(2, 6, 0);
}

static void
change_leader_again(void)
{
	expect_no_start();
	shared_fixture_publish(1, 7, 0);
}

static void
let_command_end(void)
{
	expect_no_start();
	finish_command();
}

static void
expect_newest_leader(void)
{
	expect_start("leader 1 term 7 old 1 skipped 1 attempt 1");
	assert_int_equal(pg_atomic_read_u64(&shared_state->hook.skipped), 1);
}

static void
test_newest_news(void **state)
{
	static const Step steps[] = {
		find_leader, change_leader_twice, change_leader_again, let_command_end,
		expect_newest_leader, finish_command, expect_no_start, NULL
	};

	run(steps);
}

/* ----- what is doubtful when its turn comes is not told ----- */

static void
lead(void)
{
	expect_first_leader();
	shared_fixture_publish(SELF, 6, LEASE_NS);
}

/* The ticker hangs, and the lease runs out. */
static void
lose_lease(void)
{
	expect_no_start();
	now_ns += LEASE_NS;
	finish_command();
}

static void
believe_it(void)
{
	expect_no_start();
	now_ns += LEASE_NS;
}

static void
expect_no_leader(void)
{
	expect_start("leader -1 term 6 old 1 skipped 1 attempt 1");
}

static void
test_doubtful_news(void **state)
{
	static const Step steps[] = {find_leader, lead, lose_lease, believe_it, expect_no_leader, NULL};

	run(steps);
}

/* ----- what is not finished when the hook runner ends, the next one begins ----- */

static void
fail_command(void)
{
	expect_first_leader();
	command.status = 1;
	finish_command();
}

static void
test_next_hook_runner(void **state)
{
	static const Step begins[] = {find_leader, expect_first_leader, NULL};
	static const Step fails[] = {fail_command, expect_no_start, NULL};
	static const Step succeeds[] = {expect_first_leader, finish_command, expect_no_start, NULL};
	static const Step has_nothing_to_do[] = {expect_no_start, NULL};

	run(begins);
	assert_false(command.is_running);

	/* To be repeated later, which this one does not live to see. */
	config_hook_retry_interval_ms = 60000;
	run(fails);
	command.status = 0;
	run(succeeds);
	run(has_nothing_to_do);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_former_command),
		TEST(test_newest_news),
		TEST(test_doubtful_news),
		TEST(test_next_hook_runner),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
