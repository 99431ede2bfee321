/*-------------------------------------------------------------------------
 *
 * turn.h
 *		What the failover worker knows in one turn, that is, one iteration, of its main loop.
 *
 * Each server state has an action, which takes the next step that is due, and returns the milliseconds until
 * the next turn.  An action keeps nothing in local memory that a restarted worker would need.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TURN_H
#define PG_LEADER_TURN_H

#include "shared/shared_state.h"

/* The time until the next turn while the worker polls for something urgent that does not set its latch. */
#define TURN_URGENT_MS		1

/* The time until the next turn while the progress of something is watched or recorded. */
#define TURN_WATCH_MS		100

/* The time until the next turn while there is nothing to do. */
#define TURN_IDLE_MS		1000

/*
 * The time from a reload to a check that needs a session, if the last one has found nothing wrong.  One change of the
 * configuration reloads each node, and the primary several times, and one check covers them all.  After a check that
 * has failed there is no such delay, since the reload may be the remedy.
 */
#define TURN_RELOAD_DELAY_NS	(3 * CLOCK_NS_PER_S)

/* The copies of shared state that the worker takes at the beginning of a turn. */
typedef struct Turn
{
	uint64		now_ns;
	Lifecycle	life;
	PublishedState published;

	/* The timeline to which this server may be promoted, or 0 if none. */
	uint64		granted_timeline;

	/*
	 * The leader to follow; RAFT_NO_NODE if there is none, or it is this
	 * node.
	 */
	int32		leader_id;
} Turn;

#endif							/* PG_LEADER_TURN_H */
