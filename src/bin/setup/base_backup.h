/*-------------------------------------------------------------------------
 *
 * base_backup.h
 *		Runs pg_basebackup, and terminates it if it makes no progress.
 *
 * pg_basebackup has no time limit, and its silence proves nothing, as it is also silent while it waits
 * for a checkpoint or for its own disk.  So the source server is asked how far the backup has come.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_BASE_BACKUP_H
#define CTL_BASE_BACKUP_H

#include "libpq-fe.h"

/*
 * Runs pg_basebackup with the given arguments, and returns whether it has succeeded.  "source" is an ordinary
 * connection to the server that is being copied.  *stall is set to a sentence if the program was terminated for
 * lack of progress, and otherwise to NULL.
 */
extern bool ctl_base_backup_run(const char *const *arguments, PGconn *source, const char **stall);

#endif							/* CTL_BASE_BACKUP_H */
