/*-------------------------------------------------------------------------
 *
 * archive_retry.h
 *		Keeps a file that the archive may have already from holding up the archiver.
 *
 * A file of an earlier timeline may have been archived by its own primary, and an
 * archive_command that overwrites nothing then fails for ever.  An outage looks the
 * same.  So such a file is deferred, which lets later files pass, and is tried again.
 * It counts as archived only when the archiver succeeds, or when restore_command returns
 * an equal file.  What the archive does with other files says nothing about this one.
 *
 * Another server's file is no substitute, not even for a comment: the operator may
 * remove it.
 *
 * A deferred file has no status file.  That protects it from checkpoints, which
 * merely hand it to the archiver again.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_RETRY_H
#define PG_LEADER_ARCHIVE_RETRY_H

#include "access/xlogdefs.h"

/*
 * Failover worker, while the archiver runs; "timeline" is this server's.  Does not wait
 * for restore_command.  Returns a sentence for the operator, or "".
 */
extern const char *archive_retry_step(TimeLineID timeline);

/* Hand a file to the archiver, unless it has it, or the file is deferred. */
extern void archive_retry_offer(const char *name);

extern bool archive_retry_is_deferred(const char *name);

#endif							/* PG_LEADER_ARCHIVE_RETRY_H */
