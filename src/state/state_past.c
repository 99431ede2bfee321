/*-------------------------------------------------------------------------
 *
 * state_past.c
 *		Merges what the server's shared memory knows of the previous ticker into the state record from disk.
 *
 *-------------------------------------------------------------------------
 */
#include "state/state_past.h"

#include <stddef.h>

static uint64_t
larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/*
 * Returns true if the previous ticker, the process that runs the elections, knew that the node's
 * state is lost, but could not write that to the record.  The record is then no newer than the one
 * that the previous ticker knew.  A newer record belongs to a node that has become a member again
 * since.
 */
static bool
loss_is_unwritten(const RaftView *past, const RaftDurable *durable)
{
	return (past->amnesia != RAFT_AMNESIA_NONE ||
			past->standing == RAFT_AMNESIAC) &&
		durable->standing != RAFT_AMNESIAC &&
		durable->generation <= past->generation;
}

/*
 * Returns true if the previous ticker, the process that runs the elections, had the same
 * membership.  Only then can its generations of the peers (the serial numbers of their state
 * records) be used, because each belongs to the random identity of a node that the membership
 * names.
 */
static bool
has_same_members(const RaftView *past, const RaftMembership *membership)
{
	return past->stamp.version == membership->stamp.version &&
		(!membership_is_stored(membership) ||
		 (past->cluster_id == membership->cluster_id && membership_same_contents(&past->stamp, &membership->stamp)));
}

StateObjection
state_past_merge(const StatePast *past, bool is_valid, RaftDurable *durable)
{
	uint64_t	term = past->revoked_term;
	uint64_t	generation = 0;
	uint64_t	promise_ns = 0;
	StateObjection objection = STATE_NO_OBJECTION;

	if (past->published != NULL)
	{
		term = larger(term, past->published->term);
		generation = past->published->generation;
		promise_ns = past->published->max_promise_ns;
		if (durable->generation < generation)
			objection = STATE_RECORD_IS_OLDER;
		else if (loss_is_unwritten(past->published, durable))
			objection = STATE_LOSS_IS_UNWRITTEN;

		/*
		 * The peers' generations on disk, the serial numbers seen of their
		 * state records, date from the last write of the record, and the
		 * previous election worker (ticker) may have seen later ones.
		 */
		if (has_same_members(past->published, &durable->membership))
		{
			for (int id = 0; id < RAFT_MAX_NODES; id++)
				durable->peer_generation[id] = larger(durable->peer_generation[id],
													  past->peer_generation[id]);
		}

		/*
		 * A node that has had a stored membership and has no valid record has
		 * lost its state, even if pg_leader.initial_state declares it new.
		 */
		if (!is_valid && past->published->stamp.version != 0)
		{
			durable->standing = RAFT_AMNESIAC;
			durable->vote = RAFT_VOTE_SPOILED;
			durable->max_promise_ns = RAFT_MAX_PROMISE_NS;
		}
	}

	if (is_valid && objection == STATE_NO_OBJECTION)
		return STATE_NO_OBJECTION;
	if (is_valid)
		durable->standing = RAFT_AMNESIAC;
	durable->generation = larger(durable->generation, generation + 1);
	durable->max_promise_ns = larger(durable->max_promise_ns, promise_ns);
	if (term > durable->term)
	{
		durable->term = term;
		durable->vote = RAFT_VOTE_SPOILED;
	}
	return is_valid ? objection : STATE_NO_OBJECTION;
}
