/*-------------------------------------------------------------------------
 *
 * client.h
 *		Asks another server through libpq, and waits no longer than a deadline.
 *
 * For any process.  The postmaster and the children of workers have no latch, so all
 * waiting is done with poll().  A backend can be interrupted meanwhile, and so has to
 * call client_close() in PG_FINALLY().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CLIENT_H
#define PG_LEADER_CLIENT_H

#include "common/login_failure.h"

/* The caller sets the first three, and may change the deadline between calls. */
typedef struct Client
{
	PGconn	   *connection;
	uint64		deadline_ns;
	const char *timeout_error;	/* becomes "error" at the deadline */
	PGresult   *result;			/* the last one of the last query */
	char	   *error;			/* the first; later queries do nothing */
	LoginFailure failure;		/* why client_log_in() has failed */
} Client;

/* Finish what PQconnectStart() has begun.  False: there is an error. */
extern bool client_log_in(Client *client);

/* Instead of both, in a child that may block for the string's connect_timeout at each address. */
extern bool client_connect(Client *client, const char *conninfo);

/* Go on only until it is settled whether TLS is used.  The server gets no login. */
extern bool client_negotiate_tls(Client *client);

/* False: there is an error, now or from before. */
extern bool client_ask(Client *client, const char *query);

/* A column of the result's first row, or "". */
extern const char *client_value(const Client *client, int column);

/* Returns its error. */
extern char *client_close(Client *client);

#endif							/* PG_LEADER_CLIENT_H */
