/*-------------------------------------------------------------------------
 *
 * database.c
 *		What the ticker does for a replicated database.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/commit/commit_queue.h"
#include "failover/server/walsenders.h"
#include "failover/wal/position.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "pipeline/bootstrap.h"
#include "pipeline/database.h"
#include "port/clock.h"
#include "shared/shared_state.h"

void
database_set_commit_rule(void *context, const RaftCommitRule *rule)
{
	commit_queue_set_rule(rule);
}

void
database_add_confirmation(RaftMessage *message)
{
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK && message->from >= 0 && message->from < RAFT_MAX_NODES)
		message->confirmed_lsn = walsenders_confirmed_by(message->from, message->incarnation);
}

void
database_tell_state(Drive *drive, DatabaseCarryOut carry_out)
{
	RaftInput	input = {RAFT_INPUT_DATA};
	const RaftView *view = &drive->view;
	bool		lacks_heartbeats;
	bool		is_outdated;

	commit_queue_follow_rule();
	position_read(&input.of.data);

	/*
	 * Without heartbeats, also tell the Raft core of a changed WAL position,
	 * which is compared when an operator forces a new cluster.  Neither a
	 * standby that does not vote nor a primary without its lease would ever
	 * read it again, although WAL goes on being written and received.
	 */
	if (view->role == RAFT_LEADER)
		lacks_heartbeats = view->lease_end_ns <= clock_now_ns();
	else
		lacks_heartbeats = view->leader_id == RAFT_NO_NODE && input.of.data.state == RAFT_DATA_STANDBY;
	is_outdated = lacks_heartbeats && raft_compare_positions(&input.of.data.position, &view->data.position) != 0;
	if (input.of.data.state == view->data.state && !is_outdated)
		return;
	(void) drive_feed(drive, &input);
	carry_out();
}

/*
 * Answers the failover worker's request to be promoted.  A granted promotion is recorded in shared
 * memory until the server restarts, because a successor of this process has to know of it too.
 */
void
database_serve_promotion(Drive *drive, DatabaseCarryOut carry_out)
{
	FailoverState *failover = &shared_state->failover;
	uint64		timeline = lifecycle_read().asked_timeline;
	RaftInput	input = {RAFT_INPUT_PROMOTE};

	Assert(shared_state_worker_pid(WORKER_TICKER) == MyProcPid);
	if (timeline == 0)
		return;
	if (timeline == drive->view.promote_to)
	{
		position_read(&input.of.data);
		if (drive_feed(drive, &input) == RAFT_OK)
			pg_atomic_write_u64(&failover->granted_timeline, timeline);
		carry_out();
	}
	LIFECYCLE_SET(asked_timeline, 0);
	shared_state_announce_change();
}

void
database_mark_data(Drive *drive, DatabaseCarryOut carry_out)
{
	RaftInput	input = {RAFT_INPUT_MARK_DATA};

	Assert(shared_state_worker_pid(WORKER_TICKER) == MyProcPid);
	if (!lifecycle_has(GATE_MARK) || lifecycle_read().is_marked)
		return;
	(void) drive_feed(drive, &input);
	carry_out();

	/* The view shows only a mark that is durable. */
	if (!drive->view.data_mark.is_set)
		return;
	LIFECYCLE_SET(is_marked, true);
	shared_state_announce_change();
}

void
database_resume_mark(Drive *drive, DatabaseCarryOut carry_out)
{
	RaftInput	input = {RAFT_INPUT_MARK_DATA};

	if (!lifecycle_has(GATE_MARK))
		return;
	(void) drive_feed(drive, &input);
	carry_out();
}

/*
 * Returns pg_leader.stall_timeout, but at least an election timeout.  Standbys
 * report their positions only once per heartbeat, so a shorter time would
 * prove nothing.
 */
uint64
database_stall_timeout_ns(const RaftView *view)
{
	return Max(guc_stall_timeout_ms * CLOCK_NS_PER_MS, view->timings.election_timeout_min_ns);
}

RaftPosition
database_needed_position(const RaftView *view)
{
	RaftPosition needed = {.lsn = pg_atomic_read_u64(&shared_state->failover.without_quorum)};

	if (needed.lsn != 0)
		needed.timeline = view->term;
	return needed;
}

/*
 * Makes a primary resign if its standbys have received no WAL for pg_leader.stall_timeout, although
 * they answer.  With pg_leader.commit_quorum off it never does, and instead records how far WAL has
 * been written without a quorum.
 */
void
database_end_stall(Drive *drive, DatabaseCarryOut carry_out)
{
	FailoverState *failover = &shared_state->failover;
	RaftPosition needed = database_needed_position(&drive->view);
	uint64		timeout_ns = database_stall_timeout_ns(&drive->view);

	if (drive->view.data.state != RAFT_DATA_PRIMARY)
		return;
	if (!guc_commit_quorum)
	{
		RaftData	data;

		position_read(&data);
		pg_atomic_write_u64(&failover->without_quorum, data.position.lsn);
		return;
	}
	if (guc_stall_timeout_ms != 0 && raft_is_stalled(drive->node, timeout_ns, &needed))
		database_resign_for_stall(drive, carry_out);
}

void
database_resign_for_stall(Drive *drive, DatabaseCarryOut carry_out)
{
	RaftInput	input = {.type = RAFT_INPUT_STEP_DOWN,.of.reason = RAFT_REASON_STALLED};

	LIFECYCLE_SET(stalled_ns, clock_now_ns());
	if (drive_feed(drive, &input) == RAFT_OK)
		ereport(LOG,
				(errmsg("node %d resigns because its standbys receive no WAL", guc_node_id),
				 errdetail("A majority of the nodes answers, "
						   "but has received nothing for longer than pg_leader.stall_timeout."),
				 errhint("The logs of the standbys say why.  Check that they can connect to this server.")));
	carry_out();
}

bool
database_is_replaced(const RaftDurable *durable)
{
	/*
	 * Do not mark the data of the only node as possibly incomplete, since it
	 * has no other node to catch up with.
	 */
	if (membership_is_stored(&durable->membership) ?
		membership_is_only(&durable->membership, guc_node_id) : guc_peers.count == 1)
		return false;
	return durable->standing == RAFT_MEMBER && !durable->data_mark.is_set &&
		lifecycle_read().is_copy;
}

/*
 * Returns RaftMessage.commit_distance, which carries Raft's commitIndex as an
 * offset from the heartbeat's position.  The index may be too low, but never
 * too high.  So it is capped at that position, and is left out (0) if it is
 * too far behind to be expressed.
 */
static uint32
commit_distance(const RaftMessage *heartbeat)
{
	XLogRecPtr	committed;
	uint64		distance;

	if (heartbeat->data_state != RAFT_DATA_PRIMARY)
		return 0;
	committed = walsenders_committed();
	distance = heartbeat->position.lsn - Min(committed, heartbeat->position.lsn);
	if (XLogRecPtrIsInvalid(committed) || distance >= PG_UINT32_MAX)
		return 0;
	return (uint32) distance + 1;
}

/* Returns how many bytes before the acknowledgement's position this standby has yet to replay. */
static uint32
replay_backlog(const RaftMessage *ack)
{
	XLogRecPtr	replayed = position_lag_begin(GetXLogReplayRecPtr(NULL), ack->position.lsn);

	if (ack->data_state != RAFT_DATA_STANDBY || ack->position.lsn <= replayed)
		return 0;
	return (uint32) Min(ack->position.lsn - replayed, PG_UINT32_MAX);
}

bool
database_complete_message(const RaftView *view, RaftMessage *message)
{
	if (message->type == RAFT_MESSAGE_HEARTBEAT)
	{
		Switchover	switchover = lifecycle_read().switchover;

		message->commit_distance = commit_distance(message);
		message->of_leader.hurries_replay = switchover.goal != SWITCHOVER_NONE && switchover.hurries_replay;
	}
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
		message->replay_backlog = replay_backlog(message);

	/*
	 * A node whose data may be incomplete, or was written outside the
	 * cluster, asks to rank last among the successors.  Without that flag,
	 * the others would take it to be still recovering after a start of all
	 * nodes, and wait for it.
	 */
	if (message->data_state == RAFT_DATA_UNKNOWN &&
		(view->data_mark.is_set || lifecycle_read().state == SERVER_FOREIGN))
		message->flags |= RAFT_FLAG_RANKS_LAST;

	/*
	 * A standby that lacks the copy of a replication slot, or WAL that a slot
	 * needs, ranks last among the successors.  It could not serve every
	 * slot's client if it were the primary.
	 */
	if (message->data_state == RAFT_DATA_STANDBY &&
		peer_status_lacks(&shared_state->failover.status_table, guc_node_id) != 0)
		message->flags |= RAFT_FLAG_RANKS_LAST;
	if (message->type == RAFT_MESSAGE_TERM_REPORT)
		return bootstrap_complete(view, message);
	return true;
}

/*
 * Takes the commit position, and any request to hurry replay, from a
 * heartbeat.  A commit position stays valid even if the primary that sent it
 * has been deposed.
 */
void
database_read_message(const RaftMessage *message, RaftPosition *committed)
{
	RaftPosition position = message->position;
	bool		has_distance = message->commit_distance != 0 && message->commit_distance <= position.lsn;

	if (message->type == RAFT_MESSAGE_HEARTBEAT && message->of_leader.hurries_replay &&
		message->database == GetSystemIdentifier())
	{
		LIFECYCLE_SET(replay_now_ns, clock_now_ns());
		shared_state_announce_change();
	}
	if (!has_distance || position.timeline != message->subject_term || message->database != GetSystemIdentifier())
		return;
	position.lsn -= message->commit_distance - 1;
	if (raft_compare_positions(&position, committed) > 0)
		*committed = position;
}
