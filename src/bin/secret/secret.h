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

/* Returns the secret that is to be added to that file, which has these. */
typedef char *(*CtlNewSecret) (const char *path, char *const *secrets, int count);

/*
 * The steps of a change that no node notices, each to be taken on all nodes before the next one:
 *
 *	add		append a new secret; without a file, make one
 *	use		put the last one first, by which nodes then sign
 *	drop	leave only the first
 *
 * The file keeps owner and permissions, and is replaced at once.
 */
extern CtlExit ctl_secret_change(const char *step, const char *path, CtlNewSecret make_secret);

#endif							/* CTL_SECRET_H */
