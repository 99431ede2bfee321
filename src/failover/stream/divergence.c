/*-------------------------------------------------------------------------
 *
 * divergence.c
 *		Finds out that a standby cannot follow its leader, and tells the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "config.h"
#include "failover/data/consistency.h"
#include "failover/rejoin/rejoin_plan.h"
#include "failover/data/timelines.h"
#include "failover/archive/archive_fetch.h"
#include "failover/stream/divergence.h"
#include "failover/stream/stream_source.h"
#include "shared/shared_state.h"

static uint64
leader_term(void)
{
	PublishedState *published = palloc(sizeof(*published));
	uint64		term = shared_state_read(published) ? published->raft.leader_term : 0;

	pfree(published);
	return term;
}

static void
need_rejoin(RejoinNeed need)
{
	LIFECYCLE_SET(receiver.rejoin_need, need);
	ConditionVariableBroadcast(&shared_state->changed);
}

static void
await_other_leader(int32 sender, uint64 last_term)
{
	stream_source_await_other(sender, last_term);
	ereport(ERROR,
			(errcode(ERRCODE_CONNECTION_FAILURE),
			 errmsg("node %d is no longer the leader", sender)));
}

static void
report_divergence(int32 sender, TimeLineID sender_timeline, TimeLineID replayed_timeline,
				  XLogRecPtr replayed)
{
	uint64		term = leader_term();
	bool		will_rejoin = rejoin_may_begin(term);
	char	   *obstacle = will_rejoin ? NULL : rejoin_obstacle(term);

	failover_note_set(NOTE_STANDBY, obstacle != NULL ? obstacle :
					  psprintf(will_rejoin ? "It has WAL that node %d does not have, and will be rewound." :
							   "It has WAL that node %d does not have: run pg_rewind, or take a new base backup.",
							   sender));
	ereport(LOG,
			(errmsg("node %d cannot follow node %d, because its data has diverged",
					config_node_id, sender),
			 errdetail("Its WAL ends at %X/%X on timeline %u, which timeline %u does not contain.",
					   LSN_FORMAT_ARGS(replayed), replayed_timeline, sender_timeline),
			 will_rejoin ? 0 : obstacle != NULL ? errhint("%s", obstacle) :
			 errhint("Stop this server, run pg_rewind with the leader as its source, and start it again; or replace its data directory with a new base backup.")));
	need_rejoin(REJOIN_DIVERGED);

	/* A refusal ends by the history of a later timeline, so fetch each. */
	await_other_leader(sender, obstacle != NULL ? sender_timeline : PG_UINT64_MAX);
}

/*
 * A leader may be gone before anybody has a record of its timeline, but not before
 * this server has its history.  PostgreSQL then goes for that timeline, and for no
 * other that does not grow from it, until it is started anew.
 */
static void
report_abandoned_timeline(int32 sender, TimeLineID sender_timeline, TimeLineID wanted)
{
	failover_note_set(NOTE_STANDBY,
					  "It restarts within seconds because its recovery waits for an abandoned timeline.");
	ereport(LOG,
			(errmsg("node %d cannot follow node %d before this server has restarted",
					config_node_id, sender),
			 errdetail("Recovery waits for timeline %u, which timeline %u does not contain.",
					   wanted, sender_timeline)));
	LIFECYCLE_SET(receiver.awaits_abandoned, true);
	ConditionVariableBroadcast(&shared_state->changed);
	await_other_leader(sender, PG_UINT64_MAX);
}

void
divergence_check(int32 sender, TimeLineID sender_timeline, TimeLineID wanted,
				 TimeLineID replayed_timeline, XLogRecPtr replayed)
{
	TimeLineID	awaited_timeline;
	XLogRecPtr	awaited = consistency_awaited(&awaited_timeline);

	if (!timelines_include(sender_timeline, replayed_timeline, replayed, NULL))
		report_divergence(sender, sender_timeline, replayed_timeline, replayed);

	/* A rewind brings pages whose WAL may have been lost with its source. */
	if (!XLogRecPtrIsInvalid(awaited) && awaited_timeline <= sender_timeline &&
		!timelines_include(sender_timeline, awaited_timeline, awaited, NULL))
		report_divergence(sender, sender_timeline, awaited_timeline, awaited);
	if (lifecycle_read().receiver.rejoin_need == REJOIN_DIVERGED)
		need_rejoin(REJOIN_NOT_NEEDED);
	failover_note_set(NOTE_STANDBY, "");
	if (wanted < sender_timeline &&
		!timelines_include(sender_timeline, wanted, InvalidXLogRecPtr, NULL))
		report_abandoned_timeline(sender, sender_timeline, wanted);
	LIFECYCLE_SET(receiver.awaits_abandoned, false);
}

/*
 * "requested WAL segment ... has already been removed", in the leader's language.
 * Other complaints have more than the name alone.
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

/*
 * After the first error the archive is asked, if there is one.  If that has not
 * helped by the second, nothing will.
 *
 * But a server that archives renames its last segment to ".partial" while it is
 * promoted, and until that is over its walsenders take the segment for removed.
 */
void
divergence_note_removed_wal(int32 sender, TimeLineID sender_timeline)
{
	/* Not 0 even if nothing is replayed yet. */
	uint64		place = GetXLogReplayRecPtr(NULL) + 1;
	uint64		term = leader_term();
	char	   *obstacle;

	if (sender_timeline != term)
		return;
	if (lifecycle_read().receiver.lacking_at != place)
	{
		archive_fetch_wal(sender_timeline);
		LIFECYCLE_SET(receiver.lacking_at, place);
		return;
	}
	obstacle = rejoin_obstacle(term);
	failover_note_set(NOTE_STANDBY, obstacle != NULL ? obstacle :
					  psprintf(rejoin_may_begin(term) ? "Node %d has removed WAL that it needs, so it takes a new base backup." :
							   "Node %d has removed WAL that it needs: take a new base backup.",
							   sender));
	need_rejoin(REJOIN_TOO_OLD);
}

void
divergence_clear(void)
{
	if (lifecycle_read().receiver.rejoin_need != REJOIN_NOT_NEEDED)
		need_rejoin(REJOIN_NOT_NEEDED);
}
