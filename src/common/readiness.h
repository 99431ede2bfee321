/*-------------------------------------------------------------------------
 *
 * readiness.h
 *		Could the cluster go on if its leader were lost now?
 *
 * The one rule behind the server's findings, its metrics, and "pg_leaderctl check".  They
 * differ only in what they can see of each node: a server has the heartbeats, and the
 * program has the servers' own answers.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_READINESS_H
#define PG_LEADER_READINESS_H

#include "raft/raft.h"

/* What a node could do in a failover, as far as its role lets it. */
typedef enum Fitness
{
	FITNESS_NONE = 0,
	FITNESS_READY,				/* vote for a new leader, and follow it */
	FITNESS_WILLING				/* that, and its priority is above 0 */
} Fitness;

/* The first thing that is missing. */
typedef enum ReadinessLack
{
	READINESS_COMPLETE,
	READINESS_LACKS_MAJORITY,	/* for the election */
	READINESS_LACKS_VOTERS,		/* for the next leader's commits */
	READINESS_LACKS_PRIORITY	/* no ready voter is willing */
} ReadinessLack;

/* The leader is not counted among the ready ones. */
typedef struct Readiness
{
	ReadinessLack lack;
	int			ready_nodes;	/* voters and witnesses */
	int			majority;
	int			ready_voters;
	int			least_voters;	/* that commits need */
	int			needed_voters;	/* for that, and for a majority with the ready
								 * witnesses */
} Readiness;

/* "fitness" is indexed by node ID.  Without a database, there are no commits to care for. */
extern Readiness readiness_judge(const RaftMembership *membership, int leader_id,
								 const Fitness *fitness, bool has_database);

/* On how many nodes a commit would be if each node had its wanted role. */
extern int	readiness_wanted_copies(const RaftMembership *membership);

#endif							/* PG_LEADER_READINESS_H */
