/*-------------------------------------------------------------------------
 *
 * cost.h
 *		What a change of the membership costs.
 *
 * The leader makes any change that is safe for the data, even one that ends failover or stops commits.  So the
 * command foresees the result, by the rules that the servers use too (common/readiness.h), and warns of it.  It
 * decides nothing: the request is made all the same, and only the leader refuses one.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_COST_H
#define CTL_COST_H

#include "bin/ctl.h"
#include "common/readiness.h"

/* A new role for one node, or a new min_copies. */
typedef struct CtlMembershipEdit
{
	int			node_id;		/* RAFT_NO_NODE if min_copies changes */
	RaftNodeRole role;			/* RAFT_NODE_NONE removes the node */
	int			min_copies;
} CtlMembershipEdit;

/* The cluster before the change, as its leader knows it. */
typedef struct CtlCostFacts
{
	RaftMembership membership;
	ReadinessFacts nodes[RAFT_MAX_NODES];	/* only "votes" and "confirms" */
	int			leader_id;
	bool		is_stored;		/* the cluster has stored its membership */
	bool		has_database;
	bool		has_commit_quorum;	/* commits wait for standbys */
} CtlCostFacts;

typedef enum CtlFailoverCost
{
	CTL_FAILOVER_AS_BEFORE,
	CTL_FAILOVER_WAITS,			/* until the other nodes are ready again */
	CTL_FAILOVER_LACKS_NODES,	/* for good, as too few nodes vote */
	CTL_FAILOVER_LACKS_VOTERS	/* for good, as a successor could not commit */
} CtlFailoverCost;

/* What the cluster has before a change, and lacks after it. */
typedef struct CtlCost
{
	const char *refusal;		/* a sentence if the leader is going to
								 * refuse; nothing else is set then */
	CtlFailoverCost failover;
	bool		stops_commits;
	int			needed_voters;	/* by a commit, after the change */
	int			confirming_voters;	/* after the change */
} CtlCost;

/* Foresees what a change costs.  This is a pure function. */
extern CtlCost ctl_cost_judge(const CtlCostFacts *facts, const CtlMembershipEdit *edit);

/* Queries the leader, which keeps its answer to ctl_view_leader_query, and warns of what the change costs. */
extern void ctl_cost_warn(const Ctl *ctl, const CtlNode *leader, const CtlMembershipEdit *edit);

#endif							/* CTL_COST_H */
