/*-------------------------------------------------------------------------
 *
 * await.h
 *		Waits until the local node has reached some state, and tells what it waits for.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_AWAIT_H
#define CTL_AWAIT_H

#include "bin/node/node_setup.h"

/* "status" is the row of pg_leader_status. */
typedef bool (*CtlReached) (const PGresult *status, void *about);

/*
 * Asks as the role of the nodes, or else as a superuser; also across restarts.  Fails if
 * the server ends, or makes no progress for --timeout.  "goal" completes "the node does not".
 * Returns the connection.
 */
extern PGconn *ctl_await(const CtlSetup *setup, bool as_node, const char *goal, CtlReached reached, void *about);

#endif							/* CTL_AWAIT_H */
