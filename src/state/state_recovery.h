/*-------------------------------------------------------------------------
 *
 * state_recovery.h
 *		Recovers the node's state when its ticker starts.
 *
 * The state comes from the state file, and from what the previous ticker has left in shared memory,
 * which serves as a second copy for as long as the server runs.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATE_RECOVERY_H
#define PG_LEADER_STATE_RECOVERY_H

#include "members/member_list.h"
#include "state/state_file.h"

/*
 * Loads the record from which the ticker starts into *durable, and returns its status.  *list gets the
 * stored membership, or else that of pg_leader.cluster.  If something is wrong with the state file,
 * "note" gets a sentence about it.  Logs what an administrator should know.
 *
 * Only the ticker calls this, once, after state_process_open().  The published state is read without
 * the lock.
 */
extern StateFileStatus state_recovery_load(RaftDurable *durable, MemberList *list,
										   char *note, size_t note_size);

/*
 * Logs a warning, and writes the same into "note", if pg_leader.cluster is set and differs from the
 * stored membership.
 */
extern void state_recovery_compare_setting(const MemberList *stored, char *note, size_t note_size);

#endif							/* PG_LEADER_STATE_RECOVERY_H */
