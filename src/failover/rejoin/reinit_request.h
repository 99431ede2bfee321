/*-------------------------------------------------------------------------
 *
 * reinit_request.h
 *		Plans a clone when "pg_leaderctl reinit" has asked for one, and reports the result.
 *
 * While the server is stopped, the command writes the file "pg_leader.reinit" into the data directory, with
 * the primary's node ID, timeline and TCP port, and then the ID and port of each other node whose port is
 * known, all separated by spaces.  The server removes that file when the clone has ended.  If the server has
 * kept its old data, it first writes the reason into "pg_leader.reinit_failed".
 *
 * No ticker runs at that time that could record the loss of the old data in the Raft state.  The next
 * ticker does so before the node votes again, and takes the start of the clone as the position that the
 * node has to reach (raft_mark_of_replaced()).
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REINIT_REQUEST_H
#define PG_LEADER_REINIT_REQUEST_H

/* Returns whether the command has asked for a clone that has not ended yet. */
extern bool reinit_request_is_pending(void);

/* Writes the plan of a clone if the command has asked for one.  Call this before rejoin_carry_out(). */
extern void reinit_request_take(void);

/*
 * After a plan has been carried out, removes the request if it is settled, and reports a failure to the
 * command.
 */
extern void reinit_request_answer(void);

#endif							/* PG_LEADER_REINIT_REQUEST_H */
