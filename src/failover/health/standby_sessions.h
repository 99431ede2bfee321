/*-------------------------------------------------------------------------
 *
 * standby_sessions.h
 *		A standby finds out whether sessions start on its server, for the verdict on it.
 *
 * It runs a trial session (session_probe.h) only if a client's session has failed or started late, or if
 * a switchover is about to choose this node.  As long as the trials fail or are slow, they are repeated,
 * and the node has RAFT_MISFIT_SESSIONS.  So an idle standby runs none.
 *
 * A switchover has all nodes log in at the successor (failover/peer/peer_login.h).  The successor
 * answers that question with the outcome of its trial.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STANDBY_SESSIONS_H
#define PG_LEADER_STANDBY_SESSIONS_H

#include "raft/raft.h"

/* Each turn of the ticker.  "is_probe_busy": health_watch.h is using the probe of sessions. */
extern void standby_sessions_watch(const RaftView *view, bool is_probe_busy, uint64 now_ns);

#endif							/* PG_LEADER_STANDBY_SESSIONS_H */
