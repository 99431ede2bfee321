/*-------------------------------------------------------------------------
 *
 * demote.h
 *		The actions by which a server begins its next life, as a standby.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DEMOTE_H
#define PG_LEADER_DEMOTE_H

#include "failover/lifecycle/turn.h"

/* May a rejoin begin, with the present leader as its source? */
extern bool demote_may_rejoin(const Turn *turn);

/* "marking": once the data is marked, plan the rejoin if there is to be one. */
extern long demote_await_mark(const Turn *turn);

/* "restarting" and "demoting"; does not return. */
extern long demote_restart(const Turn *turn);

#endif							/* PG_LEADER_DEMOTE_H */
