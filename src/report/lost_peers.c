/*-------------------------------------------------------------------------
 *
 * lost_peers.c
 *		Tracks which peers this node hears: when it loses one, and when that is back.
 *
 * Runs in the ticker only.  No locks.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "port/clock.h"
#include "report/diagnosis.h"
#include "report/lost_peers.h"

#define LOOK_INTERVAL_NS	(CLOCK_NS_PER_S / 2)

void
lost_peers_begin(Contact *contact, int32 node_id, uint64 now_ns)
{
	memset(contact, 0, sizeof(*contact));
	contact->node_id = node_id;
	for (int id = 0; id < RAFT_MAX_NODES; id++)
		contact->peers[id].start_ns = now_ns;
}

void
lost_peers_heard(Contact *contact, int32 peer_id)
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
lost_peers_next_change(Contact *contact, const RaftNode *node, uint64 now_ns,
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
