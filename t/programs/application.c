/*-------------------------------------------------------------------------
 *
 * application.c
 *		The kinds of client that bench/proxy.pl compares.
 *
 *		application KIND CONNINFO ROW PAUSE
 *
 * Several workers insert rows into the table "written" (id bigint), from ROW on, and
 * connect again PAUSE milliseconds after an error.  KIND is one of these:
 *
 *	session		Each worker keeps its connection.
 *	request		Each worker connects for each row.
 *	pool		Each worker keeps its connection, and while none of them commits, the
 *				pool opens further ones, as it would for the requests that keep coming.
 *
 * Each acknowledged row is a line on standard output, as for "appender --rows":
 *
 *		ROW PORT TIME BACKEND WAITED
 *
 * WAITED is the seconds since that worker's previous row.  For its first one, it is the
 * time since the last row that any worker had committed when this one began.  After
 * SIGTERM each worker commits one more row, so that no wait goes unreported.
 *
 *-------------------------------------------------------------------------
 */
#include <libpq-fe.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define WORKERS			4
#define MAX_POOL_SIZE	16
#define GROWTH_SECONDS	0.1		/* so the pool grows throughout a failover */
#define ROWS_PER_WORKER	1000000
#define POLL_MS			10

/* What the workers share with their parent. */
typedef struct Shared
{
	double		last_commit;
	sig_atomic_t is_over;
}			Shared;

static volatile Shared *shared;

static void
handle_sigterm(int signal_number)
{
	(void) signal_number;
	shared->is_over = 1;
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
insert_row(PGconn *connection, long row)
{
	char		statement[64];
	PGresult   *result;
	bool		is_committed;

	snprintf(statement, sizeof(statement), "INSERT INTO written VALUES (%ld)", row);
	result = PQexec(connection, statement);
	is_committed = PQresultStatus(result) == PGRES_COMMAND_OK;
	PQclear(result);
	return is_committed;
}

static void
work(const char *conninfo, long row, long pause, bool keeps_connection)
{
	double		since = shared->last_commit;
	PGconn	   *connection = NULL;
	bool		is_done = false;

	for (; !is_done; row++)
	{
		bool		is_committed;

		if (connection == NULL)
			connection = PQconnectdb(conninfo);
		is_committed = insert_row(connection, row);
		if (is_committed)
		{
			double		time = now();

			printf("%ld %s %.6f %d %.6f\n", row, PQport(connection), time, PQbackendPID(connection), time - since);
			shared->last_commit = since = time;
			is_done = shared->is_over != 0;
		}
		if (!is_committed || !keeps_connection)
		{
			PQfinish(connection);
			connection = NULL;
		}
		if (!is_committed)
			pause_for(pause);
	}
	PQfinish(connection);
}

static void
start_worker(char **argv, long number)
{
	pid_t		pid = fork();

	if (pid < 0)
	{
		perror("could not fork");
		exit(1);
	}
	if (pid > 0)
		return;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	work(argv[2], atol(argv[3]) + number * ROWS_PER_WORKER, atol(argv[4]), strcmp(argv[1], "request") != 0);
	exit(0);
}

int
main(int argc, char **argv)
{
	bool		is_pool = argc == 5 && strcmp(argv[1], "pool") == 0;
	double		last_growth = 0;
	long		size = 0;

	if (argc != 5 || (!is_pool && strcmp(argv[1], "session") != 0 && strcmp(argv[1], "request") != 0))
	{
		fprintf(stderr, "usage: application session|request|pool CONNINFO ROW PAUSE\n");
		return 2;
	}
	shared = mmap(NULL, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (shared == MAP_FAILED)
	{
		perror("could not map memory");
		return 1;
	}
	shared->last_commit = now();
	signal(SIGTERM, handle_sigterm);
	prctl(PR_SET_PDEATHSIG, SIGKILL);	/* or it would outlive a benchmark */
	setvbuf(stdout, NULL, _IOLBF, 0);

	while (size < WORKERS)
		start_worker(argv, size++);
	while (shared->is_over == 0)
	{
		double		due = now() - GROWTH_SECONDS;

		if (is_pool && size < MAX_POOL_SIZE && shared->last_commit < due && last_growth < due)
		{
			last_growth = now();
			start_worker(argv, size++);
		}
		pause_for(POLL_MS);
	}
	while (wait(NULL) > 0)
		continue;
	return 0;
}
