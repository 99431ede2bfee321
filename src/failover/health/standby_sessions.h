/*-------------------------------------------------------------------------
 *
 * standby_sessions.h
 *		Lets a standby find out whether sessions start on its server, which affects whether it may
 *		take over.
 *
 * The standby runs a canary session (session_probe.h) only if a client's session has failed or started
 * late, or if a switchover is about to choose this node.  So an idle standby runs none.  As long as
 * the canaries fail or are slow, they are repeated, and the node reports RAFT_MISFIT_SESSIONS.
 *
 * Before a switchover, all nodes are asked to log in at the successor (failover/peer/peer_login.h).
 * The successor itself answers that request with the result of its canary.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STANDBY_SESSIONS_H
#define PG_LEADER_STANDBY_SESSIONS_H

#include "raft/raft.h"

/*
 * Starts and collects a standby's canary sessions, and publishes their result.  The ticker calls this
 * in each iteration of its loop.  "is_probe_busy" says that health_watch.h is using the session probe,
 * in which case no canary is run here.
 */
extern void standby_sessions_watch(const RaftView *view, bool is_probe_busy, uint64 now_ns);

#endif							/* PG_LEADER_STANDBY_SESSIONS_H */
