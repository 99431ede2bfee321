/*-------------------------------------------------------------------------
 *
 * test_wal_retention.c
 *		Unit tests of the facts by which a server keeps WAL, from its membership and its files to the slot.
 *
 * If this broke, the rules of retention would be right, but a primary would still remove the WAL that its next
 * commit needs.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "../ctl/titled_rows.h"
#include "access/xlogrecovery.h"
#include "error_fixture.h"
#include "failover/retention/wal_retention.h"
#include "failover/server/walsenders.h"
#include "failover/wal/position.h"
#include "failover/wal/progress.h"
#include "failover/wal/wal_files.h"
#include "files_fixture.h"
#include "internals/control_file.h"
#include "internals/process_table.h"
#include "internals/server_slot.h"
#include "shared/members.h"
#include "shared_fixture.h"

/* Positions are numbers of segments.  pg_wal has those from OLDEST to LAST. */
#define SEGMENT_BYTES	(1024 * 1024)
#define OLDEST			10
#define COMMITTED		90
#define LAST			99
#define NO_SLOT			0

struct RetentionRow
{
	const char *title;
	XLogSegNo	kept;
	const char *roles;			/* by node: Voter, Replica, Witness, or
								 * Joining to become a voter */
	XLogSegNo	streamed[5];	/* by node, as its walsender knows */
	XLogSegNo	reported[5];	/* by node, as its datagrams tell */
	bool		is_silent;		/* those datagrams are old */
	bool		is_standby;		/* this node follows node 1 */
	bool		has_no_leader;
	int			member_limit;	/* pg_leader.member_wal_keep_size */
};

static const struct RetentionRow *row;
static XLogRecPtr slot_position;

/* What wal_retention.c needs of the server. */
int			wal_segment_size = SEGMENT_BYTES;
int			max_wal_size_mb = 0;
int			max_slot_wal_keep_size_mb = -1;
int			wal_keep_size_mb = 0;

bool
RecoveryInProgress(void)
{
	return row->is_standby;
}

XLogRecPtr
GetFlushRecPtr(TimeLineID *insertTLI)
{
	if (insertTLI != NULL)
		*insertTLI = 1;
	return LAST * SEGMENT_BYTES;
}

XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *replayTLI)
{
	return GetFlushRecPtr(replayTLI);
}

bool
tliInHistory(TimeLineID tli, List *expectedTLEs)
{
	return tli == 1;
}

XLogRecPtr
tliSwitchPoint(TimeLineID tli, List *history, TimeLineID *nextTLI)
{
	return InvalidXLogRecPtr;
}

XLogRecPtr
position_received(XLogRecPtr *replayed, TimeLineID *timeline)
{
	return *replayed = GetFlushRecPtr(timeline);
}

XLogRecPtr
walsenders_committed(void)
{
	return COMMITTED * SEGMENT_BYTES;
}

XLogRecPtr
walsenders_flushed_by(int32 node_id)
{
	return row->streamed[node_id] * SEGMENT_BYTES;
}

void
control_file_try_redo_point(XLogRecPtr *redo)
{
	*redo = GetFlushRecPtr(NULL);
}

pid_t
process_table_checkpointer(void)
{
	return 0;
}

/* The slot always exists. */
bool
server_slot_keep_wal(const char *name, XLogRecPtr position)
{
	if (position != InvalidXLogRecPtr)
		slot_position = position;
	return true;
}

ErrorData *
server_slot_attempt(void (*action) (void *argument), void *argument)
{
	action(argument);
	return NULL;
}

int
server_slot_count_free(void)
{
	return 0;
}

void
server_slot_create_unowned(const char *name)
{
	fail();
}

void
server_slot_drop(const char *name)
{
	slot_position = NO_SLOT;
}

RaftPosition
progress_read_committed(void)
{
	const RaftPosition committed = {1, walsenders_committed()};

	return committed;
}

/* The ticker publishes the members of the present row, and what it has heard from them. */
static void
publish_members(void)
{
	MemberList	list = {.membership = {.count = strlen(row->roles),.min_copies = 1}};

	for (int id = 0; id < list.membership.count; id++)
	{
		RaftMember *member = &list.membership.members[id];
		RaftPeerView *peer = &shared_state->published.peers[id];
		char		role = row->roles[id];

		member->role = role == 'V' ? RAFT_NODE_VOTER : role == 'W' ? RAFT_NODE_WITNESS : RAFT_NODE_REPLICA;
		member->wanted = role == 'J' ? RAFT_NODE_VOTER : member->role;
		peer->is_witness = role == 'W';
		peer->last_heard_ns = row->is_silent ? 1 : now_ns;
		peer->data_state = RAFT_DATA_STANDBY;
		peer->position.timeline = row->reported[id] != 0;
		peer->position.lsn = row->reported[id] * SEGMENT_BYTES;
	}
	members_publish(&list);
	shared_fixture_publish(row->has_no_leader ? RAFT_NO_NODE : row->is_standby ? 1 : SELF, 1, 0);
}

/* Returns the oldest segment that the slot keeps after the next look at a row's cluster. */
static XLogSegNo
look_at(const struct RetentionRow *next)
{
	row = next;
	now_ns += CLOCK_NS_PER_S;
	guc_member_wal_keep_mb = row->member_limit;
	publish_members();
	slot_position = PG_UINT64_MAX;
	(void) wal_retention_watch();
	return slot_position / SEGMENT_BYTES;
}

/* A node is given the segment before its own too, in which its last record may begin. */
static void
test_slot_follows_the_members(void **state)
{
	static const struct RetentionRow rows[] = {
		{"one of two standbys confirms a commit", 79, "VVV", {0, 80, 70}},
		{"two of four standbys do", 69, "VVVVV", {0, 80, 70, 60, 50}},
		{"a replica confirms nothing", 69, "VRVV", {0, 80, 70, 60}},
		{"nor does a node that has yet to vote", 69, "VJVV", {0, 80, 70, 60}},
		{"replicas do not add to the quorum", 79, "VVVRR", {0, 80, 70, 60, 50}},
		{"what is not committed is kept", COMMITTED - 1, "VVV", {0, LAST, LAST}},
		{"a voter whose WAL is gone does not count", COMMITTED - 1, "VVV", {0, OLDEST - 1}},
		{"one that needs the oldest file does", OLDEST, "VVV", {0, OLDEST}},
		{"a voter that has yet to stream is awaited", 59, "VVV", {0}, {0, 60}},
		{"a silent one is not", COMMITTED - 1, "VVV", {0}, {0, 60},.is_silent = true},
		{"a witness needs no WAL", NO_SLOT, "VW"},
		{"the limit for members applies to a replica", 69, "VVR", {0, LAST, 50},.member_limit = 30},
		{"it does not apply to a voter that streams", 50, "VVJ", {0, LAST, 50},.member_limit = 30},
		{"a standby keeps what a voter lacks", 59, "VVV", {0}, {0, LAST, 60},.is_standby = true,.member_limit = 1},
		{"it keeps nothing for a silent one", 98, "VVV", {0}, {0, LAST, 60}, true, true,.member_limit = 1},
		{"a replica is never promoted", 98, "RVV", {0}, {0, LAST, 60},.is_standby = true,.member_limit = 1},
		{"a voter without a leader keeps all", OLDEST, "VVV", {0}, {0, LAST, 60}, false, true, true, 1}
	};
	static const struct RetentionRow alone = {.roles = "V"};

	shared_fixture_begin();
	files_begin();
	XLogArchiveMode = ARCHIVE_MODE_OFF;
	guc_commit_quorum = true;
	pg_atomic_write_u32(&shared_state->failover.gates, GATE_OPEN);
	for (int segment = OLDEST; segment <= LAST; segment++)
		files_write(psprintf(XLOGDIR "/0000000100000000%08X", segment), "");
	for (int i = 0; BEGIN_ROW(rows, i); i++)
	{
		/* This makes it forget the members of the previous row. */
		assert_int_equal(look_at(&alone), NO_SLOT);
		assert_int_equal(look_at(&rows[i]), rows[i].kept);
	}
	files_end();
	shared_fixture_end();
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TABLE_TEST(test_slot_follows_the_members)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
