/*-------------------------------------------------------------------------
 *
 * connection.c
 *		Logs in at one server without blocking, trying each of its routes in
 *		turn.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bin/client/connection.h"
#include "bin/client/session.h"
#include "bin/lib/clock.h"
#include "bin/process/child.h"

#define CANCEL_INTERVAL_US	100000

/* A connection whose login has succeeded, and which belongs to nodes. */
typedef struct OpenSession
{
	struct OpenSession *next;
	PGconn	   *connection;
	const CtlServer *server;
	const CtlServer *route;
	bool		limits_transactions;
	pid_t		owner;			/* the process that has opened it */
	int			users;			/* the number of nodes that have it */
	bool		is_cut;			/* one of them has given it up while it was
								 * busy */
} OpenSession;

static OpenSession *sessions = NULL;

/* Returns the link that points to the connection's entry in "sessions", or the final one, which is NULL. */
static OpenSession **
find_session(const PGconn *connection)
{
	OpenSession **link = &sessions;

	while (*link && (*link)->connection != connection)
		link = &(*link)->next;
	return link;
}

static void
add_session(const CtlNode *node)
{
	OpenSession *session = pg_malloc(sizeof(OpenSession));

	*session = (OpenSession)
	{
		sessions, node->connection, node->server, node->route, node->login.limits_transactions, getpid(), 1
	};
	sessions = session;
}

/*
 * Gives up one node's use of a connection, and closes it if that was the last.  A connection that is not idle is of
 * no use to the other nodes, and its statement has to end, so its socket is shut down at once.
 */
static void
leave_session(PGconn *connection)
{
	OpenSession **link = find_session(connection);
	OpenSession *session = *link;

	if (session && --session->users > 0)
	{
		session->is_cut |= PQtransactionStatus(connection) != PQTRANS_IDLE;
		if (session->is_cut)
			(void) shutdown(PQsocket(connection), SHUT_RDWR);
		return;
	}
	if (session)
		*link = session->next;
	pg_free(session);
	PQfinish(connection);
}

/* Lets the node share an idle session at its server, and returns true, if this process has one. */
static bool
share_session(CtlNode *node)
{
	for (OpenSession *session = sessions; session && !node->tests_login; session = session->next)
	{
		if (session->server != node->server || session->owner != getpid() || session->is_cut ||
			PQtransactionStatus(session->connection) != PQTRANS_IDLE)
			continue;
		ctl_connection_end(node);
		session->users++;
		node->connection = session->connection;
		node->route = session->route;
		node->version = PQserverVersion(session->connection);
		node->login.limits_transactions = session->limits_transactions;
		node->is_guest = true;
		return true;
	}
	return false;
}

bool
ctl_connection_is_open(const CtlNode *node)
{
	const OpenSession *session = *find_session(node->connection);

	return session && !session->is_cut && PQstatus(node->connection) == CONNECTION_OK;
}

/*
 * Starts a child process that cancels the node's query, since PQcancel() can
 * block without a time limit.  The child repeats the request until it is
 * killed, because a server ignores a cancel request that arrives before the
 * query.
 */
void
ctl_connection_cancel(CtlNode *node)
{
	PGcancel   *cancel;
	char		error[256];

	if (node->canceler > 0 || (node->canceler = ctl_child_fork(SIGKILL)) != 0)
		return;
	cancel = PQgetCancel(node->connection);
	while (cancel)
	{
		(void) PQcancel(cancel, error, sizeof(error));
		ctl_clock_pause(CANCEL_INTERVAL_US);
	}
	_exit(0);
}

void
ctl_connection_stop_canceling(CtlNode *node)
{
	if (node->canceler > 0 && kill(node->canceler, SIGKILL) == 0)
		(void) waitpid(node->canceler, NULL, 0);
	node->canceler = 0;
}

void
ctl_connection_forget_extension(CtlNode *node)
{
	PQclear(node->extension);
	node->extension = NULL;
}

void
ctl_connection_end(CtlNode *node)
{
	ctl_connection_stop_canceling(node);
	ctl_resolver_end(&node->resolver);
	leave_session(node->connection);
	node->connection = NULL;
	ctl_connection_forget_extension(node);
	node->reused = node->is_guest = false;
}

void
ctl_connection_move(CtlNode *from, CtlNode *to)
{
	if (!from->connection)
		return;
	ctl_connection_end(to);
	to->route = from->route;
	to->version = from->version;
	to->is_pooler = from->is_pooler;
	to->login.limits_transactions = from->login.limits_transactions;
	to->connection = from->connection;
	to->extension = from->extension;
	from->connection = NULL;
	from->extension = NULL;
}

/*
 * Is this the error of a Unix socket at which no server listens, for a server
 * that our messages call by a TCP address?  The server of this host is called
 * that way, although it is reached through its socket, so its error message
 * has to keep the socket's path.
 */
static bool
is_of_unshown_socket(const CtlNode *node, const char *message)
{
	return node->first_cause == LOGIN_FAILURE_NOT_LISTENING &&
		node->server->host && node->server->host[0] != '/' && node->server->host[0] != '@' &&
		strncmp(message, "connection to server on socket ", strlen("connection to server on socket ")) == 0;
}

void
ctl_connection_give_up(CtlNode *node, const char *message)
{
	const char *told = message;
	const char *reason;

	/*
	 * Strip libpq's prefix "connection to server ... failed: ", since our
	 * messages name the server already.
	 */
	if (!is_of_unshown_socket(node, message) &&
		strncmp(message, "connection to server ", strlen("connection to server ")) == 0 &&
		(reason = strstr(message, "failed: ")) != NULL &&
		reason - message < (ptrdiff_t) strcspn(message, "\n"))
		told = reason + strlen("failed: ");

	node->state = CTL_UNREACHABLE;
	node->message = pnstrdup(told, strcspn(told, "\n"));
	ctl_connection_end(node);
}

static void take_route(const CtlServers *servers, CtlNode *node, const CtlServer *route);

/*
 * Records why the present route has failed, and tries the next.  If none is
 * left, the node becomes unreachable with the error of the first route.  But
 * a route that has found the server full might have worked, so its error
 * takes precedence.
 */
static void
leave_route(const CtlServers *servers, CtlNode *node, LoginFailure failure)
{
	bool		is_full = failure == LOGIN_FAILURE_FULL;

	if (!node->first_failure || (is_full && !node->was_full))
	{
		pg_free(node->first_failure);
		node->first_failure = is_full ? pg_strdup(node->full_error) :
			login_failure_text(PQerrorMessage(node->connection));
		node->first_cause = failure;
		node->has_conflicted = login_failure_is_conflict(PQerrorMessage(node->connection));
	}
	node->was_full |= is_full;
	node->login.as_walsender = false;
	node->login.full_count = 0;
	if (node->route->route)
		take_route(servers, node, node->route->route);
	else
	{
		ctl_connection_give_up(node, node->first_failure);
		node->failure = node->first_cause;
	}
}

/*
 * Goes on after a walsender's login at a full server has failed for a reason that says nothing about an ordinary
 * one.  That is tried again after a pause, but only a few times.
 */
static void
pause_at_full_server(const CtlServers *servers, CtlNode *node)
{
	node->login.as_walsender = false;
	node->login.full_count++;
	if (node->login.full_count == LOGIN_ATTEMPTS_IF_FULL)
	{
		leave_route(servers, node, LOGIN_FAILURE_FULL);
		return;
	}
	ctl_connection_end(node);
	node->state = CTL_PAUSING;
	node->resume_us = ctl_clock_now_us() + LOGIN_PAUSE_IF_FULL_US;
}

/*
 * Goes on after a failed login.  The same route is retried without startup
 * options if the server is a connection pooler that rejects them (unless the
 * caller needs a session of its own), with transaction_timeout turned off if
 * that has ended the login, and as a walsender if the server is full.
 * Otherwise the next route is tried.  Returns true if the server is full, and
 * the node now shares another's session.
 */
static bool
handle_failed_login(const CtlServers *servers, CtlNode *node)
{
	LoginFailure failure = login_failure_of(node->connection);

	if (failure == LOGIN_FAILURE_OPTIONS && !node->is_pooler && node->owner == CTL_OWNED_BY_NODE)
	{
		node->is_pooler = true;
		if (node->changes_session)
			ctl_connection_give_up(node, "it is a connection pooler");
		else
			take_route(servers, node, node->route);
	}
	else if (failure == LOGIN_FAILURE_TRANSACTION_TIMEOUT && !node->login.limits_transactions)
	{
		node->login.limits_transactions = true;
		take_route(servers, node, node->route);
	}
	else if (failure == LOGIN_FAILURE_FULL && !node->login.as_walsender)
	{
		if (!node->is_pooler && share_session(node))
			return true;
		pg_free(node->full_error);
		node->full_error = login_failure_text(PQerrorMessage(node->connection));
		node->login.as_walsender = true;
		take_route(servers, node, node->route);
	}
	else if (node->login.as_walsender && !LOGIN_FAILURE_REJECTS_CLIENT(failure))
		pause_at_full_server(servers, node);
	else
		leave_route(servers, node, failure);
	return false;
}

/*
 * Starts the connection by node->route, the current one of the alternative
 * ways to reach the server.  hostaddr is the resolved host, or NULL.
 */
static void
connect_to(const CtlServers *servers, CtlNode *node, const char *hostaddr)
{
	char	   *addresses = hostaddr ? pg_strdup(hostaddr) : NULL;
	const char *options = node->login.limits_transactions ?
	CTL_SESSION_OPTIONS CTL_NO_TRANSACTION_TIMEOUT : CTL_SESSION_OPTIONS;

	pg_free(node->addresses);
	node->addresses = addresses;
	node->connection = ctl_servers_connect(servers, node->route, addresses, node->is_pooler ? NULL : options,
										   node->login.as_walsender);
	if (!node->connection)
		ctl_connection_give_up(node, "out of memory");
	else if (PQstatus(node->connection) == CONNECTION_BAD)
		(void) handle_failed_login(servers, node);
	else
	{
		(void) login_begin(node->connection);

		/* libpq requires that we first wait until the socket is writable. */
		node->state = CTL_CONNECTING;
		node->awaited = POLLOUT;
	}
}

/*
 * Closes any connection of the node, and starts a new one by this route (one
 * of the ways to reach its server), resolving its host name first.
 */
static void
take_route(const CtlServers *servers, CtlNode *node, const CtlServer *route)
{
	ctl_connection_end(node);
	node->route = route;
	if (route->hostaddr || !ctl_resolver_is_host_name(route->host))
		connect_to(servers, node, NULL);
	else if (ctl_resolver_start(&node->resolver, route->host))
		node->state = CTL_RESOLVING;
	else
		ctl_connection_give_up(node, "could not start a process to look up the host's address");
}

void
ctl_connection_begin(const CtlServers *servers, CtlNode *node)
{
	pg_free(node->first_failure);
	node->first_failure = NULL;
	node->was_full = node->login.as_walsender = false;
	node->login.full_count = 0;
	take_route(servers, node, node->server->route ? node->server->route : node->server);
}

LoginFailure
ctl_connection_timeout_cause(const CtlNode *node)
{
	if (node->state == CTL_ASKING)
		return LOGIN_FAILURE_TIMEOUT;
	if (node->login.as_walsender || node->login.full_count > 0)
		return LOGIN_FAILURE_FULL;
	return PQconnectionUsedPassword(node->connection) ? LOGIN_FAILURE_SLOW : LOGIN_FAILURE_UNREACHED;
}

/* PQconnectPoll() goes on to the next address after an error, but has no time limit. */
bool
ctl_connection_try_next_address(const CtlServers *servers, CtlNode *node)
{
	const char *present = PQhostaddr(node->connection);
	char	   *rest = node->addresses;

	if (node->state != CTL_CONNECTING || ctl_connection_timeout_cause(node) != LOGIN_FAILURE_UNREACHED)
		return false;
	while (rest && strcmp(strsep(&rest, ","), present) != 0)
		;
	if (!rest)
		return false;
	ctl_connection_end(node);
	connect_to(servers, node, rest);
	return true;
}

/* Advances the login by one step.  Returns true if the login is complete. */
static bool
continue_to_connect(const CtlServers *servers, CtlNode *node)
{
	switch (ctl_servers_poll(node->route, node->connection))
	{
		case PGRES_POLLING_READING:
			node->awaited = POLLIN;
			break;
		case PGRES_POLLING_WRITING:
			node->awaited = POLLOUT;
			break;
		case PGRES_POLLING_OK:
			login_end(node->connection);
			node->version = PQserverVersion(node->connection);
			if (node->owner == CTL_OWNED_BY_NODE)
				add_session(node);
			if (PQsetnonblocking(node->connection, 1) == 0)
				return true;
			ctl_connection_give_up(node, PQerrorMessage(node->connection));
			break;
		default:
			return handle_failed_login(servers, node);
	}
	return false;
}

bool
ctl_connection_continue(const CtlServers *servers, CtlNode *node)
{
	const char *text;

	if (node->state == CTL_PAUSING)
	{
		take_route(servers, node, node->route);
		return false;
	}
	if (node->state != CTL_RESOLVING)
		return node->state == CTL_CONNECTING && continue_to_connect(servers, node);
	switch (ctl_resolver_continue(&node->resolver, &text))
	{
		case CTL_RESOLVE_DONE:
			connect_to(servers, node, text);
			break;
		case CTL_RESOLVE_FAILED:
			ctl_connection_give_up(node, text);
			break;
		default:
			break;
	}
	return false;
}
