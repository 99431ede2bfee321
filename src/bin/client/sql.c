/*-------------------------------------------------------------------------
 *
 * sql.c
 *		Runs statements in one session at one server.
 *
 * query.c logs in and receives the answers, as it does for several servers.  But each statement is sent alone, without
 * the others that query.c puts into the same transaction, since it may begin one itself, or be unable to run in one.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <ctype.h>
#include <sys/socket.h>

#include "bin/client/query.h"
#include "bin/client/session.h"
#include "bin/client/sql.h"
#include "bin/lib/clock.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "common/connstr.h"
#include "pqexpbuffer.h"

#define PARAMETERS_MAX	8

#define CONNECT_TIMEOUT_S	5

/*
 * The default limit for an answer.  It exceeds the statement_timeout of these sessions, so that a working server
 * reports its own error first.
 */
#define LONGEST_US		(130 * US_PER_S)

/*
 * The lower bound of the limit.  A command may go on without a server that has exceeded the limit, and must not do
 * so merely because its host is busy.
 */
#define SHORTEST_US		(10 * US_PER_S)

#define NOTICE_AFTER_US	(15 * US_PER_S)
#define LOOK_INTERVAL_US	250000

/* How often a statement is sent to a standby that cancels it, and the pause in between. */
#define CONFLICT_ATTEMPTS	20
#define CONFLICT_PAUSE_US	50000

/* The startup options that these sessions have besides CTL_SESSION_OPTIONS. */
#define SESSION_OPTIONS "-c search_path=" CTL_SEARCH_PATH " -c statement_timeout=2min"

/*
 * The application_name is fixed, because a primary without a quorum recognizes this program by it, and does not make
 * the session wait.  The client encoding is SQL_ASCII, so that paths and the contents of files are not converted.
 */
#define SESSION_PARAMETERS "application_name=pg_leaderctl client_encoding=SQL_ASCII"

/* SQLSTATEs.  The extension's functions raise the last one on a server that is no node. */
#define UNDEFINED_TABLE		"42P01"
#define UNDEFINED_COLUMN	"42703"
#define NOT_A_NODE			"55000"

static PGresult *last_error;
static LoginFailure last_login_failure;
static const char *last_login_error = "";
static bool last_login_has_conflicted;

static int64 given_us = -1;
static bool expects_work = false;

/* The last connection that was abandoned after a timeout, and the limit that it exceeded. */
static const PGconn *overdue = NULL;
static int64 overdue_limit_us;

/* ----------
 * Logging in
 * ----------
 */

/* Records why the node has not logged in.  A server that has not let it in by the time limit counts as absent. */
static void
record_login_failure(const CtlNode *node)
{
	if (node->has_timed_out)
	{
		last_login_failure = node->timeout_cause == LOGIN_FAILURE_SLOW ? LOGIN_FAILURE_NETWORK : node->timeout_cause;
		last_login_error = psprintf("connection to server at %s failed: %s", node->server->name, node->message);
	}
	else
	{
		last_login_failure = Max(node->failure, LOGIN_FAILURE_NETWORK);
		last_login_error = pg_strdup(node->first_failure ? node->first_failure : node->message);
	}
	last_login_has_conflicted = node->has_conflicted;
}

PGconn *
ctl_sql_open(const char *conninfo)
{
	char	   *error;
	CtlServers *servers = ctl_servers_parse(conninfo, &error);
	PGconn	   *connection = NULL;
	const char *wanted;
	long		limit_s;

	last_login_has_conflicted = false;
	if (!servers)
	{
		last_login_failure = LOGIN_FAILURE_NETWORK;
		last_login_error = error;
		return NULL;
	}
	servers->limits_each_address = true;
	servers->session_options = pg_strdup(SESSION_OPTIONS);
	wanted = connstr_option(servers->options, "target_session_attrs");
	limit_s = servers->connect_timeout_s > 0 ? servers->connect_timeout_s : ctl_sql_connect_timeout();

	/* Here several hosts are alternatives, as they are for libpq. */
	for (int i = 0; i < servers->count && !connection; i++)
	{
		CtlNode		node = {.server = &servers->list[i]};

		servers->list[i].login = connstr_add(SESSION_PARAMETERS, "target_session_attrs", wanted ? wanted : "any");
		connection = ctl_query_log_in(servers, &node, ctl_clock_now_us() + limit_s * US_PER_S);
		if (!connection)
			record_login_failure(&node);
		ctl_query_end(&node, 1);
	}
	PQconninfoFree(servers->options);
	if (connection)
		last_login_failure = LOGIN_FAILURE_NONE;

	/* The connection may have the address of one that has timed out. */
	if (overdue == connection)
		overdue = NULL;
	return connection;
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
	if (!connection)
		*error = pg_strdup(last_login_error);
	return connection;
}

/* ----------
 * Waiting for an answer
 * ----------
 */

void
ctl_answer_set_timeout(int64 timeout_us)
{
	given_us = timeout_us;
}

/*
 * Returns the time limit for one answer: --timeout, but not less than a lower
 * bound.  The bound is higher for a superuser's session, in which the commands
 * make the local server do work that may take long.
 */
int64
ctl_answer_limit_us(const PGconn *connection)
{
	const char *is_superuser = PQparameterStatus(connection, "is_superuser");

	if (given_us < 0)
		return LONGEST_US;
	return Max(given_us, is_superuser && strcmp(is_superuser, "on") == 0 ? LONGEST_US : SHORTEST_US);
}

void
ctl_answer_expect_work(bool is_expected)
{
	expects_work = is_expected;
}

static char *
describe_silence(const PGconn *connection, int64 silent_us)
{
	return psprintf("the server at %s, port %s, has not answered for %g s", PQhost(connection), PQport(connection),
					silent_us / 1000 / 1e3);
}

/*
 * Returns after how long a silence --timeout ends the whole command, which matters if that is before the limit for the
 * answer.  The caller does not get a lost connection then, as it might conclude something from that.  The option
 * does not break off a change that has begun, or its undoing.  However short it is, an answer gets a part of the
 * time that a login may take.
 */
static int64
find_patience_us(void)
{
	if (given_us <= 0 || expects_work || ctl_result_has_changed() || ctl_steps_have_begun())
		return CTL_WAIT_FOREVER;
	return Max(given_us, ctl_wait_least_answer_us(ctl_sql_connect_timeout() * US_PER_S));
}

/* Waits until the server has sent more to the node that has borrowed the connection, or has exceeded its limit. */
static void
await_input(CtlNode *node, PGconn *connection)
{
	int64		start_us = ctl_clock_now_us();
	int64		limit_us = ctl_answer_limit_us(connection);
	int64		patience_us = find_patience_us();
	CtlWait		wait = ctl_wait_begin(limit_us);
	bool		has_told = false;

	while (!ctl_query_advance(NULL, node, 1, ctl_clock_now_us() + LOOK_INTERVAL_US))
	{
		int64		waited_us = ctl_clock_now_us() - start_us;

		if (waited_us >= limit_us)
		{
			overdue = connection;
			overdue_limit_us = limit_us;

			/* Make libpq see the connection as closed. */
			(void) shutdown(PQsocket(connection), SHUT_RDWR);
			(void) ctl_query_advance(NULL, node, 1, 0);
			return;
		}
		if (waited_us >= patience_us)
		{
			ctl_wait_give_up(&wait, psprintf("an answer from the server at %s, port %s", PQhost(connection),
											 PQport(connection)));
			ctl_fail(describe_silence(connection, patience_us), NULL, ctl_hint(HINT_ALLOW_MORE_TIME));
		}
		if (waited_us >= NOTICE_AFTER_US && !has_told)
		{
			ctl_say("waiting for an answer from the server at %s, port %s.  It has taken a statement, and is silent.",
					PQhost(connection), PQport(connection));
			has_told = true;
		}
	}
}

bool
ctl_answer_await(PGconn *connection)
{
	CtlNode		node = {.owner = CTL_LENT_BY_CALLER,.state = CTL_ASKING,.connection = connection};

	await_input(&node, connection);
	PQclear(node.result);
	return PQstatus(connection) == CONNECTION_OK;
}

PGresult *
ctl_answer_take(PGconn *connection)
{
	CtlNode		node = {0};

	ctl_query_borrow(&node, connection);
	while (node.state == CTL_ASKING)
		await_input(&node, connection);
	return node.result;
}

bool
ctl_answer_is_overdue(const PGconn *connection)
{
	return connection && connection == overdue && PQstatus(connection) == CONNECTION_BAD;
}

char *
ctl_answer_error(const PGconn *connection)
{
	if (!connection)
		return pg_strdup(last_login_error);
	if (ctl_answer_is_overdue(connection))
		return describe_silence(connection, overdue_limit_us);
	return login_failure_text(PQerrorMessage(connection));
}

/* ----------
 * Statements
 * ----------
 */

PGresult *
ctl_sql_command(PGconn *connection, const char *command)
{
	return PQsendQuery(connection, command) ? ctl_answer_take(connection) : NULL;
}

static bool
is_walsender(PGconn *connection)
{
	PQconninfoOption *options = PQconninfo(connection);
	bool		is_set = options && connstr_option(options, "replication") != NULL;

	PQconninfoFree(options);
	return is_set;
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
