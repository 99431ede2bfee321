/*-------------------------------------------------------------------------
 *
 * change_store.h
 *		Keeps the lists of the persistent history in shared memory, in the WAL and in files.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CHANGE_STORE_H
#define PG_LEADER_CHANGE_STORE_H

#include "access/xlogreader.h"
#include "common/finding.h"
#include "failover/lifecycle/change_list.h"
#include "shared/change_count.h"

typedef enum PrimaryListKind
{
	LIST_OF_CHANGES,
	LIST_OF_PAUSES
} PrimaryListKind;

/*
 * The lists are written by the startup process.  After recovery, the failover worker writes the changes, and the
 * ticker the pauses.
 */
typedef struct ChangeStore
{
	ChangeCount list_changes[LIST_OF_PAUSES + 1];
	PrimaryChanges lists[LIST_OF_PAUSES + 1];
} ChangeStore;

/* For the postmaster: loads the lists from their files into "memory", which is shared and zeroed. */
extern void change_store_prepare(ChangeStore *memory);

/* Returns how a line of the history names this node. */
extern PrimaryNode change_store_own_node(void);

/* For the process that writes that list. */
extern void change_store_add(PrimaryListKind kind, const PrimaryChange *line);

/* Writes the whole history into the WAL.  For the failover worker, before the first write of a term. */
extern void change_store_log_all(void);

/*
 * Writes the list of pauses into the WAL if it has changed.  During a pause, which may be for lack of space, that
 * waits for its end or for the shutdown, whose checkpoint would otherwise pass for a sign of work.
 */
extern void change_store_log_pauses(bool is_shutdown);

/* For the startup process: merges a logical message into the history if it is one of the lists. */
extern void change_store_redo(XLogReaderState *record);

/*
 * Writes the history to its files when it has changed, by means of a child process, and pauses that have ended
 * into the WAL.  Returns the milliseconds until the next call is due.  For the failover worker.
 */
extern long change_store_watch(void);

/* Returns a palloc'd copy of a list of the history.  For any backend. */
extern PrimaryChanges *change_store_read(PrimaryListKind kind);

/* Adds a finding if one primary after the other has failed lately.  For any process with shared memory. */
extern void change_store_describe(Findings *findings);

#endif							/* PG_LEADER_CHANGE_STORE_H */
