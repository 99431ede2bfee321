/*-------------------------------------------------------------------------
 *
 * certainty.h
 *		Keeps sessions from passing on what is visible on this server, but could still be lost by a failover.
 *
 * The data that a server inherits when it becomes the primary is visible before it is safe, and so is a
 * commit that PostgreSQL releases too early.  A session that may have seen such data gets no answer either,
 * until the data cannot be lost any more.  Otherwise a client that retries a transaction could be told that
 * its row is there.
 *
 * Runs in any process with transactions.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CERTAINTY_H
#define PG_LEADER_CERTAINTY_H

#include "access/xlogdefs.h"

/*
 * Returns whether a commit whose record ends at "end" may stop waiting.  That is so if a quorum has the record,
 * or if pg_leader.commit_quorum has been turned off.  A process cannot reload its settings while it waits, so it
 * learns of the latter from the ticker process, through shared memory.
 */
extern bool certainty_is_settled(XLogRecPtr end);

/* Records in shared memory that a commit which ends at "end" is visible, although it may still be lost. */
extern void certainty_raise_doubt(XLogRecPtr end);

/*
 * Returns whether every commit that is visible on this server is safe from being lost by a failover, and every
 * transaction that it shows as aborted stays so.  For the data that a new primary has inherited, that takes the
 * commit of the first record of its timeline.
 */
extern bool certainty_is_complete(void);

/*
 * These wait until no commit that is visible on this server can be lost by a failover.  One of them is to be called
 * before a statement that reads or writes what clients have stored.  The end of the transaction then waits in the
 * same way.  The session ends if its client leaves meanwhile.
 *
 * A commit is *abandoned* when its wait is interrupted and its client is disconnected.  It stays invisible, so no
 * reader waits for it.
 */

/* For a statement that only reads.  On a stranded leader, this returns at once whether the data can be shown. */
extern bool certainty_await_reading(void);

/*
 * For a statement that writes.  Returns false on a stranded leader.  The process of an abandoned commit cannot be
 * ended, so this also waits while such processes take a large part of the connections.
 */
extern bool certainty_await_writing(void);

/*
 * For a statement that tells the outcome of a transaction, which may be an abandoned one.  This waits for those that
 * are abandoned now.  It cannot be asked about a later one, and under a steady lag there may always be some.
 */
extern void certainty_await_outcomes(void);

/*
 * Prepares a wait for the WAL up to "end", which may be 0: flushes it, so that the standbys can get it, and returns
 * "end".  Returns 0 instead if there is nothing to wait for.
 */
extern XLogRecPtr certainty_flush_unsettled(XLogRecPtr end);

/* Waits until a quorum has all unconfirmed commits (unconfirmed.h) that are visible now. */
extern void certainty_await_unconfirmed(void);

/* Returns whether this server is a promoted leader that has long waited for a quorum for its first record. */
extern bool certainty_is_stranded(void);

/* Returns whether the current transaction may have read stored data, which is so after one of the waits above. */
extern bool certainty_has_read(void);

/* Returns whether it may have seen a commit that can still be lost. */
extern bool certainty_has_read_doubtful(void);

/* Declares that nothing which the transaction has read needs a further wait. */
extern void certainty_forget_reads(void);

/*
 * Ends a transaction that has written nothing itself, by waiting until the commits that it may have seen
 * cannot be lost.  What a background worker has read is not tracked, so it always waits.  A parallel worker
 * does not, as all that it reads goes through its leader process.
 */
extern void certainty_end_reading(void);

#endif							/* PG_LEADER_CERTAINTY_H */
