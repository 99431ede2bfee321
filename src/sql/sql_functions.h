/*-------------------------------------------------------------------------
 *
 * sql_functions.h
 *		What the SQL functions and those behind the views have in common.
 *
 * For the files of this folder.  Any backend.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_FUNCTIONS_H
#define PG_LEADER_SQL_FUNCTIONS_H

#include "datatype/timestamp.h"
#include "fmgr.h"
#include "shared/control_slot.h"
#include "shared/published_state.h"

/* The ticker's answer to a request; see ControlSlot. */
typedef struct Answer
{
	bool		was_sent;		/* set before the ticker can see the request */
	RaftResult	result;
	uint64		wait_ns;
	int32		successor;
	uint64		term;
	uint64		ticket;
	char		detail[SHARED_NOTE_SIZE];
	char		hint[SHARED_NOTE_SIZE];
} Answer;

/*
 * ereport(ERROR)s, saying how to mend it, unless shared_state is there: the
 * library was preloaded and is switched on.
 */
extern void sql_functions_check_running(void);

/* After that check, a palloc'd copy; *live: whether a ticker keeps it up to date. */
extern PublishedState *sql_functions_read_state(bool *live);

/* palloc'd; exact to the microsecond, rounded down. */
extern Interval *sql_functions_make_interval(uint64 duration_ns);

/* When a wait for the interval in the first argument ends, by clock.h; UINT64_MAX: never. */
extern uint64 sql_functions_read_deadline(FunctionCallInfo fcinfo);

/* Milliseconds that a wait may last, at most an hour at a time; 0: over. */
extern long sql_functions_remaining_ms(uint64 deadline_ns);

/* Until a leader of a term above that one acts; RAFT_NO_NODE: none has. */
extern int	sql_functions_await_leader(uint64 above_term, uint64 deadline_ns);

/*
 * For functions that act, in place of sql_functions_check_running().  A server accepts
 * connections before its ticker has read the node's state and membership, so wait a few
 * seconds for that.  ereport(ERROR)s if there is still no ticker.
 */
extern void sql_functions_await_ticker(void);

/* Hand a change to the ticker; ereport(ERROR)s if that does not answer. */
extern void sql_functions_send_change(const ControlChange *change, Answer *answer);

/* Where the leader is; a part of ereport(). */
extern int	sql_functions_hint_at_leader(void);

#endif							/* PG_LEADER_SQL_FUNCTIONS_H */
