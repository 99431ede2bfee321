/*-------------------------------------------------------------------------
 *
 * lost_majority.h
 *		Recognizes that "pg_leaderctl setup" would wait in vain for a cluster whose hosts were rebuilt.
 *
 * A rebuilt host needs a primary in order to become a node again, and a primary needs a majority of the votes.  A host
 * that is merely down may return.  But one that answers a roll call is known to have no node.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_LOST_MAJORITY_H
#define CTL_LOST_MAJORITY_H

#include "bin/setup/dead_end.h"
#include "bin/setup/sighting.h"

/*
 * Returns the dead end if, by the last roll call, too few voters of the leaderless node are left for an election.
 * Otherwise returns NULL.
 */
extern const DeadEnd *ctl_lost_majority_find(const Run *run, const Leaderless *node);

#endif							/* CTL_LOST_MAJORITY_H */
