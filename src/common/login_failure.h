/*-------------------------------------------------------------------------
 *
 * login_failure.h
 *		Tells why a connection to a server has failed, in whatever language the server speaks.
 *
 * No other code may look into the message of a connection.  libpq has no function for the
 * SQLSTATE of a login, but it puts the code into its message if it is asked to beforehand.
 * So a connection is made by login_connect(), or else like this:
 *
 *		connection = login_begin(PQconnectStart(...));
 *		... PQconnectPoll() until it succeeds, and then login_end(connection) ...
 *
 * For the server and for pg_leaderctl.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOGIN_FAILURE_H
#define PG_LEADER_LOGIN_FAILURE_H

#include "libpq-fe.h"

/* libpq may try several addresses, each with and without TLS.  Of their failures, the last in this list counts. */
typedef enum LoginFailure
{
	LOGIN_FAILURE_NONE,
	LOGIN_FAILURE_NETWORK,		/* no server has said anything */
	LOGIN_FAILURE_NOT_LISTENING,	/* nothing listens at that port or socket */
	LOGIN_FAILURE_TIMEOUT,		/* only a caller with a deadline can tell */
	LOGIN_FAILURE_SLOW,			/* likewise, but the connection was made */
	LOGIN_FAILURE_NOT_READY,	/* it starts or stops, or lacks a resource */
	LOGIN_FAILURE_EXHAUSTED,	/* it is out of memory, or its lock table is
								 * full */
	LOGIN_FAILURE_FULL,			/* too many connections */
	LOGIN_FAILURE_NO_WAL_SENDER,	/* too many for max_wal_senders */
	LOGIN_FAILURE_TRANSACTION_TIMEOUT,	/* that setting has ended the login */
	LOGIN_FAILURE_OPTIONS,		/* a pooler takes no settings with the login */

	/* From here on, another attempt would fail likewise. */
	LOGIN_FAILURE_REFUSED,		/* for a reason that is not listed here */
	LOGIN_FAILURE_NO_RULE,		/* pg_hba.conf does not admit the client */
	LOGIN_FAILURE_IDENTITY,		/* a method without a password, such as "peer"
								 * or "cert", has rejected it */
	LOGIN_FAILURE_ROLE,			/* it does not exist, or may not log in */
	LOGIN_FAILURE_PASSWORD,		/* wrong or missing */
	LOGIN_FAILURE_CERTIFICATE,	/* the server demands one of the client */

	/* The handshake has failed, for good or not.  Only pg_leaderctl can tell. */
	LOGIN_FAILURE_TLS
} LoginFailure;

#define LOGIN_FAILURE_IS_LASTING(failure)	((failure) >= LOGIN_FAILURE_REFUSED && (failure) != LOGIN_FAILURE_TLS)

/* Returns its argument, which may be NULL. */
extern PGconn *login_begin(PGconn *connection);

/* The errors of statements have their usual form again. */
extern void login_end(PGconn *connection);

/* Takes the result of PQconnectStart(), and waits as PQconnectdb() does, for connect_timeout at most. */
extern PGconn *login_connect(PGconn *connection);

extern LoginFailure login_failure_of(const PGconn *connection);

/* The same for libpq's message; "has_sent_password" as from PQconnectionUsedPassword(). */
extern LoginFailure login_failure_in(const char *message, bool has_sent_password);

/* An allocated copy of such a message as users know it, without codes and without a final newline. */
extern char *login_failure_text(const char *message);

#endif							/* PG_LEADER_LOGIN_FAILURE_H */
