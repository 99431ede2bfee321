/*-------------------------------------------------------------------------
 *
 * keep_alive.c
 *		Heartbeats and acknowledgements while a write of the record is under way.
 *
 * A node takes no input while its record is written, so a write that lasts longer
 * than a promise would cost the lease.  But most writes of a leader and its
 * followers concern the membership or the data, and the lease rests only on the
 * term, the vote and the longest promise.  If a write changes neither term nor
 * vote, the leader goes on sending rounds, and its followers go on acknowledging them.
 *
 * What must stay true:
 *	1. Nothing here changes node->wanted, which is on its way to the disk.
 *	2. These messages report only what is durable, so they may overtake those that wait
 *	   in the outbox, and it does not matter whether the write succeeds.
 *	3. No promise is longer than the durable record allows.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/* Writing a new member list takes this many syncs, counting that of a renewal that is under way. */
#define SYNCS_PER_WRITE		5

/*
 * Has the present write of the state file taken so long that the disk seems to hang?  Each sync is
 * allowed an election timeout, plus the duration of a write if the disk is known to be slow.  A
 * leader can act on nothing during a write, so after that time it lets its lease run out.
 */
static bool
write_hangs(const RaftNode *node)
{
	return node->now_ns - node->write_began_ns >=
		SYNCS_PER_WRITE * (node->config.timings.election_timeout_min_ns + node->slow_write_ns);
}

/*
 * May heartbeats and acknowledgements go on during the present write of the state file?  Only if
 * the node is configured to tolerate delays, awaits no answer about its data and has a leader, and
 * the write neither hangs nor changes anything on which the lease rests.
 */
bool
raft_keeps_alive(const RaftNode *node)
{
	const RaftDurable *durable = &node->durable;
	const RaftDurable *wanted = &node->wanted;

	if (!node->config.tolerates_delays || !node->persist_pending || node->asks_data || write_hangs(node))
		return false;
	if (wanted->term != durable->term || wanted->vote != durable->vote || durable->max_promise_ns == 0 ||
		wanted->incarnation != durable->incarnation ||
		wanted->membership.cluster_id != durable->membership.cluster_id || !standing_takes_part(node))
		return false;
	return node->leader_id != RAFT_NO_NODE && !(node->role == RAFT_LEADER && node->has_lapsed);
}

/*
 * May this message be handled during the present write of the state file?  Only probes, and the
 * heartbeats and acknowledgements of the current term, may.  Any other message could require
 * another write, and has to wait.
 */
bool
raft_is_keep_alive(const RaftNode *node, const RaftMessage *message)
{
	if (!raft_keeps_alive(node) || !receive_is_from_known_peer(node, message) ||
		message->term != node->durable.term || standing_is_rolled_back(node, message))
		return false;

	/*
	 * Probes are needed too, as a follower accepts heartbeats only while the
	 * leader answers its probes.
	 */
	if (message->type == RAFT_MESSAGE_PROBE || message->type == RAFT_MESSAGE_PROBE_REPLY)
		return !message->stranger;
	if (message->subject_term != node->durable.term)
		return false;
	if (node->role == RAFT_LEADER)
		return message->type == RAFT_MESSAGE_HEARTBEAT_ACK;
	return message->type == RAFT_MESSAGE_HEARTBEAT && message->from == node->leader_id;
}

/*
 * Sends a leader's next round of heartbeats during a write of the state file, if it is due.  The
 * round must carry a fresh WAL position, because a follower whose data is marked as possibly
 * incomplete takes that position as the most that it can have confirmed.  If the position has gone
 * back, or is of a later term, nothing is sent, and that is dealt with after the write.
 */
static void
send_round_if_due(RaftNode *node, const RaftData *data)
{
	if (node->role != RAFT_LEADER || node->now_ns < node->heartbeat_ns)
		return;
	if (node->config.failover)
	{
		if (data->position.timeline > node->durable.term ||
			raft_compare_positions(&data->position, &node->data.position) < 0)
			return;
		node->data.position = data->position;
		node->is_data_fresh = true;
	}
	lease_tick(node);
}

/*
 * Handles a probe, a heartbeat or an acknowledgement that arrives during a write of the state file,
 * and for which raft_is_keep_alive() is true.
 */
static void
receive(RaftNode *node, const RaftMessage *message)
{
	probe_observe_peer(node, message);
	if (message->type == RAFT_MESSAGE_PROBE)
		probe_receive(node, message);
	else if (message->type == RAFT_MESSAGE_PROBE_REPLY)
		probe_receive_reply(node, message);
	else if (node->role == RAFT_LEADER)
		lease_receive_heartbeat_ack(node, message);
	else if (probe_is_alive(node, message->from))
	{
		election_arm(node);
		lease_acknowledge(node, message);
	}
}

RaftResult
keep_alive_step(RaftNode *node, const RaftInput *input)
{
	bool		is_message = input->type == RAFT_INPUT_MESSAGE;

	if (is_message ? !raft_is_keep_alive(node, &input->of.message) :
		input->type != RAFT_INPUT_KEEP_ALIVE || !raft_keeps_alive(node))
		return RAFT_NOT_DRAINED;

	raft_begin_entry(node, input->now_ns, input->draw);
	lease_expire(node);
	if (!raft_keeps_alive(node))
		return RAFT_OK;
	node->is_keeping_alive = true;
	if (is_message)
		receive(node, &input->of.message);
	else
		send_round_if_due(node, &input->of.data);
	node->is_keeping_alive = false;
	return RAFT_OK;
}

/*
 * Returns the state record that a new message may report.  A message that keeps the lease alive is
 * sent before the pending write of the state file has ended, so it reports the record that is on
 * disk.  Any other waits for the write, and so reports the record that is to be written.
 */
const RaftDurable *
keep_alive_told_record(const RaftNode *node)
{
	return node->is_keeping_alive ? &node->durable : &node->wanted;
}

/*
 * Returns for how long a new message may promise to vote for no other node.  During a write of the
 * state file, that is limited to the longest promise that is recorded on disk.
 */
uint64_t
keep_alive_promise_ns(const RaftNode *node)
{
	uint64_t	promise_ns = raft_promise_ns(&node->config.timings);

	return node->is_keeping_alive && node->durable.max_promise_ns < promise_ns ?
		node->durable.max_promise_ns : promise_ns;
}
