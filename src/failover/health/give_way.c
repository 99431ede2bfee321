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
#include "port/clock.h"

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

void
give_way_begin(GiveWayMemory *memory, HealthTrouble inherited, uint64 now_ns)
{
	memset(memory, 0, sizeof(*memory));
	memory->inherited = inherited;
	memory->inherited_ns = memory->decided_ns = memory->well_ns = now_ns;
}

uint64
give_way_old_commits(GiveWayMemory *memory, uint64 end, uint64 now_ns)
{
	if (end != memory->ends[0] && now_ns - memory->ends_ns >= CLOCK_NS_PER_S)
	{
		for (int i = GIVE_WAY_LOST_S - 1; i > 0; i--)
			memory->ends[i] = memory->ends[0] == 0 ? end : memory->ends[i - 1];
		memory->ends[0] = end;
		memory->ends_ns = now_ns;
	}
	return memory->ends[GIVE_WAY_LOST_S - 1];
}

/* Returns whether "trouble" is the one for which the former primary has resigned, and is still remembered. */
static bool
is_inherited(const GiveWayMemory *memory, HealthTrouble trouble)
{
	return trouble != TROUBLE_NONE && memory->inherited == trouble;
}

/*
 * Tracks the trouble for which the former primary has resigned: notes when it appears on this primary
 * too, and forgets it when it has stayed away for long enough.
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
	 * Two hosts can also fail alike.  After so long, a primary that commits
	 * nothing loses nothing by one more failover, unless that would fill the
	 * last disk too.
	 */
	if (facts->now_ns - memory->well_ns > FORGOTTEN_LIMITS * facts->limit_ns && !facts->still_commits &&
		memory->inherited != TROUBLE_ROOM)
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

/* Returns whether that node is known to have a less severe trouble than this primary, or none. */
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
	return node->answer == RAFT_ANSWER_GIVEN && node->severity < own->severity;
}

/*
 * Returns the verdict for a primary that cannot hand over its WAL by a switchover.  The standbys get one
 * more pg_leader.stall_timeout to receive all commits.  They may never do so, if commits go on or the
 * walsenders hang too.  The last ones are then given up, as they would be in a crash.
 */
static GiveWayVerdict
resign_unless_ahead(GiveWayMemory *memory, const GiveWayFacts *facts)
{
	if (memory->ahead_ns <= memory->well_ns)
		memory->ahead_ns = facts->now_ns;
	if (facts->lacks_commits && (facts->lacks_old_commits || facts->now_ns - memory->ahead_ns < facts->limit_ns))
		return STAY_AHEAD;
	return GIVE_WAY_AT_ONCE;
}

/*
 * Returns how a primary gives way to a successor that is better.  One that still commits has something
 * to lose by a successor that lags, so it makes a switchover.  But the failover worker may itself hang
 * on the faulty volume.  The primary then resigns, but only when a switchover would not wait either.
 */
static GiveWayVerdict
choose_way(GiveWayMemory *memory, const GiveWayFacts *facts)
{
	if (!facts->still_commits)
		return resign_unless_ahead(memory, facts);
	if (facts->can_switch_over)
		return GIVE_WAY_BY_SWITCHOVER;
	return facts->is_successor_ready ? resign_unless_ahead(memory, facts) : STAY_UNREADY;
}

/*
 * Returns whether a primary with a trouble gives way, or why it stays, by comparing it with the
 * standbys.  It is called once no other reason keeps the primary from giving way.
 */
static GiveWayVerdict
compare(GiveWayMemory *memory, const GiveWayFacts *facts)
{
	uint64		since_ns = facts->successor == RAFT_NO_NODE ? 0 : memory->better_since_ns[facts->successor];

	/*
	 * The primary's trouble has to be measured once more after the successor
	 * was found better, because a replicated repair can show on a standby
	 * first.
	 */
	if (since_ns != 0)
		return facts->measured_ns > since_ns ? choose_way(memory, facts) : STAY_UNREADY;

	/*
	 * Wait for a node that has yet to answer.  Wait also if another node than
	 * the current successor is better, since the order of successors is
	 * updated with that node's next acknowledgement.
	 */
	for (int32 id = 0; id < facts->node_count; id++)
	{
		if (memory->better_since_ns[id] != 0 ||
			(id != facts->own_id && facts->nodes[id].confirms && facts->nodes[id].answer == RAFT_ANSWER_PENDING))
			return STAY_UNREADY;
	}
	return STAY_NO_BETTER;
}

GiveWayVerdict
give_way_decide(GiveWayMemory *memory, const GiveWayFacts *facts)
{
	if (facts->trouble == TROUBLE_NONE)
		memory->well_ns = facts->now_ns;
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
		return resign_unless_ahead(memory, facts);

	/*
	 * No workload makes a volume hang.  One may make writes fail, but that
	 * excuse ends with the commits.
	 */
	if (is_inherited(memory, facts->trouble) && !facts->write_hangs &&
		(facts->trouble != TROUBLE_DISK || facts->still_commits))
		return STAY_WORKLOAD;
	return compare(memory, facts);
}

bool
give_way_goes_on(const GiveWayMemory *memory, GiveWayVerdict verdict, int32 successor)
{
	return verdict >= STAY_IRREPLACEABLE && memory->better_since_ns[successor] != 0;
}
