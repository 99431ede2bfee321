/*-------------------------------------------------------------------------
 *
 * sql.c
 *		Runs statements on one server, and waits for each within the limits of answer.h.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <ctype.h>

#include "bin/client/connection.h"
#include "bin/client/extension.h"
#include "bin/client/session.h"
#include "bin/client/sql.h"
#include "bin/lib/clock.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "common/connstr.h"
#include "pqexpbuffer.h"

#define PARAMETERS_MAX	8

#define CONNECT_TIMEOUT_S	5

/* How often a statement is sent to a standby that cancels it, and the pause in between. */
#define CONFLICT_ATTEMPTS	20
#define CONFLICT_PAUSE_US	50000

#define SESSION_OPTIONS CTL_SESSION_OPTIONS " -c search_path=" CTL_SEARCH_PATH " -c statement_timeout=2min"

/* SQLSTATEs.  The extension's functions raise the last one on a server that is no node. */
#define UNDEFINED_TABLE		"42P01"
#define UNDEFINED_COLUMN	"42703"
#define NOT_A_NODE			"55000"

static PGresult *last_error;
static LoginFailure last_login_failure;
static bool last_login_has_conflicted;

/*
 * A notice processor that discards everything, such as the warning that a
 * server sends when it restarts.
 */
static void
ignore_notice(void *argument, const char *message)
{
}

PGresult *
ctl_sql_command(PGconn *connection, const char *command)
{
	return PQsendQuery(connection, command) ? ctl_answer_take(connection) : NULL;
}

/* Is transaction_timeout set in this session, or did that setting make the login fail? */
static bool
limits_transactions(PGconn *connection)
{
	PGresult   *row;
	bool		limits;

	if (PQserverVersion(connection) < CTL_TRANSACTION_TIMEOUT_VERSION)
		return login_failure_of(connection) == LOGIN_FAILURE_TRANSACTION_TIMEOUT;
	row = ctl_sql_command(connection, "SHOW transaction_timeout");
	limits = strcmp(ctl_sql_text(row, "transaction_timeout"), "0") != 0;
	PQclear(row);
	return limits;
}

/*
 * Connects with the given startup options.  The application_name is fixed,
 * because a primary without a quorum recognizes this program by it, and does
 * not make the session wait.  The client encoding is SQL_ASCII, so that paths
 * and the contents of files are not converted.
 */
static PGconn *
open_with(const char *conninfo, const char *options)
{
	const char *const keywords[] = {"dbname", "options", "application_name", "client_encoding", NULL};
	const char *const values[] = {conninfo, options, "pg_leaderctl", "SQL_ASCII", NULL};
	PGconn	   *connection = login_connect(PQconnectStartParams(keywords, values, true));

	ctl_answer_begin(connection, ctl_sql_connect_timeout() * US_PER_S);
	PQsetNoticeProcessor(connection, ignore_notice, NULL);
	return connection;
}

/* Logs in once, and sets last_login_failure.  A session that has a transaction_timeout counts as a failure. */
static PGconn *
open_once(const char *conninfo, const CtlLogin *login)
{
	PGconn	   *connection = open_with(conninfo, CTL_LOGIN_OPTIONS(*login, SESSION_OPTIONS));
	bool		is_limited = !login->limits_transactions && limits_transactions(connection);

	last_login_failure = ctl_answer_is_overdue(connection) ? LOGIN_FAILURE_TIMEOUT :
		is_limited ? LOGIN_FAILURE_TRANSACTION_TIMEOUT : login_failure_of(connection);
	last_login_has_conflicted = login_failure_is_conflict(PQerrorMessage(connection));
	return connection;
}

static bool
is_walsender(PGconn *connection)
{
	PQconninfoOption *options = PQconninfo(connection);
	bool		is_set = options && connstr_option(options, "replication") != NULL;

	PQconninfoFree(options);
	return is_set;
}

PGconn *
ctl_sql_open(const char *conninfo)
{
	CtlLogin	login = {0};
	PGconn	   *ordinary = NULL;	/* the last login as the caller wants it */

	for (;;)
	{
		PGconn	   *connection = open_once(login.as_walsender && !is_walsender(ordinary) ?
										   psprintf("%s replication=database", conninfo) : conninfo, &login);
		CtlRetry	retry = CTL_RETRY_NEVER;

		if (!login.as_walsender)
		{
			PQfinish(ordinary);
			ordinary = connection;
		}
		if (last_login_failure != LOGIN_FAILURE_NONE)
			retry = ctl_connection_judge_login(&login, &last_login_failure);

		/* The error of a full server is that of the ordinary login. */
		if (connection != ordinary && (retry != CTL_RETRY_NEVER || last_login_failure == LOGIN_FAILURE_FULL))
			PQfinish(connection);
		else if (connection != ordinary)
		{
			PQfinish(ordinary);
			return connection;
		}
		if (retry == CTL_RETRY_NEVER)
			return ordinary;
		if (retry == CTL_RETRY_AFTER_PAUSE)
			ctl_clock_pause(LOGIN_PAUSE_IF_FULL_US);
	}
}

LoginFailure
ctl_sql_login_failure(void)
{
	return last_login_failure;
}

bool
ctl_sql_login_has_conflicted(void)
{
	return last_login_has_conflicted;
}

long
ctl_sql_connect_timeout(void)
{
	const char *text = getenv("PGCONNECT_TIMEOUT");
	long		seconds = text ? strtol(text, NULL, 10) : 0;

	return seconds > 0 ? Min(seconds, PG_INT32_MAX) : CONNECT_TIMEOUT_S;
}

PGconn *
ctl_sql_connect(const char *host, int port, const char *database, const char *user,
				const char *password, const char *tls, char **error)
{
	const char *const keywords[] = {"host", "dbname", "user", "password", "replication"};
	const char *const values[] = {host, database, user, password, database ? NULL : "true"};
	const char *conninfo = psprintf("connect_timeout=%ld %s port=%d " CTL_SQL_KEEPALIVES, ctl_sql_connect_timeout(),
									tls, port);
	PGconn	   *connection;

	for (size_t i = 0; i < lengthof(keywords); i++)
	{
		if (values[i] && values[i][0] != '\0')
			conninfo = connstr_add(conninfo, keywords[i], values[i]);
	}
	connection = ctl_sql_open(conninfo);
	if (PQstatus(connection) != CONNECTION_OK)
	{
		*error = ctl_answer_error(connection);
		PQfinish(connection);
		return NULL;
	}
	return connection;
}

/*
 * Sends a statement to a walsender, which does not support the protocol for parameters.  So each $N is replaced by
 * a literal.  Returns whether the statement was sent.
 */
static bool
send_with_literals(PGconn *connection, const char *statement, int count, const char *const *parameters)
{
	PQExpBuffer text = createPQExpBuffer();
	bool		is_sent = true;

	for (const char *place = statement; *place != '\0' && is_sent; place++)
	{
		int			index = *place == '$' && isdigit((unsigned char) place[1]) ? place[1] - '1' : -1;
		char	   *literal;

		if (index < 0 || index >= count)
			appendPQExpBufferChar(text, *place);
		else if ((literal = PQescapeLiteral(connection, parameters[index], strlen(parameters[index]))) == NULL)
			is_sent = false;
		else
		{
			appendPQExpBufferStr(text, literal);
			PQfreemem(literal);
			place++;
		}
	}
	is_sent = is_sent && PQsendQuery(connection, text->data);
	destroyPQExpBuffer(text);
	return is_sent;
}

/* Adapts the statement to the schema and the version of the installed extension, and runs it once. */
static PGresult *
execute_once(PGconn *connection, const char *statement, int count, const char *const *parameters)
{
	char	   *qualified = NULL;
	bool		is_sent;
	PGresult   *result;

	/*
	 * Look up the extension each time, since it may have been created,
	 * updated or moved after the last statement.
	 */
	if (ctl_extension_may_be_named(statement))
	{
		char	   *query;
		char	   *lookup;

		(void) ctl_extension_prepare(NULL, statement);
		query = ctl_extension_query();
		lookup = psprintf("SELECT " CTL_ALLOW_VIEWS("false") "; %s", query);
		pg_free(query);
		result = ctl_sql_command(connection, lookup);
		pg_free(lookup);
		if (PQresultStatus(result) != PGRES_TUPLES_OK)
			return result;
		statement = qualified = ctl_extension_qualify(connection, result, statement);
		PQclear(result);
	}
	is_sent = is_walsender(connection) ? send_with_literals(connection, statement, count, parameters) :
		PQsendQueryParams(connection, statement, count, NULL, parameters, NULL, NULL, 0);
	result = is_sent ? ctl_answer_take(connection) : NULL;
	pg_free(qualified);
	return result;
}

/* Returns whether a standby has canceled a statement for the sake of its replay, and it can be sent again. */
static bool
is_recovery_conflict(PGconn *connection, const PGresult *result)
{
	const char *sqlstate = PQresultErrorField(result, PG_DIAG_SQLSTATE);
	const char *in_hot_standby = PQparameterStatus(connection, "in_hot_standby");

	return sqlstate && strcmp(sqlstate, CTL_RECOVERY_CONFLICT) == 0 &&
		PQtransactionStatus(connection) == PQTRANS_IDLE && in_hot_standby && strcmp(in_hot_standby, "on") == 0;
}

/*
 * Runs a statement with the NULL-terminated parameters, and returns its result or error.  A standby that lags cancels
 * any query whenever it replays a vacuum, which says nothing about what was asked.
 */
static PGresult *
execute(PGconn *connection, const char *statement, va_list arguments)
{
	const char *parameters[PARAMETERS_MAX];
	int			count = 0;

	while (count < PARAMETERS_MAX && (parameters[count] = va_arg(arguments, const char *)) != NULL)
		count++;
	for (int attempts = 1;; attempts++)
	{
		PGresult   *result = execute_once(connection, statement, count, parameters);

		if (attempts == CONFLICT_ATTEMPTS || !is_recovery_conflict(connection, result))
			return result;
		PQclear(result);
		ctl_clock_pause(CONFLICT_PAUSE_US);
	}
}

static bool
has_succeeded(const PGresult *result)
{
	return PQresultStatus(result) == PGRES_TUPLES_OK || PQresultStatus(result) == PGRES_COMMAND_OK;
}

PGresult *
ctl_sql(PGconn *connection, const char *statement,...)
{
	va_list		arguments;
	PGresult   *result;
	const char *message;

	va_start(arguments, statement);
	result = execute(connection, statement, arguments);
	va_end(arguments);
	if (has_succeeded(result))
		return result;
	if (ctl_answer_is_overdue(connection))
		ctl_fail(ctl_answer_error(connection), NULL, ctl_hint(HINT_CHECK_MTU));
	message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
	ctl_fail(message ? message : ctl_answer_error(connection), PQresultErrorField(result, PG_DIAG_MESSAGE_DETAIL),
			 PQresultErrorField(result, PG_DIAG_MESSAGE_HINT));
}

PGresult *
ctl_sql_try(PGconn *connection, const char *statement,...)
{
	va_list		arguments;
	PGresult   *result;

	va_start(arguments, statement);
	result = execute(connection, statement, arguments);
	va_end(arguments);
	if (has_succeeded(result))
		return result;
	PQclear(last_error);
	last_error = result;
	return NULL;
}

const char *
ctl_sql_error_field(int field)
{
	const char *text = PQresultErrorField(last_error, field);

	return text ? text : "";
}

bool
ctl_sql_lacks_extension(void)
{
	const char *sqlstate = ctl_sql_error_field(PG_DIAG_SQLSTATE);

	return strcmp(sqlstate, UNDEFINED_TABLE) == 0 || strcmp(sqlstate, UNDEFINED_COLUMN) == 0 ||
		strcmp(sqlstate, NOT_A_NODE) == 0;
}

const char *
ctl_sql_value(const PGresult *rows, int row, const char *column)
{
	return PQgetvalue(rows, row, PQfnumber(rows, column));
}

const char *
ctl_sql_text(const PGresult *rows, const char *column)
{
	return PQntuples(rows) > 0 ? ctl_sql_value(rows, 0, column) : "";
}

int
ctl_sql_integer(const PGresult *rows, const char *column)
{
	return (int) strtol(ctl_sql_text(rows, column), NULL, 10);
}

bool
ctl_sql_is(const PGresult *rows, const char *column)
{
	return ctl_sql_text(rows, column)[0] == 't';
}

bool
ctl_sql_equals(const PGresult *rows, const char *column, const char *text)
{
	return strcmp(ctl_sql_text(rows, column), text) == 0;
}
