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
#include "log/event_log.h"
#include "pipeline/requests.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"

static const ControlCall *current = NULL;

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

void
requests_serve(Drive *drive, DatabaseCarryOut carry_out, ServerLog *lines, HistoryWriter *history)
{
	ControlSlot *control = &shared_state->control;
	ControlCall call = {0};
	RaftInput	input;
	RaftView	before;
	RaftView	after;

	if (!control_slot_take(control, &call))
	{
		if (config_failover)
			database_end_caretaking(drive, carry_out);
		return;
	}
	if (config_failover && !database_may_resign(drive, &call, carry_out))
		return;

	raft_view(drive->node, &before);
	switch (call.request)
	{
		case CONTROL_STEP_DOWN:
			input.type = RAFT_INPUT_STEP_DOWN;
			input.of.reason = RAFT_REASON_STEP_DOWN;
			call.result = drive_feed(drive, &input);
			break;
		case CONTROL_TRANSFER:
			input.type = RAFT_INPUT_TRANSFER;
			input.of.successor = call.argument;
			call.result = drive_feed(drive, &input);
			if (call.result == RAFT_NOT_ELIGIBLE)
				tell_ineligibility(drive->node, call.argument, input.now_ns);
			break;
		case CONTROL_FORGET_STATE:
			input.type = RAFT_INPUT_FORGET_STATE;
			call.result = drive_feed(drive, &input);
			if (call.result == RAFT_OK)
			{
				server_log_forget_requested(lines);
				history_forget_requested(history, before.term,
										 call.requested_by);
			}
			break;
		case CONTROL_NONE:
			break;				/* nobody waits any more */
	}
	if (call.request != CONTROL_NONE)
	{
		current = &call;
		event_log_control(&call);
	}
	carry_out();
	current = NULL;

	raft_view(drive->node, &after);
	control->result = call.result;
	control->wait_ns = clock_elapsed_ns(clock_now_ns(), after.forget_at_ns);
	control->successor = before.successor;
	control->term = before.term;
	control_slot_answer(control, &call);
}
