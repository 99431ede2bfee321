/*-------------------------------------------------------------------------
 *
 * archive_restore.h
 *		Takes restore_command away from recovery, and runs it in a child process.
 *
 * Recovery prefers the archive to pg_wal, follows any timeline that it finds there,
 * and cannot be interrupted while the command runs.  None of that is acceptable
 * for a member, so its recovery sees an empty restore_command.  The setting itself keeps the
 * user's value.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_RESTORE_H
#define PG_LEADER_ARCHIVE_RESTORE_H

#include "process/job.h"

typedef enum RestoreResult
{
	RESTORE_RUNNING,
	RESTORE_FOUND,
	RESTORE_FAILED				/* the file is missing, or the archive is down */
} RestoreResult;

/* Hides the value of restore_command from recovery.  For the postmaster, in _PG_init(). */
extern void archive_restore_install(void);

/* Returns whether the user has set restore_command. */
extern bool archive_restore_is_configured(void);

/* Returns the user's restore_command, if that is set. */
extern const char *archive_restore_command(void);

/*
 * Starts restore_command, to restore the archive's file "name" to "path".  Logs a failure to start it, and
 * returns false.  The command is killed when the calling process exits.
 */
extern bool archive_restore_begin(Job *call, const char *name, const char *path);

/* Like archive_restore_begin(), for another shell command that has %f and %p.  It does not remove "path" first. */
extern bool archive_restore_begin_other(Job *call, const char *command, const char *name, const char *path);

/*
 * Returns the state of a started command, without waiting for it.  After any result but RESTORE_RUNNING,
 * "call" is finished.
 */
extern RestoreResult archive_restore_poll(Job *call);

/* Kills a command that is still running, without waiting for it. */
extern void archive_restore_cancel(Job *call);

/*
 * Runs restore_command, and waits for its end without a time limit.  This is for a child of a worker, which
 * ends the child if it takes too long.
 */
extern RestoreResult archive_restore_run(const char *name, const char *path);

/*
 * Like archive_restore_run(), for another shell command that has %f and %p.  Returns whether it has succeeded
 * and the file exists.
 */
extern bool archive_restore_run_other(const char *command, const char *name, const char *path);

#endif							/* PG_LEADER_ARCHIVE_RESTORE_H */
