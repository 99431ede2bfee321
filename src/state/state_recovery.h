/*-------------------------------------------------------------------------
 *
 * state_recovery.h
 *		What a node knows of its past when its ticker starts: from the state
 *		file, and from what this server's shared memory still holds of the
 *		last ticker, a second copy while the server lives.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATE_RECOVERY_H
#define PG_LEADER_STATE_RECOVERY_H

#include "members/member_list.h"
#include "state/state_file.h"

/*
 * The record to start from, into "durable", and how it came about; the ticker
 * alone calls this, once, when the state directory is open (state_process_open()).
 * Reads the published state without the lock.  "note" gets a sentence about
 * what is wrong with the state file, if something is.  Logs what a DBA should
 * know of it.  "list" gets the stored membership, or else the setting's.
 */
extern StateFileStatus state_recovery_load(RaftDurable *durable, MemberList *list,
										   char *note, size_t note_size);

/* Warn, and write the same into "note", if pg_leader.cluster lists other nodes. */
extern void state_recovery_compare_setting(const MemberList *stored, char *note, size_t note_size);

#endif							/* PG_LEADER_STATE_RECOVERY_H */
