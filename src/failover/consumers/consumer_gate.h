/*-------------------------------------------------------------------------
 *
 * consumer_gate.h
 *		How far consumers may read WAL, and their wait for more.
 *
 * consumer_gate.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONSUMER_GATE_H
#define PG_LEADER_CONSUMER_GATE_H

#include "access/xlogdefs.h"
#include "internals/compat.h"

/* One wait for the commit position.  It begins all zero, and needs no cleanup. */
typedef struct ConsumerWait
{
	uint64		since_ns;
} ConsumerWait;

/* Are consumers held at the commit position at all? */
extern bool consumer_gate_is_on(void);

/* The timeline that this server writes or replays. */
extern TimeLineID consumer_gate_timeline(void);

/*
 * Up to where consumers may have the WAL of that timeline and its ancestors; 0 until a
 * record of it is known to be committed.  *is_final: the cluster has left the timeline
 * there, so the result will never grow.
 */
extern XLogRecPtr consumer_gate_limit(TimeLineID timeline, bool *is_final);

/*
 * Sleep until the limit may no longer be the one that the caller has seen, or for a second.
 * Handles interrupts and reloads.  With "watches_client", also returns when the client has
 * sent something, and then true.  Raises an error if the wait delays a shutdown.
 */
extern bool consumer_gate_sleep(ConsumerWait *wait, TimeLineID timeline, XLogRecPtr seen_limit,
								bool watches_client);

/* Any process: has a consumer been waiting for seconds? */
extern bool consumer_gate_is_holding(void);

/* The error for WAL beyond a final limit. */
pg_noreturn extern void consumer_gate_refuse(TimeLineID timeline);

/*
 * A member's walsender, at its exit.  A report counts only while its walsender lives, and in
 * a shutdown each one leaves when it has the last.  So if a commit takes several reports, this
 * waits for the others, or consumers would never get the shutdown checkpoint.
 */
extern void consumer_gate_keep_report(void);

#endif							/* PG_LEADER_CONSUMER_GATE_H */
