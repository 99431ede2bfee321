/*-------------------------------------------------------------------------
 *
 * base_backup.h
 *		Runs pg_basebackup, and ends it if it makes no progress.
 *
 * pg_basebackup has no time limit, and is also silent while it waits for a checkpoint or for
 * its own disk.  So the source is asked how far it has come.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_BASE_BACKUP_H
#define CTL_BASE_BACKUP_H

#include "libpq-fe.h"

/* "source" is an ordinary connection to the server that is copied.  A failure ends the program. */
extern void ctl_base_backup_run(const char *const *arguments, PGconn *source);

#endif							/* CTL_BASE_BACKUP_H */
