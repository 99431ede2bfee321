/*-------------------------------------------------------------------------
 *
 * archive_held.h
 *		Unarchived segments of which this server may have the only copy.
 *
 * A standby's restartpoints ignore the archive status, and a rewind or clone replaces
 * pg_wal.  So such a segment is *held*: it gets a second name in a directory of its own.
 * It is released when it is confirmed to be archived, or when a later primary reports that
 * it has the segment.  If that one lacks it, it is an *orphan*, which this server has to
 * archive itself.
 *
 * A link takes neither time nor room, and is usually gone with the successor's first
 * report.  But PostgreSQL would recycle the file.  So before a restartpoint can do that, the
 * held file is parted from pg_wal: the name there is removed if nothing needs it, and
 * otherwise the file is copied.  But a backlog is what fills a disk.  So a server that starts
 * without room for the copies runs with wal_recycle off, and needs none.
 *
 * The directory is in pg_wal, as links cannot leave a file system.  pg_rewind would remove
 * it, so before a rewind the files move to the data directory, and stay there.  Neither
 * base backups nor pg_rewind copy the two directories to other nodes.
 *
 * Failures are logged, and tried again by the next call.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_HELD_H
#define PG_LEADER_ARCHIVE_HELD_H

#include "common/server_files.h"
#include "failover/archive/archive_progress.h"

typedef enum HeldOccasion
{
	HELD_AT_START,
	HELD_AT_REJOIN,
	HELD_OF_FOREIGN_DATA		/* at a rejoin, too */
} HeldOccasion;

/*
 * Postmaster, while the data is whole: hold the complete segments that this server has not
 * archived.  Of foreign data, only what is known to be committed is held.  Returns why the
 * data must not be replaced now, or NULL.
 */
extern char *archive_held_collect(HeldOccasion occasion);

/* Postmaster, before pg_rewind.  Returns why that would cost held files, or NULL. */
extern char *archive_held_evacuate(void);

/* Startup process: hold the segments of pg_wal that this report makes orphans. */
extern void archive_held_adopt(const ArchiveProgress *former, const ArchiveProgress *report);

/*
 * Startup process on a standby, failover worker on a primary: release what can be, and part
 * the orphans from pg_wal.  "is_succeeded": the report's author has been promoted after this
 * server last was.  "is_checkpoint": a restartpoint may follow.
 */
extern void archive_held_settle(const ArchiveProgress *report, bool is_succeeded, bool is_checkpoint);

/*
 * Failover worker, about once a second: archive the orphans, and tell the primary how much of
 * its gap that has closed.  Never waits for the archive.  Sets its own note.
 */
extern void archive_held_step(const ArchiveProgress *known);

#endif							/* PG_LEADER_ARCHIVE_HELD_H */
