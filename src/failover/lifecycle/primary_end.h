/*-------------------------------------------------------------------------
 *
 * primary_end.h
 *		Tells the next primary why and when the old one has stopped.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PRIMARY_END_H
#define PG_LEADER_PRIMARY_END_H

#include "access/xlogreader.h"
#include "failover/lifecycle/change_list.h"
#include "raft/raft.h"
#include "shared/change_count.h"

/* What the ticker has last heard from a primary. */
typedef struct HeardPrimary
{
	/* The primary's term, or 0 if none was heard since this server started. */
	uint64		term;
	int32		id;

	/* The first term whose leader was heard, promoted or not; or 0. */
	uint64		first_term;

	/*
	 * The last term whose leader has exited, even before it was heard as a
	 * primary; or 0.
	 */
	uint64		ended_term;

	/*
	 * The cause of the change of primary, if nothing more is heard from this
	 * one.
	 */
	uint32		cause;
	uint64		at_ns;

	/*
	 * For how long the primary had refused writes at at_ns; negative if not
	 * known.
	 */
	int64		refused_ms;
} HeardPrimary;

/* The WAL record in which a primary says why it is about to stop, and who has asked for that. */
typedef struct Farewell
{
	uint32		term;
	uint32		cause;
	char		requested_by[HISTORY_REQUESTER_SIZE];
} Farewell;

/* What this node knows of the end of the last primary, in shared memory. */
typedef struct PrimaryEnd
{
	/*
	 * The last one that was replayed.  It is read only after recovery, and so
	 * needs no counter.
	 */
	Farewell	farewell;

	ChangeCount heard_changes;
	HeardPrimary heard;
} PrimaryEnd;

/* For the postmaster.  "memory" is shared and zeroed. */
extern void primary_end_prepare(PrimaryEnd *memory);

/*
 * For the ticker.  primary_end_tell() adds the time since the last write, and the cause of a resignation, to a message
 * that is otherwise ready to be sent.  primary_end_learn() takes the same facts from a message that the core has
 * accepted.
 */
extern void primary_end_tell(const RaftView *view, RaftMessage *message);
extern void primary_end_learn(const RaftMessage *message);

/*
 * These write into the WAL why this primary is about to stop, for its successor's line of the history.  The
 * first records a switchover, and who has requested it by the ControlCall with that number.  A number of 0
 * means that there is no requester, and also withdraws an earlier record.  The second records a shutdown.
 * For the failover worker.
 */
extern void primary_end_log_request(uint64 call_number);
extern void primary_end_log_shutdown(void);

/* For the startup process: stores a logical message if it is such a record. */
extern void primary_end_redo(XLogReaderState *record);

/*
 * Fills in a line of the history of primaries with the old primary, the cause of the change, and the time
 * without writes, as far as this node knows how the primary of the "parent" timeline has ended.
 */
extern void primary_end_describe(PrimaryChange *line, TimeLineID parent, const RaftView *view);

/* Returns for how many milliseconds the primary of "term" has accepted no writes by its last datagram, or -1. */
extern int64 primary_end_stopped_ms(uint64 term);

#endif							/* PG_LEADER_PRIMARY_END_H */
