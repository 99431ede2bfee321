/*-------------------------------------------------------------------------
 *
 * history.h
 *		Keeps the last transitions of this node's role and leader, with their reasons, in a ring
 *		buffer in shared memory.
 *
 * Only the ticker writes, and it never waits for readers, because each entry has a sequence counter
 * (change_count.h).  The history survives a restart of the ticker, but not one of the server.
 *
 * A transition is a change of the role as users see it, of the acting leader (raft.h), or of that
 * leader's term.  There are also entries for the loss of the state file and the readmission, and
 * for changes of the membership.  Transitions are taken from the core's events, so even the
 * briefest one is recorded.  The exception is a series of failed rounds of votes in one term, which
 * gets one entry with a count.  Otherwise a node that is cut off for an hour would fill the ring.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HISTORY_H
#define PG_LEADER_HISTORY_H

#include "datatype/timestamp.h"
#include "port/atomics.h"
#include "raft/raft.h"
#include "shared/change_count.h"

#define HISTORY_SIZE			256

/* Buffer sizes for the reason of a transition, and for the description of its requester. */
#define HISTORY_REASON_SIZE		128
#define HISTORY_REQUESTER_SIZE	512

/* The node's role as users see it.  HISTORY_DOWN means that no ticker was running. */
typedef enum HistoryRole
{
	HISTORY_DOWN = 0,
	HISTORY_FOLLOWER,
	HISTORY_CANDIDATE,
	HISTORY_LEADER
} HistoryRole;

typedef struct HistoryEntry
{
	uint64		number;			/* consecutive from 1 since the server's start */
	TimestampTz changed_at;
	uint64		term;			/* this node's term */
	HistoryRole old_role;
	HistoryRole new_role;
	int32		old_leader_id;	/* RAFT_NO_NODE: none */
	int32		leader_id;		/* RAFT_NO_NODE: none */
	RaftReason	cause;			/* of an event of the core that has changed
								 * role or leader; else RAFT_REASON_NONE */
	char		reason[HISTORY_REASON_SIZE];
	char		requested_by[HISTORY_REQUESTER_SIZE];	/* empty unless a user
														 * asked for it */
} HistoryEntry;

typedef struct HistorySlot
{
	ChangeCount changes;		/* protects "entry" */
	HistoryEntry entry;
} HistorySlot;

/* Entry n is in slot (n - 1) % HISTORY_SIZE. */
typedef struct History
{
	pg_atomic_uint64 last_number;	/* 0: nothing has happened yet */
	HistorySlot slots[HISTORY_SIZE];
} History;

/* The ticker's local state for writing the history.  Only history.c uses the fields. */
typedef struct HistoryWriter
{
	History    *history;
	HistoryRole role;			/* this node's role as of the last event */
	int32		leader_id;
	bool		has_pending;
	bool		is_role_pending;	/* "pending" includes a change of the role */
	bool		is_leader_pending;	/* "pending" includes a change of the
									 * leader */
	HistoryEntry pending;		/* the entry being built, which further events
								 * may extend */
	uint64		pending_ns;		/* when "pending" happened, by clock.h */
	HistoryEntry last;			/* the last entry written; number 0: none */
	bool		has_deferred;

	/*
	 * The start of another round of votes, which is written only if that
	 * round does not fail.
	 */
	HistoryEntry deferred;
	uint64		failed_candidacies; /* failed rounds that "last" stands for */
	bool		is_amnesiac;
	bool		has_membership; /* the node has a stored membership */
	char		forget_requested_by[HISTORY_REQUESTER_SIZE];	/* who asked to forget
																 * the lost state; or
																 * empty */
} HistoryWriter;

/* Initializes the history when shared memory is created. */
extern void history_init(History *history);

/*
 * Initializes the writer, and records that the node is up.  The ticker calls this right after
 * raft_init(), with the resulting view.  If the previous ticker could not record its own exit, that
 * is recorded first.
 */
extern void history_begin(HistoryWriter *writer, History *history,
						  const RaftView *view);

/*
 * Adds an event of the core to the history, unless it is no transition.  The ticker calls this for
 * all events, in order.  "requested_by" describes the user whose request caused the event, or is
 * NULL.
 */
extern void history_event(HistoryWriter *writer, const RaftEvent *event,
						  const char *requested_by);

/*
 * Makes the pending entry visible to readers.  The ticker calls this after it has passed all events
 * that belong together.
 */
extern void history_flush(HistoryWriter *writer);

/* Records that a user's request to forget the node's lost state was granted.  Ticker only. */
extern void history_forget_requested(HistoryWriter *writer, uint64 term,
									 const char *requested_by);

/* Records a change of the stored membership, which "change" describes in words.  Ticker only. */
extern void history_membership(HistoryWriter *writer, uint64 term, const char *change);

/*
 * Records that the node is down, when the ticker exits.  Does nothing if history_begin() was not
 * called.
 */
extern void history_end(HistoryWriter *writer, uint64 term,
						const char *reason);

/*
 * Copies the entries, oldest first, into an array of HISTORY_SIZE elements, and returns their
 * number.  Any backend may call this, without a lock.  An entry that is being written or
 * overwritten at this moment may be left out.
 */
extern int	history_read(History *history, HistoryEntry *entries);

/* Returns "leader", "follower", "candidate" or "down".  Users' scripts rely on these words. */
extern const char *history_role_word(HistoryRole role);

/* Maps a role of the core to the role that users see, in which a pre-candidate is a candidate. */
extern HistoryRole history_role(RaftRole role);

#endif							/* PG_LEADER_HISTORY_H */
