/*-------------------------------------------------------------------------
 *
 * stream.h
 *		A standby's stream of WAL: from whom it comes, and what is confirmed.
 *
 * PostgreSQL's walreceiver goes on doing all the work.  It talks to the other
 * server through a table of functions, and some of them are ours:
 *
 *	connect		adds the address of the leader to the user's primary_conninfo,
 *				and waits while there is nobody to follow
 *	identify	notes on which timeline the leader is
 *	start		finds out whether this server's WAL is part of the stream's
 *				history, and waits if the two have diverged
 *	receive		ends the stream when this node votes for another leader
 *	send		tells the other server only what raft_reported_lsn() allows
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STREAM_H
#define PG_LEADER_STREAM_H

/* How the note on a failed connection begins. */
#define STREAM_CONNECTION_FAILURE	"Connecting to node %d failed:"

/* Postmaster, in _PG_init(): put our functions into the table. */
extern void stream_install(void);

/* Any process: have the walreceiver, if one runs, report at once. */
extern void stream_report_again(void);

#endif							/* PG_LEADER_STREAM_H */
