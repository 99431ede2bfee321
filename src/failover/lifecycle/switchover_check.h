/*-------------------------------------------------------------------------
 *
 * switchover_check.h
 *		What has to hold before a primary ends any session for a switchover.
 *
 * The stages, in order: sessions start on the successor; enough nodes can log in there; it and
 * they receive WAL without delay, and it can serve the replication slots; a checkpoint, so that
 * this server is soon a standby; they replay without delay; the running transactions have had
 * their time.  Clients go on throughout, and the stages that change anything come last.  The
 * failover worker waits for nothing here but a rare flush of WAL.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SWITCHOVER_CHECK_H
#define PG_LEADER_SWITCHOVER_CHECK_H

#include "failover/server/turn.h"

/* Record the verdict, unless the ticker has asked for something else meanwhile. */
extern void switchover_check_conclude(const Switchover *switchover, SwitchoverVerdict verdict);

/* Refuse the switchover.  The reason is a sentence. */
extern void switchover_check_refuse(const Switchover *switchover, const char *reason);

/*
 * In each turn of a serving primary.  True: turn->life.switchover has passed all stages,
 * and its goal is SWITCHOVER_RESIGN.  Any other outcome is recorded here.
 */
extern bool switchover_check_advance(const Turn *turn);

/* Could the other nodes elect a primary, and confirm its commits, without this one? */
extern bool switchover_check_others_suffice(const PublishedState *published, int32 successor);

/* Are enough nodes still running to elect one of themselves, now or soon? */
extern bool switchover_check_others_remain(const PublishedState *published);

#endif							/* PG_LEADER_SWITCHOVER_CHECK_H */
