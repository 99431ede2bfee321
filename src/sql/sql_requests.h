/*-------------------------------------------------------------------------
 *
 * sql_requests.h
 *		How an SQL function sends a request to the ticker.
 *
 * These functions are for the files of this folder, and run in any backend.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_REQUESTS_H
#define PG_LEADER_SQL_REQUESTS_H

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
 * Waits a few seconds for the ticker to have read the node's state and membership, because a server
 * accepts connections before that.  Raises an error if there is still no ticker.  Functions that
 * send requests to the ticker call this in place of sql_functions_check_running().
 */
extern void sql_requests_await_ticker(void);

/*
 * Sends a change of the membership to the ticker, and waits for its answer.  Raises an error if
 * none comes.
 */
extern void sql_requests_send_change(const ControlChange *change, Answer *answer);

#endif							/* PG_LEADER_SQL_REQUESTS_H */
