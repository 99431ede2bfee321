/*-------------------------------------------------------------------------
 *
 * test_failover_worker.c
 *		Unit tests of the worker that makes this server what the election wants it
 *		to be.
 *
 * If this broke, a server would be promoted before it has replayed what it has
 * confirmed, let clients see what may be lost, or go on as a primary that leads no
 * more.
 *
 * The test is node SELF.  What others do happens while the worker waits, one step
 * each time.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/xlogrecovery.h"
#include "compat.h"
#include "error_fixture.h"
#include "failover/worker/archive.h"
#include "failover/worker/data_check.h"
#include "failover/worker/switchover.h"
#include "failover/origin.h"
#include "failover/position.h"
#include "failover/postmaster/rejoin.h"
#include "failover/timelines.h"
#include "failover/worker/wal_digest.h"
#include "failover/worker/wal_tail.h"
#include "failover/walsenders.h"
#include "files_fixture.h"
#include "postmaster/bgwriter.h"
#include "process/worker.h"
#include "replication/walreceiver.h"
#include "shared_fixture.h"
#include "storage/proc.h"
#include "storage/procsignal.h"
#include "worker_fixture.h"

#define TERM			8		/* in which this node is elected */
#define WITHIN			UINT64CONST(0x3000100)
#define RECEIVER_PID	4712
#define POSTMASTER_PID	4713
#define READER_PID		4714

extern void pg_leader_failover_main(Datum main_arg);

static bool is_in_recovery;
static XLogRecPtr replayed;		/* on timeline 5 */
static XLogRecPtr received;
static XLogRecPtr committed;
static TimeLineID own_timeline; /* of a primary */
static int	checkpoints;
static int	last_signal;		/* to walreceiver or postmaster */
static int	exit_code;
static WalRcvData receiver;

/* One that reads, and one that does not. */
static PGPROC sessions[] = {{.pid = READER_PID,.xmin = FirstNormalTransactionId}, {.pid = READER_PID + 1}};
static PROC_HDR processes = {.allProcs = sessions,.allProcCount = lengthof(sessions)};
static int	conflicts;
static int	replies_forced;

/* What failover_worker.c needs of the server, and of its neighbours. */
WalRcvData *WalRcv = &receiver;
PROC_HDR   *ProcGlobal = &processes;
pid_t		PostmasterPid = POSTMASTER_PID;
MemoryContext CurrentMemoryContext;
MemoryContext TopMemoryContext;
static char conninfo[] = "dbname=replication";
char	   *PrimaryConnInfo = conninfo;

void
WalRcvForceReply(void)
{
	replies_forced++;
}

void
worker_begin(WorkerKind kind)
{
	assert_int_equal(kind, WORKER_FAILOVER);
}

void
proc_exit(int code)
{
	exit_code = code;
	worker_fixture_exit(0);
}

int
WaitLatch(Latch *latch, int wakeEvents, long timeout, uint32 wait_event_info)
{
	now_ns += (uint64) timeout * CLOCK_NS_PER_MS;
	worker_fixture_wait();
	return 0;
}

void
ConditionVariablePrepareToSleep(ConditionVariable *cv)
{
}

void *
MemoryContextAllocZero(MemoryContext context, Size size)
{
	return calloc(1, size);
}

FILE *
AllocateFile(const char *name, const char *mode)
{
	return fopen(name, mode);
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
	assert_int_equal(signal_number, pid == RECEIVER_PID ? SIGTERM : SIGUSR1);
	assert_true(pid == RECEIVER_PID || pid == POSTMASTER_PID);
	last_signal = signal_number;
	return 0;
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
	return is_in_recovery;
}

XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *replayTLI)
{
	if (replayTLI != NULL)
		*replayTLI = 5;
	return replayed;
}

XLogRecPtr
GetWalRcvFlushRecPtr(XLogRecPtr *latestChunkStart, TimeLineID *receiveTLI)
{
	return received;
}

XLogRecPtr
position_received(XLogRecPtr *replayed_end, TimeLineID *timeline)
{
	*replayed_end = GetXLogReplayRecPtr(timeline);
	if (received > replayed)
		*timeline = TERM;
	return received;
}

XLogRecPtr
GetFlushRecPtr(TimeLineID *insertTLI)
{
	return WITHIN;
}

TimeLineID
GetWALInsertionTimeLine(void)
{
	return own_timeline;
}

RecoveryPauseState
GetRecoveryPauseState(void)
{
	return RECOVERY_NOT_PAUSED;
}

bool
PromoteIsTriggered(void)
{
	return false;
}

void
SetRecoveryPause(bool recoveryPause)
{
}

void
WakeupRecovery(void)
{
}

/* Its last parameter's type depends on the version. */
extern int	send_signal(pid_t pid, ProcSignalReason reason, int backend) asm("SendProcSignal");

int
send_signal(pid_t pid, ProcSignalReason reason, int backend)
{
	assert_int_equal(pid, READER_PID);
	assert_int_equal(reason, PROCSIG_RECOVERY_CONFLICT_SNAPSHOT);
	conflicts++;
	return 0;
}

void
RequestCheckpoint(int flags)
{
	checkpoints++;
}

XLogRecPtr
walsenders_committed(void)
{
	return committed;
}

XLogRecPtr
walsenders_flushed_by(int32 node_id)
{
	return InvalidXLogRecPtr;
}

DataVerdict
data_check(const PublishedState *published)
{
	return DATA_SOUND;
}

void
data_check_record_progress(const PublishedState *published)
{
}

void
origin_note_shutdown(void)
{
}

static TimeLineID recorded_grant;

void
origin_grant(TimeLineID timeline)
{
	assert_false(files_exist(PROMOTE_SIGNAL_FILE));
	recorded_grant = timeline;
}

long
archive_watch(void)
{
	return 1000;
}

void
wal_digest_serve(void)
{
}

bool
switchover_carry_out(void)
{
	return false;
}

static bool is_shutting_down;

bool
shutdown_is_under_way(void)
{
	return is_shutting_down;
}

void
shutdown_close_primary(void)
{
}

static bool may_rejoin;
static RejoinNeed planned;

bool
rejoin_may_begin(uint64 leader_term)
{
	assert_int_equal(leader_term, TERM);
	return may_rejoin;
}

void
rejoin_plan(RejoinNeed need, int32 leader_id, uint64 leader_term)
{
	assert_int_equal(leader_id, 1);
	assert_int_equal(leader_term, TERM);
	planned = need;
}

bool
HotStandbyActive(void)
{
	return true;
}

WalTail
wal_tail_examine(char **damage)
{
	return WAL_TAIL_EMPTY;
}

void
rejoin_report(void)
{
}

/* A standby that follows nobody yet. */
static int
set_up(void **state)
{
	files_begin();
	shared_fixture_begin();
	shared_fixture_publish(RAFT_NO_NODE, TERM, 0);
	config_commit_quorum = is_in_recovery = true;
	replayed = received = WITHIN;
	committed = InvalidXLogRecPtr;
	own_timeline = 0;
	checkpoints = conflicts = last_signal = 0;
	exit_code = -1;
	receiver.pid = 0;
	is_shutting_down = false;
	may_rejoin = true;
	planned = REJOIN_NOT_NEEDED;
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	files_end();
	return 0;
}

static void
run(const Step *steps)
{
	worker_fixture_run(pg_leader_failover_main, steps);
}

/* ----------
 * Promotion
 * ----------
 */

static uint64
asked_timeline(void)
{
	return pg_atomic_read_u64(&shared_state->failover.asked_timeline);
}

static void
receiver_ends(void)
{
	assert_int_equal(asked_timeline(), 0);
	assert_int_equal(last_signal, SIGTERM);
	assert_int_equal(pg_atomic_read_u32(&shared_state->failover.is_held), 1);
	receiver.pid = 0;
}

static void
replay_ends(void)
{
	assert_int_equal(asked_timeline(), 0);
	replayed = received;
}

static void
ticker_agrees(void)
{
	assert_int_equal(asked_timeline(), TERM);
	assert_true(files_exist(XLOGDIR "/00000006.history"));
	assert_true(files_exist(XLOGDIR "/00000007.history"));
	assert_false(files_exist(XLOGDIR "/00000008.history"));
	assert_false(files_exist(PROMOTE_SIGNAL_FILE));
	pg_atomic_write_u64(&shared_state->failover.granted_timeline, TERM);
	pg_atomic_write_u64(&shared_state->failover.asked_timeline, 0);
}

static void
server_is_asked(void)
{
	assert_true(files_exist(PROMOTE_SIGNAL_FILE));
	assert_int_equal(last_signal, SIGUSR1);
	assert_int_equal(recorded_grant, TERM);
}

/* What the node has confirmed, and nothing else may come after that. */
static void
test_all_is_replayed_before_a_promotion(void **state)
{
	static const Step steps[] = {
		receiver_ends, replay_ends, ticker_agrees, server_is_asked, NULL
	};

	shared_fixture_publish(SELF, TERM, CLOCK_NS_PER_S);
	shared_state->published.raft.promote_to = TERM;
	receiver.pid = RECEIVER_PID;
	replayed = received - 1;
	run(steps);
}

static void
time_passes(void)
{
	assert_int_equal(conflicts, 0);
	now_ns += CLOCK_NS_PER_S;
}

static void
reader_is_told(void)
{
	assert_int_equal(conflicts, 1);
}

static void
assert_problem(const char *words)
{
	char		problem[SHARED_NOTE_SIZE];

	failover_state_read_problem(&shared_state->failover, problem);
	if (words[0] == '\0')
		assert_string_equal(problem, "");
	else
		assert_non_null(strstr(problem, words));
}

static void
nothing_is_said_yet(void)
{
	assert_problem("");
	now_ns += 10 * CLOCK_NS_PER_S;
}

static void
log_is_named(void)
{
	assert_problem("receives no WAL from node");
}

/* As on a full disk: one receiver after the other ends. */
static void
test_no_receiver_lives(void **state)
{
	static const Step steps[] = {nothing_is_said_yet, log_is_named, NULL};

	shared_fixture_publish(SELF + 1, TERM, 0);
	run(steps);
}

static void
still_nothing_is_said(void)
{
	assert_problem("");
}

static void
test_server_that_still_reads_its_own_wal(void **state)
{
	static const Step steps[] = {nothing_is_said_yet, still_nothing_is_said, NULL};

	shared_fixture_publish(SELF + 1, TERM, 0);
	received = InvalidXLogRecPtr;
	run(steps);
}

/* Otherwise it would last for as long as max_standby_streaming_delay says. */
static void
test_query_that_holds_up_replay(void **state)
{
	static const Step steps[] = {time_passes, reader_is_told, NULL};

	shared_fixture_publish(SELF, TERM, CLOCK_NS_PER_S);
	shared_state->published.raft.promote_to = TERM;
	replayed = received - 2;
	run(steps);
}

/* ----------
 * Primaries
 * ----------
 */

static bool
is_open(void)
{
	return pg_atomic_read_u32(&shared_state->failover.is_open) != 0;
}

static void
nobody_has_it(void)
{
	assert_false(is_open());
	assert_int_equal(timelines_joined(), TERM);
	committed = WITHIN - 1;
}

static void
standby_has_it(void)
{
	assert_false(is_open());
	committed = WITHIN;
}

static void
clients_come(void)
{
	assert_true(is_open());
	assert_int_equal(checkpoints, 1);
}

static void
set_wal_writer(bool runs)
{
#if PG_VERSION_NUM >= 180000
	processes.walwriterProc = runs ? 0 : INVALID_PROC_NUMBER;
#else
	processes.walwriterLatch = runs ? &sessions[0].procLatch : NULL;
#endif
}

static void
promote_server(TimeLineID timeline)
{
	set_wal_writer(true);
	is_in_recovery = false;
	own_timeline = timeline;
	shared_fixture_publish(SELF, TERM, CLOCK_NS_PER_S);
	pg_atomic_write_u64(&shared_state->failover.granted_timeline, TERM);
}

static void
test_first_own_record_is_committed_before_clients_come(void **state)
{
	static const Step steps[] = {nobody_has_it, standby_has_it, clients_come, NULL};

	promote_server(TERM);
	run(steps);
	assert_int_equal(exit_code, 0);
}

static void
postmaster_sees_promotion(void)
{
	assert_int_equal(exit_code, -1);
	set_wal_writer(true);
}

/* By pg_promote(), or by a timeline that somebody else has made. */
static void
test_promotion_that_nobody_has_elected(void **state)
{
	static const Step steps[] = {postmaster_sees_promotion, NULL};

	promote_server(TERM - 1);
	set_wal_writer(false);
	committed = WITHIN;
	run(steps);
	assert_int_equal(exit_code, 2);
	assert_false(is_open());
}

/* Status 2 has PostgreSQL end all sessions. */
static void
test_primary_that_leads_no_more(void **state)
{
	static const Step none[] = {NULL};

	promote_server(TERM);
	pg_atomic_write_u32(&shared_state->failover.is_open, 1);
	shared_fixture_publish(1, TERM + 1, 0);
	shared_state->published.raft.must_stop = true;
	run(none);
	assert_int_equal(exit_code, 2);
}

/* The ticker has heard of the shutdown first, and has resigned. */
static void
test_shutdown_does_not_become_a_crash(void **state)
{
	static const Step none[] = {NULL};

	promote_server(TERM);
	shared_fixture_publish(RAFT_NO_NODE, TERM, 0);
	shared_state->published.raft.must_stop = is_shutting_down = true;
	run(none);
	assert_int_equal(exit_code, 0);
}

/* ----------
 * Standbys
 * ----------
 */

static void
receiver_is_told(void)
{
	assert_int_equal(last_signal, 0);
	assert_int_equal(pg_atomic_read_u64(&shared_state->failover.leaving),
					 FOLLOWING(RECEIVER_PID, 1));
	assert_true(replies_forced > 0);
	now_ns += CLOCK_NS_PER_S / 2;
}

/* It has not heard that. */
static void
receiver_is_replaced(void)
{
	assert_int_equal(last_signal, SIGTERM);
	last_signal = 0;
	pg_atomic_write_u64(&shared_state->failover.following, FOLLOWING(RECEIVER_PID, 2));
}

static void
receiver_stays(void)
{
	assert_int_equal(last_signal, 0);
}

static void
test_new_leader_is_followed(void **state)
{
	static const Step steps[] = {receiver_is_told, receiver_is_replaced, receiver_stays, NULL};

	shared_fixture_publish(2, TERM, 0);
	receiver.pid = RECEIVER_PID;
	pg_atomic_write_u64(&shared_state->failover.following, FOLLOWING(RECEIVER_PID, 1));
	run(steps);
}

/* ----------
 * Data that cannot follow
 * ----------
 */

static void
ticker_marks_data(void)
{
	assert_int_equal(planned, REJOIN_NOT_NEEDED);
	assert_int_equal(pg_atomic_read_u32(&shared_state->failover.mark), MARK_WANTED);
	pg_atomic_write_u32(&shared_state->failover.mark, MARK_DONE);
}

/* How far it had come has to be durable first, or the node's vote could lose commits. */
static void
test_data_is_marked_before_it_is_replaced(void **state)
{
	static const Step steps[] = {ticker_marks_data, NULL};

	shared_fixture_publish(1, TERM, 0);
	pg_atomic_write_u32(&shared_state->failover.rejoin_need, REJOIN_DIVERGED);
	run(steps);
	assert_int_equal(planned, REJOIN_DIVERGED);
	assert_int_equal(exit_code, 2);
}

static void
need_passes(void)
{
	ticker_marks_data();
	pg_atomic_write_u32(&shared_state->failover.rejoin_need, REJOIN_NOT_NEEDED);
}

static void
test_mark_without_a_rejoin_ends_in_a_restart(void **state)
{
	static const Step steps[] = {need_passes, NULL};

	shared_fixture_publish(1, TERM, 0);
	pg_atomic_write_u32(&shared_state->failover.rejoin_need, REJOIN_DIVERGED);
	run(steps);
	assert_int_equal(planned, REJOIN_NOT_NEEDED);
	assert_int_equal(exit_code, 2);
}

static void
nothing_is_marked(void)
{
	assert_int_equal(pg_atomic_read_u32(&shared_state->failover.mark), MARK_NOT_WANTED);
}

static void
test_data_is_left_to_a_human(void **state)
{
	static const Step steps[] = {nothing_is_marked, nothing_is_marked, NULL};

	shared_fixture_publish(1, TERM, 0);
	pg_atomic_write_u32(&shared_state->failover.rejoin_need, REJOIN_DIVERGED);
	may_rejoin = false;
	run(steps);
	assert_int_equal(planned, REJOIN_NOT_NEEDED);
}

static void
goes_astray(void)
{
	pg_atomic_write_u32(&shared_state->failover.is_astray, 1);
}

static void
has_lived_for_a_while(void)
{
	assert_int_equal(exit_code, -1);
	now_ns += 10 * CLOCK_NS_PER_S;
}

/* It may go astray again as soon as it has started, and restarts end sessions. */
static void
test_recovery_that_waits_for_a_dead_end(void **state)
{
	static const Step steps[] = {goes_astray, has_lived_for_a_while, NULL};

	shared_fixture_publish(1, TERM, 0);
	run(steps);
	assert_int_equal(exit_code, 2);
	assert_int_equal(planned, REJOIN_NOT_NEEDED);
}

static void
fork_arrives(void)
{
	received = replayed + 100;
}

/* A restart before that would change nothing, and be repeated for ever. */
static void
test_torn_record_restarts_once_the_fork_has_arrived(void **state)
{
	static const Step steps[] = {fork_arrives, NULL};

	shared_fixture_publish(1, TERM, 0);
	timelines_join(TERM);
	pg_atomic_write_u32(&shared_state->failover.missed_timeline, TERM);
	run(steps);
	assert_int_equal(exit_code, 2);
	assert_true(received > replayed);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_all_is_replayed_before_a_promotion),
		TEST(test_no_receiver_lives),
		TEST(test_server_that_still_reads_its_own_wal),
		TEST(test_query_that_holds_up_replay),
		TEST(test_first_own_record_is_committed_before_clients_come),
		TEST(test_promotion_that_nobody_has_elected),
		TEST(test_primary_that_leads_no_more),
		TEST(test_shutdown_does_not_become_a_crash),
		TEST(test_new_leader_is_followed),
		TEST(test_data_is_marked_before_it_is_replaced),
		TEST(test_mark_without_a_rejoin_ends_in_a_restart),
		TEST(test_data_is_left_to_a_human),
		TEST(test_recovery_that_waits_for_a_dead_end),
		TEST(test_torn_record_restarts_once_the_fork_has_arrived),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
