/*-------------------------------------------------------------------------
 *
 * sql.h
 *		Runs statements on one server, and waits for each within the limits of answer.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SQL_H
#define CTL_SQL_H

#include "bin/client/answer.h"
#include "common/login_failure.h"

#define CTL_SQL_KEEPALIVES	"keepalives_idle=5 keepalives_interval=2 tcp_user_timeout=20000"

/* PQconnectdb(), for a session that no setting of a database or role disturbs. */
extern PGconn *ctl_sql_open(const char *conninfo);

/*
 * "user" and "password" may be NULL.  Without a database, it is a replication connection.
 * "tls" is a connection string with further parameters, and may be empty.
 * Returns NULL, and libpq's message in *error, if there is no connection.
 */
extern PGconn *ctl_sql_connect(const char *host, int port, const char *database, const char *user,
							   const char *password, const char *tls, char **error);

/* Why the last of these calls has failed. */
extern LoginFailure ctl_sql_login_failure(void);

/*
 * The extension's objects need no schema (client/extension.h).  The parameters are strings, and
 * end with NULL.  Any error ends the program.
 */
extern PGresult *ctl_sql(PGconn *connection, const char *statement,...);

/* The same, but returns NULL after an error, whose message ctl_answer_error() has. */
extern PGresult *ctl_sql_try(PGconn *connection, const char *statement,...);

/* Instead of PQexec(), for a text that is sent as it is, such as a replication command. */
extern PGresult *ctl_sql_command(PGconn *connection, const char *command);

/* A field of the last such error, as for PQresultErrorField(); empty if it had none. */
extern const char *ctl_sql_error_field(int field);

/* A column of the first row; empty for NULL, or if there is no row. */
extern const char *ctl_sql_text(const PGresult *rows, const char *column);
extern int	ctl_sql_integer(const PGresult *rows, const char *column);
extern bool ctl_sql_is(const PGresult *rows, const char *column);
extern bool ctl_sql_equals(const PGresult *rows, const char *column, const char *text);

#endif							/* CTL_SQL_H */
