/*-------------------------------------------------------------------------
 *
 * contact_rules.h
 *		The rules that say whether a follower is in touch with the other nodes, and whether it only
 *		awaits a failover.
 *
 * The functions depend on their arguments alone. contact.c has the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONTACT_RULES_H
#define PG_LEADER_CONTACT_RULES_H

#include "shared/lifecycle_state.h"

typedef struct ContactFacts
{
	uint64		now_ns;
	uint64		patience_ns;	/* time after which a silent node counts as
								 * down */
	uint64		election_ns;	/* time after which all nodes have noticed a
								 * dead leader */
	uint64		followed_ns;	/* when this node last kept up with a primary;
								 * 0: never */
	bool		leads;
	bool		hears_leader;
	bool		hears_primary;	/* that leader has been promoted */
	bool		hears_majority; /* the nodes that it hears are a majority, if
								 * it counts itself */
	bool		others_have_leader; /* a peer follows a leader that this node
									 * does not hear */

	/*
	 * These count the nodes with a vote, other than this one and the leader.
	 */
	int			in_touch;		/* those that are in touch with this node */
	int			heard_by_leader;
} ContactFacts;

/* Returns whether the leader hears more nodes with a vote than this node is in touch with. */
extern bool contact_rules_misses_peer(const ContactFacts *facts);

/* Returns the node's new state of contact, given the previous state and the current facts. */
extern ContactState contact_rules_advance(ContactState contact, const ContactFacts *facts);

#endif							/* PG_LEADER_CONTACT_RULES_H */
