/*-------------------------------------------------------------------------
 *
 * control_slot.h
 *		Requests of SQL functions to the ticker, and its answers: one at a time.
 *
 * A backend holds "lock" (exclusive) from before it writes the request until it
 * has read the answer; the ticker never takes that lock.  The backend stores the
 * request's number, one above that of the last, together with what is asked for
 * and its argument in one word, and sets the ticker's latch; the ticker fills in
 * the result, then sets answer_sequence to the request's number and wakes the
 * backend.  A backend that gives up waiting swaps its request for CONTROL_NONE,
 * so that nothing is carried out later.  One word: or the ticker, which takes no
 * lock, might see the request of one backend with the argument of another.
 *
 * Who asks does not fit into the word, and is written before it.  If the ticker
 * finds another requester there, or one that is being written, another backend
 * has the slot already, and nobody waits for this request any more.
 *
 * A change of the membership is answered as soon as the core has taken it, with a
 * ticket.  The backend then waits for the ticket's outcome without the lock, so
 * that a switchover is not kept waiting.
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
	CONTROL_PREPARE_SWITCHOVER, /* likewise */
	CONTROL_CHANGE				/* of the membership: a ControlChange */
} ControlRequest;

#define CONTROL_ANY_NODE	255

/* Outcomes that are kept for backends that have not looked yet. */
#define CONTROL_OUTCOMES	32

typedef struct ControlChange
{
	RaftRequest request;
	PeerName	address;		/* of which request.address is the digest */
	bool		only_checks;	/* a force: answer, but change nothing */

	/* The membership from which the backend has made the request. */
	uint64		cluster_id;
	RaftStamp	stamp;

	char		purpose[PEER_HOST_MAX + 80];	/* "remove node 2" */
} ControlChange;

/* Who asks. */
typedef struct ControlRequester
{
	uint64		number;			/* of the request */
	int			pid;			/* of the session */
	char		words[HISTORY_REQUESTER_SIZE];	/* user, database, client ... */
	ControlChange change;		/* CONTROL_CHANGE */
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
	uint64		wait_ns;		/* FORGET_STATE: until it is carried out */
	int32		successor;		/* STEP_DOWN: who was named, or none */
	uint64		term;			/* this node's before the request was carried
								 * out: TRANSFER, that of the leadership given
								 * up */
	char		detail[SHARED_NOTE_SIZE];	/* RAFT_NOT_ELIGIBLE, RAFT_BUSY,
											 * RAFT_REFUSED: why, a sentence */
	char		hint[SHARED_NOTE_SIZE]; /* CHANGE: what to do, or empty */
	uint64		ticket;			/* CHANGE: the last that was issued */

	pg_atomic_uint64 outcomes[CONTROL_OUTCOMES];	/* ticket and RaftOutcome */
} ControlSlot;

/*
 * Number (48 bits), argument (8 bits: a node id, or 0) and ControlRequest (8
 * bits).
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
	RaftResult	result;			/* what the core said */
	const char *detail;			/* as ControlSlot.detail */
	ControlChange change;		/* CONTROL_CHANGE */
	int			requester_pid;	/* who asked; 0: nobody */
	char		requested_by[HISTORY_REQUESTER_SIZE];	/* in words */
} ControlCall;

/* The creation of shared memory, once. */
extern void control_slot_init(ControlSlot *slot, LWLock *lock);

/*
 * A backend that holds the lock: write down who asks, in words and by its process
 * id; returns the request's word, by which to ask, and to look for the answer.
 * "change" is NULL but for CONTROL_CHANGE.
 */
extern uint64 control_slot_prepare(ControlSlot *slot, ControlRequest request,
								   int32 argument, const ControlChange *change,
								   const char *requester, int session);
extern void control_slot_ask(ControlSlot *slot, uint64 word);
extern bool control_slot_is_answered(ControlSlot *slot, uint64 word);

/*
 * Nobody waits for the answer any more, so the request must not be carried out
 * later.  The ticker may be quicker, even now.  Also without the lock.
 */
extern void control_slot_withdraw(ControlSlot *slot, uint64 word);

/*
 * The ticker: copy what is asked for; false: nothing new.  Then fill in the
 * slot's answer, and tell that it is there.
 */
extern bool control_slot_take(ControlSlot *slot, ControlCall *call);
extern void control_slot_answer(ControlSlot *slot, const ControlCall *call);

/* The ticker: tell what has become of a change, and wake who waits at "answered". */
extern void control_slot_set_outcome(ControlSlot *slot, uint64 ticket, RaftOutcome outcome);

/* Without the lock.  RAFT_OUTCOME_UNKNOWN also if it is no longer kept. */
extern RaftOutcome control_slot_outcome(ControlSlot *slot, uint64 ticket);

#endif							/* PG_LEADER_CONTROL_SLOT_H */
