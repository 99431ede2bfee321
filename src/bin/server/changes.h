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

/* Keeps other commands away until this one ends, if the node directory exists. */
extern void ctl_changes_lock(CtlLocal *local);

/*
 * Fails unless the caller could stop the server, and start it with the files that it has now.
 * Takes the lock.
 */
extern void ctl_changes_prepare(CtlLocal *local, bool dry_run);

/* The first change of every command: makes the node directory. */
extern void ctl_changes_begin(CtlLocal *local, const char *command);

#endif							/* CTL_CHANGES_H */
