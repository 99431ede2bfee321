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

/* Where a standby's WAL ends, and on which timeline; at least *replayed. */
extern XLogRecPtr position_received(XLogRecPtr *replayed, TimeLineID *timeline);

/*
 * What the data is good for at this moment, and where its WAL ends.  Any process
 * of the server; reads shared memory only, and waits for nothing.
 */
extern void position_read(RaftData *data);

/* The walreceiver's process ID; 0: none runs. */
extern pid_t position_receiver_pid(void);

/*
 * Ticker, when its allegiance has ended and before a vote: wait until the
 * walreceiver has flushed what it has taken from the former leader, or the next one
 * might lack that.  Not for a sick disk, which could take for ever.
 */
extern void position_settle(void);

#endif							/* PG_LEADER_POSITION_H */
