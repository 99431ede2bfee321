/*-------------------------------------------------------------------------
 *
 * nodes.h
 *		Asks a server for the membership.  view.c has the statement.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_NODES_H
#define CTL_NODES_H

#include "bin/cluster/commands.h"

typedef enum CtlNodesColumn
{
	CTL_NODES_NODE_ID,
	CTL_NODES_ADDRESS,
	CTL_NODES_ROLE,
	CTL_NODES_WANTED_ROLE,
	CTL_NODES_IS_LEADER,		/* yes or nothing */
	CTL_NODES_VERSION,
	CTL_NODES_NOTE,
	CTL_NODES_JSON
} CtlNodesColumn;

/*
 * "told_by" has answered ctl_view_status_query, and keeps that answer.  "answer" gets a
 * row for each node in the order of IDs, also from an older version; end it with
 * ctl_query_end().
 */
extern void ctl_nodes_ask(const Ctl *ctl, const CtlNode *told_by, CtlNode *answer);

#endif							/* CTL_NODES_H */
