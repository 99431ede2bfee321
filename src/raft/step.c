/*-------------------------------------------------------------------------
 *
 * step.c
 *		Dispatches each input of a node to its rule.
 *
 * In each step, the time first advances (it never goes back), then whatever
 * has expired is dropped, and only then is the input handled.  A lease that
 * has run out must be gone before an acknowledgement that waited in a queue
 * can extend it.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/*
 * Handles the result of a write of the state file.  Unlike other inputs, this one is handled before
 * an expired lease or candidacy is ended; persistence_done() says why.
 */
static RaftResult
end_write(RaftNode *node, const RaftInput *input)
{
	if (!node->persist_pending)
		return RAFT_INVALID;

	raft_begin_entry(node, input->now_ns, input->draw);
	if (input->type == RAFT_INPUT_PERSISTED)
		persistence_done(node, input->of.storage_ns);
	else
		persistence_failed(node);
	return RAFT_OK;
}

/*
 * Runs the timers that are due.  Once one of them needs a write of the state file or the WAL
 * position, the rest are skipped, and are still due at the next tick.
 */
static void
tick(RaftNode *node)
{
	persistence_tick(node);
	if (!raft_waits(node))
		standing_tick(node);
	if (!raft_waits(node))
		force_tick(node);
	if (!raft_waits(node))
		probe_tick(node);

	/*
	 * A change of the membership has no timer of its own, and advances with
	 * each round of heartbeats.
	 */
	if (node->now_ns >= node->heartbeat_ns)
		change_advance(node);
	if (!raft_waits(node))
		lease_tick(node);
	if (!raft_waits(node))
		handover_tick(node);
	if (!raft_waits(node))
		election_tick(node);
}

/*
 * Takes the WAL position from the caller, and resumes the message or the tick
 * that was waiting for it.
 */
static RaftResult
take_data(RaftNode *node, const RaftData *data)
{
	bool		was_asked = node->asks_data;
	RaftResult	result = primary_take_data(node, data);

	if (result != RAFT_OK || !was_asked)
		return result;
	if (node->has_waiting)
		receive_waiting(node);
	else if (!node->persist_pending)
		tick(node);
	return RAFT_OK;
}

RaftResult
raft_step(RaftNode *node, const RaftInput *input)
{
	if (input->type == RAFT_INPUT_PERSISTED ||
		input->type == RAFT_INPUT_PERSIST_FAILED)
		return end_write(node, input);

	if (node->persist_pending)
		return keep_alive_step(node, input);
	if (node->asks_data && input->type != RAFT_INPUT_DATA)
		return RAFT_NOT_DRAINED;
	if (!control_is_valid(node, input))
		return RAFT_INVALID;

	raft_begin_entry(node, input->now_ns, input->draw);
	raft_expire(node);

	switch (input->type)
	{
		case RAFT_INPUT_MESSAGE:
			return receive_message(node, &input->of.message);
		case RAFT_INPUT_TICK:
			tick(node);
			break;
		case RAFT_INPUT_STEP_DOWN:
			return control_step_down(node, input->of.reason);
		case RAFT_INPUT_TRANSFER:
			return control_transfer(node, input->of.successor);
		case RAFT_INPUT_SWITCHOVER:
			return control_switchover(node, &input->of.switchover);
		case RAFT_INPUT_FORGET_STATE:
			return control_forget_state(node);
		case RAFT_INPUT_RECONFIGURE:
			control_reconfigure(node, &input->of.timings);
			break;
		case RAFT_INPUT_DATA:
			return take_data(node, &input->of.data);
		case RAFT_INPUT_PROMOTE:
			return primary_promote(node, &input->of.data);
		case RAFT_INPUT_MARK_DATA:
			return primary_mark_data(node);
		case RAFT_INPUT_RENEW:
			return renewal_begin(node);
		case RAFT_INPUT_RENEWED:
			renewal_done(node);
			break;
		case RAFT_INPUT_PROGRESS:
			return primary_observe_progress(node);
		case RAFT_INPUT_MEMBERSHIP:
			return exchange_take_membership(node, input->of.membership);
		case RAFT_INPUT_REQUEST:
			return plan_request(node, &input->of.request);
		case RAFT_INPUT_DEPARTURE:
			force_observe_departure(node, input->of.departed);
			break;
		case RAFT_INPUT_KEEP_ALIVE:
		case RAFT_INPUT_PERSISTED:
		case RAFT_INPUT_PERSIST_FAILED:
			break;
	}
	return RAFT_OK;
}
