/*-------------------------------------------------------------------------
 *
 * election.c
 *		Election timeouts, pre-vote, vote, campaign.
 *
 * Sources: Raft paper, 5.2 and 5.4; Raft thesis, 3.4, 4.2.3 (servers that
 * hear a leader disregard vote requests) and 9.6 (pre-vote).
 *
 * After an election timeout, a node enters a new term only if a majority has
 * said that it would vote for it.  A node never adopts a term that is only
 * proposed, never clears a vote within its term, and never grants a vote while
 * its promise to another leader is in force.
 *
 * A node has one vote in a term, and a leader needs a majority, so a term has
 * one leader at most.  The rules change node->wanted, and persistence_want()
 * has that written to the state file, after which it is node->durable.  No
 * message that depends on it leaves before then, so a crash cannot take a vote
 * back.  A node that has lost that file neither votes nor confirms WAL
 * (standing_takes_part()) until it has learned every other node's term, and
 * its data is then marked.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/*
 * Each failed candidacy doubles the range of the random pause before the next,
 * up to this many times.
 */
#define BACKOFF_LIMIT			5

/*
 * A node postpones its own candidacy for another node at most this many times,
 * until it hears a leader.
 */
#define DEFERRALS_LIMIT				2

/*
 * At first, a candidate waits for slow voters for this many election timeouts,
 * or this many times the duration of its own write, whichever is longer.  A
 * voter may have to finish a renewal, which takes two syncs, before it can
 * write its vote.
 */
#define VOTE_WAIT_TIMEOUTS		2
#define VOTE_WAIT_WRITES		4

/* The wait for slow voters doubles after each failure, up to this many election timeouts. */
#define VOTE_WAIT_LIMIT			64

/* Restarts a follower's election timer, as is done whenever the leader is heard. */
void
election_arm(RaftNode *node)
{
	node->election_deadline_ns = node->now_ns + succession_timeout_ns(node);
}

/* Returns how long a candidacy may last, unless it waits for slow voters. */
static uint64_t
candidacy_duration_ns(const RaftNode *node)
{
	uint64_t	duration = 12 * timings_delta_ns(node);
	uint64_t	least = node->config.timings.election_timeout_min_ns / 10;

	return duration > least ? duration : least;
}

/*
 * Brings the election timers forward after a change of the settings.  Otherwise a node that hears
 * no leader, or no voters, would keep waiting as long as the old settings said.  Promises to a
 * leader to vote for no other node are not shortened, so whatever they forbid is still forbidden
 * when the timer fires.
 */
void
election_cap_deadline(RaftNode *node)
{
	uint64_t	latest = node->now_ns + succession_timeout_ns(node);
	uint64_t	latest_end = node->now_ns + candidacy_duration_ns(node);

	if (node->role == RAFT_FOLLOWER && node->election_deadline_ns > latest)
		node->election_deadline_ns = latest;
	if (node->candidacy_deadline_ns > latest_end)
		node->candidacy_deadline_ns = latest_end;
	node->vote_wait_ns = 0;
}

/*
 * Sets the election timer of a node that has just started or become a member.  After a restart, a
 * node abstains from elections for a while, because there may be a leader to which it has promised
 * that, so the timer is set past that time.  A node that does not abstain, as in a new cluster, has
 * no leader to wait for and campaigns soon.
 */
void
election_arm_first(RaftNode *node)
{
	const RaftTimings *timings = &node->config.timings;
	uint64_t	spread = timings->election_timeout_max_ns -
	timings->election_timeout_min_ns + 1;

	if (!node->abstains || node->now_ns >= node->abstains_until_ns)
	{
		node->election_deadline_ns = node->now_ns + timings_delta_ns(node) +
			raft_random_below(node, timings->election_timeout_min_ns / 2 + 1);
		return;
	}
	election_arm(node);
	if (node->election_deadline_ns < node->abstains_until_ns)
		node->election_deadline_ns = node->abstains_until_ns +
			raft_random_below(node, spread);
}

/*
 * Does the membership allow this node to campaign?  It must be a voter, and no forced new cluster
 * may have replaced this one.  While the cluster is paused, it must also be the last leader, the
 * successor named in a transfer, or a node that was asked to resume.
 */
static bool
is_free_to_campaign(const RaftNode *node)
{
	const RaftMembership *membership = &node->wanted.membership;
	bool		may_in_pause = membership->stamp.author == node->config.node_id ||
	node->is_named_successor || node->is_resuming;

	if (membership_is_given_up(membership))
		return false;
	return exchange_role(node, node->config.node_id) == RAFT_NODE_VOTER && (!membership->is_paused || may_in_pause);
}

/* Is this node still bound by its promise to a leader to vote for no other node? */
static bool
is_promised(const RaftNode *node)
{
	return node->promise_leader != RAFT_NO_NODE && node->now_ns < node->promise_until_ns;
}

/*
 * May this node campaign now?  A promise to a leader to vote for no other node forbids that,
 * because a candidate votes for itself.  Priority 0 keeps a node from asking for votes, but
 * priority is never a reason to refuse a vote.
 */
bool
election_may_campaign(const RaftNode *node)
{
	bool		may_vote = standing_takes_part(node) && !node->abstains && !is_promised(node);
	bool		has_next_term = node->wanted.term + 1 < raft_term_limit(node);

	if (!may_vote || !has_next_term || !is_free_to_campaign(node))
		return false;
	return node->config.failover ? primary_may_campaign(node) : node->config.timings.priority > 0;
}

/*
 * Ends any leadership or candidacy of this node.  The election timer is
 * restarted only if the role changes.
 */
void
election_become_follower(RaftNode *node, RaftReason reason)
{
	if (node->role == RAFT_LEADER)
		change_end_leadership(node);
	node->lease_end_ns = 0;
	quorum_set_clear(&node->granted_by);
	if (node->leader_id == node->config.node_id)
		raft_set_leader(node, RAFT_NO_NODE, 0, reason);
	if (node->role != RAFT_FOLLOWER)
	{
		raft_set_role(node, RAFT_FOLLOWER, reason);
		election_arm(node);
	}
}

/*
 * Enters a higher term as a follower.  Some node must really have entered that
 * term; a proposed one is never adopted.  The vote is cleared, since it
 * belongs to the old term.  A follower's timer keeps running, because a
 * message that is no sign of a leader must not postpone an election.
 */
void
election_adopt_term(RaftNode *node, uint64_t term, RaftReason reason)
{
	node->wanted.term = term;
	node->wanted.vote = RAFT_VOTE_NONE;
	node->term_leader = RAFT_NO_NODE;
	persistence_want(node);
	election_become_follower(node, reason);
	raft_set_leader(node, RAFT_NO_NODE, 0, reason);
}

/*
 * Reacts to the term in a peer's refusal, if it is higher than ours.  Every node has to learn such
 * a term, or else the nodes with the high term and those with the low one would never work together
 * again.  A leader whose server is a primary only resigns.  Any other leader campaigns above that
 * term at once, rather than waiting for its followers' timeouts.
 */
static void
meet_higher_term(RaftNode *node, uint64_t term)
{
	if (term <= node->wanted.term)
		return;
	if (primary_runs(node))
		primary_meets_higher_term(node);
	else if (node->role == RAFT_LEADER)
		handover_to_self(node, term);
	else
	{
		election_adopt_term(node, term, RAFT_REASON_HIGHER_TERM);
		election_arm(node);
	}
}

void
election_receive_heartbeat_reject(RaftNode *node, const RaftMessage *message)
{
	meet_higher_term(node, message->term);
}

/* ----------
 * Voters
 * ----------
 */

/*
 * Returns the reason to refuse any vote or pre-vote to the sender, whatever the term, or
 * RAFT_REFUSAL_NONE.
 *
 * A node promises its leader to vote for no other node.  That promise is an exact form of the rule
 * in the Raft thesis, 4.2.3: it runs for a stated time, and is lifted early only by a token in the
 * request, which says that the very leader to which it was made has resigned from that term.
 */
static RaftRefusal
refusal_in_any_term(const RaftNode *node, const RaftMessage *message)
{
	bool		promised = is_promised(node);
	bool		released = (message->flags & RAFT_FLAG_HAS_TOKEN) != 0 &&
	message->token_leader == node->promise_leader &&
	message->token_term == node->promise_term;

	if (lease_is_valid(node))
		return RAFT_REFUSAL_LEADER;
	if (primary_runs(node))
		return RAFT_REFUSAL_PRIMARY;
	if (node->storage_failed)
		return RAFT_REFUSAL_STORAGE;
	if (node->abstains)
		return RAFT_REFUSAL_SILENT;
	if (promised && node->promise_leader != message->from && !released)
		return RAFT_REFUSAL_PROMISED;

	/*
	 * Voter and candidate must have the same membership, so that they agree
	 * on which nodes count and which of them compare WAL positions.
	 */
	if (!exchange_has_own_stamp(node, &message->stamp) || exchange_role(node, message->from) != RAFT_NODE_VOTER)
		return RAFT_REFUSAL_MEMBERSHIP;
	return RAFT_REFUSAL_NONE;
}

/*
 * Sends a grant or a refusal.  If the reason is a promise to a leader, or the abstention from
 * elections after a restart, the reply says how long it lasts, so that the candidate can ask again
 * then.
 */
static void
reply_to_candidate(RaftNode *node, const RaftMessage *message,
				   RaftMessageType type, RaftRefusal refusal)
{
	RaftMessage reply;

	outbox_prepare(node, &reply, type, message->from);
	reply.subject_term = message->subject_term;
	reply.nonce = message->nonce;
	reply.refusal = refusal;
	if (refusal == RAFT_REFUSAL_NONE)
		reply.flags |= RAFT_FLAG_GRANTED;
	if (refusal == RAFT_REFUSAL_PROMISED)
		reply.promise_ns = node->promise_until_ns - node->now_ns;
	if (refusal == RAFT_REFUSAL_SILENT)
		reply.promise_ns = node->abstains_until_ns - node->now_ns;
	outbox_send(node, &reply);
}

/*
 * Tells a pre-candidate whether this node would vote for it in the proposed
 * term.  Nothing durable changes.
 */
void
election_receive_pre_vote(RaftNode *node, const RaftMessage *message)
{
	RaftRefusal refusal = refusal_in_any_term(node, message);

	if (message->subject_term <= node->wanted.term)
		refusal = RAFT_REFUSAL_TERM;
	else if (refusal == RAFT_REFUSAL_NONE)
	{
		if (!primary_demand_data(node, message))
			return;
		refusal = primary_refusal(node, message);
	}
	if (refusal == RAFT_REFUSAL_NONE)
	{
		uint64_t	hold_ns = node->now_ns + 3 * timings_delta_ns(node) + 2 * node->slow_write_ns;

		node->counters.pre_votes_granted++;

		/*
		 * Postpone our own candidacy to give the sender time.  A pre-vote is
		 * no sign of a leader, and a node that asks over and over must not
		 * keep us from campaigning, so this is done only a limited number of
		 * times.
		 */
		if (node->role == RAFT_FOLLOWER && node->deferrals < DEFERRALS_LIMIT &&
			node->election_deadline_ns < hold_ns)
		{
			node->deferrals++;
			node->election_deadline_ns = hold_ns;
		}
	}
	else
	{
		node->counters.pre_votes_refused++;
		node->counters.pre_votes_refused_for[refusal]++;
	}
	reply_to_candidate(node, message, RAFT_MESSAGE_PRE_VOTE_REPLY, refusal);
}

/*
 * Grants or refuses a vote.  The reply stays in the outbox until the term and
 * the vote are durable.
 */
void
election_receive_vote(RaftNode *node, const RaftMessage *message)
{
	RaftRefusal refusal = refusal_in_any_term(node, message);
	uint64_t	term = message->subject_term;

	if (refusal == RAFT_REFUSAL_PRIMARY && term > node->wanted.term)
		primary_meets_higher_term(node);
	if (term < node->wanted.term)
		refusal = RAFT_REFUSAL_TERM;
	else if (refusal == RAFT_REFUSAL_NONE)
	{
		if (!primary_demand_data(node, message))
			return;

		/*
		 * Adopt the candidate's term only here, where neither a promise to
		 * another leader nor the abstention after a restart is in force.
		 * Otherwise the request would depose the leader that we still hear.
		 */
		if (term > node->wanted.term)
			election_adopt_term(node, term, RAFT_REASON_HIGHER_TERM);
		if (node->wanted.vote == RAFT_VOTE_SPOILED)
			refusal = RAFT_REFUSAL_SPOILED;
		else if (node->wanted.vote != RAFT_VOTE_NONE &&
				 node->wanted.vote != message->from)
			refusal = RAFT_REFUSAL_VOTED;
		else
			refusal = primary_refusal(node, message);
	}

	if (refusal == RAFT_REFUSAL_NONE)
	{
		RaftEvent	event = {0};

		/* A repeated request of the same candidate is granted again. */
		if (node->wanted.vote != message->from)
		{
			node->wanted.vote = message->from;
			persistence_want(node);
			event.type = RAFT_EVENT_VOTE;
			event.other = message->from;
			outbox_event(node, &event);
		}
		node->counters.votes_granted++;

		/*
		 * Drop a promise to vote for no other node that was made to the
		 * leader of an earlier term, since it has ended or that leader has
		 * resigned.  Keep one to the leader of this very term, whose request
		 * has come late: its lease rests on that promise.
		 */
		if (node->promise_term < term)
			node->promise_leader = RAFT_NO_NODE;
		election_become_follower(node, RAFT_REASON_HIGHER_TERM);
		election_arm(node);
	}
	else
	{
		node->counters.votes_refused++;
		node->counters.votes_refused_for[refusal]++;
	}
	reply_to_candidate(node, message, RAFT_MESSAGE_VOTE_REPLY, refusal);
}

/* ----------
 * Candidates
 * ----------
 */

/*
 * Asks one peer for its vote or pre-vote.  If this node knows that a leader has resigned, the
 * request names that leader and its term, which releases the peer from its promise to that leader.
 */
static void
send_request(RaftNode *node, int32_t to)
{
	RaftMessage request;
	bool		pre_vote = node->role == RAFT_PRE_CANDIDATE;

	outbox_prepare(node, &request,
				   pre_vote ? RAFT_MESSAGE_PRE_VOTE : RAFT_MESSAGE_VOTE, to);
	request.subject_term = node->wanted.term + (pre_vote ? 1 : 0);
	request.nonce = node->nonce;
	if (node->released_leader != RAFT_NO_NODE)
	{
		request.flags |= RAFT_FLAG_HAS_TOKEN;
		request.token_leader = node->released_leader;
		request.token_term = node->released_term;
	}
	outbox_send(node, &request);
}

/*
 * Did the peer refuse for a transient reason?  These are a promise to a leader, the abstention from
 * elections after a restart, a server that is restarting or recovering, and a membership that has
 * yet to arrive.
 */
static bool
is_refused_for_a_time(const RaftPeer *peer)
{
	return peer->refusal == RAFT_REFUSAL_PROMISED ||
		peer->refusal == RAFT_REFUSAL_SILENT ||
		peer->refusal == RAFT_REFUSAL_DATA ||
		peer->refusal == RAFT_REFUSAL_MEMBERSHIP ||
		peer->refusal == RAFT_REFUSAL_PRIMARY;
}

/*
 * Could this candidate still win with the votes of peers that were alive when
 * it entered its term, and have not answered yet?  They may be writing their
 * votes, and a new term would only make them write again.
 */
static bool
awaits_slow_voters(const RaftNode *node)
{
	QuorumSet	possible = node->granted_by;

	if (!node->config.tolerates_delays || node->role != RAFT_CANDIDATE)
		return false;
	quorum_set_add(&possible, node->config.node_id);
	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		/*
		 * Skip the leader that has just resigned, which may have exited
		 * since.
		 */
		if (i == node->released_leader && node->released_term + 1 == node->wanted.term)
			continue;
		if (peer->refusal == RAFT_REFUSAL_NONE && peer->last_heard_ns != 0 &&
			peer->last_heard_ns + node->config.timings.election_timeout_min_ns > node->campaigned_ns)
			quorum_set_add(&possible, i);
	}
	return exchange_is_majority(node, &possible);
}

/*
 * Returns when the present candidacy fails, which is later if slow voters
 * could still make it win.
 */
static uint64_t
candidacy_end_ns(const RaftNode *node)
{
	uint64_t	patient_ns = node->asked_ns + node->vote_wait_ns;

	return patient_ns > node->candidacy_deadline_ns && awaits_slow_voters(node) ?
		patient_ns : node->candidacy_deadline_ns;
}

/* Raises the time for which a candidate waits for slow voters to wait_ns, within the limit. */
static void
extend_vote_wait(RaftNode *node, uint64_t wait_ns)
{
	uint64_t	limit_ns = VOTE_WAIT_LIMIT * node->config.timings.election_timeout_min_ns;

	if (node->vote_wait_ns < wait_ns)
		node->vote_wait_ns = wait_ns < limit_ns ? wait_ns : limit_ns;
}

/*
 * If the node is configured to tolerate delays, restarts the election timers after a vote was
 * written to disk slowly, so that they have not run out before the first message can leave.
 */
void
election_observe_vote_written(RaftNode *node, uint64_t took_ns)
{
	if (!node->config.tolerates_delays || took_ns < node->config.timings.heartbeat_interval_ns)
		return;
	node->deferrals = 0;
	if (node->role == RAFT_FOLLOWER)
		election_arm(node);
	else if (node->role == RAFT_CANDIDATE)
	{
		node->asked_ns = node->now_ns;
		node->candidacy_deadline_ns = node->now_ns + candidacy_duration_ns(node);
		extend_vote_wait(node, VOTE_WAIT_WRITES * took_ns);
	}
}

/*
 * Sends the request for a vote or pre-vote to every voter or witness that has neither granted nor
 * refused it, and to those whose transient reason to refuse has ended.
 *
 * A candidacy that drags on because of slow voters repeats its request at the pace of heartbeats,
 * and also to the peers that have granted it.  That keeps them waiting, instead of starting another
 * election.
 */
static void
send_requests(RaftNode *node)
{
	const RaftTimings *timings = &node->config.timings;
	bool		drags_on = node->now_ns - node->asked_ns >= timings->election_timeout_min_ns / 4 &&
	awaits_slow_voters(node);
	int32_t		i;

	for (i = 0; i < node->config.node_count; i++)
	{
		RaftPeer   *peer = &node->peers[i];

		if (i == node->config.node_id || (quorum_set_has(&node->granted_by, i) && !drags_on) ||
			membership_role(&node->wanted.membership, i) < RAFT_NODE_WITNESS)
			continue;
		if (is_refused_for_a_time(peer) &&
			node->now_ns >= peer->ask_again_ns)
			peer->refusal = RAFT_REFUSAL_NONE;
		if (peer->refusal == RAFT_REFUSAL_NONE)
			send_request(node, i);
	}
	node->resend_ns = node->now_ns + (drags_on ? timings->heartbeat_interval_ns : timings_resend_interval_ns(node));
}

/*
 * Begins a candidacy or pre-candidacy under a new random number, the nonce, so that no answer to an
 * earlier one counts for it.
 */
static void
begin_candidacy(RaftNode *node, RaftRole role, RaftReason reason)
{
	int32_t		i;

	raft_set_leader(node, RAFT_NO_NODE, 0, reason);
	raft_set_role(node, role, reason);
	node->awaits_successor = false;
	quorum_set_clear(&node->granted_by);
	for (i = 0; i < node->config.node_count; i++)
		node->peers[i].refusal = RAFT_REFUSAL_NONE;
	do
		node->nonce = raft_random(node);
	while (node->nonce == 0);
	node->candidacy_deadline_ns = node->now_ns + candidacy_duration_ns(node);
}

static bool
has_majority(const RaftNode *node)
{
	Quorum		majority = membership_majority(&node->wanted.membership);

	return quorum_is_met(&majority, &node->granted_by);
}

/*
 * Should this pre-candidate still wait for an answer from the primary of its
 * term?  That primary may only have been unreachable, and deposing it costs a
 * restart, so it gets a moment to answer, unless it has resigned.
 */
static bool
awaits_primary(const RaftNode *node)
{
	int32_t		leader = node->term_leader;
	bool		has_resigned = node->released_leader == leader && node->released_term == node->wanted.term;
	bool		has_answered;

	if (!node->config.failover || node->role != RAFT_PRE_CANDIDATE || leader == RAFT_NO_NODE)
		return false;
	has_answered = node->peers[leader].refusal != RAFT_REFUSAL_NONE || quorum_set_has(&node->granted_by, leader);
	return !has_answered && !has_resigned && node->now_ns < node->patient_until_ns;
}

/*
 * Asks the peers whether they would vote for this node, without entering a new
 * term (Raft thesis, 9.6).
 */
static void
begin_pre_vote(RaftNode *node)
{
	node->counters.pre_votes_begun++;
	begin_candidacy(node, RAFT_PRE_CANDIDATE, RAFT_REASON_ELECTION_TIMEOUT);
	quorum_set_add(&node->granted_by, node->config.node_id);
	if (has_majority(node))
		election_campaign(node, RAFT_REASON_ELECTION_TIMEOUT);
	else
		send_requests(node);
}

/*
 * Enters the next term and asks for real votes (Raft paper, 5.2).  The node's
 * own vote counts only once it is durable; see election_own_vote_durable().
 */
void
election_campaign(RaftNode *node, RaftReason reason)
{
	node->counters.elections_begun++;
	node->wanted.term++;
	node->wanted.vote = node->config.node_id;
	node->term_leader = RAFT_NO_NODE;
	persistence_want(node);
	begin_candidacy(node, RAFT_CANDIDATE, reason);
	node->campaigned_ns = node->asked_ns = node->now_ns;
	extend_vote_wait(node, VOTE_WAIT_TIMEOUTS * node->config.timings.election_timeout_min_ns);
	send_requests(node);
}

/*
 * Ends a failed candidacy, and sets the timer for the next.  The range of the
 * random pause grows with each failure, so that candidates with equal timers
 * stop colliding.
 */
static void
fail_candidacy(RaftNode *node)
{
	uint64_t	delta = timings_delta_ns(node);
	uint64_t	pause_ns = 2 * delta;
	uint64_t	spread = 6 * delta;
	uint64_t	least = node->config.timings.election_timeout_min_ns / 50;

	if (spread < least)
		spread = least;
	spread <<= node->failed_candidacies < BACKOFF_LIMIT ? node->failed_candidacies : BACKOFF_LIMIT;
	if (spread > node->config.timings.election_timeout_max_ns)
		spread = node->config.timings.election_timeout_max_ns;

	/* On slow disks, the winner of a split vote needs time to be heard. */
	if (node->role == RAFT_CANDIDATE)
		pause_ns += node->slow_write_ns;
	node->failed_candidacies++;
	node->counters.candidacies_failed++;
	election_become_follower(node, RAFT_REASON_ROUND_FAILED);

	/*
	 * Probe the peers now: one that did not answer may not know our session,
	 * the random number that identifies this start of our node, and then
	 * drops all our other messages.
	 */
	node->probe_ns = node->now_ns;
	node->election_deadline_ns = node->now_ns + pause_ns +
		raft_random_below(node, spread + 1);
}

/*
 * Counts a granted vote or pre-vote.  With a majority, a pre-candidate becomes
 * a candidate, and a candidate the leader.
 */
static void
count_grant(RaftNode *node, int32_t from)
{
	bool		had_majority = has_majority(node);

	if (exchange_role(node, from) == RAFT_NODE_NONE)
		return;
	quorum_set_add(&node->granted_by, from);

	/*
	 * When a network recovers, the answers arrive one after the other.  So
	 * give the primary's answer a moment to follow those that made the
	 * majority.
	 */
	if (node->config.failover && !had_majority && has_majority(node))
		node->patient_until_ns = node->now_ns + timings_delta_ns(node);
	if (!has_majority(node) || awaits_primary(node))
		return;
	if (node->role == RAFT_PRE_CANDIDATE)
		election_campaign(node, RAFT_REASON_ELECTION_TIMEOUT);
	else
	{
		node->counters.elections_won++;
		quorum_set_clear(&node->granted_by);
		lease_begin_leadership(node);
	}
}

void
election_own_vote_durable(RaftNode *node)
{
	if (node->role == RAFT_CANDIDATE &&
		!quorum_set_has(&node->granted_by, node->config.node_id))
		count_grant(node, node->config.node_id);
}

/* Have so many peers refused that this candidacy cannot get a majority before it ends? */
static bool
is_refused_by_too_many(const RaftNode *node)
{
	Quorum		majority = membership_majority(&node->wanted.membership);
	int32_t		i;

	for (i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];
		bool		refuses = peer->refusal != RAFT_REFUSAL_NONE && !quorum_set_has(&node->granted_by, i);
		bool		may_relent = is_refused_for_a_time(peer) && peer->ask_again_ns < node->candidacy_deadline_ns;

		if (i != node->config.node_id && refuses && !may_relent)
			quorum_set_remove(&majority.members, i);
	}
	return quorum_set_count(&majority.members) < majority.needed;
}

/*
 * Abandons the pre-candidacy if the refusal came from the primary that leads
 * in this node's term, to give that primary time to regain its lease.  This is
 * done only a limited number of times, since the primary may be unable to
 * reach a majority.
 */
static void
give_way_to_primary(RaftNode *node, const RaftMessage *message)
{
	bool		is_from_leader = message->from == node->term_leader && message->role == RAFT_LEADER &&
	message->term == node->wanted.term;

	if (!node->config.failover || !is_from_leader || node->deferrals >= DEFERRALS_LIMIT)
		return;
	node->deferrals++;
	election_become_follower(node, RAFT_REASON_ROUND_FAILED);
}

/*
 * Records a refused vote or pre-vote, adopts a higher term, and ends the
 * candidacy if it cannot succeed any more.
 */
static void
receive_refusal(RaftNode *node, const RaftMessage *message)
{
	RaftPeer   *peer = &node->peers[message->from];
	bool		ours = message->nonce == node->nonce &&
	(node->role == RAFT_PRE_CANDIDATE || node->role == RAFT_CANDIDATE) &&
	!quorum_set_has(&node->granted_by, message->from);
	uint64_t	promise = message->promise_ns < RAFT_MAX_PROMISE_NS ?
	message->promise_ns : RAFT_MAX_PROMISE_NS;

	if (ours)
	{
		peer->refusal = message->refusal;
		peer->ask_again_ns = node->now_ns + promise;
	}
	meet_higher_term(node, message->term);
	if (ours && node->role != RAFT_FOLLOWER && is_refused_by_too_many(node))
		fail_candidacy(node);
	else if (ours && node->role == RAFT_PRE_CANDIDATE)
		give_way_to_primary(node, message);
}

void
election_receive_pre_vote_reply(RaftNode *node, const RaftMessage *message)
{
	bool		is_awaited = node->role == RAFT_PRE_CANDIDATE &&
	message->subject_term == node->wanted.term + 1 && message->nonce == node->nonce;

	if ((message->flags & RAFT_FLAG_GRANTED) == 0)
		receive_refusal(node, message);
	else if (is_awaited && election_may_campaign(node))
	{
		if (primary_demand_data(node, message))
			count_grant(node, message->from);
	}
}

void
election_receive_vote_reply(RaftNode *node, const RaftMessage *message)
{
	if ((message->flags & RAFT_FLAG_GRANTED) == 0)
		receive_refusal(node, message);
	else if (node->role == RAFT_CANDIDATE &&
			 message->subject_term == node->wanted.term &&
			 message->nonce == node->nonce)
		count_grant(node, message->from);
}

/* ----------
 * Time
 * ----------
 */

/*
 * Ends a candidacy, a request to resume a paused cluster, or the abstention from elections after a
 * restart, if its time has run out.
 */
void
election_expire(RaftNode *node)
{
	if ((node->role == RAFT_PRE_CANDIDATE || node->role == RAFT_CANDIDATE) &&
		node->now_ns >= candidacy_end_ns(node))
	{
		/* The wait was too short for these voters, so the next one is longer. */
		if (awaits_slow_voters(node))
			extend_vote_wait(node, 2 * node->vote_wait_ns);
		fail_candidacy(node);
	}

	if (node->role == RAFT_FOLLOWER && node->now_ns >= node->resume_by_ns)
		node->is_resuming = false;

	if (node->abstains && node->now_ns >= node->abstains_until_ns)
	{
		RaftEvent	event = {0};

		node->abstains = false;
		event.type = RAFT_EVENT_SILENCE_ENDED;
		outbox_event(node, &event);
	}
}

/*
 * Acts on the election timers.  A candidate repeats its requests, and a
 * follower whose timer has expired begins a pre-vote, or forgets its leader if
 * it may not campaign.
 */
void
election_tick(RaftNode *node)
{
	if (node->role == RAFT_PRE_CANDIDATE || node->role == RAFT_CANDIDATE)
	{
		if (node->role == RAFT_PRE_CANDIDATE && has_majority(node) &&
			!awaits_primary(node))
		{
			if (primary_demand_data(node, NULL))
				election_campaign(node, RAFT_REASON_ELECTION_TIMEOUT);
		}
		else if (node->now_ns >= node->resend_ns)
			send_requests(node);
		return;
	}
	if (node->role != RAFT_FOLLOWER ||
		node->now_ns < node->election_deadline_ns)
		return;

	if (election_may_campaign(node))
	{
		if (!primary_demand_data(node, NULL))
			return;
		node->awaits_successor = false;
		if (!cold_start_defers(node))
			begin_pre_vote(node);
	}
	else
	{
		node->awaits_successor = false;
		raft_set_leader(node, RAFT_NO_NODE, 0, RAFT_REASON_ELECTION_TIMEOUT);
		election_arm(node);
		if (standing_takes_part(node) && !node->abstains && is_promised(node))
			node->election_deadline_ns = node->promise_until_ns +
				raft_random_below(node, timings_delta_ns(node));
	}
}

/* Returns when election_tick() or election_expire() next has something to do. */
uint64_t
election_deadline(const RaftNode *node)
{
	uint64_t	deadline = UINT64_MAX;

	if (node->role == RAFT_FOLLOWER)
		deadline = node->election_deadline_ns;
	else if (node->role != RAFT_LEADER)
	{
		deadline = candidacy_end_ns(node);
		if (node->resend_ns < deadline)
			deadline = node->resend_ns;
	}

	/*
	 * A pre-candidate with a majority campaigns as soon as it stops waiting
	 * for the primary.
	 */
	if (node->role == RAFT_PRE_CANDIDATE && has_majority(node))
	{
		if (!awaits_primary(node))
			deadline = node->now_ns;
		else if (node->patient_until_ns < deadline)
			deadline = node->patient_until_ns;
	}
	if (node->abstains && node->abstains_until_ns < deadline)
		deadline = node->abstains_until_ns;
	return deadline;
}
