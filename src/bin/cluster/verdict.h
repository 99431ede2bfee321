/*-------------------------------------------------------------------------
 *
 * verdict.h
 *		Whether the cluster can do without a node, by what one server knows.
 *
 * Not every primary gives verdicts or grants restarts, so this uses only views of version 0.3.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_VERDICT_H
#define CTL_VERDICT_H

#include "common/readiness.h"
#include "libpq-fe.h"

/* RAFT_NO_NODE stands for that server's own node.  If the server cannot tell, the node is dispensable. */
extern Verdict ctl_verdict_ask(PGconn *connection, int node_id);

#endif							/* CTL_VERDICT_H */
