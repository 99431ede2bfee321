/*-------------------------------------------------------------------------
 *
 * writer.c
 *		A client that inserts a row after the other, and tells which of them
 *		it was told to be committed.
 *
 *		writer CONNINFO [ROW [PAUSE]]
 *
 * It goes on through whatever happens to the servers, until SIGTERM: after an
 * error it connects anew, at once, and inserts the next row.  A line on standard
 * output for each row that was acknowledged:
 *
 *		ROW PORT TIME BACKEND		TIME: seconds since 1970, of the answer
 *
 * and on standard error for each that was not, with what the server said.  Rows
 * go into the table "written" (id bigint), which must be there.  The first is ROW
 * (1); PAUSE is the time between two attempts to connect, in milliseconds (1).
 *
 *-------------------------------------------------------------------------
 */
#include <libpq-fe.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>

static volatile sig_atomic_t is_over = 0;

static void
handle_sigterm(int signal_number)
{
	(void) signal_number;
	is_over = 1;
}

static double
now(void)
{
	struct timespec time;

	clock_gettime(CLOCK_REALTIME, &time);
	return (double) time.tv_sec + (double) time.tv_nsec / 1e9;
}

static void
pause_for(long milliseconds)
{
	const struct timespec pause = {milliseconds / 1000, milliseconds % 1000 * 1000000};

	nanosleep(&pause, NULL);
}

static bool
insert(PGconn *connection, long row)
{
	char		statement[64];
	PGresult   *result;
	bool		is_committed;

	snprintf(statement, sizeof(statement), "INSERT INTO written VALUES (%ld)", row);
	result = PQexec(connection, statement);
	is_committed = PQresultStatus(result) == PGRES_COMMAND_OK;
	if (is_committed)
		printf("%ld %s %.6f %d\n", row, PQport(connection), now(),
			   PQbackendPID(connection));
	else
		fprintf(stderr, "%ld %s %.6f %s", row, PQport(connection), now(),
				PQerrorMessage(connection));
	PQclear(result);
	return is_committed;
}

int
main(int argc, char **argv)
{
	PGconn	   *connection = NULL;
	long		row;
	long		pause;

	if (argc < 2 || argc > 4)
	{
		fprintf(stderr, "usage: writer CONNINFO [ROW [PAUSE]]\n");
		return 2;
	}
	row = argc > 2 ? atol(argv[2]) : 1;
	pause = argc > 3 ? atol(argv[3]) : 1;
	signal(SIGTERM, handle_sigterm);
	prctl(PR_SET_PDEATHSIG, SIGTERM);	/* or it would outlive a test */
	setvbuf(stdout, NULL, _IOLBF, 0);
	while (is_over == 0)
	{
		if (connection == NULL)
			connection = PQconnectdb(argv[1]);
		if (PQstatus(connection) != CONNECTION_OK || !insert(connection, row++))
		{
			PQfinish(connection);
			connection = NULL;
			pause_for(pause);
		}
	}
	PQfinish(connection);
	return 0;
}
