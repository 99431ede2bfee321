/*-------------------------------------------------------------------------
 *
 * change_list.h
 *		A list of changes of primary or of pauses of writes, and its stored form.
 *
 * The stored form is the lines, followed by their checksum.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CHANGE_LIST_H
#define PG_LEADER_CHANGE_LIST_H

#include "datatype/timestamp.h"
#include "lib/stringinfo.h"
#include "shared/history.h"

#define PRIMARY_CHANGES_MAX		100

/*
 * Why a primary was replaced, or has paused.  These numbers are stored on disk and sent to other nodes, so they
 * must not change.
 */
typedef enum ChangeCause
{
	CAUSE_UNKNOWN = 0,
	CAUSE_START,
	CAUSE_UNREACHABLE,
	CAUSE_ENDED,
	CAUSE_SHUTDOWN,
	CAUSE_REQUEST,
	CAUSE_PRIORITY,
	CAUSE_STALLED,
	CAUSE_UNHEALTHY,
	CAUSE_STATE,
	CAUSE_RESIGNED,
	CAUSE_NO_LEASE,
	CAUSE_NO_ROOM,
	CAUSE_CANCELED,
	CAUSE_UNCONFIRMED,
	CAUSE_FORCED
} ChangeCause;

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

/*
 * Inserts a line into the list at its place, or replaces the line of the same change or pause.  If the list is
 * full, the oldest line is dropped, which may be the new one.
 */
extern void change_list_put(PrimaryChanges *list, const PrimaryChange *line);

/* Returns the last line of a list of pauses if that pause has not ended, and otherwise NULL. */
extern const PrimaryChange *change_list_unended_pause(const PrimaryChanges *pauses);

/* Returns how many changes of a list that were made within "span_us" of "now" were due to a failure of the primary. */
extern int	change_list_count_failures(const PrimaryChanges *changes, TimestampTz now, int64 span_us);

/* Returns the stored form of a list, for the WAL and the file. */
extern StringInfo change_list_encode(const PrimaryChanges *list);

/* Adds the lines of a list in its stored form to "list".  Returns false if the bytes are damaged. */
extern bool change_list_merge(PrimaryChanges *list, const char *bytes, size_t size);

/* Returns the cause of a change or pause in words, or NULL if it is not known. */
extern const char *change_list_reason(const PrimaryChange *line);

#endif							/* PG_LEADER_CHANGE_LIST_H */
