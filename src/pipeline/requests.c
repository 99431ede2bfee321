/*-------------------------------------------------------------------------
 *
 * requests.c
 *		Carries out what operators ask of this node through SQL functions.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "failover/wal/position.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "internals/setting_info.h"
#include "internals/wal_receiver.h"
#include "log/event_log.h"
#include "pipeline/database.h"
#include "pipeline/requests.h"
#include "pipeline/state_writes.h"
#include "port/clock.h"
#include "report/diagnosis.h"
#include "shared/control_slot.h"
#include "shared/members.h"
#include "shared/shared_state.h"

static void member_request_feed(Drive *drive, ControlCall *call);
static void member_request_issue_ticket(const Drive *drive, const ControlCall *call);
static void member_request_watch(const Drive *drive);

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

static bool
means_any(const ControlCall *call)
{
	return call->request == CONTROL_STEP_DOWN || call->argument == CONTROL_ANY_NODE;
}

/* "call" is NULL if nobody has asked. */
static void
ask(SwitchoverGoal goal, int32 successor, const ControlCall *call)
{
	Switchover *switchover = &lifecycle_lock()->switchover;

	*switchover = (Switchover)
	{
		.number = switchover->number + 1,
			.call_number = call != NULL ? call->number : 0,
			.goal = goal,
			.successor = successor,
			.may_change = call != NULL && means_any(call),
			.requester = call != NULL ? call->requester_pid : 0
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

		if (id != guc_node_id && means(call, id) && raft_peer_view(drive->node, id, &peer) &&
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

static bool
has_slow_sessions(int32 id)
{
	return (peer_status_misfit(&shared_state->failover.status_table, id) & RAFT_MISFIT_SESSIONS) != 0;
}

/* The caller has left the choice to this node, whose first choice has just gone, or has failed its trial session. */
static bool
has_better_successor(const Drive *drive, const ControlCall *call, const Lifecycle *life)
{
	RaftPeerView peer;

	return life->state == SERVER_PRIMARY && life->switchover.verdict == SWITCHOVER_PENDING &&
		drive->view.successor != RAFT_NO_NODE && drive->view.successor != life->switchover.successor &&
		means(call, drive->view.successor) &&
		raft_peer_view(drive->node, life->switchover.successor, &peer) &&
		(!peer.is_eligible ||
		 (has_slow_sessions(life->switchover.successor) && !has_slow_sessions(drive->view.successor)));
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
		ask(goal_of(call), *successor, call);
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
		ask(SWITCHOVER_NONE, RAFT_NO_NODE, NULL);
	else if (!is_asked || (switchover->verdict == SWITCHOVER_REFUSED && clock_now_ns() > retry_ns))
	{
		if (view->hand_over_to != RAFT_NO_NODE)
			ask(SWITCHOVER_RESIGN, view->hand_over_to, NULL);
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
		if (!guc_failover || !switchover_request_applies(drive, &call))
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
	if (guc_failover)
		switchover_request_watch(drive, carry_out);
}

/* ----------
 * Changes of the membership
 * ----------
 */

typedef struct Readiness
{
	uint64		session;		/* of the last acknowledgement */
	bool		can_store;
	bool		says_new;
} Readiness;

static Readiness readiness[RAFT_MAX_NODES];

/* This process's first turn, or the last in which a new cluster has taken this node in. */
static uint64 listening_since_ns = 0;
static uint64 listening_cluster_id = 0;

/* Whose outcome the core has still to tell; 0: none. */
static uint64 pending_ticket = 0;

/* The request of that ticket is a force. */
static bool is_force_pending = false;

/* Several sessions may wait for one force; the first of their tickets. */
static uint64 first_pending_ticket = 0;

/* Before the last request. */
static uint64 former_cluster_id;

static RaftResult
answer(RaftResult result, const char *detail, const char *hint)
{
	strlcpy(shared_state->control.detail, detail, SHARED_NOTE_SIZE);
	strlcpy(shared_state->control.hint, hint, SHARED_NOTE_SIZE);
	return result;
}

/* ----------
 * Storing the membership
 * ----------
 */

/*
 * What matters is the next start.  The setting has two values, so a pending change
 * means the other one.
 */
static bool
says_new(void)
{
	return guc_initial_state_new != setting_info_find("pg_leader.initial_state").is_restart_pending;
}

void
member_request_tell(RaftMessage *message)
{
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK && message->stamp.version == 0)
	{
		message->of_follower.can_store = true;
		message->of_follower.says_new = says_new();
	}
}

void
member_request_learn(const RaftMessage *message)
{
	if (message->type != RAFT_MESSAGE_HEARTBEAT_ACK)
		return;
	readiness[message->from].session = message->from_session;
	readiness[message->from].can_store = message->stamp.version != 0 || message->of_follower.can_store;
	readiness[message->from].says_new = message->of_follower.says_new;
}

/* Nodes that lose their state with this setting would bootstrap a second cluster. */
static RaftResult
refuse_new(int node_id)
{
	return answer(RAFT_REFUSED, psprintf("Node %d still has pg_leader.initial_state = 'new'.", node_id),
				  "Remove the setting on all nodes, and reload their configuration.");
}

/* An older version could no longer read what the other nodes send. */
static RaftResult
check_readiness(const Drive *drive)
{
	uint64		now_ns = clock_now_ns();
	RaftPeerView peer;

	if (says_new())
		return refuse_new(guc_node_id);
	for (int id = 0; raft_peer_view(drive->node, id, &peer); id++)
	{
		if (id == guc_node_id || !diagnosis_reachable(&drive->view, &peer, now_ns))
			continue;
		if (peer.standing == RAFT_AMNESIAC)
			return answer(RAFT_REFUSED,
						  psprintf("Node %d has lost its state file, so it does not report its version.", id),
						  "Wait until it has been readmitted, or stop it while you store the membership.");
		if (readiness[id].session != peer.session)
			return answer(RAFT_BUSY, psprintf("Node %d is running, but has not acknowledged a heartbeat.", id), "");
		if (!readiness[id].can_store)
			return answer(RAFT_REFUSED, psprintf("Node %d runs an older version of pg_leader.", id),
						  "Upgrade and restart all nodes first.");
		if (readiness[id].says_new)
			return refuse_new(id);
	}
	return RAFT_OK;
}

/* ----------
 * Requests
 * ----------
 */

/* Could that membership work with these nodes alone? */
static bool
are_enough(const RaftMembership *membership, const QuorumSet *nodes)
{
	Quorum		majority = membership_majority(membership);
	Quorum		copies = membership_safe_copies(membership);

	return quorum_is_met(&majority, nodes) && (!guc_failover || quorum_is_met(&copies, nodes));
}

/*
 * During an attempt, lease and commits also depend on the new membership.  So one that
 * is bound to fail would cause an outage.
 */
static RaftResult
check_remaining(const Drive *drive, const RaftRequest *request)
{
	RaftMembership next = *raft_membership(drive->node);
	uint64		now_ns = clock_now_ns();
	uint64		fresh_ns = RAFT_FRESH_HEARTBEATS * drive->view.timings.heartbeat_interval_ns;
	QuorumSet	running = {{0}};
	QuorumSet	fresh = {{0}};
	RaftPeerView peer;

	if (request->role >= membership_role(&next, request->node_id) || raft_objection(drive->node, request) != NULL)
		return RAFT_OK;
	next.members[request->node_id].role = request->role;
	for (int id = 0; raft_peer_view(drive->node, id, &peer); id++)
	{
		if (id == guc_node_id || diagnosis_reachable(&drive->view, &peer, now_ns))
			quorum_set_add(&running, id);
		if (id == guc_node_id || (peer.acknowledged_ns != 0 && now_ns - peer.acknowledged_ns <= fresh_ns))
			quorum_set_add(&fresh, id);
	}
	if (are_enough(&next, &fresh))
		return RAFT_OK;
	return answer(are_enough(&next, &running) ? RAFT_BUSY : RAFT_REFUSED,
				  "Too few of the remaining nodes are running.",
				  "First start or remove the nodes that are down.");
}

/* The core decides, once it has had the time to learn of the others, and of its own data. */
static RaftResult
check_force(const Drive *drive, const RaftRequest *request)
{
	const RaftView *view = &drive->view;
	const char *objection = raft_objection(drive->node, request);
	const char *hint = "";
	int32		id;

	if (clock_elapsed_ns(listening_since_ns, clock_now_ns()) <
		Max(diagnosis_patience_ns(view), view->timings.election_timeout_max_ns))
		return answer(RAFT_BUSY, "This node has not been running for long enough to hear a leader.", "");
	if (view->data.state == RAFT_DATA_UNKNOWN && view->node_count > 1 && !guc_witness &&
		RecoveryInProgress() && XLogRecPtrIsInvalid(wal_receiver_flushed(NULL, NULL)))
		return answer(RAFT_BUSY, "This node is still replaying its WAL.", "");
	if (objection == NULL)
		return RAFT_OK;

	switch (raft_force_obstacle(drive->node, &id))
	{
		case RAFT_FORCE_FREE:
			break;
		case RAFT_FORCE_LEADER:
			hint = psprintf("Remove the nodes that are gone with pg_leader_remove_node() on node %d.", id);
			break;
		case RAFT_FORCE_MAJORITY:
			hint = view->is_paused ? "The cluster is paused.  Resume it instead." :
				"If no leader is elected, the column \"note\" of pg_leader_status says why.";
			break;
		case RAFT_FORCE_UNKNOWN_DATA:
			hint = psprintf("If node %d is replaying its WAL, wait for that.  If its data is foreign or incomplete, as its note would say, waiting does not help.  To go on without its data, stop it.", id);
			break;
		case RAFT_FORCE_OTHER_DATABASE:
			hint = psprintf("Force node %d instead.  To go on without its data, stop it.", id);
			break;
		case RAFT_FORCE_NEWER_DATA:
			hint = psprintf("Force node %d instead.", id);
			break;
		case RAFT_FORCE_OTHER_FORCE:
			hint = psprintf("Wait for the new cluster of node %d.", id);
			break;
	}
	return answer(RAFT_REFUSED, objection, hint);
}

/* If a write has failed, the record may be on disk all the same. */
static RaftOutcome
birth_outcome(const Drive *drive)
{
	const RaftView *view = &drive->view;

	if (view->cluster_id != former_cluster_id)
		return RAFT_OUTCOME_DONE;
	if (!membership_is_forced_by(raft_membership(drive->node), guc_node_id, view->incarnation))
		return RAFT_OUTCOME_UNKNOWN;

	/* A primary goes on after its restart, which no session outlasts. */
	return view->must_stop ? RAFT_OUTCOME_DONE : RAFT_OUTCOME_PENDING;
}

/* What the core does not check. */
static RaftResult
check_change(const Drive *drive, const ControlChange *change)
{
	const RaftView *view = &drive->view;

	if (change->cluster_id != view->cluster_id || !membership_same_contents(&change->stamp, &view->stamp))
		return answer(RAFT_BUSY, "Another change of the membership was in progress.", "");
	if (change->request.kind == RAFT_REQUEST_FORCE)
		return check_force(drive, &change->request);
	if (change->request.kind == RAFT_REQUEST_STORE && view->role == RAFT_LEADER && view->stamp.version == 0)
		return check_readiness(drive);
	if (change->request.kind == RAFT_REQUEST_ALTER && view->role == RAFT_LEADER)
		return check_remaining(drive, &change->request);
	return RAFT_OK;
}

static const char *
why_busy(const RaftView *view)
{
	if (view->role != RAFT_LEADER)
		return "This node has campaigned, but was not elected.";
	if (view->lease_end_ns <= clock_now_ns())
		return "The leader does not hear a majority of the nodes.";
	if (view->change != RAFT_CHANGE_NONE)
		return "Another change of the membership was in progress.";
	return "The leader has not been promoted yet.";
}

/*
 * Sets the call's result, and the slot's detail and hint.  After RAFT_OK the caller
 * carries out what the core has decided, and then has the ticket issued.
 */
static void
member_request_feed(Drive *drive, ControlCall *call)
{
	RaftInput	input = {RAFT_INPUT_REQUEST};

	former_cluster_id = drive->view.cluster_id;
	call->result = check_change(drive, &call->change);
	if (call->result != RAFT_OK || call->change.only_checks)
		return;

	input.of.request = call->change.request;
	call->result = drive_feed(drive, &input);
	if (call->result == RAFT_REFUSED)
		(void) answer(RAFT_REFUSED, raft_objection(drive->node, &input.of.request), "");
	else if (call->result == RAFT_BUSY)
		(void) answer(RAFT_BUSY, why_busy(&drive->view), "");

	/* Not earlier, as a change in progress may need the former address. */
	if (call->result == RAFT_OK && input.of.request.address != 0)
		(void) membership_addresses_propose(&call->change.address);
}

static void
member_request_issue_ticket(const Drive *drive, const ControlCall *call)
{
	ControlSlot *control = &shared_state->control;
	RaftRequestKind kind = call->change.request.kind;
	RaftOutcome outcome = drive->view.outcome;

	if (call->change.only_checks)
		outcome = RAFT_OUTCOME_DONE;
	else if (kind == RAFT_REQUEST_FOUND || kind == RAFT_REQUEST_FORCE)
		outcome = birth_outcome(drive);
	control_slot_set_outcome(control, ++control->ticket, outcome);
	if (outcome == RAFT_OUTCOME_PENDING)
	{
		if (pending_ticket == 0 || !is_force_pending)
			first_pending_ticket = control->ticket;
		pending_ticket = control->ticket;
		is_force_pending = kind == RAFT_REQUEST_FORCE;
	}
}

/* Each turn, before a request is taken. */
static void
member_request_watch(const Drive *drive)
{
	ControlSlot *control = &shared_state->control;
	RaftOutcome outcome;

	if (listening_since_ns == 0)
	{
		/* The previous ticker may have left a change unfinished. */
		listening_since_ns = clock_now_ns();
		if (control_slot_outcome(control, control->ticket) == RAFT_OUTCOME_PENDING)
			control_slot_set_outcome(control, control->ticket, RAFT_OUTCOME_UNKNOWN);
	}

	/* A force that still waits must not take that cluster's leader for dead. */
	if (drive->view.cluster_id != listening_cluster_id && drive->view.node_role == RAFT_NODE_NONE)
		listening_since_ns = clock_now_ns();
	listening_cluster_id = drive->view.cluster_id;
	if (pending_ticket == 0)
		return;
	outcome = is_force_pending ? birth_outcome(drive) : drive->view.outcome;
	if (outcome == RAFT_OUTCOME_PENDING)
		return;
	for (uint64 ticket = first_pending_ticket; ticket <= pending_ticket; ticket++)
	{
		if (control_slot_outcome(control, ticket) == RAFT_OUTCOME_PENDING)
			control_slot_set_outcome(control, ticket, outcome);
	}
	pending_ticket = 0;
}
