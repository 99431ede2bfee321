/*-------------------------------------------------------------------------
 *
 * give_way.c
 *		The rule by which a primary with a trouble gives way, or stays.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/health/give_way.h"

/* A successor has to commit so many times as fast.  Hosts are not alike, and measurements vary. */
#define FASTER_FACTOR		3

/* A trouble has followed a failover if it begins within so many times the limit, as clients have to reconnect. */
#define FOLLOWS_LIMITS		3

/* From then on it belongs to the workload, until it has been absent for so many. */
#define FORGOTTEN_LIMITS	30

#define NOT_KNOWN			PG_UINT32_MAX

void
give_way_begin(GiveWayMemory *memory, HealthTrouble inherited, uint64 now_ns)
{
	memset(memory, 0, sizeof(*memory));
	memory->inherited = inherited;
	memory->inherited_ns = memory->decided_ns = now_ns;
}

static bool
is_inherited(const GiveWayMemory *memory, HealthTrouble trouble)
{
	return trouble != TROUBLE_NONE && memory->inherited == trouble;
}

/* Notes that the former primary's trouble has appeared here, or forgets it when its time is over. */
static void
watch_inheritance(GiveWayMemory *memory, const GiveWayFacts *facts)
{
	uint64		limits = memory->has_followed ? FORGOTTEN_LIMITS : FOLLOWS_LIMITS;

	/* The workload can only come when the promotion is over. */
	if (facts->is_opening)
		memory->inherited_ns = facts->now_ns;
	if (facts->now_ns - memory->inherited_ns > limits * facts->limit_ns)
		memory->inherited = TROUBLE_NONE;

	/*
	 * The clients are back, and have not brought it.  But it takes time to
	 * fill a disk.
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

/* Returns the time that the slowest of the standbys needs for a sync, if the quickest ones confirm for that primary. */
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

/* Returns how long a commit would take with that primary: its sync, a round trip, and a standby's sync. */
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

/* Would clients get more from that node?  What is not known is not better. */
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
	 * Version 0.3 cannot answer.  It is taken to serve, except for a database
	 * or role that fails here, as the reason for that is mostly replicated.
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

/* Decides by the successors, once nothing else keeps the primary from giving way. */
static GiveWayVerdict
compare(const GiveWayMemory *memory, const GiveWayFacts *facts)
{
	uint64		since_ns = facts->successor == RAFT_NO_NODE ? 0 : memory->better_since_ns[facts->successor];
	GiveWayVerdict verdict = STAY_NO_BETTER;

	if (since_ns != 0)
	{
		bool		is_only_faster = facts->nodes[facts->successor].severity == facts->nodes[facts->own_id].severity;

		/*
		 * A repair that is replicated can show on a standby first, so the
		 * trouble has to be measured once more.  And one node can be faster
		 * than another for a moment by chance.
		 */
		if (facts->measured_ns <= since_ns || (is_only_faster && facts->now_ns - since_ns < facts->limit_ns / 2))
			return STAY_UNCONFIRMED;
		return GIVE_WAY;
	}
	for (int32 id = 0; id < facts->node_count; id++)
	{
		/* The ranks follow with that node's next acknowledgement. */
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

	/* A server that stops is of no use, whatever its successor's state. */
	if (facts->trouble == TROUBLE_STOPPING)
		return GIVE_WAY;
	if (health_is_slowness(facts->trouble) && facts->is_busy)
		return STAY_BUSY;
	if (is_inherited(memory, facts->trouble))
		return STAY_FOLLOWED;
	return compare(memory, facts);
}
