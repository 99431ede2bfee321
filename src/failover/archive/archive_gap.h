/*-------------------------------------------------------------------------
 *
 * archive_gap.h
 *		Tracks the *gap*: WAL that the archive may lack, and that the primary lacks too.
 *
 * A gap passes from primary to primary, until the nodes that hold its segments have archived them.  There may
 * be no such node, but a later base backup does not need that WAL.  So the gap is given up, and no longer
 * reported, when a base backup is taken from this server.  It is also given up after a day in any case, since
 * a backup of a standby or a snapshot cannot be seen from here.  Even then its segments never count as
 * archived.
 *
 * The gap also ends when the archive has returned each of its segments.  The primary has nothing to compare
 * them with, so they do not count as archived either, and a node that holds one still offers it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_GAP_H
#define PG_LEADER_ARCHIVE_GAP_H

#include "failover/archive/archive_progress.h"

/*
 * Looks for unarchived segments before "end" that this new primary does not have, and records them as a gap in
 * the archive, with a warning.  The primary's report to its standbys has room for only one gap, so any gap of an
 * earlier primary is widened to include them.
 */
extern void archive_gap_find(ArchiveProgress *progress, List *history, XLogSegNo end);

/*
 * Narrows the gap in the archive, the unarchived segments that this primary lacks, as other nodes archive them.
 * Stops tracking the gap when the archive has returned all of it, or after a base backup or a day.  Returns a
 * sentence for the node's status note while a gap remains, and otherwise "".
 */
extern const char *archive_gap_watch(ArchiveProgress *progress, List *history);

#endif							/* PG_LEADER_ARCHIVE_GAP_H */
