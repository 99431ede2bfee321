/*-------------------------------------------------------------------------
 *
 * health_watch.h
 *		A leader that serves its clients badly resigns, if that helps.
 *
 * This is the whole design; all of it runs in the ticker, which waits for none of it:
 *
 * 1. health_probes.h measures what the clients get, by probes that run in other processes.
 * 2. health.h finds any "trouble" (a step that fails or is slow) in these measurements, and times it.
 * 3. When a trouble has lasted for a while, the leader's heartbeats ask the others to measure themselves in the same
 *    way.  They answer in their acknowledgements.  Otherwise they run no probe but that of standby_sessions.h.
 * 4. give_way.h decides, and health_words.h explains the decision in the note.
 *
 * The ticker does this, as the failover worker and the postmaster may hang on the very disk or log that is at fault.
 * A resignation needs no write, and the others elect without this node.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HEALTH_WATCH_H
#define PG_LEADER_HEALTH_WATCH_H

#include "pipeline/database.h"

/*
 * Samples this server's health when that is due, and makes a leader resign if
 * another node would serve better.  To be called in each iteration of the
 * ticker's loop.
 */
extern void health_watch(Drive *drive, DatabaseCarryOut carry_out);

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
