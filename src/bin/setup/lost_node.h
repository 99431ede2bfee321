/*-------------------------------------------------------------------------
 *
 * lost_node.h
 *		Recognizes a member that the joining host was before it was rebuilt.
 *
 * Such a host must take that member's place.  As a further node it would add a voter that
 * never returns, and the cluster would survive one failure less than it seems to.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_LOST_NODE_H
#define CTL_LOST_NODE_H

#include "bin/setup/setup.h"

/* Does that member run?  It is asked only about those that resemble this host, as that may take a while. */
typedef bool (*CtlNodeRuns) (int node_id, const void *about);

/* Fails if a member other than setup->node_id is down, and has this host's address or name. */
extern void ctl_lost_node_check(const CtlSetup *setup, PGconn *primary, CtlNodeRuns runs, const void *about);

#endif							/* CTL_LOST_NODE_H */
