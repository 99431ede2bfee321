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

/* Once, in a walsender that serves no member. */
extern void consumer_shutdown_install(void);

/*
 * Before each wait: ends such a walsender if its time is over, or else has its latch set
 * when it is.  Does nothing in other processes.
 */
extern void consumer_shutdown_check(void);

/*
 * A member's walsender, at its exit.  A report counts only while its walsender lives, and in
 * a shutdown each one leaves when it has the last.  So if a commit takes several reports, this
 * waits for the others, or consumers would never get the shutdown checkpoint.
 */
extern void consumer_shutdown_keep_report(void);

/* ----------
 * Where a piece of a WAL stream can be cut.  Pure.
 * ----------
 */

/*
 * "wal" has the bytes from "start" to "end".  Returns up to where they belong to records
 * that end at or before "limit"; such a record may go on after "end".
 *
 * Each of the three positions has to be the end of a record or of a page, as all are that
 * PostgreSQL flushes, sends or reports.  If not, the result is still between start and end.
 */
extern XLogRecPtr whole_records_end(const char *wal, XLogRecPtr start, XLogRecPtr end, XLogRecPtr limit,
									int segment_size);

/* ----------
 * What the walsender of a consumer sends
 *
 * A physical stream gets whole records that are committed.  Half a record is not safe even
 * if a majority has it, as the next timeline would begin before it.  And nobody gets the
 * history of a timeline before its first record is committed: a client that has turned to a
 * timeline never turns back.
 *
 * Base backups and pg_leader's own tools are exempt, as a primary may need them to get its
 * quorum back.  They are known by name.  A client that takes such a name gives up its own
 * protection, and gains nothing else.
 * ----------
 */

/* Once, in a walsender that serves no member. */
extern void consumer_stream_install(void);

/* ----------
 * Logical decoding waits until each record is committed
 *
 * Every use of a logical slot passes here, whatever its plugin: a walsender, the SQL
 * functions, advancing the slot, and its creation.  So the snapshot of a new slot shows only
 * what is committed, too.
 *
 * To hold back only commits would not do.  A keepalive tells how far decoding has come, and
 * a client that resumed beyond the fork would skip the next primary's first transactions.
 * ----------
 */

/* Postmaster, once, when all libraries have registered their resource managers. */
extern void consumer_decoding_install(void);

#endif							/* PG_LEADER_CONSUMER_GATE_H */
