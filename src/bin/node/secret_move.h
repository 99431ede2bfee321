/*-------------------------------------------------------------------------
 *
 * secret_move.h
 *		Keeps a node's secrets out of the reach of base backups and of the nodes' role, for "setup".
 *
 * A new node is refused a node directory that the server would give away (common/exposure.h).  A node that has its
 * secrets in such a place already works with them there, and they are moved when the command has otherwise
 * succeeded:
 *
 *	1. The secrets are copied to the new node directory, with a list of the originals.
 *	2. The configuration is changed to name the copies, and the server reloads it.
 *	3. When the server uses the copies, the originals are removed, and then the list.
 *
 * The server finds what its configuration names at every moment, so nothing is undone, and a repeated command
 * continues.  The state directory stays where it is: it has no secret, and a node does not trust a copy of it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SECRET_MOVE_H
#define CTL_SECRET_MOVE_H

#include "bin/server/local.h"

/*
 * Fails if the planned node would get its secrets in an exposed place.  Otherwise returns the directory to which
 * exposed secrets are to be moved, or NULL.  "is_update" says that the server is a node already.
 */
extern const char *ctl_secret_move_plan(const CtlLocal *local, const CtlLocalOptions *options, bool is_update,
										bool dry_run);

/* Moves the secrets of the running node if they are exposed, or else warns.  This changes local->node_directory. */
extern void ctl_secret_move(CtlLocal *local, const char *safe_directory, PGconn *connection);

#endif							/* CTL_SECRET_MOVE_H */
