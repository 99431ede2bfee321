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
	LOGIN_UNKNOWN				/* that node's version cannot tell */
} LoginResult;

/*
 * Primary: have all nodes, this one included, try their login at the target now.  Each
 * call begins a new round; RAFT_NO_NODE ends it.
 */
extern void peer_login_ask(int32 target);

/*
 * That node's result in the present round; for the target itself, whether sessions start there.  It
 * takes about two heartbeats, or 5 s if the target does not answer.  A node that is down
 * stays LOGIN_PENDING.  SharedState.changed is broadcast when another node's arrives.
 */
extern LoginResult peer_login_result(int32 node_id);

/* In each turn.  Returns the milliseconds until it wants the next call. */
extern long peer_login_watch(void);

#endif							/* PG_LEADER_PEER_LOGIN_H */
