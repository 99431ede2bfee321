/*-------------------------------------------------------------------------
 *
 * contact_rules.h
 *		When the other nodes can count on a follower.
 *
 * A function of the facts alone.  contact.c has the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONTACT_RULES_H
#define PG_LEADER_CONTACT_RULES_H

#include "shared/lifecycle_state.h"

typedef struct ContactFacts
{
	uint64		now_ns;
	uint64		patience_ns;	/* after which a silent node counts as down */
	uint64		election_ns;	/* after which all have given up a dead leader */
	uint64		followed_ns;	/* when this node last kept up with a primary;
								 * 0: never */
	bool		leads;
	bool		hears_leader;
	bool		hears_primary;	/* that leader has been promoted */
	bool		hears_majority; /* with its own vote */
	bool		others_have_leader; /* a peer follows one that this node does
									 * not hear */

	/* Nodes with a vote, other than this one and the leader. */
	int			in_touch;		/* with this node */
	int			heard_by_leader;
} ContactFacts;

/* Is there a node with a vote that the leader hears, and this node does not? */
extern bool contact_rules_misses_peer(const ContactFacts *facts);

extern ContactState contact_rules_advance(ContactState contact, const ContactFacts *facts);

#endif							/* PG_LEADER_CONTACT_RULES_H */
