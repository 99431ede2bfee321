/*-------------------------------------------------------------------------
 *
 * probe.c
 *		Tracks the peers: their sessions, round trips, and the leader that they
 *		report.
 *
 * A message counts only if it echoes our session, so one side has to send
 * first, even a node that is otherwise silent.  Therefore every node probes
 * the peers from which it has heard nothing for a while.  A PROBE is answered
 * even if its session is not accepted yet, but nothing else in it is believed.
 *
 * Receiving from a peer does not show that the peer receives from us.  So
 * every node also measures the round trip to each peer now and then, even to
 * one that it hears all the time.
 *
 * On a slow link, a probe is repeated before its answer arrives.  The nonce of
 * a repeated probe is that of the previous one plus the time between the two,
 * so that an answer to any of them tells when its probe was sent.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/*
 * Sends a PROBE to the given session of a peer, which is the random number of one of its starts,
 * and remembers its nonce and time to match the answer.
 */
static void
send_probe(RaftNode *node, int32_t to, uint64_t to_session, uint64_t nonce)
{
	RaftMessage probe;

	outbox_prepare(node, &probe, RAFT_MESSAGE_PROBE, to);
	probe.to_session = to_session;
	standing_tell_generation(node, &probe);
	probe.nonce = nonce;
	outbox_send(node, &probe);
	node->peers[to].probe_sent_ns = node->now_ns;
	node->peers[to].probe_nonce = nonce;
}

void
probe_peer(RaftNode *node, int32_t peer_id)
{
	const RaftPeer *peer = &node->peers[peer_id];
	uint64_t	nonce = raft_random(node);

	if (node->config.accepts_late_answers && peer->probe_sent_ns != 0)
		nonce = peer->probe_nonce + (node->now_ns - peer->probe_sent_ns);
	send_probe(node, peer_id, peer->session, nonce);
}

/*
 * Does this message answer the latest probe, or an earlier one of the same series that was sent
 * within election_timeout_min?  No lease can be held over a longer round trip, and an older answer
 * may be a recorded one.
 */
bool
probe_is_answer(const RaftNode *node, const RaftMessage *message)
{
	const RaftPeer *peer = &node->peers[message->from];
	uint64_t	earlier_ns = peer->probe_nonce - message->nonce;
	uint64_t	limit_ns = node->config.timings.election_timeout_min_ns;

	if (message->type != RAFT_MESSAGE_PROBE_REPLY)
		return false;
	if (earlier_ns == 0)
		return true;
	return node->config.accepts_late_answers && peer->probe_sent_ns != 0 &&
		earlier_ns < limit_ns && node->now_ns - peer->probe_sent_ns < limit_ns - earlier_ns;
}

/*
 * Records what a message reports about its sender.  The caller has verified that the message comes
 * from the sender's present start, which a random number, the session, identifies.
 */
void
probe_observe_peer(RaftNode *node, const RaftMessage *message)
{
	static const RaftPosition unknown = {0, 0};
	RaftPeer   *peer = &node->peers[message->from];

	if (peer->session != message->from_session)
	{
		/*
		 * The peer has restarted, so the term that it reported in its
		 * previous session is void.  Remember the generation (the serial
		 * number of its state record) that the previous session reached, but
		 * only if we heard that session ourselves: a generation loaded from
		 * our own record may belong to the session that begins here.
		 */
		if (peer->session != 0)
			peer->former_generation = peer->generation;
		peer->session = message->from_session;
		peer->reported = false;
		peer->lost_generation = 0;
	}
	peer->last_heard_ns = node->now_ns;
	peer->term = message->term;
	peer->role = message->role;
	peer->standing = message->standing;
	peer->priority = message->priority;
	peer->known_leader = message->known_leader < node->config.node_count ? message->known_leader : RAFT_NO_NODE;
	peer->known_leader_term = message->known_leader_term;
	peer->abstains = (message->flags & RAFT_FLAG_ABSTAINS) != 0;
	peer->ranks_last = (message->flags & RAFT_FLAG_RANKS_LAST) != 0;
	peer->storage_ns = message->storage_ns;
	peer->data_state = message->data_state;
	peer->position = message->is_restored ? unknown : message->position;
	peer->restored_position = message->is_restored ? message->position : unknown;
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
	{
		peer->replay_backlog = message->replay_backlog;
		peer->misfit = message->of_follower.misfit;
		peer->streams = message->confirmed_lsn != 0;
	}
	peer->database = message->database;
	peer->advertised_port = message->advertised_port;
	peer->proves_streams = message->proves_streams;
	peer->stamp = message->stamp;
	peer->incarnation = message->incarnation;
	peer->is_witness = message->is_witness;
	if (message->incarnation == node->wanted.membership.members[message->from].incarnation &&
		peer->generation < message->generation)
		peer->generation = message->generation;
	if (node->max_known_term < message->term)
		node->max_known_term = message->term;
	if (node->max_known_term < message->known_leader_term)
		node->max_known_term = message->known_leader_term;
}

/*
 * Records a measured round trip, and updates the smoothed mean and mean
 * deviation as in RFC 6298.
 */
void
probe_observe_round_trip(RaftNode *node, int32_t peer_id,
						 uint64_t round_trip_ns)
{
	RaftPeer   *peer = &node->peers[peer_id];
	uint64_t	deviation;

	peer->last_round_trip_ns = round_trip_ns;
	peer->measured_ns = node->now_ns;
	if (peer->round_trip_ns == 0)
	{
		peer->round_trip_ns = round_trip_ns;
		peer->round_trip_deviation_ns = round_trip_ns / 2;
		return;
	}
	deviation = round_trip_ns > peer->round_trip_ns ?
		round_trip_ns - peer->round_trip_ns :
		peer->round_trip_ns - round_trip_ns;
	peer->round_trip_deviation_ns = (peer->round_trip_deviation_ns * 3 + deviation) / 4;
	peer->round_trip_ns = (peer->round_trip_ns * 7 + round_trip_ns) / 8;
}

/*
 * Answers a PROBE.  If the sender's session, the random number of its present start, is not
 * verified yet, also sends a PROBE back as a challenge.
 */
void
probe_receive(RaftNode *node, const RaftMessage *message)
{
	RaftMessage reply;

	outbox_prepare(node, &reply, RAFT_MESSAGE_PROBE_REPLY, message->from);
	reply.to_session = message->from_session;
	reply.nonce = message->nonce;
	standing_tell_generation(node, &reply);
	outbox_send(node, &reply);

	/*
	 * Challenge a sender whose session is not verified yet; its answer will
	 * prove that it is alive now.  The rate is limited, because the datagram
	 * may be a replay, and two such sessions could answer each other's probes
	 * with probes forever.
	 */
	if (message->stranger)
	{
		RaftPeer   *peer = &node->peers[message->from];

		if (peer->challenged_ns != 0 &&
			node->now_ns - peer->challenged_ns < RAFT_CHALLENGE_INTERVAL_NS)
			return;
		peer->challenged_ns = node->now_ns;
		send_probe(node, message->from, message->from_session,
				   message->challenge);
	}
}

void
probe_receive_reply(RaftNode *node, const RaftMessage *message)
{
	RaftPeer   *peer = &node->peers[message->from];
	uint64_t	sent_ns = peer->probe_sent_ns - (peer->probe_nonce - message->nonce);

	if (peer->probe_sent_ns == 0 || !probe_is_answer(node, message))
		return;
	if (node->config.failover)
		peer->probed_term = message->term;
	probe_observe_round_trip(node, message->from, node->now_ns - sent_ns);
	peer->probe_sent_ns = 0;
	lease_observe_answer(node);
}

/*
 * Has the peer been silent for long enough to be probed?  Half a probe
 * interval suffices, so that of two nodes which exchange nothing else, only
 * one needs to send probes.
 */
static bool
is_quiet(const RaftNode *node, const RaftPeer *peer)
{
	return peer->last_heard_ns == 0 ||
		node->now_ns - peer->last_heard_ns >= RAFT_PROBE_INTERVAL_NS / 2;
}

/*
 * Is it time to measure the round trip to this peer again?  For a leader,
 * acknowledgements do that all the time.  The age at which a measurement is
 * due is drawn anew each time, or else all of them would keep falling on the
 * same tick.
 */
static bool
is_measure_due(RaftNode *node, const RaftPeer *peer)
{
	uint64_t	age = node->now_ns - peer->measured_ns;

	return peer->measured_ns == 0 ||
		age >= RAFT_MEASURE_INTERVAL_NS - RAFT_PROBE_INTERVAL_NS +
		raft_random_below(node, 2 * RAFT_PROBE_INTERVAL_NS);
}

/* Was the peer probed so recently that its answer can still be expected? */
static bool
is_asked(const RaftNode *node, const RaftPeer *peer)
{
	return peer->probe_sent_ns != 0 && node->now_ns - peer->probe_sent_ns <
		node->config.timings.election_timeout_min_ns / 4;
}

/*
 * Once per probe interval, probes the peers that are silent or whose round
 * trip is due to be measured.
 */
void
probe_tick(RaftNode *node)
{
	int32_t		i;

	if (node->now_ns < node->probe_ns)
		return;
	node->probe_ns = node->now_ns + RAFT_PROBE_INTERVAL_NS;
	for (i = 0; i < node->config.node_count; i++)
	{
		RaftPeer   *peer = &node->peers[i];

		if (!exchange_is_peer(node, i))
			continue;
		if (is_quiet(node, peer) ||
			(is_measure_due(node, peer) && !is_asked(node, peer)))
			probe_peer(node, i);
	}
}

bool
probe_is_in_touch(const RaftNode *node, const RaftPeer *peer)
{
	return peer->last_heard_ns != 0 && peer->measured_ns != 0 &&
		node->now_ns - peer->last_heard_ns < 3 * RAFT_PROBE_INTERVAL_NS &&
		node->now_ns - peer->measured_ns < 2 * RAFT_MEASURE_INTERVAL_NS;
}

/* Has a majority, counting this node, answered a probe or heartbeat within election_timeout_min? */
bool
probe_has_majority(const RaftNode *node)
{
	QuorumSet	answering = {{0}};
	int32_t		i;

	quorum_set_add(&answering, node->config.node_id);
	for (i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		if (peer->measured_ns != 0 && node->now_ns - peer->measured_ns <
			node->config.timings.election_timeout_min_ns)
			quorum_set_add(&answering, i);
	}
	return exchange_is_majority(node, &answering);
}

/* Probes all peers now, except those whose answer to the last probe can still be expected. */
void
probe_again(RaftNode *node)
{
	int32_t		i;

	for (i = 0; i < node->config.node_count; i++)
	{
		RaftPeer   *peer = &node->peers[i];

		if (exchange_is_peer(node, i) && !is_asked(node, peer))
			probe_peer(node, i);
	}
}

/*
 * Is the peer alive, as far as is known?  Returns false, and probes it at
 * once, if it has not answered for a long time.  Other messages are no proof,
 * since an attacker may have recorded them while the network lost them.  The
 * limit allows for slow writes, because a node handles no answers while it
 * writes its votes.
 */
bool
probe_is_alive(RaftNode *node, int32_t peer_id)
{
	const RaftPeer *peer = &node->peers[peer_id];
	uint64_t	limit_ns = 3 * (RAFT_MEASURE_INTERVAL_NS +
								node->config.timings.election_timeout_min_ns + node->slow_write_ns);

	if (peer->measured_ns == 0 || node->now_ns - peer->measured_ns < limit_ns)
		return true;
	if (!is_asked(node, peer))
		probe_peer(node, peer_id);
	return false;
}

/*
 * While this node hears no leader, returns the newest leader that its peers
 * report, and its term.  Otherwise, or if they report none, returns
 * RAFT_NO_NODE and 0.
 */
void
probe_reported_leader(const RaftNode *node, int32_t *leader_id, uint64_t *term)
{
	int32_t		i;

	*leader_id = RAFT_NO_NODE;
	*term = 0;
	if (node->leader_id != RAFT_NO_NODE)
		return;
	for (i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		if (peer->last_heard_ns == 0 ||
			node->now_ns - peer->last_heard_ns > 3 * RAFT_PROBE_INTERVAL_NS ||
			peer->known_leader == RAFT_NO_NODE ||
			peer->known_leader == node->config.node_id ||
			peer->known_leader_term < node->durable.term ||
			peer->known_leader_term <= *term)
			continue;
		*leader_id = peer->known_leader;
		*term = peer->known_leader_term;
	}
}
