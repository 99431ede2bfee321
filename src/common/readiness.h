/*-------------------------------------------------------------------------
 *
 * readiness.h
 *		The verdict on each node: could it take over, and could the cluster do without it?
 *
 * These are pure functions of what is known of the nodes.  The leader knows that from their
 * acknowledgements (report/availability.h), and shows the verdicts in pg_leader_readiness,
 * where pg_leaderctl reads them.  If the leader cannot tell them, the program gets the same
 * facts from the servers' own answers.  The leader's ranks (raft/succession.c) go by the
 * same RaftMisfit.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_READINESS_H
#define PG_LEADER_READINESS_H

#include "raft/raft.h"

/* What is known of a member.  Phrases, here and below, follow the name of the node. */
typedef struct ReadinessFacts
{
	bool		votes;			/* it is heard, and would answer a candidate */
	bool		is_deaf;		/* but it does not acknowledge the leader */
	bool		confirms;		/* it streams from the primary, or is that */
	const char *obstacle;		/* why it could not follow a new leader, or
								 * become one; NULL: it could */
	const char *handicap;		/* why it ranks last; NULL: it does not */
	bool		has_priority;	/* above 0 */
	RaftMisfit	misfit;
} ReadinessFacts;

/* From the best to the worst. */
typedef enum Takeover
{
	TAKEOVER_YES,
	TAKEOVER_LAST_RESORT,		/* only if no better node can */
	TAKEOVER_NO
} Takeover;

/* What the cluster would lack without a node, or without several. */
typedef enum ReadinessLack
{
	READINESS_COMPLETE,
	READINESS_LACKS_MAJORITY,	/* for an election, or for the lease */
	READINESS_LACKS_VOTERS,		/* for commits */
	READINESS_LACKS_PRIORITY	/* to replace the leader, there are only nodes
								 * of priority 0 */
} ReadinessLack;

typedef struct Verdict
{
	Takeover	takeover;		/* the leader has its own verdict too */
	const char *takeover_reason;	/* NULL with TAKEOVER_YES */

	/*
	 * Without this node, a majority would vote and commits would go on.  For
	 * the leader, that is after a failover.
	 */
	bool		is_dispensable;
	const char *needed_reason;	/* NULL if it is dispensable */
	ReadinessLack lack;			/* the same reason as a code */

	/*
	 * Waiting would not help: the cluster has fewer than three voting nodes,
	 * of which the other one is well; or no other node may replace this
	 * leader, as it is the only voter or the cluster is paused.
	 */
	bool		is_needed_anyway;
} Verdict;

/* What is left without the leader. */
typedef struct Readiness
{
	ReadinessLack lack;			/* the first thing that is missing */
	int			ready_nodes;	/* voters and witnesses */
	int			majority;
	int			ready_voters;
	int			least_voters;	/* that commits need */
	int			needed_voters;	/* for that, and for a majority with the ready
								 * witnesses */
} Readiness;

/* As the view shows them, by Takeover. */
extern const char *const takeover_names[TAKEOVER_NO + 1];

/*
 * The verdict on one member; its phrases are constant, or those of the facts.  "facts" is indexed
 * by node ID.  Without a database, there are no commits to care for.
 */
extern Verdict readiness_verdict(const RaftMembership *membership, int leader_id,
								 const ReadinessFacts *facts, bool has_database, int node_id);

/* The numbers behind the verdict on the leader: could the others go on if it were lost now? */
extern Readiness readiness_judge(const RaftMembership *membership, int leader_id,
								 const ReadinessFacts *facts, bool has_database);

/* The worst kind of fault of which the first misfit has more than the other; RAFT_MISFIT_NONE if there is none. */
extern RaftMisfit readiness_misfit_beyond(RaftMisfit misfit, RaftMisfit other);

/* A constant phrase for one kind; NULL if that is no fault. */
extern const char *readiness_misfit_phrase(RaftMisfit kind);

/* On how many nodes a commit would be if each node had its wanted role. */
extern int	readiness_wanted_copies(const RaftMembership *membership);

#endif							/* PG_LEADER_READINESS_H */
