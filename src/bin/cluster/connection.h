/*-------------------------------------------------------------------------
 *
 * connection.h
 *		Logs in at one server without blocking, by each of its routes in turn.
 *
 * For query.c, which polls the socket.  Names are resolved by child processes, and a connection does
 * not block even to be closed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONNECTION_H
#define CTL_CONNECTION_H

#include "bin/cluster/query.h"

/* Afterwards the node is CTL_RESOLVING, CTL_CONNECTING or CTL_UNREACHABLE. */
extern void ctl_connection_begin(const CtlServers *servers, CtlNode *node);

/* Goes on when the socket is ready.  Returns true if the login is complete, and a question can be sent. */
extern bool ctl_connection_continue(const CtlServers *servers, CtlNode *node);

/* Cancels the question until the next function is called, or the connection ends. */
extern void ctl_connection_cancel(CtlNode *node);
extern void ctl_connection_stop_canceling(CtlNode *node);

/* The next question looks the extension up again. */
extern void ctl_connection_forget_extension(CtlNode *node);

extern void ctl_connection_end(CtlNode *node);

/* Ends the connection, and makes the node CTL_UNREACHABLE for that reason. */
extern void ctl_connection_give_up(CtlNode *node, const char *message);

#endif							/* CTL_CONNECTION_H */
