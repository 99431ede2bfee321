/*-------------------------------------------------------------------------
 *
 * reinit_request.h
 *		Plans a clone when "pg_leaderctl reinit" has asked for one, and reports the result.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REINIT_REQUEST_H
#define PG_LEADER_REINIT_REQUEST_H

/*
 * Before rejoin_carry_out(): plan a clone if "pg_leaderctl reinit" has asked for one.
 *
 * While the server is stopped, the command writes the file "pg_leader.reinit" into the data
 * directory: the primary's node ID, timeline and TCP port, separated by spaces.  The server
 * removes it when the clone has ended.  If it has kept its data, it first writes the reason
 * into "pg_leader.reinit_failed".
 *
 * No ticker runs that could mark the data.  The next one does, before the node votes again, with
 * the start of the clone as the bound (raft_mark_of_replaced()).
 */
extern void reinit_request_take(void);

/* After a plan was carried out: end the request if that has settled it. */
extern void reinit_request_answer(void);

#endif							/* PG_LEADER_REINIT_REQUEST_H */
