/*-------------------------------------------------------------------------
 *
 * readiness.h
 *		The verdict on each node: could it take over, and could the cluster do without it?
 *
 * These are pure functions of what is known about the nodes.  The leader learns those facts from the
 * nodes' acknowledgements (report/availability.h), and shows the verdicts in pg_leader_readiness,
 * where pg_leaderctl reads them.  If the leader cannot provide the verdicts, pg_leaderctl gathers the
 * same facts from the servers' own answers.
 *
 * A RaftMisfit counts what a node's host lacks for being a good primary.  The leader ranks its
 * possible successors (raft/succession.c) by the same values.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_READINESS_H
#define PG_LEADER_READINESS_H

#include "raft/raft.h"

/* What is known about a member.  Each text, here and in Verdict, is a phrase that follows the name of the node. */
typedef struct ReadinessFacts
{
	bool		votes;			/* the node is in contact, and would answer a
								 * candidate */
	bool		is_deaf;		/* the node is in contact, but does not
								 * acknowledge the leader */
	bool		confirms;		/* the node streams from the primary, or is
								 * the primary */
	const char *obstacle;		/* why the node could not follow a new leader,
								 * or become one; NULL if it could */
	const char *handicap;		/* why the node ranks last as a successor;
								 * NULL if it does not */
	bool		has_priority;	/* its pg_leader.priority is above 0 */
	bool		has_stale_result;	/* one of its periodic checks hangs */
	RaftMisfit	misfit;
} ReadinessFacts;

/* Whether a node could take over as the leader, from the best answer to the worst. */
typedef enum Takeover
{
	TAKEOVER_YES,
	TAKEOVER_UNKNOWN,			/* no fault is known, but a result is stale */
	TAKEOVER_LAST_RESORT,		/* only if no better node can */
	TAKEOVER_NO
} Takeover;

/* What the cluster would lack without a node, or without several. */
typedef enum ReadinessLack
{
	READINESS_COMPLETE,
	READINESS_LACKS_MAJORITY,	/* too few votes for an election, or for the
								 * leader's lease */
	READINESS_LACKS_VOTERS,		/* too few voters to confirm commits */
	READINESS_LACKS_PRIORITY	/* only nodes of priority 0 could replace the
								 * leader */
} ReadinessLack;

typedef struct Verdict
{
	Takeover	takeover;		/* is computed for the leader too */
	const char *takeover_reason;	/* why not, or NULL with TAKEOVER_YES */
	bool		must_be_named;	/* with TAKEOVER_NO: a switchover that names
								 * the node is possible nevertheless */

	/*
	 * True if, without this node, a majority could still vote and commits
	 * would go on.  For the leader, this refers to the time after a failover.
	 */
	bool		is_dispensable;
	const char *needed_reason;	/* why the node is needed; NULL if it is
								 * dispensable */
	ReadinessLack lack;			/* the same reason as a code */

	/*
	 * True if the node is needed, and waiting would not change that.  Either
	 * the cluster has fewer than three voting nodes, and the others are
	 * healthy already; or the node is a leader that no other may replace,
	 * because it is the only voter or the cluster is paused.
	 */
	bool		is_needed_anyway;
} Verdict;

/* How many nodes would be ready to go on without the leader, and how many that takes. */
typedef struct Readiness
{
	ReadinessLack lack;			/* the first thing that is missing */
	int			ready_nodes;	/* ready voters and witnesses */
	int			majority;
	int			ready_voters;
	int			least_voters;	/* the fewest voters that commits need */
	int			needed_voters;	/* voters needed both for commits and, with
								 * the ready witnesses, for a majority */
} Readiness;

/* The values of Takeover as pg_leader_readiness shows them. */
extern const char *const takeover_names[TAKEOVER_NO + 1];

/*
 * Returns the verdict on one member.  "facts" is indexed by node ID.  The verdict's texts are constants, or
 * point into the facts.  If "has_database" is false, the cluster only elects a leader, and commits are not
 * considered.
 */
extern Verdict readiness_verdict(const RaftMembership *membership, int leader_id,
								 const ReadinessFacts *facts, bool has_database, int node_id);

/* Returns whether the other nodes could go on if the leader were lost now, with the counts that show why. */
extern Readiness readiness_judge(const RaftMembership *membership, int leader_id,
								 const ReadinessFacts *facts, bool has_database);

/*
 * Returns the worst kind of fault of which "misfit" counts more than "other", or RAFT_MISFIT_NONE if there is
 * none.
 */
extern RaftMisfit readiness_misfit_beyond(RaftMisfit misfit, RaftMisfit other);

/* Returns a constant phrase that describes one kind of fault, or NULL if "kind" does not stand for a fault. */
extern const char *readiness_misfit_phrase(RaftMisfit kind);

/* Returns on how many nodes a commit would have to be stored if each node had the role that is wanted for it. */
extern int	readiness_wanted_copies(const RaftMembership *membership);

#endif							/* PG_LEADER_READINESS_H */
