/*-------------------------------------------------------------------------
 *
 * lost_peers.h
 *		Tracks when this node loses contact with a peer, and when it hears that peer again.
 *
 * Only the ticker uses this.  A peer is lost when diagnosis_reachable() is false for it, as in the
 * views.  The ticker is not woken for the check.  It checks when it wakes anyway, at most twice a
 * second, or as soon as a message arrives from a lost peer.
 *
 * Each change is returned to the caller, with a flag that says whether to log it.  A flapping link
 * gets a few lines a minute, and beyond that, brief losses are only counted.  A loss that lasts is
 * logged as soon as the limit allows, so the last line about a peer always comes to match its
 * state.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOST_PEERS_H
#define PG_LEADER_LOST_PEERS_H

#include "raft/raft.h"

/* At most CONTACT_LINES losses of one peer are logged within CONTACT_LINES_NS. */
#define CONTACT_LINES			3
#define CONTACT_LINES_NS		(UINT64CONST(60) * 1000000000)

typedef enum ContactEvent
{
	CONTACT_LOST = 1,
	CONTACT_BACK,
	CONTACT_STILL_LOST			/* no change, but the postponed line about the
								 * loss may be logged now */
} ContactEvent;

typedef struct ContactChange
{
	ContactEvent event;
	int32		peer_id;
	bool		is_first;		/* the peer had not been heard since the
								 * ticker's start */
	uint64		silent_ns;		/* how long the peer is, or was, silent */
	bool		is_worth_line;
	uint64		untold;			/* losses since the last line that were not
								 * logged */
} ContactChange;

/* The state of the contact with one peer. */
typedef struct ContactPeer
{
	uint64		start_ns;		/* since when the node is a peer; 0: it is
								 * none */
	bool		is_lost;
	bool		is_told;		/* the current loss has been logged */
	bool		was_heard;		/* the peer was heard at least once */
	uint64		silent_since_ns;	/* if lost: when it was last heard, or
									 * start_ns */
	uint64		told_ns[CONTACT_LINES]; /* ring of the times when losses were
										 * logged; 0: unused */
	int			next_told;		/* index of the oldest time in told_ns */
	uint64		untold;
} ContactPeer;

/* The state of the contact with all peers.  Only lost_peers.c uses the fields. */
typedef struct Contact
{
	int32		node_id;
	uint64		next_look_ns;
	int32		next_peer;		/* the peer with which a scan in progress
								 * continues */
	ContactPeer peers[RAFT_MAX_NODES];
} Contact;

/* Initializes the tracking when the ticker starts. */
extern void lost_peers_begin(Contact *contact, int32 node_id, uint64 now_ns);

/*
 * Notes that a message has arrived from a peer.  If that peer is lost, the next
 * lost_peers_next_change() checks at once.
 */
extern void lost_peers_heard(Contact *contact, int32 peer_id);

/*
 * Stores in *change the next peer that was lost or is back.  Returns false if there are no more
 * changes for now.
 */
extern bool lost_peers_next_change(Contact *contact, const RaftNode *node,
								   uint64 now_ns, ContactChange *change);

#endif							/* PG_LEADER_LOST_PEERS_H */
