/*-------------------------------------------------------------------------
 *
 * archive_orphans.h
 *		Archives the *orphans*: the segments that this server has preserved, and that the primary lacks.
 *
 * A standby has no archiver, and no archiver looks beyond pg_wal.  So a child of the failover worker runs
 * this server's archive_command or archive_library.  If the child is killed, a file is at worst archived
 * twice.  If the worker exits, the primary at worst does not learn that its gap is closed.
 *
 * archive_held.h tells how the segments are preserved ("held").
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_ORPHANS_H
#define PG_LEADER_ARCHIVE_ORPHANS_H

#include "failover/archive/archive_progress.h"

/*
 * Archives the held segments that the primary lacks, by means of a child, and tells the primary how much of
 * its gap that has closed.  Also sets the note about held WAL.  Never waits for the archive.  The failover
 * worker calls this about once a second.
 */
extern void archive_orphans_step(const ArchiveProgress *known);

#endif							/* PG_LEADER_ARCHIVE_ORPHANS_H */
