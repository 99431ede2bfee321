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

#include "common/clone_command.h"
#include "libpq-fe.h"

/*
 * Returns the command for a clone that is meant for the given node, or fails if there is no room for it.  "source"
 * is an ordinary connection to the server that is to be copied.  Changes no file.
 */
extern CloneCommand ctl_base_backup_prepare(CloneRequest *request, PGconn *source, int node_id);

/*
 * Runs pg_basebackup, whose path is "program", and returns whether it has succeeded.  *stall is set to a sentence
 * if the program was terminated for lack of progress, and otherwise to NULL.
 */
extern bool ctl_base_backup_run(const char *program, const CloneCommand *command, PGconn *source, const char **stall);

#endif							/* CTL_BASE_BACKUP_H */
