/*-------------------------------------------------------------------------
 *
 * archive_inherit.h
 *		Hands the unarchived files of earlier timelines to the archiver of a new primary.
 *
 * The new primary *inherits* these files: segments and history files that were written before its promotion.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_INHERIT_H
#define PG_LEADER_ARCHIVE_INHERIT_H

#include "failover/archive/archive_progress.h"

/*
 * Corrects the archive status of the files in pg_wal, according to "known", the last report of a primary on what
 * is archived.  On a primary, this also hands the unarchived files of earlier timelines to the archiver, and
 * returns the first segment among them, or 0.
 *
 * The status needs correcting because a checkpoint would archive any segment that has none, such as the partial
 * one at the end of a timeline, and because a former primary or a rewind leaves ".ready" for files that have
 * been archived since.
 */
extern XLogSegNo archive_inherit_scan(TimeLineID timeline, List *history, const ArchiveProgress *known,
									  bool is_primary);

/*
 * Returns whether the history file of a timeline has yet to be archived.  If so, and unless "is_comment" is
 * NULL, *is_comment is set to whether the file is a placeholder that has only a comment.
 */
extern bool archive_inherit_is_history_pending(TimeLineID timeline, bool *is_comment);

/*
 * Hands the history files that have only a comment, which are placeholders for skipped timelines, to the
 * archiver, each as soon as that is safe.
 *
 * A restore tries the timelines in ascending order until a history file is missing, and fails if the last one
 * found is a comment.  So a comment is archived only once all later files are, or while the comment just below
 * it is still missing, and so hides it.  A later file that the archive has refused is not waited for: if the
 * archive lacks that file, it is tried again as soon as the comment is accepted.
 */
extern void archive_inherit_offer_comments(TimeLineID timeline, const ArchiveProgress *progress);

#endif							/* PG_LEADER_ARCHIVE_INHERIT_H */
