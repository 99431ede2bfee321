/*-------------------------------------------------------------------------
 *
 * changes.h
 *		Checks that a command can change a server of this host, and keeps other commands away meanwhile.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CHANGES_H
#define CTL_CHANGES_H

#include "bin/server/local.h"

/*
 * Locks the node directory against other commands until this one exits.  Does nothing if the directory is
 * missing.
 */
extern void ctl_changes_lock(CtlLocal *local);

/*
 * Fails unless this command could stop the server, and start it again with its present files.  Also takes the
 * lock of ctl_changes_lock().
 */
extern void ctl_changes_prepare(CtlLocal *local, bool dry_run);

/*
 * Creates and locks the node directory, which is the first change that any command makes.  "command" is named
 * in the message that tells the user to run it again after an interruption.
 */
extern void ctl_changes_begin(CtlLocal *local, const char *command);

/* Fails if an unfinished major upgrade has moved a part of the database, which only that command can put back. */
extern void ctl_changes_refuse_upgrade(const CtlLocal *local);

#endif							/* CTL_CHANGES_H */
