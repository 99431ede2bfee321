/*-------------------------------------------------------------------------
 *
 * state_past.h
 *		Merges what the server's shared memory knows of the previous ticker into the state record from disk.
 *
 * The record on disk may be out of date if the state file was deleted or replaced while the server ran,
 * or could not be written.  A node's term must never go back, and a record that is older than a
 * confirmed one counts as lost.
 *
 * The function is pure, and the simulator's hosts start with it too.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATE_PAST_H
#define PG_LEADER_STATE_PAST_H

#include "raft/raft.h"

/* What this server's previous ticker has left in shared memory. */
typedef struct StatePast
{
	const RaftView *published;	/* its last published view; NULL if none */
	const uint64_t *peer_generation;	/* by node ID, RAFT_MAX_NODES of them;
										 * read if there is a published view */
	uint64_t	revoked_term;	/* the greatest term whose lease was revoked */
} StatePast;

/* The reason why a record that looks valid cannot be trusted. */
typedef enum StateObjection
{
	STATE_NO_OBJECTION,
	STATE_RECORD_IS_OLDER,		/* the previous ticker has written a newer
								 * record */
	STATE_LOSS_IS_UNWRITTEN		/* the previous ticker knew that the state is
								 * lost, but could not store that */
} StateObjection;

/*
 * Updates *durable, the record from which the ticker starts, with what the previous ticker knew.
 * "is_valid" says that the record was found on disk as this node's own.  Returns the reason why such a
 * record cannot be trusted, if there is one; the node has then lost its state, and *durable says so.
 */
extern StateObjection state_past_merge(const StatePast *past, bool is_valid,
									   RaftDurable *durable);

#endif							/* PG_LEADER_STATE_PAST_H */
