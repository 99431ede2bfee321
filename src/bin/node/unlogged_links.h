/*-------------------------------------------------------------------------
 *
 * unlogged_links.h
 *		Ends the keeping of unlogged relations for a server that ceases to be a node.
 *
 * Until its promotion, a node has the contents of these relations only as hard links, which KEPT_UNLOGGED_FILE lists
 * (failover/files/kept_unlogged.h).  A plain server neither uses nor removes them.  So a command must not remove that
 * list in any other way.  Both functions can be repeated after an interruption, and do nothing if there is no list.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_UNLOGGED_LINKS_H
#define CTL_UNLOGGED_LINKS_H

#include "bin/server/local.h"

/* Removes the links, and then the list. */
extern void ctl_unlogged_links_remove(const CtlLocal *local);

/*
 * Does the same, but first restores the relations and the control file if the server has replayed nothing since its
 * clean shutdown.  "control" has the CTL_CONTROL_SIZE bytes of that file from before its start as a node, or is NULL.
 * The server must be stopped.
 */
extern void ctl_unlogged_links_give_back(const CtlLocal *local, const char *control);

#endif							/* CTL_UNLOGGED_LINKS_H */
