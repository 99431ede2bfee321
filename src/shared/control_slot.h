/*-------------------------------------------------------------------------
 *
 * control_slot.h
 *		Passes requests of SQL functions to the ticker, and its answers back, one at a time.
 *
 * A backend holds "lock" exclusively from before it writes its request until it has read the
 * answer.  The ticker never takes that lock.  The backend stores the request's number, which is one
 * above the previous one, together with the kind of request and its argument in one atomic word,
 * and sets the ticker's latch.  The ticker fills in the result, sets answer_sequence to the
 * request's number, and wakes the backend.  A backend that gives up waiting replaces its request
 * with CONTROL_NONE, so that it is not carried out later.  A single word is used because the
 * ticker, which takes no lock, might otherwise see one backend's request with another's argument.
 *
 * The description of the requester does not fit into the word, and is written before it.  If the
 * ticker finds the requester of another request there, or one that is being written, then another
 * backend has taken over the slot, and no process waits for this request any more.
 *
 * A change of the membership is answered with a ticket as soon as the core has accepted it.  The
 * backend then waits for the ticket's outcome without the lock, so that it does not delay a
 * switchover.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONTROL_SLOT_H
#define PG_LEADER_CONTROL_SLOT_H

#include "port/atomics.h"
#include "raft/raft.h"
#include "shared/change_count.h"
#include "shared/history.h"
#include "shared/published_state.h"
#include "storage/condition_variable.h"
#include "storage/lwlock.h"

/* Requests of SQL functions to the ticker. */
typedef enum ControlRequest
{
	CONTROL_NONE = 0,
	CONTROL_STEP_DOWN,
	CONTROL_TRANSFER,			/* argument: the node that is to lead */
	CONTROL_FORGET_STATE,
	CONTROL_CHECK_SWITCHOVER,	/* argument: a node, or CONTROL_ANY_NODE */
	CONTROL_PREPARE_SWITCHOVER, /* argument: a node, or CONTROL_ANY_NODE */
	CONTROL_CHANGE				/* change the membership; see ControlChange */
} ControlRequest;

#define CONTROL_ANY_NODE	255

/* How many outcomes of membership changes are kept for the backends that wait for them. */
#define CONTROL_OUTCOMES	32

/* A request to change the membership. */
typedef struct ControlChange
{
	RaftRequest request;
	PeerName	address;		/* the address whose digest is in
								 * request.address */
	bool		only_checks;	/* for a forced new cluster: answer, but
								 * change nothing */

	/*
	 * These two identify the membership on which the backend has based the
	 * request.
	 */
	uint64		cluster_id;
	RaftStamp	stamp;

	char		purpose[PEER_HOST_MAX + 80];	/* for messages, such as
												 * "remove node 2" */
} ControlChange;

/* The session that makes a request, and the parts of the request that do not fit into its word. */
typedef struct ControlRequester
{
	uint64		number;			/* number of the request */
	int			pid;			/* process ID of the session */
	char		words[HISTORY_REQUESTER_SIZE];	/* user, database, client ... */
	ControlChange change;		/* only for CONTROL_CHANGE */
} ControlRequester;

typedef struct ControlSlot
{
	LWLock	   *lock;
	ConditionVariable answered;
	pg_atomic_uint64 request;	/* CONTROL_WORD(...) */
	ChangeCount requester_changes;
	ControlRequester requester;
	pg_atomic_uint64 answer_sequence;	/* number of the request that the
										 * fields below answer */
	RaftResult	result;
	uint64		wait_ns;		/* FORGET_STATE: time until the state is
								 * forgotten */
	int32		successor;		/* STEP_DOWN: the node that was named, or
								 * RAFT_NO_NODE */

	/*
	 * This node's term before the request; for TRANSFER, the term of the
	 * leadership that ends.
	 */
	uint64		term;
	char		detail[SHARED_NOTE_SIZE];	/* the reason for
											 * RAFT_NOT_ELIGIBLE, RAFT_BUSY or
											 * RAFT_REFUSED, as a sentence */
	char		hint[SHARED_NOTE_SIZE]; /* CHANGE: advice for the user, or
										 * empty */
	uint64		ticket;			/* CHANGE: the last ticket that was issued */

	pg_atomic_uint64 outcomes[CONTROL_OUTCOMES];	/* each a ticket and its
													 * RaftOutcome */
} ControlSlot;

/*
 * The word of a request consists of its number (48 bits), its argument (8 bits: a node ID, or 0)
 * and a ControlRequest (8 bits).
 */
#define CONTROL_WORD(number, request, argument) \
	(((uint64) (number) << 16) | ((uint64) (argument) << 8) | (uint64) (request))
#define CONTROL_WORD_NUMBER(word)		((word) >> 16)
#define CONTROL_WORD_ARGUMENT(word)		((int32) (((word) >> 8) & 0xff))
#define CONTROL_WORD_REQUEST(word)		((ControlRequest) ((word) & 0xff))

StaticAssertDecl(RAFT_MAX_NODES <= CONTROL_ANY_NODE, "a node id must fit into CONTROL_WORD");

/* One request, as the ticker carries it out. */
typedef struct ControlCall
{
	uint64		number;
	ControlRequest request;
	int32		argument;
	RaftResult	result;			/* the core's answer */
	const char *detail;			/* points to ControlSlot.detail */
	ControlChange change;		/* only for CONTROL_CHANGE */
	int			requester_pid;	/* the requesting session; 0: none */
	char		requested_by[HISTORY_REQUESTER_SIZE];	/* its description */
} ControlCall;

/* Initializes the slot when shared memory is created. */
extern void control_slot_init(ControlSlot *slot, LWLock *lock);

/*
 * Stores the description and process ID of the requester, and returns the word of the new request,
 * which the caller then passes to control_slot_ask().  The calling backend must hold the slot's
 * lock.  "change" is NULL except for CONTROL_CHANGE.
 */
extern uint64 control_slot_prepare(ControlSlot *slot, ControlRequest request,
								   int32 argument, const ControlChange *change,
								   const char *requester, int session);

/* Makes a prepared request visible to the ticker.  The caller has to wake the ticker. */
extern void control_slot_ask(ControlSlot *slot, uint64 word);

/*
 * Returns whether the ticker has answered the request.  If so, the slot's result fields can be
 * read.
 */
extern bool control_slot_is_answered(ControlSlot *slot, uint64 word);

/*
 * Cancels a request whose backend no longer waits, so that it is not carried out later.  The ticker
 * may nevertheless have taken it already.  The lock need not be held.
 */
extern void control_slot_withdraw(ControlSlot *slot, uint64 word);

/*
 * Copies the pending request to *call, or returns false if there is no new one.  The ticker calls
 * this, fills in the slot's result fields, and then calls control_slot_answer(), which publishes
 * them and wakes the backend.
 */
extern bool control_slot_take(ControlSlot *slot, ControlCall *call);
extern void control_slot_answer(ControlSlot *slot, const ControlCall *call);

/*
 * Publishes the outcome of a membership change, and wakes the backends that wait on "answered".
 * Ticker only.
 */
extern void control_slot_set_outcome(ControlSlot *slot, uint64 ticket, RaftOutcome outcome);

/*
 * Returns the outcome of the membership change with that ticket, or RAFT_OUTCOME_UNKNOWN if it is
 * no longer kept.  Needs no lock.
 */
extern RaftOutcome control_slot_outcome(ControlSlot *slot, uint64 ticket);

#endif							/* PG_LEADER_CONTROL_SLOT_H */
