/*-------------------------------------------------------------------------
 *
 * test_switchover.c
 *		Unit tests of a primary that gives up leadership on purpose.
 *
 * If this broke, it would go before its successor has all commits, or take no
 * writes any more though nobody takes over.
 *
 * The test is the failover worker of node SELF; whatever others do happens while
 * it sleeps, in meanwhile().
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "error_fixture.h"
#include "failover/origin.h"
#include "failover/shutdown.h"
#include "failover/worker/archive.h"
#include "failover/worker/switchover.h"
#include "postmaster/bgwriter.h"
#include "postmaster/interrupt.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"
#include "shared_fixture.h"
#include "storage/fd.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/pidfile.h"

#define TERM			7
#define SUCCESSOR		1
#define END				UINT64CONST(0x3000100)	/* of what was written */

/* The processes of this server, by their place in its memory. */
enum
{
	REQUESTER,					/* has asked for it */
	CLIENT,
	SLOW_CLIENT,				/* only where a test says so */
	WALSENDER,					/* serves the successor */
	CHECKPOINTER,				/* connected to no database */
	PROCESS_COUNT
};

#define PID(process)	(100 + (process))

static PGPROC processes[PROCESS_COUNT];
static PROC_HDR proc_header = {.allProcs = processes,.allProcCount = PROCESS_COUNT};
static WalSndCtlData *wal_sender_memory;

static void (*meanwhile) (void);
static int	sleeps;
static bool client_is_stuck;
static bool has_stood_still;	/* nobody could write */
static int	checkpoints;
static int	workers_let_go;
static sigjmp_buf exit_point;

/* What switchover.c and walsenders.c need of the server. */
struct Latch *MyLatch;
volatile sig_atomic_t ShutdownRequestPending = false;
PROC_HDR   *ProcGlobal = &proc_header;
WalSndCtlData *WalSndCtl;
int			max_wal_senders = 1;

int
s_lock(volatile slock_t *lock, const char *file, int line, const char *func)
{
	fail_msg("%s:%d: the lock is taken", file, line);
	return 0;
}

bool
RecoveryInProgress(void)
{
	return false;
}

XLogRecPtr
GetFlushRecPtr(TimeLineID *insertTLI)
{
	fail_msg("a switchover counts no commits");
	return InvalidXLogRecPtr;
}

PGPROC *
BackendPidGetProc(int pid)
{
	return &processes[pid - PID(0)];
}

/* PostgreSQL says where the next record would begin, and has written up to "end". */
static XLogRecPtr next_record;
static XLogRecPtr end;
int			wal_segment_size = DEFAULT_XLOG_SEG_SIZE;

XLogRecPtr
GetXLogInsertRecPtr(void)
{
	return next_record;
}

void
XLogFlush(XLogRecPtr RecPtr)
{
	assert_true(RecPtr <= end);
}

void
origin_note_shutdown(void)
{
}

void
archive_report(void)
{
}

void
RequestCheckpoint(int flags)
{
	assert_true((flags & CHECKPOINT_WAIT) != 0);
	checkpoints++;
}

int
WaitLatch(Latch *latch, int wakeEvents, long timeout, uint32 wait_event_info)
{
	assert_true(sleeps++ < 100000);
	now_ns += (uint64) timeout * CLOCK_NS_PER_MS;
	if (meanwhile != NULL)
		meanwhile();
	return 0;
}

void
ResetLatch(Latch *latch)
{
}

/* The last line of postmaster.pid; NULL: somebody has removed the file. */
static const char *postmaster_status;

FILE *
AllocateFile(const char *name, const char *mode)
{
	static char text[128];

	assert_string_equal(name, "postmaster.pid");
	if (postmaster_status == NULL)
		return NULL;
	snprintf(text, sizeof(text), "99\n/data\n1700000000\n5432\n/tmp\n\n  1  2\n%s\n", postmaster_status);
	return fmemopen(text, strlen(text), mode);
}

int
FreeFile(FILE *file)
{
	return fclose(file);
}

/* For the whole program, as no such process is ours. */
int
kill(pid_t pid, int signal_number)
{
	assert_int_equal(signal_number, SIGTERM);
	if (pid == TICKER_PID)
		workers_let_go++;
	else
	{
		assert_true(pid == PID(CLIENT) || pid == PID(SLOW_CLIENT));
		assert_int_equal(shared_state->lifecycle.state, SERVER_SWITCHOVER);
		if (pid == PID(CLIENT) && !client_is_stuck)
			processes[CLIENT].pid = 0;
	}
	return 0;
}

void
_exit(int status)
{
	assert_int_equal(status, 2);
	siglongjmp(exit_point, 1);
}

/* A primary that takes writes, and has been asked to hand over. */
static int
set_up(void **state)
{
	shared_fixture_begin();
	shared_fixture_publish(SELF, TERM, CLOCK_NS_PER_S);
	config_failover = true;
	shared_fixture_enter(SERVER_PRIMARY);
	shared_state->lifecycle.wants_switchover = true;
	shared_state->lifecycle.successor = SUCCESSOR;
	shared_state->lifecycle.requester = PID(REQUESTER);
	pg_atomic_write_u32(&shared_state->failover.followers[SUCCESSOR], PID(WALSENDER));
	for (int i = 0; i < PROCESS_COUNT; i++)
	{
		processes[i].pid = PID(i);
		processes[i].databaseId = i == CHECKPOINTER ? InvalidOid : 5;
	}
	if (wal_sender_memory == NULL)
		wal_sender_memory = calloc(1, sizeof(WalSndCtlData) + sizeof(WalSnd));
	WalSndCtl = wal_sender_memory;
	WalSndCtl->walsnds[0].pid = PID(WALSENDER);
	WalSndCtl->walsnds[0].flush = END - 1;
	next_record = end = END;
	meanwhile = NULL;
	ShutdownRequestPending = false;
	processes[SLOW_CLIENT].pid = 0;
	client_is_stuck = has_stood_still = false;
	sleeps = checkpoints = workers_let_go = 0;
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

static bool
is_closed(void)
{
	return shutdown_has_closed();
}

/* ----------
 * While the server runs on
 * ----------
 */

/* The last record arrives, then the ticker's word that it has resigned. */
static void
successor_catches_up(void)
{
	switch (sleeps)
	{
		case 10:
			assert_false(is_closed());
			WalSndCtl->walsnds[0].flush = end;
			break;
		case 12:
			assert_true(is_closed());
			assert_int_equal(locks_held, 1);
			shared_fixture_publish(RAFT_NO_NODE, TERM, 0);
			shared_state->published.raft.must_stop = true;
			break;
		case 14:
			shared_state->lifecycle.requester = 0;
			shared_state->published.raft.leader_id = SUCCESSOR;
			break;
		default:
			assert_int_equal(is_closed(), sleeps > 10);
	}
}

static void
test_successor_has_all_before_the_primary_goes(void **state)
{
	volatile bool has_left = true;

	meanwhile = successor_catches_up;
	if (sigsetjmp(exit_point, 0) == 0)
	{
		(void) switchover_carry_out();
		has_left = false;
	}
	assert_true(has_left);
	assert_true(sleeps >= 14);
	assert_int_equal(checkpoints, 1);

	/* Nothing is written until the server has ended. */
	assert_int_equal(locks_held, 1);
	locks_held = 0;
}

/* The last record fills a page, or a whole segment. */
static void
test_last_record_ends_with_its_page(void **state)
{
	const int	headers[] = {SizeOfXLogShortPHD, SizeOfXLogLongPHD};

	for (int i = 0; i < lengthof(headers); i++)
	{
		int			size = i == 0 ? XLOG_BLCKSZ : DEFAULT_XLOG_SEG_SIZE;

		end = END - END % size + size;
		next_record = end + headers[i];
		test_successor_has_all_before_the_primary_goes(state);
		(void) tear_down(state);
		(void) set_up(state);
	}
}

/* It takes writes again, and tries once more. */
static void
test_successor_that_does_not_catch_up(void **state)
{
	assert_true(switchover_carry_out());
	assert_false(is_closed());
	assert_int_equal(shared_state->lifecycle.state, SERVER_PRIMARY);
	assert_int_equal(locks_held, 0);
}

/* The walsender that counts is that of the successor's present connection. */
static void
test_successor_that_has_gone(void **state)
{
	WalSndCtl->walsnds[0].flush = END;
	pg_atomic_write_u32(&shared_state->failover.followers[SUCCESSOR], PID(WALSENDER) + 1);
	assert_true(switchover_carry_out());
	assert_false(is_closed());
}

static void
expect_no_end(void)
{
	assert_false(is_closed());
	assert_int_equal(locks_held, 0);
}

static void
test_session_that_does_not_end(void **state)
{
	client_is_stuck = true;
	WalSndCtl->walsnds[0].flush = END;
	meanwhile = expect_no_end;
	assert_true(switchover_carry_out());
	assert_int_equal(shared_state->lifecycle.state, SERVER_PRIMARY);
}

static void
connect_again(void)
{
	if (sleeps == 1)
		processes[CLIENT].pid = PID(CLIENT);
	else if (sleeps == 3)
		processes[SLOW_CLIENT].pid = 0;
	has_stood_still |= locks_held > 0;
}

/* As those of a connection pool do, while others still end. */
static void
test_clients_that_connect_again(void **state)
{
	processes[SLOW_CLIENT].pid = PID(SLOW_CLIENT);
	meanwhile = connect_again;
	assert_true(switchover_carry_out());
	assert_true(has_stood_still);
}

static void
withdraw_request(void)
{
	shared_state->lifecycle.wants_switchover = false;
}

/* The ticker may have resigned as well, and its call of the latch is used up. */
static void
test_request_that_is_withdrawn(void **state)
{
	meanwhile = withdraw_request;
	assert_true(switchover_carry_out());
	assert_false(switchover_carry_out());
}

static void
test_nobody_is_to_take_over(void **state)
{
	shared_state->lifecycle.wants_switchover = false;
	assert_false(switchover_carry_out());
	assert_int_equal(checkpoints, 0);
	assert_int_equal(processes[CLIENT].pid, PID(CLIENT));
}

/* ----------
 * When the server stops
 * ----------
 */

/* Clients may go on writing until they have ended. */
static void
end_clients(void)
{
	assert_false(shutdown_may_exit());
	assert_int_equal(checkpoints, 0);
	if (sleeps == 5)
		processes[CLIENT].pid = processes[REQUESTER].pid = 0;
}

static void
test_workers_stay_until_all_is_written(void **state)
{
	pg_atomic_write_u32(&shared_state->workers[WORKER_FAILOVER].pid, PID(PROCESS_COUNT));
	meanwhile = end_clients;
	shutdown_close_primary();
	assert_int_equal(sleeps, 5);
	assert_int_equal(checkpoints, 1);
	assert_int_equal(workers_let_go, 1);
	assert_true(shutdown_may_exit());
}

/* Somebody has ended this worker alone: the primary goes on. */
static void
test_server_that_does_not_stop(void **state)
{
	pg_atomic_write_u32(&shared_state->workers[WORKER_LAUNCHER].pid, PID(PROCESS_COUNT));
	shutdown_close_primary();
	assert_false(is_closed());
	assert_int_equal(workers_let_go, 0);
}

static void
postmaster_tells_this_worker(void)
{
	ShutdownRequestPending = sleeps >= 5;
}

static void
test_worker_that_is_told_last(void **state)
{
	postmaster_status = PM_STATUS_STOPPING;
	meanwhile = postmaster_tells_this_worker;
	assert_true(shutdown_is_under_way());
	assert_int_equal(sleeps, 5);
}

/* Its sessions may stay for ever, which those of a former primary must not. */
static void
test_smart_shutdown_is_not_awaited(void **state)
{
	postmaster_status = PM_STATUS_STOPPING;
	assert_false(shutdown_is_under_way());
}

static void
test_no_shutdown_costs_no_time(void **state)
{
	ShutdownRequestPending = true;
	postmaster_status = PM_STATUS_READY;
	assert_false(shutdown_is_under_way());
	ShutdownRequestPending = false;
	postmaster_status = NULL;
	assert_false(shutdown_is_under_way());
	assert_int_equal(sleeps, 0);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_successor_has_all_before_the_primary_goes),
		TEST(test_last_record_ends_with_its_page),
		TEST(test_successor_that_does_not_catch_up),
		TEST(test_successor_that_has_gone),
		TEST(test_session_that_does_not_end),
		TEST(test_clients_that_connect_again),
		TEST(test_request_that_is_withdrawn),
		TEST(test_nobody_is_to_take_over),
		TEST(test_workers_stay_until_all_is_written),
		TEST(test_server_that_does_not_stop),
		TEST(test_worker_that_is_told_last),
		TEST(test_smart_shutdown_is_not_awaited),
		TEST(test_no_shutdown_costs_no_time),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
