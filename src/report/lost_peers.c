/*-------------------------------------------------------------------------
 *
 * lost_peers.c
 *		Tracks when this node loses contact with a peer, and when it hears that peer again.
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

/*
 * Returns whether the rate limit allows logging another loss of contact with this peer now.  If so,
 * counts that line against the limit.
 */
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

/*
 * Decides whether the loss of contact with a peer is logged now, and fills in *change accordingly.
 * If the rate limit forbids it, a later call for the same loss tries again.
 */
static void
tell_loss(ContactPeer *peer, ContactChange *change, uint64 now_ns)
{
	peer->is_told = take_line(peer, now_ns);
	change->is_worth_line = peer->is_told;
	change->untold = peer->untold;
	if (peer->is_told)
		peer->untold = 0;
}

/*
 * Updates the state of the contact with one peer.  Returns true, with *change filled in, if the
 * peer was lost or is back, or if a loss whose log message the rate limit has postponed may be
 * logged now.
 */
static bool
look_at_peer(ContactPeer *peer, const RaftView *view,
			 const RaftPeerView *seen, uint64 now_ns,
			 ContactChange *change)
{
	uint64		last_ns = seen->last_heard_ns;
	bool		is_reachable = diagnosis_reachable(view, seen, now_ns);

	/*
	 * For a peer that has not been heard since tracking began, count the
	 * silence from then, so that it is not reported as lost at once.
	 */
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

		/*
		 * Removed nodes neither send nor get messages, so do not track a peer
		 * if it or this node is not a member.
		 */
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
