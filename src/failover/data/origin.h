/*-------------------------------------------------------------------------
 *
 * origin.h
 *		Keeps the record of who has written the data directory.
 *
 * The record (OriginRecord) is the rest of the line in TIMELINE_FILE.  The verdict, which is called
 * the data's *origin*, is published in Lifecycle.origin, and data_check.h acts on it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ORIGIN_H
#define PG_LEADER_ORIGIN_H

#include "access/xlogdefs.h"
#include "failover/data/origin_rules.h"
#include "failover/data/outside_loss.h"

/*
 * Judges who has written the data, and records the verdict, because recovery will destroy the evidence.  Also
 * arranges that a clean stop is recorded.  Returns true if it has changed pg_control, in which case the server
 * has to restart.  For the postmaster, before anything in the data directory changes.
 */
extern bool origin_begin(void);

/*
 * Records that a server without pg_leader has run on the data.  A single-user server does so at its start, as
 * it would leave no other evidence if it were killed.
 */
extern void origin_enter_single_user_mode(void);

/*
 * Returns the part of a rejoin's loss that the cluster has not written.  The data is judged afresh, because a rejoin
 * precedes origin_begin(), and may have been planned before another server ran.
 */
extern OutsideLoss origin_assess_loss(const RejoinLoss *loss);

/* The remaining functions are for the failover worker.  What they record is durable when they return. */

/*
 * Records that the data is accepted as this node's own, after recovery has reached the end of its WAL at the
 * given position.
 */
extern void origin_accept(TimeLineID timeline, XLogRecPtr end);

/*
 * Records and publishes a new verdict, if a later check shows that the data is not what it seemed to be at the
 * start.
 */
extern void origin_reject(Origin origin);

/*
 * Records that this server is about to be promoted to the given timeline by pg_leader, so that the next start
 * does not take that for a manual promotion.
 */
extern void origin_grant(TimeLineID timeline);

/*
 * Records that a primary's shutdown has begun.  This must precede the shutdown checkpoint, since the
 * postmaster may be killed after that checkpoint, before it can record a clean stop.
 */
extern void origin_observe_shutdown(void);

/*
 * Records that replay has met a damaged record at the given position.  Returns false if the same position was
 * recorded before.  "follows_leader" says that replay has got there through WAL from the leader.
 */
extern bool origin_observe_damage(XLogRecPtr position, bool follows_leader);

#endif							/* PG_LEADER_ORIGIN_H */
