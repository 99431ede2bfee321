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
 * Makes the transition that the given events cause in the present state, logs it, and wakes the processes
 * that wait for a change of state.  Returns false if these events cause no transition.
 */
extern bool transition_make(ServerSet events);

#endif							/* PG_LEADER_TRANSITION_H */
