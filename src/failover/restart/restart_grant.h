/*-------------------------------------------------------------------------
 *
 * restart_grant.h
 *		The primary's permission for one node at a time to restart.  See restart_grant.c.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_RESTART_GRANT_H
#define PG_LEADER_RESTART_GRANT_H

#include "shared/published_state.h"

/*
 * Asks the primary for permission to restart this node, and returns when the node may go down, which
 * it then has a minute to do.  Raises an error if the primary does not grant that in time, or if
 * "is_standby" is set and this node is elected meanwhile.  A canceled request lapses by itself.  For
 * backends.
 */
extern void restart_grant_await(bool is_standby);

/*
 * Like restart_grant_await(), for a node that something else is about to stop.  The node may also be a
 * primary or a witness.  It waits until deadline_ns at most.
 */
extern void restart_grant_await_stop(uint64 deadline_ns);

/*
 * The ticker calls restart_grant_watch() in each iteration of its loop, to pick up this node's request
 * and, on the leader, to decide on all requests.  It calls restart_grant_tell() to fill in each
 * message that it sends, and restart_grant_learn() to read each message that the Raft core has
 * accepted.
 */
extern void restart_grant_watch(const PublishedState *published);
extern void restart_grant_tell(RaftMessage *message);
extern void restart_grant_learn(const RaftMessage *message);

#endif							/* PG_LEADER_RESTART_GRANT_H */
