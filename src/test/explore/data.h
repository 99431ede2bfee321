/*-------------------------------------------------------------------------
 *
 * data.h
 *		The explorer of replicated data: every order in which a few servers can
 *		elect, promote, write, stream, confirm, stop and lose data.
 *
 * The rules are those of raft/data.h, the core's own object code.  What is around
 * them is as plain as can be: no clocks, leases or pre-votes, which only keep
 * things from happening; a vote is one step, in the order that the core keeps to.
 * So a few terms with a few records can be closed, which whole cores cannot.
 *
 * A vote or a report that was given may be counted at any later time, or never:
 * so messages need no place of their own.
 *
 *	data_model.c		what servers can do, and what must hold
 *	data_search.c		breadth first through all of it
 *
 *-------------------------------------------------------------------------
 */
#ifndef EXPLORE_DATA_H
#define EXPLORE_DATA_H

#include "explore.h"

#define DATA_MAX_NODES		5
#define DATA_MAX_TERM		5	/* 1 is that of the data which all begin with */
#define DATA_MAX_RECORDS	5

/*
 * A record, or a part of one that goes on in the next: its timeline and, hidden from
 * the rules, who wrote it.
 */
typedef uint8_t DataRecord;

typedef enum DataMode
{
	DATA_STANDBY = 0,
	DATA_RECOVERING,			/* does not know where its WAL ends */
	DATA_PROMOTING,
	DATA_PRIMARY
} DataMode;

/* Bytes only, as states are compared by their hash. */
typedef struct DataNode
{
	uint8_t		mode;
	uint8_t		term;
	uint8_t		campaigns;		/* 1: in its term, in this life */
	uint8_t		leads;			/* 1: elected in its term, in this life */
	uint8_t		is_amnesiac;
	uint8_t		votes[DATA_MAX_TERM + 1];	/* by term: 1 + id; 0: none */
	uint8_t		is_marked;
	uint8_t		bound_timeline;
	uint8_t		bound_lsn;
	uint8_t		length;			/* of the log */
	uint8_t		unjoined;		/* records at its end that a restart removes */
	uint8_t		is_part_old;	/* the log has ended with a part since the
								 * start */
	uint8_t		is_writer;		/* of its last timeline, and has lost nothing */
	DataRecord	log[DATA_MAX_RECORDS];
	uint8_t		reported[DATA_MAX_NODES];	/* leaders: the most, by standby */
} DataNode;

typedef struct DataCluster
{
	DataNode	node[DATA_MAX_NODES];
	uint8_t		length;			/* of what clients know */
	DataRecord	log[DATA_MAX_RECORDS];
	uint8_t		known_since[DATA_MAX_RECORDS];	/* the term of who told them */
	uint8_t		losses;			/* so far */
	uint8_t		amnesias;
} DataCluster;

/* What happens next, by whom, with whom. */
typedef struct DataMove
{
	uint8_t		action;
	uint8_t		node;
	uint8_t		other;
} DataMove;

/* data_model.c */

/* Called for each move; broken: the promise that it breaks, or NULL. */
typedef bool (*DataVisit) (const DataMove *move, const DataCluster *next,
						   const char *broken, void *argument);

extern void data_first(DataCluster *cluster, const ExploreBounds *bounds);
extern bool data_for_each_move(const DataCluster *cluster, const ExploreBounds *bounds,
							   DataVisit visit, void *argument);
extern void data_describe(const DataMove *move, const DataCluster *next,
						  const ExploreBounds *bounds);

/* The same for all that differ in ids only. */
extern ExploreHash data_hash(const DataCluster *cluster, const ExploreBounds *bounds);

/* data_search.c */
extern void data_search(const ExploreBounds *bounds, ExploreResult *result);

#endif							/* EXPLORE_DATA_H */
