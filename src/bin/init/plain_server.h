/*-------------------------------------------------------------------------
 *
 * plain_server.h
 *		The checks and steps for a server that has a user's data and does not run pg_leader.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PLAIN_SERVER_H
#define CTL_PLAIN_SERVER_H

#include "bin/node/setup.h"

/* Makes the checks, and plans the changes, for which a connection to the running server is needed. */
extern void ctl_plain_server_examine(const CtlSetup *setup, PGconn *connection);

/* Fails if Patroni manages the server.  Returns a connection to it, or NULL if it is stopped. */
extern PGconn *ctl_plain_server_check(const CtlSetup *setup);

/*
 * Starts a stopped server without pg_leader, examines it, and returns a connection.  Outside Debian's
 * clusters, the port and socket directory that the node is going to have are given as options, since those in
 * its present files may be unavailable.
 */
extern PGconn *ctl_plain_server_start(const CtlSetup *setup, bool may_be_copy);

/*
 * Creates or updates the extension, unless the server is a standby.  This has to precede the restart as a node,
 * because a node without a cluster accepts no writes.  The commit is local, as a synchronous standby may be
 * down.  A shared configuration that the database has is dropped, except with "keeps_shared".
 */
extern void ctl_plain_server_create_extension(const CtlSetup *setup, PGconn *connection, bool keeps_shared);

#endif							/* CTL_PLAIN_SERVER_H */
