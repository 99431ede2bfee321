/*-------------------------------------------------------------------------
 *
 * rejoin_request.h
 *		A clone that an operator has asked for, with "pg_leaderctl reinit".
 *
 * While the server is stopped, the command writes the file "pg_leader.reinit" into the data
 * directory: the primary's node ID, timeline and TCP port, separated by spaces.  The server
 * removes it when the clone has ended.  If it has kept its data, it first writes the reason
 * into "pg_leader.reinit_failed".
 *
 * The data is not marked, as no ticker runs.  To the vote, the clone is a restored backup.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_REQUEST_H
#define PG_LEADER_REJOIN_REQUEST_H

/* Postmaster, before rejoin_carry_out(): plan a clone if there is a request. */
extern void rejoin_request_take(void);

/* Postmaster, after a plan was carried out: end the request if that has settled it. */
extern void rejoin_request_answer(void);

#endif							/* PG_LEADER_REJOIN_REQUEST_H */
