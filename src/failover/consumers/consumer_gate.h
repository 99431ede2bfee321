/*-------------------------------------------------------------------------
 *
 * consumer_gate.h
 *		How far consumers, the readers of WAL that are not members, may read, and their wait for more.
 *
 * consumer_gate.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONSUMER_GATE_H
#define PG_LEADER_CONSUMER_GATE_H

#include "access/xlogdefs.h"
#include "internals/compat.h"

/* The state of one wait for the commit position to advance.  Initialize it to zero; it needs no cleanup. */
typedef struct ConsumerWait
{
	uint64		since_ns;
} ConsumerWait;

/* Returns whether the settings ask for consumers to be stopped at the commit position. */
extern bool consumer_gate_is_on(void);

/* Returns the timeline that this server writes or replays. */
extern TimeLineID consumer_gate_timeline(void);

/*
 * Returns up to where consumers may have the WAL of the given timeline and its ancestors.  That is 0 until a
 * record of the timeline is known to be committed. *is_final is set if the cluster has left the timeline at
 * that position, so that the result will never grow.
 */
extern XLogRecPtr consumer_gate_limit(TimeLineID timeline, bool *is_final);

/*
 * Sleeps until consumer_gate_limit() may differ from "seen_limit", or for at most a second, and handles
 * interrupts and reloads.  With "watches_client", also wakes up when the client has sent something, and
 * returns true in that case only.  Raises an error if the wait delays a shutdown.
 */
extern bool consumer_gate_sleep(ConsumerWait *wait, TimeLineID timeline, XLogRecPtr seen_limit,
								bool watches_client);

/* Returns whether a consumer is waiting for a quorum, and has been for several seconds.  For any process. */
extern bool consumer_gate_is_holding(void);

/* Raises the error for a consumer that wants WAL of a timeline beyond the point where the cluster has left it. */
pg_noreturn extern void consumer_gate_refuse(TimeLineID timeline);

/*
 * Delays the exit of a member's walsender in a shutdown, until the last WAL is committed or no consumer is
 * left, but only for a limited time.
 *
 * A standby's report counts only while its walsender runs, and in a shutdown each walsender exits as soon as
 * its own standby has confirmed the last record.  If a commit needs several reports, they might thus never
 * count at the same time, and consumers would never get the shutdown checkpoint.
 */
extern void consumer_gate_keep_report(void);

#endif							/* PG_LEADER_CONSUMER_GATE_H */
