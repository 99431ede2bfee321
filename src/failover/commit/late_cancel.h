/*-------------------------------------------------------------------------
 *
 * late_cancel.h
 *		Keeps a cancel from being reported for a transaction that has committed.
 *
 * A client takes the error of a cancel or of a statement timeout to mean that its work was rolled back.  So a cancel
 * that comes during a commit, or just after it, is *late*, and must not be raised as usual.
 *
 * If the commit has ended its statement, the cancel is dropped.  A procedure, or a command such as VACUUM, may go on
 * after a commit, and nothing tells whether it will.  It also spends most of its time in its commits, so it could
 * hardly be canceled if they dropped the request.  The cancel is therefore deferred until the statement writes again,
 * or has run for another second.  The error is then true of the transaction that it ends.  A statement that ends
 * sooner succeeds, and no later one is canceled in its place.
 *
 * Runs in any process with transactions.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LATE_CANCEL_H
#define PG_LEADER_LATE_CANCEL_H

/*
 * To be called before a write, and before a commit that will have an effect.  Raises the error of a deferred cancel
 * if its statement is still running.  From then on, cancels are handled as usual.
 */
extern void late_cancel_before_write(void);

/*
 * To be called after a commit that has had an effect, while interrupts are still held.  Withdraws a pending cancel.
 * "was_canceled" tells that one of the commit's waits has consumed one.
 */
extern void late_cancel_after_commit(bool was_canceled);

/* To be called last at the end of each transaction. */
extern void late_cancel_end_transaction(void);

#endif							/* PG_LEADER_LATE_CANCEL_H */
