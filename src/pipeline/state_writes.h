/*-------------------------------------------------------------------------
 *
 * state_writes.h
 *		When the ticker writes the state file, and what it makes of the outcome.
 *
 * For the ticker alone.  state/state_process.h does the writing.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATE_WRITES_H
#define PG_LEADER_STATE_WRITES_H

#include "pipeline/drive.h"

/* The state has just been loaded. */
extern void state_writes_begin(uint64 now_ns);

/*
 * DRIVE_WRITE: make the record durable, and tell the core whether that went well.  If that takes
 * long, "keep_alive" is called again and again, and has to do what drive_keep_alive() says.
 */
extern void state_writes_persist(Drive *drive, void (*keep_alive) (void));

/* How long a sync of the state file takes, if that is steadily slow; otherwise 0. */
extern uint64 state_writes_slow_sync_ns(uint64 now_ns);

/* Puts the present duration of a sync into an acknowledgement, for the leader's estimate of a failover. */
extern void state_writes_tell(RaftMessage *message);

/*
 * Between two turns: take the result of the last renewal, or begin the next.  This
 * never waits for the disk, and is not worth a wake-up of its own.  drive_next() goes
 * on after it.
 */
extern void state_writes_renew(Drive *drive, uint64 now_ns);

/* False if it was deleted or replaced.  Looks once a second. */
extern bool state_writes_file_is_in_place(uint64 now_ns);

/* Have the second copy of the record written, if that is due.  Never waits for the disk. */
extern void state_writes_mirror(uint64 now_ns);

/* When the last two have to be called again. */
extern uint64 state_writes_next_deadline(void);

#endif							/* PG_LEADER_STATE_WRITES_H */
