/*-------------------------------------------------------------------------
 *
 * turn.h
 *		What the failover worker knows in one turn of its loop.
 *
 * Each state has an action, which does the next thing that is to be done, and returns
 * the milliseconds until the next turn.  It keeps nothing that a new worker would need.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TURN_H
#define PG_LEADER_TURN_H

#include "shared/shared_state.h"

/* While something is under way that wakes nobody. */
#define TURN_URGENT_MS		1

/* While the progress of something is watched or recorded. */
#define TURN_WATCH_MS		100

#define TURN_IDLE_MS		1000

typedef struct Turn
{
	uint64		now_ns;
	Lifecycle	life;
	PublishedState published;
	uint64		granted_timeline;	/* 0: none */
	int32		leader_id;		/* RAFT_NO_NODE also if this node leads */
} Turn;

#endif							/* PG_LEADER_TURN_H */
