/*-------------------------------------------------------------------------
 *
 * offers.h
 *		Decides whose member lists a node takes: those of its cluster's nodes, but not those of their copies.
 *
 * These functions are pure, as those of session.h are.  In the extension, the receiver owns the only
 * table.
 *
 * A node "offers" its member list by sending it to a peer.  A list's "stamp" is its term and version.
 * A "force" (pg_leaderctl recover) replaces a cluster by a new one, and so "gives up" the old
 * cluster, whose "last membership" then lets no node campaign.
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
 * its membership.  So a newer list of this node's cluster is pending until one of these confirms it:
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
 * A node that has left a cluster for one that has replaced it sends that cluster's offers back
 * unchanged, with the token of an answer.  This "echo" shows that it still runs, so that no second
 * node is forced (raft/force.c).  Versions up to 0.6 ignore an echo, as its list is not newer.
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
 * For rule 3: the number of state records by which a node may be ahead of the last one that a member
 * has seen.  A node goes on renewing its record for three seconds after it was cut off, and each start
 * writes a record, too.
 */
#define OFFERS_GENERATION_SLACK		12

/* A token, a challenge or an offer counts as fresh for this long. */
#define OFFERS_FRESH_NS				UINT64_C(3000000000)

/* The list that awaits confirmation, and the facts that are needed to confirm it.  Private to offers.c. */
typedef struct OfferTable
{
	int32_t		node_id;
	uint64_t	session;
	uint64_t	start_ns;
	uint64_t	heard_ns[RAFT_MAX_NODES];	/* when each member was last
											 * heard; 0 if never */
	RaftMembership pending;		/* the unconfirmed list; its count is 0 if
								 * there is none */
	uint64_t	pending_source;
	uint64_t	pending_ns;		/* when the pending list was last offered */
	uint16_t	token;			/* the token in this node's offers */
	uint64_t	token_ns;		/* when the token was drawn */
	uint64_t	challenge;		/* the challenge of rule 1; 0 if none yet */
	uint64_t	challenge_ns;	/* when the challenge was drawn */
} OfferTable;

typedef enum OfferVerdict
{
	OFFER_IGNORED = 0,			/* this node has no use for the list */
	OFFER_PENDING,				/* the list awaits confirmation, in place of
								 * any list pending before */
	OFFER_TAKEN,				/* the caller passes the list to the core */
	OFFER_ECHOED				/* the caller reports the sender's departure */
} OfferVerdict;

/* What a node remembers of a cluster that it has left by a force. */
typedef struct FormerCluster
{
	int32_t		forced_id;
	uint64_t	incarnation;	/* the forced node's incarnation in that
								 * cluster */
	uint64_t	term;			/* the term of the force */
} FormerCluster;

/* Sets up an empty table, and derives the first token from the node's session. */
extern void offers_init(OfferTable *table, int32_t node_id, uint64_t session, uint64_t now_ns);

/*
 * Returns the token for the pieces (pieces.h) of this node's offers, which is never 0.  offers_judge()
 * may change the token.
 */
extern uint16_t offers_token(const OfferTable *table);

/* Returns the token for the answer to an offer that had "offer_token".  The result is never 0. */
extern uint16_t offers_answer_token(uint16_t offer_token);

/*
 * Decides whether a list that has arrived with that token is taken, pending until it is confirmed, or
 * ignored.  "own" is this node's membership, "source" is from session_digest_source(), and "draw" is a
 * random number.
 */
extern OfferVerdict offers_judge(OfferTable *table, const RaftMembership *own, const RaftMembership *list,
								 uint16_t token, uint64_t source, uint64_t now_ns, uint64_t draw);

/*
 * Returns true if a node with the membership "own" has to echo an offered list.  "has_left" says that it
 * remembers having left the list's cluster by a force.
 */
extern bool offers_needs_echo(const RaftMembership *own, const RaftMembership *list, bool has_left);

/* Returns true if the token is that of an offer.  An answer is never echoed. */
extern bool offers_is_offer_token(uint16_t token);

/* Notes that a member was heard.  To be called for each message that session_check() has accepted. */
extern void offers_observe_peer(OfferTable *table, const RaftMembership *own, const RaftMessage *message,
								uint64_t now_ns);

/* Returns true if a list awaits confirmation.  Drops the pending list if it is no longer newer than "own". */
extern bool offers_is_holding(OfferTable *table, const RaftMembership *own);

/*
 * To be called while a list is pending, for each message with a valid tag, from any address.
 * "is_accepted" says that session_check() has accepted the message.  Returns true if the message
 * confirms the list, which is then no longer pending.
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

/*
 * Turns a list that a replaced cluster has offered into that cluster's last membership, which is sent
 * back as the answer.  Returns false if the list needs no answer.
 */
extern bool offers_make_answer(RaftMembership *list, const FormerCluster *former);

#endif							/* OFFERS_H */
