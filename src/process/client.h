/*-------------------------------------------------------------------------
 *
 * client.h
 *		Queries another server through libpq, and waits no longer than until a deadline.
 *
 * Any process may call these functions.  The postmaster and the children of workers have no latch, so
 * all waiting is done with poll().  A backend can be interrupted while it waits, and so has to call
 * client_close() in PG_FINALLY().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CLIENT_H
#define PG_LEADER_CLIENT_H

#include "common/login_failure.h"

/*
 * A connection to another server, with a deadline.  The caller sets the first three fields, and may
 * change the deadline between calls.
 */
typedef struct Client
{
	PGconn	   *connection;
	uint64		deadline_ns;
	const char *timeout_error;	/* copied to "error" when the deadline passes */
	PGresult   *result;			/* the last result of the last query */
	char	   *error;			/* the first error, or NULL; once it is set,
								 * further queries do nothing */
	LoginFailure failure;		/* why client_log_in() has failed */
	bool		has_timed_out;	/* "error" is that the deadline has passed */
} Client;

/*
 * Completes the connection that the caller has begun with PQconnectStart().  Returns false, with
 * client->error set, on failure.
 */
extern bool client_log_in(Client *client);

/*
 * Connects and logs in, in place of PQconnectStart() and client_log_in().  It ignores the deadline,
 * and may block for the string's connect_timeout at each address, so it is meant for a child of a
 * worker.  Returns false, with client->error set, on failure.
 */
extern bool client_connect(Client *client, const char *conninfo);

/*
 * Continues a connection that PQconnectStart() has begun only until it is settled whether TLS is used,
 * and does not log in.  Returns false, with client->error set, on failure.
 */
extern bool client_negotiate_tls(Client *client);

/*
 * Runs a query, and keeps its last result in client->result.  Returns false if the query has failed,
 * or if the client had an error before.
 */
extern bool client_ask(Client *client, const char *query);

/* Returns a column of the first row of the last result, or "" if there is no such value. */
extern const char *client_value(const Client *client, int column);

/*
 * Closes the connection, and frees the result.  Returns the client's error, or NULL if there was none.
 */
extern char *client_close(Client *client);

#endif							/* PG_LEADER_CLIENT_H */
