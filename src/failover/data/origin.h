/*-------------------------------------------------------------------------
 *
 * origin.h
 *		Keeps the record of who has written the data directory.
 *
 * The record is the rest of the line in TIMELINE_FILE.  The verdict is in
 * FailoverState.origin; data_check.h acts on it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ORIGIN_H
#define PG_LEADER_ORIGIN_H

#include "failover/data/origin_rules.h"

/*
 * Postmaster, before anything in the data directory changes: judge the data, and
 * record that, as recovery destroys the evidence.  A clean stop is recorded, too.
 * True: pg_control was changed, and the server has to restart.
 */
extern bool origin_begin(void);

/* A single-user server that is killed leaves no other evidence. */
extern void origin_enter_single_user_mode(void);

/* The rest is for the failover worker, and durable when it returns. */

/* Recovery has reached the end of WAL, on this timeline: the data is the node's. */
extern void origin_accept(TimeLineID timeline);

/* The data is not what it seemed to be at the start. */
extern void origin_reject(Origin origin);

/* Before the server is asked for promotion. */
extern void origin_grant(TimeLineID timeline);

/* Before a primary's shutdown checkpoint, as the postmaster may be killed after it. */
extern void origin_note_shutdown(void);

/* Replay has met a damaged record.  False: it has before, at the same place. */
extern bool origin_note_damage(XLogRecPtr position);

#endif							/* PG_LEADER_ORIGIN_H */
