/*-------------------------------------------------------------------------
 *
 * wal_sender.h
 *		The walsenders' state in shared memory (WalSndCtl and MyWalSnd).
 *
 * Any process with shared memory may call these functions.  Those that read take spinlocks at most,
 * and raise no error.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_SENDER_H
#define PG_LEADER_WAL_SENDER_H

#include "access/xlogdefs.h"
#include "storage/condition_variable.h"

/* How far a walsender and its client have come. */
typedef struct WalSenderProgress
{
	XLogRecPtr	sent;
	XLogRecPtr	flushed;		/* as the client has reported */
	XLogRecPtr	applied;		/* as the client has reported */
	bool		is_catching_up; /* it has never reached the end of the WAL */
} WalSenderProgress;

/* Is that process a walsender?  The answer for process ID 0 is false. */
extern bool wal_sender_exists(pid_t pid);

/*
 * Copies the progress of the walsender with that process ID, or returns false if there is none.  The
 * progress is all zero if the walsender exits during the call.
 */
extern bool wal_sender_read(pid_t pid, WalSenderProgress *progress);

/* Returns the process ID at a place from 0 to max_wal_senders - 1, or 0 if that place is free. */
extern pid_t wal_sender_pid_at(int index);

/* Is any walsender sending a base backup? */
extern bool wal_sender_any_sends_backup(void);

typedef enum WalSenderPhase
{
	WAL_SENDER_NONE,			/* no walsender, or one that is exiting */
	WAL_SENDER_IDLE,			/* between commands that send WAL or files */
	WAL_SENDER_BACKUP,			/* sends a base backup */
	WAL_SENDER_STREAMING,		/* sends WAL or decoded changes */
	WAL_SENDER_STOPPING			/* lets the shutdown checkpoint be written */
} WalSenderPhase;

/* Returns what the calling process does as a walsender. */
extern WalSenderPhase wal_sender_own_phase(void);

/* These return the positions that the calling walsender's client has reported.  The phase must not be NONE. */
extern XLogRecPtr wal_sender_own_flushed(void);
extern XLogRecPtr wal_sender_own_applied(void);

/*
 * If the client has asked for replication=database, makes this process an ordinary session once its login has passed
 * all checks.  It still counts against max_wal_senders, and not against max_connections.  For a callback of the login.
 */
extern void wal_sender_become_session(void);

/* Wakes the physical walsenders; on PostgreSQL 15, the logical ones too. */
extern void wal_sender_wake_all(void);

/*
 * Returns the condition variable that PostgreSQL broadcasts to walsenders when WAL has been flushed.
 * PostgreSQL 15 sets their latches instead, so the result is "otherwise" there.
 */
extern ConditionVariable *wal_sender_flush_event(ConditionVariable *otherwise);

#endif							/* PG_LEADER_WAL_SENDER_H */
