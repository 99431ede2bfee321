/*-------------------------------------------------------------------------
 *
 * grant_rules.c
 *		The rules that say when the leader permits a node to restart, and when that permission, the
 *		grant, ends.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/restart/grant_rules.h"

/*
 * Returns whether a grant, the leader's permission for one node to restart, is over: it has timed out,
 * or its holder has left the cluster or is back.  A node keeps sending its request until it restarts,
 * and has forgotten the request afterwards.  So a holder that no longer asks, and that votes and
 * streams as it did before, has either come back or never gone.
 */
static bool
has_ended(const RestartGrant *grant, const GrantFacts *facts)
{
	const GrantNode *holder = &facts->nodes[grant->holder];

	if (!holder->is_member || clock_elapsed_ns(grant->since_ns, facts->now_ns) >= GRANT_LIMIT_NS ||
		clock_elapsed_ns(Max(grant->since_ns, holder->heard_ns), facts->now_ns) >= GRANT_SILENCE_NS)
		return true;
	return holder->heard_ns > grant->since_ns && holder->request == 0 && holder->votes &&
		(holder->confirms || !grant->awaits_stream);
}

/*
 * Returns whether the leader and every running node with a vote have asked to stop.  Then none of them
 * may ever return, so it is pointless to make them wait for each other.
 */
static bool
all_stop(const GrantFacts *facts)
{
	for (int32 id = 0; id < RAFT_MAX_NODES; id++)
	{
		const GrantNode *node = &facts->nodes[id];

		if ((node->serves || id == facts->leader_id) && (node->request == 0 || !node->is_for_stop))
			return false;
	}
	return true;
}

/*
 * Returns the answer to that node's request for a restart, and makes the node the holder of the grant,
 * the permission that only one node has at a time, if it may restart now.
 */
static RaftRestartAnswer
answer(RestartGrant *grant, const GrantFacts *facts, int32 id)
{
	const GrantNode *node = &facts->nodes[id];
	bool		holds = grant->is_taken && grant->holder == id;

	if ((holds && grant->request == node->request) || (node->is_for_stop && all_stop(facts)))
		return RAFT_RESTART_GRANTED;
	if (grant->is_taken && !holds)
		return RAFT_RESTART_AFTER_OTHER;
	if (facts->is_changing)
		return RAFT_RESTART_AFTER_CHANGE;
	if (node->objection != RAFT_RESTART_GRANTED)
		return node->objection;
	*grant = (RestartGrant)
	{
		.is_taken = true,
			.holder = id,
			.request = node->request,
			.awaits_stream = node->confirms || (holds && grant->awaits_stream),
			.since_ns = facts->now_ns
	};
	return RAFT_RESTART_GRANTED;
}

void
grant_rules_decide(RestartGrant *grant, const GrantFacts *facts, uint8 answers[RAFT_MAX_NODES])
{
	if (grant->is_taken && has_ended(grant, facts))
		memset(grant, 0, sizeof(*grant));

	/*
	 * Forget the number of the granted request once the node that may restart
	 * (the holder) no longer sends it.  After its restart, the holder may use
	 * the same number for a new request, which must be judged anew.
	 */
	if (grant->is_taken && facts->nodes[grant->holder].request == 0)
		grant->request = 0;

	/*
	 * The leader comes last, so that it does not hand over to a node that is
	 * waiting to stop too.
	 */
	for (int32 i = 1; i <= RAFT_MAX_NODES; i++)
	{
		int32		id = (facts->leader_id + i) % RAFT_MAX_NODES;

		answers[id] = facts->nodes[id].request != 0 ? answer(grant, facts, id) : RAFT_RESTART_UNANSWERED;
	}
}
