/*-------------------------------------------------------------------------
 *
 * superuser.h
 *		Connects to a server of this host as a superuser.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SUPERUSER_H
#define CTL_SUPERUSER_H

#include "bin/server/local.h"

/* As a superuser, by its socket if it has one.  NULL and *error if that fails. */
extern PGconn *ctl_superuser_try_connect(const CtlLocal *local, const char *database, char **error);

/* The same for the database "postgres", but waits while the server starts, or else fails. */
extern PGconn *ctl_superuser_connect(const CtlLocal *local);

#endif							/* CTL_SUPERUSER_H */
