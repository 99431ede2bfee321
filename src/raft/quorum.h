/*-------------------------------------------------------------------------
 *
 * quorum.h
 *		Sets of nodes, majorities and ranking: arithmetic, no Raft.
 *
 *-------------------------------------------------------------------------
 */
#ifndef RAFT_QUORUM_H
#define RAFT_QUORUM_H

#include <stdbool.h>
#include <stdint.h>

/* Greatest number of nodes of a cluster. */
#define RAFT_MAX_NODES				128

/* "No node" wherever a node id is expected; ids go from 0 to N - 1. */
#define RAFT_NO_NODE				(-1)

/*
 * A set of node ids.  Votes are kept in sets and never in counters, so that a
 * reply that arrives twice counts once.
 */
typedef struct QuorumSet
{
	uint64_t	words[RAFT_MAX_NODES / 64];
} QuorumSet;

/* So many of these nodes. */
typedef struct Quorum
{
	QuorumSet	members;
	int32_t		needed;
} Quorum;

extern void quorum_set_clear(QuorumSet *set);

/* Returns whether the node was not in the set yet. */
extern bool quorum_set_add(QuorumSet *set, int32_t node_id);
extern void quorum_set_remove(QuorumSet *set, int32_t node_id);
extern bool quorum_set_has(const QuorumSet *set, int32_t node_id);
extern int32_t quorum_set_count(const QuorumSet *set);

/* floor(N / 2) + 1: any two such sets of N nodes share a node. */
extern int32_t quorum_size(int32_t node_count);

/*
 * The k-th greatest (from 1) of the values: what at least k of them reach.
 * count is at most RAFT_MAX_NODES.
 */
extern uint64_t quorum_kth_greatest(const uint64_t *values, int32_t count,
									int32_t k);

/* Are enough of its members among these nodes? */
extern bool quorum_is_met(const Quorum *quorum, const QuorumSet *nodes);

/* What enough of its members reach, of values by node ID; 0 if it has too few. */
extern uint64_t quorum_reached(const Quorum *quorum, const uint64_t *values);

#endif							/* RAFT_QUORUM_H */
