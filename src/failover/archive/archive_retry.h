/*-------------------------------------------------------------------------
 *
 * archive_retry.h
 *		Keeps a file that the archive may have already from holding up the archiver.
 *
 * A file of an earlier timeline may have been archived by its own primary, and an archive_command that
 * overwrites nothing then fails on it for ever.  An outage of the archive looks the same.  So such a file is
 * *deferred*: it is withdrawn from the archiver, which lets later files pass, and is tried again later.  It
 * counts as archived only when the archiver succeeds, or when the archive returns an equal file
 * (archive_command.h).  What the archive does with other files says nothing about this one.
 *
 * A different file of the same name, which another server has archived, is no substitute, because the
 * operator may remove it.  That holds even if this server's file is a history file with only a comment.
 *
 * A deferred file has no status file.  That keeps checkpoints from removing it; they merely hand it to the
 * archiver again.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_RETRY_H
#define PG_LEADER_ARCHIVE_RETRY_H

#include "access/xlogdefs.h"

/*
 * Looks at what the archiver has done, defers the files that it fails on, and retries or compares them when
 * that is due.  "timeline" is this server's.  Does not wait for restore_command.  Returns a sentence for the
 * note, or "" if nothing is wrong.  For the failover worker, while the archiver runs.
 */
extern const char *archive_retry_step(TimeLineID timeline);

/* Returns whether history files are being compared one after the other, so that the next step should come soon. */
extern bool archive_retry_is_in_run(void);

/* Hands a file to the archiver, unless it is already waiting for the archiver, archived, or deferred. */
extern void archive_retry_offer(const char *name);

/* Returns whether the archive has refused a file, which is now being retried from time to time. */
extern bool archive_retry_is_deferred(const char *name);

#endif							/* PG_LEADER_ARCHIVE_RETRY_H */
