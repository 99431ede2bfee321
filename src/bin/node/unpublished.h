/*-------------------------------------------------------------------------
 *
 * unpublished.h
 *		Writes the mark by which the nodes of a recovered cluster know that it is not published.
 *
 * process/publication.h explains what the mark does.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_UNPUBLISHED_H
#define CTL_UNPUBLISHED_H

#include "bin/server/local.h"
#include "bin/server/primary.h"

/*
 * Marks the data, with a new number and the servers of the former cluster.  Unless its files make the server a node
 * already, it also gets the lines of server/pinned_lines.h.  Both are undone if the command fails.
 */
extern void ctl_unpublished_mark(CtlLocal *local, const SimpleStringList *servers, bool was_in_service, bool is_node);

/* Returns what the mark says of that: whether clients may know this server as a standby of the former cluster. */
extern bool ctl_unpublished_was_in_service(const CtlLocal *local);

/* Removes those lines, if there are any.  Call this between the last change of the settings and the node's start. */
extern void ctl_unpublished_unpin(CtlLocal *local);

/* Returns whether the data has the mark, and appends the servers that it names to a list, which may be NULL. */
extern bool ctl_unpublished_read(const CtlLocal *local, SimpleStringList *servers);

/* Plans to give a node that joins the primary's mark.  Returns false if the primary has none. */
extern bool ctl_unpublished_plan_copy(const CtlLocal *local, const CtlPrimary *primary);

/* Removes the mark of a node whose primary has none, such as that of an abandoned recovery. */
extern void ctl_unpublished_forget(const CtlLocal *local);

#endif							/* CTL_UNPUBLISHED_H */
