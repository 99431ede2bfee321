/*-------------------------------------------------------------------------
 *
 * wal_receiver.h
 *		The walreceiver's state in shared memory (WalRcv).
 *
 * Any process with shared memory may call these functions, unless one says otherwise.  They take
 * only the spinlock of that structure.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_RECEIVER_H
#define PG_LEADER_WAL_RECEIVER_H

#include "access/xlogdefs.h"

/* A copy of the fields that pg_leader reads, all of one moment. */
typedef struct WalReceiverStatus
{
	pid_t		pid;			/* 0: no walreceiver runs */
	bool		is_connected;	/* pg_stat_wal_receiver shows its sender */
	bool		is_waiting;		/* it idles until the startup process asks for
								 * a stream */
	XLogRecPtr	requested_lsn;	/* where recovery wants a stream to begin */
	XLogRecPtr	sender_end;		/* the end of WAL that the sender reported */
} WalReceiverStatus;

extern WalReceiverStatus wal_receiver_status(void);

/*
 * Returns the end of the WAL that a walreceiver has flushed, or 0 if recovery has never asked for a
 * stream.  "last_chunk" gets the position before the latest flush, and "timeline" the timeline of that
 * WAL; either may be NULL.
 */
extern XLogRecPtr wal_receiver_flushed(XLogRecPtr *last_chunk, TimeLineID *timeline);

/* Wakes the walreceiver, and makes it report its positions to its sender at once. */
extern void wal_receiver_request_report(void);

/* Returns the value of wal_receiver_timeout; 0 means no limit. */
extern int	wal_receiver_timeout_ms(void);

/* For the walreceiver only.  Does it stream through a temporary replication slot? */
extern bool wal_receiver_has_temporary_slot(void);

/* For the walreceiver only.  Sets what pg_stat_wal_receiver shows of the sender.  NULL stands for no text. */
extern void wal_receiver_show_sender(const char *conninfo, const char *host, int port);

/*
 * For the walreceiver only, before it begins a stream at an earlier position than recovery has asked for.
 * If nothing has been flushed since that request, this moves the flush position back to "start", as
 * RequestXLogStreaming() would have.  PostgreSQL publishes a flush only if it is beyond that position.
 */
extern void wal_receiver_move_start(XLogRecPtr start);

#endif							/* PG_LEADER_WAL_RECEIVER_H */
