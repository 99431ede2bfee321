/*-------------------------------------------------------------------------
 *
 * persistence.c
 *		Asks the caller to write the durable state, and handles the result of
 *		the write.
 *
 * Messages that depend on state that is not on disk yet wait in the outbox,
 * and are discarded if the write fails.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/*
 * The duration of a write counts for at most this many election timeouts, so
 * that the waits which it extends have a limit.
 */
#define SLOW_WRITE_TIMEOUTS		5

void
persistence_want(RaftNode *node)
{
	uint64_t	promise = raft_promise_ns(&node->config.timings);
	int32_t		i;

	/*
	 * Every write of the state record also stores the generations, that is,
	 * the serial numbers of their records, that the peers have last reported.
	 */
	for (i = 0; i < node->config.node_count; i++)
		node->wanted.peer_generation[i] = node->peers[i].generation;

	/*
	 * The record has the longest time for which this node may have promised a
	 * leader to vote for no other node.  That time is raised before the first
	 * such promise is given, and lowered only when every longer one has run
	 * out.
	 */
	if (node->wanted.standing == RAFT_MEMBER)
	{
		if (node->wanted.max_promise_ns < promise ||
			node->now_ns >= node->promise_lower_ns)
			node->wanted.max_promise_ns = promise;
	}

	if (node->persist_pending)
		return;

	/*
	 * Choose a fresh generation, which is the serial number of the record.
	 * That of a failed write is never reused, since its record may be on
	 * disk; nor is one that a peer has seen of a state that we have lost.
	 */
	if (node->generation_used < node->generation_reported)
		node->generation_used = node->generation_reported;
	node->wanted.generation = ++node->generation_used;
	node->persist_pending = true;
	node->write_began_ns = node->now_ns;
}

bool
raft_ready(const RaftNode *node, RaftDurable *durable)
{
	if (!node->persist_pending)
		return false;
	*durable = node->wanted;
	return true;
}

/*
 * Keeps the duration of the latest write of the state file in slow_write_ns if the disk is slow,
 * and sets that to 0 otherwise.  The duration is capped.  It is added to the timeouts within which
 * this node, or another one whose disk is assumed to be alike, has to write that file.
 */
void
persistence_observe_duration(RaftNode *node, uint64_t took_ns)
{
	uint64_t	timeout_ns = node->config.timings.election_timeout_min_ns;

	if (took_ns > SLOW_WRITE_TIMEOUTS * timeout_ns)
		took_ns = SLOW_WRITE_TIMEOUTS * timeout_ns;
	node->slow_write_ns = node->config.tolerates_delays && took_ns >= timeout_ns / 2 ? took_ns : 0;
}

/*
 * Notes that the pending state record is on disk after a successful write, and continues with what
 * was waiting for that.
 */
void
persistence_done(RaftNode *node, uint64_t storage_ns)
{
	RaftEvent	event = {0};
	RaftStanding old_standing = node->durable.standing;

	if (node->wanted.vote >= 0 && (node->wanted.term != node->durable.term || node->wanted.vote != node->durable.vote))
		election_observe_vote_written(node, storage_ns);
	persistence_observe_duration(node, storage_ns);
	force_observe_written(node);
	node->persist_pending = false;
	node->durable = node->wanted;
	if (node->storage_ns == 0)
		node->storage_ns = storage_ns;
	else
		node->storage_ns = (node->storage_ns * 7 + storage_ns) / 8;
	if (node->storage_failed)
	{
		node->storage_failed = false;
		event.type = RAFT_EVENT_STORAGE_BACK;
		outbox_event(node, &event);
		raft_set_leader(node, RAFT_NO_NODE, 0, RAFT_REASON_TAKES_PART);
		election_arm(node);
	}
	if (node->durable.standing != old_standing)
	{
		if (node->durable.standing == RAFT_MEMBER)
		{
			node->amnesia = RAFT_AMNESIA_NONE;
			node->forget_at_ns = 0;
			node->generation_loaded = node->durable.generation;
		}
		event.type = RAFT_EVENT_STANDING;
		event.amnesia = node->amnesia;
		outbox_event(node, &event);
		if (node->durable.standing == RAFT_MEMBER)
			election_arm_first(node);
	}

	/*
	 * Count our own vote before expiring the candidacy.  Unlike a queued
	 * message, it cannot be outdated, and a node that is alone must be
	 * electable however slow its disk is.
	 */
	election_own_vote_durable(node);
	raft_expire(node);
	standing_advance(node);
	change_advance(node);
}

/*
 * Falls back to the state record that is on disk after a failed write.  The node stops leading or
 * campaigning, and takes no part in elections until a retry succeeds.
 */
void
persistence_failed(RaftNode *node)
{
	RaftEvent	event = {0};

	node->counters.persist_failures++;

	/* Discard the unwritten state, and the messages that depend on it. */
	node->persist_pending = false;
	node->wanted = node->durable;
	node->config.node_count = node->wanted.membership.count;
	node->outbox_count = node->outbox_ahead = 0;

	/*
	 * But a node that has found its state to be lost keeps that status, and
	 * reports it, even if that could not be written.
	 */
	if (node->amnesia != RAFT_AMNESIA_NONE)
		standing_mark_lost(node);
	node->storage_retry_ns = node->now_ns +
		node->config.timings.election_timeout_min_ns;
	if (!node->storage_failed)
	{
		node->storage_failed = true;
		event.type = RAFT_EVENT_STORAGE_FAILED;
		outbox_event(node, &event);
	}

	node->ranks_last_until_ns = node->now_ns + timings_last_rank_ns(node);
	if (node->role == RAFT_LEADER)
		handover_resign(node, succession_first(node), RAFT_REASON_STORAGE);
	else if (node->role != RAFT_FOLLOWER)
		election_become_follower(node, RAFT_REASON_STORAGE);
}

/*
 * Returns when max_promise_ns, the stored length of the longest promise to vote for no other node,
 * can be lowered after a reload has shortened the promises, or UINT64_MAX if it need not be.  Left
 * as it is, it would make this node abstain from elections for too long after its next restart.
 */
static uint64_t
lower_promise_deadline(const RaftNode *node)
{
	if (!standing_takes_part(node) ||
		node->wanted.max_promise_ns <= raft_promise_ns(&node->config.timings))
		return UINT64_MAX;
	return node->promise_lower_ns;
}

/* Returns when persistence_tick() has to ask for a write, or UINT64_MAX. */
uint64_t
persistence_deadline(const RaftNode *node)
{
	if (node->storage_failed)
		return node->storage_retry_ns;

	/*
	 * The term is below the data's timeline if the write that was to raise it
	 * has failed, and a later write has succeeded.  Raise it now.
	 */
	if (node->data.position.timeline > node->wanted.term)
		return node->now_ns;
	return lower_promise_deadline(node);
}

void
persistence_tick(RaftNode *node)
{
	if (node->now_ns < persistence_deadline(node))
		return;
	primary_learn_term(node);
	persistence_want(node);
}
