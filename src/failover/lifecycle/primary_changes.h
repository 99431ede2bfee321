/*-------------------------------------------------------------------------
 *
 * primary_changes.h
 *		The persistent history of the cluster, with a line for each change of primary and each pause of writes.
 *
 * primary_changes.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PRIMARY_CHANGES_H
#define PG_LEADER_PRIMARY_CHANGES_H

#include "datatype/timestamp.h"
#include "raft/raft.h"
#include "shared/history.h"

#define PRIMARY_CHANGES_MAX		100

/* A node as a line of the history names it. */
typedef struct PrimaryNode
{
	/*
	 * The node's address as in RaftMember, which tells it from a later node
	 * with the same ID.
	 */
	uint64		address;
	int32		id;				/* RAFT_NO_NODE: not known */

	/*
	 * The name of the node's host, as the host itself has it, up to the first
	 * dot.
	 */
	char		host[68];
} PrimaryNode;

/*
 * One change of primary.  This is also its layout in the WAL and in the file, where it ends with the
 * terminator of "requested_by".  An empty string means that the value is not known.
 *
 * A pause of writes within a term has the same layout.  Its "changed_at" is when it began, "to" is the primary,
 * and "stopped_ms" is negative if it has not ended in that term.
 */
typedef struct PrimaryChange
{
	TimestampTz changed_at;		/* by the new primary's clock */

	/*
	 * For how long the cluster accepted no writes; negative if that is not
	 * known.
	 */
	int64		stopped_ms;
	uint32		term;
	uint32		cause;
	PrimaryNode from;
	PrimaryNode to;
	char		requested_by[HISTORY_REQUESTER_SIZE];
} PrimaryChange;

typedef struct PrimaryChanges
{
	int			count;

	/* In ascending order of their terms, and pauses then of their times. */
	PrimaryChange lines[PRIMARY_CHANGES_MAX];
} PrimaryChanges;

typedef enum PrimaryListKind
{
	LIST_OF_CHANGES,
	LIST_OF_PAUSES
} PrimaryListKind;

/*
 * For the postmaster: the size of the shared memory, and its creation, which also loads the history from its
 * file.
 */
extern Size primary_changes_size(void);
extern void primary_changes_prepare(void);

/*
 * For the ticker.  primary_changes_observe() is called in each turn, and notes until when this server accepts
 * writes, and its pauses.  primary_changes_tell() adds that time, and the cause of a resignation, to a message
 * that is otherwise ready to be sent.  primary_changes_learn() takes the same facts from a message that the core
 * has accepted.
 */
extern void primary_changes_observe(const RaftView *view);
extern void primary_changes_tell(const RaftView *view, RaftMessage *message);
extern void primary_changes_learn(const RaftMessage *message);

/*
 * These write into the WAL why this primary is about to stop, for its successor's line of the history.  The
 * first records a switchover, and who has requested it by the ControlCall with that number.  A number of 0
 * means that there is no requester, and also withdraws an earlier record.  The second records a shutdown.
 * For the failover worker.
 */
extern void primary_changes_observe_request(uint64 call_number);
extern void primary_changes_observe_shutdown(void);

/*
 * Adds the line for this node's promotion in "term", and writes the whole history into the WAL.  The failover
 * worker calls this right before the new primary accepts writes.
 */
extern void primary_changes_add(const RaftView *view, uint32 term);

/*
 * Writes the history to its files when it has changed, by means of a child process, and pauses that have ended
 * into the WAL.  Returns the milliseconds until the next call is due.  For the failover worker.
 */
extern long primary_changes_watch(void);

/* Returns a palloc'd copy of a list of the history.  For any backend. */
extern PrimaryChanges *primary_changes_read(PrimaryListKind kind);

/* Returns the cause of a change or pause in words, or NULL if it is not known. */
extern const char *primary_changes_reason(const PrimaryChange *line);

#endif							/* PG_LEADER_PRIMARY_CHANGES_H */
