/*-------------------------------------------------------------------------
 *
 * secret.h
 *		Changes the file of pg_leader.secret_file, for "pg_leaderctl secret".
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SECRET_H
#define CTL_SECRET_H

#include "bin/ctl.h"

/* A callback that returns the secret to be added to the file at "path", which has "secrets" so far. */
typedef char *(*CtlNewSecret) (const char *path, char *const *secrets, int count);

/*
 * Applies one step of a rotation to the secret file, and returns the exit status.  The nodes stay in contact
 * if each step is taken on all of them before the next one:
 *
 *	add		append a new secret; without a file, make one
 *	use		move the last secret to the top, so that the node signs with it
 *	drop	remove all secrets but the first
 *
 * The file keeps its owner and permissions, and is replaced atomically.  A dry run leaves it alone.
 */
extern CtlExit ctl_secret_change(const char *step, const char *path, CtlNewSecret make_secret, bool dry_run);

#endif							/* CTL_SECRET_H */
