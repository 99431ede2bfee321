/*-------------------------------------------------------------------------
 *
 * contact.h
 *		Finds out whether the other nodes can reach this one at its current address.  See contact.c.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONTACT_H
#define PG_LEADER_CONTACT_H

#include "shared/published_state.h"

/*
 * The ticker calls contact_watch() in each iteration of its loop, to update this node's state of
 * contact.  It calls contact_tell() to fill in each message that it sends, and contact_learn() to read
 * each message that the Raft core has accepted.
 */
extern void contact_watch(const PublishedState *published);
extern void contact_tell(RaftMessage *message);
extern void contact_learn(const RaftMessage *message);

/*
 * Returns whether that follower has reported that it is not in touch with some node that the leader
 * hears.  For the leader's ticker.
 */
extern bool contact_is_lacking(int32 node_id);

/*
 * Returns whether this node has been in touch with all nodes that are up, and has not been cut off
 * since.  Any process may call this.
 */
extern bool contact_is_known(void);

/*
 * Returns whether this node lacks a primary only because a failover is under way.  Any process may
 * call this.
 */
extern bool contact_awaits_failover(const PublishedState *published);

#endif							/* PG_LEADER_CONTACT_H */
