/*-------------------------------------------------------------------------
 *
 * commit_fixture.h
 *		A session of a primary, for the tests of the files in failover/commit.
 *
 * The test is a process with a transaction; whatever others do happens while it sleeps, in meanwhile().
 *
 *-------------------------------------------------------------------------
 */
#ifndef COMMIT_FIXTURE_H
#define COMMIT_FIXTURE_H

/* As in write_gate.c. */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "access/parallel.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "internals/compat.h"
#include "error_fixture.h"
#include "failover/commit/abandoned.h"
#include "failover/commit/certainty.h"
#include "failover/commit/commits.h"
#include "failover/commit/sequences.h"
#include "failover/commit/unconfirmed.h"
#include "failover/server/dismissal.h"
#include "failover/server/shutdown.h"
#include "failover/server/walsenders.h"
#include "failover/replay/commit_pace.h"
#include "internals/log_hook.h"
#include "internals/process_table.h"
#include "internals/signal_hook.h"
#include "internals/upstream.h"
#include "libpq/libpq.h"
#include "postmaster/interrupt.h"
#include "replication/logicalworker.h"
#include "shared_fixture.h"
#include "storage/proc.h"
#include "tcop/dest.h"
#include "tcop/pquery.h"
#include "tcop/tcopprot.h"
#include "utils/guc.h"
#include "utils/timeout.h"

#define TERM			7
#define WRITTEN			UINT64CONST(0x3000100)	/* by the transaction */
#define COMMITTED		UINT64CONST(0x3000200)	/* the end of its commit */
#define FLUSHED			UINT64CONST(0x3000300)

static XactCallback callback;
static void (*meanwhile) (void);
static int	sleeps;
static XLogRecPtr confirmed;	/* by enough other nodes */
static XLogRecPtr inserted;
static XLogRecPtr sequence_record;
static bool is_in_recovery;
static bool is_logical_worker;
static bool is_disconnected;
static bool is_shutting_down;
static bool is_paced;
static bool is_awaiting_lease;
static bool is_lapse_brief;
static bool has_client_left;
static bool is_applying;
static const UpstreamSubscriber *subscriber;
static ConditionVariable *awaited_event;
static PGPROC process;
static Port port;
static sigjmp_buf exit_point;

/* What commits.c needs of the server. */
TransactionId top_xid;
XLogRecPtr	XactLastRecEnd;
XLogRecPtr	XactLastCommitEnd;
XLogRecPtr	ProcLastRecPtr;
Portal		ActivePortal;
MemoryContext TopMemoryContext;
int			ParallelWorkerNumber;
int			MaxConnections = 12;
int			MaxBackends = 16;
int			wal_segment_size = 0x1000000;
int			synchronous_commit;
int			client_min_messages;
emit_log_hook_type emit_log_hook;
PGPROC	   *MyProc = &process;
Port	   *MyProcPort = &port;
struct Latch *MyLatch;
volatile sig_atomic_t QueryCancelPending;
CommandDest whereToSendOutput;
volatile sig_atomic_t ProcDiePending;
volatile sig_atomic_t ConfigReloadPending;
volatile sig_atomic_t postmaster_possibly_dead;
volatile uint32 InterruptHoldoffCount;
bool		proc_exit_inprogress;

static bool
is_send_pending(void)
{
	return false;
}

bool
PostmasterIsAliveInternal(void)
{
	return false;
}

static const PQcommMethods methods = {.is_send_pending = is_send_pending};
const PQcommMethods *PqCommMethods = &methods;

void
RegisterXactCallback(XactCallback new_callback, void *arg)
{
	callback = new_callback;
}

TransactionId
GetTopTransactionIdIfAny(void)
{
	return top_xid;
}

bool
RecoveryInProgress(void)
{
	return is_in_recovery;
}

bool
commit_pace_wait(void)
{
	return is_paced;
}

XLogRecPtr
sequences_end(void)
{
	return sequence_record;
}

bool
dismissal_is_due(void)
{
	return false;
}

bool
dismissal_lapse_is_brief(void)
{
	return is_lapse_brief;
}

int
poll(struct pollfd *files, nfds_t count, int timeout)
{
	return has_client_left;
}

void
upstream_set_subscriber(const UpstreamSubscriber *functions)
{
	subscriber = functions;
}

bool
subscriber_is_applying(void)
{
	return is_applying;
}

/* What the publisher has received: of each message, the byte after its type. */
static char received[16];

void
upstream_send(const char *message, int size)
{
	assert_int_equal(size, 2);
	strncat(received, message + 1, 1);
}

void *
MemoryContextAlloc(MemoryContext context, Size size)
{
	return palloc(size);
}

XLogRecPtr
GetXLogInsertRecPtr(void)
{
	return inserted;
}

void
process_flags_end_transaction_timeout(void)
{
}

/* The place of the process that runs now. */
static int	own_index;

int
process_table_own_index(void)
{
	return own_index;
}

/* What late_cancel.c sees of the session, and what it has installed. */
static TimestampTz message_start;
static bool is_in_transaction;
static bool has_expired[MAX_TIMEOUTS];
static bool is_timing;
static timeout_handler_proc handle_timeout;
static SignalFilter filter_cancel;

TimestampTz
GetCurrentStatementStartTimestamp(void)
{
	return message_start;
}

bool
IsTransactionState(void)
{
	return is_in_transaction;
}

bool
IsSubTransaction(void)
{
	return false;
}

void
signal_hook_filter(int signal_number, SignalFilter filter)
{
	filter_cancel = filter;
}

TimeoutId
RegisterTimeout(TimeoutId id, timeout_handler_proc handler)
{
	handle_timeout = handler;
	return id;
}

void
enable_timeout_after(TimeoutId id, int delay_ms)
{
	is_timing = true;
}

void
disable_timeout(TimeoutId id, bool keep_indicator)
{
	is_timing = false;
}

bool
get_timeout_active(TimeoutId id)
{
	return is_timing;
}

bool
get_timeout_indicator(TimeoutId id, bool reset_indicator)
{
	bool		result = has_expired[id];

	has_expired[id] &= !reset_indicator;
	return result;
}

void
dismissal_forget(void)
{
}

void
log_hook_see_all_warnings(void)
{
}

bool
shutdown_has_begun(void)
{
	return is_shutting_down;
}

bool
IsLogicalWorker(void)
{
	return is_logical_worker;
}

XLogRecPtr
GetFlushRecPtr(TimeLineID *insertTLI)
{
	return FLUSHED;
}

static int	flushes = 0;
static XLogRecPtr last_flushed;

void
XLogFlush(XLogRecPtr record)
{
	flushes++;
	last_flushed = record;

	/* Since version 16, it wakes the walsenders by a condition variable. */
	awaited_event = NULL;
	assert_true(record == WRITTEN || (record >= COMMITTED && record <= inserted));
}

/* What PostgreSQL's wait goes by. */
static int	wait_level;

void
assign_synchronous_commit(int newval, void *extra)
{
	wait_level = newval;
}

bool
walsenders_have_committed(XLogRecPtr lsn)
{
	return confirmed >= lsn;
}

XLogRecPtr
walsenders_committed(void)
{
	return confirmed;
}

static void
sleep_once(void)
{
	assert_non_null(meanwhile);
	assert_true(++sleeps < 100);
	meanwhile();
}

int
WaitLatch(Latch *latch, int wakeEvents, long timeout, uint32 wait_event_info)
{
	assert_true(InterruptHoldoffCount > 0);
	sleep_once();
	return WL_TIMEOUT;
}

void
ResetLatch(Latch *latch)
{
}

int
shutdown(int socket, int how)
{
	is_disconnected = true;
	return 0;
}

void
_exit(int status)
{
	siglongjmp(exit_point, 1);
}

void
ConditionVariablePrepareToSleep(ConditionVariable *cv)
{
	assert_true(cv == &shared_state->changed || cv == &shared_state->failover.committed_changed);
}

/* Whoever waits for others' commits can be interrupted, with an error.  A commit that waits for the lease cannot. */
bool
ConditionVariableTimedSleep(ConditionVariable *cv, long timeout, uint32 wait_event_info)
{
	assert_int_equal(InterruptHoldoffCount, is_awaiting_lease);
	awaited_event = cv;
	if (timeout != 0)
		sleep_once();
	return false;
}

/* It returns nothing, or whether it was woken: that depends on the version. */
extern bool cancel_sleep(void) asm("ConditionVariableCancelSleep");

bool
cancel_sleep(void)
{
	awaited_event = NULL;
	return false;
}

static int
begin(void **state)
{
	commits_install();
	return 0;
}

/* A session of a primary that leads and accepts writes. */
static int
set_up(void **state)
{
	shared_fixture_begin();
	shared_fixture_publish(SELF, TERM, CLOCK_NS_PER_S);
	shared_fixture_enter(SERVER_PRIMARY);
	pg_atomic_write_u32(&shared_state->workers[WORKER_LAUNCHER].pid, 1);
	guc_commit_quorum = true;
	MyBackendType = B_BACKEND;
	top_xid = InvalidTransactionId;
	XactLastRecEnd = XactLastCommitEnd = confirmed = sequence_record = InvalidXLogRecPtr;
	synchronous_commit = wait_level = SYNCHRONOUS_COMMIT_ON;
	client_min_messages = NOTICE;
	QueryCancelPending = is_disconnected = false;
	whereToSendOutput = DestRemote;
	InterruptPending = ProcDiePending = ConfigReloadPending = false;
	postmaster_possibly_dead = false;
	InterruptHoldoffCount = 0;
	meanwhile = NULL;
	sleeps = 0;
	is_in_recovery = is_logical_worker = is_shutting_down = is_paced = is_awaiting_lease = false;
	proc_exit_inprogress = has_client_left = is_applying = false;
	guc_max_unconfirmed_kb = 0;
	is_lapse_brief = true;
	ParallelWorkerNumber = -1;
	ActivePortal = NULL;
	message_start++;
	own_index = 0;
	is_in_transaction = false;
	ProcLastRecPtr = WRITTEN;
	inserted = COMMITTED;
	guc_heartbeat_interval_ms = 100;
	error.message[0] = '\0';
	return 0;
}

static int
tear_down(void **state)
{
	ActivePortal = NULL;
	callback(XACT_EVENT_ABORT, NULL);
	shared_fixture_end();
	return 0;
}

/* ----------
 * Transactions
 * ----------
 */

/* As PostgreSQL does it; what others do while it waits for standbys. */
static void
commit(void (*wait) (void))
{
	callback(XACT_EVENT_PRE_COMMIT, NULL);
	InterruptHoldoffCount++;
	if (wait != NULL)
		wait();
	if (XactLastRecEnd != InvalidXLogRecPtr)
		XactLastCommitEnd = top_xid != InvalidTransactionId ? COMMITTED : XactLastRecEnd;
	XactLastRecEnd = InvalidXLogRecPtr;
	callback(XACT_EVENT_COMMIT, NULL);
	top_xid = InvalidTransactionId;
	InterruptHoldoffCount--;
}

static void
write_something(void)
{
	top_xid = 1000;
	XactLastRecEnd = WRITTEN;
}

static inline void
confirm_commit(void)
{
	confirmed = COMMITTED;
}

static inline void
confirm_late(void)
{
	if (sleeps == 3)
		confirm_commit();
}

static inline uint32
abandoned(void)
{
	return pg_atomic_read_u32(&shared_state->failover.abandoned);
}

static inline uint64
doubt(void)
{
	return pg_atomic_read_u64(&shared_state->failover.doubt);
}

static inline void
assert_answered(void)
{
	assert_int_equal(whereToSendOutput, DestRemote);
	assert_false(ProcDiePending || is_disconnected);
	assert_int_equal(doubt(), 0);
}

static inline void
expect_wait(void)
{
	assert_int_equal(synchronous_commit, SYNCHRONOUS_COMMIT_REMOTE_FLUSH);
	assert_int_equal(wait_level, SYNCHRONOUS_COMMIT_REMOTE_FLUSH);
	confirm_commit();
}

static inline void
expect_no_wait(void)
{
	assert_int_equal(synchronous_commit, SYNCHRONOUS_COMMIT_OFF);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

#endif							/* COMMIT_FIXTURE_H */
