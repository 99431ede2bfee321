/*-------------------------------------------------------------------------
 *
 * sql_fixture.h
 *		Stand-ins for connections to servers, and for their answers.
 *
 * A statement is known by its name in bin/client/statement_list.h, and its text is never looked at.  These steps apply:
 *
 *	answer CALL with ROWS	where ROWS is "no rows", "a row", "an error", or has the form "a=1,b=2|a=3,b=4"
 *	report CALL as EVENT	reports the event before the call is answered
 *
 * A CALL is NAME[(ARGUMENTS)][ on CONNECTION], as in "member_by_id(2) on primary".  ARGUMENTS is a pattern.  The
 * connection is "primary", a host, "own" for the local server, or "own DATABASE" if the command names the database.
 *
 * A change is printed as <sent NAME(ARGUMENTS) on CONNECTION>, and succeeds unless a step says otherwise.  Any other
 * statement needs an answer, from a step or from usual_answers.  One without an answer or a name fails the test.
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

/* The fact that makes an error say that a view is undefined. */
#define NO_SUCH_VIEW	"sqlstate=42P01"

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

/* The facts "sqlstate" and "constraint" are fields of each error. */
char *
PQresultErrorField(const PGresult *res, int fieldcode)
{
	return pg_strdup(fact(fieldcode == PG_DIAG_SQLSTATE ? "sqlstate" : "constraint", ""));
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

/* The answers that hold unless a step gives another. */
static const char *const usual_answers[] = {
	"any_finding with no rows",
	"any_member with no rows",
	"begin_transaction with no rows",
	"cluster_given_up with no rows",
	"clone_rate with rate=0",
	"clone_settings with is_off=f,rate=0",
	"clone_sizes with no rows",
	"command_line_settings with no rows",
	"commit_locally with no rows",
	"commit_transaction with no rows",
	"config_file with no rows",
	"has_extension with no rows",
	"held_replay with is_paused=f,is_delayed=f,has_target=f",
	"hide_notices with no rows",
	"is_leader with is_leader=f",
	"is_member with no rows",
	"is_primary with is_primary=f",
	"is_promoted with no rows",
	"is_standby with is_standby=f",
	"is_synchronized_slot with no rows",
	"known_leader with leader_id=,node_count=0",
	"last_replayed_commit with last=,lsn=",
	"leader_address with no rows",
	"lower_ids_are_taken with are_taken=t",
	"may_rename with no rows",
	"member_at_address with no rows",
	"member_by_id with no rows",
	"members with no rows",
	"members_with_data with no rows",
	"needs_of_joins with no rows",
	"next_node_id with id=5",
	"nodes_are_restored with no rows",
	"other_addresses with no rows",
	"outer_tablespaces with no rows",
	"own_member with no rows",
	"own_peer with no rows",
	"own_standing with no rows",
	"patroni_sessions with no rows",
	"permit_restart with a row",
	"ping with a row",
	"primary_lacks_extension with no rows",
	"progress_of_others with progress=",
	"read_file with bytes=",
	"replay_and_time with replayed=,time_us=",
	"replaying_standbys with no rows",
	"reset_time_limit with no rows",
	"restore_state with no rows",
	"room_check_is_off with is_off=f",
	"server_state with no rows",
	"set_time_limit with no rows",
	"shared_settings with no rows",
	"show_notices with no rows",
	"slots_are_taken with are_taken=f",
	"stale_names with list=",
	"start_replication with no rows",
	"streaming_source with no rows",
	"synchronous_commits with names=,awaits_replay=f",
	"synchronous_standbys with no rows",
	"try_force with a row",
	"user_objects with no rows"
};

typedef struct SqlCall
{
	const CtlStatement *statement;
	const char *arguments;		/* separated by ", " */
	const char *connection;
} SqlCall;

/* The last result of ctl_statement_fill(), and what it stands for. */
static char *filled_text;
static SqlCall filled_call;

/* Makes the outcome "crashed", which no case can expect. */
static void
reject_statement(const char *problem, const char *statement)
{
	printf("this statement has %s: %s\n", problem, statement);
	fflush(stdout);
	abort();
}

/* The address of the text identifies a statement. */
static SqlCall
identify_call(const char *text, va_list arguments)
{
	SqlCall		call = {.arguments = ""};
	const char *separator = "";

	if (text == filled_text)
		return filled_call;
	for (int i = 0; i < CTL_STATEMENT_COUNT; i++)
	{
		if (ctl_statements[i].text != text)
			continue;
		if (call.statement)
			reject_statement("two names in statement_list.h", text);
		call.statement = &ctl_statements[i];
	}
	if (!call.statement)
		reject_statement("no name in statement_list.h", text);
	for (const char *argument; (argument = va_arg(arguments, const char *)) != NULL; separator = ", ")
		call.arguments = psprintf("%s%s%s", call.arguments, separator, argument);
	return call;
}

char *
ctl_statement_fill(const char *text,...)
{
	va_list		arguments;

	va_start(arguments, text);
	filled_call = identify_call(text, arguments);
	va_end(arguments);
	return filled_text = pg_strdup(text);
}

/* If "step", which may be NULL, has this call in front of "word", returns what follows that.  Otherwise NULL. */
static const char *
match_call(const SqlCall *call, const char *step, const char *word)
{
	const char *rest = step ? after(up_to(step, word), call->statement->name) : NULL;
	const char *arguments = rest ? up_to(rest, " on ") : NULL;

	if (!rest || (arguments[0] != '\0' && fnmatch(arguments, psprintf("(%s)", call->arguments), 0) != 0))
		return NULL;
	if (strstr(rest, " on ") && strcmp(behind(rest, " on "), call->connection) != 0)
		return NULL;
	return behind(step, word);
}

/* Returns the rows of a statement, or NULL for an error. */
static PGresult *
answer(PGconn *connection, const char *text, va_list arguments)
{
	SqlCall		call = identify_call(text, arguments);
	const char *rows = NULL;
	const char *description;

	call.connection = connection ? (const char *) connection : "no connection";
	description = psprintf("%s(%s) on %s", call.statement->name, call.arguments, call.connection);
	if (call.statement->is_change)
		event(psprintf("sent %s", description));
	for (int i = 0; i < step_count; i++)
	{
		const char *name = match_call(&call, after(steps[i], "report "), " as ");

		if (name)
			event(name);
	}
	for (int i = step_count - 1; i >= 0 && !rows; i--)
		rows = match_call(&call, after(steps[i], "answer "), " with ");
	for (int i = 0; i < lengthof(usual_answers) && !rows; i++)
		rows = match_call(&call, usual_answers[i], " with ");
	if (!rows && !call.statement->is_change)
		reject_statement("no answer", description);

	if (!rows || strcmp(rows, "no rows") == 0)
		return make_rows("");
	return strcmp(rows, "an error") == 0 ? NULL : make_rows(strcmp(rows, "a row") == 0 ? "row=" : rows);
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

	if (!rows)
		return PQmakeEmptyPGresult(NULL, PGRES_FATAL_ERROR);
	if (command == filled_text && filled_call.statement->text == CTL_SQL(start_replication))
		return PQmakeEmptyPGresult(NULL, PGRES_COPY_BOTH);
	return rows;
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

#ifndef REAL_VERDICT
Verdict
ctl_verdict_ask(PGconn *connection, int node_id)
{
	Verdict		verdict = {.is_dispensable = !holds("needed")};

	if (strcmp(fact("needed", ""), "for a majority") == 0)
		verdict.lack = READINESS_LACKS_MAJORITY;
	return verdict;
}
#endif

#endif							/* SQL_FIXTURE_H */
