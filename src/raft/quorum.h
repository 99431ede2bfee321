/*-------------------------------------------------------------------------
 *
 * quorum.h
 *		Arithmetic on sets of nodes and quorums, independent of Raft's rules.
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

/* A quorum is met by any "needed" nodes out of "members". */
typedef struct Quorum
{
	QuorumSet	members;
	int32_t		needed;
} Quorum;

extern void quorum_set_clear(QuorumSet *set);

/* Adds the node, and returns true if it was not in the set yet. */
extern bool quorum_set_add(QuorumSet *set, int32_t node_id);
extern void quorum_set_remove(QuorumSet *set, int32_t node_id);
extern bool quorum_set_has(const QuorumSet *set, int32_t node_id);
extern int32_t quorum_set_count(const QuorumSet *set);

/* Returns the size of a majority, floor(N / 2) + 1.  Any two sets of that size share a node. */
extern int32_t quorum_size(int32_t node_count);

/*
 * Returns the k-th greatest of the values, counting from 1, which is the
 * greatest value that at least k of them reach.  "count" must not exceed
 * RAFT_MAX_NODES.
 */
extern uint64_t quorum_kth_greatest(const uint64_t *values, int32_t count,
									int32_t k);

/* Does the set contain enough members of the quorum? */
extern bool quorum_is_met(const Quorum *quorum, const QuorumSet *nodes);

/*
 * Returns the greatest value that enough members of the quorum reach, or 0 if
 * the quorum has too few members.  "values" is indexed by node ID.
 */
extern uint64_t quorum_reached(const Quorum *quorum, const uint64_t *values);

#endif							/* RAFT_QUORUM_H */
