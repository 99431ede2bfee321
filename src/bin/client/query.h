/*-------------------------------------------------------------------------
 *
 * query.h
 *		Sends one query to several servers at once, under a common time limit.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_QUERY_H
#define CTL_QUERY_H

#include "bin/client/connection.h"

/*
 * A callback that returns true if the answers so far are enough, so that the
 * rest need not be awaited.
 */
typedef bool (*CtlSettled) (const CtlNode *nodes, int count, const void *about);

/*
 * Sends a query of one statement to each of the nodes.  The extension's
 * functions and views need no schema in it (client/extension.h).  Returns when
 * each node has answered or failed, at the deadline, or as soon as settled(),
 * which may be NULL, returns true.  Nodes that have not answered by the
 * deadline become CTL_UNREACHABLE.  If "query" is NULL, the login alone makes a
 * node CTL_ANSWERED, so it may be one for replication.
 */
extern void ctl_query_ask(const CtlServers *servers, CtlNode *nodes, int count,
						  const char *query, int64 deadline_us,
						  CtlSettled settled, const void *about);

/*
 * Like ctl_query_ask(), but only for the nodes whose element of "chosen" is
 * true.  The others become CTL_IDLE.
 */
extern void ctl_query_ask_some(const CtlServers *servers, CtlNode *nodes, int count,
							   const bool *chosen, const char *query,
							   int64 deadline_us);

/*
 * Like ctl_query_ask_some(), but the nodes keep their answers, and the new ones
 * go to "answers", which the caller has initialized to zero.  The query runs in
 * the nodes' sessions, which saves a login at each.  "chosen" may be NULL for
 * all nodes.
 */
extern void ctl_query_ask_aside(const CtlServers *servers, const CtlNode *nodes, CtlNode *answers,
								int count, const bool *chosen, const char *query,
								int64 deadline_us);

/*
 * Sends a statement with side effects to one node.  Unlike a query of
 * ctl_query_ask(), the statement is not sent again if the connection turns out
 * to be lost.
 */
extern void ctl_query_act(const CtlServers *servers, CtlNode *node,
						  const char *statement, int64 deadline_us);

/*
 * Logs in at the node's server, and returns a connection that then belongs to the caller.  After a failure, this
 * returns NULL, and the node says why.
 */
extern PGconn *ctl_query_log_in(const CtlServers *servers, CtlNode *node, int64 deadline_us);

/*
 * Lets a new node receive the answer to what the caller has sent on such a connection.  The node is CTL_ASKING until
 * CtlNode.result has the last result, as PQexec() would return it.  That may be NULL if the connection is lost.
 */
extern void ctl_query_borrow(CtlNode *node, PGconn *connection);

/*
 * Waits until a descriptor of some node is ready or its pause is over, but not beyond until_us, and advances the nodes
 * that are ready.  Returns whether any descriptor was.  "servers" may be NULL for borrowed connections.
 */
extern bool ctl_query_advance(const CtlServers *servers, CtlNode *nodes, int count, int64 until_us);

/* The parameters of ctl_query_repeat().  Times are in microseconds. */
typedef struct CtlRepetition
{
	const char *first_query;	/* the first query that each node gets */
	const char *query;			/* all later queries; may wait in the server */
	int64		limit_us;		/* time limit for each answer */
	int64		interval_us;	/* minimum time between two queries of a node */
	int64		end_us;			/* when to stop, by ctl_clock_now_us() */

	/*
	 * If this callback is not NULL, first_query is canceled when the callback
	 * returns true, or at end_us.  The polling then continues for another
	 * grace_us.
	 */
	bool		(*is_interrupted) (void);
	int64		grace_us;
} CtlRepetition;

/*
 * Queries each of the nodes repeatedly and independently, so that a node that
 * hangs does not delay the others.  Each node keeps its last answer while its
 * next query is in progress.  settled() is called after each answer or failure.
 * Returns true as soon as settled() does, and false when the time is up.
 */
extern bool ctl_query_repeat(const CtlServers *servers, CtlNode *nodes,
							 int count, const CtlRepetition *repetition,
							 CtlSettled settled, const void *about);

/* If the last query of one node has timed out, records that in another node for the same server. */
extern void ctl_query_share_silence(const CtlNode *from, CtlNode *to);

/*
 * Drops the node's answer, and makes this and all later queries of the node
 * fail with the given reason.
 */
extern void ctl_query_exclude(CtlNode *node, const char *reason);

/* Closes the nodes' connections, and frees their answers. */
extern void ctl_query_end(CtlNode *nodes, int count);

#endif							/* CTL_QUERY_H */
