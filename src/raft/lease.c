/*-------------------------------------------------------------------------
 *
 * lease.c
 *		Heartbeats, promises and the leader's lease, which also serves as
 *		Raft's check-quorum.
 *
 * Each heartbeat carries a round number.  A voter that processes it promises
 * to vote for no other node, not even for itself, for a time P, and reports P
 * in its acknowledgement.  So the leader knows for each voter until when that
 * promise certainly lasts: from the *sending* of the round, for P less the
 * drift of the two clocks.  The lease lasts as long as the promises of a
 * majority do.  When it has run out, the leader steps down by itself (Raft
 * thesis, 6.2 and 6.4.1).
 *
 * A leader whose server is a primary stays the leader instead, without a
 * lease, because its commits need a majority anyway, and a demotion costs a
 * restart.  This is called a lapse, and ends when a majority answers again.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

#include <string.h>

/*
 * A promise is renewed at least this many times while it lasts.  With the
 * shortest election timeout, five heartbeat intervals, a promise lasts 3.5
 * intervals.
 */
#define ROUNDS_PER_PROMISE		3

/* A leader whose lease is running out sends this many rounds in place of one. */
#define HURRIED_ROUNDS_PER_BEAT	4

/* Does this node hold a lease that has begun, has not been given up, and has not run out? */
bool
lease_is_valid(const RaftNode *node)
{
	return node->role == RAFT_LEADER && !node->lease_ended &&
		node->lease_end_ns > node->now_ns;
}

/*
 * Returns the leader on which callers may act, or RAFT_NO_NODE.  This node
 * counts only while it holds the lease, since without one it can do nothing as
 * a leader, and another may have been elected.  Another node always counts, as
 * its lease is not known here.
 */
int32_t
lease_acting_leader(const RaftNode *node)
{
	return node->leader_id == node->config.node_id && !lease_is_valid(node) ?
		RAFT_NO_NODE : node->leader_id;
}

/*
 * Extends the lease to the time up to which a majority has promised to elect no other node, and
 * queues an event if the lease thereby begins.  The lease is never shortened.
 */
static void
extend_lease(RaftNode *node)
{
	uint64_t	reached = change_promised_until(node);

	if (reached <= node->lease_end_ns || reached <= node->now_ns)
		return;
	if (node->lease_end_ns == 0 || node->has_lapsed)
	{
		RaftEvent	event = {0};

		node->has_lapsed = false;
		node->lease_end_ns = reached;
		event.type = RAFT_EVENT_LEASE_BEGUN;
		event.reason = RAFT_REASON_ELECTED;
		outbox_event(node, &event);

		/*
		 * Only now can a successor be named.  Send a heartbeat at once, so
		 * that the resignation which is sent if this leader exits soon names
		 * that successor.
		 */
		node->heartbeat_ns = node->now_ns;
	}
	node->lease_end_ns = reached;
}

/*
 * Sends a new round of heartbeats to all peers, with their ranks in the order of successors, and
 * renews the leader's own promise to vote for no other node.
 */
static void
send_round(RaftNode *node)
{
	const RaftTimings *timings = &node->config.timings;
	int32_t		self = node->config.node_id;
	int32_t		successor = succession_first(node);
	uint64_t	promise = keep_alive_promise_ns(node);
	uint64_t	delta = timings_delta_ns(node);
	uint64_t	expiry = node->now_ns +
	raft_usable_promise_ns(promise, timings->max_clock_drift_ppm);
	int32_t		i;

	node->round++;
	node->sent_ns[node->round % RAFT_ROUND_HISTORY] = node->now_ns;

	/*
	 * The leader's own promise is renewed here and nowhere else: if this
	 * process hangs, its lease runs out by itself, even in a cluster of one
	 * node.
	 */
	if (node->expiry_ns[self] < expiry)
		node->expiry_ns[self] = expiry;
	extend_lease(node);
	succession_rank_peers(node);
	stall_watch(node);

	for (i = 0; i < node->config.node_count; i++)
	{
		RaftMessage heartbeat;

		if (!exchange_is_peer(node, i))
			continue;
		outbox_prepare(node, &heartbeat, RAFT_MESSAGE_HEARTBEAT, i);
		heartbeat.subject_term = node->wanted.term;
		heartbeat.round = node->round;
		heartbeat.promise_ns = promise;
		heartbeat.rank = node->peers[i].rank;
		heartbeat.rank_epoch = node->rank_epoch;
		heartbeat.rank_delay_ns = delta;
		heartbeat.successor = successor;
		outbox_send(node, &heartbeat);
		node->counters.heartbeats_sent++;
	}
}

/*
 * Returns the normal interval between rounds of heartbeats, once there is a lease.  That is
 * heartbeat_interval, unless a voter promises its support for a shorter time, as happens while the
 * settings are changed on one node after the other.  Such a voter's promise and election timer must
 * not run out between two rounds.
 */
static uint64_t
beat_ns(const RaftNode *node)
{
	uint64_t	heartbeat = node->config.timings.heartbeat_interval_ns;
	uint64_t	beat = heartbeat;
	int32_t		i;

	for (i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		if (peer->acknowledged_ns != 0 &&
			peer->acknowledged_ns + RAFT_FRESH_HEARTBEATS * heartbeat >= node->now_ns &&
			peer->promise_ns / ROUNDS_PER_PROMISE < beat)
			beat = peer->promise_ns / ROUNDS_PER_PROMISE;
	}
	if (beat < RAFT_RESEND_MIN_NS)
		beat = RAFT_RESEND_MIN_NS;
	return beat < heartbeat ? beat : heartbeat;
}

/* Is half of the lease gone?  Then heartbeats are being lost, and more of them may save it. */
static bool
is_running_out(const RaftNode *node)
{
	return node->config.tolerates_delays && !node->has_lapsed &&
		node->lease_end_ns < node->now_ns + raft_promise_ns(&node->config.timings) / 2;
}

/*
 * Returns the shorter interval between rounds of heartbeats that is used while the lease is running
 * out.  The interval stays long enough for the RAFT_ROUND_HISTORY remembered rounds to cover the
 * whole time for which a follower promises its support.
 */
static uint64_t
hurried_beat_ns(const RaftNode *node)
{
	uint64_t	beat = beat_ns(node);
	uint64_t	least = raft_promise_ns(&node->config.timings) / RAFT_ROUND_HISTORY;

	if (beat / HURRIED_ROUNDS_PER_BEAT >= least)
		return beat / HURRIED_ROUNDS_PER_BEAT;
	return least < beat ? least : beat;
}

/*
 * Returns the interval until the next round of heartbeats.  Until the lease begins, and while the
 * membership changes, rounds are repeated as quickly as vote requests, so that a lost one does not
 * cost a whole heartbeat interval.  They are never so frequent that a round would be forgotten
 * before a slow acknowledgement of it arrives.
 */
static uint64_t
round_interval_ns(const RaftNode *node)
{
	uint64_t	heartbeat = node->config.timings.heartbeat_interval_ns;
	uint64_t	interval = timings_resend_interval_ns(node);
	uint64_t	least = raft_promise_ns(&node->config.timings) / (RAFT_ROUND_HISTORY / 2);

	if (node->lease_end_ns != 0 && !change_is_urgent(node))
		return is_running_out(node) ? hurried_beat_ns(node) : beat_ns(node);
	if (interval < least)
		interval = least;
	return interval < heartbeat ? interval : heartbeat;
}

/*
 * Brings the next round of heartbeats forward if the leader's settings, or a voter's, now call for
 * a shorter interval.
 */
void
lease_cap_heartbeat(RaftNode *node)
{
	uint64_t	latest = node->now_ns + beat_ns(node);

	if (node->role == RAFT_LEADER && node->heartbeat_ns > latest)
		node->heartbeat_ns = latest;
}

/*
 * Makes this node the leader after a majority has voted for it, and sends the first round of
 * heartbeats.  The lease begins only when a majority has acknowledged a round.
 */
void
lease_begin_leadership(RaftNode *node)
{
	int32_t		i;

	raft_set_role(node, RAFT_LEADER, RAFT_REASON_ELECTED);
	raft_set_leader(node, node->config.node_id, node->wanted.term,
					RAFT_REASON_ELECTED);
	node->failed_candidacies = 0;
	node->vote_wait_ns = 0;
	node->deferrals = 0;
	node->awaits_successor = false;
	node->promise_leader = RAFT_NO_NODE;
	node->resigns_left = 0;
	node->elected_ns = node->now_ns;
	node->round = 0;
	node->lease_end_ns = 0;
	node->lease_ended = false;
	node->has_lapsed = false;
	succession_begin(node);
	primary_begin_leadership(node);
	change_begin_leadership(node);
	node->is_named_successor = false;
	memset(node->expiry_ns, 0, sizeof(node->expiry_ns));
	for (i = 0; i < node->config.node_count; i++)
	{
		node->peers[i].acknowledged_ns = 0;
		node->peers[i].promise_ns = 0;
	}
	send_round(node);
	node->heartbeat_ns = node->now_ns + round_interval_ns(node);
}

/*
 * Makes a leader without a lease a follower (Raft's check-quorum).  It comes last in the order of
 * successors for a while, and delays its next campaign, so that a node which wins elections but
 * cannot hold a lease does not win the next one too.
 */
static void
step_down(RaftNode *node, RaftReason reason)
{
	const RaftTimings *timings = &node->config.timings;

	node->counters.lease_lapses++;
	node->lease_ended = true;
	node->ranks_last_until_ns = node->now_ns + timings_last_rank_ns(node);
	election_become_follower(node, reason);
	node->election_deadline_ns = node->now_ns + timings->election_timeout_max_ns +
		raft_random_below(node, timings->election_timeout_max_ns + 1);

	/*
	 * If no other node has a vote, there is no reason to delay the campaign.
	 */
	if (membership_majority(&node->wanted.membership).needed == 1)
		node->election_deadline_ns = node->now_ns;
}

/*
 * Returns when the lease runs out or, if none has begun, by when the new
 * leader must have got one.
 */
static uint64_t
lapse_ns(const RaftNode *node)
{
	if (node->lease_end_ns != 0)
		return node->lease_end_ns;
	return node->elected_ns + raft_promise_ns(&node->config.timings);
}

/*
 * Records that a primary's lease has run out.  A primary that steps down has
 * to restart, which a short network outage must not cause.  So it stays the
 * leader of its term, and regains the lease when a majority acknowledges it
 * again, which shows that no other node has been elected.
 */
static void
observe_lapse(RaftNode *node)
{
	RaftEvent	event = {0};

	node->counters.lease_lapses++;
	node->has_lapsed = true;
	node->ranks_last_until_ns = node->now_ns + timings_last_rank_ns(node);
	event.type = RAFT_EVENT_LEASE_LAPSED;
	event.reason = RAFT_REASON_QUORUM_LOST;
	outbox_event(node, &event);
}

/*
 * Handles a lease that has run out: a primary stays the leader without it, and
 * any other leader steps down.
 */
void
lease_expire(RaftNode *node)
{
	if (node->role != RAFT_LEADER || node->has_lapsed ||
		node->now_ns < lapse_ns(node))
		return;
	if (primary_runs(node))
		observe_lapse(node);
	else
		step_down(node, node->lease_end_ns != 0 ?
				  RAFT_REASON_QUORUM_LOST : RAFT_REASON_NO_LEASE);
}

/* Sends the next round of heartbeats if it is due. */
void
lease_tick(RaftNode *node)
{
	uint64_t	interval;

	if (node->role != RAFT_LEADER || node->now_ns < node->heartbeat_ns)
		return;

	/*
	 * Heartbeats keep other nodes from being elected.  So a leader whose
	 * lease has lapsed sends them only while a majority answers its probes.
	 */
	if (node->has_lapsed && !probe_has_majority(node))
		probe_again(node);
	else if (primary_demand_data(node, NULL))
		send_round(node);
	else
		return;
	interval = round_interval_ns(node);

	/* Keep to the regular schedule, unless a whole interval was missed. */
	node->heartbeat_ns += interval;
	if (node->heartbeat_ns <= node->now_ns)
		node->heartbeat_ns = node->now_ns + interval;
}

void
lease_observe_answer(RaftNode *node)
{
	if (node->role == RAFT_LEADER && node->has_lapsed &&
		node->heartbeat_ns > node->now_ns && probe_has_majority(node))
		node->heartbeat_ns = node->now_ns;
}

uint64_t
lease_deadline(const RaftNode *node)
{
	uint64_t	lapse;

	if (node->role != RAFT_LEADER)
		return UINT64_MAX;
	lapse = node->has_lapsed ? UINT64_MAX : lapse_ns(node);
	return lapse < node->heartbeat_ns ? lapse : node->heartbeat_ns;
}

/*
 * Reports that the sender is a second leader of this term, and steps down if
 * this node is the first.
 */
static void
break_invariant(RaftNode *node, const RaftMessage *message)
{
	RaftEvent	event = {0};

	node->counters.invariants_broken++;
	event.type = RAFT_EVENT_INVARIANT;
	event.other = message->from;
	event.reason = RAFT_REASON_INVARIANT;
	outbox_event(node, &event);
	if (node->role == RAFT_LEADER)
		step_down(node, RAFT_REASON_INVARIANT);
}

/*
 * Records the leader, for display only, on a node that takes no part in elections.  Such a node
 * promises the leader nothing and sends no acknowledgement, because it may have voted in a later
 * term and forgotten that (docs/internals/correctness.md, "Lost state").
 */
static void
learn_leader(RaftNode *node, const RaftMessage *message)
{
	if (message->subject_term < node->leader_term)
		return;
	raft_set_leader(node, message->from, message->subject_term,
					RAFT_REASON_HEARTBEAT);
	election_arm(node);
}

/* Answers a heartbeat of an outdated term, so that its sender learns the present one. */
static void
reject(RaftNode *node, const RaftMessage *message)
{
	RaftMessage reply;

	outbox_prepare(node, &reply, RAFT_MESSAGE_HEARTBEAT_REJECT, message->from);
	reply.subject_term = message->subject_term;
	reply.round = message->round;
	outbox_send(node, &reply);
}

/*
 * Promises the sender of a heartbeat to vote for no other node for a while, and acknowledges the
 * heartbeat.
 */
void
lease_acknowledge(RaftNode *node, const RaftMessage *message)
{
	RaftMessage reply;
	uint64_t	promise = keep_alive_promise_ns(node);
	uint64_t	until = node->now_ns + promise;

	/*
	 * A promise to a leader of a higher term replaces the previous one, since
	 * that leader was elected by a majority whose promises had ended.  A
	 * promise to the same leader is never shortened, even if the settings
	 * were.
	 */
	if (node->promise_leader != message->from ||
		node->promise_term != message->subject_term ||
		node->promise_until_ns < until)
		node->promise_until_ns = until;
	node->promise_leader = message->from;
	node->promise_term = message->subject_term;

	outbox_prepare(node, &reply, RAFT_MESSAGE_HEARTBEAT_ACK, message->from);
	reply.subject_term = message->subject_term;
	reply.round = message->round;
	reply.promise_ns = promise;
	outbox_send(node, &reply);
}

/*
 * Handles a heartbeat.  If it is current, the node follows its sender,
 * restarts the election timer and acknowledges it.
 */
void
lease_receive_heartbeat(RaftNode *node, const RaftMessage *message)
{
	uint64_t	term = message->subject_term;

	if (!standing_takes_part(node))
	{
		learn_leader(node, message);
		return;
	}
	if (term < node->wanted.term)
	{
		reject(node, message);
		return;
	}
	if (term > node->wanted.term && primary_runs(node))
	{
		primary_meets_higher_term(node);
		return;
	}

	/*
	 * Ignore a leader that has long answered no probe.  An attacker could
	 * replay a dead leader's recorded heartbeats one by one, to keep others
	 * from being elected.  And a live leader that does not hear us has no use
	 * for our promise to vote for no other node.
	 */
	if (!probe_is_alive(node, message->from))
		return;

	/* Ignore a late heartbeat of a leader that has resigned since. */
	if (message->from == node->released_leader && term == node->released_term)
		return;

	/* The acknowledgement reports our WAL position, so that must be fresh. */
	if (!primary_demand_data(node, message))
		return;

	if (term > node->wanted.term)
		election_adopt_term(node, term, RAFT_REASON_HEARTBEAT);
	else if (node->leader_id != RAFT_NO_NODE && node->leader_id != message->from)
	{
		/* Two leaders of one term: election safety is broken somewhere. */
		break_invariant(node, message);
		return;
	}

	election_become_follower(node, RAFT_REASON_HEARTBEAT);
	raft_set_leader(node, message->from, term, RAFT_REASON_HEARTBEAT);
	node->failed_candidacies = 0;
	node->vote_wait_ns = 0;
	node->deferrals = 0;
	node->awaits_successor = false;
	node->resigns_left = 0;
	node->is_named_successor = node->is_resuming = false;
	succession_observe_rank(node, message);
	primary_observe_leader(node, message);
	election_arm(node);
	lease_acknowledge(node, message);
}

/*
 * Counts a voter's promise to elect no other node from the time at which the acknowledged heartbeat
 * was sent, and extends the lease.
 */
void
lease_receive_heartbeat_ack(RaftNode *node, const RaftMessage *message)
{
	RaftPeer   *peer = &node->peers[message->from];
	uint64_t	sent;
	uint64_t	expiry;

	if (node->role != RAFT_LEADER || node->lease_ended ||
		message->subject_term != node->wanted.term)
		return;
	if (exchange_role(node, message->from) == RAFT_NODE_NONE)
		return;
	if (message->round == 0 || message->round > node->round ||
		node->round - message->round >= RAFT_ROUND_HISTORY)
		return;

	node->counters.heartbeats_acknowledged++;
	sent = node->sent_ns[message->round % RAFT_ROUND_HISTORY];
	expiry = sent + raft_usable_promise_ns(message->promise_ns,
										   node->config.timings.max_clock_drift_ppm);
	if (node->expiry_ns[message->from] < expiry)
		node->expiry_ns[message->from] = expiry;

	/*
	 * A duplicate or overtaken acknowledgement does not measure the round
	 * trip.
	 */
	if (peer->acknowledged_ns < sent)
	{
		peer->acknowledged_ns = sent;
		peer->promise_ns = message->promise_ns;
		probe_observe_round_trip(node, message->from, node->now_ns - sent);
	}
	extend_lease(node);
	lease_cap_heartbeat(node);
	change_observe_ack(node, message);
}
