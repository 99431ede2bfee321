/*-------------------------------------------------------------------------
 *
 * contact.h
 *		Whether the other nodes can count on this one at its present address.  See contact.c.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONTACT_H
#define PG_LEADER_CONTACT_H

#include "shared/published_state.h"

/* Ticker: in each turn, for each message that is sent, and for each that the core has accepted. */
extern void contact_watch(const PublishedState *published);
extern void contact_tell(RaftMessage *message);
extern void contact_learn(const RaftMessage *message);

/* Ticker of a leader: does that follower say that it misses a node which this one hears? */
extern bool contact_is_lacking(int32 node_id);

/* Any process: has this follower been in touch with all nodes that are up? */
extern bool contact_is_known(void);

/* Any process: does it lack a primary only because a failover is under way? */
extern bool contact_awaits_failover(const PublishedState *published);

#endif							/* PG_LEADER_CONTACT_H */
