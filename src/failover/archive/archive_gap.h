/*-------------------------------------------------------------------------
 *
 * archive_gap.h
 *		WAL that the archive may lack, and that this server lacks too.
 *
 * Failover worker only.  A gap passes from primary to primary, until the nodes that hold its
 * segments have archived them.  There may be none, but a later base backup does not need that
 * WAL.  So a gap is given up when one is taken from this server, and after a day in any case,
 * since a backup of a standby or a snapshot cannot be seen.  Even then it never counts as
 * archived.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_GAP_H
#define PG_LEADER_ARCHIVE_GAP_H

#include "failover/archive/archive_progress.h"

/* The label of a base backup that replaces a member's data, and that nobody keeps. */
#define ARCHIVE_GAP_CLONE_LABEL		"pg_leader clone"

/* New primary: warn if it lacks any unarchived segment before "end", and record that. */
extern void archive_gap_check(List *history, ArchiveProgress *progress, XLogSegNo end);

/* Primary: narrow the gap, or give it up.  Returns a sentence for the operator, or "". */
extern const char *archive_gap_step(ArchiveProgress *progress);

#endif							/* PG_LEADER_ARCHIVE_GAP_H */
