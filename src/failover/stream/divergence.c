/*-------------------------------------------------------------------------
 *
 * divergence.c
 *		Finds and reports that a standby cannot follow its leader, because their WAL has diverged or the
 *		leader has removed WAL.
 *
 * Runs in the walreceiver; publish_target(), in the startup process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "failover/fetch/archive_fetch.h"
#include "failover/rejoin/rejoin_plan.h"
#include "failover/stream/divergence.h"
#include "failover/stream/stream_source.h"
#include "failover/wal/consistency.h"
#include "failover/wal/timelines.h"
#include "guc_values.h"
#include "internals/log_hook.h"
#include "internals/redo_hook.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "shared/shared_state.h"

/* Returns the term of the leader that this node knows now, or 0 if the ticker's state cannot be read. */
static uint64
leader_term(void)
{
	PublishedState *current = palloc(sizeof(*current));
	uint64		term = shared_state_read(current) ? current->raft.leader_term : 0;

	pfree(current);
	return term;
}

/* Tells the failover worker why this standby needs a rewind or a clone, or that it needs none. */
static void
need_rejoin(RejoinNeed need)
{
	LIFECYCLE_SET(receiver.rejoin_need, need);
	shared_state_announce_change();
}

/*
 * Waits until a node other than "sender" leads, or "sender" does in a term after "last_term".  Then raises an
 * error, so that a new walreceiver connects.
 */
static void
await_other_leader(int32 sender, uint64 last_term)
{
	stream_source_await_other(sender, last_term);
	ereport(ERROR,
			(errcode(ERRCODE_CONNECTION_FAILURE),
			 errmsg("node %d is no longer the leader", sender)));
}

/*
 * Reports in the node's status note and the log that this server has WAL which the sender lacks, and asks the
 * failover worker for a rewind or a clone.  Then waits for another leader, and raises an error; it does not
 * return.
 */
static void
report_divergence(int32 sender, TimeLineID sender_timeline, TimeLineID replayed_timeline,
				  XLogRecPtr replayed)
{
	uint64		term = leader_term();
	bool		will_rejoin = rejoin_plan_may_begin(term);
	PostedNote	obstacle = rejoin_plan_obstacle(term);
	bool		is_blocked = !will_rejoin && obstacle.text != NULL;

	if (is_blocked)
		failover_note_post(NOTE_STANDBY, obstacle);
	else
		failover_note_set(NOTE_STANDBY,
						  will_rejoin ?
						  psprintf("It has WAL that node %d does not have, and will be rewound.", sender) :
						  psprintf("It has WAL that node %d does not have: run pg_rewind, take a new base backup, "
								   "or turn on pg_leader.rejoin.", sender));
	ereport(LOG,
			(errmsg("node %d cannot follow node %d, because its data has diverged",
					guc_node_id, sender),
			 errdetail("Its WAL ends at %X/%X on timeline %u, which timeline %u does not contain.",
					   LSN_FORMAT_ARGS(replayed), replayed_timeline, sender_timeline),
			 will_rejoin ? 0 : is_blocked && obstacle.detail != NULL ?
			 errhint("%s" NOTE_SEPARATOR "%s", obstacle.text, obstacle.detail) :
			 is_blocked ? errhint("%s", obstacle.text) :
			 errhint("Stop this server, run pg_rewind with the leader as its source, and start it again; "
					 "or replace its data directory with a new base backup.")));
	need_rejoin(REJOIN_DIVERGED);

	/*
	 * If a rewind or a clone is being refused, the history of a later
	 * timeline may lift the refusal.  So in that case connect again for each
	 * new term, even of the same leader, to fetch its history.
	 */
	await_other_leader(sender, is_blocked ? sender_timeline : PG_UINT64_MAX);
}

/*
 * Reports that recovery wants a timeline which the sender's history does not contain, and asks the failover
 * worker for a restart.  Then waits for another leader, and raises an error; it does not return.
 *
 * This happens if a leader is lost after this server has fetched its history file, but before any node has a
 * record of its timeline.  Until it is restarted, PostgreSQL then accepts only that timeline and its
 * descendants.
 */
static void
report_abandoned_timeline(int32 sender, TimeLineID sender_timeline, TimeLineID wanted)
{
	failover_note_set(NOTE_STANDBY,
					  "It restarts within seconds because its recovery waits for an abandoned timeline.");
	ereport(LOG,
			(errmsg("node %d cannot follow node %d before this server has restarted",
					guc_node_id, sender),
			 errdetail("Recovery waits for timeline %u, which timeline %u does not contain.",
					   wanted, sender_timeline)));
	LIFECYCLE_SET(receiver.awaits_abandoned, true);
	shared_state_announce_change();
	await_other_leader(sender, PG_UINT64_MAX);
}

/* Recovery writes to the log whenever it has chosen another timeline. */
static void
publish_target(const ErrorData *message)
{
	if (MyBackendType == B_STARTUP)
		pg_atomic_write_u32(&shared_state->failover.target_timeline, redo_hook_target_timeline());
}

void
divergence_install(void)
{
	log_hook_add_observer(publish_target);
}

/*
 * Returns the timeline that the sender has to continue.  Until replay has reached the fork of the timeline at which it
 * aims, recovery asks for an ancestor.  The aim counts only if a restart would give it up.
 */
static TimeLineID
needed_timeline(TimeLineID wanted)
{
	TimeLineID	target = pg_atomic_read_u32(&shared_state->failover.target_timeline);
	TimeLineID	joined = target > wanted ? timelines_joined() : 0;

	return joined != 0 && target > joined ? target : wanted;
}

void
divergence_check(int32 sender, TimeLineID sender_timeline, TimeLineID wanted,
				 TimeLineID replayed_timeline, XLogRecPtr replayed)
{
	TimeLineID	needed = needed_timeline(wanted);
	TimeLineID	awaited_timeline;
	XLogRecPtr	awaited = consistency_awaited(&awaited_timeline);

	if (!timelines_include(sender_timeline, replayed_timeline, replayed, NULL))
		report_divergence(sender, sender_timeline, replayed_timeline, replayed);

	/*
	 * The position that recovery must reach to be consistent has to be in the
	 * sender's history too.  A rewind brings pages whose WAL may have been
	 * lost together with the source of the rewind.
	 */
	if (!XLogRecPtrIsInvalid(awaited) && awaited_timeline <= sender_timeline &&
		!timelines_include(sender_timeline, awaited_timeline, awaited, NULL))
		report_divergence(sender, sender_timeline, awaited_timeline, awaited);
	if (lifecycle_read().receiver.rejoin_need == REJOIN_DIVERGED)
		need_rejoin(REJOIN_NOT_NEEDED);
	failover_note_set(NOTE_STANDBY, "");
	if (needed < sender_timeline &&
		!timelines_include(sender_timeline, needed, InvalidXLogRecPtr, NULL))
		report_abandoned_timeline(sender, sender_timeline, needed);
	LIFECYCLE_SET(receiver.awaits_abandoned, false);
}

/*
 * Recognizes the error "requested WAL segment ... has already been removed".  It is in the leader's language,
 * so the test is for a bare segment name.  In other errors, the name is part of a path or is followed by a
 * comma.
 */
bool
divergence_is_removed_wal(const char *message)
{
	static const char digits[] = "0123456789ABCDEF";

	for (const char *place = message; *place != '\0'; place++)
	{
		int			length = (int) strspn(place, digits);

		if (length == XLOG_FNAME_LEN)
			return (place == message || place[-1] != '/') && place[length] != ',';
		place += Max(length - 1, 0);
	}
	return false;
}

/* Records that the leader of this term lacks WAL which this standby needs, so that it is asked less often. */
static void
observe_too_old(uint64 term)
{
	ReceiverReport *receiver = &lifecycle_lock()->receiver;

	receiver->too_old_last_ns = clock_now_ns();
	if (receiver->too_old_term != term || receiver->rejoin_need != REJOIN_TOO_OLD)
		receiver->too_old_first_ns = receiver->too_old_last_ns;
	receiver->too_old_term = term;
	shared_state_unlock();
}

/*
 * After the first error that the leader has removed WAL which this standby needs, this fetches the WAL from the
 * archive, if there is one.  If the error comes again at the same replay position, the archive has not helped,
 * and a clone is requested.
 *
 * The error is ignored while the sender is not yet on the timeline of its term.  A server that archives renames
 * its last segment to ".partial" during its promotion, and until that is over its walsenders take the segment
 * for removed.
 */
void
divergence_observe_removed_wal(int32 sender, TimeLineID sender_timeline)
{
	/*
	 * Add 1, so that the value differs from "never" (0) even if nothing is
	 * replayed yet.
	 */
	uint64		place = GetXLogReplayRecPtr(NULL) + 1;
	uint64		term = leader_term();
	PostedNote	obstacle;

	if (sender_timeline != term)
		return;
	if (lifecycle_read().receiver.lacking_at != place)
	{
		archive_fetch_wal(sender_timeline);
		LIFECYCLE_SET(receiver.lacking_at, place);
		return;
	}
	obstacle = rejoin_plan_obstacle(term);
	if (obstacle.text != NULL)
		failover_note_post(NOTE_STANDBY, obstacle);
	else
		failover_note_set(NOTE_STANDBY,
						  psprintf(rejoin_plan_may_begin(term) ?
								   "Node %d has removed WAL that it needs, so it takes a new base backup." :
								   "Node %d has removed WAL that it needs: take a new base backup, "
								   "or turn on pg_leader.rejoin.",
								   sender));
	observe_too_old(term);
	need_rejoin(REJOIN_TOO_OLD);
}

void
divergence_clear(void)
{
	if (lifecycle_read().receiver.rejoin_need != REJOIN_NOT_NEEDED)
		need_rejoin(REJOIN_NOT_NEEDED);
}
