/*-------------------------------------------------------------------------
 *
 * transition.h
 *		The one place where the state of the life cycle changes.
 *
 * For the failover worker; and for the postmaster, while no other process runs.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TRANSITION_H
#define PG_LEADER_TRANSITION_H

#include "shared/lifecycle_rules.h"

/*
 * Make and log the transition that these events bring about, and wake those who wait
 * for it.  False: there is none in the present state.
 */
extern bool transition_make(ServerSet events);

#endif							/* PG_LEADER_TRANSITION_H */
