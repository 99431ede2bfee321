/*-------------------------------------------------------------------------
 *
 * sql_functions.h
 *		What the SQL functions and those behind the views have in common.
 *
 * These functions are for the files of this folder, and run in any backend.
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
 * Raises an error, with a hint at the remedy, unless pg_leader is running: the library was
 * preloaded, and is enabled.
 */
extern void sql_functions_check_running(void);

/*
 * Calls sql_functions_check_running(), and returns a palloc'd copy of the published state.  Sets
 * *live to whether a ticker keeps that state up to date.
 */
extern PublishedState *sql_functions_read_state(bool *live);

/* Converts nanoseconds to a palloc'd Interval, rounding down to microseconds. */
extern Interval *sql_functions_make_interval(uint64 duration_ns);

/*
 * Returns the deadline, by clock.h, for a timeout that is the function's first argument, an
 * interval.  A null timeout gives UINT64_MAX, which means never.
 */
extern uint64 sql_functions_read_deadline(FunctionCallInfo fcinfo);

/*
 * Returns the milliseconds that are left until the deadline, but at most an hour's.  Returns 0 if
 * it has passed.
 */
extern long sql_functions_remaining_ms(uint64 deadline_ns);

/*
 * Waits until there is an acting leader with a term above "above_term", and returns its ID.
 * Returns RAFT_NO_NODE at the deadline.
 */
extern int	sql_functions_await_leader(uint64 above_term, uint64 deadline_ns);

/*
 * Waits a few seconds for the ticker to have read the node's state and membership, because a server
 * accepts connections before that.  Raises an error if there is still no ticker.  Functions that
 * send requests to the ticker call this in place of sql_functions_check_running().
 */
extern void sql_functions_await_ticker(void);

/*
 * Sends a change of the membership to the ticker, and waits for its answer.  Raises an error if
 * none comes.
 */
extern void sql_functions_send_change(const ControlChange *change, Answer *answer);

/* Adds an errhint() to the enclosing ereport() that says where the leader is. */
extern int	sql_functions_hint_at_leader(void);

#endif							/* PG_LEADER_SQL_FUNCTIONS_H */
