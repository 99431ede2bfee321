/*-------------------------------------------------------------------------
 *
 * login_failure.h
 *		Finds out why a connection to a server has failed, whatever the language of its messages.
 *
 * No other code may parse a connection's error message.  libpq has no function for the
 * SQLSTATE of a login, but it puts the code into its message if it is asked to beforehand.
 * So a connection is made by login_connect(), or else like this:
 *
 *		connection = login_begin(PQconnectStart(...));
 *		... PQconnectPoll() until it succeeds, and then login_end(connection) ...
 *
 * Both the server and pg_leaderctl use this.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOGIN_FAILURE_H
#define PG_LEADER_LOGIN_FAILURE_H

#include "libpq-fe.h"

/* In the detail of an error whose code a server has replaced (failover/commit/login_refusal.h), the former follows. */
#define LOGIN_ORIGINAL_CODE		"The original SQLSTATE is "

/*
 * Why a login, or another contact with a node, has failed.  libpq may try several addresses, each with and
 * without TLS.  If these attempts fail for different reasons, the reason that comes last in this list counts.
 */
typedef enum LoginFailure
{
	LOGIN_FAILURE_NONE,
	LOGIN_FAILURE_NETWORK,		/* no server has answered */
	LOGIN_FAILURE_UNREACHED,	/* the kernel has given up on the host */
	LOGIN_FAILURE_NOT_LISTENING,	/* nothing listens at that port or socket */
	LOGIN_FAILURE_TIMEOUT,		/* the caller's deadline has passed; only the
								 * caller can set this */
	LOGIN_FAILURE_SLOW,			/* the same, but after the connection was made */
	LOGIN_FAILURE_NOT_READY,	/* the server is starting or stopping, or
								 * lacks a resource */
	LOGIN_FAILURE_EXHAUSTED,	/* the server is out of memory, or its lock
								 * table is full */
	LOGIN_FAILURE_FULL,			/* too many connections */
	LOGIN_FAILURE_NO_WAL_SENDER,	/* the same, for a replication login; only
									 * the caller can set this */
	LOGIN_FAILURE_TRANSACTION_TIMEOUT,	/* transaction_timeout has ended the
										 * login */
	LOGIN_FAILURE_OPTIONS,		/* a pooler refuses settings that are sent
								 * with the login */

	/* The following failures are permanent: another attempt would fail too. */
	LOGIN_FAILURE_REFUSED,		/* for a reason that is not listed here */
	LOGIN_FAILURE_NO_DATABASE,	/* the database does not exist */
	LOGIN_FAILURE_NO_RULE,		/* pg_hba.conf does not admit the client */
	LOGIN_FAILURE_IDENTITY,		/* a method without a password, such as "peer"
								 * or "cert", has rejected the client */
	LOGIN_FAILURE_ROLE,			/* the role does not exist, or may not log in */
	LOGIN_FAILURE_PASSWORD,		/* the password is wrong or missing */
	LOGIN_FAILURE_CERTIFICATE,	/* the server demands a client certificate */

	/*
	 * The TLS handshake has failed, which may be transient or permanent. This
	 * is detected reliably only in pg_leaderctl, where libpq's messages are
	 * not translated.
	 */
	LOGIN_FAILURE_TLS,

	/*
	 * No error of a login shows the remaining ones.  They are seen in a
	 * server's answer, or in the datagrams of a node.
	 */
	LOGIN_FAILURE_OTHER_CLUSTER,	/* what answers there is not that node */
	LOGIN_FAILURE_OTHER_ADDRESS,	/* the node sends from another address */
	LOGIN_FAILURE_OTHER_SECRET	/* it signs with another secret */
} LoginFailure;

#define LOGIN_FAILURES	(LOGIN_FAILURE_OTHER_SECRET + 1)

/* Is there no sign that a server runs at that address? */
#define LOGIN_FAILURE_IS_ABSENCE(failure)	((failure) <= LOGIN_FAILURE_TIMEOUT)

#define LOGIN_FAILURE_IS_LASTING(failure)	((failure) >= LOGIN_FAILURE_REFUSED && (failure) != LOGIN_FAILURE_TLS)

/*
 * A server that has no free connection may still admit a walsender with replication=database, which can run SQL, has
 * its own limit, and is subject to the same lines of pg_hba.conf.  This tells whether the failure of such a login shows
 * that an ordinary one would be rejected too.  Other failures do not, since the role may merely lack REPLICATION.
 */
#define LOGIN_FAILURE_REJECTS_CLIENT(failure) \
(LOGIN_FAILURE_IS_LASTING(failure) && (failure) != LOGIN_FAILURE_REFUSED)

/* How often a login is tried at a server that has room for neither kind of session, and the pause in between. */
#define LOGIN_ATTEMPTS_IF_FULL		5
#define LOGIN_PAUSE_IF_FULL_US		80000

/* Makes libpq include the SQLSTATE in the errors of a login.  Returns its argument, which may be NULL. */
extern PGconn *login_begin(PGconn *connection);

/* Undoes login_begin() after the login, so that the errors of statements have their usual form. */
extern void login_end(PGconn *connection);

/*
 * Completes a connection that PQconnectStart() has begun, and returns it.  Like PQconnectdb(), this blocks, and
 * observes connect_timeout.
 */
extern PGconn *login_connect(PGconn *connection);

/* Returns why the connection has failed, or LOGIN_FAILURE_NONE if it is established. */
extern LoginFailure login_failure_of(const PGconn *connection);

/*
 * Returns the failure that an error message of libpq describes.  "has_sent_password" is the result of
 * PQconnectionUsedPassword().
 */
extern LoginFailure login_failure_in(const char *message, bool has_sent_password);

/* Does an error message of libpq say that a standby has ended the login because of a conflict with recovery? */
extern bool login_failure_is_conflict(const char *message);

/*
 * Returns a palloc'd copy of a login's error message in the form that users know: without SQLSTATEs and source
 * locations, and without a final newline.
 */
extern char *login_failure_text(const char *message);

/*
 * Returns the word by which users know the class of a failure, such as "silent" or "wrong_password", or NULL for
 * LOGIN_FAILURE_NONE.  Scripts depend on these words.
 */
extern const char *login_failure_class(LoginFailure failure);

/* Returns the first failure of the class with that word, or LOGIN_FAILURE_NONE. */
extern LoginFailure login_failure_of_class(const char *word);

#endif							/* PG_LEADER_LOGIN_FAILURE_H */
