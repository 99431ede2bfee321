/*-------------------------------------------------------------------------
 *
 * wal_retention.h
 *		Decides which WAL this server keeps, for the members and for the archive.
 *
 * retention_rules.h has the rules.  This module collects their facts, and carries out the result.
 *
 * Failover worker only, except for wal_retention_install().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_RETENTION_H
#define PG_LEADER_WAL_RETENTION_H

#include "access/xlogdefs.h"

/* Prepares the checkpointer for keeping more WAL than a slot can.  The postmaster calls this in _PG_init(). */
extern void wal_retention_install(void);

/*
 * Once a second, decides from where on WAL is kept, and moves the slot there.  The failover worker calls this
 * in each iteration of its loop.  Returns the number of milliseconds after which it should be called again.
 */
extern long wal_retention_watch(void);

/*
 * Asks to keep the given segment and all later ones for the archive; 0 means none.  Until the first call, a
 * server that archives keeps all segments.  Returns the first segment that is really kept, which is a later
 * one if the limits do not allow more.
 */
extern XLogSegNo wal_retention_keep_unarchived(XLogSegNo segment);

#endif							/* PG_LEADER_WAL_RETENTION_H */
