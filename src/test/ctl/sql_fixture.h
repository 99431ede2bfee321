/*-------------------------------------------------------------------------
 *
 * sql_fixture.h
 *		Stand-ins for connections to servers, and for their answers.
 *
 * A connection is its name, which precedes each statement.  The parameters follow it.  These steps apply:
 *
 *	?PATTERN => ROWS	answers the statements that match, with rows such as "a=1,b=2|a=3,b=4"
 *	&EVENT=PATTERN		reports the event before a statement that matches is answered
 *
 *-------------------------------------------------------------------------
 */
#ifndef SQL_FIXTURE_H
#define SQL_FIXTURE_H

#include <fnmatch.h>

#include "bin/cluster/roster.h"
#include "bin/cluster/verdict.h"
#include "bin/lib/clock.h"
#include "bin/server/superuser.h"
#include "host_steps.h"
#include "pqexpbuffer.h"

#define TO_OWN			((PGconn *) "own")
#define TO_PRIMARY		((PGconn *) "primary")

PGconn *
ctl_superuser_try_connect(const CtlLocal *local, const char *database, char **error)
{
	*error = pg_strdup("The login has failed.");
	return holds("login fails") ? NULL : (PGconn *) psprintf("own %s", database);
}

PGconn *
ctl_superuser_connect(const CtlLocal *local)
{
	return TO_OWN;
}

char *
ctl_answer_error(const PGconn *connection)
{
	return pg_strdup(fact("error", "The server has refused."));
}

void
ctl_answer_expect_work(bool is_expected)
{
}

int64
ctl_answer_limit_us(const PGconn *connection)
{
	return 1000000;
}

ConnStatusType
PQstatus(const PGconn *conn)
{
	return conn && !holds(psprintf("%s is lost", (const char *) conn)) ? CONNECTION_OK : CONNECTION_BAD;
}

int
PQserverVersion(const PGconn *conn)
{
	return PG_VERSION_NUM;
}

/* With the fact "trace connections", each one that is closed is printed. */
void
PQfinish(PGconn *conn)
{
	if (conn && holds("trace connections"))
		printf("<close %s>\n", (const char *) conn);
}

static PGresult *
make_rows(const char *text)
{
	PGresult   *rows = PQmakeEmptyPGresult(NULL, PGRES_TUPLES_OK);
	char	   *rest = text[0] != '\0' ? pg_strdup(text) : NULL;

	for (int row = 0; rest; row++)
	{
		PGresAttDesc columns[12] = {{0}};
		char	   *values[lengthof(columns)];
		int			count = 0;

		for (char *line = strsep(&rest, "|"); line; count++)
		{
			values[count] = strsep(&line, ",");
			columns[count].name = strsep(&values[count], "=");
		}
		if (row == 0)
			PQsetResultAttrs(rows, count, columns);
		for (int i = 0; i < count; i++)
			PQsetvalue(rows, row, i, values[i], (int) strlen(values[i]));
	}
	return rows;
}

/* A statement without an answer has no rows.  One whose answer is "error" fails. */
static PGresult *
answer(PGconn *connection, const char *statement, va_list parameters)
{
	const char *text = psprintf("%s: %s", (const char *) connection, statement);

	for (const char *parameter; (parameter = va_arg(parameters, const char *)) != NULL;)
		text = psprintf("%s <%s>", text, parameter);
	if (strstr(statement, "_node(") || after(statement, "DROP"))
		event(text);
	for (int i = 0; i < step_count; i++)
	{
		if (steps[i][0] == '&' && fnmatch(psprintf("*%s*", strchr(steps[i], '=') + 1), text, 0) == 0)
			event(pnstrdup(steps[i] + 1, strcspn(steps[i] + 1, "=")));
	}
	for (int i = step_count - 1; i >= 0; i--)
	{
		const char *arrow = steps[i][0] == '?' ? strstr(steps[i], " =>") : NULL;

		if (arrow && fnmatch(psprintf("*%s*", pnstrdup(steps[i] + 1, arrow - steps[i] - 1)), text, 0) == 0)
			return strcmp(arrow, " => error") == 0 ? NULL : make_rows(arrow + 3 + (arrow[3] == ' '));
	}
	return make_rows("");
}

PGresult *
ctl_sql_try(PGconn *connection, const char *statement,...)
{
	va_list		parameters;
	PGresult   *rows;

	va_start(parameters, statement);
	rows = answer(connection, statement, parameters);
	va_end(parameters);
	return rows;
}

PGresult *
ctl_sql(PGconn *connection, const char *statement,...)
{
	va_list		parameters;
	PGresult   *rows;

	va_start(parameters, statement);
	rows = answer(connection, statement, parameters);
	va_end(parameters);
	if (!rows)
		pg_fatal("the statement has failed");
	return rows;
}

PGresult *
ctl_sql_command(PGconn *connection, const char *command)
{
	PGresult   *rows = ctl_sql_try(connection, command, NULL);

	return !rows ? PQmakeEmptyPGresult(NULL, PGRES_FATAL_ERROR) :
		after(command, "START_REPLICATION") ? PQmakeEmptyPGresult(NULL, PGRES_COPY_BOTH) : rows;
}

int64
ctl_roster_default_limit_us(void)
{
	return 5 * US_PER_S;
}

/*
 * A fact with the name of a host says what its server does.  Without one, the server is down.  With the fact "trace
 * pings", the silent servers for which one call waits together are printed, and with "trace time", when it ends.
 */
LoginFailure *
ctl_roster_ping(const SimpleStringList *servers, int64 limit_us)
{
	LoginFailure *outcomes = pg_malloc(lengthof(steps) * sizeof(LoginFailure));
	const char *silent = "";
	int			count = 0;

	for (const SimpleStringListCell *cell = servers->head; cell; cell = cell->next)
	{
		const char *state = fact(pnstrdup(cell->val, strcspn(cell->val, ":")), fact("any server", "down"));

		outcomes[count++] = strcmp(state, "down") == 0 ? LOGIN_FAILURE_NOT_LISTENING :
			strcmp(state, "silent") == 0 ? LOGIN_FAILURE_UNREACHED :
			strcmp(state, "starting") == 0 ? LOGIN_FAILURE_NOT_READY :
			strcmp(state, "running") == 0 ? LOGIN_FAILURE_NONE : LOGIN_FAILURE_PASSWORD;
		if (strcmp(state, "silent") == 0)
			silent = psprintf("%s %s", silent, cell->val);
	}
	if (holds("trace pings"))
		printf("<silent:%s>\n", silent);
	if (silent[0] != '\0')
		pg_usleep(limit_us);
	if (holds("trace time"))
		printf("<at %.1f s>\n", now_us / 1e6);
	return outcomes;
}

Verdict
ctl_verdict_ask(PGconn *connection, int node_id)
{
	Verdict		verdict = {.is_dispensable = !holds("needed")};

	if (strcmp(fact("needed", ""), "for a majority") == 0)
		verdict.lack = READINESS_LACKS_MAJORITY;
	return verdict;
}

#endif							/* SQL_FIXTURE_H */
