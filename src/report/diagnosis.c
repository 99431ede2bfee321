/*-------------------------------------------------------------------------
 *
 * diagnosis.c
 *		Describes what keeps this node, or a peer, from counting in elections.
 *
 * These functions run in the ticker and in backends, on snapshots that the caller owns.  They take
 * no locks, and keep no state.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "port/clock.h"
#include "report/diagnosis.h"

/* The most nodes that one phrase lists. */
#define NAMED_NODES_MAX		10

/*
 * A peer counts as reachable for the longer of these two times after it was last heard.  A quiet
 * peer is probed about every second (docs/internals/architecture.md), and a probe or two may get
 * lost.
 */
#define REACHABLE_MIN_NS	(3 * CLOCK_NS_PER_S)
#define REACHABLE_HEARTBEATS	3

/* The most peers whose problems diagnosis_votes() lists one by one. */
#define PEERS_PER_LINE_MAX	10

const char *
diagnosis_duration(uint64 from_ns, uint64 to_ns)
{
	uint64		duration_ns = clock_elapsed_ns(from_ns, to_ns);

	if (duration_ns < CLOCK_NS_PER_S)
		return psprintf("%d ms", (int) (duration_ns / CLOCK_NS_PER_MS));
	return psprintf("%.1f s", (double) duration_ns / (double) CLOCK_NS_PER_S);
}

void
diagnosis_separate(StringInfo out, int start)
{
	if (out->len > start)
		appendStringInfoString(out, "; ");
}

void
diagnosis_append(StringInfo note, const char *phrase)
{
	diagnosis_separate(note, 0);
	appendStringInfoString(note, phrase);
}

uint64
diagnosis_patience_ns(const RaftView *view)
{
	return Max(REACHABLE_MIN_NS, REACHABLE_HEARTBEATS * view->timings.heartbeat_interval_ns);
}

bool
diagnosis_reachable(const RaftView *view, const RaftPeerView *peer,
					uint64 now_ns)
{
	return peer->last_heard_ns != 0 &&
		clock_elapsed_ns(peer->last_heard_ns, now_ns) <= diagnosis_patience_ns(view);
}

bool
diagnosis_peer(StringInfo out, const RaftView *view, const RaftPeerView *peer,
			   uint64 now_ns)
{
	int			start = out->len;

	if (peer->last_heard_ns == 0)
		appendStringInfoString(out, "never heard");
	else if (!diagnosis_reachable(view, peer, now_ns))
		appendStringInfo(out, "silent for %s",
						 diagnosis_duration(peer->last_heard_ns, now_ns));
	else if (peer->differs)
		appendStringInfoString(out, "differs in pg_leader.failover");
	else if (peer->is_other_database)
		appendStringInfoString(out, "is a server of another database: its system identifier differs");
	else if (peer->standing == RAFT_AMNESIAC)
		appendStringInfoString(out, "has lost its state file");
	else if (peer->standing != RAFT_MEMBER)
		appendStringInfo(out, "not a member yet (%s)",
						 raft_standing_name(peer->standing));
	else if (view->stamp.version != 0 && peer->node_role == RAFT_NODE_NONE)
		appendStringInfoString(out, "has a new state file, and is not yet admitted by a leader");
	else if (view->leader_id == RAFT_NO_NODE &&
			 peer->refusal != RAFT_REFUSAL_NONE)
	{
		/*
		 * A peer's refusal to vote concerns this node's latest request for
		 * votes, so it is shown only while there is no leader.
		 */
		appendStringInfo(out, "refuses: %s", raft_refusal_name(peer->refusal));
	}
	else if (peer->abstains)
		appendStringInfoString(out, "restarted, not voting yet");

	return out->len > start;
}

FindingCode
diagnosis_peer_code(const RaftView *view, const RaftPeerView *peer, uint64 now_ns)
{
	return diagnosis_reachable(view, peer, now_ns) ? FINDING_NODE_NOT_READY : FINDING_NODE_SILENT;
}

void
diagnosis_ineligible(StringInfo out, const RaftView *view, const RaftPeerView *peer,
					 uint64 now_ns)
{
	if (view->stamp.version != 0 && peer->node_role == RAFT_NODE_WITNESS && !peer->is_witness)
		appendStringInfoString(out, "It is a witness or a suspended voter, and only a full voter can lead.");
	else if (view->stamp.version != 0 && peer->node_role != RAFT_NODE_VOTER)
		appendStringInfo(out, "It is a %s, and only a voter can lead.",
						 membership_role_name(Max(peer->node_role, RAFT_NODE_REPLICA)));
	else if (peer->last_heard_ns == 0)
		appendStringInfoString(out, "No message has arrived from it.");
	else if (!diagnosis_reachable(view, peer, now_ns))
		appendStringInfo(out, "It has been silent for %s.",
						 diagnosis_duration(peer->last_heard_ns, now_ns));
	else if (peer->differs)
		appendStringInfoString(out, "It differs from this node in pg_leader.failover.");
	else if (peer->is_other_database)
		appendStringInfoString(out, "It is a server of another database.");
	else if (peer->standing == RAFT_AMNESIAC)
		appendStringInfoString(out, "It has lost its state file.");
	else if (peer->standing != RAFT_MEMBER)
		appendStringInfo(out, "It is not a member yet (%s).",
						 raft_standing_name(peer->standing));
	else if (peer->priority == 0)
		appendStringInfoString(out, "Its priority is 0.");
	else if (peer->abstains)
		appendStringInfoString(out, "It restarted and does not vote yet.");
	else if (membership_compare_stamps(&peer->stamp, &view->stamp) != 0)
		appendStringInfoString(out, "It does not have the current membership yet.");
	else if (peer->acknowledged_ns == 0)
		appendStringInfoString(out, "It has not acknowledged a heartbeat of this leader yet.");
	else if (clock_elapsed_ns(peer->acknowledged_ns, now_ns) >
			 RAFT_FRESH_HEARTBEATS * view->timings.heartbeat_interval_ns)
		appendStringInfo(out, "It last acknowledged a heartbeat that was sent %s ago.",
						 diagnosis_duration(peer->acknowledged_ns, now_ns));
	else
		appendStringInfoString(out, "Its data is older, or has diverged.");
}

void
diagnosis_nodes(StringInfo out, const int *ids, int count)
{
	int			i;

	appendStringInfoString(out, count == 1 ? "node" : "nodes");
	for (i = 0; i < Min(count, NAMED_NODES_MAX); i++)
		appendStringInfo(out, "%s %d", i > 0 ? "," : "", ids[i]);
	if (count > NAMED_NODES_MAX)
		appendStringInfo(out, " and %d more", count - NAMED_NODES_MAX);
}

/*
 * Stores in "ids" the peers whose reports this node is waiting for, in order to form a new cluster
 * or to recover from the loss of its state file.  Returns their number.
 */
static int
list_awaited(const RaftPeerView *peers, int node_count, int *ids)
{
	int			count = 0;
	int			id;

	for (id = 0; id < node_count; id++)
	{
		if (peers[id].awaited)
			ids[count++] = id;
	}
	return count;
}

/* Appends a phrase that names the nodes for which a new cluster is still waiting. */
static void
append_birth(StringInfo out, const RaftPeerView *peers, int node_count)
{
	int			ids[RAFT_MAX_NODES];
	int			count = list_awaited(peers, node_count, ids);

	appendStringInfoString(out, "new cluster is waiting for ");
	if (count == 0)
		appendStringInfoString(out, "the other nodes");
	else
		diagnosis_nodes(out, ids, count);
}

bool
diagnosis_blocks_bootstrap(const RaftView *view, const RaftPeerView *peers, int node_count)
{
	bool		is_one_new = false;

	if (view->standing != RAFT_AMNESIAC || view->data.state == RAFT_DATA_NONE)
		return false;
	for (int id = 0; id < node_count; id++)
	{
		if (peers[id].last_heard_ns == 0 || peers[id].standing == RAFT_AMNESIAC)
			continue;
		if (peers[id].standing >= RAFT_READY)
			return false;
		is_one_new = true;
	}
	return is_one_new;
}

/*
 * Appends what a node that has lost its state file is waiting for, such as "waiting for the terms
 * of node 0, node 1 (silent for 12.3 s), and for at least 43.2 s".
 */
static void
append_recovery(StringInfo out, const RaftView *view,
				const RaftPeerView *peers, int node_count, uint64 now_ns)
{
	int			ids[RAFT_MAX_NODES];
	int			count = list_awaited(peers, node_count, ids);
	bool		too_early = view->recover_at_ns > now_ns;
	bool		is_deadlock = false;
	int			i;

	if (view->forget_at_ns != 0)
	{
		appendStringInfo(out, "it will be readmitted in %s, as requested",
						 diagnosis_duration(now_ns, view->forget_at_ns));
		return;
	}
	if (diagnosis_blocks_bootstrap(view, peers, node_count))
	{
		appendStringInfoString(out,
							   "the other nodes form a new cluster, which cannot include it: stop all nodes, "
							   "remove their state directories, and start them with pg_leader.initial_state = 'new'");
		return;
	}
	if (view->recover_at_ns == 0)
	{
		appendStringInfoString(out, "no other node can report the term: call pg_leader_forget_state()");
		return;
	}
	if (count == 0)
	{
		appendStringInfo(out, "it will be readmitted in %s",
						 diagnosis_duration(now_ns, view->recover_at_ns));
		return;
	}

	for (i = 0; i < count; i++)
		is_deadlock |= peers[ids[i]].standing == RAFT_AMNESIAC &&
			diagnosis_reachable(view, &peers[ids[i]], now_ns);
	appendStringInfo(out, "waiting for the %s of ",
					 count == 1 ? "term" : "terms");
	for (i = 0; i < Min(count, NAMED_NODES_MAX); i++)
	{
		StringInfoData problem;

		initStringInfo(&problem);
		appendStringInfo(out, "%snode %d", i > 0 ? ", " : "", ids[i]);
		if (diagnosis_peer(&problem, view, &peers[ids[i]], now_ns))
			appendStringInfo(out, " (%s)", problem.data);
	}
	if (count > NAMED_NODES_MAX)
		appendStringInfo(out, " and %d more", count - NAMED_NODES_MAX);
	if (too_early)
		appendStringInfo(out, ", and for at least %s",
						 diagnosis_duration(now_ns, view->recover_at_ns));
	if (is_deadlock)
		appendStringInfoString(out,
							   "; nodes that have lost their state files wait for each other: "
							   "call pg_leader_forget_state() on one of these");
}

/* Returns whether at least one voter is reachable, and all reachable voters have priority 0. */
static bool
hears_only_witnesses(const RaftView *view, const RaftPeerView *peers,
					 int node_count, uint64 now_ns)
{
	bool		hears_one = false;
	int			id;

	for (id = 0; id < node_count; id++)
	{
		if (!diagnosis_reachable(view, &peers[id], now_ns) ||
			(view->stamp.version != 0 && peers[id].node_role != RAFT_NODE_VOTER))
			continue;
		if (peers[id].priority > 0)
			return false;
		hears_one = true;
	}
	return hears_one;
}

/*
 * Adds a finding for the members whose pg_leader.failover differs from this node's.  This is
 * reported even while there is a leader, because fewer nodes could take part in an election than it
 * seems.
 */
static void
describe_differing(Findings *findings, const RaftPeerView *peers, const RaftMembership *membership)
{
	StringInfoData nodes;
	int			ids[RAFT_MAX_NODES];
	int			count = 0;

	for (int id = 0; id < membership->count; id++)
	{
		if (peers[id].differs && membership_role(membership, id) != RAFT_NODE_NONE)
			ids[count++] = id;
	}
	if (count == 0)
		return;
	initStringInfo(&nodes);
	diagnosis_nodes(&nodes, ids, count);
	findings_add(findings, FINDING_FAILOVER_DIFFERS, count == 1 ? ids[0] : FINDING_NO_NODE,
				 psprintf("this node does not take part in elections with %s: pg_leader.failover is not the same",
						  nodes.data));
}

/*
 * Adds a finding if this node is not a full member: it awaits admission, has lost its state file,
 * or waits for a new cluster to form.
 */
static void
describe_standing(Findings *findings, const RaftView *view, const RaftPeerView *peers,
				  int node_id, const RaftMembership *membership, uint64 now_ns)
{
	StringInfoData text;

	initStringInfo(&text);
	if (membership_is_stored(membership) && view->node_role == RAFT_NODE_NONE)
		findings_add(findings, FINDING_NOT_ADMITTED, node_id,
					 "this node has a new state file, and neither votes nor leads until a leader has admitted it");
	else if (membership_is_stored(membership) && view->standing != RAFT_MEMBER)
		findings_add(findings, FINDING_STATE_LOST, node_id,
					 "this node has lost its state file, and will be readmitted as a replica");
	else if (view->standing == RAFT_AMNESIAC)
	{
		appendStringInfo(&text, "this node neither votes nor leads: %s; ", raft_amnesia_name(view->amnesia));
		append_recovery(&text, view, peers, membership->count, now_ns);
		findings_add(findings, FINDING_STATE_LOST, node_id, text.data);
	}
	else if (view->standing != RAFT_MEMBER)
	{
		append_birth(&text, peers, membership->count);
		findings_add(findings, FINDING_BOOTSTRAP_WAITING, FINDING_NO_NODE, text.data);
	}
}

void
diagnosis_self(Findings *findings, const RaftView *view, const RaftPeerView *peers,
			   int node_id, const RaftMembership *membership, uint64 now_ns)
{
	if (membership_role(membership, node_id) == RAFT_NODE_NONE)
	{
		findings_add(findings, FINDING_NOT_A_MEMBER, node_id, membership->count == 0 ?
					 "this node belongs to no cluster: call pg_leader_add_node() on a leader, "
					 "or pg_leader_init() here to create one" :
					 "this node was removed from the cluster: stop it, or call pg_leader_add_node() on the leader "
					 "to add it again");
		return;
	}

	describe_standing(findings, view, peers, node_id, membership, now_ns);
	if (view->storage_failed)
		findings_add(findings, FINDING_STATE_NOT_WRITABLE, node_id, "this node cannot write its state file");
	if (view->abstains && view->standing == RAFT_MEMBER)
		findings_add(findings, FINDING_NOT_VOTING_YET, node_id,
					 psprintf("this node restarted and will start voting in %s",
							  diagnosis_duration(now_ns, view->abstains_until_ns)));
	if (view->awaits_successor && view->standing == RAFT_MEMBER)
		findings_add(findings, FINDING_AWAITING_LEADER, node_id, "this node resigned and is waiting for a new leader");
	if (view->defers_until_ns > now_ns)
		findings_add(findings, FINDING_AWAITING_LEADER, node_id,
					 psprintf("this node is waiting for node %d, which %s, and will campaign in %s at the latest",
							  view->defers_to,
							  peers[view->defers_to].data_state != RAFT_DATA_STANDBY ? "is still recovering" :
							  raft_compare_positions(&peers[view->defers_to].position, &view->data.position) > 0 ?
							  "has newer data" : "should take over because this node's replication has stalled",
							  diagnosis_duration(now_ns, view->defers_until_ns)));
	if (view->leader_id == RAFT_NO_NODE && view->timings.priority == 0)
		findings_add(findings, FINDING_CANNOT_LEAD, node_id,
					 psprintf("this node cannot lead: its priority is 0%s",
							  hears_only_witnesses(view, peers, membership->count, now_ns) ?
							  ", like that of every reachable node" : ""));
	if (view->leader_id == RAFT_NO_NODE && view->reported_leader_id != RAFT_NO_NODE)
		findings_add(findings, FINDING_LEADER_NOT_HEARD, node_id,
					 psprintf("other nodes follow leader %d, which this node does not hear", view->reported_leader_id));
	describe_differing(findings, peers, membership);
	if (view->data_mark.is_set)
		findings_add(findings, FINDING_DATA_BEHIND, node_id,
					 "this node cannot be promoted before its data has caught up");
}

/* Returns whether this node could vote for itself if it campaigned now. */
static bool
can_vote_for_itself(const RaftView *view)
{
	return view->standing == RAFT_MEMBER && !view->abstains &&
		!view->storage_failed && view->timings.priority > 0;
}

/*
 * Returns whether this node could vote for itself, and the state of its database, if it has one,
 * allows it to become the primary.
 */
static bool
can_be_elected(const RaftView *view)
{
	return can_vote_for_itself(view) &&
		(view->data.state == RAFT_DATA_NONE || raft_may_lead(&view->data, &view->data_mark));
}

void
diagnosis_votes(Findings *findings, const RaftView *view,
				const RaftPeerView *peers, int node_id, const RaftMembership *membership,
				uint64 now_ns)
{
	Findings	problems = {0};
	const char *text;
	bool		is_stored = membership_is_stored(membership);
	int			votes = can_vote_for_itself(view) ? 1 : 0;
	int			left_out = 0;
	int			id;

	if (membership_role(membership, node_id) == RAFT_NODE_NONE)
		return;
	if (is_stored && view->node_role != RAFT_NODE_VOTER)
		votes = view->node_role == RAFT_NODE_WITNESS && !view->abstains && !view->storage_failed;
	for (id = 0; id < membership->count; id++)
	{
		StringInfoData problem;

		if (id == node_id || membership_role(membership, id) < RAFT_NODE_WITNESS)
			continue;
		initStringInfo(&problem);
		if (!diagnosis_peer(&problem, view, &peers[id], now_ns))
			votes++;
		else if (problems.count == PEERS_PER_LINE_MAX)
			left_out++;
		else
			findings_add(&problems, diagnosis_peer_code(view, &peers[id], now_ns), id,
						 psprintf("node %d %s", id, problem.data));
	}
	if (left_out > 0)
		findings_add(&problems, FINDING_NODE_NOT_READY, FINDING_NO_NODE, psprintf("and %d more nodes", left_out));

	if (view->role == RAFT_PRE_CANDIDATE || view->role == RAFT_CANDIDATE)
		votes = view->granted_count;
	if (votes < view->quorum)
		text = psprintf("%d of %d needed votes", votes, view->quorum);
	else if (membership->is_paused && (membership->stamp.author != node_id || !can_be_elected(view)))
		text = psprintf("the cluster is paused, and elects no other than node %d until it is resumed",
						membership->stamp.author);
	else if (can_be_elected(view) && (!is_stored || view->node_role == RAFT_NODE_VOTER))
		text = "enough nodes can vote";
	else
		text = "another node has to be elected";
	findings_add(findings, FINDING_NO_LEADER, FINDING_NO_NODE, text);
	for (int i = 0; i < problems.count; i++)
		findings_append(findings, problems.items[i]);
}
