/*-------------------------------------------------------------------------
 *
 * primary.c
 *		The rules that apply when the leader is the primary of a replicated
 *		database: what a node's data allows it to do, and how a primary begins
 *		and ends.
 *
 * The log is PostgreSQL's WAL, which the core does not write, so the caller
 * feeds it the WAL position; data.h has the rules for positions.  PostgreSQL
 * differs from Raft in that a server cannot stop being a primary without a
 * restart, and that it confirms records in processes which the core does not
 * control.  Therefore:
 *
 * - Once it has asked for promotion, a node neither votes nor enters a higher
 *   term, since its vote would not cover the commits that it acknowledges
 *   afterwards.
 * - A node that is about to vote first stops confirming records of the old
 *   term, and only then reads its WAL position.
 *
 * A primary that meets a higher term in any message resigns.  A standby may
 * enter such a term without a vote, and stops confirming the old one by that.
 *
 * A position is fresh only for the input for which it was read.  Whoever sends
 * or answers a heartbeat calls primary_demand_data() first, so a heartbeat has
 * the position at which the leader's WAL ended when it was made.
 *
 * The rest of the server sees three results, as fields of RaftView: "confirms"
 * is primary_ack_target(), "promote_to" is primary_promote_to(), and
 * "must_stop" is primary_must_stop(), which leads to a restart as a standby.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/*
 * A promotion, together with a standby's switch to the new timeline, takes
 * about this many syncs.
 */
#define PROMOTION_WRITES	30

/*
 * A vote waits at most this long for one flush of WAL.  The disk may hang, and then the others have
 * to do without this node's WAL.
 */
#define FLUSH_WAIT_NS		(10000 * RAFT_NS_PER_MS)

bool
primary_runs(const RaftNode *node)
{
	return node->config.failover && raft_is_primary(&node->data);
}

bool
primary_must_stop(const RaftNode *node)
{
	return primary_runs(node) && node->role != RAFT_LEADER;
}

/* ----------
 * What the caller reports about the data
 * ----------
 */

bool
raft_asks_data(const RaftNode *node)
{
	return node->asks_data;
}

/*
 * Returns true if the WAL position is fresh or not needed.  Otherwise asks the process that runs
 * this state machine to read it, keeps the message, if any, to be handled again, and returns false.
 */
bool
primary_demand_data(RaftNode *node, const RaftMessage *message)
{
	if (!node->config.failover || node->config.is_witness || node->is_data_fresh)
		return true;
	node->asks_data = true;
	node->has_waiting = message != NULL;
	if (message != NULL)
		node->waiting = *message;
	return false;
}

/*
 * Raises the node's term to the timeline of its data, without a vote in that
 * term.  A timeline is a term in which some node led, and data that is older
 * than the cluster, or is a copy, can have one that the node has not heard of.
 */
void
primary_learn_term(RaftNode *node)
{
	uint64_t	term = node->data.position.timeline;

	if (term <= node->wanted.term)
		return;
	election_adopt_term(node, term, RAFT_REASON_HIGHER_TERM);
	node->wanted.vote = RAFT_VOTE_SPOILED;
}

/*
 * Records durably that the data, which is about to be rewound or replaced, may lack WAL that this
 * node has confirmed.  The standby has stopped confirming by now, so the position that was just
 * read is the most that it has ever reported.  That becomes the bound, the position that the data
 * has to reach again.
 */
static void
set_data_mark(RaftNode *node)
{
	RaftDataMark *mark = &node->wanted.data_mark;

	if (mark->is_set)
		return;
	mark->bound = raft_voting_position(&node->data, mark);
	mark->is_set = true;
	persistence_want(node);
}

static void
clear_data_mark_if_whole(RaftNode *node)
{
	RaftDataMark *mark = &node->wanted.data_mark;

	if (!mark->is_set || !raft_is_whole_again(&node->data, mark))
		return;
	mark->is_set = false;
	mark->bound.timeline = mark->bound.lsn = 0;
	persistence_want(node);
}

static void
stop_leading_or_campaigning(RaftNode *node, RaftReason reason)
{
	if (node->role == RAFT_LEADER)
		handover_resign(node, succession_first(node), reason);
	else
		election_become_follower(node, reason);
}

/*
 * Takes the state and position of the data from the caller.  This may raise the term, set or clear
 * the mark which says that the data may lack confirmed WAL, and end a leadership that the data no
 * longer allows.  Returns RAFT_INVALID if a primary claims to be a standby again.
 */
RaftResult
primary_take_data(RaftNode *node, const RaftData *data)
{
	if (primary_runs(node) && !raft_is_primary(data))
		return RAFT_INVALID;

	node->asks_data = false;
	node->is_data_fresh = true;
	if (data->flushing_lsn != node->data.flushing_lsn)
		node->flushing_since_ns = node->now_ns;
	if (data->state == RAFT_DATA_PRIMARY && node->data.state != RAFT_DATA_PRIMARY)
		stall_observe_first_commit(node);
	node->data = *data;
	change_observe_data(node);
	primary_learn_term(node);
	if (node->is_data_leaving)
		set_data_mark(node);
	else
		clear_data_mark_if_whole(node);
	if (!primary_runs(node) &&
		!raft_may_lead(&node->data, &node->wanted.data_mark))
		stop_leading_or_campaigning(node, RAFT_REASON_DATA);
	standing_advance(node);
	return RAFT_OK;
}

/*
 * Begins to mark the data as possibly incomplete, before a rewind or a clone.  The mark is set when
 * the caller has supplied the WAL position.  From now until its next start the node confirms no
 * WAL, and no position that is read while the data changes can clear the mark.
 */
RaftResult
primary_mark_data(RaftNode *node)
{
	if (primary_runs(node))
		return RAFT_INVALID;
	node->is_data_leaving = true;
	node->asks_data = true;
	return RAFT_OK;
}

/*
 * Notes whether the sender of a heartbeat has been promoted in vain, that is, has accepted no writes for an
 * election timeout.  No leader gives up on its standbys sooner, so a shorter promotion was interrupted by a
 * crash, and says nothing about them.
 */
static void
note_vain_promotion(RaftNode *node, const RaftMessage *heartbeat)
{
	uint64_t	heard_ns;

	if (heartbeat->data_state == RAFT_DATA_PRIMARY)
		node->saw_vain_promotion = false;
	if (heartbeat->data_state != RAFT_DATA_PROMOTING)
		return;
	if (node->promotion_term != heartbeat->subject_term)
	{
		node->promotion_term = heartbeat->subject_term;
		node->promotion_heard_ns = node->now_ns;
	}
	heard_ns = node->now_ns - node->promotion_heard_ns;
	if (heard_ns >= node->config.timings.election_timeout_min_ns || heard_ns >= node->config.promotion_timeout_ns / 2)
		node->saw_vain_promotion = true;
}

/*
 * Records the sender of a heartbeat as this term's leader.  If the data is marked as possibly
 * incomplete, and the position that it has to reach again (the bound) is unknown, the leader's
 * position becomes the bound.
 *
 * It is not known what this node has lost, but the leader has whatever was committed of it: the
 * heartbeat was made for this node's present start, after the last report from before that start
 * had arrived or was lost.
 */
void
primary_observe_leader(RaftNode *node, const RaftMessage *heartbeat)
{
	RaftDataMark *mark = &node->wanted.data_mark;
	bool		lacks_bound = mark->is_set && !raft_is_known(&mark->bound);

	if (!node->config.failover)
		return;
	node->term_leader = heartbeat->from;
	if (heartbeat->data_state == RAFT_DATA_PRIMARY)
		node->was_in_transfer = false;
	node->has_heard_successor = true;
	note_vain_promotion(node, heartbeat);
	cold_start_end(node);
	if (!lacks_bound || node->is_data_leaving || !raft_is_known(&heartbeat->position))
		return;
	mark->bound = heartbeat->position;
	persistence_want(node);
}

/* ----------
 * What is reported to peers
 * ----------
 */

/*
 * Fills in the data state and position of an outgoing message.  A node whose data is marked as
 * possibly incomplete reports RAFT_DATA_UNKNOWN, and the most WAL that it can have confirmed.  If
 * it was restored from a copy and has no leader, it reports the real end of its WAL instead.
 */
void
primary_tell(const RaftNode *node, RaftMessage *message)
{
	const RaftDataMark *mark = &node->wanted.data_mark;

	/*
	 * Report that the data may be incomplete even before that mark is on
	 * disk, but report the mark's removal only when that is durable.
	 */
	if (!mark->is_set)
		mark = &keep_alive_told_record(node)->data_mark;

	if (!node->config.failover)
		return;
	message->data_state = node->data.state;
	message->position = node->data.position;
	if (primary_runs(node))
		return;
	message->position = raft_voting_position(&node->data, mark);
	if (mark->is_set)
		message->data_state = RAFT_DATA_UNKNOWN;
	message->is_restored = restore_tells_position(node);
	if (message->is_restored)
		message->position = node->data.position;
}

/*
 * May this standby confirm WAL?  Its term must be durable, its data must not be marked as possibly
 * incomplete, and it must not be in the middle of deciding on a vote.
 */
static bool
may_confirm(const RaftNode *node)
{
	bool		is_standby = node->config.failover && !primary_runs(node);
	bool		knows_its_term = standing_takes_part(node) && node->wanted.term == node->durable.term;
	bool		is_data_whole = raft_may_confirm(&node->wanted.data_mark) &&
	raft_may_confirm(&node->durable.data_mark) && !node->is_data_leaving;
	bool		is_voting = node->has_waiting && node->waiting.type == RAFT_MESSAGE_VOTE;

	return is_standby && knows_its_term && is_data_whole && !is_voting;
}

/*
 * Returns the leader and term to which the standby may confirm WAL now; the
 * term is 0 if there is none.
 */
RaftAckTarget
primary_ack_target(const RaftNode *node)
{
	RaftAckTarget ack_target = {0, RAFT_NO_NODE};

	if (node->term_leader != RAFT_NO_NODE && may_confirm(node) && !node->config.is_witness)
	{
		ack_target.term = node->durable.term;
		ack_target.leader = node->term_leader;
	}
	return ack_target;
}

/* ----------
 * Elections
 * ----------
 */

/* Is there a reachable voter with a priority above 0 that has all the WAL that this node has? */
static bool
has_peer_with_all_wal(const RaftNode *node)
{
	int32_t		i;

	for (i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];
		bool		is_voter = exchange_role(node, i) == RAFT_NODE_VOTER && peer->standing == RAFT_MEMBER;
		bool		may_lead = is_voter && peer->priority > 0 && peer->data_state == RAFT_DATA_STANDBY;

		if (may_lead && probe_is_in_touch(node, peer) &&
			raft_compare_positions(&peer->position, &node->data.position) >= 0)
			return true;
	}
	return false;
}

/*
 * Do the data and the priority allow this node to campaign?  A node of priority 0 does so if it has
 * WAL that all others lack, since it would refuse to vote for them forever, and hands over as soon
 * as it can.  While the cluster is paused, the priority is ignored.
 */
bool
primary_may_campaign(const RaftNode *node)
{
	return raft_may_lead(&node->data, &node->wanted.data_mark) &&
		node->data.position.timeline <= node->wanted.term &&
		(node->config.timings.priority > 0 || !has_peer_with_all_wal(node) || node->wanted.membership.is_paused);
}

/*
 * Makes this node campaign soon.  It has just refused a candidate that has
 * less WAL, so it is the better candidate, and need not wait for its timer.
 */
static void
campaign_soon(RaftNode *node)
{
	uint64_t	soon_ns = node->now_ns +
	raft_random_below(node, timings_delta_ns(node));

	if (node->role == RAFT_FOLLOWER && node->config.timings.priority > 0 &&
		election_may_campaign(node) && node->election_deadline_ns > soon_ns)
		node->election_deadline_ns = soon_ns;
}

/*
 * Have most voters, when last heard, had one database that is not the candidate's?  Then they may have
 * elected a leader already, whose data the candidate can never follow, as in a major upgrade.  Voters
 * ignore such a candidate, but two or more witnesses could make up its majority.
 */
static bool
is_of_minority_database(const RaftNode *node, const RaftMessage *candidate)
{
	int32_t		needed = quorum_size(membership_count_wanted(&node->wanted.membership, RAFT_NODE_VOTER));

	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		uint64_t	database = node->peers[i].database;
		int32_t		count = 0;

		if (database == 0 || database == candidate->database)
			continue;
		for (int32_t j = 0; j < node->config.node_count; j++)
			count += node->peers[j].database == database && exchange_role(node, j) == RAFT_NODE_VOTER;
		if (count >= needed)
			return true;
	}
	return false;
}

/*
 * Will this standby have more WAL than the candidate once its disk has finished a flush?  It could
 * then not follow the winner without a rewind, and the winner may need it for every commit.
 *
 * This is asked only once the node has left its leader, which ends the stream.  While WAL keeps
 * arriving, each standby would always be flushing more than the others have.
 */
static bool
is_flushing_more(const RaftNode *node, const RaftPosition *candidate)
{
	bool		is_more = candidate->lsn < node->data.flushing_lsn &&
	candidate->timeline == node->data.position.timeline;

	return node->term_leader == RAFT_NO_NODE && is_more && node->now_ns - node->flushing_since_ns < FLUSH_WAIT_NS;
}

/*
 * Returns the reason to refuse a candidate because of its database or its WAL position, or
 * RAFT_REFUSAL_NONE (Raft paper, 5.4.1).  This node's own position must have been read while handling
 * the present input.
 */
RaftRefusal
primary_refusal(RaftNode *node, const RaftMessage *message)
{
	RaftPosition own;

	if (!node->config.failover)
		return RAFT_REFUSAL_NONE;
	if (node->config.is_witness && is_of_minority_database(node, message))
		return RAFT_REFUSAL_MEMBERSHIP;

	/*
	 * A witness compares no positions, since no commit rests on it.  The same
	 * holds for a voter that a change of the membership has suspended, that
	 * is, made a witness for now.  Its WAL may be of an abandoned timeline.
	 */
	if (exchange_role(node, node->config.node_id) == RAFT_NODE_WITNESS)
		return RAFT_REFUSAL_NONE;
	own = raft_voting_position(&node->data, &node->wanted.data_mark);
	if (!raft_is_known(&own))
		return RAFT_REFUSAL_DATA;
	if (raft_compare_positions(&message->position, &own) >= 0)
		return is_flushing_more(node, &message->position) ? RAFT_REFUSAL_DATA : RAFT_REFUSAL_NONE;

	/*
	 * After a start of all nodes, the candidate would have waited for our
	 * newer data.  As it did not, this is a failover, and we must not wait
	 * either.
	 */
	cold_start_end(node);
	campaign_soon(node);
	return RAFT_REFUSAL_POSITION;
}

/* ----------
 * Leaders
 * ----------
 */

void
primary_begin_leadership(RaftNode *node)
{
	cold_start_end(node);
	if (!node->config.failover)
		return;
	node->writable_by_ns = node->now_ns + node->config.promotion_timeout_ns;
	node->has_only_waited = false;
	node->was_in_transfer |= node->is_named_successor;
}

RaftResult
primary_observe_progress(RaftNode *node)
{
	if (node->role != RAFT_LEADER)
		return RAFT_NOT_LEADER;
	node->writable_by_ns = node->now_ns + node->config.promotion_timeout_ns;
	return RAFT_OK;
}

/*
 * Returns the timeline to which this leader may be promoted now, or 0.  The
 * timeline's number is the term, even if that skips numbers.  So no other node
 * can write that timeline, and a later timeline belongs to a later leader.
 */
uint64_t
primary_promote_to(const RaftNode *node)
{
	if (!node->config.failover || !lease_is_valid(node) ||
		!raft_may_lead(&node->data, &node->wanted.data_mark))
		return 0;
	return node->durable.term;
}

/*
 * Takes the standby's final position, and allows the promotion if the node
 * still leads with a lease.  From then on the node counts as a primary.
 */
RaftResult
primary_promote(RaftNode *node, const RaftData *data)
{
	if (primary_runs(node))
		return RAFT_NOT_LEADER;
	(void) primary_take_data(node, data);
	if (primary_promote_to(node) == 0)
		return RAFT_NOT_LEADER;
	node->data.state = RAFT_DATA_PROMOTING;
	return RAFT_OK;
}

/*
 * Makes a primary resign because some node has entered a higher term.  A
 * primary cannot enter that term; it votes again only after it has restarted
 * as a standby.
 */
void
primary_meets_higher_term(RaftNode *node)
{
	if (node->role == RAFT_LEADER)
		handover_resign(node, succession_first(node), RAFT_REASON_HIGHER_TERM);
}

/* Returns when a leader that accepts no writes yet has to resign, or UINT64_MAX. */
uint64_t
primary_deadline(const RaftNode *node)
{
	if (!node->config.failover || node->role != RAFT_LEADER ||
		node->data.state == RAFT_DATA_PRIMARY)
		return UINT64_MAX;
	return node->writable_by_ns + PROMOTION_WRITES * node->slow_write_ns;
}

/*
 * Each promotion leaves a timeline and a WAL segment that no checkpoint removes while nothing is
 * written, so promotions that go on for ever fill the disks.  If two leaders in a row find no
 * standbys, the cause lies with the standbys.  And if the others cannot elect without this node, it
 * would be elected again after its restart, since it has the latest timeline.
 */
bool
raft_is_worth_another_promotion(const RaftNode *node)
{
	static const RaftPosition nothing = {0, 0};

	if (!node->config.limits_promotions)
		return succession_first(node) != RAFT_NO_NODE;
	return !node->saw_vain_promotion && raft_is_replaceable(node, &nothing);
}

/*
 * Is this leader promoted, lacking only standbys for its first commit, while no other would fare
 * better?  Then resigning would not help, and its restart would only cut off the standbys that are
 * copying from it.
 */
static bool
lacks_only_standbys(const RaftNode *node)
{
	int32_t		copies = 0;

	if (!node->config.waits_for_standbys || node->data.position.timeline != node->wanted.term ||
		raft_is_worth_another_promotion(node))
		return false;
	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		if (succession_is_fresh(node, peer) && peer->data_state == RAFT_DATA_STANDBY &&
			peer->position.timeline == node->wanted.term && exchange_role(node, i) == RAFT_NODE_VOTER)
			copies++;
	}
	return copies + 1 < membership_copies(&node->wanted.membership).needed;
}

/*
 * Makes a leader resign if it has not become writable in time, since it keeps other nodes from
 * accepting writes.  It then comes last in the order of successors, and delays its next campaign.
 * A leader that only lacks standbys, as any other would, gets more time instead.  It does so once
 * more when that has ceased to be true, because the standbys may have come back only a moment ago.
 */
void
primary_expire(RaftNode *node)
{
	const RaftTimings *timings = &node->config.timings;
	bool		had_only_waited = node->has_only_waited && node->config.limits_promotions;

	if (node->now_ns < primary_deadline(node))
		return;
	node->has_only_waited = lacks_only_standbys(node);
	if (node->has_only_waited || had_only_waited)
	{
		node->writable_by_ns = node->now_ns + node->config.promotion_timeout_ns;
		return;
	}
	node->ranks_last_until_ns = node->now_ns + timings_last_rank_ns(node);
	handover_resign(node, succession_first(node), RAFT_REASON_NOT_WRITABLE);
	node->election_deadline_ns = node->now_ns + timings->election_timeout_max_ns +
		raft_random_below(node, timings->election_timeout_max_ns + 1);
}

/*
 * If this primary has priority 0, returns the successor to which it can hand
 * over now; otherwise RAFT_NO_NODE.
 */
int32_t
primary_hand_over_to(const RaftNode *node)
{
	int32_t		successor = RAFT_NO_NODE;

	if (node->config.timings.priority == 0 && lease_is_valid(node) &&
		node->data.state == RAFT_DATA_PRIMARY)
		successor = succession_first(node);
	if (successor == RAFT_NO_NODE || !succession_is_in_step(node, successor))
		return RAFT_NO_NODE;
	return successor;
}
