/*-------------------------------------------------------------------------
 *
 * leader_change.h
 *		Delivers changes of the leader to a worker: only the newest change, at least once, and never
 *		out of order.
 *
 * A listener is a worker that acts on the acting leader (raft.h).  Each has a LeaderListener of its
 * own in shared memory.  A listener may rely on the following:
 *
 *	1. It gets the newest state.  Changes that were superseded before they could be delivered are
 *	   left out, and counted.
 *	2. Neither the term nor the sequence number of the changes ever decreases.
 *	3. A change that it has begun and not finished is delivered again, to its successor if it has
 *	   exited.
 *	4. While the newest change may be out of date, leader_change_is_true() returns false, and the
 *	   listener should begin nothing.
 *
 * The first change always names a leader.  A shutdown of the server is not a change.
 *
 * A worker calls leader_change_look() after each shared_state_announce_change(), and at
 * leader_change_next_look_ns().  While leader_change_is_untold() is true, it calls
 * leader_change_begin(), acts on the change, and calls leader_change_finish().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LEADER_CHANGE_H
#define PG_LEADER_LEADER_CHANGE_H

#include "shared/counters.h"

/* A listener's state in its local memory.  Only leader_change.c uses the fields. */
typedef struct LeaderWatch
{
	LeaderListener *listener;
	uint64		told_sequence;	/* this process has finished all changes up to
								 * this number */
	bool		is_ticker_silent;	/* the published state is stale, or there
									 * is none yet */

	/*
	 * Since when the published state has been stale; 0 if it is current, or
	 * that has become a change.
	 */
	uint64		suspect_since_ns;
	bool		is_true;		/* the newest change was current at the last
								 * look */
} LeaderWatch;

/*
 * Initializes a worker's watch, so that it continues where the listener's previous process stopped.
 */
extern void leader_change_listen(LeaderWatch *watch, LeaderListener *listener);

/*
 * Reads the published state.  If the leader or its term has changed, records that as the newest
 * change.  Returns whether there is a new change.
 */
extern bool leader_change_look(LeaderWatch *watch, uint64 now_ns);

/*
 * Returns whether the newest change was still current at the last leader_change_look().  The result
 * is false while the ticker's silence or an expired lease casts doubt on it, but has not yet lasted
 * long enough to count as a change itself.
 */
extern bool leader_change_is_true(const LeaderWatch *watch);

/*
 * Returns when to call leader_change_look() again if no change is announced, or UINT64_MAX for
 * never.
 */
extern uint64 leader_change_next_look_ns(const LeaderWatch *watch, uint64 now_ns);

/* Returns whether there is a change that this process has not finished. */
extern bool leader_change_is_untold(const LeaderWatch *watch);

/*
 * Copies the newest change to *change, and records that the listener begins to act on it.  Returns
 * whether this is the first time that any process begins this change.
 */
extern bool leader_change_begin(LeaderWatch *watch, LeaderChange *change);

/*
 * Records that the listener has acted on the change that it began last, so that this process does
 * not get it again.  If "is_final" is set, the listener's next process does not get it either.
 */
extern void leader_change_finish(LeaderWatch *watch, bool is_final);

/* Returns the leader and term of a change as a palloc'd string for the log. */
extern const char *leader_change_describe(const LeaderChange *change);

#endif							/* PG_LEADER_LEADER_CHANGE_H */
