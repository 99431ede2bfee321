/*-------------------------------------------------------------------------
 *
 * slot_copies.h
 *		Keeps, on a standby, a copy of each replication slot that the primary has listed in the WAL.
 *
 * Replay creates, advances and drops the copies, and never fails because of one.  A copy that cannot
 * follow the primary's slot is invalidated.  The failover worker retries what has failed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_COPIES_H
#define PG_LEADER_SLOT_COPIES_H

#include "access/transam.h"

/*
 * The postmaster calls slot_copies_install() from _PG_init(), to install the hooks in replay, and
 * slot_copies_prepare() before each recovery.
 */
extern void slot_copies_install(void);
extern void slot_copies_prepare(void);

/*
 * Makes a standby's copies agree with the stored list of slots, and keeps the catalog rows that the
 * list needs, in case of a promotion.  Returns a sentence for the node's note if a copy is missing or
 * invalid, or its plugin cannot be used here, and otherwise "".  For the failover worker.
 */
extern const char *slot_copies_check(void);

/*
 * Invalidates each logical slot that was created on this standby and has the name of one of the
 * primary's slots.  The consumer of the primary's slot must not use it after the promotion, since it
 * may be ahead of that consumer.  The failover worker calls this when a promotion is granted.
 */
extern void slot_copies_invalidate_namesakes(void);

/*
 * Returns the oldest catalog_xmin among this standby's own slots, leaving out the copies of the
 * primary's.  For the walreceiver's feedback.
 */
extern TransactionId slot_copies_own_catalog_xmin(void);

#endif							/* PG_LEADER_SLOT_COPIES_H */
