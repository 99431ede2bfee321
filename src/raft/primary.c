/*-------------------------------------------------------------------------
 *
 * primary.c
 *		Where the leader is the primary of a replicated database: what its data
 *		allows a node to do, and how a primary begins and ends.
 *
 * The log is PostgreSQL's WAL, which this node does not write, so the core is
 * told how far it has come; data.h has the rules for that.  What PostgreSQL adds
 * to Raft is that a server cannot stop being a primary without a restart, and
 * that it confirms records in processes which the core does not control:
 *
 *	- from asking for promotion on, a node neither votes nor enters a higher
 *	  term: what it may have confirmed since would be missing in its vote;
 *	- whoever may vote stops to confirm older records first, and reads only then
 *	  how far its own data has come.
 *
 * docs/internals/correctness.md, "Data", has the reasons.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/* A promotion, and a standby's turn to the new timeline, take about so many syncs. */
#define PROMOTION_WRITES	30

bool
primary_runs(const RaftNode *node)
{
	return node->config.failover && raft_is_primary(&node->data);
}

bool
primary_must_stop(const RaftNode *node)
{
	return primary_runs(node) && node->role != RAFT_LEADER;
}

/* ----------
 * What the node is told of its data
 * ----------
 */

bool
raft_asks_data(const RaftNode *node)
{
	return node->asks_data;
}

bool
primary_has_data(RaftNode *node, const RaftMessage *message)
{
	if (!node->config.failover || node->config.is_witness || node->is_data_fresh)
		return true;
	node->asks_data = true;
	node->has_waiting = message != NULL;
	if (message != NULL)
		node->waiting = *message;
	return false;
}

/*
 * A timeline is a term in which somebody led.  Data may be older than the
 * cluster, or come from a copy, and then know of a term that the node does not.
 */
void
primary_learn_term(RaftNode *node)
{
	uint64_t	term = node->data.position.timeline;

	if (term <= node->wanted.term)
		return;
	election_adopt_term(node, term, RAFT_REASON_HIGHER_TERM);
	node->wanted.vote = RAFT_VOTE_SPOILED;
}

/*
 * The data is about to change.  Nothing is reported any more by now, so what
 * was read is the most that the node has ever told of.
 */
static void
begin_mark(RaftNode *node)
{
	RaftDataMark *mark = &node->wanted.data_mark;

	if (mark->is_set)
		return;
	mark->bound = raft_voting_position(&node->data, mark);
	mark->is_set = true;
	persistence_want(node);
}

/* It has again whatever it can have told of before. */
static void
end_mark(RaftNode *node)
{
	RaftDataMark *mark = &node->wanted.data_mark;

	if (!mark->is_set || !raft_is_whole_again(&node->data, mark))
		return;
	mark->is_set = false;
	mark->bound.timeline = mark->bound.lsn = 0;
	persistence_want(node);
}

static void
give_up(RaftNode *node, RaftReason reason)
{
	if (node->role == RAFT_LEADER)
		handover_resign(node, succession_first(node), reason);
	else
		election_become_follower(node, reason);
}

RaftResult
primary_take_data(RaftNode *node, const RaftData *data)
{
	if (primary_runs(node) && !raft_is_primary(data))
		return RAFT_INVALID;

	node->asks_data = false;
	node->is_data_fresh = true;
	node->data = *data;
	change_note_data(node);
	primary_learn_term(node);
	if (node->is_data_leaving)
		begin_mark(node);
	else
		end_mark(node);
	if (!primary_runs(node) &&
		!raft_may_lead(&node->data, &node->wanted.data_mark))
		give_up(node, RAFT_REASON_DATA);
	standing_advance(node);
	return RAFT_OK;
}

/*
 * From now on, and for the rest of this life, the node reports nothing, and
 * what is read of its data while that changes ends no mark.
 */
RaftResult
primary_mark_data(RaftNode *node)
{
	if (primary_runs(node))
		return RAFT_INVALID;
	node->is_data_leaving = true;
	node->asks_data = true;
	return RAFT_OK;
}

/*
 * Nobody knows what this node has lost, but its leader has whatever was
 * committed of it: the heartbeat was made for this life of ours, after the
 * last word of the former one had arrived or was lost.
 */
void
primary_note_leader(RaftNode *node, const RaftMessage *heartbeat)
{
	RaftDataMark *mark = &node->wanted.data_mark;

	if (!node->config.failover)
		return;
	node->term_leader = heartbeat->from;
	if (heartbeat->data_state == RAFT_DATA_PRIMARY)
		node->was_in_transfer = false;
	cold_start_end(node);
	if (!mark->is_set || node->is_data_leaving ||
		raft_is_known(&mark->bound) || !raft_is_known(&heartbeat->position))
		return;
	mark->bound = heartbeat->position;
	persistence_want(node);
}

/* ----------
 * What others are told
 * ----------
 */

void
primary_tell(const RaftNode *node, RaftMessage *message)
{
	const RaftDataMark *mark = &node->wanted.data_mark;

	/*
	 * A mark is told as soon as it is wanted, but its end only when that is
	 * durable.
	 */
	if (!mark->is_set)
		mark = &keep_alive_told_record(node)->data_mark;

	if (!node->config.failover)
		return;
	message->data_state = node->data.state;
	message->position = node->data.position;
	if (primary_runs(node))
		return;
	message->position = raft_voting_position(&node->data, mark);
	if (mark->is_set)
		message->data_state = RAFT_DATA_UNKNOWN;
	message->is_restored = restore_tells_position(node);
	if (message->is_restored)
		message->position = node->data.position;
}

/* Under a term that is durable, and not while a vote in another one is decided. */
static bool
may_confirm(const RaftNode *node)
{
	return node->config.failover && !primary_runs(node) && !node->is_data_leaving &&
		standing_takes_part(node) && node->wanted.term == node->durable.term &&
		raft_may_confirm(&node->wanted.data_mark) &&
		raft_may_confirm(&node->durable.data_mark) &&
		!(node->has_waiting && node->waiting.type == RAFT_MESSAGE_VOTE);
}

RaftAckTarget
primary_ack_target(const RaftNode *node)
{
	RaftAckTarget ack_target = {0, RAFT_NO_NODE};

	if (node->term_leader != RAFT_NO_NODE && may_confirm(node) && !node->config.is_witness)
	{
		ack_target.term = node->durable.term;
		ack_target.leader = node->term_leader;
	}
	return ack_target;
}

/* ----------
 * Elections
 * ----------
 */

/* Is there somebody who is to lead, and lacks nothing that this node has? */
static bool
is_dispensable(const RaftNode *node)
{
	int32_t		i;

	for (i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		if (probe_is_in_touch(node, peer) && peer->priority > 0 &&
			exchange_role(node, i) == RAFT_NODE_VOTER &&
			peer->standing == RAFT_MEMBER && peer->data_state == RAFT_DATA_STANDBY &&
			raft_compare_positions(&peer->position, &node->data.position) >= 0)
			return true;
	}
	return false;
}

/*
 * A node that is never to lead does so all the same if it has what all others
 * lack, as it would refuse them for ever.  It hands over as soon as it can.
 */
bool
primary_may_campaign(const RaftNode *node)
{
	return raft_may_lead(&node->data, &node->wanted.data_mark) &&
		node->data.position.timeline <= node->wanted.term &&
		(node->config.timings.priority > 0 || !is_dispensable(node) || node->wanted.membership.is_paused);
}

/* Who refuses for that is the one to ask, and does not wait any longer. */
static void
stand_instead(RaftNode *node)
{
	uint64_t	soon_ns = node->now_ns +
	raft_random_below(node, timings_delta_ns(node));

	if (node->role == RAFT_FOLLOWER && node->config.timings.priority > 0 &&
		election_may_campaign(node) && node->election_deadline_ns > soon_ns)
		node->election_deadline_ns = soon_ns;
}

/* Raft paper, 5.4.1; the data must have been read for this. */
RaftRefusal
primary_refusal(RaftNode *node, const RaftMessage *message)
{
	RaftPosition own;

	if (!node->config.failover)
		return RAFT_REFUSAL_NONE;

	/*
	 * No commit rests on a witness, and what it has may be of a dead
	 * timeline.
	 */
	if (exchange_role(node, node->config.node_id) == RAFT_NODE_WITNESS)
		return RAFT_REFUSAL_NONE;
	own = raft_voting_position(&node->data, &node->wanted.data_mark);
	if (!raft_is_known(&own))
		return RAFT_REFUSAL_DATA;
	if (raft_compare_positions(&message->position, &own) >= 0)
		return RAFT_REFUSAL_NONE;

	/* In a cold start it would wait for this node; so this is a failover. */
	cold_start_end(node);
	stand_instead(node);
	return RAFT_REFUSAL_POSITION;
}

/* ----------
 * Leaders
 * ----------
 */

void
primary_begin_leadership(RaftNode *node)
{
	cold_start_end(node);
	if (!node->config.failover)
		return;
	node->writable_by_ns = node->now_ns + node->config.promotion_timeout_ns;
	node->was_in_transfer |= node->is_named_successor;
}

RaftResult
primary_note_progress(RaftNode *node)
{
	if (node->role != RAFT_LEADER)
		return RAFT_NOT_LEADER;
	node->writable_by_ns = node->now_ns + node->config.promotion_timeout_ns;
	return RAFT_OK;
}

/*
 * The term is the timeline's number, also where others are left out: so nobody
 * else can write that timeline, and a later one is of a later leader.
 */
uint64_t
primary_promote_to(const RaftNode *node)
{
	if (!node->config.failover || !lease_is_valid(node) ||
		!raft_may_lead(&node->data, &node->wanted.data_mark))
		return 0;
	return node->durable.term;
}

RaftResult
primary_promote(RaftNode *node, const RaftData *data)
{
	if (primary_runs(node))
		return RAFT_NOT_LEADER;
	(void) primary_take_data(node, data);
	if (primary_promote_to(node) == 0)
		return RAFT_NOT_LEADER;
	node->data.state = RAFT_DATA_PROMOTING;
	return RAFT_OK;
}

/*
 * Somebody has entered a higher term.  A primary cannot follow it there: it
 * gives up, and is a voter again after its restart.
 */
void
primary_meets_higher_term(RaftNode *node)
{
	if (node->role == RAFT_LEADER)
		handover_resign(node, succession_first(node), RAFT_REASON_HIGHER_TERM);
}

uint64_t
primary_deadline(const RaftNode *node)
{
	if (!node->config.failover || node->role != RAFT_LEADER ||
		node->data.state == RAFT_DATA_PRIMARY)
		return UINT64_MAX;
	return node->writable_by_ns + PROMOTION_WRITES * node->slow_write_ns;
}

/*
 * Has this leader done its part, and could no other do better?  Then its restart
 * would only cut off the standbys that copy from it.
 */
static bool
can_only_wait(const RaftNode *node)
{
	int32_t		copies = 0;

	if (!node->config.waits_for_standbys || node->data.position.timeline != node->wanted.term ||
		succession_first(node) != RAFT_NO_NODE)
		return false;
	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		if (succession_is_fresh(node, peer) && peer->data_state == RAFT_DATA_STANDBY &&
			peer->position.timeline == node->wanted.term && exchange_role(node, i) == RAFT_NODE_VOTER)
			copies++;
	}
	return copies + 1 < membership_copies(&node->wanted.membership).needed;
}

/* A leader that cannot be written to keeps others from being so: it goes last. */
void
primary_expire(RaftNode *node)
{
	const RaftTimings *timings = &node->config.timings;

	if (node->now_ns < primary_deadline(node))
		return;
	if (can_only_wait(node))
	{
		node->writable_by_ns = node->now_ns + node->config.promotion_timeout_ns;
		return;
	}
	node->ranks_last_until_ns = node->now_ns + timings_last_rank_ns(node);
	handover_resign(node, succession_first(node), RAFT_REASON_NOT_WRITABLE);
	node->election_deadline_ns = node->now_ns + timings->election_timeout_max_ns +
		raft_random_below(node, timings->election_timeout_max_ns + 1);
}

/* Whose turn it is once a node leads that is never to lead. */
int32_t
primary_hand_over_to(const RaftNode *node)
{
	int32_t		successor = RAFT_NO_NODE;

	if (node->config.timings.priority == 0 && lease_is_valid(node) &&
		node->data.state == RAFT_DATA_PRIMARY)
		successor = succession_first(node);
	if (successor == RAFT_NO_NODE || !succession_is_in_step(node, successor))
		return RAFT_NO_NODE;
	return successor;
}
