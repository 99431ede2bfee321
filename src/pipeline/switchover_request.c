/*-------------------------------------------------------------------------
 *
 * switchover_request.c
 *		The ticker's part in a planned change of primary.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/wal/position.h"
#include "guc_values.h"
#include "pipeline/health_watch.h"
#include "pipeline/switchover_request.h"
#include "port/clock.h"
#include "report/diagnosis.h"
#include "shared/members.h"
#include "shared/shared_state.h"

/* The longest wait for a successor to become eligible. */
#define ELIGIBLE_NS		(10 * CLOCK_NS_PER_S)

/* The pause before a primary that hands over by itself tries again. */
#define RETRY_NS		(10 * CLOCK_NS_PER_S)

static bool
is_primary(const RaftView *view)
{
	return view->role == RAFT_LEADER && view->data.state == RAFT_DATA_PRIMARY;
}

/* Does the SQL function's request leave the choice of the successor to this node? */
static bool
means_any(const ControlCall *call)
{
	return call->request == CONTROL_STEP_DOWN || call->argument == CONTROL_ANY_NODE;
}

/*
 * Asks the failover worker for a switchover with this goal, or withdraws one
 * with SWITCHOVER_NONE.  "call" is NULL if no session has requested it.
 */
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
			.gives_way = call == NULL && successor != RAFT_NO_NODE && successor == health_watch_successor(),
			.requester = call != NULL ? call->requester_pid : 0
	};
	shared_state_unlock();
	shared_state_announce_change();
}

/*
 * Tries to resign in favor of the successor, once the primary has stopped writing WAL.  Returns
 * true if the Raft core has decided to resign, which the caller still has to carry out, or false if
 * the attempt has to be repeated.
 */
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

	/*
	 * After the first attempt, wait until the successor has reported all WAL.
	 * Each refused attempt sends an extra heartbeat, and one is enough, as
	 * the successor has all WAL by now.
	 */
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

bool
switchover_request_applies(const Drive *drive, const ControlCall *call)
{
	/*
	 * A primary without a lease steps down without a switchover.  It accepts
	 * no writes, so a check of the successor would preserve nothing.
	 */
	if (call->request == CONTROL_STEP_DOWN && drive->view.lease_term == 0 &&
		lifecycle_read().switchover.call_number != call->number)
		return false;
	return is_primary(&drive->view) && goal_of(call) != SWITCHOVER_NONE;
}

/* Does the SQL function's request allow that node as the successor? */
static bool
means(const ControlCall *call, int32 id)
{
	return means_any(call) || call->argument == id;
}

/*
 * Is it worth waiting for a successor that the SQL function's request allows to become eligible for
 * election?  A standby that has just restarted, or missed a few heartbeats, is eligible again soon.
 * The wait for one request is limited.
 */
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

/*
 * Returns the successor for the SQL function's request to hand over.  If that node cannot be
 * elected, or there is none, returns RAFT_NO_NODE and puts the reason into "detail".
 */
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

/*
 * Should a switchover that is still being checked change to another successor?  It should if the
 * request leaves the choice to this node, and the first choice is no longer eligible, or reports
 * that its sessions start slowly or not at all, while the node that is now first in the order of
 * successors does not.
 */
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

bool
switchover_request_serve(Drive *drive, ControlCall *call, DatabaseCarryOut carry_out,
						 int32 *successor, char detail[SHARED_NOTE_SIZE])
{
	Lifecycle	life = lifecycle_read();
	const Switchover *switchover = &life.switchover;

	call->result = RAFT_NOT_ELIGIBLE;
	if (switchover->goal == SWITCHOVER_NONE || switchover->call_number != call->number ||
		has_better_successor(drive, call, &life))
	{
		/*
		 * Choose the successor once and keep it, since the order of
		 * successors changes with every few WAL records.
		 */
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
		 resign(drive, *successor,
				call->request == CONTROL_STEP_DOWN ? RAFT_REASON_STEP_DOWN : RAFT_REASON_TRANSFER, carry_out));
}

/*
 * Does this primary still have its reason for a switchover that it has asked for itself?  Once it has
 * begun to end sessions for a trouble, it does not turn back.
 */
static bool
has_own_reason(const RaftView *view, const Lifecycle *life)
{
	if (!life->switchover.gives_way)
		return view->timings.priority == 0;
	return life->state == SERVER_SWITCHOVER || life->state == SERVER_HANDED_OVER ||
		health_watch_prefers(life->switchover.successor);
}

/*
 * Continues the switchovers that no session is waiting for.  In order of
 * precedence: a stopping primary resigns; an abandoned switchover is
 * withdrawn; a primary that has a trouble or priority 0 begins, retries or
 * completes its handover.
 */
void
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
	else if (is_asked && (switchover->call_number != 0 || !has_own_reason(view, &life)))
		ask(SWITCHOVER_NONE, RAFT_NO_NODE, NULL);
	else if (!is_asked || (switchover->verdict == SWITCHOVER_REFUSED && clock_now_ns() > retry_ns))
	{
		int32		successor = health_watch_successor();

		if (successor == RAFT_NO_NODE)
			successor = view->hand_over_to;
		if (successor != RAFT_NO_NODE)
			ask(SWITCHOVER_RESIGN, successor, NULL);
	}
	else if (switchover->verdict == SWITCHOVER_PENDING)
		retry_ns = clock_now_ns() + RETRY_NS;
	else if (switchover->verdict == SWITCHOVER_READY && life.state == SERVER_HANDED_OVER &&
			 resign(drive, switchover->successor,
					switchover->gives_way ? RAFT_REASON_UNHEALTHY : RAFT_REASON_TRANSFER, carry_out))
	{
		if (switchover->gives_way)
			health_watch_observe_resignation();
		carry_out();
	}
}
