/*-------------------------------------------------------------------------
 *
 * archive_retry.h
 *		Keeps a file that the archive may have already from holding up the archiver.
 *
 * A file of an earlier timeline may have been archived by its own primary, and an
 * archive_command that overwrites nothing then fails for ever.  An outage looks the
 * same.  So such a file is deferred, which lets later files pass, and is tried again.
 * It counts as archived only on evidence:
 *
 *	- restore_command returns an equal file; or,
 *	- without a restore_command, the archive has three times refused this file and
 *	  then accepted another segment.  For a history file, it must also have
 *	  refused one that it is known to have.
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
 * Failover worker, while the archiver runs; "timeline" is this server's, and the
 * history files up to "history_files" are archived.  Does not wait for
 * restore_command.  Returns a sentence for the operator, or "".
 */
extern const char *archive_retry_step(TimeLineID timeline, TimeLineID history_files);

/* Hand a file to the archiver, unless it has it, or the file is deferred. */
extern void archive_retry_offer(const char *name);

extern bool archive_retry_is_deferred(const char *name);

#endif							/* PG_LEADER_ARCHIVE_RETRY_H */
