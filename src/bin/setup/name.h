/*-------------------------------------------------------------------------
 *
 * name.h
 *		Names the node that "init" or "join" sets up.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_NAME_H
#define CTL_NAME_H

#include "bin/setup/setup.h"

/* The ID of the node with that name, or -1.  The connection is to a node with data. */
extern int	ctl_name_lookup(PGconn *connection, const char *name);

/* Fails if --name cannot be given to this node. */
extern void ctl_name_check(const CtlSetup *setup, PGconn *connection);

/*
 * Gives it the name of --name, or its host's if it has none or has moved.  That is a commit,
 * so it comes last.  The connection is to this node.
 */
extern void ctl_name_store(const CtlSetup *setup, PGconn *connection, bool has_moved);

#endif							/* CTL_NAME_H */
