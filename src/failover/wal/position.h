/*-------------------------------------------------------------------------
 *
 * position.h
 *		Reports where this server's WAL ends, and whether the server is a standby or a primary, for the
 *		election rules of the Raft core.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_POSITION_H
#define PG_LEADER_POSITION_H

#include "access/xlogdefs.h"
#include "raft/raft.h"

/* The name of a read-only setting, by which a replication connection can ask this server for its WAL position. */
#define POSITION_SETTING	"pg_leader.wal_position"

/*
 * Returns where a standby's WAL ends, whether replayed or only received, and sets *timeline to the timeline of
 * that position.  *replayed is set to the replay position, which is never greater than the result.
 */
extern XLogRecPtr position_received(XLogRecPtr *replayed, TimeLineID *timeline);

/*
 * Records that replay has stopped at "replayed" because the next record is incomplete, and that this server
 * has that record up to "end", on the same timeline.  For the failover worker.
 */
extern void position_observe_incomplete(XLogRecPtr replayed, XLogRecPtr end);

/*
 * Returns the position up to which nothing is left to replay while replay stands at "replayed".  That is the
 * end of an incomplete record that was recorded there, or else "replayed" itself.  It matters because a node's
 * position includes the received part of an incomplete record.
 */
extern XLogRecPtr position_caught_up(XLogRecPtr replayed);

/*
 * Returns the position from which a standby's replay lag is measured.  The received part of an incomplete
 * record is no lag.  But once more WAL has arrived, all of that record is waiting for replay, and so counts.
 */
static inline XLogRecPtr
position_lag_begin(XLogRecPtr replayed, XLogRecPtr received)
{
	XLogRecPtr	caught_up = position_caught_up(replayed);

	return received <= caught_up ? caught_up : replayed;
}

/*
 * Fills *data with the present state of the server (standby, being promoted, primary, or unknown) and the end
 * of its WAL.  Any process of the server may call this, as it only reads shared memory and never waits.
 */
extern void position_read(RaftData *data);

/*
 * Returns the value of POSITION_SETTING: the timeline and the LSN in hexadecimal, or zeros if they are
 * unknown.
 */
extern const char *position_show(void);

/* Returns the process ID of the walreceiver, or 0 if none is running. */
extern pid_t position_receiver_pid(void);

/*
 * Waits until the walreceiver has flushed the WAL that it has received from the previous leader, so that the
 * position includes that WAL; otherwise the next leader might lack it.  The wait ends after 50 ms, because a
 * failing disk could take for ever; the core then puts off its vote, by RaftData.flushing_lsn.  The ticker
 * calls this when the node has stopped acknowledging a leader, before it votes.
 */
extern void position_settle(void);

#endif							/* PG_LEADER_POSITION_H */
