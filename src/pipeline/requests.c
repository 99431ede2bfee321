/*-------------------------------------------------------------------------
 *
 * requests.c
 *		Carries out what operators ask of this node through SQL functions.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "guc_values.h"
#include "log/event_log.h"
#include "pipeline/member_request.h"
#include "pipeline/requests.h"
#include "pipeline/switchover_request.h"
#include "port/clock.h"
#include "report/diagnosis.h"
#include "shared/control_slot.h"
#include "shared/shared_state.h"

static const ControlCall *current = NULL;

const ControlCall *
requests_current(void)
{
	return current;
}

/*
 * Puts the reason why this peer cannot lead into shared memory, as the detail of the error that the
 * requesting session reports.
 */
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

/*
 * Handles an SQL function's request that needs no switchover of a primary, and sets its result.
 * The Raft core answers such a request at once.
 */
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
			strlcpy(shared_state->control.detail, "A switchover needs pg_leader.failover, "
					"and a primary that accepts writes.",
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
			break;				/* the session has withdrawn its request */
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
		if (!guc_failover || !switchover_request_applies(drive, &call))
			ask_core(drive, &call, lines, history);
		else if (!switchover_request_serve(drive, &call, carry_out, &successor, control->detail))
		{
			/*
			 * The SQL function's request is not finished.  If it has not
			 * started a switchover of its own yet, let any other switchover
			 * continue.
			 */
			if (lifecycle_read().switchover.call_number != call.number)
				switchover_request_watch(drive, carry_out);
			return;
		}

		/*
		 * Log the request, except after RAFT_BUSY: the session then repeats
		 * it, and it should be logged only once.
		 */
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
	if (guc_failover)
		switchover_request_watch(drive, carry_out);
}
