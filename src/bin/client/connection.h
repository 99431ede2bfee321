/*-------------------------------------------------------------------------
 *
 * connection.h
 *		Logs in at one server without blocking, trying each of its routes in
 *		turn.
 *
 * A route is one way to reach a server, such as its Unix socket or its TCP
 * address (see CtlServer.route).  These functions are for query.c, which polls
 * the socket.  Host names are resolved by child processes, and not even the
 * closing of a connection blocks.
 *
 * A command may have several CtlNodes for one server, each with its session.
 * If the server is full, one session has to do.  A node whose login finds no
 * free connection therefore shares an idle session that this process has at
 * that server.  If there is none, it logs in as a walsender, since the nodes'
 * role may not use the connections that are reserved for superusers.  If that
 * fails too, it tries again a few times, because each client that the server
 * turns away holds a reserved connection for a moment.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONNECTION_H
#define CTL_CONNECTION_H

#include "bin/client/resolver.h"
#include "bin/client/servers.h"
#include "common/login_failure.h"

/* The SQLSTATE of a query that a standby has canceled because of a conflict with recovery. */
#define CTL_RECOVERY_CONFLICT	"40001"

typedef enum CtlState
{
	CTL_IDLE,					/* not queried, or its answer was not awaited */
	CTL_RESOLVING,				/* this and the next three: query in progress */
	CTL_PAUSING,				/* between two logins at a full server */
	CTL_CONNECTING,
	CTL_ASKING,
	CTL_ANSWERED,				/* CtlNode.result has the rows */
	CTL_REFUSED,				/* the server answered with an error */
	CTL_UNREACHABLE				/* no connection, or no answer in time */
} CtlState;

/* Whose session a node works with.  A command keeps one itself for a transaction or for replication (sql.h). */
typedef enum CtlSessionOwner
{
	CTL_OWNED_BY_NODE,
	CTL_OPENED_FOR_CALLER,		/* see ctl_query_log_in() */
	CTL_LENT_BY_CALLER			/* see ctl_query_borrow() */
} CtlSessionOwner;

/* How the next login at a server is to be made, as a result of those that have failed.  At first, all is zero. */
typedef struct CtlLogin
{
	bool		limits_transactions;	/* the server has a
										 * transaction_timeout, which the
										 * login must turn off */
	bool		as_walsender;
	int			full_count;		/* how often the server has had no room */
} CtlLogin;

/* A server that is queried, and the outcome of the last query. */
typedef struct CtlNode
{
	const CtlServer *server;
	CtlSessionOwner owner;
	CtlState	state;
	PGresult   *result;			/* the rows, if CTL_ANSWERED */
	char	   *message;		/* one line that says why there are no rows */
	char	   *detail;			/* detail of the server's error, or NULL */
	char	   *hint;			/* hint of the server's error, or NULL */
	char		sqlstate[6];	/* of the server's error; empty: none */
	char	   *warning;		/* the server's last warning, or NULL */
	bool		sent;			/* the query may have reached the server */
	bool		has_timed_out;	/* CTL_UNREACHABLE because of the time limit */
	LoginFailure timeout_cause; /* if so: what was seen until then; see
								 * ctl_connection_timeout_cause() */
	bool		was_accepted;	/* if so: its host had accepted the connection */
	LoginFailure failure;		/* why it is CTL_UNREACHABLE; otherwise NONE */
	bool		lacks_extension;	/* if CTL_REFUSED: its database has none */
	PGresult   *plain;			/* the answer to the fallback query of
								 * ctl_view_ask_status(), or NULL */
	char	   *reason;			/* the error's reason code (common/refusal.h),
								 * or NULL */
	char	   *known_failure;	/* if set, queries fail with this message, and
								 * no connection is tried */
	bool		changes_session;	/* set by a caller whose query changes the
									 * session, and so must not reach a pooler */
	bool		tests_login;	/* set by a caller who needs a new login, and
								 * so cannot share a session */
	bool		was_full;		/* a route was given up because the server had
								 * no connection for it */
	int64		last_chance_us; /* set by a caller for one query, or 0: if the
								 * last query has timed out, the deadline of
								 * the next one is no later than this */
	int64		short_limit_us; /* set by a caller, or 0: the server was
								 * silent in another session, and has no more
								 * than this for its next answer */
	int			version;		/* the server's PostgreSQL version number; 0
								 * before the first login */
	char	   *first_failure;	/* libpq's whole message about the first route
								 * that failed, or NULL */
	bool		has_conflicted; /* that was a conflict with recovery */

	/* The remaining fields are private to query.c and connection.c. */
	const CtlServer *route;		/* the route that is in use */
	LoginFailure first_cause;	/* the kind of first_failure */
	char	   *full_error;		/* the error with which a full server has
								 * refused this route */
	CtlLogin	login;			/* how the present login is made */
	int64		resume_us;		/* when CTL_PAUSING ends */
	bool		is_guest;		/* the session was opened by another node, and
								 * this one has not used it yet */
	bool		is_pooler;		/* the server rejects startup options, as a
								 * connection pooler does */
	const char *query;			/* the current query */
	PGconn	   *connection;		/* kept open from one query to the next */
	CtlResolver resolver;
	char	   *addresses;		/* those of the host that are being tried, or
								 * NULL */
	bool		is_hurried;		/* last_chance_us applies to the current query */
	bool		was_resolving;	/* the node was CTL_RESOLVING before the last
								 * poll() */
	short		awaited;		/* POLLIN or POLLOUT, while connecting */
	bool		reused;			/* the connection is from an earlier query; if
								 * it proves lost, reconnect and retry */
	PGresult   *extension;		/* result of ctl_extension_query() on this
								 * connection; NULL: not looked up yet */
	bool		looks_up;		/* the last message only looks up the
								 * extension */
	int			results;		/* number of results with rows that the last
								 * message has produced */
	bool		lost;			/* the server has ended the connection */
	int64		deadline_us;	/* when the answer is due */
	int64		next_query_us;	/* ctl_query_repeat(): earliest time of the
								 * next query; 0 before the first */
	pid_t		canceler;		/* the child that sends cancel requests; not
								 * positive: none */
} CtlNode;

/*
 * Begins to connect by the server's first route.  Afterwards the node is
 * CTL_RESOLVING, CTL_CONNECTING or CTL_UNREACHABLE.
 */
extern void ctl_connection_begin(const CtlServers *servers, CtlNode *node);

/*
 * Continues the lookup or the login when its socket is ready, or its pause is
 * over.  Returns true if the login is complete, so that a query can be sent.
 */
extern bool ctl_connection_continue(const CtlServers *servers, CtlNode *node);

/*
 * Gives up the address at which a login has timed out, and begins one at the host's next address.  Returns false if
 * there is none, or if a server has answered at the present one.
 */
extern bool ctl_connection_try_next_address(const CtlServers *servers, CtlNode *node);

/*
 * Returns what is known about a server whose time is up: LOGIN_FAILURE_UNREACHED if nothing has been heard from it,
 * LOGIN_FAILURE_TIMEOUT if it fell silent after the login, and otherwise how far the login has come.
 */
extern LoginFailure ctl_connection_timeout_cause(const CtlNode *node);

/* Has the node a connection that is not known to be lost? */
extern bool ctl_connection_is_open(const CtlNode *node);

/*
 * Sends cancel requests for the node's query until
 * ctl_connection_stop_canceling() is called, or the connection ends.
 */
extern void ctl_connection_cancel(CtlNode *node);
extern void ctl_connection_stop_canceling(CtlNode *node);

/* Drops what is cached about the extension, so that the next query looks it up again. */
extern void ctl_connection_forget_extension(CtlNode *node);

/*
 * Hands a connection, if there is one, over to another node for the same
 * server.  Neither node may have a query in progress.
 */
extern void ctl_connection_move(CtlNode *from, CtlNode *to);

/*
 * Closes the node's connection, unless it is idle and another node shares it,
 * and ends the child processes that work for the node.
 */
extern void ctl_connection_end(CtlNode *node);

/* Closes the connection, and marks the node CTL_UNREACHABLE with the given message. */
extern void ctl_connection_give_up(CtlNode *node, const char *message);

#endif							/* CTL_CONNECTION_H */
