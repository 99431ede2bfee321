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

/*
 * Connects to the local server as the superuser, through its socket if it has one.  Returns NULL and sets
 * *error if that fails.
 */
extern PGconn *ctl_superuser_try_connect(const CtlLocal *local, const char *database, char **error);

/*
 * Connects to the local server's database "postgres", and waits while the server is starting.  Fails if the
 * login is refused, or if the role is not a superuser.
 */
extern PGconn *ctl_superuser_connect(const CtlLocal *local);

#endif							/* CTL_SUPERUSER_H */
