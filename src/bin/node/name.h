/*-------------------------------------------------------------------------
 *
 * name.h
 *		Names the node that "setup" sets up.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_NAME_H
#define CTL_NAME_H

#include "bin/node/setup.h"

/* Returns the ID of the node with the given name, or -1.  The connection must be to a node with data. */
extern int	ctl_name_lookup(PGconn *connection, const char *name);

/* Fails if the extension is too old for option --name, or with "keeps_members", if another member has that name. */
extern void ctl_name_check(const CtlSetup *setup, PGconn *connection, bool keeps_members);

/*
 * Tries to name a node that has just been added, if its ID still has the name of a former member.  During the clone,
 * that member's host would otherwise take the node for its former self.
 */
extern void ctl_name_replace_stale(const CtlSetup *setup, PGconn *primary);

/*
 * Gives the node the name of --name, or else its host's name if it has no name yet or "has_moved" is set.
 * Storing the name takes a commit on the primary, so this is the command's last step.  The connection is to the
 * local node.  "other" may be NULL, or a further connection, which is used if it leads to the primary.
 */
extern void ctl_name_store(const CtlSetup *setup, PGconn *connection, PGconn *other, bool has_moved);

#endif							/* CTL_NAME_H */
