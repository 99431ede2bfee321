/*-------------------------------------------------------------------------
 *
 * server_log.c
 *		Writes the server log's messages about elections and peers.
 *
 * Runs in the ticker, after the datagrams that an event causes have been sent, so that a slow log
 * does not delay an election.  Takes no locks.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "lib/stringinfo.h"
#include "port/clock.h"
#include "report/diagnosis.h"
#include "report/server_log.h"

/*
 * How often to log why there is no leader, and why a node that has lost its state file is not
 * readmitted yet.
 */
#define LEADERLESS_REMINDER_NS	(5 * CLOCK_NS_PER_S)
#define AMNESIA_REMINDER_NS		(60 * CLOCK_NS_PER_S)

/*
 * The minimum time between warnings of two leaders in one term.  That event recurs with every
 * heartbeat.
 */
#define RIVALS_REMINDER_NS		(60 * CLOCK_NS_PER_S)

/*
 * Schedules the next periodic message of server_log_observe(), which says why there is no leader, or
 * why this node takes no part in elections.  None is needed while a leader is known and this node
 * has its state file.
 */
static void
schedule_reminder(ServerLog *lines, const RaftView *view, uint64 now_ns)
{
	if (view->standing == RAFT_AMNESIAC)
		lines->next_reminder_ns = now_ns + AMNESIA_REMINDER_NS;
	else if (view->leader_id == RAFT_NO_NODE)
		lines->next_reminder_ns = now_ns + LEADERLESS_REMINDER_NS;
	else
		lines->next_reminder_ns = UINT64_MAX;
}

void
server_log_begin(ServerLog *lines, const RaftNode *node, int node_id, uint64 now_ns)
{
	RaftView	view;

	raft_view(node, &view);
	memset(lines, 0, sizeof(ServerLog));
	lines->node_id = node_id;
	lines->start_ns = now_ns;
	lines->leaderless_since_ns = now_ns;
	if (view.standing != RAFT_MEMBER)
		lines->outside_since_ns = now_ns;
	lines->amnesiac = view.standing == RAFT_AMNESIAC;
	lines->resigned_leader = RAFT_NO_NODE;
	schedule_reminder(lines, &view, now_ns);
}

void
server_log_forget_requested(ServerLog *lines)
{
	lines->forget_requested = lines->amnesiac;
}

/* Returns the words for a request that complete "node 0 was asked ...". */
static const char *
describe_call(const ControlCall *call)
{
	switch (call->request)
	{
		case CONTROL_TRANSFER:
			return psprintf("to hand leadership over to node %d",
							call->argument);
		case CONTROL_CHECK_SWITCHOVER:
			return "to check a switchover";
		case CONTROL_PREPARE_SWITCHOVER:
			return "to prepare a switchover";
		case CONTROL_FORGET_STATE:
			return "to forget its lost state file";
		case CONTROL_CHANGE:
			return psprintf("to %s", call->change.purpose);
		case CONTROL_STEP_DOWN:
		case CONTROL_NONE:
			break;
	}
	return "to step down as leader";
}

/*
 * Adds an errdetail() to the enclosing ereport() that says why a request was refused.  Adds nothing
 * if it succeeded.
 */
static int
detail_of_call(const ControlCall *call)
{
	switch (call->result)
	{
		case RAFT_OK:
			return 0;
		case RAFT_NOT_LEADER:
			return errdetail("The node refused because it does not lead.");
		case RAFT_NOT_AMNESIAC:
			return errdetail("The node refused because it has not lost its state file.");
		case RAFT_NOT_ELIGIBLE:
			if (call->request != CONTROL_TRANSFER)
				return errdetail("The node refused because the switchover would fail.  %s", call->detail);
			return errdetail("The node refused because node %d cannot take over.  %s",
							 call->argument, call->detail);
		case RAFT_REFUSED:
			return errdetail("The node refused.  %s", call->detail);
		default:
			return errdetail("The node refused with result %d.", call->result);
	}
}

void
server_log_call(const ServerLog *lines, const ControlCall *call)
{
	ereport(LOG,
			(errmsg("node %d was asked %s by %s",
					lines->node_id, describe_call(call), call->requested_by),
			 detail_of_call(call)));
}

int
server_log_recovery_hint(const char *first, int node_id, const RaftMembership *membership)
{
	int			node_count = membership->count;
	StringInfoData others;
	int			ids[RAFT_MAX_NODES];
	int			count = 0;
	int			id;

	if (membership_is_stored(membership))
		return errhint("%sThe leader readmits the node automatically, first as a replica.  "
					   "If no leader can be elected without its vote, call pg_leader_init() with force on the node "
					   "that has the newest data, which may lose commits.",
					   first);
	if (node_count == 1)
		return errhint("%sFind out how the state file was lost.  "
					   "If its contents do not matter, call pg_leader_forget_state().",
					   first);

	for (id = 0; id < node_count; id++)
	{
		if (id != node_id)
			ids[count++] = id;
	}
	initStringInfo(&others);
	diagnosis_nodes(&others, ids, count);
	return errhint("%sThe node is readmitted automatically when %s %s, but not earlier than %d seconds after its "
				   "start.  If a node is permanently gone or has lost its state file as well, "
				   "call pg_leader_forget_state() on this node.",
				   first, others.data,
				   count == 1 ? "has reported its term" : "have reported their terms",
				   (int) (RAFT_MAX_PROMISE_NS / CLOCK_NS_PER_S));
}

uint64
server_log_next_deadline(const ServerLog *lines)
{
	return lines->next_reminder_ns;
}

/*
 * Notes that a leader is known again, and returns a suffix for the log such as " after 3.2 s
 * without a leader".  Returns "" if a leader was known already.
 */
static const char *
end_leaderless_time(ServerLog *lines, uint64 now_ns)
{
	uint64		since_ns = lines->leaderless_since_ns;

	if (since_ns == 0)
		return "";
	lines->leaderless_since_ns = 0;
	return psprintf(" after %s without a leader",
					diagnosis_duration(since_ns, now_ns));
}

/*
 * If this node has stepped down for lack of a majority, adds an errdetail() to the enclosing
 * ereport() that says when each peer was last heard.
 */
static int
detail_of_lost_quorum(const ServerLog *lines, const RaftNode *node,
					  const RaftEvent *event)
{
	StringInfoData heard;

	if (event->reason != RAFT_REASON_QUORUM_LOST &&
		event->reason != RAFT_REASON_NO_LEASE)
		return 0;
	initStringInfo(&heard);
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		RaftPeerView peer;

		if (id == lines->node_id || membership_role(raft_membership(node), id) == RAFT_NODE_NONE ||
			!raft_peer_view(node, id, &peer))
			continue;
		diagnosis_separate(&heard, 0);
		if (peer.last_heard_ns == 0)
			appendStringInfo(&heard, "node %d never", id);
		else
			appendStringInfo(&heard, "node %d %s ago", id,
							 diagnosis_duration(peer.last_heard_ns,
												event->at_ns));
	}
	return heard.len == 0 ? 0 : errdetail("Last heard: %s.", heard.data);
}

/*
 * Logs a change of this node's role: at LOG if it gains or loses leadership, and otherwise at
 * DEBUG1.
 */
static void
log_role(ServerLog *lines, const RaftNode *node, const RaftEvent *event)
{
	if (event->role == RAFT_LEADER)
	{
		const char *after = end_leaderless_time(lines, event->at_ns);

		lines->led_since_ns = event->at_ns;
		lines->led_term = event->term;
		ereport(LOG,
				(errmsg("node %d became leader in term " UINT64_FORMAT "%s",
						lines->node_id, event->term, after)));
	}
	else if (event->old_role == RAFT_LEADER)
	{
		ereport(LOG,
				(errmsg("node %d, leader in term " UINT64_FORMAT ", stepped down after %s: %s",
						lines->node_id, lines->led_term,
						diagnosis_duration(lines->led_since_ns, event->at_ns),
						raft_reason_name(event->reason)),
				 detail_of_lost_quorum(lines, node, event)));
		lines->led_since_ns = 0;
	}
	else
		ereport(DEBUG1,
				(errmsg_internal("node %d, %s in term " UINT64_FORMAT ", is now %s: %s",
								 lines->node_id,
								 raft_role_name(event->old_role), event->term,
								 raft_role_name(event->role),
								 raft_reason_name(event->reason))));
}

void
server_log_message(ServerLog *lines, const RaftMessage *message)
{
	if (message->type != RAFT_MESSAGE_RESIGN &&
		message->type != RAFT_MESSAGE_TIMEOUT_NOW)
		return;
	lines->resigned_leader = message->from;
	lines->resigned_term = message->subject_term;
	lines->resigned_to = message->successor;
}

/* Returns a phrase for why this node no longer follows its previous leader. */
static const char *
explain_loss(const ServerLog *lines, const RaftNode *node,
			 const RaftEvent *event)
{
	const char *reason = raft_reason_name(event->reason);
	RaftPeerView leader;

	switch (event->reason)
	{
		case RAFT_REASON_RESIGNED:
			if (lines->resigned_leader != event->old_leader ||
				lines->resigned_term != lines->followed_term)
				return reason;
			if (lines->resigned_to == RAFT_NO_NODE)
				return psprintf("%s, naming no successor", reason);
			return psprintf("%s, naming node %d as its successor", reason,
							lines->resigned_to);
		case RAFT_REASON_ELECTION_TIMEOUT:
			if (!raft_peer_view(node, event->old_leader, &leader) ||
				leader.last_heard_ns == 0)
				return reason;
			return psprintf("%s, silent for %s", reason,
							diagnosis_duration(leader.last_heard_ns,
											   event->at_ns));
		case RAFT_REASON_HIGHER_TERM:
			return psprintf("%s " UINT64_FORMAT, reason, event->term);
		default:
			return reason;
	}
}

/* Logs that this node has lost its leader, or follows a new one. */
static void
log_leader(ServerLog *lines, const RaftNode *node, const RaftEvent *event)
{
	if (event->leader == RAFT_NO_NODE)
	{
		if (lines->leaderless_since_ns == 0)
		{
			lines->leaderless_since_ns = event->at_ns;
			if (event->standing != RAFT_AMNESIAC)
				lines->next_reminder_ns = event->at_ns + LEADERLESS_REMINDER_NS;
		}

		/* If this node was the leader itself, log_role() reports the loss. */
		if (event->old_leader != RAFT_NO_NODE &&
			event->old_leader != lines->node_id)
			ereport(LOG,
					(errmsg("node %d has lost leader %d of term " UINT64_FORMAT ": %s",
							lines->node_id, event->old_leader,
							lines->followed_term,
							explain_loss(lines, node, event))));
	}
	else if (event->leader != lines->node_id)
	{
		const char *after = end_leaderless_time(lines, event->at_ns);
		RaftView	view;

		/*
		 * Take the leader's term from the Raft node's current state instead
		 * of the event, because a former primary stays in its own term until
		 * it has restarted.
		 */
		raft_view(node, &view);
		lines->followed_term = view.leader_id == event->leader ? view.leader_term : event->term;
		if (event->standing == RAFT_MEMBER)
			ereport(LOG,
					(errmsg("node %d follows leader %d in term " UINT64_FORMAT "%s",
							lines->node_id, event->leader, lines->followed_term,
							after)));
		else if (event->leader != event->old_leader)
			ereport(LOG,
					(errmsg("non-voting node %d follows leader %d%s",
							lines->node_id, event->leader, after)));
	}
}

/*
 * Logs that this node has become a member of a cluster with a fixed list of nodes, either for the
 * first time or by readmission after the loss of its state file.
 */
static void
log_membership(const ServerLog *lines, const RaftEvent *event)
{
	const char *after = diagnosis_duration(lines->outside_since_ns,
										   event->at_ns);

	if (!lines->amnesiac)
		ereport(LOG,
				(errmsg("node %d joined its cluster in term " UINT64_FORMAT " after %s",
						lines->node_id, event->term, after)));
	else
		ereport(LOG,
				(errmsg("node %d, which had lost its state file, was readmitted in term " UINT64_FORMAT " after %s: %s",
						lines->node_id, event->term, after,
						lines->forget_requested ? "forgetting was requested" :
						"all other nodes have reported their terms")));
}

/*
 * Logs that this node, which the stored list of members names, has created a new file for its term
 * and vote, and waits to be admitted.  Nothing is logged if it needs no admission, like the first
 * node of a cluster.
 */
static void
log_incarnation(const ServerLog *lines, const RaftNode *node)
{
	RaftView	view;

	raft_view(node, &view);
	if (view.node_role == RAFT_NODE_NONE && membership_role(raft_membership(node), lines->node_id) != RAFT_NODE_NONE)
		ereport(LOG,
				(errmsg("node %d has created a new state file, and waits for the leader to admit it", lines->node_id)));
}

/*
 * Logs a change of this node's standing, which says how far it belongs to its cluster: it has
 * become a member, has lost its state file, or has taken a step in forming a new cluster.
 */
static void
log_standing(ServerLog *lines, const RaftNode *node, const RaftEvent *event)
{
	if (event->standing == RAFT_MEMBER)
	{
		if (membership_is_stored(raft_membership(node)))
			log_incarnation(lines, node);
		else
			log_membership(lines, event);
		lines->amnesiac = lines->forget_requested = false;
		lines->outside_since_ns = 0;
		lines->next_reminder_ns = event->at_ns + LEADERLESS_REMINDER_NS;
		return;
	}

	if (lines->outside_since_ns == 0)
		lines->outside_since_ns = event->at_ns;
	if (event->standing != RAFT_AMNESIAC)
		ereport(DEBUG1,
				(errmsg_internal("node %d, not a member yet, is now \"%s\"",
								 lines->node_id,
								 raft_standing_name(event->standing))));
	else
	{
		lines->amnesiac = true;
		lines->next_reminder_ns = event->at_ns + AMNESIA_REMINDER_NS;

		/*
		 * If the loss was found when the state file was read at the start, it
		 * has been logged already.
		 */
		if (event->amnesia != RAFT_AMNESIA_RECORD)
			ereport(WARNING,
					(errmsg("state file of node %d is lost: %s", lines->node_id,
							raft_amnesia_name(event->amnesia)),
					 errdetail("The node neither votes nor leads, because it does not know its former votes "
							   "and promises.%s",
							   membership_is_stored(raft_membership(node)) ? "" :
							   "  This also happens after a node has run with another pg_leader.cluster or "
							   "pg_leader.cluster_name."),
					 server_log_recovery_hint("", lines->node_id, raft_membership(node))));
	}
}

void
server_log_contact(const ServerLog *lines, const ContactChange *change)
{
	const char *silent;

	if (!change->is_worth_line)
		return;
	silent = diagnosis_duration(0, change->silent_ns);
	if (change->event == CONTACT_BACK)
		ereport(LOG,
				(errmsg("node %d hears node %d%s after %s", lines->node_id,
						change->peer_id, change->is_first ? "" : " again",
						silent)));
	else
		ereport(LOG,
				(errmsg("node %d %s node %d: silent for %s", lines->node_id,
						change->is_first ? "does not hear" : "no longer hears",
						change->peer_id, silent),
				 change->untold == 0 ? 0 :
				 errdetail("Since the last such message, this has happened %llu more times.",
						   (unsigned long long) change->untold)));
}

void
server_log_event(ServerLog *lines, const RaftNode *node, const RaftEvent *event)
{
	switch (event->type)
	{
		case RAFT_EVENT_ROLE:
			log_role(lines, node, event);
			break;
		case RAFT_EVENT_LEADER:
			log_leader(lines, node, event);
			break;
		case RAFT_EVENT_LEASE_BEGUN:
			ereport(DEBUG1,
					(errmsg_internal("lease of node %d in term " UINT64_FORMAT " began",
									 lines->node_id, event->term)));
			break;
		case RAFT_EVENT_STANDING:
			log_standing(lines, node, event);
			break;
		case RAFT_EVENT_SILENCE_ENDED:
			if (event->standing == RAFT_MEMBER)
				ereport(LOG,
						(errmsg("node %d votes again, %s after its start",
								lines->node_id,
								diagnosis_duration(lines->start_ns, event->at_ns))));
			break;
		case RAFT_EVENT_VOTE:
			ereport(DEBUG1,
					(errmsg_internal("node %d votes for node %d in term " UINT64_FORMAT,
									 lines->node_id, event->other,
									 event->term)));
			break;
		case RAFT_EVENT_INVARIANT:
			if (event->at_ns < lines->next_rivals_ns)
				break;
			lines->next_rivals_ns = event->at_ns + RIVALS_REMINDER_NS;
			ereport(WARNING,
					(errcode(ERRCODE_INTERNAL_ERROR),
					 errmsg("nodes %d and %d both lead in term " UINT64_FORMAT,
							event->leader, event->other, event->term),
					 event->role == RAFT_LEADER ?
					 errdetail("Node %d has resigned.",
							   lines->node_id) :
					 errdetail("Node %d still follows node %d.",
							   lines->node_id, event->leader),
					 errhint("This risks split brain.  Look for two servers with the same pg_leader.node_id, "
							 "or for a state directory that was restored from a copy.")));
			break;
		case RAFT_EVENT_STORAGE_FAILED:

			/*
			 * The failed write of the state file has been logged already, so
			 * only note when the failures began.
			 */
			if (lines->storage_failed_since_ns == 0)
				lines->storage_failed_since_ns = event->at_ns;
			break;
		case RAFT_EVENT_STORAGE_BACK:
			ereport(LOG,
					(errmsg("node %d can write its state file again after %s",
							lines->node_id,
							diagnosis_duration(lines->storage_failed_since_ns, event->at_ns))));
			lines->storage_failed_since_ns = 0;
			break;
		case RAFT_EVENT_LEASE_LAPSED:
			ereport(LOG,
					(errmsg("node %d has lost its lease, but remains the leader in term " UINT64_FORMAT,
							lines->node_id, event->term),
					 errdetail("Too few nodes respond.  The lease is renewed when a majority does, "
							   "unless another node was elected.")));
			break;
	}
}

void
server_log_observe(ServerLog *lines, const RaftNode *node, uint64 now_ns)
{
	RaftView	view;
	RaftPeerView *peers;
	Findings	missing = {0};
	int			id;

	if (now_ns < lines->next_reminder_ns)
		return;

	raft_view(node, &view);
	schedule_reminder(lines, &view, now_ns);
	if (view.standing != RAFT_AMNESIAC && view.leader_id != RAFT_NO_NODE)
		return;

	/*
	 * That this node belongs to no cluster was logged once, and is not
	 * repeated.
	 */
	if (membership_role(raft_membership(node), lines->node_id) == RAFT_NODE_NONE)
		return;

	peers = palloc0(sizeof(RaftPeerView) * view.node_count);
	for (id = 0; id < view.node_count; id++)
		(void) raft_peer_view(node, id, &peers[id]);

	diagnosis_self(&missing, &view, peers, lines->node_id, raft_membership(node), now_ns);

	if (view.standing == RAFT_AMNESIAC)
	{
		ereport(LOG,
				(errmsg("node %d has taken no part in elections for %s: %s",
						lines->node_id,
						diagnosis_duration(lines->outside_since_ns, now_ns),
						findings_note(&missing))));
		return;
	}

	if (view.standing == RAFT_MEMBER)
		diagnosis_votes(&missing, &view, peers, lines->node_id,
						raft_membership(node), now_ns);

	ereport(LOG,
			(errmsg("no leader for %s: %s",
					diagnosis_duration(lines->leaderless_since_ns, now_ns),
					findings_note(&missing))));
}
