/*-------------------------------------------------------------------------
 *
 * grant_rules.c
 *		When the leader grants a restart, and when that grant ends.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/restart/grant_rules.h"

/*
 * A node asks until its restart, and has forgotten the request afterwards.  So one that no longer
 * asks, and does its part, is back or has never gone.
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

/* If every node with a vote is to stop, none may return, and so there is nothing to wait for. */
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

static RaftRestartAnswer
answer(RestartGrant *grant, const GrantFacts *facts, int32 id)
{
	const GrantNode *node = &facts->nodes[id];
	bool		holds = grant->is_held && grant->holder == id;

	if ((holds && grant->request == node->request) || (node->is_for_stop && all_stop(facts)))
		return RAFT_RESTART_GRANTED;
	if (grant->is_held && !holds)
		return RAFT_RESTART_AFTER_OTHER;
	if (facts->is_changing)
		return RAFT_RESTART_AFTER_CHANGE;
	if (node->objection != RAFT_RESTART_GRANTED)
		return node->objection;
	*grant = (RestartGrant)
	{
		.is_held = true,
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
	if (grant->is_held && has_ended(grant, facts))
		memset(grant, 0, sizeof(*grant));

	/* After a restart, the holder may use the number of its request again. */
	if (grant->is_held && facts->nodes[grant->holder].request == 0)
		grant->request = 0;
	for (int32 id = 0; id < RAFT_MAX_NODES; id++)
		answers[id] = facts->nodes[id].request != 0 ? answer(grant, facts, id) : RAFT_RESTART_UNANSWERED;
}
