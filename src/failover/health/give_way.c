/*-------------------------------------------------------------------------
 *
 * give_way.c
 *		The rule that decides whether a primary with a trouble gives way, that is, resigns in favor of
 *		a standby.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/health/give_way.h"

/*
 * To replace a slow primary, a successor has to commit this many times as fast.  The margin is wide
 * because hosts are not alike, and measurements vary.
 */
#define FASTER_FACTOR		3

/*
 * If the former primary's trouble appears on the new primary within this many times
 * pg_leader.stall_timeout, it counts as having followed the failover.  The time allows for clients to
 * reconnect.
 */
#define FOLLOWS_LIMITS		3

/*
 * A trouble that has followed a failover is blamed on the workload, until it has been absent for this
 * many times pg_leader.stall_timeout.
 */
#define FORGOTTEN_LIMITS	30

#define NOT_KNOWN			PG_UINT32_MAX

void
give_way_begin(GiveWayMemory *memory, HealthTrouble inherited, uint64 now_ns)
{
	memset(memory, 0, sizeof(*memory));
	memory->inherited = inherited;
	memory->inherited_ns = memory->decided_ns = now_ns;
}

/*
 * Returns whether "trouble", a kind of failure or slowness of the server, is the one for which the
 * former primary has resigned, and is still remembered.
 */
static bool
is_inherited(const GiveWayMemory *memory, HealthTrouble trouble)
{
	return trouble != TROUBLE_NONE && memory->inherited == trouble;
}

/*
 * Tracks the trouble, a kind of failure or slowness, for which the former primary has resigned: notes
 * when it appears on this primary too, and forgets it when it has stayed away for long enough.
 */
static void
watch_inheritance(GiveWayMemory *memory, const GiveWayFacts *facts)
{
	uint64		limits = memory->has_followed ? FORGOTTEN_LIMITS : FOLLOWS_LIMITS;

	/*
	 * The workload can arrive only after the promotion, so the time for which
	 * the former primary's trouble is remembered counts from then.
	 */
	if (facts->is_opening)
		memory->inherited_ns = facts->now_ns;
	if (facts->now_ns - memory->inherited_ns > limits * facts->limit_ns)
		memory->inherited = TROUBLE_NONE;

	/*
	 * Once clients have been served well for pg_leader.stall_timeout, and the
	 * former primary's trouble has not come back with them, it is forgotten.
	 * A lack of disk space is an exception, because it takes time to fill a
	 * disk.
	 */
	if (facts->serves_well && facts->nascent == TROUBLE_NONE)
		memory->served_ns += facts->now_ns - memory->decided_ns;
	memory->decided_ns = facts->now_ns;
	if (memory->served_ns >= facts->limit_ns && !memory->has_followed && memory->inherited != TROUBLE_ROOM)
		memory->inherited = TROUBLE_NONE;

	if (!is_inherited(memory, facts->nascent))
		return;
	memory->inherited_ns = facts->now_ns;
	memory->has_followed |= facts->trouble != TROUBLE_NONE;
}

/*
 * Returns how long a commit would wait for the standbys' syncs if that node were the primary: the sync
 * time of the slowest among the quickest standbys that suffice to confirm it.  Returns NOT_KNOWN if
 * too few standbys have a known time.
 */
static uint32
confirmation_ms(const GiveWayFacts *facts, int32 primary)
{
	uint32		least_ms = facts->confirmations == 0 ? 0 : NOT_KNOWN;

	for (int32 id = 0; id < facts->node_count; id++)
	{
		uint32		sync_ms = facts->nodes[id].sync_ms;
		int			as_quick = 0;

		for (int32 other = 0; other < facts->node_count; other++)
		{
			const NodeHealth *node = &facts->nodes[other];

			as_quick += other != primary && node->confirms && node->sync_ms != 0 && node->sync_ms <= sync_ms;
		}
		if (as_quick >= facts->confirmations)
			least_ms = Min(least_ms, sync_ms);
	}
	return least_ms;
}

/*
 * Returns how long a commit would take if that node were the primary: its own sync, a round trip, and
 * a standby's sync.
 */
static uint64
commit_ms(const GiveWayFacts *facts, int32 primary)
{
	return (uint64) facts->nodes[primary].sync_ms + facts->nodes[primary].link_ms + confirmation_ms(facts, primary);
}

static bool
has_times(const NodeHealth *node)
{
	return node->sync_ms != 0 && node->link_ms != 0;
}

/*
 * Returns whether that node would serve clients better than this primary does: its trouble, that is,
 * its failure or slowness, is less severe, or it is equally severe and the node would commit much
 * faster.  A node whose measurements are not known is not better.
 */
static bool
is_better(const GiveWayFacts *facts, int32 id)
{
	const NodeHealth *own = &facts->nodes[facts->own_id];
	const NodeHealth *node = &facts->nodes[id];

	if (id == facts->own_id || !node->confirms || node->room >= RAFT_ROOM_TAKEN)
		return false;
	if (facts->nascent == TROUBLE_ROOM && node->room == RAFT_ROOM_UNTOLD)
		return false;

	/*
	 * A node of version 0.3 cannot report its health.  It is assumed to work,
	 * unless the trouble here is that one database or role fails, because the
	 * cause of that is usually replicated.
	 */
	if (node->answer == RAFT_ANSWER_NEVER)
		return own->severity > 0 && facts->nascent != TROUBLE_TARGET;
	if (node->answer != RAFT_ANSWER_GIVEN)
		return false;
	if (node->severity != own->severity)
		return node->severity < own->severity;
	return facts->slowness != TROUBLE_NONE && !facts->is_busy &&
		has_times(node) && confirmation_ms(facts, facts->own_id) != NOT_KNOWN &&
		FASTER_FACTOR * commit_ms(facts, id) <= commit_ms(facts, facts->own_id);
}

/*
 * Returns whether a primary that is failing or slow resigns, or why it stays, by comparing it with the
 * standbys.  It is called once no other reason keeps the primary from resigning.  The primary resigns
 * only if the node that would succeed it has been found better, and a later measurement confirms that.
 */
static GiveWayVerdict
compare(const GiveWayMemory *memory, const GiveWayFacts *facts)
{
	uint64		since_ns = facts->successor == RAFT_NO_NODE ? 0 : memory->better_since_ns[facts->successor];
	GiveWayVerdict verdict = STAY_NO_BETTER;

	if (since_ns != 0)
	{
		bool		is_only_faster = facts->nodes[facts->successor].severity == facts->nodes[facts->own_id].severity;

		/*
		 * The primary's failure or slowness has to be measured once more
		 * after the successor was found better, because a replicated repair
		 * can show on a standby first.  And a successor that is merely faster
		 * has to stay so for half of pg_leader.stall_timeout, because a node
		 * can be faster for a moment by chance.
		 */
		if (facts->measured_ns <= since_ns || (is_only_faster && facts->now_ns - since_ns < facts->limit_ns / 2))
			return STAY_UNCONFIRMED;
		return GIVE_WAY;
	}
	for (int32 id = 0; id < facts->node_count; id++)
	{
		/*
		 * Another node than the current successor would serve clients better
		 * than this primary.  Wait, since the order of successors is updated
		 * with that node's next acknowledgement.
		 */
		if (memory->better_since_ns[id] != 0)
			return STAY_UNCONFIRMED;
		if (id != facts->own_id && facts->nodes[id].confirms && facts->nodes[id].answer == RAFT_ANSWER_PENDING)
			verdict = STAY_UNANSWERED;
	}
	return verdict;
}

GiveWayVerdict
give_way_decide(GiveWayMemory *memory, const GiveWayFacts *facts)
{
	watch_inheritance(memory, facts);
	for (int32 id = 0; id < facts->node_count; id++)
	{
		if (facts->nascent == TROUBLE_NONE || !is_better(facts, id))
			memory->better_since_ns[id] = 0;
		else if (memory->better_since_ns[id] == 0)
			memory->better_since_ns[id] = facts->now_ns;
	}

	if (facts->trouble == TROUBLE_NONE)
		return STAY_WELL;
	if (facts->trouble == TROUBLE_EXHAUSTED)
		return STAY_WORKLOAD;
	if (facts->trouble == TROUBLE_SLOW_STANDBYS)
		return STAY_NO_BETTER;
	if (facts->limit_ns == 0)
		return STAY_DISABLED;
	if (facts->is_paused)
		return STAY_PAUSED;
	if (!facts->is_replaceable)
		return STAY_IRREPLACEABLE;

	/*
	 * A server that is shutting down is of no use, so it resigns whatever the
	 * successor's health is.
	 */
	if (facts->trouble == TROUBLE_STOPPING)
		return GIVE_WAY;
	if (health_is_slowness(facts->trouble) && facts->is_busy)
		return STAY_BUSY;
	if (is_inherited(memory, facts->trouble))
		return STAY_FOLLOWED;
	return compare(memory, facts);
}
