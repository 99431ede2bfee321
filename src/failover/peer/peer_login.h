/*-------------------------------------------------------------------------
 *
 * peer_login.h
 *		Finds out whether the nodes can log in at each other for replication, and
 *		whether their settings differ.
 *
 * Failover worker only.  A child process tries each login, and the worker never waits
 * for it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PEER_LOGIN_H
#define PG_LEADER_PEER_LOGIN_H

typedef enum LoginResult
{
	LOGIN_PENDING,
	LOGIN_WORKS,
	LOGIN_FAILS,

	/* The node runs a version that cannot try the login. */
	LOGIN_UNKNOWN
} LoginResult;

/*
 * Has all nodes, including this one, try their login at "target" now.  Each call begins a new round of
 * results, and RAFT_NO_NODE ends the round.  For the primary.
 */
extern void peer_login_ask(int32 target);

/*
 * Returns a node's result in the present round.  For the target itself, the result says whether sessions
 * start there.  A result takes about two heartbeats, or 5 s if the target does not answer.  A node that is
 * down stays LOGIN_PENDING.  The failover worker is woken when the result of another node arrives.
 */
extern LoginResult peer_login_result(int32 node_id);

/*
 * Starts the login probes that are due, collects their results, and reports failures and differing settings.
 * To be called in each turn of the failover worker.  Returns the milliseconds until the next call is due.
 */
extern long peer_login_watch(void);

#endif							/* PG_LEADER_PEER_LOGIN_H */
