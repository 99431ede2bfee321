/*-------------------------------------------------------------------------
 *
 * sql.c
 *		Runs statements on one server, and waits for each.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/extension.h"
#include "bin/node/files.h"
#include "bin/node/sql.h"
#include "bin/node/steps.h"
#include "common/string.h"
#include "fe_utils/string_utils.h"

#define PARAMETERS_MAX	8

/* Whatever the role or the database sets. */
#define SESSION_OPTIONS \
"-c search_path=" CTL_SEARCH_PATH " -c statement_timeout=2min -c idle_session_timeout=0 " \
"-c default_transaction_read_only=off -c default_transaction_isolation=read\\ committed " \
"-c client_min_messages=warning"

/* A server that restarts says goodbye with a warning. */
static void
ignore_notice(void *argument, const char *message)
{
}

/* A primary without a quorum knows this program by its application_name, and does not make it wait. */
PGconn *
ctl_sql_connect(const char *host, int port, const char *database, const char *user,
				const char *password, const char *tls, char **error)
{
	char		port_text[16];
	const char *const keywords[] = {
		"dbname", "host", "port", "dbname", "user", "password", "options", "application_name",
		"connect_timeout", "keepalives_idle", "keepalives_interval", "tcp_user_timeout", "replication", NULL
	};
	const char *const values[] = {
		tls, host, port_text, database, user, password, SESSION_OPTIONS, "pg_leaderctl",
		getenv("PGCONNECT_TIMEOUT") ? NULL : "5", "5", "2", "20000", database ? NULL : "true", NULL
	};
	PGconn	   *connection;

	snprintf(port_text, sizeof(port_text), "%d", port);
	connection = PQconnectdbParams(keywords, values, tls[0] != '\0');
	if (PQstatus(connection) != CONNECTION_OK)
	{
		*error = pg_strdup(PQerrorMessage(connection));
		pg_strip_crlf(*error);
		PQfinish(connection);
		return NULL;
	}
	PQsetNoticeProcessor(connection, ignore_notice, NULL);
	return connection;
}

/* The message of libpq might quote a password. */
static PQconninfoOption *
parse_conninfo(const char *conninfo)
{
	PQconninfoOption *options = PQconninfoParse(conninfo, NULL);

	if (!options)
		pg_fatal("primary_conninfo is not a valid connection string");
	return options;
}

char *
ctl_conninfo_select(const char *conninfo, const char *const *keywords, bool are_listed)
{
	char	   *selected = "";

	for (const PQconninfoOption *option = parse_conninfo(conninfo); option->keyword; option++)
	{
		if (option->val && ctl_is_listed(option->keyword, keywords) == are_listed)
			selected = ctl_conninfo_add(selected, option->keyword, option->val);
	}
	return selected;
}

char *
ctl_conninfo_get(const char *conninfo, const char *keyword)
{
	for (const PQconninfoOption *option = parse_conninfo(conninfo); option->keyword; option++)
	{
		if (option->val && strcmp(option->keyword, keyword) == 0)
			return option->val;
	}
	return "";
}

char *
ctl_conninfo_add(const char *conninfo, const char *keyword, const char *value)
{
	PQExpBuffer text = createPQExpBuffer();

	appendPQExpBuffer(text, "%s%s%s=", conninfo, conninfo[0] != '\0' ? " " : "", keyword);
	appendConnStrVal(text, value);
	return text->data;
}

static PGresult *
execute(PGconn *connection, const char *statement, va_list arguments)
{
	const char *parameters[PARAMETERS_MAX];
	int			count = 0;
	char	   *qualified = NULL;
	PGresult   *result;

	while (count < PARAMETERS_MAX && (parameters[count] = va_arg(arguments, const char *)) != NULL)
		count++;

	/*
	 * The extension may have been created, updated or moved since the last
	 * statement.
	 */
	if (ctl_extension_may_be_named(statement))
	{
		result = PQexec(connection, ctl_extension_query);
		if (PQresultStatus(result) != PGRES_TUPLES_OK)
			return result;
		statement = qualified = ctl_extension_qualify(connection, result, statement);
		PQclear(result);
	}
	result = PQexecParams(connection, statement, count, NULL, parameters, NULL, NULL, 0);
	pg_free(qualified);
	return result;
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
	message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
	ctl_fail(PQresultErrorField(result, PG_DIAG_MESSAGE_DETAIL), PQresultErrorField(result, PG_DIAG_MESSAGE_HINT),
			 "%s", message ? message : PQerrorMessage(connection));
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
	PQclear(result);
	return NULL;
}

const char *
ctl_sql_text(const PGresult *rows, const char *column)
{
	return PQntuples(rows) > 0 ? PQgetvalue(rows, 0, PQfnumber(rows, column)) : "";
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
