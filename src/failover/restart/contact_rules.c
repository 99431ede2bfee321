/*-------------------------------------------------------------------------
 *
 * contact_rules.c
 *		The rules that say whether a follower is in touch with the other nodes, and whether it only
 *		awaits a failover.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/restart/contact_rules.h"
#include "port/clock.h"

bool
contact_rules_misses_peer(const ContactFacts *facts)
{
	return facts->hears_leader && facts->in_touch < facts->heard_by_leader;
}

/*
 * Returns whether this node lacks a primary only because the cluster has none.  The node must have
 * kept up with the last primary until that was lost.  If the other nodes still have a leader after the
 * time of an election, the fault is this node's own, and the result is false.
 */
static bool
awaits_failover(const ContactState *contact, const ContactFacts *facts)
{
	uint64		was_well_ns = Max(facts->followed_ns, contact->awaited_failover_ns);

	if (facts->leads || facts->hears_primary || !facts->hears_majority || facts->followed_ns == 0 ||
		clock_elapsed_ns(was_well_ns, facts->now_ns) > 2 * facts->patience_ns)
		return false;
	return !facts->others_have_leader ||
		clock_elapsed_ns(facts->followed_ns, facts->now_ns) <= facts->election_ns + facts->patience_ns;
}

ContactState
contact_rules_advance(ContactState contact, const ContactFacts *facts)
{
	if (facts->leads || (facts->hears_leader && !contact_rules_misses_peer(facts)))
		contact.is_known = true;
	else if (!facts->hears_leader && !facts->hears_majority)
		contact.is_known = false;
	if (awaits_failover(&contact, facts))
		contact.awaited_failover_ns = facts->now_ns;
	return contact;
}
