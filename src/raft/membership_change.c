/*-------------------------------------------------------------------------
 *
 * membership_change.c
 *		How a leader goes from one membership to the next.
 *
 * A membership is settled when a majority of it has acknowledged its stamp in
 * the leader's term.  From then on no older membership can elect a leader.  A
 * new leader settles its membership before it commits or changes anything, as
 * a predecessor may have left a newer one somewhere.  Every change then takes
 * the same steps, so that whichever membership survives an interruption
 * carries all that was promised:
 *
 *	READS_WAL	commits and lease count by both memberships.  Only then the leader reads
 *				where its WAL ends
 *	CATCHES_UP	it waits until the new membership by itself has that WAL, and promises up
 *				to the end of the lease.  Until here it can abandon the change
 *	SETTLES		the new membership is stored.  When it is settled, it counts alone
 *
 * Sources: Raft thesis, 4.1, with the correction of 2015 to changes of single servers;
 * Neon's RFC 035 for the wait for the WAL.  membership_plan.c decides what to change.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/* The pause after an abandoned change doubles with each failure, up to this many times. */
#define RETRY_BACKOFF_LIMIT		4

/* Is a change under way whose new membership has not been stored yet? */
static bool
is_preparing(const RaftChange *change)
{
	return change->phase == RAFT_CHANGE_READS_WAL || change->phase == RAFT_CHANGE_CATCHES_UP;
}

/*
 * Returns the membership to which the leader is changing, or the present one
 * if no change is under way.
 */
static const RaftMembership *
new_membership(const RaftNode *node)
{
	return is_preparing(&node->change) ? &node->change.other : &node->wanted.membership;
}

/*
 * Returns quorum_of() the membership that is being replaced.  A node whose ID is being given to
 * another incarnation, that is, to a node with a new random identity, is left out, since answers
 * under that ID no longer come from it.
 */
static Quorum
old_quorum(const RaftNode *node, Quorum (*quorum_of) (const RaftMembership *))
{
	const RaftMembership *old = is_preparing(&node->change) ? &node->wanted.membership : &node->change.other;
	Quorum		quorum = quorum_of(old);

	for (int32_t i = 0; i < old->count; i++)
	{
		if (old->members[i].incarnation != new_membership(node)->members[i].incarnation)
			quorum_set_remove(&quorum.members, i);
	}
	return quorum;
}

/* ----------
 * What the leader counts by
 * ----------
 */

/*
 * Returns the time up to which a majority has promised to elect no other node.  While the
 * membership is being changed, both the old and the new one need such a majority.
 */
uint64_t
change_promised_until(const RaftNode *node)
{
	Quorum		quorum = membership_majority(new_membership(node));
	uint64_t	reached = quorum_reached(&quorum, node->expiry_ns);

	if (node->change.is_joint)
	{
		quorum = old_quorum(node, membership_majority);
		if (reached > quorum_reached(&quorum, node->expiry_ns))
			reached = quorum_reached(&quorum, node->expiry_ns);
	}
	return reached;
}

void
raft_commit_rule(const RaftNode *node, RaftCommitRule *rule)
{
	raft_commit_rule_of(new_membership(node), node->config.node_id, rule);
	if (node->change.is_joint)
		rule->quorums[rule->quorum_count++] = old_quorum(node, membership_copies);
	if (node->role != RAFT_LEADER || !node->change.may_commit)
		rule->quorum_count = 0;
}

/* ----------
 * Leaderships
 * ----------
 */

/*
 * Starts to collect the peers' acknowledgements that they have the present version of the
 * membership, and makes a heartbeat due at once.
 */
static void
await_settlement(RaftNode *node)
{
	node->change.phase = RAFT_CHANGE_SETTLES;
	quorum_set_clear(&node->change.acknowledged_by);
	node->heartbeat_ns = node->now_ns;
}

/*
 * Stamps the membership with this leader's term, stores it, and waits for a
 * majority to acknowledge it.
 */
void
change_stamp(RaftNode *node)
{
	node->wanted.membership.stamp.term = node->wanted.term;
	node->wanted.membership.stamp.author = node->config.node_id;
	persistence_want(node);
	await_settlement(node);
}

/*
 * Prepares a new leader.  If the membership is stored, rather than fixed by pg_leader.cluster, the
 * leader marks it with its own term, and may commit nothing until a majority has acknowledged that.
 */
void
change_begin_leadership(RaftNode *node)
{
	RaftChange *change = &node->change;

	change->may_commit = !membership_is_stored(&node->wanted.membership);
	change->commit_epoch++;
	change->retry_ns = 0;
	change->failures = 0;
	plan_begin_leadership(node);
	if (membership_is_stored(&node->wanted.membership))
		change_stamp(node);
}

/* Ends the change of the membership that is under way, and gives an operator's pending request this outcome. */
static void
end_change(RaftNode *node, RaftOutcome outcome)
{
	RaftChange *change = &node->change;

	if (change->outcome == RAFT_OUTCOME_PENDING)
		change->outcome = outcome;
	change->phase = RAFT_CHANGE_NONE;
	change->is_joint = false;
	change->commit_epoch++;
}

void
change_end_leadership(RaftNode *node)
{
	end_change(node, is_preparing(&node->change) ? RAFT_OUTCOME_FAILED : RAFT_OUTCOME_UNKNOWN);
}

/* ----------
 * The steps
 * ----------
 */

/* Do both memberships have the same voters and witnesses, with the same incarnations (random identities)? */
static bool
keeps_quorums(const RaftMembership *old, const RaftMembership *new)
{
	for (int32_t i = 0; i < RAFT_MAX_NODES; i++)
	{
		const RaftMember *before = &old->members[i];
		const RaftMember *after = &new->members[i];

		if ((before->role >= RAFT_NODE_WITNESS || after->role >= RAFT_NODE_WITNESS) &&
			(before->role != after->role || before->incarnation != after->incarnation))
			return false;
	}
	return true;
}

/* Does the server run as a primary on this term's timeline?  Always true without failover. */
bool
change_is_promoted(const RaftNode *node)
{
	return !node->config.failover ||
		(primary_runs(node) && node->data.position.timeline == node->wanted.term);
}

bool
change_may_begin(const RaftNode *node)
{
	return node->change.phase == RAFT_CHANGE_NONE && lease_is_valid(node) && !raft_waits(node);
}

/*
 * Begins to change the membership to change->other.  From now on, the lease and commits need
 * quorums of both the old and the new one.  Returns false if the change has to wait for this
 * server's promotion.
 *
 * A change that keeps the quorums waits for no WAL.  It has to succeed even while commits are
 * blocked, since lowering min_copies is a way to unblock them.
 */
bool
change_begin(RaftNode *node)
{
	RaftChange *change = &node->change;
	bool		needs_wal = node->config.failover && !keeps_quorums(&node->wanted.membership, &change->other);

	if (needs_wal && !change_is_promoted(node))
		return false;
	change->phase = needs_wal ? RAFT_CHANGE_READS_WAL : RAFT_CHANGE_CATCHES_UP;
	change->is_joint = true;
	change->commit_epoch++;
	change->lsn = 0;
	change->give_up_ns = node->now_ns + node->config.timings.election_timeout_min_ns + node->slow_write_ns;
	node->heartbeat_ns = node->now_ns;
	return true;
}

/*
 * If a change of the membership is waiting for this leader's WAL position, takes the one that was
 * just read as the position that the voters of the new membership have to reach.
 */
void
change_observe_data(RaftNode *node)
{
	if (node->change.phase != RAFT_CHANGE_READS_WAL)
		return;
	node->change.lsn = node->data.position.lsn;
	node->change.phase = RAFT_CHANGE_CATCHES_UP;
}

/* Have enough voters of the new membership confirmed the WAL up to change.lsn? */
static bool
has_wal(const RaftNode *node)
{
	Quorum		copies = membership_safe_copies(&node->change.other);
	uint64_t	reached[RAFT_MAX_NODES] = {0};

	for (int32_t i = 0; i < node->config.node_count; i++)
		reached[i] = i == node->config.node_id ? node->change.lsn : node->peers[i].confirmed_lsn;
	return quorum_reached(&copies, reached) >= node->change.lsn;
}

/* Has a majority of the new membership promised to elect no other node up to the end of the present lease? */
static bool
has_promises(const RaftNode *node)
{
	Quorum		majority = membership_majority(&node->change.other);

	return lease_is_valid(node) && quorum_reached(&majority, node->expiry_ns) >= node->lease_end_ns;
}

/*
 * Stores the new membership under the next version, and keeps the old one in change->other until a
 * majority has acknowledged the new one.
 */
static void
store(RaftNode *node)
{
	RaftChange *change = &node->change;
	RaftMembership next = change->other;

	next.stamp.term = next.stamp.changed_term = node->wanted.term;
	next.stamp.version++;
	next.stamp.author = node->config.node_id;
	change->other = node->wanted.membership;
	exchange_set_membership(node, &next);
	await_settlement(node);

	/*
	 * A removed node gets no more heartbeats, so send it the membership with
	 * a probe.
	 */
	for (int32_t i = 0; i < change->other.count; i++)
	{
		if (change->other.members[i].role != RAFT_NODE_NONE && next.members[i].role == RAFT_NODE_NONE)
			probe_peer(node, i);
	}
}

/*
 * Is the lease about to end only because the nodes of the new membership have not promised their
 * support for as long as those of the old one?
 */
static bool
endangers_lease(const RaftNode *node)
{
	Quorum		majority = old_quorum(node, membership_majority);

	return node->lease_end_ns < node->now_ns + raft_promise_ns(&node->config.timings) / 2 &&
		quorum_reached(&majority, node->expiry_ns) > node->lease_end_ns;
}

/*
 * Abandons a change of the membership that has not been stored yet, since a slow node holds up
 * commits for as long as they need quorums of both the old and the new membership.  If the leader
 * began the change by itself, it pauses before the next attempt.
 */
static void
give_up(RaftNode *node)
{
	RaftChange *change = &node->change;

	if (change->outcome != RAFT_OUTCOME_PENDING)
	{
		if (change->failures < RETRY_BACKOFF_LIMIT)
			change->failures++;
		change->enters_first = !change->enters_first;
		change->retry_ns = node->now_ns + (node->config.timings.election_timeout_min_ns << change->failures);
	}
	end_change(node, RAFT_OUTCOME_FAILED);
}

/* Has a majority of the stored membership acknowledged that membership's term and version? */
static bool
is_settled(const RaftNode *node)
{
	Quorum		majority = membership_majority(&node->wanted.membership);
	QuorumSet	acknowledged_by = node->change.acknowledged_by;

	quorum_set_add(&acknowledged_by, node->config.node_id);
	return quorum_is_met(&majority, &acknowledged_by);
}

/*
 * Takes the next steps of a change of the membership: ends one that a majority has acknowledged,
 * begins the next that the leader wants, and stores or abandons the one in preparation.  Without
 * may_write, storing is left to a tick, which is made due at once.
 */
static void
advance(RaftNode *node, bool may_write)
{
	RaftChange *change = &node->change;

	if (node->role != RAFT_LEADER || raft_waits(node))
		return;
	if (change->phase == RAFT_CHANGE_SETTLES && is_settled(node))
	{
		change->may_commit = true;
		change->failures = 0;
		end_change(node, RAFT_OUTCOME_DONE);
	}
	if (membership_is_stored(&node->wanted.membership) && change_may_begin(node) && plan_next(node, &change->other))
		(void) change_begin(node);
	if (change->phase == RAFT_CHANGE_CATCHES_UP && has_wal(node) && has_promises(node))
	{
		if (may_write)
			store(node);
		else
			node->heartbeat_ns = node->now_ns;
	}
	else if (is_preparing(change) && (node->now_ns >= change->give_up_ns || endangers_lease(node)))
		give_up(node);
}

void
change_advance(RaftNode *node)
{
	advance(node, true);
}

/*
 * Advances a change of the membership after a heartbeat was acknowledged, but leaves any write of
 * the state file to the next tick.  The acknowledgement may have extended the lease, and other
 * processes would see that only after the write, so the lease could run out for them in the
 * meantime.
 */
void
change_observe_ack(RaftNode *node, const RaftMessage *ack)
{
	if (node->change.phase == RAFT_CHANGE_SETTLES && exchange_has_own_stamp(node, &ack->stamp))
		quorum_set_add(&node->change.acknowledged_by, ack->from);
	plan_observe_ack(node, ack);
	advance(node, false);
}

/*
 * Should heartbeats be sent more often, because commits may be waiting?  They may wait for a change
 * of the membership that is under way, or for a new primary with witnesses to find out that it
 * needs such a change.
 */
bool
change_is_urgent(const RaftNode *node)
{
	return !node->has_lapsed &&
		(node->change.phase != RAFT_CHANGE_NONE ||
		 (node->config.failover && node->data.state != RAFT_DATA_PRIMARY &&
		  membership_count_role(&node->wanted.membership, RAFT_NODE_WITNESS) > 0));
}
