/*-------------------------------------------------------------------------
 *
 * health_watch.h
 *		A leader that makes no progress for its clients gives way, if that helps.
 *
 * This is the whole design; all of it runs in the ticker, which waits for none of it:
 *
 * 1. health_probes.h measures what the clients get, by probes that run in other processes.
 * 2. health.h finds any "trouble" (a step that makes no progress) in these measurements, and times it.
 * 3. When a trouble has lasted for a while, the leader's heartbeats ask the others whether they have one too.  They
 *    answer in their acknowledgements.  Otherwise they run no probe but that of standby_sessions.h.
 * 4. give_way.h decides, and health_words.h explains the decision in the note.
 * 5. The leader resigns, or if it still commits, has switchover_request.h hand over.
 *
 * What is merely slow is only reported; see slow_watch.h.
 *
 * The ticker does this, as the failover worker and the postmaster may hang on the very disk or log that is at fault.
 * A resignation needs no write, and the others elect without this node.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HEALTH_WATCH_H
#define PG_LEADER_HEALTH_WATCH_H

#include "pipeline/database.h"
#include "shared/published_state.h"

/*
 * Samples this server's health when that is due, and makes a leader give way if
 * another node would serve better.  To be called in each iteration of the
 * ticker's loop.
 */
extern void health_watch(Drive *drive, DatabaseCarryOut carry_out, const PublishedState *published);

/* Returns the node to which this leader wants to give way by a switchover, or RAFT_NO_NODE. */
extern int32 health_watch_successor(void);

/* Returns whether such a switchover to that node is still wanted. */
extern bool health_watch_prefers(int32 successor);

/* To be called when the core has decided to resign for this leader's trouble, before that is carried out. */
extern void health_watch_observe_resignation(void);

/* Puts the leader's question, or this follower's answer, into an outgoing message. */
extern void health_watch_tell(RaftMessage *message);

/*
 * Reads the leader's question, or a follower's answer, from a message that the
 * core has accepted.
 */
extern void health_watch_learn(const RaftMessage *message);

/*
 * Adjusts RAFT_FLAG_RANKS_LAST in an incoming message before the core sees it,
 * so that a leader in trouble is succeeded by a node that would serve better.
 */
extern void health_watch_rank(RaftMessage *message);

#endif							/* PG_LEADER_HEALTH_WATCH_H */
