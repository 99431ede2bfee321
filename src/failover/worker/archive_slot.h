/*-------------------------------------------------------------------------
 *
 * archive_slot.h
 *		A standby keeps the WAL that is not known to be archived.
 *
 * Restartpoints ignore archive status files unless archive_mode is "always", so a
 * replication slot does it.  The slot is temporary, so it is gone after a restart,
 * and never outlasts pg_leader.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_SLOT_H
#define PG_LEADER_ARCHIVE_SLOT_H

#include "access/xlogdefs.h"

/*
 * Failover worker, once replay has begun: keep this segment and all later ones, but
 * no more than max_slot_wal_keep_size, or four times max_wal_size if that is not
 * set.  Warns if there is no slot to be had.  Returns the first segment to be kept.
 */
extern XLogSegNo archive_slot_keep(XLogSegNo segment, XLogRecPtr replayed);

/* Likewise: keep nothing any more. */
extern void archive_slot_drop(void);

#endif							/* PG_LEADER_ARCHIVE_SLOT_H */
