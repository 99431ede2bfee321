/*-------------------------------------------------------------------------
 *
 * state_past.c
 *		What a node's record on disk has forgotten and its server's shared
 *		memory still knows.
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
 * The last ticker knew that the node's state is lost, and the record does not
 * say so, as that could not be written: it is not newer than what was known
 * then.  A newer one is of a node that has become a member again since.
 */
static bool
loss_is_unwritten(const RaftView *past, const RaftDurable *durable)
{
	return (past->amnesia != RAFT_AMNESIA_NONE ||
			past->standing == RAFT_AMNESIAC) &&
		durable->standing != RAFT_AMNESIAC &&
		durable->generation <= past->generation;
}

/* Generations are those of the incarnations that a membership names. */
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

		/* On disk these are only as new as the last record. */
		if (has_same_members(past->published, &durable->membership))
		{
			for (int id = 0; id < RAFT_MAX_NODES; id++)
				durable->peer_generation[id] = larger(durable->peer_generation[id],
													  past->peer_generation[id]);
		}

		/* No setting makes a node new that has had a stored membership. */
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
