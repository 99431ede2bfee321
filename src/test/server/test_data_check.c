/*-------------------------------------------------------------------------
 *
 * test_data_check.c
 *		Unit tests of the failover worker's verdict on a node's data, and of what it records
 *		of the node's progress.
 *
 * If this broke, a former primary that has lost WAL would not notice, and would help to elect a
 * node that lacks acknowledged commits; or a rejoin would discard such commits.
 * t/428_lost_wal.pl and t/404_discard_commits.pl show what becomes of the recorded positions.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "error_fixture.h"
#include "failover/data/data_check.h"
#include "failover/data/data_owner.h"
#include "failover/data/origin.h"
#include "failover/rejoin/rejoin_plan.h"
#include "failover/server/walsenders.h"
#include "failover/wal/progress.h"
#include "failover/wal/wal_tail.h"
#include "internals/wal_receiver.h"
#include "shared/members.h"
#include "shared_fixture.h"

#define TIMELINE	5
#define WAL_END		0x3000

/* What the worker has asked to be recorded; all zero: nothing. */
static RaftPosition confirmed;
static RaftPosition committed;

static XLogRecPtr on_a_quorum;
static MemberList members;

/* What the check of the data finds. */
static DataOwner owner;
static RaftPosition confirmed_before;
static WalTail tail;
static bool is_damage_new;

/* The verdict on who has written the data that the check has stored; ORIGIN_UNCLAIMED: none. */
static Origin stored_origin;

XLogRecPtr
GetFlushRecPtr(TimeLineID *insertTLI)
{
	*insertTLI = TIMELINE;
	return WAL_END;
}

/* A primary's replay has ended on the previous timeline. */
XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *replayTLI)
{
	bool		is_primary = lifecycle_has(GATE_OPEN);

	if (replayTLI != NULL)
		*replayTLI = is_primary ? TIMELINE - 1 : TIMELINE;
	return is_primary ? WAL_END / 3 : WAL_END;
}

XLogRecPtr
walsenders_committed(void)
{
	return on_a_quorum;
}

const MemberList *
members_current(void)
{
	return &members;
}

void
data_owner_record(const RaftView *view)
{
}

void
progress_limit_committed(uint64 timeline)
{
}

void
progress_raise_confirmed(const RaftPosition *position)
{
	confirmed = *position;
}

void
progress_raise_committed(const RaftPosition *position)
{
	committed = *position;
}

bool
members_are_of_view(const RaftView *view)
{
	return true;
}

bool
members_is_alone(const RaftView *view)
{
	return members.membership.count == 1;
}

DataOwner
data_owner_judge(const RaftView *view)
{
	return owner;
}

XLogRecPtr
wal_receiver_flushed(XLogRecPtr *last_chunk, TimeLineID *timeline)
{
	return WAL_END;
}

bool
progress_read_confirmed(RaftPosition *position)
{
	*position = confirmed_before;
	return position->timeline != 0;
}

void
progress_reset_confirmed(void)
{
}

void
progress_limit_confirmed(uint64 timeline)
{
}

WalTail
wal_tail_examine(char **damage)
{
	*damage = "It is damaged.";
	return tail;
}

WalTail
wal_tail_examine_to(const RaftPosition *end, char **damage)
{
	return wal_tail_examine(damage);
}

void
wal_tail_recover(const RaftDataMark *mark, bool has_all_commits)
{
}

void
origin_accept(TimeLineID timeline, XLogRecPtr end)
{
	stored_origin = ORIGIN_OWN;
}

void
origin_reject(Origin origin)
{
	stored_origin = origin;
}

bool
origin_observe_damage(XLogRecPtr position, bool follows_leader)
{
	return is_damage_new;
}

PostedNote
rejoin_plan_obstacle(uint64 leader_term)
{
	PostedNote	none = {0};

	return none;
}

void
failover_note_post(NoteTopic topic, PostedNote note)
{
}

void
failover_note_set(NoteTopic topic, const char *sentence)
{
}

/* With five nodes, a standby cannot tell from its own copy that a record is committed. */
static int
set_up(void **state)
{
	shared_fixture_begin();
	membership_from_setting(&members.membership, 5);
	shared_fixture_publish(RAFT_NO_NODE, TIMELINE, 0);
	shared_state->published.raft.standing = RAFT_MEMBER;
	shared_state->published.raft.quorum = 3;
	owner = OWNER_UNDISPUTED;
	memset(&confirmed_before, 0, sizeof(confirmed_before));
	tail = WAL_TAIL_EMPTY;
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

/* Lets the worker of a server in that state record once, while the commit position is as given. */
static void
record(ServerState state, TimeLineID timeline, XLogRecPtr lsn)
{
	memset(&confirmed, 0, sizeof(confirmed));
	memset(&committed, 0, sizeof(committed));
	shared_fixture_enter(state);
	on_a_quorum = lsn;
	shared_state->published.committed.timeline = timeline;
	shared_state->published.committed.lsn = lsn;
	data_check_record_progress(&shared_state->published);
}

/* InvalidXLogRecPtr means that nothing was recorded. */
static void
assert_recorded(RaftPosition position, XLogRecPtr lsn)
{
	assert_int_equal(position.lsn, lsn);
	assert_int_equal(position.timeline, lsn == InvalidXLogRecPtr ? 0 : TIMELINE);
}

static void
test_primary_records_all_that_it_has_flushed(void **state)
{
	record(SERVER_PRIMARY, TIMELINE, WAL_END - 1);
	assert_recorded(confirmed, WAL_END);
	record(SERVER_PRIMARY, TIMELINE, InvalidXLogRecPtr);
	assert_recorded(confirmed, WAL_END);
}

static void
test_primary_records_as_committed_what_a_quorum_has(void **state)
{
	record(SERVER_PRIMARY, TIMELINE, WAL_END - 1);
	assert_recorded(committed, WAL_END - 1);
	record(SERVER_PRIMARY, TIMELINE, WAL_END + 1);
	assert_recorded(committed, WAL_END);
	record(SERVER_PRIMARY, TIMELINE, InvalidXLogRecPtr);
	assert_recorded(committed, InvalidXLogRecPtr);
}

static void
test_standby_records_as_committed_only_what_it_has(void **state)
{
	record(SERVER_STREAMING, TIMELINE, WAL_END - 1);
	assert_recorded(committed, WAL_END - 1);
	record(SERVER_STREAMING, TIMELINE, WAL_END + 1);
	assert_recorded(committed, WAL_END);

	/* What a standby confirms is recorded by its walreceiver. */
	assert_recorded(confirmed, InvalidXLogRecPtr);
}

/* The standby's WAL may have diverged from that timeline. */
static void
test_standby_ignores_the_commits_of_another_timeline(void **state)
{
	record(SERVER_STREAMING, TIMELINE + 1, WAL_END);
	assert_recorded(committed, InvalidXLogRecPtr);
	record(SERVER_STREAMING, TIMELINE - 1, WAL_END);
	assert_recorded(committed, InvalidXLogRecPtr);
}

static void
test_unchecked_data_is_not_recorded(void **state)
{
	record(SERVER_STARTING, TIMELINE, WAL_END);
	assert_recorded(confirmed, InvalidXLogRecPtr);
	assert_recorded(committed, InvalidXLogRecPtr);
}

/* Returns the verdict on data of that origin at a start.  Data must be accepted if and only if it is sound. */
static DataVerdict
check_at_start(Origin origin)
{
	DataVerdict verdict;

	shared_fixture_enter(SERVER_STARTING);
	shared_state->lifecycle.origin = origin;
	stored_origin = ORIGIN_UNCLAIMED;
	verdict = data_check(&shared_state->published);
	assert_int_equal(stored_origin == ORIGIN_OWN, verdict == DATA_SOUND);
	return verdict;
}

/* Lets this node hear from another node that has the same database, and returns what is known of that node. */
static RaftPeerView *
hear(int32 node_id)
{
	shared_state->published.peers[node_id].last_heard_ns = now_ns;
	return &shared_state->published.peers[node_id];
}

static void
test_only_a_new_cluster_takes_any_data(void **state)
{
	RaftView   *view = &shared_state->published.raft;

	assert_int_equal(check_at_start(ORIGIN_PROMOTED), DATA_FOREIGN);
	view->standing = RAFT_MEMBER - 1;
	hear(1);
	assert_int_equal(check_at_start(ORIGIN_PROMOTED), DATA_UNCHECKED);
	hear(2);
	assert_int_equal(check_at_start(ORIGIN_PROMOTED), DATA_SOUND);
	assert_int_equal(check_at_start(ORIGIN_UNCLAIMED), DATA_SOUND);

	/* This node has been a member before. */
	view->max_promise_ns = 1;
	assert_int_equal(check_at_start(ORIGIN_PROMOTED), DATA_FOREIGN);
	view->max_promise_ns = 0;

	/* A single member shows that the cluster exists. */
	hear(3)->standing = RAFT_MEMBER;
	assert_int_equal(check_at_start(ORIGIN_PROMOTED), DATA_UNCHECKED);
	assert_int_equal(check_at_start(ORIGIN_UNCLAIMED), DATA_UNCHECKED);
}

static void
test_only_member_takes_foreign_data(void **state)
{
	membership_from_setting(&members.membership, 1);
	assert_int_equal(check_at_start(ORIGIN_PROMOTED), DATA_SOUND);
}

static void
test_unclaimed_data_cannot_replace_what_was_confirmed(void **state)
{
	assert_int_equal(check_at_start(ORIGIN_UNCLAIMED), DATA_SOUND);
	shared_state->published.raft.data_mark.is_set = true;
	assert_int_equal(check_at_start(ORIGIN_UNCLAIMED), DATA_FOREIGN);
	shared_state->published.raft.data_mark.is_set = false;
	confirmed_before.timeline = TIMELINE;
	assert_int_equal(check_at_start(ORIGIN_UNCLAIMED), DATA_FOREIGN);
	assert_int_equal(stored_origin, ORIGIN_PREDATES);
}

static void
test_another_database_needs_a_majority_with_data(void **state)
{
	RaftPeerView *third;

	owner = OWNER_OTHER_DATABASE;
	hear(1);
	assert_int_equal(check_at_start(ORIGIN_OWN), DATA_UNCHECKED);
	third = hear(2);
	assert_int_equal(check_at_start(ORIGIN_OWN), DATA_SOUND);
	third->is_witness = true;
	assert_int_equal(check_at_start(ORIGIN_OWN), DATA_UNCHECKED);
	third->is_witness = false;
	third->is_other_database = true;
	assert_int_equal(check_at_start(ORIGIN_OWN), DATA_UNCHECKED);
	third->is_other_database = false;
	third->differs = true;
	assert_int_equal(check_at_start(ORIGIN_OWN), DATA_UNCHECKED);
	third->differs = false;
	members.membership.members[2].wanted = RAFT_NODE_REPLICA;
	assert_int_equal(check_at_start(ORIGIN_OWN), DATA_UNCHECKED);
}

static void
test_only_voter_does_not_confirm_its_own_database(void **state)
{
	owner = OWNER_OTHER_DATABASE;
	membership_from_setting(&members.membership, 2);
	members.membership.members[1].wanted = RAFT_NODE_REPLICA;
	assert_int_equal(check_at_start(ORIGIN_OWN), DATA_UNCHECKED);
	hear(1);
	assert_int_equal(check_at_start(ORIGIN_OWN), DATA_SOUND);
	owner = OWNER_OTHER_CLUSTER;
	assert_int_equal(check_at_start(ORIGIN_OWN), DATA_UNCHECKED);
}

static void
test_only_an_incomplete_record_may_be_missing(void **state)
{
	confirmed_before.timeline = TIMELINE;
	confirmed_before.lsn = WAL_END + 1;
	assert_int_equal(check_at_start(ORIGIN_OWN), DATA_SOUND);
	tail = WAL_TAIL_DAMAGED;
	assert_int_equal(check_at_start(ORIGIN_OWN), DATA_INCOMPLETE);
	assert_int_equal(stored_origin, ORIGIN_SHORT);
	confirmed_before.lsn = WAL_END;
	assert_int_equal(check_at_start(ORIGIN_OWN), DATA_SOUND);
}

/* Starts a standby of node 1, whose WAL ends where this node's does.  Returns the leader's position. */
static RaftPosition *
follow(void)
{
	RaftPosition *of_leader = &hear(1)->position;

	assert_int_equal(check_at_start(ORIGIN_OWN), DATA_SOUND);
	shared_fixture_publish(1, TIMELINE, 0);
	shared_fixture_enter(SERVER_STREAMING);
	of_leader->timeline = TIMELINE;
	of_leader->lsn = WAL_END;
	assert_int_equal(data_check(&shared_state->published), DATA_SOUND);
	return of_leader;
}

static DataVerdict
check_after(int seconds)
{
	now_ns += seconds * CLOCK_NS_PER_S;
	return data_check(&shared_state->published);
}

static void
test_more_wal_than_the_leader_has_is_foreign(void **state)
{
	RaftPosition *of_leader = follow();

	assert_int_equal(check_after(10), DATA_SOUND);
	of_leader->lsn--;
	assert_int_equal(check_after(10), DATA_SOUND);
	assert_int_equal(check_after(1), DATA_SOUND);
	assert_int_equal(check_after(1), DATA_FOREIGN);
	assert_int_equal(stored_origin, ORIGIN_MISMATCH);
}

static void
test_damage_that_returns_is_foreign(void **state)
{
	(void) follow();
	tail = WAL_TAIL_DAMAGED;
	is_damage_new = true;
	assert_int_equal(check_after(10), DATA_SOUND);
	assert_int_equal(check_after(2), DATA_INCOMPLETE);
	assert_int_equal(stored_origin, ORIGIN_OWN);
	is_damage_new = false;
	assert_int_equal(check_after(0), DATA_FOREIGN);
	assert_int_equal(stored_origin, ORIGIN_MISMATCH);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_primary_records_all_that_it_has_flushed),
		TEST(test_primary_records_as_committed_what_a_quorum_has),
		TEST(test_standby_records_as_committed_only_what_it_has),
		TEST(test_standby_ignores_the_commits_of_another_timeline),
		TEST(test_unchecked_data_is_not_recorded),
		TEST(test_only_a_new_cluster_takes_any_data),
		TEST(test_only_member_takes_foreign_data),
		TEST(test_unclaimed_data_cannot_replace_what_was_confirmed),
		TEST(test_another_database_needs_a_majority_with_data),
		TEST(test_only_voter_does_not_confirm_its_own_database),
		TEST(test_only_an_incomplete_record_may_be_missing),
		TEST(test_more_wal_than_the_leader_has_is_foreign),
		TEST(test_damage_that_returns_is_foreign),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
