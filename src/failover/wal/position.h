/*-------------------------------------------------------------------------
 *
 * position.h
 *		How far this server's data has come, as the core wants to know it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_POSITION_H
#define PG_LEADER_POSITION_H

#include "access/xlogdefs.h"
#include "raft/raft.h"

/* A read-only setting, by which a replication connection can ask for the position. */
#define POSITION_SETTING	"pg_leader.wal_position"

/* Where a standby's WAL ends, and on which timeline; at least *replayed. */
extern XLogRecPtr position_received(XLogRecPtr *replayed, TimeLineID *timeline);

/*
 * Failover worker: replay stands at "replayed", and this server has the next record
 * up to "end", on the same timeline, but not all of it.
 */
extern void position_note_incomplete(XLogRecPtr replayed, XLogRecPtr end);

/*
 * Up to where nothing is left to replay if replay stands there.  A position counts part
 * of a record, too.
 */
extern XLogRecPtr position_caught_up(XLogRecPtr replayed);

/* From where a lag is measured.  Once more has come, all of that record awaits replay. */
static inline XLogRecPtr
position_lag_begin(XLogRecPtr replayed, XLogRecPtr received)
{
	XLogRecPtr	caught_up = position_caught_up(replayed);

	return received <= caught_up ? caught_up : replayed;
}

/*
 * What the data is good for at this moment, and where its WAL ends.  Any process
 * of the server; reads shared memory only, and waits for nothing.
 */
extern void position_read(RaftData *data);

/* The value of POSITION_SETTING: timeline and LSN, in hexadecimal; zeros if unknown. */
extern const char *position_show(void);

/* The walreceiver's process ID; 0: none runs. */
extern pid_t position_receiver_pid(void);

/*
 * Ticker, when its acknowledgement target has ended and before a vote: wait until the
 * walreceiver has flushed what it has taken from the former leader, or the next one
 * might lack that.  Not for a sick disk, which could take for ever.
 */
extern void position_settle(void);

#endif							/* PG_LEADER_POSITION_H */
