/*-------------------------------------------------------------------------
 *
 * archive_send.h
 *		Archives the held segments that no primary has.
 *
 * A standby has no archiver, and no archiver looks beyond pg_wal.  So a child of the failover
 * worker uses this server's archive_command or archive_library.  Acknowledgements of
 * heartbeats tell the primary how much of its gap that has closed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_SEND_H
#define PG_LEADER_ARCHIVE_SEND_H

#include "failover/archive/archive_progress.h"

/* Failover worker, about once a second.  Never waits for the archive.  Sets its own note. */
extern void archive_send_step(const ArchiveProgress *known);

#endif							/* PG_LEADER_ARCHIVE_SEND_H */
