/*-------------------------------------------------------------------------
 *
 * switchover_check.h
 *		Checks what has to hold before a primary ends any session for a switchover.
 *
 * The checks go through these stages, in order:
 *
 * 1. No restart of another node is under way.
 * 2. Sessions start on the successor.
 * 3. Enough nodes can log in at the successor.
 * 4. This server could start again (start_trial.h).
 * 5. The successor and these nodes receive WAL without delay, and it can serve the replication slots.
 * 6. This server makes a checkpoint, so that it is soon back as a standby.
 * 7. The successor and these nodes replay WAL without delay.
 * 8. The running transactions have had their time to finish.
 *
 * Clients go on working throughout, and the stages that change anything come last.  The failover worker
 * blocks on nothing here, except for a rare flush of WAL.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SWITCHOVER_CHECK_H
#define PG_LEADER_SWITCHOVER_CHECK_H

#include "failover/server/turn.h"

/*
 * Records the verdict on a switchover and wakes the ticker, unless the ticker has begun another attempt
 * meanwhile.
 */
extern void switchover_check_conclude(const Switchover *switchover, SwitchoverVerdict verdict);

/* Refuses the switchover, and puts the reason, which is a sentence, into the log and the note. */
extern void switchover_check_refuse(const Switchover *switchover, const char *reason);

/*
 * Advances the checks of the switchover in turn->life.switchover as far as possible.  Returns true if it has
 * passed all stages and its goal is SWITCHOVER_RESIGN, so that the caller is to carry it out.  Any other
 * outcome is recorded here.  To be called in each turn of a serving primary.
 */
extern bool switchover_check_advance(const Turn *turn);

/* Returns whether a session has asked for the switchover, and has named the successor. */
extern bool switchover_check_names_successor(const Turn *turn);

/* Returns whether the other nodes could elect the successor, and confirm its commits, without this node. */
extern bool switchover_check_others_suffice(const PublishedState *published, int32 successor);

/* Returns whether enough other nodes are still running to elect one of themselves, now or soon. */
extern bool switchover_check_others_remain(const PublishedState *published);

#endif							/* PG_LEADER_SWITCHOVER_CHECK_H */
