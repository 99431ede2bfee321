/*-------------------------------------------------------------------------
 *
 * slot_copies.h
 *		A standby keeps a copy of each slot that the primary has logged.
 *
 * Replay creates, moves and drops the copies, and never fails because of one.  A copy
 * that cannot follow is invalidated.  The failover worker tries again what has failed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_COPIES_H
#define PG_LEADER_SLOT_COPIES_H

#include "access/transam.h"

/* Postmaster: in _PG_init(), and before each recovery. */
extern void slot_copies_install(void);
extern void slot_copies_prepare(void);

/*
 * Failover worker, on a standby: make the copies agree with the stored list, and keep
 * its catalog rows, for a promotion.  Returns a sentence for "note" if a copy is
 * missing or invalid, or its plugin cannot be used here.
 */
extern const char *slot_copies_check(void);

/*
 * Failover worker, when a promotion is granted: a logical slot of this standby's own must
 * not pass for the primary's of the same name.  It may be ahead of that one's consumer.
 */
extern void slot_copies_invalidate_namesakes(void);

/* Walreceiver: the oldest catalog_xmin of the slots that are no copies. */
extern TransactionId slot_copies_own_catalog_xmin(void);

#endif							/* PG_LEADER_SLOT_COPIES_H */
