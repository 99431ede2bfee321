/*-------------------------------------------------------------------------
 *
 * restart_grant.h
 *		The primary's permission for one node at a time to restart.  See restart_grant.c.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_RESTART_GRANT_H
#define PG_LEADER_RESTART_GRANT_H

#include "pgtime.h"
#include "shared/published_state.h"

/*
 * Asks the primary for permission to restart this node, and returns when the node may go down, which
 * it then has a minute to do.  Raises an error if the primary does not grant that in time, or if
 * "is_standby" is set and this node is elected meanwhile.  A canceled request lapses by itself.  For
 * backends.
 */
extern void restart_grant_await(bool is_standby);

/*
 * Asks for the same permission for a node that something else is about to stop, which may also be a
 * primary or a witness.  This does not wait.  It returns NULL if the node may go down, and otherwise a
 * sentence that says why not; the caller then has to ask again within two seconds, with is_first false.
 * Raises an error if waiting cannot help.  The end of the session withdraws a request that has no grant.
 * With is_in_turn, the nodes go one after another even if all of them ask.  "deadline" is when the server
 * will be stopped without a grant, or 0 if that is not known.  It is only reported.
 */
extern const char *restart_grant_ask_to_stop(bool is_first, bool is_in_turn, pg_time_t deadline);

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
