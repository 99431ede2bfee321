/*-------------------------------------------------------------------------
 *
 * member_request.c
 *		Brings an operator's change of the membership to the core, and reports its outcome.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "internals/wal_receiver.h"
#include "pipeline/member_request.h"
#include "pipeline/membership_addresses.h"
#include "port/clock.h"
#include "report/diagnosis.h"
#include "shared/control_slot.h"
#include "shared/members.h"
#include "shared/shared_state.h"

typedef struct Readiness
{
	uint64		session;		/* the peer's session in its last
								 * acknowledgement */
	bool		can_store;
	bool		says_new;
} Readiness;

static Readiness readiness[RAFT_MAX_NODES];

/*
 * Since when this node has been listening for a leader: since the ticker
 * started, or since a new cluster last took this node in.
 */
static uint64 listening_since_ns = 0;
static uint64 listening_cluster_id = 0;

/* The ticket of the request whose outcome the core has yet to report, or 0. */
static uint64 pending_ticket = 0;

/* True if the request of pending_ticket is a force. */
static bool is_force_pending = false;

/*
 * The first of the pending tickets.  There can be several, as many sessions
 * may wait for one force.
 */
static uint64 first_pending_ticket = 0;

/* The cluster ID from before the last request. */
static uint64 former_cluster_id;

/*
 * Puts a detail and a hint for the requesting session into shared memory, and returns "result".
 */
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

void
member_request_tell(RaftMessage *message)
{
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK && message->stamp.version == 0)
	{
		message->of_follower.can_store = true;
		message->of_follower.says_new = guc_initial_state_new;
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

/*
 * Refuses to replace pg_leader.cluster by a stored membership, because that node has
 * pg_leader.initial_state = 'new'.  Nodes that lost their state files with this setting would
 * bootstrap a second cluster.
 */
static RaftResult
refuse_new(int node_id)
{
	return answer(RAFT_REFUSED, psprintf("Node %d still has pg_leader.initial_state = 'new'.", node_id),
				  "Remove the setting on all nodes, and reload their configuration.");
}

/*
 * Returns RAFT_OK if all running nodes are ready for pg_leader.cluster to be replaced by a stored
 * membership.  A node of an older version is not, since it could no longer read what the others
 * send.
 */
static RaftResult
check_readiness(const Drive *drive)
{
	uint64		now_ns = clock_now_ns();
	RaftPeerView peer;

	if (guc_initial_state_new)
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

/* Could these nodes alone elect a leader and commit under that membership? */
static bool
are_enough(const RaftMembership *membership, const QuorumSet *nodes)
{
	Quorum		majority = membership_majority(membership);
	Quorum		copies = membership_safe_copies(membership);

	return quorum_is_met(&majority, nodes) && (!guc_failover || quorum_is_met(&copies, nodes));
}

/*
 * Before a node's role is lowered, returns RAFT_OK if enough of the remaining
 * nodes are answering.  During the attempt, the lease and commits also depend
 * on the new membership, so an attempt that is bound to fail would cause an
 * outage.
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

/*
 * Returns RAFT_OK if a new cluster may be forced from this node.  The result is RAFT_BUSY until the
 * node has had time to hear the other nodes and to learn its own WAL position.  After that the Raft
 * core decides, and a hint is added to its refusal.
 */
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
			hint = psprintf("Remove the nodes that are gone with pg_leader_remove_node() on node %d.  "
							"If that node has lost its majority, force it instead.", id);
			break;
		case RAFT_FORCE_MAJORITY:
			hint = view->is_paused ? "The cluster is paused.  Resume it instead." :
				"If no leader is elected, the column \"note\" of pg_leader_status says why.";
			break;
		case RAFT_FORCE_UNKNOWN_DATA:
			hint = psprintf("If node %d is replaying its WAL, wait for that.  If its data is foreign or incomplete, "
							"as its note would say, waiting does not help.  To go on without its data, stop it.", id);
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
		case RAFT_FORCE_REPLACED:
			hint = psprintf("Join the cluster of node %d with \"pg_leaderctl setup --secret-file=FILE\".  "
							"To go on without that cluster, stop all its nodes.", id);
			break;
	}
	return answer(RAFT_REFUSED, objection, hint);
}

/*
 * Returns the outcome of a request to create or force a cluster.  A failed write of the state file
 * gives RAFT_OUTCOME_UNKNOWN, since the record may be on disk all the same.
 */
static RaftOutcome
birth_outcome(const Drive *drive)
{
	const RaftView *view = &drive->view;

	if (view->cluster_id != former_cluster_id)
		return RAFT_OUTCOME_DONE;
	if (!membership_is_forced_by(raft_membership(drive->node), guc_node_id, view->incarnation))
		return RAFT_OUTCOME_UNKNOWN;

	/*
	 * A primary creates the forced new cluster only after its restart, which
	 * the waiting session would not survive, so report success now.
	 */
	return view->must_stop ? RAFT_OUTCOME_DONE : RAFT_OUTCOME_PENDING;
}

/*
 * Makes those checks of a requested change of the membership that the Raft core leaves to its
 * caller.  Returns RAFT_OK if the request may be passed to the core.
 */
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

/*
 * Returns a sentence that explains why the Raft core has answered a request to change the
 * membership with RAFT_BUSY.
 */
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

void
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

	/*
	 * Remember the new address only now that the request is accepted.  Only
	 * one is kept, and a change in progress might still have needed the
	 * previous one.
	 */
	if (call->result == RAFT_OK && input.of.request.address != 0)
		(void) membership_addresses_propose(&call->change.address);
}

void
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

void
member_request_watch(const Drive *drive)
{
	ControlSlot *control = &shared_state->control;
	RaftOutcome outcome;

	if (listening_since_ns == 0)
	{
		/*
		 * The previous election worker may have left a change of the
		 * membership unfinished.
		 */
		listening_since_ns = clock_now_ns();
		if (control_slot_outcome(control, control->ticket) == RAFT_OUTCOME_PENDING)
			control_slot_set_outcome(control, control->ticket, RAFT_OUTCOME_UNKNOWN);
	}

	/*
	 * If a new cluster has just taken this node in, restart the time for
	 * which it listens for a leader, so that a waiting "recover" does not
	 * take that cluster's leader for dead.
	 */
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
