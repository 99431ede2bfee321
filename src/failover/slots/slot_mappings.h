/*-------------------------------------------------------------------------
 *
 * slot_mappings.h
 *		Rebuilds the files of pg_logical/mappings from the WAL.
 *
 * Logical decoding needs these files to read a catalog that VACUUM FULL or CLUSTER has rewritten.
 * A restartpoint removes them unless a logical slot holds them, so a copy of a slot that was made
 * late may lack some.  But all of their contents are in the WAL that the slot needs anyway.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_MAPPINGS_H
#define PG_LEADER_SLOT_MAPPINGS_H

#include "failover/wal/wal_reader.h"

/*
 * Writes the mapping files for all WAL records from "begin", a logical slot's restart_lsn, up to
 * "end", which must have been replayed or flushed.  "segment_path" gives the file of each segment.
 * This can run at the same time as replay.  Raises an error if any part of that WAL cannot be read.
 */
extern void slot_mappings_rebuild(XLogRecPtr begin, XLogRecPtr end, WalSegmentPath segment_path);

#endif							/* PG_LEADER_SLOT_MAPPINGS_H */
