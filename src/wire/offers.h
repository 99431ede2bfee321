/*-------------------------------------------------------------------------
 *
 * offers.h
 *		Whose member lists a node takes: those of its cluster's nodes, and not those of their copies.
 *
 * Pure, as session.h is.  In the extension the receiver owns the one table.
 *
 * A snapshot of a member's disk has all that the member has: the secret, the incarnation, even
 * the inode numbers.  Copies that hear each other elect leaders, change their membership, or give
 * it up by a force, and offer the result to every node that is silent to them.  Neither a
 * signature nor a stamp tells such a list from a real one.  Nor does the source address, which a
 * member changes when it moves, and which a copy shares if it runs behind a member's host.
 *
 * A copy that is resumed with its memory also knows every session and token that its original had
 * heard.  So knowing a long-lived value proves nothing.
 *
 * What a copy lacks is the datagrams that this node sends now, as these go only to the addresses of
 * its membership.  So a newer list of this node's cluster is held until one of these confirms it:
 *
 *	1.	A message with the list's stamp, from the same socket, if that socket has proved that it
 *		receives at a member's address.  A message follows each offer.  Usually session.h has that
 *		proof already, and accepts the message.  If the socket is on another host than the member,
 *		this node sends a fresh challenge to the member's address, and the answer confirms the list.
 *	2.	The token of this node's own offers, in the answer of a node that has left the cluster by a
 *		force (pipeline/former_cluster.h).  Only a fresh token counts.  An answer with an old one
 *		makes this node draw a new token, which goes out with its next offer.
 *	3.	If addresses have changed while this node was away, its datagrams may reach nobody.  Then a
 *		message with the list's stamp will do, if its sender has seen one of the last records that
 *		this node has written.  A member renews its record every second (raft/renewal.c), so what a
 *		copy has seen is soon out of date.  This holds only while the node hears no majority, only
 *		for a sender that it cannot ask, only while the list is still being offered, and never for
 *		a cluster's last membership.  A node that has lost its state has no such records, and counts
 *		for nothing, so it does without them.
 *
 * A list of another cluster needs no confirmation, as the core takes it only if nothing rests on
 * this node.  But a last membership is of no use to such a node, and has a term far ahead.
 *
 * Two cases remain, in which no node can tell a copy from a member.  One is a copy that takes over
 * a member's address; with the member's memory, sending from its address and port is enough.  The
 * other is rule 3: a copy that was taken just before this node was cut off, and has then changed
 * its membership, has done exactly what a real member may have done.
 *
 *-------------------------------------------------------------------------
 */
#ifndef OFFERS_H
#define OFFERS_H

#include "raft/raft.h"

/*
 * For rule 3: by so many records a node may be ahead of what a member remembers of it.  It goes
 * on renewing for three seconds after it was cut off, and each start writes, too.
 */
#define OFFERS_GENERATION_SLACK		12

/* For so long, a token, a challenge or an offer is fresh. */
#define OFFERS_FRESH_NS				UINT64_C(3000000000)

/* Fields are for offers.c only. */
typedef struct OfferTable
{
	int32_t		node_id;
	uint64_t	session;
	uint64_t	start_ns;
	uint64_t	heard_ns[RAFT_MAX_NODES];	/* of members; 0: never */
	RaftMembership held;		/* count 0: none */
	uint64_t	held_source;
	uint64_t	held_ns;		/* when that list was last offered */
	uint16_t	token;			/* of this node's offers */
	uint64_t	token_ns;		/* when it was drawn */
	uint64_t	challenge;		/* for rule 1; 0: none yet */
	uint64_t	challenge_ns;	/* when it was drawn */
} OfferTable;

typedef enum OfferVerdict
{
	OFFER_IGNORED = 0,			/* this node has no use for it */
	OFFER_HELD,					/* in place of any that was held before */
	OFFER_TAKEN					/* feed it to the core */
} OfferVerdict;

/* What a node remembers of a cluster that it has left by a force. */
typedef struct FormerCluster
{
	int32_t		forced_id;
	uint64_t	incarnation;	/* that the forced node had there */
	uint64_t	term;			/* of the force */
} FormerCluster;

extern void offers_init(OfferTable *table, int32_t node_id, uint64_t session, uint64_t now_ns);

/*
 * Returns the token for the pieces (pieces.h) of this node's offers, which offers_judge() may change;
 * and the token of an answer to an offer.  Neither is ever 0.
 */
extern uint16_t offers_token(const OfferTable *table);
extern uint16_t offers_answer_token(uint16_t offer_token);

/*
 * Judges a list that has come with that token.  "source" is from session_digest_source(), and
 * "draw" is a random number.
 */
extern OfferVerdict offers_judge(OfferTable *table, const RaftMembership *own, const RaftMembership *list,
								 uint16_t token, uint64_t source, uint64_t now_ns, uint64_t draw);

/* For each message that session_check() has accepted. */
extern void offers_note_peer(OfferTable *table, const RaftMembership *own, const RaftMessage *message, uint64_t now_ns);

/* Is a list held that this node still lacks? */
extern bool offers_is_holding(OfferTable *table, const RaftMembership *own);

/*
 * To be called while a list is held, for each message with a valid tag, from any address.
 * "is_accepted" says that session_check() has accepted the message.  Returns true if the message
 * confirms the list, which is then no longer held.
 */
extern bool offers_confirm(OfferTable *table, const RaftMembership *own, const RaftView *view,
						   const RaftMessage *message, bool is_accepted, uint64_t source, uint64_t now_ns);

/*
 * To be called for a message that has not confirmed the list, and comes from another host than its
 * sender's.  Returns the challenge to send to that member (session_make_probe()), or 0 if an answer
 * would not help.  "draw" is a random number.
 */
extern uint64_t offers_challenge(OfferTable *table, const RaftMessage *message, uint64_t source,
								 uint64_t now_ns, uint64_t draw);

/* Turn a list that a former cluster has offered into its last membership.  False: it needs no answer. */
extern bool offers_make_answer(RaftMembership *list, const FormerCluster *former);

#endif							/* OFFERS_H */
