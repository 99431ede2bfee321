/*-------------------------------------------------------------------------
 *
 * verdict.h
 *		Judges from one server's knowledge whether the cluster can do without
 *		a node.
 *
 * A primary of an older version neither gives such verdicts nor grants
 * restarts, so this uses only the views of version 0.3.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_VERDICT_H
#define CTL_VERDICT_H

#include "common/readiness.h"
#include "libpq-fe.h"

/*
 * Queries the server, and returns the verdict on node_id; RAFT_NO_NODE stands
 * for that server's own node.  If the server lacks the views, the node counts
 * as dispensable.  Any other error ends the program.
 */
extern Verdict ctl_verdict_ask(PGconn *connection, int node_id);

#endif							/* CTL_VERDICT_H */
