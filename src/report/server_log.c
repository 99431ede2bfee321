/*-------------------------------------------------------------------------
 *
 * server_log.c
 *		The server log's lines about elections, peers and the membership.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "lib/stringinfo.h"
#include "port/clock.h"
#include "report/diagnosis.h"
#include "report/server_log.h"

/* ----------
 * Elections
 *
 * Runs in the ticker only, after the messages of an event have left, so that
 * a slow log does not slow an election.  No locks.
 * ----------
 */

/* How often to say what is missing for a leader, and for an amnesiac. */
#define LEADERLESS_NOTE_NS	(5 * CLOCK_NS_PER_S)
#define AMNESIA_NOTE_NS		(60 * CLOCK_NS_PER_S)

/* Two leaders of one term are heard of with every heartbeat. */
#define RIVALS_NOTE_NS		(60 * CLOCK_NS_PER_S)

/* When to say next what is missing, as things stand. */
static void
schedule_note(ServerLog *lines, const RaftView *view, uint64 now_ns)
{
	if (view->standing == RAFT_AMNESIAC)
		lines->next_note_ns = now_ns + AMNESIA_NOTE_NS;
	else if (view->leader_id == RAFT_NO_NODE)
		lines->next_note_ns = now_ns + LEADERLESS_NOTE_NS;
	else
		lines->next_note_ns = UINT64_MAX;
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
	schedule_note(lines, &view, now_ns);
}

void
server_log_forget_requested(ServerLog *lines)
{
	lines->forget_requested = lines->amnesiac;
}

/* What was asked for: "node 0 was asked ...". */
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

/* Why it was refused, a part of ereport(); nothing if it was not. */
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
		return errhint("%sThe leader readmits the node automatically, first as a replica.  If no leader can be elected without its vote, call pg_leader_init() with force on the node that has the newest data.",
					   first);
	if (node_count == 1)
		return errhint("%sFind out how the state file was lost.  If its contents do not matter, call pg_leader_forget_state().",
					   first);

	for (id = 0; id < node_count; id++)
	{
		if (id != node_id)
			ids[count++] = id;
	}
	initStringInfo(&others);
	diagnosis_nodes(&others, ids, count);
	return errhint("%sThe node is readmitted automatically when %s %s, but not earlier than %d seconds after its start.  If a node is permanently gone or has lost its state file as well, call pg_leader_forget_state() on this node.",
				   first, others.data,
				   count == 1 ? "has reported its term" : "have reported their terms",
				   (int) (RAFT_MAX_PROMISE_NS / CLOCK_NS_PER_S));
}

uint64
server_log_next_deadline(const ServerLog *lines)
{
	return lines->next_note_ns;
}

/* " after 3.2 s without a leader", and end that time. */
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
 * When the peers of a leader that has lost its majority were last heard; a
 * part of ereport(), nothing for other reasons.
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

/* Why the leader that this node has followed is its leader no more. */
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

static void
log_leader(ServerLog *lines, const RaftNode *node, const RaftEvent *event)
{
	if (event->leader == RAFT_NO_NODE)
	{
		if (lines->leaderless_since_ns == 0)
		{
			lines->leaderless_since_ns = event->at_ns;
			if (event->standing != RAFT_AMNESIAC)
				lines->next_note_ns = event->at_ns + LEADERLESS_NOTE_NS;
		}

		/* Of this node's own leadership, log_role() tells. */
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

		/* A former primary stays in its own term until it has restarted. */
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

/* The node is a member now: it was born, or is back with a term. */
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

/* The node has started over with a stored membership.  The first node waits for nobody. */
static void
log_incarnation(const ServerLog *lines, const RaftNode *node)
{
	RaftView	view;

	raft_view(node, &view);
	if (view.node_role == RAFT_NODE_NONE && membership_role(raft_membership(node), lines->node_id) != RAFT_NODE_NONE)
		ereport(LOG,
				(errmsg("node %d has created a new state file, and waits for the leader to admit it", lines->node_id)));
}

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
		lines->next_note_ns = event->at_ns + LEADERLESS_NOTE_NS;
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
		lines->next_note_ns = event->at_ns + AMNESIA_NOTE_NS;

		/* The ticker has told already what it found on disk. */
		if (event->amnesia != RAFT_AMNESIA_RECORD)
			ereport(WARNING,
					(errmsg("state file of node %d is lost: %s", lines->node_id,
							raft_amnesia_name(event->amnesia)),
					 errdetail("The node neither votes nor leads, because it does not know its former votes and promises.%s",
							   membership_is_stored(raft_membership(node)) ? "" :
							   "  This also happens after a node has run with another pg_leader.cluster or pg_leader.cluster_name."),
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
			lines->next_rivals_ns = event->at_ns + RIVALS_NOTE_NS;
			ereport(WARNING,
					(errcode(ERRCODE_INTERNAL_ERROR),
					 errmsg("nodes %d and %d both lead in term " UINT64_FORMAT,
							event->leader, event->other, event->term),
					 event->role == RAFT_LEADER ?
					 errdetail("Node %d has resigned.",
							   lines->node_id) :
					 errdetail("Node %d still follows node %d.",
							   lines->node_id, event->leader),
					 errhint("This risks split brain.  Look for two servers with the same pg_leader.node_id, or for a state directory that was restored from a copy.")));
			break;
		case RAFT_EVENT_STORAGE_FAILED:
			/* The ticker has told why. */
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
					 errdetail("Too few nodes respond.  The lease is renewed when a majority does, unless another node was elected.")));
			break;
	}
}

void
server_log_note(ServerLog *lines, const RaftNode *node, uint64 now_ns)
{
	RaftView	view;
	RaftPeerView *peers;
	Findings	missing = {0};
	int			id;

	if (now_ns < lines->next_note_ns)
		return;

	raft_view(node, &view);
	schedule_note(lines, &view, now_ns);
	if (view.standing != RAFT_AMNESIAC && view.leader_id != RAFT_NO_NODE)
		return;

	/* It was said once that the node is outside any cluster. */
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

/* ----------
 * Peers that are lost, or back
 *
 * Runs in the ticker only.  No locks.
 * ----------
 */

#define LOOK_INTERVAL_NS	(CLOCK_NS_PER_S / 2)

void
contact_begin(Contact *contact, int32 node_id, uint64 now_ns)
{
	memset(contact, 0, sizeof(*contact));
	contact->node_id = node_id;
	for (int id = 0; id < RAFT_MAX_NODES; id++)
		contact->peers[id].start_ns = now_ns;
}

void
contact_heard(Contact *contact, int32 peer_id)
{
	if (peer_id >= 0 && peer_id < RAFT_MAX_NODES &&
		contact->peers[peer_id].is_lost)
		contact->next_look_ns = 0;
}

/* May the log tell of one more loss?  If so, it does. */
static bool
take_line(ContactPeer *peer, uint64 now_ns)
{
	uint64		oldest_ns = peer->told_ns[peer->next_told];

	if (oldest_ns != 0 &&
		clock_elapsed_ns(oldest_ns, now_ns) < CONTACT_LINES_NS)
		return false;
	peer->told_ns[peer->next_told] = now_ns;
	peer->next_told = (peer->next_told + 1) % CONTACT_LINES;
	return true;
}

/* Tell of the loss, now or when there may be a line again. */
static void
tell_loss(ContactPeer *peer, ContactChange *change, uint64 now_ns)
{
	peer->is_told = take_line(peer, now_ns);
	change->is_worth_line = peer->is_told;
	change->untold = peer->untold;
	if (peer->is_told)
		peer->untold = 0;
}

/* Has anything changed about this peer? */
static bool
look_at_peer(ContactPeer *peer, const RaftView *view,
			 const RaftPeerView *seen, uint64 now_ns,
			 ContactChange *change)
{
	uint64		last_ns = seen->last_heard_ns;
	bool		is_reachable = diagnosis_reachable(view, seen, now_ns);

	/* One that was never heard is not lost before it could have been. */
	if (last_ns < peer->start_ns)
	{
		RaftPeerView since_start = *seen;

		since_start.last_heard_ns = last_ns = peer->start_ns;
		is_reachable = !peer->is_lost &&
			diagnosis_reachable(view, &since_start, now_ns);
	}

	change->is_first = !peer->was_heard;
	change->untold = 0;
	if (is_reachable)
	{
		peer->was_heard |= (seen->last_heard_ns != 0);
		if (!peer->is_lost)
			return false;
		peer->is_lost = false;
		change->event = CONTACT_BACK;
		change->silent_ns = clock_elapsed_ns(peer->silent_since_ns, last_ns);
		change->is_worth_line = peer->is_told;
		if (!peer->is_told)
			peer->untold++;
		return true;
	}

	change->silent_ns = clock_elapsed_ns(last_ns, now_ns);
	peer->silent_since_ns = last_ns;
	if (!peer->is_lost)
	{
		peer->is_lost = true;
		change->event = CONTACT_LOST;
		tell_loss(peer, change, now_ns);
		return true;
	}
	if (peer->is_told)
		return false;
	change->event = CONTACT_STILL_LOST;
	tell_loss(peer, change, now_ns);
	return peer->is_told;
}

bool
contact_next_change(Contact *contact, const RaftNode *node, uint64 now_ns,
					ContactChange *change)
{
	const RaftMembership *membership = raft_membership(node);
	RaftView	view;

	if (contact->next_peer == 0 && now_ns < contact->next_look_ns)
		return false;
	raft_view(node, &view);
	while (contact->next_peer < RAFT_MAX_NODES)
	{
		ContactPeer *peer = &contact->peers[contact->next_peer];
		RaftPeerView seen;

		change->peer_id = contact->next_peer++;

		/* A removed node calls nobody, and nobody calls it. */
		if (membership_role(membership, change->peer_id) == RAFT_NODE_NONE ||
			membership_role(membership, contact->node_id) == RAFT_NODE_NONE)
		{
			memset(peer, 0, sizeof(*peer));
			continue;
		}
		if (peer->start_ns == 0)
			peer->start_ns = now_ns;
		if (change->peer_id != contact->node_id &&
			raft_peer_view(node, change->peer_id, &seen) &&
			look_at_peer(peer, &view, &seen, now_ns, change))
			return true;
	}
	contact->next_peer = 0;
	contact->next_look_ns = now_ns + LOOK_INTERVAL_NS;
	return false;
}

/* ----------
 * Changes of the membership
 *
 * A node that was away learns of several changes at once, so the words describe the
 * result and not the steps.
 * ----------
 */

static void
add(List **changes, const char *message, const char *detail)
{
	MemberChange *change = palloc(sizeof(*change));

	change->message = message;
	change->detail = detail;
	*changes = lappend(*changes, change);
}

static const char *
describe_members(const MemberList *list)
{
	StringInfoData text;

	initStringInfo(&text);
	for (int32 id = 0; id < list->membership.count; id++)
	{
		RaftNodeRole role = membership_role(&list->membership, id);

		if (role != RAFT_NODE_NONE)
			appendStringInfo(&text, "%s %d at %s is a %s", text.len == 0 ? "Node" : ", node",
							 id, peers_format_name(&list->addresses[id]), membership_role_in_words(&list->membership.members[id]));
	}
	appendStringInfoString(&text, list->membership.is_paused ? ".  Automatic failover is paused." : ".");
	return text.data;
}

/* What follows from a node's new role. */
static const char *
describe_role(const RaftMembership *membership, int32 id)
{
	const RaftMember *member = &membership->members[id];
	int32		voters = membership_count_role(membership, RAFT_NODE_VOTER);
	const char *meaning = "It counts for elections and commits, and can become the leader.";

	if (member->role == RAFT_NODE_WITNESS)
		meaning = "It counts for elections, but not for commits, and cannot become the leader.";
	else if (member->role == RAFT_NODE_REPLICA)
		meaning = "It counts for neither elections nor commits, and cannot become the leader.";
	return psprintf("%s%s  %s", meaning,
					member->wanted == member->role ? "" :
					psprintf("  It becomes a %s when it is ready.", membership_wanted_in_words(member)),
					voters == 1 ? "The cluster has only one voter, so no other node can take over." :
					psprintf("The cluster has %d voters.", voters));
}

static void
compare_member(List **changes, const MemberList *before, const MemberList *after, int32 id, int32 self)
{
	const RaftMember *was = &before->membership.members[id];
	const RaftMember *is = &after->membership.members[id];

	if (is->role == RAFT_NODE_NONE)
	{
		if (was->role != RAFT_NODE_NONE)
			add(changes, psprintf("node %d at %s was removed from the cluster", id, peers_format_name(&before->addresses[id])),
				id == self ? "This node takes no part in elections unless it is added again." : NULL);
		return;
	}
	if (was->role == RAFT_NODE_NONE)
	{
		add(changes, psprintf("node %d at %s was added as a %s", id, peers_format_name(&after->addresses[id]), membership_role_name(is->role)),
			describe_role(&after->membership, id));
		return;
	}

	if (was->address != is->address)
		add(changes, psprintf("node %d was moved from %s to %s", id, peers_format_name(&before->addresses[id]), peers_format_name(&after->addresses[id])), NULL);

	/* A node is added before its incarnation is known. */
	if (was->incarnation != is->incarnation && was->incarnation == 0 && was->role == RAFT_NODE_REPLICA)
		add(changes, psprintf("node %d has joined the cluster", id), NULL);
	else if (was->incarnation != is->incarnation)
		add(changes, psprintf("state file of node %d was replaced", id),
			"The node has lost its state file, was restored from a snapshot, or is a new server.");

	if (was->role != is->role)
		add(changes, psprintf("node %d was a %s, and is now a %s", id, membership_role_in_words(was), membership_role_in_words(is)),
			describe_role(&after->membership, id));
	else if (was->wanted != is->wanted)
		add(changes, psprintf("node %d is to %s a %s", id, is->wanted == is->role ? "remain" : "become",
							  membership_role_name(is->wanted)), NULL);
}

List *
member_changes(const MemberList *before, const MemberList *after, int32 self)
{
	const RaftMembership *was = &before->membership;
	const RaftMembership *is = &after->membership;
	List	   *changes = NIL;

	if (was->cluster_id != is->cluster_id && is->stamp.version == 1 && is->stamp.author == self)
	{
		add(&changes, psprintf("node %d at %s created a new cluster", self, peers_format_name(&after->addresses[self])),
			was->count == 0 ? NULL : !membership_is_only(is, self) ? describe_members(after) :
			"It has left its former cluster, whose other nodes must join again.");
		return changes;
	}
	if (was->cluster_id != is->cluster_id || !membership_is_stored(was))
	{
		add(&changes, psprintf("node %d stored the membership of its cluster, version %u", self, is->stamp.version),
			describe_members(after));
		return changes;
	}

	if (membership_is_given_up(is))
	{
		if (!membership_is_given_up(was))
			add(&changes, psprintf("this cluster was given up when node %d at %s forced a new one",
								   is->stamp.author, peers_format_name(&after->addresses[is->stamp.author])),
				is->members[self].incarnation == MEMBERSHIP_FOLLOWING_INCARNATION ? "This node will follow it." :
				"It accepts no more writes, and elects no leader.  Its nodes keep their data until they join the new cluster.");
		return changes;
	}

	for (int32 id = 0; id < RAFT_MAX_NODES; id++)
		compare_member(&changes, before, after, id, self);
	if (was->min_copies != is->min_copies)
		add(&changes, psprintf("min_copies was changed from %d to %d", was->min_copies, is->min_copies), NULL);
	if (!was->is_paused && is->is_paused)
		add(&changes, "automatic failover was paused", "If the leader fails, no other node takes over.");
	else if (was->is_paused && !is->is_paused)
		add(&changes, "automatic failover was resumed", NULL);
	return changes;
}

void
member_changes_log(const List *changes)
{
	ListCell   *cell;

	foreach(cell, changes)
	{
		const MemberChange *change = lfirst(cell);

		ereport(LOG,
				(errmsg("%s", change->message),
				 change->detail != NULL ? errdetail("%s", change->detail) : 0));
	}
}
