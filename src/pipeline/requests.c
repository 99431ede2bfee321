/*-------------------------------------------------------------------------
 *
 * requests.c
 *		Carries out what operators ask of this node through SQL functions.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "clock.h"
#include "config.h"
#include "failover/data/position.h"
#include "log/event_log.h"
#include "pipeline/database.h"
#include "pipeline/member_request.h"
#include "pipeline/requests.h"
#include "report/diagnosis.h"
#include "shared/control_slot.h"
#include "shared/members.h"
#include "shared/shared_state.h"

static const ControlCall *current = NULL;

/* ----------
 * The ticker's part in a planned change of primary
 *
 * It names the successor and asks the failover worker (failover/lifecycle/switchover.h) to
 * check and to close the primary.  Only then does the node resign.  What is under way is in
 * Lifecycle.switchover, so the next ticker continues it.
 * ----------
 */

/* The longest wait for a successor to become eligible. */
#define ELIGIBLE_NS		(10 * CLOCK_NS_PER_S)

/* Between the attempts of a node with priority 0. */
#define RETRY_NS		(10 * CLOCK_NS_PER_S)

static bool
is_primary(const RaftView *view)
{
	return view->role == RAFT_LEADER && view->data.state == RAFT_DATA_PRIMARY;
}

static void
ask(SwitchoverGoal goal, int32 successor, uint64 call_number, pid_t requester)
{
	Switchover *switchover = &lifecycle_lock()->switchover;

	*switchover = (Switchover)
	{
		.number = switchover->number + 1,
			.call_number = call_number,
			.goal = goal,
			.successor = successor,
			.requester = requester
	};
	shared_state_unlock();
	ConditionVariableBroadcast(&shared_state->changed);
}

/* The WAL is complete.  True: the node has resigned, which is still to be carried out. */
static bool
resign(Drive *drive, int32 successor, RaftReason reason, DatabaseCarryOut carry_out)
{
	static uint64 polled_for_ns = 0;
	uint64		since_ns = lifecycle_read().since_ns;
	RaftInput	data = {RAFT_INPUT_DATA};
	RaftInput	input = {.type = RAFT_INPUT_SWITCHOVER,.of.switchover = {successor, reason}};
	RaftPeerView peer;

	position_read(&data.of.data);
	(void) drive_feed(drive, &data);
	carry_out();

	/* One extra heartbeat is enough, as the successor has all WAL by now. */
	if (polled_for_ns == since_ns &&
		(!raft_peer_view(drive->node, successor, &peer) ||
		 raft_compare_positions(&peer.position, &data.of.data.position) < 0))
		return false;
	polled_for_ns = since_ns;
	if (drive_feed(drive, &input) == RAFT_OK)
		return true;
	carry_out();
	return false;
}

static SwitchoverGoal
goal_of(const ControlCall *call)
{
	switch (call->request)
	{
		case CONTROL_CHECK_SWITCHOVER:
			return SWITCHOVER_CHECK;
		case CONTROL_PREPARE_SWITCHOVER:
			return SWITCHOVER_PREPARE;
		case CONTROL_STEP_DOWN:
		case CONTROL_TRANSFER:
			return SWITCHOVER_RESIGN;
		case CONTROL_FORGET_STATE:
		case CONTROL_CHANGE:
		case CONTROL_NONE:
			break;
	}
	return SWITCHOVER_NONE;
}

/* Is the call one for switchover_request_serve(), rather than for the core alone? */
static bool
switchover_request_applies(const Drive *drive, const ControlCall *call)
{
	/*
	 * A primary without a lease accepts no writes that a check could
	 * preserve.
	 */
	if (call->request == CONTROL_STEP_DOWN && drive->view.lease_term == 0 &&
		lifecycle_read().switchover.call_number != call->number)
		return false;
	return is_primary(&drive->view) && goal_of(call) != SWITCHOVER_NONE;
}

static bool
means_any(const ControlCall *call)
{
	return call->request == CONTROL_STEP_DOWN || call->argument == CONTROL_ANY_NODE;
}

static bool
means(const ControlCall *call, int32 id)
{
	return means_any(call) || call->argument == id;
}

/* A standby that has just restarted, or missed a few heartbeats, is eligible again soon. */
static bool
may_become_eligible(const Drive *drive, const ControlCall *call)
{
	static uint64 call_number = 0;
	static uint64 asked_ns;
	uint64		limit_ns = 2 * drive->view.timings.election_timeout_max_ns;
	uint64		now_ns = clock_now_ns();

	if (call_number != call->number)
		asked_ns = now_ns;
	call_number = call->number;
	if (drive->view.is_paused && means_any(call))
		return false;
	for (int32 id = 0; id < members_count() && now_ns - asked_ns < Min(limit_ns, ELIGIBLE_NS); id++)
	{
		RaftPeerView peer;

		if (id != config_node_id && means(call, id) && raft_peer_view(drive->node, id, &peer) &&
			members_current()->membership.members[id].wanted == RAFT_NODE_VOTER &&
			peer.priority > 0 && clock_elapsed_ns(peer.last_heard_ns, now_ns) < limit_ns)
			return true;
	}
	return false;
}

/* RAFT_NO_NODE, and why, if the node that is meant cannot be elected. */
static int32
choose_successor(const Drive *drive, const ControlCall *call, char detail[SHARED_NOTE_SIZE])
{
	int32		successor = means(call, drive->view.successor) ? drive->view.successor : call->argument;
	RaftPeerView peer;
	StringInfoData text;

	initStringInfo(&text);
	if (drive->view.is_paused && means_any(call))
		appendStringInfoString(&text, "The cluster is paused, so the successor must be named.");
	else if (successor == RAFT_NO_NODE || !raft_peer_view(drive->node, successor, &peer))
		appendStringInfoString(&text, "No standby can be elected.");
	else if (!peer.is_eligible)
		diagnosis_ineligible(&text, &drive->view, &peer, clock_now_ns());
	else
		return successor;
	strlcpy(detail, text.data, SHARED_NOTE_SIZE);
	return RAFT_NO_NODE;
}

/* The caller has left the choice to this node, whose first choice has just gone. */
static bool
has_better_successor(const Drive *drive, const ControlCall *call, const Lifecycle *life)
{
	RaftPeerView peer;

	return life->state == SERVER_PRIMARY && life->switchover.verdict == SWITCHOVER_PENDING &&
		drive->view.successor != RAFT_NO_NODE && drive->view.successor != life->switchover.successor &&
		means(call, drive->view.successor) &&
		raft_peer_view(drive->node, life->switchover.successor, &peer) && !peer.is_eligible;
}

/*
 * In each turn, until it returns true.  Then call->result is set, and "detail" if that is
 * RAFT_NOT_ELIGIBLE, and the caller has to carry out what the core has decided.
 */
static bool
switchover_request_serve(Drive *drive, ControlCall *call, DatabaseCarryOut carry_out,
						 int32 *successor, char detail[SHARED_NOTE_SIZE])
{
	Lifecycle	life = lifecycle_read();
	const Switchover *switchover = &life.switchover;

	call->result = RAFT_NOT_ELIGIBLE;
	if (switchover->goal == SWITCHOVER_NONE || switchover->call_number != call->number ||
		has_better_successor(drive, call, &life))
	{
		/* Chosen once, as ranks change with every few records. */
		*successor = choose_successor(drive, call, detail);
		if (*successor == RAFT_NO_NODE)
			return !may_become_eligible(drive, call);
		ask(goal_of(call), *successor, call->number, call->requester_pid);
		return false;
	}
	*successor = switchover->successor;
	if (switchover->verdict == SWITCHOVER_PENDING)
		return false;
	if (switchover->verdict == SWITCHOVER_REFUSED)
	{
		failover_note_get(NOTE_SWITCHOVER, detail);
		return true;
	}
	call->result = RAFT_OK;
	return switchover->goal != SWITCHOVER_RESIGN ||
		(life.state == SERVER_HANDED_OVER &&
		 resign(drive, *successor, call->request == CONTROL_STEP_DOWN ? RAFT_REASON_STEP_DOWN : RAFT_REASON_TRANSFER, carry_out));
}

/*
 * In each turn without such a call.  Withdraws what nobody waits for, and hands over if
 * this node has priority 0, or is stopping.
 */
static void
switchover_request_watch(Drive *drive, DatabaseCarryOut carry_out)
{
	static uint64 retry_ns = 0;
	const RaftView *view = &drive->view;
	Lifecycle	life;
	const Switchover *switchover = &life.switchover;
	bool		is_asked;

	if (!is_primary(view))
		return;
	life = lifecycle_read();
	is_asked = switchover->goal != SWITCHOVER_NONE;
	if (life.stop_successor != 0)
	{
		if (resign(drive, life.stop_successor - 1, RAFT_REASON_SHUTDOWN, carry_out))
			carry_out();
	}
	else if (is_asked && (switchover->call_number != 0 || view->timings.priority != 0))
		ask(SWITCHOVER_NONE, RAFT_NO_NODE, 0, 0);
	else if (!is_asked || (switchover->verdict == SWITCHOVER_REFUSED && clock_now_ns() > retry_ns))
	{
		if (view->hand_over_to != RAFT_NO_NODE)
			ask(SWITCHOVER_RESIGN, view->hand_over_to, 0, 0);
	}
	else if (switchover->verdict == SWITCHOVER_PENDING)
		retry_ns = clock_now_ns() + RETRY_NS;
	else if (switchover->verdict == SWITCHOVER_READY && life.state == SERVER_HANDED_OVER &&
			 resign(drive, switchover->successor, RAFT_REASON_TRANSFER, carry_out))
		carry_out();
}

/* ----------
 * Requests
 * ----------
 */

const ControlCall *
requests_current(void)
{
	return current;
}

/* Why the core finds that this peer cannot lead, into the answer. */
static void
tell_ineligibility(const RaftNode *node, int peer_id, uint64 now_ns)
{
	RaftView	view;
	RaftPeerView peer;
	StringInfoData detail;

	initStringInfo(&detail);
	raft_view(node, &view);
	if (raft_peer_view(node, peer_id, &peer))
		diagnosis_ineligible(&detail, &view, &peer, now_ns);
	strlcpy(shared_state->control.detail, detail.data, SHARED_NOTE_SIZE);
}

/* Without a primary to close, the core answers at once. */
static void
ask_core(Drive *drive, ControlCall *call, ServerLog *lines, HistoryWriter *history)
{
	uint64		term = drive->view.term;
	RaftInput	input;

	switch (call->request)
	{
		case CONTROL_STEP_DOWN:
			input.type = RAFT_INPUT_STEP_DOWN;
			input.of.reason = RAFT_REASON_STEP_DOWN;
			call->result = drive_feed(drive, &input);
			break;
		case CONTROL_TRANSFER:
			input.type = RAFT_INPUT_TRANSFER;
			input.of.successor = call->argument;
			call->result = drive_feed(drive, &input);
			break;
		case CONTROL_CHECK_SWITCHOVER:
		case CONTROL_PREPARE_SWITCHOVER:
			call->result = drive->view.role == RAFT_LEADER ? RAFT_NOT_ELIGIBLE : RAFT_NOT_LEADER;
			strlcpy(shared_state->control.detail, "A switchover needs pg_leader.failover, and a primary that accepts writes.",
					SHARED_NOTE_SIZE);
			return;
		case CONTROL_FORGET_STATE:
			input.type = RAFT_INPUT_FORGET_STATE;
			call->result = drive_feed(drive, &input);
			if (call->result == RAFT_OK)
			{
				server_log_forget_requested(lines);
				history_forget_requested(history, term, call->requested_by);
			}
			break;
		case CONTROL_CHANGE:
			member_request_feed(drive, call);
			break;
		case CONTROL_NONE:
			break;				/* nobody waits any more */
	}
	if (call->result == RAFT_NOT_ELIGIBLE)
		tell_ineligibility(drive->node, call->argument, clock_now_ns());
}

void
requests_serve(Drive *drive, DatabaseCarryOut carry_out, ServerLog *lines, HistoryWriter *history)
{
	ControlSlot *control = &shared_state->control;
	ControlCall call = {0};

	member_request_watch(drive);
	if (control_slot_take(control, &call))
	{
		RaftView	before;
		RaftView	after;
		int32		successor;

		raft_view(drive->node, &before);
		successor = before.successor;
		if (!config_failover || !switchover_request_applies(drive, &call))
			ask_core(drive, &call, lines, history);
		else if (!switchover_request_serve(drive, &call, carry_out, &successor, control->detail))
		{
			/* While the call has no successor, another switchover may go on. */
			if (lifecycle_read().switchover.call_number != call.number)
				switchover_request_watch(drive, carry_out);
			return;
		}

		/* A request that has to wait is repeated, and logged only once. */
		if (call.request != CONTROL_NONE && call.result != RAFT_BUSY &&
			!(call.request == CONTROL_CHANGE && call.change.only_checks))
		{
			current = &call;
			event_log_control(&call);
		}
		carry_out();
		current = NULL;
		if (call.request == CONTROL_CHANGE && call.result == RAFT_OK)
			member_request_issue_ticket(drive, &call);

		raft_view(drive->node, &after);
		control->result = call.result;
		control->wait_ns = clock_elapsed_ns(clock_now_ns(), after.forget_at_ns);
		control->successor = successor;
		control->term = before.term;
		control_slot_answer(control, &call);
	}
	if (config_failover)
		switchover_request_watch(drive, carry_out);
}
