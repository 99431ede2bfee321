/*-------------------------------------------------------------------------
 *
 * archive_held.h
 *		Protects the unarchived segments of which this server may have the only copy.
 *
 * A standby's restartpoints ignore the archive status, and a rewind or clone replaces pg_wal.  So such a
 * segment is *held*: it gets a hard link in a directory of its own.  It is released when it is confirmed to
 * be archived, or when a later primary reports that it has the segment.  If that primary lacks it, the
 * segment is an *orphan*, which this server has to archive itself (archive_orphans.h).
 *
 * A link takes neither time nor space, and is usually removed with the successor's first report.  But
 * PostgreSQL would recycle the file, and so overwrite it.  So before a restartpoint can do that, the held
 * file is *parted* from pg_wal: its name there is removed if nothing needs it, and otherwise the file is
 * copied.  There may be no space for the copies, since a backlog of the archive is just what fills a disk.  A
 * server that starts without that space runs with wal_recycle off, and then needs no copies.
 *
 * The directory is in pg_wal, as links cannot leave a file system.  pg_rewind would remove it, so before a
 * rewind the files move to the data directory, and stay there.  Neither base backups nor pg_rewind copy the
 * two directories to other nodes.
 *
 * Failures are logged, and the next call tries again.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_HELD_H
#define PG_LEADER_ARCHIVE_HELD_H

#include "common/server_files.h"
#include "failover/archive/archive_progress.h"

/*
 * The subdirectory for status files in each directory of held segments.  It mirrors that of pg_wal, because
 * tools that archive ahead look for ".ready" files there.
 */
#define HELD_STATUS_NAME		"archive_status"

/* A WAL segment file, in pg_wal or in one of the directories of held segments. */
typedef struct HeldSegment
{
	const char *directory;
	char	   *name;
	char	   *path;
	TimeLineID	timeline;
	XLogSegNo	number;
	bool		is_linked;		/* the file has a second hard link */
} HeldSegment;

typedef enum HeldOccasion
{
	HELD_AT_START,
	HELD_AT_REJOIN,

	/* At a rejoin that replaces data which was written outside the cluster. */
	HELD_OF_FOREIGN_DATA
} HeldOccasion;

/*
 * Holds the complete segments that this server has not archived.  Of foreign data, only segments that are
 * known to be committed are held.  Returns NULL on success, and otherwise a phrase that says why the data
 * must not be replaced now.  For the postmaster, before a rewind or a clone has touched the data.
 */
extern char *archive_held_collect(HeldOccasion occasion);

/*
 * Moves the held segments from pg_wal to the data directory, where pg_rewind leaves them alone.  Returns NULL
 * on success, and otherwise a phrase that says why a rewind would lose some.  For the postmaster.
 */
extern char *archive_held_evacuate(void);

/*
 * Holds the segments of pg_wal that were unarchived by the previous report, "former", and that the author of
 * "report" says it lacks.  For the startup process.
 */
extern void archive_held_adopt(const ArchiveProgress *former, const ArchiveProgress *report);

/*
 * Releases the held segments that the report shows to be archived or in the primary's care, and gives the
 * orphans files of their own, so that pg_wal cannot overwrite them.
 *
 * "is_succeeded" says that the report's author was promoted after this server last was.  "is_checkpoint" says
 * that a restartpoint may follow, so that all remaining segments need their own files.  For the startup
 * process on a standby, and the failover worker on a primary.
 */
extern void archive_held_settle(const ArchiveProgress *report, bool is_succeeded, bool is_checkpoint);

/*
 * Returns the preserved ("held") segments that this server is to archive now: those of the data's history that
 * the primary lacks, and whose files cannot be overwritten.
 */
extern List *archive_held_orphans(const ArchiveProgress *known);

/*
 * Returns a sentence for the node's status note about the segments that are preserved ("held") for the archive,
 * or "" if there is nothing to report.  A segment that is only a second link to a file in pg_wal is not worth
 * reporting, unless the primary lacks it.
 */
extern const char *archive_held_describe(const ArchiveProgress *known);

/* Returns the first segment that a replication slot needs, or a number above all segments if no slot needs any. */
extern XLogSegNo archive_held_first_for_slots(void);

#endif							/* PG_LEADER_ARCHIVE_HELD_H */
