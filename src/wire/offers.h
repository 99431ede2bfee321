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
 * What a copy lacks is the datagrams that this node sends, as these go only to the addresses of
 * its membership.  So a newer list of this node's cluster is held until one of these confirms it:
 *
 *	1.	A message from the same socket that has the list's stamp, and echoes this node's session.
 *		A message follows each offer.
 *	2.	The token of this node's own offers, in the answer of a node that has left the cluster by a
 *		force (pipeline/former_cluster.h).
 *	3.	If addresses have changed while this node was away, its datagrams may reach nobody.  Then a
 *		message with the list's stamp will do, if its sender has seen one of the last records that
 *		this node has written.  A member renews its record every second (raft/renewal.c), so what a
 *		copy has seen is soon out of date.  This holds only while the node hears no majority, only
 *		for a sender that it cannot ask, and never for a cluster's last membership.  A node that has
 *		lost its state has no such records, and counts for nothing, so it does without them.
 *
 * A list of another cluster needs no confirmation, as the core takes it only if nothing rests on
 * this node.  But a last membership is of no use to such a node, and has a term far ahead.
 *
 * A copy that takes over a member's address is that member, as far as any node can tell.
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

/* Fields are for offers.c only. */
typedef struct OfferTable
{
	int32_t		node_id;
	uint64_t	session;
	uint64_t	start_ns;
	uint64_t	heard_ns[RAFT_MAX_NODES];	/* of members; 0: never */
	RaftMembership held;		/* count 0: none */
	uint64_t	held_source;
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

/* For the pieces (pieces.h) of that session's offers, and of an answer to these.  Never 0. */
extern uint16_t offers_token(uint64_t session);
extern uint16_t offers_answer_token(uint16_t offer_token);

/* A list has come with that token.  "source" is the caller's digest of the sender's host and port. */
extern OfferVerdict offers_judge(OfferTable *table, const RaftMembership *own, const RaftMembership *list,
								 uint16_t token, uint64_t source);

/* For each message that session_check() has accepted. */
extern void offers_note_peer(OfferTable *table, const RaftMembership *own, const RaftMessage *message, uint64_t now_ns);

/* Is a list held that this node still lacks? */
extern bool offers_is_holding(OfferTable *table, const RaftMembership *own);

/*
 * While it is, for each message with a valid tag, from any address.  True: the list is confirmed,
 * and no longer held.
 */
extern bool offers_confirm(OfferTable *table, const RaftMembership *own, const RaftView *view,
						   const RaftMessage *message, uint64_t source, uint64_t now_ns);

/* Turn a list that a former cluster has offered into its last membership.  False: it needs no answer. */
extern bool offers_make_answer(RaftMembership *list, const FormerCluster *former);

#endif							/* OFFERS_H */
