/*-------------------------------------------------------------------------
 *
 * state_writes.h
 *		Schedules the ticker's writes of the state file, and handles their
 *		results.
 *
 * For the ticker only.  A "turn" is one iteration of its main loop.
 * state/state_process.h does the writing.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATE_WRITES_H
#define PG_LEADER_STATE_WRITES_H

#include "pipeline/drive.h"

/* Initializes this module.  To be called when the state has just been loaded. */
extern void state_writes_begin(uint64 now_ns);

/*
 * Carries out a DRIVE_WRITE: makes the record durable, and reports the result
 * to the core.  If the write takes long, "keep_alive" is called repeatedly,
 * and has to do what drive_keep_alive() describes.
 */
extern void state_writes_persist(Drive *drive, void (*keep_alive) (void));

/* Returns how long a sync of the state file takes if that is consistently slow, and otherwise 0. */
extern uint64 state_writes_slow_sync_ns(uint64 now_ns);

/* Puts the present duration of a sync into an acknowledgement, for the leader's estimate of a failover. */
extern void state_writes_tell(RaftMessage *message);

/*
 * Takes the result of the last renewal of the record, or begins the next.
 * Call this between two turns, and continue with drive_next().  It never waits
 * for the disk, and needs no wake-up of its own.
 */
extern void state_writes_renew(Drive *drive, uint64 now_ns);

/*
 * Returns false if the state file was deleted or replaced.  The file is checked once a second, without
 * waiting for the disk, so the result of a check is returned by a later call.
 */
extern bool state_writes_file_is_in_place(uint64 now_ns);

/* Has the second copy of the record written, if that is due.  This never waits for the disk. */
extern void state_writes_mirror(uint64 now_ns);

/*
 * Returns when state_writes_file_is_in_place() and state_writes_mirror() have
 * to be called again.
 */
extern uint64 state_writes_next_deadline(void);

#endif							/* PG_LEADER_STATE_WRITES_H */
