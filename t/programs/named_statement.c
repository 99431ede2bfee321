/*-------------------------------------------------------------------------
 *
 * named_statement.c
 *		Runs a statement of pg_leaderctl by its name, for tests.
 *
 *	named_statement							lists the guards
 *	named_statement CONNINFO NAME ARGUMENT...	prints the answer, in the notation of src/test/ctl/sql_fixture.h
 *
 * It is linked with pg_leaderctl's own list of statements, and with the code that adapts them to a server.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/extension.h"
#include "bin/client/statement.h"
#include "common/logging.h"

static const char *
find_text(const char *name)
{
	for (int i = 0; i < CTL_STATEMENT_COUNT; i++)
	{
		if (strcmp(ctl_statements[i].name, name) == 0)
			return ctl_statements[i].text;
	}
	pg_fatal("there is no statement \"%s\"", name);
}

static PGresult *
run(PGconn *connection, const char *text, int count, char **arguments)
{
	if (ctl_extension_may_be_named(text))
	{
		PGresult   *extension;

		(void) ctl_extension_prepare(NULL, text);
		extension = PQexec(connection, ctl_extension_query());
		if (PQntuples(extension) != 1)
			pg_fatal("could not look up the extension: %s", PQerrorMessage(connection));
		text = ctl_extension_qualify(connection, extension, text);
	}
	if (strstr(text, "$1"))
		return PQexecParams(connection, text, count, NULL, (const char *const *) arguments, NULL, NULL, 0);
	for (int i = 0; i < count; i++)
		text = ctl_statement_fill(text, arguments[i], NULL);
	return PQexec(connection, text);
}

static void
print_answer(const PGresult *result)
{
	if (PQresultStatus(result) == PGRES_FATAL_ERROR)
		printf("an error: %s", PQresultErrorMessage(result));
	else if (PQresultStatus(result) == PGRES_COPY_BOTH)
		printf("a stream");
	else if (PQntuples(result) == 0)
		printf("no rows");
	else if (PQnfields(result) == 0)
		printf("%s", PQntuples(result) == 1 ? "a row" : "several rows");
	for (int row = 0; row < PQntuples(result); row++)
	{
		for (int column = 0; column < PQnfields(result); column++)
			printf("%s%s=%s", column > 0 ? "," : row > 0 ? "|" : "", PQfname(result, column),
				   PQgetvalue(result, row, column));
	}
}

int
main(int argc, char **argv)
{
	PGconn	   *connection;

	pg_logging_init(argv[0]);
	if (argc < 3)
	{
		for (int i = 0; i < CTL_STATEMENT_COUNT; i++)
		{
			if (ctl_statements[i].is_guard)
				puts(ctl_statements[i].name);
		}
		return 0;
	}
	connection = PQconnectdb(psprintf("application_name=pg_leaderctl options=-csearch_path=" CTL_SEARCH_PATH " %s",
									  argv[1]));
	if (PQstatus(connection) != CONNECTION_OK)
		pg_fatal("%s", PQerrorMessage(connection));
	PQsetErrorVerbosity(connection, PQERRORS_VERBOSE);
	print_answer(run(connection, find_text(argv[2]), argc - 3, argv + 3));
	PQfinish(connection);
	return 0;
}
