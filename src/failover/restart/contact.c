/*-------------------------------------------------------------------------
 *
 * contact.c
 *		Finds out whether the other nodes can reach this one at its current address.
 *
 * A restarted container has a new address, and each node learns of that in its own time, through its
 * own DNS cache.  If only the leader has learned it, the node streams, but the followers could not
 * elect a successor together.  So /readiness, and the grant for a primary's stop, also consult this
 * file.
 *
 * A follower cannot tell a peer that is down from one that does not know its address.  So each
 * heartbeat says how many other nodes with a vote the leader hears, and the follower is *known* once
 * it is in touch with as many.  It stays known until it is cut off itself.  Of two nodes that cannot
 * reach each other, only the one that started last is therefore not ready.
 *
 * A follower also stays ready through a failover, however long that takes, if it hears a majority.
 *
 * A leader of version 0.4 sends no such number, nor does the leader of a fixed list.  Its followers
 * are known as soon as they hear it.  The safety of commits does not depend on anything here.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/restart/contact.h"
#include "failover/restart/contact_rules.h"
#include "guc_values.h"
#include "port/clock.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"

/* Which nodes with a vote, other than this one, were heard from recently, and how many they are. */
static bool is_heard[RAFT_MAX_NODES];
static int	heard_count = 0;

/*
 * On a follower: when the last heartbeat came, how many other nodes the leader hears, and whether the
 * next acknowledgement reports that this node hears fewer.
 */
static uint64 heartbeat_ns = 0;
static int	heard_by_leader = 0;
static bool misses_peer = false;

/*
 * On the leader: which followers have said in their last acknowledgement that they are out of touch
 * with some node.
 */
static bool is_lacking[RAFT_MAX_NODES];

void
contact_learn(const RaftMessage *message)
{
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
		is_lacking[message->from] = message->restart.misses_peer;
	if (message->type != RAFT_MESSAGE_HEARTBEAT)
		return;
	heartbeat_ns = clock_now_ns();
	heard_by_leader = message->restart.others_heard;
}

void
contact_tell(RaftMessage *message)
{
	if (message->type == RAFT_MESSAGE_HEARTBEAT)
		message->restart.others_heard = heard_count - is_heard[message->to];
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
		message->restart.misses_peer = misses_peer;
}

bool
contact_is_lacking(int32 node_id)
{
	return is_lacking[node_id];
}

/*
 * Notes which other nodes with a vote were heard from recently, and fills in the facts that follow
 * from that.
 */
static void
count_peers(const PublishedState *published, ContactFacts *facts)
{
	const RaftMembership *membership = &members_current()->membership;
	const RaftView *view = &published->raft;

	memset(is_heard, 0, sizeof(is_heard));
	heard_count = 0;
	for (int32 id = 0; id < membership->count; id++)
	{
		const RaftPeerView *peer = &published->peers[id];

		if (id == guc_node_id || membership_role(membership, id) < RAFT_NODE_WITNESS ||
			!diagnosis_reachable(view, peer, facts->now_ns))
			continue;
		is_heard[id] = true;
		heard_count++;

		/*
		 * A peer is in touch only if a round trip to it was measured, which
		 * shows that it hears this node too.
		 */
		facts->in_touch += id != view->leader_id && peer->measured_ns != 0;
		facts->others_have_leader |= !facts->hears_leader && peer->known_leader != RAFT_NO_NODE;
	}
	facts->hears_majority = heard_count + (view->node_role >= RAFT_NODE_WITNESS) >=
		membership_majority(membership).needed;
}

void
contact_watch(const PublishedState *published)
{
	const RaftView *view = &published->raft;
	Lifecycle	life = lifecycle_read();
	ContactFacts facts = {
		.now_ns = clock_now_ns(),
		.patience_ns = diagnosis_patience_ns(view),
		.election_ns = view->timings.election_timeout_max_ns,
		.followed_ns = guc_witness ? heartbeat_ns :
		life.state == SERVER_STREAMING ? life.progress_ns : life.streamed_ns,
		.leads = view->role == RAFT_LEADER,
		.heard_by_leader = heard_by_leader
	};
	ContactState contact;

	/*
	 * The leader counts as unheard after only half of the time for which a
	 * node may be silent (patience_ns), so that its loss is noticed before
	 * the replication stream counts as lost.
	 */
	facts.hears_leader = !facts.leads && view->leader_id != RAFT_NO_NODE && heartbeat_ns != 0 &&
		clock_elapsed_ns(heartbeat_ns, facts.now_ns) <= facts.patience_ns / 2;
	facts.hears_primary = facts.hears_leader &&
		published->peers[view->leader_id].position.timeline == view->leader_term;
	count_peers(published, &facts);
	misses_peer = contact_rules_misses_peer(&facts);
	contact = contact_rules_advance(life.contact, &facts);
	if (contact.is_known != life.contact.is_known || contact.awaited_failover_ns != life.contact.awaited_failover_ns)
		LIFECYCLE_SET(contact, contact);
}

bool
contact_is_known(void)
{
	return lifecycle_read().contact.is_known;
}

/*
 * Returns whether this node lacks a primary only because a failover is under way.  That stays true for
 * the time of diagnosis_patience_ns() after the failover, in which the node connects to the new
 * primary.
 */
bool
contact_awaits_failover(const PublishedState *published)
{
	Lifecycle	life = lifecycle_read();

	return life.contact.awaited_failover_ns != 0 && life.receiver.rejoin_need == REJOIN_NOT_NEEDED &&
		clock_elapsed_ns(life.contact.awaited_failover_ns, clock_now_ns()) <= diagnosis_patience_ns(&published->raft);
}
