/*-------------------------------------------------------------------------
 *
 * test_commits.c
 *		Unit tests of what clients are told of their commits.
 *
 * If this broke, a client would be told of a commit that the next failover loses,
 * or the whole server would end with a commit that cannot be confirmed.
 *
 * The test is a process with a transaction; whatever others do happens while it
 * sleeps, in meanwhile().
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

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
#include "failover/commit/commits.h"
#include "failover/commit/unconfirmed.h"
#include "failover/server/dismissal.h"
#include "failover/server/shutdown.h"
#include "failover/server/walsenders.h"
#include "failover/replay/commit_pace.h"
#include "internals/log_hook.h"
#include "libpq/libpq.h"
#include "postmaster/interrupt.h"
#include "replication/logicalworker.h"
#include "shared_fixture.h"
#include "storage/proc.h"
#include "tcop/dest.h"
#include "tcop/pquery.h"
#include "tcop/tcopprot.h"
#include "utils/guc.h"

#define TERM			7
#define WRITTEN			UINT64CONST(0x3000100)	/* by the transaction */
#define COMMITTED		UINT64CONST(0x3000200)	/* the end of its commit */
#define FLUSHED			UINT64CONST(0x3000300)

static XactCallback callback;
static void (*meanwhile) (void);
static int	sleeps;
static XLogRecPtr confirmed;	/* by enough other nodes */
static bool is_in_recovery;
static bool is_logical_worker;
static bool is_disconnected;
static bool is_shutting_down;
static bool is_paced;
static bool is_awaiting_lease;
static bool is_lapse_brief;
static bool has_client_left;
static bool is_applying;
static void (*before_report) (void);
static PGPROC process;
static Port port;
static sigjmp_buf exit_point;

/* What commits.c needs of the server. */
TransactionId top_xid;
XLogRecPtr	XactLastRecEnd;
XLogRecPtr	XactLastCommitEnd;
XLogRecPtr	ProcLastRecPtr;
Portal		ActivePortal;
int			ParallelWorkerNumber;
int			MaxConnections = 12;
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
upstream_before_subscriber_report(void (*function) (void))
{
	before_report = function;
}

bool
subscriber_is_applying(void)
{
	return is_applying;
}

XLogRecPtr
GetXLogInsertRecPtr(void)
{
	return COMMITTED;
}

void
process_flags_end_transaction_timeout(void)
{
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

void
XLogFlush(XLogRecPtr record)
{
	flushes++;
	assert_true(record == WRITTEN || record == COMMITTED);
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
	sleep_once();
	return false;
}

/* It returns nothing, or whether it was woken: that depends on the version. */
extern bool cancel_sleep(void) asm("ConditionVariableCancelSleep");

bool
cancel_sleep(void)
{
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
	XactLastRecEnd = XactLastCommitEnd = confirmed = InvalidXLogRecPtr;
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
	ProcLastRecPtr = WRITTEN;
	guc_heartbeat_interval_ms = 100;
	error.message[0] = '\0';
	return 0;
}

static int
tear_down(void **state)
{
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

static void
confirm_commit(void)
{
	confirmed = COMMITTED;
}

/* SyncRepWaitForLSN() gives up, with a warning. */
static void
cancel(void)
{
	ErrorData	warning = {.elevel = WARNING,.output_to_server = true};

	process.waitLSN = COMMITTED;
	emit_log_hook(&warning);
	process.waitLSN = InvalidXLogRecPtr;
}

static void
confirm_late(void)
{
	if (sleeps == 3)
		confirm_commit();
}

static uint32
abandoned(void)
{
	return pg_atomic_read_u32(&shared_state->failover.abandoned);
}

static uint64
doubt(void)
{
	return pg_atomic_read_u64(&shared_state->failover.doubt);
}

static void
assert_answered(void)
{
	assert_int_equal(whereToSendOutput, DestRemote);
	assert_false(ProcDiePending || is_disconnected);
	assert_int_equal(doubt(), 0);
}

static void
assert_not_answered(void)
{
	assert_int_equal(whereToSendOutput, DestNone);
	assert_true(ProcDiePending && InterruptPending && is_disconnected);
	assert_int_equal(abandoned(), 0);
	assert_int_equal(error.level, WARNING);
}

static void
expect_wait(void)
{
	assert_int_equal(synchronous_commit, SYNCHRONOUS_COMMIT_REMOTE_FLUSH);
	assert_int_equal(wait_level, SYNCHRONOUS_COMMIT_REMOTE_FLUSH);
	confirm_commit();
}

/* ... and what the session has set is as it was. */
static void
test_every_commit_waits(void **state)
{
	static const int levels[] = {
		SYNCHRONOUS_COMMIT_OFF, SYNCHRONOUS_COMMIT_LOCAL_FLUSH, SYNCHRONOUS_COMMIT_REMOTE_WRITE
	};

	for (int i = 0; i < lengthof(levels); i++)
	{
		confirmed = InvalidXLogRecPtr;
		synchronous_commit = wait_level = levels[i];
		write_something();
		commit(expect_wait);
		assert_answered();
		assert_int_equal(synchronous_commit, levels[i]);
		assert_int_equal(wait_level, levels[i]);
	}

	/* A commit that fails before it is made. */
	write_something();
	callback(XACT_EVENT_PRE_COMMIT, NULL);
	callback(XACT_EVENT_ABORT, NULL);
	assert_int_equal(synchronous_commit, SYNCHRONOUS_COMMIT_REMOTE_WRITE);
	assert_int_equal(client_min_messages, NOTICE);
}

static void
expect_longer_wait(void)
{
	assert_int_equal(synchronous_commit, SYNCHRONOUS_COMMIT_REMOTE_APPLY);
	confirm_commit();
}

static void
test_session_may_wait_for_more(void **state)
{
	synchronous_commit = SYNCHRONOUS_COMMIT_REMOTE_APPLY;
	write_something();
	commit(expect_longer_wait);
	assert_answered();
}

/* What PostgreSQL says of the wait would take buffered results along. */
static void
cancel_in_silence(void)
{
	assert_int_equal(client_min_messages, ERROR);
	cancel();

	/* Only now would PostgreSQL make it visible. */
	assert_int_equal(confirmed, COMMITTED);
}

/* A canceled commit keeps its client for a second. */
static void
confirm_without_client(void)
{
	now_ns += is_disconnected ? 0 : CLOCK_NS_PER_S;
	assert_true(is_disconnected || (sleeps == 1 && !ProcDiePending));
	assert_int_equal(abandoned(), is_disconnected);
	confirm_late();
}

static void
test_no_answer_unless_confirmed(void **state)
{
	write_something();
	confirmed = COMMITTED - 1;
	meanwhile = confirm_without_client;
	commit(cancel_in_silence);
	assert_not_answered();
	assert_int_equal(doubt(), 0);
	assert_int_equal(client_min_messages, NOTICE);
}

static void
confirm_and_cancel(void)
{
	confirm_commit();
	cancel();
}

static void
test_interrupt_after_confirmation(void **state)
{
	write_something();
	commit(confirm_and_cancel);
	assert_answered();
}

static int	confirming_sleep;

static void
confirm_in_time(void)
{
	now_ns += guc_heartbeat_interval_ms * 4 * CLOCK_NS_PER_MS;
	shared_fixture_publish(SELF, TERM, CLOCK_NS_PER_S);
	assert_int_equal(is_disconnected, sleeps > 3);
	if (sleeps == confirming_sleep)
		confirm_commit();
}

static void
test_cancel_leaves_the_quorum_some_time(void **state)
{
	meanwhile = confirm_in_time;

	/* The second commit has its own time, and more with slower heartbeats. */
	for (int i = 1; i <= 2; i++)
	{
		guc_heartbeat_interval_ms = 100 * i;
		confirmed = sleeps = 0;
		confirming_sleep = 3;
		write_something();
		commit(cancel);
		assert_answered();
	}
	confirmed = sleeps = 0;
	confirming_sleep = 4;
	write_something();
	commit(cancel);
	assert_not_answered();
}

static void
test_termination_leaves_it_none(void **state)
{
	meanwhile = confirm_without_client;
	ProcDiePending = true;
	write_something();
	commit(cancel);
	assert_not_answered();
}

static void
terminate_and_shut_down(void)
{
	ProcDiePending = true;
	if (sleeps == 3)
		pg_atomic_write_u32(&shared_state->workers[WORKER_LAUNCHER].pid, 0);
}

static void
test_only_shutdown_ends_the_wait(void **state)
{
	meanwhile = terminate_and_shut_down;
	write_something();
	commit(cancel);
	assert_int_equal(sleeps, 3);
	assert_not_answered();
	assert_int_equal(doubt(), COMMITTED);
}

/* PostgreSQL's wait ends, and asks for no check for interrupts. */
static void
lose_postmaster(void)
{
	postmaster_possibly_dead = true;
	ProcDiePending = true;
	whereToSendOutput = DestNone;
}

static void
test_connection_ends_with_postmaster(void **state)
{
	write_something();
	if (sigsetjmp(exit_point, 0) == 0)
	{
		commit(lose_postmaster);
		fail_msg("the locks are released");
	}
	assert_int_equal(doubt(), COMMITTED);
}

static void
reload_and_confirm(void)
{
	assert_int_equal(doubt(), COMMITTED);
	ConfigReloadPending = true;
	confirm_late();
}

/* PostgreSQL may not know yet that it has to wait, or not any more. */
static void
test_wait_that_was_none(void **state)
{
	meanwhile = reload_and_confirm;
	write_something();
	commit(NULL);
	assert_int_equal(sleeps, 3);
	commits_await_outcomes();
	assert_answered();
}

/* The ticker may lag behind a reload that has turned commit_quorum on. */
static void
turn_quorum_off(void)
{
	pg_atomic_write_u64(&shared_state->failover.without_quorum, COMMITTED);
	ConfigReloadPending = sleeps == 3;
}

static void
test_wait_ends_with_commit_quorum(void **state)
{
	meanwhile = turn_quorum_off;
	write_something();
	commit(NULL);
	assert_int_equal(sleeps, 3);
	assert_false(is_disconnected);
}

/* Its own disk is the quorum. */
static void
test_single_node_flushes(void **state)
{
	guc_peers.count = 1;
	synchronous_commit = SYNCHRONOUS_COMMIT_OFF;
	write_something();
	commit(expect_wait);
	assert_answered();
}

/* An asynchronous commit would be acknowledged, and then not be handed over. */
static void
test_commit_in_a_switchover_is_flushed(void **state)
{
	guc_commit_quorum = false;
	shared_fixture_enter(SERVER_SWITCHOVER);
	write_something();
	flushes = 0;
	commit(NULL);
	assert_int_equal(flushes, 1);
}

static void
lose_lease(void)
{
	now_ns += CLOCK_NS_PER_S;
	sleeps = 0;
	is_awaiting_lease = true;
}

static void
renew_lease_late(void)
{
	if (sleeps == 3)
		shared_fixture_publish(SELF, TERM, CLOCK_NS_PER_S);
}

static void
test_commit_waits_for_the_lease(void **state)
{
	meanwhile = renew_lease_late;
	confirm_commit();
	for (int has_quorum = 0; has_quorum <= 1; has_quorum++)
	{
		guc_commit_quorum = has_quorum;
		write_something();
		lose_lease();
		commit(NULL);
		assert_int_equal(sleeps, 3);
		assert_answered();
		assert_int_equal(InterruptHoldoffCount, 0);
	}

	/* So does a write that leaves no WAL. */
	commits_observe_write();
	lose_lease();
	commit(NULL);
	assert_int_equal(sleeps, 3);

	/* What wrote nothing must be able to end, as must who has asked for it. */
	lose_lease();
	commit(NULL);
	assert_int_equal(sleeps, 0);
	assert_answered();
}

static void
cancel_and_renew_lease(void)
{
	QueryCancelPending = true;
	renew_lease_late();
}

/* The interrupt is still pending, and ends PostgreSQL's wait for the standbys. */
static void
cancel_again(void)
{
	assert_int_equal(InterruptHoldoffCount, 2);
	sleeps = 0;
	meanwhile = confirm_without_client;
	cancel();
	assert_int_equal(confirmed, COMMITTED);
}

/* Another extension may have committed its part, so the commit has to go on. */
static void
test_interrupt_does_not_fail_a_commit_without_the_lease(void **state)
{
	write_something();
	lose_lease();
	meanwhile = cancel_and_renew_lease;
	commit(cancel_again);
	assert_not_answered();
	assert_int_equal(doubt(), 0);
	assert_int_equal(InterruptHoldoffCount, 0);
}

static void
test_interrupt_does_not_fail_a_paced_commit(void **state)
{
	write_something();
	is_paced = true;
	QueryCancelPending = true;
	commit(cancel_again);
	assert_not_answered();
	assert_int_equal(InterruptHoldoffCount, 0);
}

/* Without a wait for the standbys, nothing else would consume the cancel. */
static void
test_no_cancel_is_reported_for_a_commit(void **state)
{
	guc_commit_quorum = false;
	write_something();
	lose_lease();
	meanwhile = cancel_and_renew_lease;
	commit(NULL);
	assert_answered();
	assert_false(QueryCancelPending);

	/* The rest of a procedure is canceled. */
	ActivePortal = (Portal) &process;
	write_something();
	lose_lease();
	commit(NULL);
	assert_true(QueryCancelPending);
	ActivePortal = NULL;

	/* A commit that has not waited leaves a cancel to PostgreSQL. */
	write_something();
	QueryCancelPending = true;
	commit(NULL);
	assert_true(QueryCancelPending);
}

static void
cancel_once_and_renew_lease(void)
{
	QueryCancelPending |= sleeps == 1;
	renew_lease_late();
}

static void
expect_cancel(void)
{
	assert_true(QueryCancelPending);
	confirm_commit();
}

static void
test_cancel_reaches_the_wait_for_the_standbys(void **state)
{
	write_something();
	lose_lease();
	meanwhile = cancel_once_and_renew_lease;
	commit(expect_cancel);
	assert_false(QueryCancelPending);
}

static void
leave_and_prolong_lapse(void)
{
	has_client_left = true;
	is_lapse_brief = sleeps < 3;
}

static void
test_commit_without_client_ends_with_a_long_lapse(void **state)
{
	write_something();
	lose_lease();
	meanwhile = leave_and_prolong_lapse;
	ASSERT_ERROR(commit(NULL), "rolling back an interrupted commit");
	assert_int_equal(error.level, FATAL);
	assert_int_equal(sleeps, 3);
	assert_true(is_disconnected);
	callback(XACT_EVENT_ABORT, NULL);
	assert_int_equal(abandoned(), 0);
}

/* As in a paused cluster. */
static void
test_commit_with_client_outlasts_a_long_lapse(void **state)
{
	confirm_commit();
	write_something();
	lose_lease();
	is_lapse_brief = false;
	meanwhile = renew_lease_late;
	commit(NULL);
	assert_answered();
}

static void
shut_down_late(void)
{
	is_shutting_down = sleeps >= 2;
	if (sleeps == 3)
		pg_atomic_write_u32(&shared_state->workers[WORKER_LAUNCHER].pid, 0);
}

/* A handover counts like a lapse: the successor is to have all that is acknowledged. */
static void
test_shutdown_ends_the_wait_without_an_answer(void **state)
{
	guc_commit_quorum = false;
	shared_fixture_enter(SERVER_HANDED_OVER);
	write_something();
	is_awaiting_lease = true;
	meanwhile = shut_down_late;
	commit(NULL);
	assert_int_equal(sleeps, 3);
	assert_not_answered();
}

static void
test_exiting_session_does_not_wait_for_the_lease(void **state)
{
	write_something();
	lose_lease();
	proc_exit_inprogress = true;
	ASSERT_ERROR(commit(NULL), "does not hold the lease");
}

static void
test_second_phase_waits_for_the_lease(void **state)
{
	lose_lease();
	is_awaiting_lease = false;
	meanwhile = renew_lease_late;
	commits_begin_second_phase();
	assert_int_equal(sleeps, 3);
	callback(XACT_EVENT_ABORT, NULL);

	shared_fixture_enter(SERVER_HANDED_OVER);
	ASSERT_ERROR(commits_begin_second_phase(), "does not hold the lease");
}

static void
expect_no_wait(void)
{
	assert_int_equal(synchronous_commit, SYNCHRONOUS_COMMIT_OFF);
}

static void
test_what_does_not_wait(void **state)
{
	synchronous_commit = SYNCHRONOUS_COMMIT_OFF;

	/* Temporary tables only; hint bits only */
	top_xid = 1000;
	commit(expect_no_wait);
	XactLastRecEnd = WRITTEN;
	commit(expect_no_wait);

	write_something();
	MyBackendType = B_AUTOVAC_WORKER;
	commit(expect_no_wait);
	MyBackendType = B_BACKEND;

	write_something();
	guc_commit_quorum = false;
	commit(expect_no_wait);
	assert_answered();
}

/* ----------
 * Two phases
 * ----------
 */

static void
confirm_all(void)
{
	confirmed = FLUSHED;
}

static void
test_first_phase(void **state)
{
	synchronous_commit = SYNCHRONOUS_COMMIT_OFF;
	meanwhile = confirm_all;
	top_xid = 1000;
	callback(XACT_EVENT_PRE_PREPARE, NULL);
	assert_int_equal(synchronous_commit, SYNCHRONOUS_COMMIT_REMOTE_FLUSH);
	callback(XACT_EVENT_PREPARE, NULL);
	assert_int_equal(sleeps, 1);
	assert_answered();

	confirmed = sleeps = 0;
	meanwhile = confirm_without_client;
	callback(XACT_EVENT_PRE_PREPARE, NULL);
	InterruptHoldoffCount++;
	cancel();
	callback(XACT_EVENT_PREPARE, NULL);
	assert_not_answered();
}

/* Others have written more, but what is confirmed covers the record, unless it ends at a page. */
static void
test_first_phase_waits_once(void **state)
{
	static const struct
	{
		XLogRecPtr	begin;
		XLogRecPtr	confirmed;
		int			sleeps;
	}			rows[] = {
		{WRITTEN, COMMITTED, 0}, {WRITTEN, WRITTEN, 1}, {0x2FFFFF0, 0x3000000, 1}
	};

	meanwhile = confirm_all;
	for (int i = 0; i < lengthof(rows); i++)
	{
		ProcLastRecPtr = rows[i].begin;
		confirmed = rows[i].confirmed;
		sleeps = 0;
		callback(XACT_EVENT_PRE_PREPARE, NULL);
		callback(XACT_EVENT_PREPARE, NULL);
		assert_int_equal(sleeps, rows[i].sleeps);
	}
}

static void
test_second_phase(void **state)
{
	synchronous_commit = SYNCHRONOUS_COMMIT_OFF;
	commits_begin_second_phase();
	assert_int_equal(synchronous_commit, SYNCHRONOUS_COMMIT_REMOTE_FLUSH);
	XactLastRecEnd = WRITTEN;
	confirmed = WRITTEN;
	commits_end_second_phase();
	assert_int_equal(synchronous_commit, SYNCHRONOUS_COMMIT_OFF);
	commit(NULL);
	assert_answered();

	commits_begin_second_phase();
	XactLastRecEnd = COMMITTED;
	meanwhile = confirm_without_client;
	InterruptHoldoffCount++;
	cancel();
	commits_end_second_phase();
	assert_not_answered();
}

/* ----------
 * Doubt
 * ----------
 */

static void
open_database(void)
{
	if (sleeps == 3)
		shared_fixture_enter(SERVER_PRIMARY);
}

/* What it has inherited may be lost with it, until its own first record is not. */
static void
test_new_primary_lets_nobody_see_its_data(void **state)
{
	meanwhile = open_database;
	shared_fixture_enter(SERVER_AWAITING_QUORUM);
	commits_await_outcomes();
	assert_int_equal(sleeps, 3);
}

static void
confirm_one_abandoned(void)
{
	pg_atomic_fetch_sub_u32(&shared_state->failover.abandoned, 1);
}

static void
test_who_waits_for_abandoned_commits(void **state)
{
	meanwhile = confirm_one_abandoned;
	pg_atomic_write_u32(&shared_state->failover.abandoned, MaxConnections);
	assert_true(commits_await_reading());
	assert_int_equal(abandoned(), MaxConnections);
	assert_true(commits_await_writing());
	assert_int_equal(abandoned(), MaxConnections / 4 - 1);
	commits_await_outcomes();
	assert_int_equal(abandoned(), 0);
}

static void
strand_late(void)
{
	if (sleeps == 3)
		pg_atomic_write_u32(&shared_state->failover.stranding, STRANDED_READABLE);
}

static void
test_write_waits_until_the_leader_is_stranded(void **state)
{
	meanwhile = strand_late;
	shared_fixture_enter(SERVER_AWAITING_QUORUM);
	assert_false(commits_await_writing());
	assert_int_equal(sleeps, 3);
}

static void
leave_late(void)
{
	has_client_left = sleeps == 3;
}

static void
test_wait_ends_when_the_client_leaves(void **state)
{
	meanwhile = leave_late;
	shared_fixture_enter(SERVER_AWAITING_QUORUM);
	ASSERT_ERROR(commits_await_outcomes(), "connection to client lost");
	assert_int_equal(error.level, FATAL);
	assert_int_equal(sleeps, 3);
}

static void
raise_doubt(XLogRecPtr end)
{
	pg_atomic_write_u64(&shared_state->failover.doubt, end);
}

/* The client that tries again, and finds its row there. */
static void
test_no_answer_from_what_may_be_lost(void **state)
{
	commits_await_outcomes();
	raise_doubt(COMMITTED);
	meanwhile = confirm_late;
	commit(NULL);
	assert_int_equal(sleeps, 3);
	assert_answered();

	/* Who has read nothing can always ask how the server is. */
	confirmed = InvalidXLogRecPtr;
	raise_doubt(COMMITTED);
	commit(NULL);
	assert_int_equal(sleeps, 3);

	/* A later doubt includes the former ones, not the other way round. */
	raise_doubt(COMMITTED + 1);
	write_something();
	sleeps = 0;
	commit(NULL);
	assert_int_equal(doubt(), COMMITTED + 1);
}

static bool
is_error_sent(int code)
{
	ErrorData	message = {.elevel = ERROR,.sqlerrcode = code,.output_to_client = true};

	emit_log_hook(&message);
	assert_int_equal(is_disconnected, !message.output_to_client);
	return message.output_to_client;
}

static void
test_no_error_from_what_may_be_lost(void **state)
{
	raise_doubt(COMMITTED);
	assert_true(is_error_sent(ERRCODE_SYNTAX_ERROR));
	raise_doubt(InvalidXLogRecPtr);
	commits_await_outcomes();
	assert_true(is_error_sent(ERRCODE_UNIQUE_VIOLATION));
	raise_doubt(COMMITTED);
	assert_true(is_error_sent(ERRCODE_QUERY_CANCELED));
	assert_false(is_error_sent(ERRCODE_UNIQUE_VIOLATION));
}

/* What it has confirmed to its publisher would be permanently lost. */
static void
test_subscriptions(void **state)
{
	MyBackendType = B_BG_WORKER;
	is_logical_worker = true;
	synchronous_commit = SYNCHRONOUS_COMMIT_OFF;
	write_something();
	commit(expect_wait);

	/* It reads how far it has come; and it has applied COMMIT PREPARED. */
	raise_doubt(COMMITTED);
	confirmed = InvalidXLogRecPtr;
	meanwhile = confirm_late;
	commit(NULL);
	assert_int_equal(sleeps, 3);
	confirmed = InvalidXLogRecPtr;
	sleeps = 0;
	XactLastRecEnd = WRITTEN;
	commit(NULL);
	assert_int_equal(sleeps, 3);
	assert_answered();
}

/* ----------
 * Commits without a quorum
 * ----------
 */

/* Lets the transaction's WAL end at that distance from the committed position, with a limit of 1 kB. */
static void
write_at_distance(uint64 distance)
{
	guc_max_unconfirmed_kb = 1;
	synchronous_commit = wait_level = SYNCHRONOUS_COMMIT_OFF;
	confirmed = WRITTEN - distance;
	pg_atomic_write_u64(&shared_state->failover.committed, confirmed);
	write_something();
}

static void
test_permission_has_its_limits(void **state)
{
	write_at_distance(1024);
	commit(expect_no_wait);
	write_at_distance(1025);
	commit(expect_wait);

	/* A prohibition ends with its transaction. */
	write_at_distance(0);
	unconfirmed_forbid();
	commit(expect_wait);
	write_at_distance(0);
	commit(expect_no_wait);

	/* It may have read a commit that should have waited. */
	write_at_distance(0);
	raise_doubt(COMMITTED);
	commit(expect_wait);

	write_at_distance(0);
	MyBackendType = B_BG_WORKER;
	commit(expect_wait);
}

static void
test_subscription_waits_before_its_report(void **state)
{
	meanwhile = confirm_late;
	before_report();
	assert_int_equal(sleeps, 0);

	/* For another session's commit, and for its own */
	for (int is_own = 0; is_own <= 1; is_own++)
	{
		MyBackendType = is_own ? B_BG_WORKER : B_BACKEND;
		is_applying = is_own;
		write_at_distance(0);
		commit(expect_no_wait);
		sleeps = 0;
		before_report();
		assert_int_equal(sleeps, 3);
	}
}

/* A leader without standbys answers parallel queries too. */
static void
test_parallel_worker_leaves_the_wait_to_its_leader(void **state)
{
	MyBackendType = B_BG_WORKER;
	ParallelWorkerNumber = 0;
	shared_fixture_enter(SERVER_AWAITING_QUORUM);
	commit(NULL);
	assert_int_equal(sleeps, 0);
}

/* Nothing is ever open there. */
static void
test_workers_of_a_standby(void **state)
{
	MyBackendType = B_BG_WORKER;
	is_in_recovery = true;
	shared_fixture_enter(SERVER_AWAITING_QUORUM);
	commit(NULL);
	assert_int_equal(sleeps, 0);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_every_commit_waits),
		TEST(test_session_may_wait_for_more),
		TEST(test_no_answer_unless_confirmed),
		TEST(test_interrupt_after_confirmation),
		TEST(test_cancel_leaves_the_quorum_some_time),
		TEST(test_termination_leaves_it_none),
		TEST(test_only_shutdown_ends_the_wait),
		TEST(test_connection_ends_with_postmaster),
		TEST(test_wait_that_was_none),
		TEST(test_wait_ends_with_commit_quorum),
		TEST(test_single_node_flushes),
		TEST(test_commit_in_a_switchover_is_flushed),
		TEST(test_commit_waits_for_the_lease),
		TEST(test_interrupt_does_not_fail_a_commit_without_the_lease),
		TEST(test_interrupt_does_not_fail_a_paced_commit),
		TEST(test_no_cancel_is_reported_for_a_commit),
		TEST(test_cancel_reaches_the_wait_for_the_standbys),
		TEST(test_commit_without_client_ends_with_a_long_lapse),
		TEST(test_commit_with_client_outlasts_a_long_lapse),
		TEST(test_shutdown_ends_the_wait_without_an_answer),
		TEST(test_exiting_session_does_not_wait_for_the_lease),
		TEST(test_second_phase_waits_for_the_lease),
		TEST(test_what_does_not_wait),
		TEST(test_first_phase),
		TEST(test_first_phase_waits_once),
		TEST(test_second_phase),
		TEST(test_new_primary_lets_nobody_see_its_data),
		TEST(test_who_waits_for_abandoned_commits),
		TEST(test_write_waits_until_the_leader_is_stranded),
		TEST(test_wait_ends_when_the_client_leaves),
		TEST(test_no_answer_from_what_may_be_lost),
		TEST(test_no_error_from_what_may_be_lost),
		TEST(test_subscriptions),
		TEST(test_parallel_worker_leaves_the_wait_to_its_leader),
		TEST(test_permission_has_its_limits),
		TEST(test_subscription_waits_before_its_report),
		TEST(test_workers_of_a_standby),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, begin, NULL);
}
