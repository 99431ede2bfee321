/*-------------------------------------------------------------------------
 *
 * redo_hook.h
 *		Calls pg_leader for the WAL records of certain kinds that recovery replays.
 *
 * PostgreSQL has no hook for replay, but calls each resource manager through RmgrTable, which can be changed.
 * Callbacks are added before recovery begins, in the postmaster or in a single-user server, and run in the process
 * that replays.  Those of one kind run in the order in which they were added.  An error in one ends recovery.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REDO_HOOK_H
#define PG_LEADER_REDO_HOOK_H

#include "access/xlogreader.h"

typedef enum RedoKind
{
	REDO_CHECKPOINT,			/* online, or at a shutdown */
	REDO_PARAMETER_CHANGE,		/* of max_connections and its like */
	REDO_PREPARE,				/* PREPARE TRANSACTION */
	REDO_LOGICAL_MESSAGE,
	REDO_CREATE_TABLESPACE,
	REDO_DROP_DATABASE,			/* also ALTER DATABASE SET TABLESPACE */
	REDO_DECODING_STATUS,		/* logical decoding is turned on or off */
	REDO_KINDS
} RedoKind;

typedef void (*RedoCallback) (XLogReaderState *record);
typedef bool (*RedoSubstitute) (XLogReaderState *record);
typedef void (*RecoveryCallback) (void);

/* Calls "callback" before, or after, each record of that kind is replayed. */
extern void redo_hook_before(RedoKind kind, RedoCallback callback);
extern void redo_hook_after(RedoKind kind, RedoCallback callback);

/*
 * Lets "substitute" replay the records of that kind.  If it returns false, PostgreSQL replays the record.  A kind can
 * have one substitute.
 */
extern void redo_hook_instead(RedoKind kind, RedoSubstitute substitute);

/*
 * Keeps replay from stopping when the primary raises max_connections, or a related limit, above this server's value.
 * This takes the substitute of REDO_PARAMETER_CHANGE.
 */
extern void redo_hook_accept_higher_limits(void);

/*
 * From 19 on, a standby invalidates all logical slots when it replays that the primary has turned logical decoding off.
 * This spares those that were created later, which a restart finds on disk.  It takes the substitute of
 * REDO_DECODING_STATUS.
 */
extern void redo_hook_spare_later_slots(void);

/*
 * Calls "callback" before the first record is replayed, when the signal files and the replication slots have been
 * read.  A server that starts without recovery does not call it.
 */
extern void redo_hook_at_start(RecoveryCallback callback);

/*
 * Calls "callback" when replay has ended, and before a promotion chooses its timeline.  If there was no record to
 * replay, this needs log_hook_see_all_warnings().
 */
extern void redo_hook_at_end(RecoveryCallback callback);

/*
 * Calls "callback" when a promotion has reset the unlogged relations, and before it writes WAL or lets a session use
 * them.  This needs log_hook_see_all_warnings().
 */
extern void redo_hook_at_promotion(RecoveryCallback callback);

/*
 * For the startup process: these get and set the timeline at which recovery aims.  A promotion names that one as the
 * parent of its own, whether or not replay has reached it.  Only such a callback may set it.
 */
extern TimeLineID redo_hook_target_timeline(void);
extern void redo_hook_set_target_timeline(TimeLineID timeline);

#endif							/* PG_LEADER_REDO_HOOK_H */
