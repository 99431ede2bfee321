/*-------------------------------------------------------------------------
 *
 * control.c
 *		Handles requests from an operator or the server: to give up leadership,
 *		to change the settings, or to accept a lost state file.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

static bool
is_data_valid(const RaftData *data)
{
	if (data->state == RAFT_DATA_UNKNOWN)
		return !raft_is_known(&data->position);
	return data->state > RAFT_DATA_UNKNOWN && data->state <= RAFT_DATA_LAST &&
		raft_is_known(&data->position) &&
		data->position.timeline < RAFT_TIMELINE_LIMIT;
}

static bool
is_other_node(const RaftNode *node, int32_t id)
{
	return id >= 0 && id < node->config.node_count && id != node->config.node_id;
}

/* Is the input's argument valid, and its type allowed by the node's configuration? */
bool
control_is_valid(const RaftNode *node, const RaftInput *input)
{
	switch (input->type)
	{
		case RAFT_INPUT_STEP_DOWN:
			return input->of.reason == RAFT_REASON_STEP_DOWN ||
				input->of.reason == RAFT_REASON_SHUTDOWN ||
				input->of.reason == RAFT_REASON_STALLED ||
				input->of.reason == RAFT_REASON_UNHEALTHY ||
				input->of.reason == RAFT_REASON_STORAGE;
		case RAFT_INPUT_TRANSFER:
			return is_other_node(node, input->of.successor);
		case RAFT_INPUT_SWITCHOVER:
			return node->config.failover && is_other_node(node, input->of.switchover.successor) &&
				(input->of.switchover.reason == RAFT_REASON_TRANSFER ||
				 input->of.switchover.reason == RAFT_REASON_STEP_DOWN ||
				 input->of.switchover.reason == RAFT_REASON_UNHEALTHY ||
				 input->of.switchover.reason == RAFT_REASON_SHUTDOWN);
		case RAFT_INPUT_RECONFIGURE:
			return raft_check_timings(&input->of.timings) == NULL;
		case RAFT_INPUT_DATA:
			return node->config.failover && !node->config.is_witness && is_data_valid(&input->of.data);
		case RAFT_INPUT_PROMOTE:
			return node->config.failover && !node->config.is_witness && is_data_valid(&input->of.data) &&
				input->of.data.state == RAFT_DATA_STANDBY;
		case RAFT_INPUT_MEMBERSHIP:
			return membership_is_valid(input->of.membership);
		case RAFT_INPUT_REQUEST:
			return plan_is_valid(&input->of.request);
		case RAFT_INPUT_DEPARTURE:
			return is_other_node(node, input->of.departed);
		case RAFT_INPUT_MARK_DATA:
			return node->config.failover && !node->config.is_witness;
		case RAFT_INPUT_RENEW:
		case RAFT_INPUT_RENEWED:
		case RAFT_INPUT_PROGRESS:
			return node->config.failover;
		case RAFT_INPUT_KEEP_ALIVE:
			return false;		/* valid only during a write, and none is
								 * under way */
		default:
			return true;
	}
}

/*
 * Resigns in favor of the peer that is first in the order of successors.  A node that resigns
 * because of its disk or its health then comes last in that order for a while.
 */
RaftResult
control_step_down(RaftNode *node, RaftReason reason)
{
	if (node->role != RAFT_LEADER)
		return RAFT_NOT_LEADER;
	if (reason == RAFT_REASON_STORAGE || reason == RAFT_REASON_UNHEALTHY)
		node->ranks_last_until_ns = node->now_ns + timings_last_rank_ns(node);
	handover_resign(node, succession_first(node), reason);
	return RAFT_OK;
}

/* Resigns in favor of the given node, provided that it can be elected and has all WAL. */
RaftResult
control_transfer(RaftNode *node, int32_t successor)
{
	if (node->role != RAFT_LEADER)
		return RAFT_NOT_LEADER;
	if (!succession_is_eligible(node, successor) ||
		!succession_has_all(node, successor))
		return RAFT_NOT_ELIGIBLE;
	node->was_in_transfer = node->config.failover;
	handover_resign(node, successor, RAFT_REASON_TRANSFER);
	return RAFT_OK;
}

/*
 * Makes a primary that has stopped writing resign in favor of the given successor, provided that
 * the successor can be elected and has all WAL.  If the successor has not yet reported all WAL, a
 * heartbeat asks it at once.
 */
RaftResult
control_switchover(RaftNode *node, const RaftSwitchover *switchover)
{
	if (node->role != RAFT_LEADER)
		return RAFT_NOT_LEADER;
	if (!succession_is_eligible(node, switchover->successor))
		return RAFT_NOT_ELIGIBLE;
	if (!succession_has_all(node, switchover->successor))
	{
		/*
		 * Send a heartbeat now, as no writes are accepted until the successor
		 * answers.
		 */
		node->heartbeat_ns = node->now_ns;
		return RAFT_NOT_ELIGIBLE;
	}
	handover_resign(node, switchover->successor, switchover->reason);
	return RAFT_OK;
}

/*
 * Handles an operator's request to readmit this node, which has lost its state file.  The
 * readmission is scheduled for the time when any promise to a leader that the node may have
 * forgotten has run out.
 */
RaftResult
control_forget_state(RaftNode *node)
{
	if (node->wanted.standing != RAFT_AMNESIAC || node->config.node_count == 0)
		return RAFT_NOT_AMNESIAC;
	node->forget_at_ns = node->start_ns + RAFT_MAX_PROMISE_NS;
	return RAFT_OK;
}

/* Puts new settings into force, and brings forward the timers that were set under the old ones. */
void
control_reconfigure(RaftNode *node, const RaftTimings *timings)
{
	uint64_t	old_promise = raft_promise_ns(&node->config.timings);
	uint64_t	promise_over_ns;

	node->config.timings = *timings;

	/*
	 * Promises to vote for no other node that were already made keep their
	 * length, so the stored length of the longest promise, max_promise_ns,
	 * may be lowered only when the last of them has run out.
	 */
	promise_over_ns = node->now_ns + old_promise;
	if (node->promise_lower_ns < promise_over_ns)
		node->promise_lower_ns = promise_over_ns;
	if (node->wanted.standing == RAFT_MEMBER &&
		node->wanted.max_promise_ns < raft_promise_ns(timings))
		persistence_want(node);

	lease_cap_heartbeat(node);
	if (node->storage_retry_ns > node->now_ns + timings->election_timeout_min_ns)
		node->storage_retry_ns = node->now_ns + timings->election_timeout_min_ns;

	/*
	 * A node of priority 0 stops leading or campaigning at once.  A primary
	 * is the exception: it hands over later, by a switchover.
	 */
	if (primary_runs(node))
		return;
	if (node->role == RAFT_LEADER && timings->priority == 0)
		handover_resign(node, succession_first(node), RAFT_REASON_STEP_DOWN);
	else if (node->role != RAFT_FOLLOWER && timings->priority == 0)
		election_become_follower(node, RAFT_REASON_STEP_DOWN);
	election_cap_deadline(node);
}
