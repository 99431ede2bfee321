/*-------------------------------------------------------------------------
 *
 * lost_node.h
 *		Recognizes the member that a joining host used to be, before the host was rebuilt.
 *
 * Such a host must take that member's place.  If it joined as a further node, the cluster would keep a
 * voter that never returns, and would survive one failure less than it seems to.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_LOST_NODE_H
#define CTL_LOST_NODE_H

#include "bin/node/setup.h"

/*
 * A callback that returns whether a member is running.  As the answer may take a while, it is called only for
 * the members that resemble this host.
 */
typedef bool (*CtlNodeRuns) (int node_id, const void *about);

/* Returns whether "host" is the address of the joining node, in any spelling. */
extern bool ctl_lost_node_has_address(const CtlSetup *setup, const char *host);

/*
 * Returns the ID of a member that is down, and whose address is this node's in another spelling, such as the IP
 * address of its name.  Returns -1 if there is none.
 */
extern int	ctl_lost_node_find(const CtlSetup *setup, PGconn *primary, CtlNodeRuns runs, const void *about);

/* Fails if a member other than setup->node_id is down, and has this host's address or name. */
extern void ctl_lost_node_check(const CtlSetup *setup, PGconn *primary, CtlNodeRuns runs, const void *about);

#endif							/* CTL_LOST_NODE_H */
