/*-------------------------------------------------------------------------
 *
 * connection.h
 *		Logs in at one server without blocking, by each of its routes in turn.
 *
 * The functions are for query.c, which polls the socket.  Names are resolved by child processes, and
 * a connection does not block even to be closed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONNECTION_H
#define CTL_CONNECTION_H

#include "bin/client/resolver.h"
#include "bin/client/servers.h"
#include "common/login_failure.h"

typedef enum CtlState
{
	CTL_IDLE,					/* not asked, or its answer was not awaited */
	CTL_RESOLVING,				/* these three: under way */
	CTL_CONNECTING,
	CTL_ASKING,
	CTL_ANSWERED,				/* result has rows */
	CTL_REFUSED,				/* the server answered with an error */
	CTL_UNREACHABLE				/* no connection, or no answer in time */
} CtlState;

/* A server that is asked, and what came of the last question. */
typedef struct CtlNode
{
	const CtlServer *server;
	CtlState	state;
	PGresult   *result;			/* the rows, if CTL_ANSWERED */
	char	   *message;		/* why there are none: one line */
	char	   *detail;			/* the server's, or NULL */
	char	   *hint;			/* the server's, or NULL */
	char		sqlstate[6];	/* of the server's error; empty: none */
	char	   *warning;		/* what the server said besides, or NULL */
	bool		sent;			/* the server may have been told the question */
	bool		has_timed_out;	/* if CTL_UNREACHABLE: that is the reason */
	LoginFailure failure;		/* if CTL_UNREACHABLE: why, or else NONE */
	PGresult   *plain;			/* if CTL_REFUSED: see ctl_view_ask_status() */
	char	   *reason;			/* of the error (common/refusal.h), or NULL */
	char	   *known_failure;	/* if set, it is unreachable without a try */
	bool		changes_session;	/* set by a caller whose question must not
									 * reach a pooler */

	/* For client/query.c and connection.c alone. */
	const CtlServer *route;		/* by which it is connected */
	char	   *first_failure;	/* of an earlier route */
	LoginFailure first_cause;	/* of that failure */
	int			version;		/* of PostgreSQL */
	bool		is_pooler;		/* it takes no settings with the login */
	bool		limits_transactions;	/* it has a transaction_timeout */
	const char *query;			/* the question */
	PGconn	   *connection;		/* kept from question to question */
	CtlResolver resolver;
	short		awaited;		/* POLLIN or POLLOUT, while connecting */
	bool		reused;			/* of an earlier question: may be replaced */
	PGresult   *extension;		/* of this connection; NULL: not told yet */
	bool		looks_up;		/* the last message asks for that alone */
	int			results;		/* with rows, to the last message */
	bool		lost;			/* the server has ended the connection */
	int64		deadline_us;	/* if it is asked repeatedly: for the answer */
	int64		turn_us;		/* ... not asked again before; 0: first time */
	pid_t		canceler;		/* sends cancel requests; not positive: none */
} CtlNode;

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
