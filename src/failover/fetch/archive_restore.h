/*-------------------------------------------------------------------------
 *
 * archive_restore.h
 *		Takes restore_command away from recovery, and runs it in a child process.
 *
 * Recovery prefers the archive to pg_wal, follows any timeline that it finds there,
 * and cannot be interrupted while the command runs.  A member can afford none of
 * that, so its recovery sees an empty restore_command.  The setting itself keeps the
 * user's value.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_RESTORE_H
#define PG_LEADER_ARCHIVE_RESTORE_H

#include "process/child_process.h"

typedef enum RestoreResult
{
	RESTORE_RUNNING,
	RESTORE_FOUND,
	RESTORE_FAILED				/* the file is missing, or the archive is down */
} RestoreResult;

/* Postmaster, in _PG_init(). */
extern void archive_restore_install(void);

extern bool archive_restore_is_configured(void);

/*
 * Start to restore the file "name" to "path"; logs and returns false if it cannot.
 * The command is killed when the calling process exits.
 */
extern bool archive_restore_begin(Job *call, const char *name, const char *path);

/* Does not wait for the command.  Any result but RESTORE_RUNNING ends the call. */
extern RestoreResult archive_restore_poll(Job *call);

/* End a call that is still running. */
extern void archive_restore_cancel(Job *call);

/* A worker's child: run the command to its end.  The worker limits this wait. */
extern RestoreResult archive_restore_run(const char *name, const char *path);

/* Likewise another command with %f and %p. */
extern bool archive_restore_run_other(const char *command, const char *name, const char *path);

#endif							/* PG_LEADER_ARCHIVE_RESTORE_H */
