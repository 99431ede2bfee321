/*-------------------------------------------------------------------------
 *
 * test_walsenders.c
 *		Unit tests of how a primary counts the copies of its WAL, and of how far consumers may read.
 *
 * If this broke, a commit would be acknowledged that too few nodes have.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/xlog.h"
#include "error_fixture.h"
#include "access/xlogrecovery.h"
#include "failover/consumers/consumer_gate.h"
#include "failover/server/walsenders.h"
#include "failover/wal/progress.h"
#include "list_fixture.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"
#include "shared_fixture.h"

#define TERM			7
#define OWN				1000	/* the end of the first own record */
#define SENDERS			5
#define PID(sender)		(100 + (sender))

static bool is_in_recovery;
static XLogRecPtr flushed;
static RaftMembership membership;
static void (*before_flush) (void); /* while the flush position is read */

/* What walsenders.c needs of the server. */
WalSndCtlData *WalSndCtl;
int			max_wal_senders = SENDERS;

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
GetFlushRecPtr(TimeLineID *insertTLI)
{
	assert_false(is_in_recovery);
	*insertTLI = TERM;
	if (before_flush != NULL)
		before_flush();
	return flushed;
}

/* What consumer_gate.c needs besides. */
static RaftPosition recorded;

RaftPosition
progress_read_committed(void)
{
	return recorded;
}

TimeLineID
GetWALInsertionTimeLine(void)
{
	return TERM;
}

XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *replayTLI)
{
	*replayTLI = TERM;
	return flushed;
}

/* Timeline TERM + 2 has forked from TERM at OWN.  No other timeline has a history file here. */
List *
readTimeLineHistory(TimeLineID targetTLI)
{
	TimeLineHistoryEntry *own = calloc(1, sizeof(*own));
	TimeLineHistoryEntry *parent;

	own->tli = targetTLI;
	if (targetTLI != TERM + 2)
		return lappend(NIL, own);
	parent = calloc(1, sizeof(*parent));
	parent->tli = TERM;
	parent->end = own->begin = OWN;
	return lappend(lappend(NIL, own), parent);
}

/* Commits count by that membership from now on. */
static void
count_by(const RaftMembership *next)
{
	RaftCommitRule rule;

	raft_commit_rule_of(next, SELF, &rule);
	failover_state_set_rule(&shared_state->failover, &rule);
}

static void
count_by_nodes(int count)
{
	membership_from_setting(&membership, count);
	count_by(&membership);
}

/* A primary that has just been promoted; walsender i serves node i. */
static int
set_up(void **state)
{
	shared_fixture_begin();
	WalSndCtl = calloc(1, sizeof(WalSndCtlData) + SENDERS * sizeof(WalSnd));
	for (int i = 0; i < SENDERS; i++)
	{
		SpinLockInit(&WalSndCtl->walsnds[i].mutex);
		WalSndCtl->walsnds[i].pid = PID(i);
		pg_atomic_write_u32(&shared_state->failover.followers[i], PID(i));
	}
	pg_atomic_write_u64(&shared_state->failover.granted_timeline, TERM);
	is_in_recovery = false;
	before_flush = NULL;
	flushed = OWN;
	assert_int_equal(walsenders_committed(), 0);
	count_by_nodes(NODE_COUNT);
	flushed = OWN + 100;
	return 0;
}

static int
tear_down(void **state)
{
	free(WalSndCtl);
	shared_fixture_end();
	return 0;
}

static void
report(int sender, XLogRecPtr lsn)
{
	WalSndCtl->walsnds[sender].flush = lsn;
}

static void
test_nothing_before_the_first_own_record(void **state)
{
	report(1, OWN - 1);
	assert_int_equal(walsenders_committed(), 0);
	report(1, OWN);
	assert_int_equal(walsenders_committed(), OWN);
}

static void
test_only_other_members_count(void **state)
{
	WalSndCtl->lsn[SYNC_REP_WAIT_FLUSH] = flushed;
	report(SELF, flushed);
	pg_atomic_write_u32(&shared_state->failover.followers[1], 0);
	report(1, flushed);
	assert_false(walsenders_have_committed(OWN));
}

static void
test_quorum_follows_the_size_of_the_cluster(void **state)
{
	count_by_nodes(5);
	report(4, OWN + 20);
	assert_int_equal(walsenders_committed(), 0);
	report(2, OWN + 10);
	assert_int_equal(walsenders_committed(), OWN + 10);
	count_by_nodes(1);
	assert_int_equal(walsenders_committed(), flushed);
}

static void
test_position_never_decreases(void **state)
{
	report(1, OWN + 10);
	assert_true(walsenders_have_committed(OWN + 10));
	WalSndCtl->walsnds[1].pid = 0;
	report(2, OWN);
	assert_int_equal(walsenders_committed(), OWN + 10);
	assert_false(walsenders_have_committed(OWN + 11));
}

static void
test_only_an_elected_primary_commits(void **state)
{
	report(1, flushed);
	is_in_recovery = true;
	assert_int_equal(walsenders_committed(), 0);
	is_in_recovery = false;
	pg_atomic_write_u64(&shared_state->failover.granted_timeline, 0);
	assert_int_equal(walsenders_committed(), 0);
}

static void
test_nothing_before_the_first_rule(void **state)
{
	pg_atomic_write_u64(&shared_state->failover.rule_changes, 0);
	report(1, flushed);
	report(2, flushed);
	assert_int_equal(walsenders_committed(), 0);
}

static void
test_only_voters_count(void **state)
{
	membership_from_setting(&membership, 4);
	membership.members[2].role = RAFT_NODE_WITNESS;
	membership.members[3].role = RAFT_NODE_REPLICA;
	count_by(&membership);
	report(2, flushed);
	report(3, flushed);
	assert_int_equal(walsenders_committed(), 0);
	report(1, OWN + 10);
	assert_int_equal(walsenders_committed(), OWN + 10);
}

static void
test_stream_of_a_replaced_server(void **state)
{
	membership.members[1].incarnation = 42;
	count_by(&membership);
	report(1, flushed);
	assert_int_equal(walsenders_committed(), 0);
	assert_int_equal(walsenders_confirmed_by(1, 42), 0);

	pg_atomic_write_u64(&shared_state->failover.incarnations[1], 42);
	assert_int_equal(walsenders_confirmed_by(1, 42), flushed);
	assert_int_equal(walsenders_confirmed_by(1, 0), 0);
	assert_int_equal(walsenders_committed(), flushed);
}

static void
add_voters(void)
{
	count_by_nodes(NODE_COUNT);
}

/* The change has not carried over what was flushed after it. */
static void
test_rule_is_read_after_the_flush(void **state)
{
	count_by_nodes(1);
	before_flush = add_voters;
	assert_int_equal(walsenders_committed(), 0);
}

/* Checks how far a consumer may read the WAL of a timeline, and whether that limit can never grow. */
static void
assert_limit(TimeLineID timeline, XLogRecPtr limit, bool is_final)
{
	bool		is_found_final = !is_final;

	assert_int_equal(consumer_gate_limit(timeline, &is_found_final), limit);
	assert_int_equal(is_found_final, is_final);
}

static void
test_consumer_gets_nothing_that_a_failover_has_discarded(void **state)
{
	RaftPosition *committed = &shared_state->published.committed;

	is_in_recovery = guc_commit_quorum = true;
	committed->timeline = TERM + 2;
	committed->lsn = OWN + 50;
	assert_limit(TERM + 2, OWN + 50, false);
	assert_limit(TERM, OWN, true);
	assert_limit(TERM + 1, InvalidXLogRecPtr, true);
	assert_limit(TERM + 3, InvalidXLogRecPtr, false);

	/* Until the history file has arrived, the fork is unknown. */
	committed->timeline = TERM + 3;
	assert_limit(TERM, InvalidXLogRecPtr, false);
}

static void
test_standby_without_a_leader_serves_what_it_has_recorded(void **state)
{
	is_in_recovery = guc_commit_quorum = true;
	recorded.timeline = TERM;
	recorded.lsn = OWN;
	assert_limit(TERM, OWN, false);
	recorded.timeline = TERM + 2;
	assert_limit(TERM, InvalidXLogRecPtr, false);
}

static void
test_wal_is_withheld_for_a_quorum_or_for_slots(void **state)
{
	guc_commit_quorum = false;
	guc_failover_slots = true;
	assert_limit(TERM, InvalidXLogRecPtr, false);
	guc_failover_slots = false;
	assert_limit(TERM, PG_UINT64_MAX, false);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_nothing_before_the_first_own_record),
		TEST(test_only_other_members_count),
		TEST(test_quorum_follows_the_size_of_the_cluster),
		TEST(test_position_never_decreases),
		TEST(test_only_an_elected_primary_commits),
		TEST(test_nothing_before_the_first_rule),
		TEST(test_only_voters_count),
		TEST(test_stream_of_a_replaced_server),
		TEST(test_rule_is_read_after_the_flush),
		TEST(test_consumer_gets_nothing_that_a_failover_has_discarded),
		TEST(test_standby_without_a_leader_serves_what_it_has_recorded),
		TEST(test_wal_is_withheld_for_a_quorum_or_for_slots),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
