/*-------------------------------------------------------------------------
 *
 * sql.h
 *		Runs statements in one session at one server.
 *
 * Each answer has a time limit.  TCP keepalives would not end the wait: the
 * kernel of a frozen server still answers them, and they get through on a path
 * that loses larger packets.  So a connection is abandoned when its server has
 * sent nothing for too long.  It then behaves like one that was lost, and
 * ctl_answer_error() reports the timeout.  A --timeout below that limit ends
 * the program instead, unless the command has begun to change something.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SQL_H
#define CTL_SQL_H

#include "bin/client/statement.h"
#include "common/login_failure.h"

#define CTL_SQL_KEEPALIVES	"keepalives_idle=5 keepalives_interval=2 tcp_user_timeout=20000"

/*
 * Like PQconnectdb(), but overrides the settings of the database and the role
 * that could disturb the session.  If the server has no free connection, the
 * session is that of a walsender, which the functions below can use as well.
 * Returns NULL after a failure.
 */
extern PGconn *ctl_sql_open(const char *conninfo);

/*
 * Connects to one server.  "user" and "password" may be NULL.  If "database"
 * is NULL, this makes a replication connection.  "tls" is a connection string
 * with further parameters, which may include connect_timeout, and may be empty.
 * On failure, returns NULL and sets *error to the message.
 */
extern PGconn *ctl_sql_connect(const char *host, int port, const char *database, const char *user,
							   const char *password, const char *tls, char **error);

/* Returns the seconds that a login may take: those of PGCONNECT_TIMEOUT, or a default if that sets no limit. */
extern long ctl_sql_connect_timeout(void);

/* Returns why the last call of ctl_sql_open() or ctl_sql_connect() failed. */
extern LoginFailure ctl_sql_login_failure(void);

/* Did it fail only because a standby has ended the login for the sake of its replay? */
extern bool ctl_sql_login_has_conflicted(void);

/* Sets the time limit for answers from the value of --timeout, which is negative if the option was not given. */
extern void ctl_answer_set_timeout(int64 timeout_us);

/* Returns how long the server on this connection may send nothing before the connection is abandoned. */
extern int64 ctl_answer_limit_us(const PGconn *connection);

/* Says whether a healthy server may take long for the next statements, so that its silence must not end the program. */
extern void ctl_answer_expect_work(bool is_expected);

/* Was the connection abandoned because its server exceeded the time limit? */
extern bool ctl_answer_is_overdue(const PGconn *connection);

/*
 * Returns the connection's error message, allocated.  Unlike PQerrorMessage(), this also explains a timeout.  For
 * NULL, it returns that of the last login that has failed.
 */
extern char *ctl_answer_error(const PGconn *connection);

/*
 * Runs a statement and returns its result; any error ends the program.  The
 * extension's objects need no schema (client/extension.h).  The statement's
 * parameters are strings, and a NULL ends their list.
 */
extern PGresult *ctl_sql(PGconn *connection, const char *statement,...);

/* Like ctl_sql(), but returns NULL after an error.  ctl_answer_error() then has the message. */
extern PGresult *ctl_sql_try(PGconn *connection, const char *statement,...);

/*
 * Like PQexec(), but with a time limit.  The text is sent unchanged, as a
 * replication command has to be.
 */
extern PGresult *ctl_sql_command(PGconn *connection, const char *command);

/* Waits for the results of a query that the caller has sent, and returns the last one, as PQexec() would. */
extern PGresult *ctl_answer_take(PGconn *connection);

/* Waits until a server that is in COPY mode has sent more data, and reads it.  Returns false if the session is lost. */
extern bool ctl_answer_await(PGconn *connection);

/*
 * Returns a field of the last error of ctl_sql_try(), as PQresultErrorField()
 * does, but "" instead of NULL.
 */
extern const char *ctl_sql_error_field(int field);

/*
 * Does the last error of ctl_sql_try(), in a query of the extension's views, show that the server lacks them?  Then
 * the extension is missing or too old, or pg_leader does not run.  No other error says anything about the server.
 */
extern bool ctl_sql_lacks_extension(void);

/* Returns the text in the named column of a row, which has to exist. */
extern const char *ctl_sql_value(const PGresult *rows, int row, const char *column);

/*
 * These read the named column of the first row.  Its text is empty if the
 * value is NULL, or if there is no row.
 */
extern const char *ctl_sql_text(const PGresult *rows, const char *column);
extern int	ctl_sql_integer(const PGresult *rows, const char *column);
extern bool ctl_sql_is(const PGresult *rows, const char *column);
extern bool ctl_sql_equals(const PGresult *rows, const char *column, const char *text);

#endif							/* CTL_SQL_H */
