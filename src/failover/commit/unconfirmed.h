/*-------------------------------------------------------------------------
 *
 * unconfirmed.h
 *		Decides which commits are acknowledged without a quorum, by pg_leader.max_unconfirmed_wal.
 *
 * Such an *unconfirmed commit* is visible at once, and a failover may lose it.  It takes both the administrator's
 * permission and the session's wish, which is synchronous_commit = off or local.  And it must be within the permitted
 * distance of the committed position.  That bounds the loss, and keeps these commits from hiding a stall.
 *
 * The record of any other commit that has read an unconfirmed one lies later in the WAL, so its confirmation covers
 * both.  What else has to stay true waits for a position that this file provides: a write that leaves no such record
 * (commits.c), a subscription's report to its publisher (subscriber_reports.h), the answer of
 * pg_leader_commit_outcome() (certainty.h), and a shutdown (lifecycle/last_commits.h).
 *
 * Runs in any process with transactions.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_UNCONFIRMED_H
#define PG_LEADER_UNCONFIRMED_H

#include "access/xlogdefs.h"

/* Makes the current transaction wait for a quorum in any case, until unconfirmed_end_transaction() is called. */
extern void unconfirmed_forbid(void);

/* Returns whether the current transaction has both the permission and the wish to do without a quorum. */
extern bool unconfirmed_is_wanted(void);

/* Returns whether the coming commit of the current transaction, which has written WAL, is to be an unconfirmed one. */
extern bool unconfirmed_begin_commit(void);

extern void unconfirmed_end_transaction(void);

/* Returns a position that covers all unconfirmed commits so far, or 0 if this primary has never made one. */
extern XLogRecPtr unconfirmed_end(void);

#endif							/* PG_LEADER_UNCONFIRMED_H */
