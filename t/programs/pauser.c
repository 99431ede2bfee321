/*-------------------------------------------------------------------------
 *
 * pauser.c
 *		Holds pg_leaderctl before one of its statements, so that a test can act at exactly that moment.
 *
 * The program loads this by LD_PRELOAD, and its children do not.  Only statements for the server
 * at port PAUSE_PORT count.  PAUSE_AT is the number of a statement, from 1, or a part of its text.
 * Before it sends the first such statement, the program prints a line that begins with "paused",
 * and waits for a byte on its standard input.  With PAUSE_AT=PQfinish, it does so before it closes
 * its first connection to that server.
 *
 *-------------------------------------------------------------------------
 */
#include <dlfcn.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "libpq-fe.h"

__attribute__((constructor))
static void
begin(void)
{
	unsetenv("LD_PRELOAD");
}

static void
pause_if_due(const PGconn *connection, const char *statement)
{
	static int	statements;
	static bool has_paused;
	const char *at = getenv("PAUSE_AT");
	char		byte;

	if (has_paused || !connection || strcmp(PQport(connection), getenv("PAUSE_PORT")) != 0)
		return;
	if (atoi(at) > 0 ? ++statements != atoi(at) : !strstr(statement, at))
		return;
	has_paused = true;
	dprintf(STDERR_FILENO, "paused before: %.60s\n", statement);
	if (read(STDIN_FILENO, &byte, 1) != 1)
		abort();
}

int
PQsendQuery(PGconn *connection, const char *statement)
{
	__typeof__(PQsendQuery) * real = dlsym(RTLD_NEXT, "PQsendQuery");

	pause_if_due(connection, statement);
	return real(connection, statement);
}

int
PQsendQueryParams(PGconn *connection, const char *statement, int count, const Oid *types, const char *const *values,
				  const int *lengths, const int *formats, int format)
{
	__typeof__(PQsendQueryParams) * real = dlsym(RTLD_NEXT, "PQsendQueryParams");

	pause_if_due(connection, statement);
	return real(connection, statement, count, types, values, lengths, formats, format);
}

void
PQfinish(PGconn *connection)
{
	__typeof__(PQfinish) * real = dlsym(RTLD_NEXT, "PQfinish");

	if (strcmp(getenv("PAUSE_AT"), "PQfinish") == 0)
		pause_if_due(connection, "PQfinish");
	real(connection);
}
