/*-------------------------------------------------------------------------
 *
 * pipeline.c
 *		A client that sends statements all at once, as one transaction, and tells
 *		what it hears of each.
 *
 *		pipeline CONNINFO STATEMENT...
 *
 * A line on standard output for each result, as soon as it is there: what libpq
 * calls it, and the server's command tag or error.  The last one is
 * PGRES_PIPELINE_SYNC if the server has committed.
 *
 *-------------------------------------------------------------------------
 */
#include <libpq-fe.h>
#include <stdbool.h>
#include <stdio.h>

int
main(int argc, char **argv)
{
	PGconn	   *connection;
	bool		is_over = false;

	if (argc < 3)
	{
		fprintf(stderr, "usage: pipeline CONNINFO STATEMENT...\n");
		return 2;
	}
	connection = PQconnectdb(argv[1]);
	if (PQstatus(connection) != CONNECTION_OK || !PQenterPipelineMode(connection))
	{
		fprintf(stderr, "%s", PQerrorMessage(connection));
		return 1;
	}
	for (int i = 2; i < argc; i++)
		PQsendQueryParams(connection, argv[i], 0, NULL, NULL, NULL, NULL, 0);
	PQpipelineSync(connection);

	/* Between the results of two statements there is a NULL. */
	while (PQstatus(connection) == CONNECTION_OK && !is_over)
	{
		PGresult   *result = PQgetResult(connection);

		if (result != NULL)
			printf("%s %s%s\n", PQresStatus(PQresultStatus(result)),
				   PQcmdStatus(result), PQresultErrorMessage(result));
		is_over = result != NULL && PQresultStatus(result) == PGRES_PIPELINE_SYNC;
		PQclear(result);
	}
	PQfinish(connection);
	return 0;
}
