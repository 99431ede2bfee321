/*-------------------------------------------------------------------------
 *
 * primary_changes.h
 *		The lasting history: a line for each change of primary.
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

typedef struct PrimaryNode
{
	uint64		address;		/* as in RaftMember, since IDs are used again */
	int32		id;				/* RAFT_NO_NODE: not known */
	char		host[68];		/* its host's own name, up to the first dot */
} PrimaryNode;

/* Stored as it is, up to the end of the last string.  An empty string is not known. */
typedef struct PrimaryChange
{
	TimestampTz changed_at;		/* by the new primary's clock */
	int64		stopped_ms;		/* negative: not known */
	uint32		term;
	uint32		cause;
	PrimaryNode from;
	PrimaryNode to;
	char		requested_by[HISTORY_REQUESTER_SIZE];
} PrimaryChange;

typedef struct PrimaryChanges
{
	int			count;
	PrimaryChange lines[PRIMARY_CHANGES_MAX];	/* by term */
} PrimaryChanges;

/* Postmaster: the size of the shared memory, and its creation, once. */
extern Size primary_changes_size(void);
extern void primary_changes_prepare(void);

/* Ticker: at each turn, with each message that is otherwise ready to be sent, and with each that the core has taken. */
extern void primary_changes_observe(const RaftView *view);
extern void primary_changes_tell(const RaftView *view, RaftMessage *message);
extern void primary_changes_learn(const RaftMessage *message);

/* Failover worker of a primary: it hands over for that ControlCall; 0: for none, or not after all. */
extern void primary_changes_note_request(uint64 call_number);
extern void primary_changes_note_shutdown(void);

/* Failover worker, right before a new primary accepts writes. */
extern void primary_changes_add(const RaftView *view, uint32 term);

/* Failover worker: keeps the file current.  Returns the milliseconds until the next call. */
extern long primary_changes_watch(void);

/* Any backend: a palloc'd copy, and a line's cause in words, or NULL. */
extern PrimaryChanges *primary_changes_read(void);
extern const char *primary_changes_reason(const PrimaryChange *line);

#endif							/* PG_LEADER_PRIMARY_CHANGES_H */
