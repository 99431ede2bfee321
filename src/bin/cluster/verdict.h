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

/* Converts the name of a role.  Any role but "voter" and "replica", such as a suspended voter, counts as a witness. */
extern RaftNodeRole ctl_verdict_read_role(const char *name);

/*
 * Fills in a membership and the facts about its nodes, both of which are zero so far, from an answer to the statement
 * "member_roles".  Returns the ID of the node that has answered, or RAFT_NO_NODE if that is no member.
 */
extern int	ctl_verdict_read_members(const PGresult *rows, RaftMembership *membership, ReadinessFacts *facts);

/*
 * Queries the server, and returns the verdict on node_id; RAFT_NO_NODE stands
 * for that server's own node.  If the server lacks the views, the node counts
 * as dispensable.  Any other error ends the program.
 */
extern Verdict ctl_verdict_ask(PGconn *connection, int node_id);

#endif							/* CTL_VERDICT_H */
