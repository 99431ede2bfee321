/*-------------------------------------------------------------------------
 *
 * recovery_conflict.h
 *		What the startup process of a standby waits for, and how to cancel the
 *		query that holds it up.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_RECOVERY_CONFLICT_H
#define PG_LEADER_RECOVERY_CONFLICT_H

#include "internals/process_table.h"
#include "nodes/pg_list.h"

typedef enum ConflictKind
{
	CONFLICT_WITH_LOCK,
	CONFLICT_WITH_SNAPSHOT,
	CONFLICT_WITH_TABLESPACE,
	CONFLICT_WITH_BUFFER_PIN
} ConflictKind;

/*
 * Returns the process ID of the startup process if it sleeps until certain transactions have ended, and then
 * sets "kind" to CONFLICT_WITH_SNAPSHOT or CONFLICT_WITH_TABLESPACE.  Otherwise it returns 0, and leaves
 * "kind" as it is.  It takes no lock.
 */
extern pid_t recovery_conflict_find_sleeper(ConflictKind *kind);

/*
 * Does the startup process wait for a lock on a relation, or for a buffer's
 * pin?  Neither function takes a lock.
 */
extern bool recovery_conflict_awaits_lock(void);
extern bool recovery_conflict_awaits_pin(void);

/* Returns a list of integers: the IDs of the processes that hold a lock for which the startup process waits. */
extern List *recovery_conflict_list_lock_holders(void);

/*
 * Does the startup process wait until each process has accepted a barrier?  It does so when it replays the removal of
 * a database or a tablespace.  From 19 on it also does when logical decoding is turned on, and at the end of recovery.
 * This takes no lock.
 */
extern bool recovery_conflict_awaits_barrier(void);

/* Is that process in a wait for its client, or for a program, during which it accepts no barrier? */
extern bool recovery_conflict_awaits_client(const ServerProcess *process);
extern bool recovery_conflict_awaits_program(const ServerProcess *process);

/* Signals a backend as the startup process does when max_standby_streaming_delay has passed. */
extern void recovery_conflict_cancel(pid_t pid, ConflictKind kind);

#endif							/* PG_LEADER_RECOVERY_CONFLICT_H */
