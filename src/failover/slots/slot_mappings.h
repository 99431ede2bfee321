/*-------------------------------------------------------------------------
 *
 * slot_mappings.h
 *		Rebuilds the files of pg_logical/mappings from WAL.
 *
 * Logical decoding needs them to read a catalog that VACUUM FULL or CLUSTER has rewritten.
 * A restartpoint removes them unless a logical slot holds them, so a copy that was made
 * late may lack some.  But all of their contents are in the WAL that the slot needs anyway.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_MAPPINGS_H
#define PG_LEADER_SLOT_MAPPINGS_H

#include "access/xlogdefs.h"

/* Says which file has that segment. */
typedef void (*SegmentLocator) (char path[MAXPGPATH], XLogSegNo segment);

/*
 * Restore what the records between these positions have written.  "begin" is a logical
 * slot's restart_lsn; "end" is replayed or flushed.  Needs no shared memory, and can run
 * beside replay.  ereport(ERROR)s if WAL cannot be read, or a file written.
 */
extern void slot_mappings_rebuild(XLogRecPtr begin, XLogRecPtr end, SegmentLocator locate);

#endif							/* PG_LEADER_SLOT_MAPPINGS_H */
