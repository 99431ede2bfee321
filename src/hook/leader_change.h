/*-------------------------------------------------------------------------
 *
 * leader_change.h
 *		Tells a worker who leads: each change at least once, the newest only,
 *		and never backwards.
 *
 * For workers that act on the acting leader (raft.h), each with a LeaderListener
 * of its own in shared memory.  What a listener may rely on:
 *
 *	1. It is told of the newest state of things.  What came and went before it
 *	   could be told is left out, and counted.
 *	2. The term that it is told never goes back, nor does the sequence number.
 *	3. A change that it has begun to act on and has not finished, it is told again;
 *	   after its own end, its successor is.
 *	4. While there is reason to doubt the newest change, leader_change_is_true() says
 *	   so: then it should begin nothing.
 *
 * The first change names a leader.  That the server stops is not told.
 *
 * A worker calls leader_change_look() whenever shared_state->changed is
 * broadcast, and at leader_change_next_look_ns(); and while a change is untold,
 * leader_change_begin(), acts, leader_change_finish().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LEADER_CHANGE_H
#define PG_LEADER_LEADER_CHANGE_H

#include "shared/counters.h"

/* What it keeps in its own memory; fields are for leader_change.c. */
typedef struct LeaderWatch
{
	LeaderListener *listener;
	uint64		told_sequence;	/* up to this, nothing is untold */
	bool		is_ticker_silent;	/* what was published last is history, or
									 * cannot be read */
	uint64		suspect_since_ns;	/* 0: what is known can be believed */
	bool		is_true;		/* the newest change, at the last look */
} LeaderWatch;

/* A worker begins to listen. */
extern void leader_change_listen(LeaderWatch *watch, LeaderListener *listener);

/*
 * Look at what is published; if it tells of another leader, that becomes the
 * newest change.  Returns whether it has.
 */
extern bool leader_change_look(LeaderWatch *watch, uint64 now_ns);

/*
 * Was the newest change true at that look?  It is not while there is reason to
 * doubt it that is too fresh to be a change itself.
 */
extern bool leader_change_is_true(const LeaderWatch *watch);

/* When to look again, if nobody tells of a change; UINT64_MAX: never. */
extern uint64 leader_change_next_look_ns(const LeaderWatch *watch, uint64 now_ns);

/* Is there a change that was not finished? */
extern bool leader_change_is_untold(const LeaderWatch *watch);

/*
 * The listener acts on the newest change now, which is copied.  Returns whether
 * nobody has begun that before.
 */
extern bool leader_change_begin(LeaderWatch *watch, LeaderChange *change);

/*
 * It has done so, and this process need not be told again.  Nor need the next
 * one, if "is_final".
 */
extern void leader_change_finish(LeaderWatch *watch, bool is_final);

/* For the log: the leader that the change names; palloc'd. */
extern const char *leader_change_describe(const LeaderChange *change);

#endif							/* PG_LEADER_LEADER_CHANGE_H */
