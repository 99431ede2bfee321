/*-------------------------------------------------------------------------
 *
 * test_switchover.c
 *		Unit tests of a primary that gives up leadership on purpose.
 *
 * If this broke, it would go before its successor has all commits, or accept no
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
#include "failover/data/origin.h"
#include "failover/fit/collations.h"
#include "failover/lifecycle/primary_end.h"
#include "failover/server/dismissal.h"
#include "failover/server/shutdown.h"
#include "failover/server/walsenders.h"
#include "failover/slots/slots.h"
#include "failover/archive/archive.h"
#include "failover/lifecycle/checkpoint.h"
#include "failover/lifecycle/switchover.h"
#include "failover/lifecycle/switchover_check.h"
#include "miscadmin.h"
#include "postmaster/bgwriter.h"
#include "postmaster/interrupt.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"
#include "shared_fixture.h"
#include "storage/fd.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/memutils.h"
#include "utils/pidfile.h"
#include "utils/wait_event.h"

#define TERM			7
#define SUCCESSOR		1
#define END				UINT64CONST(0x3000100)	/* of what was written */

/* The processes of this server, by their place in its memory. */
enum
{
	REQUESTER,					/* has asked for it */
	CLIENT,
	WALSENDER,					/* serves the successor */
	CHECKPOINTER,				/* connected to no database */
	PROCESS_COUNT
};

/* What becomes of the server. */
enum
{
	END_NONE,
	END_RESTART,
	END_IMMEDIATE
};

/* How far the others have come in a hand-over. */
enum
{
	STAGE_LAGS,
	STAGE_HAS_ALL,
	STAGE_RESIGNED,
	STAGE_ELECTED,
	STAGE_PROMOTED
};

/* What others take for each step: long enough to notice a worker that does not wait. */
#define STEP_NS			(50 * CLOCK_NS_PER_MS)

/* A worker that still waits then would do so for ever. */
#define LIMIT_NS		(600 * CLOCK_NS_PER_S)

#define PID(process)	(100 + (process))

static PGPROC processes[PROCESS_COUNT];
static PROC_HDR proc_header = {.allProcs = processes,.allProcCount = PROCESS_COUNT};
static WalSndCtlData *wal_sender_memory;

static void (*meanwhile) (void);
static int	stage;
static int	last_stage;			/* where the others stop */
static uint64 started_ns;
static uint64 stepped_ns;
static bool is_client_told;
static int	late_records;		/* each is inserted right after a flush */
static bool has_dirty_buffers;
static bool is_refused;
static int	checkpoints;
static int	workers_let_go;
static sigjmp_buf exit_point;

/* What switchover.c and walsenders.c need of the server. */
struct Latch *MyLatch;
volatile sig_atomic_t ShutdownRequestPending = false;
PROC_HDR   *ProcGlobal = &proc_header;
WalSndCtlData *WalSndCtl;
int			max_wal_senders = 1;
pid_t		PostmasterPid = 99;
MemoryContext TopMemoryContext;

void *
MemoryContextAllocZero(MemoryContext context, Size size)
{
	return calloc(1, size);
}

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

/* True if a quorum has whatever the successor has. */
static bool is_successor_enough;

bool
walsenders_have_committed(XLogRecPtr lsn)
{
	return is_successor_enough && WalSndCtl->walsnds[0].flush >= lsn;
}

PGPROC *
BackendPidGetProc(int pid)
{
	return pid != 0 && processes[pid - PID(0)].pid == pid ? &processes[pid - PID(0)] : NULL;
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
	if (late_records > 0)
	{
		late_records--;
		next_record = end += 64;
	}
}

XLogRecPtr
checkpoint_request(void)
{
	checkpoints++;
	return END;
}

bool
checkpoint_is_done(XLogRecPtr request)
{
	return true;
}

bool
checkpoint_would_be_long(void)
{
	return has_dirty_buffers;
}

bool
switchover_check_advance(const Turn *turn)
{
	return true;
}

bool
switchover_check_others_suffice(const PublishedState *published, int32 successor)
{
	return true;
}

bool
switchover_check_others_remain(const PublishedState *published)
{
	return true;
}

void
switchover_check_conclude(const Switchover *switchover, SwitchoverVerdict verdict)
{
}

void
switchover_check_refuse(const Switchover *switchover, const char *reason)
{
	is_refused = true;
}

bool
switchover_check_names_successor(const Turn *turn)
{
	return false;
}

void
collations_log(uint64 cluster_id, int32 named_id)
{
	fail_msg("no successor has other collations");
}

void
dismissal_finish(void)
{
}

void
origin_observe_shutdown(void)
{
}

void
primary_end_log_request(uint64 call_number)
{
}

void
primary_end_log_shutdown(void)
{
}

void
slots_settle(void)
{
}

void
server_slot_save_logical(void)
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
	assert_true(timeout > 0 && now_ns - started_ns < LIMIT_NS);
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
	if (pid == PostmasterPid)
	{
		assert_int_equal(signal_number, SIGQUIT);
		siglongjmp(exit_point, END_IMMEDIATE);
	}
	assert_int_equal(signal_number, SIGTERM);
	if (pid == TICKER_PID)
		workers_let_go++;
	else if (pid == PID(REQUESTER))
	{
		/* It must have sent its answer. */
		assert_int_equal(processes[REQUESTER].wait_event_info, WAIT_EVENT_CLIENT_READ);
		processes[REQUESTER].pid = 0;
	}
	else
	{
		assert_int_equal(pid, PID(CLIENT));
		is_client_told = true;
	}
	return 0;
}

void
_exit(int status)
{
	assert_int_equal(status, 2);
	siglongjmp(exit_point, END_RESTART);
}

/* A primary that accepts writes, and has been asked to hand over. */
static int
set_up(void **state)
{
	shared_fixture_begin();
	shared_fixture_publish(SELF, TERM, CLOCK_NS_PER_S);
	guc_failover = true;
	shared_fixture_enter(SERVER_PRIMARY);
	shared_state->published.raft.successor = SUCCESSOR;
	shared_state->lifecycle.switchover.number = 1;
	shared_state->lifecycle.switchover.successor = SUCCESSOR;
	shared_state->lifecycle.switchover.requester = PID(REQUESTER);
	pg_atomic_write_u32(&shared_state->failover.followers[SUCCESSOR], PID(WALSENDER));
	for (int i = 0; i < PROCESS_COUNT; i++)
	{
		processes[i].pid = PID(i);
		processes[i].wait_event_info = 0;
		processes[i].databaseId = i == CHECKPOINTER ? InvalidOid : 5;
	}
	if (wal_sender_memory == NULL)
		wal_sender_memory = calloc(1, sizeof(WalSndCtlData) + sizeof(WalSnd));
	WalSndCtl = wal_sender_memory;
	WalSndCtl->walsnds[0].pid = PID(WALSENDER);
	WalSndCtl->walsnds[0].flush = END - 1;
	next_record = end = END;
	guc_commit_quorum = is_successor_enough = true;
	meanwhile = NULL;
	postmaster_status = PM_STATUS_READY;
	ShutdownRequestPending = false;
	has_dirty_buffers = is_refused = is_client_told = false;
	stage = STAGE_LAGS;
	last_stage = STAGE_PROMOTED;
	started_ns = stepped_ns = now_ns;
	late_records = checkpoints = workers_let_go = 0;
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

static bool
is_time_for_next_step(void)
{
	if (now_ns - stepped_ns < STEP_NS)
		return false;
	stepped_ns = now_ns;
	return true;
}

static bool
is_ready(void)
{
	return shared_state->lifecycle.state == SERVER_HANDED_OVER || shared_state->lifecycle.stop_successor != 0;
}

/* Nothing may be written until the server has ended, so the lock stays held. */
static int
outcome_of(void (*action) (void))
{
	switch (sigsetjmp(exit_point, 0))
	{
		case END_NONE:
			action();
			assert_int_equal(locks_taken, 0);
			return END_NONE;
		case END_RESTART:
			assert_int_equal(locks_taken--, 1);
			return END_RESTART;
		default:
			assert_int_equal(locks_taken--, 1);
			return END_IMMEDIATE;
	}
}

/* ----------
 * While the server runs on
 * ----------
 */

static void
switch_over(void)
{
	static Turn turn;

	turn.life = lifecycle_read();
	(void) switchover_prepare(&turn);
	turn.life = lifecycle_read();
	(void) switchover_close(&turn);
}

/* The last record arrives, the ticker resigns, and the requester hears of the election. */
static void
successor_catches_up(void)
{
	if (stage == STAGE_LAGS)
		assert_false(is_ready());
	if (stage == last_stage || !is_time_for_next_step() || (stage == STAGE_HAS_ALL && !is_ready()))
		return;
	switch (++stage)
	{
		case STAGE_HAS_ALL:
			WalSndCtl->walsnds[0].flush = end;
			break;
		case STAGE_RESIGNED:
			shared_fixture_publish(RAFT_NO_NODE, TERM, 0);
			shared_state->published.raft.must_stop = true;
			break;
		case STAGE_ELECTED:
			shared_state->published.raft.leader_id = SUCCESSOR;
			shared_state->published.raft.leader_term = TERM + 1;
			processes[CLIENT].wait_event_info = PG_WAIT_LWLOCK;
			break;
		case STAGE_PROMOTED:
			processes[REQUESTER].wait_event_info = WAIT_EVENT_CLIENT_READ;
			shared_state->published.peers[SUCCESSOR].position.timeline = TERM + 1;
			break;
	}
}

static void
test_successor_has_all_before_the_primary_goes(void **state)
{
	meanwhile = successor_catches_up;
	assert_int_equal(outcome_of(switch_over), END_RESTART);
	assert_int_equal(stage, STAGE_PROMOTED);
	assert_true(is_client_told);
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

/* The successor has all that was flushed, but a page write may have taken more along. */
static void
test_record_between_flush_and_lock(void **state)
{
	WalSndCtl->walsnds[0].flush = END;
	late_records = 2;
	test_successor_has_all_before_the_primary_goes(state);
}

static void
test_successor_that_does_not_catch_up(void **state)
{
	assert_int_equal(outcome_of(switch_over), END_NONE);
	assert_int_equal(shared_state->lifecycle.state, SERVER_PRIMARY);
	assert_true(is_refused);
}

/* The successor's disk is busy for this long, for example with a new WAL segment. */
static uint64 busy_ns;

static void
successor_is_late(void)
{
	if (now_ns - started_ns >= busy_ns)
		successor_catches_up();
}

/* The sessions are gone by then, so the primary waits as long as that cannot be taken for a stall. */
static void
test_successor_that_is_late(void **state)
{
	const int	usual_ms = guc_stall_timeout_ms;
	const struct
	{
		void		(*action) (void);
		bool		gives_way;
		int			stall_timeout_ms;
		int			limit_ms;
	}			cases[] = {
		{switch_over, false, usual_ms, 4000},
		{switch_over, false, 0, 4000},
		{switch_over, false, INT_MAX, 4000},
		{switch_over, false, 6000, 3000},
		{switch_over, false, 1000, 2000},
		{switch_over, true, 1000, 6000},
		{switchover_at_shutdown, false, usual_ms, 2000}
	};

	for (int i = 0; i < 2 * lengthof(cases); i++)
	{
		bool		is_in_time = i % 2 == 0;

		if (cases[i / 2].action == switchover_at_shutdown)
			processes[CLIENT].pid = 0;
		has_dirty_buffers = true;
		shared_state->lifecycle.switchover.gives_way = cases[i / 2].gives_way;
		guc_stall_timeout_ms = cases[i / 2].stall_timeout_ms;
		busy_ns = (cases[i / 2].limit_ms + (is_in_time ? -100 : 100)) * CLOCK_NS_PER_MS;
		meanwhile = successor_is_late;
		assert_int_equal(outcome_of(cases[i / 2].action) != END_NONE, is_in_time);
		(void) tear_down(state);
		(void) set_up(state);
	}
	guc_stall_timeout_ms = usual_ms;
}

/* The walsender that counts is that of the successor's present connection. */
static void
test_successor_that_has_gone(void **state)
{
	WalSndCtl->walsnds[0].flush = END;
	pg_atomic_write_u32(&shared_state->failover.followers[SUCCESSOR], PID(WALSENDER) + 1);
	assert_int_equal(outcome_of(switch_over), END_NONE);
	assert_int_equal(shared_state->lifecycle.cause, ON_SWITCHOVER_FAILED);
	assert_true(is_refused);
	assert_false(is_client_told);
}

/* The successor would be ready in a moment. */
static void
withdraw_request(void)
{
	shared_state->lifecycle.switchover.number++;
	successor_catches_up();
}

static void
test_request_that_is_withdrawn(void **state)
{
	meanwhile = withdraw_request;
	assert_int_equal(outcome_of(switch_over), END_NONE);
	assert_int_equal(shared_state->lifecycle.state, SERVER_PRIMARY);
	assert_false(is_refused);
}

/* Status 2 would make a failure of the shutdown. */
static void
test_shutdown_during_a_switchover(void **state)
{
	meanwhile = successor_catches_up;
	postmaster_status = PM_STATUS_STOPPING;
	ShutdownRequestPending = true;
	assert_int_equal(outcome_of(switch_over), END_IMMEDIATE);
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
	if (is_time_for_next_step())
		processes[CLIENT].pid = processes[REQUESTER].pid = 0;
}

static void
test_workers_stay_until_all_is_written(void **state)
{
	pg_atomic_write_u32(&shared_state->workers[WORKER_FAILOVER].pid, PID(PROCESS_COUNT));
	postmaster_status = PM_STATUS_STOPPING;
	meanwhile = end_clients;
	switchover_at_shutdown();
	assert_int_equal(processes[CLIENT].pid, 0);
	assert_int_equal(checkpoints, 1);
	assert_int_equal(workers_let_go, 1);
	assert_true(shutdown_may_exit());
}

static void
test_long_checkpoint_is_left_out(void **state)
{
	processes[CLIENT].pid = 0;
	has_dirty_buffers = true;
	meanwhile = successor_catches_up;
	assert_int_equal(outcome_of(switchover_at_shutdown), END_IMMEDIATE);
	assert_int_equal(stage, STAGE_PROMOTED);
	assert_int_equal(checkpoints, 0);
	assert_true(shared_state->lifecycle.has_successor);
}

/* The successor receives one byte a second, and stops at this position. */
static XLogRecPtr last_received;

static void
successor_creeps(void)
{
	if (WalSndCtl->walsnds[0].flush == end)
	{
		stage = Max(stage, STAGE_HAS_ALL);
		successor_catches_up();
		return;
	}
	assert_false(is_ready() || shutdown_has_closed());
	assert_true(shared_state->lifecycle.awaits_last_commits);
	if (now_ns - started_ns > 2 * CLOCK_NS_PER_S)
		assert_non_null(strstr(failover_note_read(NOTE_SWITCHOVER).sentence, "shutdown waits"));
	if (now_ns - stepped_ns >= CLOCK_NS_PER_S && WalSndCtl->walsnds[0].flush < last_received)
	{
		stepped_ns = now_ns;
		WalSndCtl->walsnds[0].flush++;
	}
}

static void
lag_behind(XLogRecPtr last)
{
	processes[CLIENT].pid = 0;
	WalSndCtl->walsnds[0].flush = END - 30;
	last_received = last;
	meanwhile = successor_creeps;
}

static void
test_shutdown_waits_for_unconfirmed_commits(void **state)
{
	for (int i = 0; i < 6; i++)
	{
		has_dirty_buffers = i % 2;
		pg_atomic_write_u32(&shared_state->failover.has_unconfirmed, i / 2 == 0);
		pg_atomic_write_u64(&shared_state->failover.without_quorum, i / 2 == 1);
		guc_commit_quorum = i / 2 != 2;
		lag_behind(END);
		assert_int_equal(outcome_of(switchover_at_shutdown), has_dirty_buffers ? END_IMMEDIATE : END_NONE);
		assert_int_equal(WalSndCtl->walsnds[0].flush, END);
		assert_false(shared_state->lifecycle.awaits_last_commits);
		(void) tear_down(state);
		(void) set_up(state);
	}
}

static void
test_shutdown_ends_if_no_standby_advances(void **state)
{
	const int	usual_ms = guc_stall_timeout_ms;
	const int	rows[][2] = {{3000, 3}, {0, 10}};

	for (int i = 0; i < lengthof(rows); i++)
	{
		guc_commit_quorum = false;
		guc_stall_timeout_ms = rows[i][0];
		lag_behind(END - 1);
		switchover_at_shutdown();
		assert_true(shutdown_has_closed());
		assert_int_equal(WalSndCtl->walsnds[0].flush, END - 1);
		assert_int_equal((now_ns - stepped_ns) / CLOCK_NS_PER_S, rows[i][1]);
		(void) tear_down(state);
		(void) set_up(state);
	}
	guc_stall_timeout_ms = usual_ms;
}

/* All commits have waited; no standby streams; or all that stream have everything, but are too few. */
static void
test_shutdown_does_not_wait_in_vain(void **state)
{
	for (int i = 0; i < 3; i++)
	{
		lag_behind(END);
		guc_commit_quorum = i == 0;
		is_successor_enough = false;
		if (i > 0)
			WalSndCtl->walsnds[0].flush = i == 1 ? InvalidXLogRecPtr : END;
		switchover_at_shutdown();
		assert_true(shutdown_has_closed());
		assert_int_equal(now_ns, started_ns);
		(void) tear_down(state);
		(void) set_up(state);
	}
}

/* As when all servers are stopped at once. */
static void
test_checkpoint_if_nobody_takes_over(void **state)
{
	processes[CLIENT].pid = 0;
	has_dirty_buffers = true;
	meanwhile = successor_catches_up;
	last_stage = STAGE_RESIGNED;
	assert_int_equal(outcome_of(switchover_at_shutdown), END_NONE);
	assert_int_equal(stage, last_stage);
	assert_int_equal(checkpoints, 1);
	assert_true(shutdown_has_closed());
}

static void
test_checkpoint_if_the_successor_is_not_promoted(void **state)
{
	processes[CLIENT].pid = 0;
	has_dirty_buffers = true;
	meanwhile = successor_catches_up;
	last_stage = STAGE_ELECTED;
	assert_int_equal(outcome_of(switchover_at_shutdown), END_NONE);
	assert_int_equal(stage, last_stage);
	assert_int_equal(checkpoints, 1);
}

/* Somebody has ended this worker alone: the primary goes on. */
static void
test_server_that_does_not_stop(void **state)
{
	pg_atomic_write_u32(&shared_state->workers[WORKER_LAUNCHER].pid, PID(PROCESS_COUNT));
	switchover_at_shutdown();
	assert_false(shutdown_has_closed());
	assert_int_equal(workers_let_go, 0);
}

static void
postmaster_tells_this_worker(void)
{
	if (is_time_for_next_step())
		ShutdownRequestPending = true;
}

static void
test_worker_that_is_told_last(void **state)
{
	postmaster_status = PM_STATUS_STOPPING;
	meanwhile = postmaster_tells_this_worker;
	assert_true(shutdown_is_under_way());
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
	assert_int_equal(now_ns, started_ns);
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
		TEST(test_successor_that_is_late),
		TEST(test_successor_that_has_gone),
		TEST(test_record_between_flush_and_lock),
		TEST(test_request_that_is_withdrawn),
		TEST(test_shutdown_during_a_switchover),
		TEST(test_long_checkpoint_is_left_out),
		TEST(test_shutdown_waits_for_unconfirmed_commits),
		TEST(test_shutdown_ends_if_no_standby_advances),
		TEST(test_shutdown_does_not_wait_in_vain),
		TEST(test_checkpoint_if_nobody_takes_over),
		TEST(test_checkpoint_if_the_successor_is_not_promoted),
		TEST(test_workers_stay_until_all_is_written),
		TEST(test_server_that_does_not_stop),
		TEST(test_worker_that_is_told_last),
		TEST(test_smart_shutdown_is_not_awaited),
		TEST(test_no_shutdown_costs_no_time),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
