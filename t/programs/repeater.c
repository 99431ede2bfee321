/*-------------------------------------------------------------------------
 *
 * repeater.c
 *		A client that repeats one statement, and notes what it was told,
 *		whatever happens to the servers.
 *
 *		repeater [--pooled] CONNINFO CLIENT PAUSE NUMBER STATEMENT REQUESTS
 *
 * It numbers its requests from NUMBER on, and waits for PAUSE milliseconds after
 * each.  A statement that contains $1 gets that number there, and is sent by the
 * extended protocol.  Each request is a line of the file REQUESTS, which
 * script/dev/test/check_defaults.pl explains.  It ends at SIGTERM.
 *
 * After an error, or a short time without an answer, it looks for a server again.
 * With --pooled, it keeps its connection as a pool does: it waits for each answer
 * however long it takes, and connects again only when the connection has ended.
 *
 *-------------------------------------------------------------------------
 */
#include <errno.h>
#include <libpq-fe.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>

#define PATIENCE_SECONDS	2	/* with a server that says nothing */
#define RECONNECT_MS		50
#define ANSWER_SIZE			100000

static volatile sig_atomic_t is_over = 0;
static bool is_pooled = false;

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

	clock_gettime(CLOCK_MONOTONIC, &time);
	return (double) time.tv_sec + (double) time.tv_nsec / 1e9;
}

/* Returns false if the connection is lost, or the client gives up on it. */
static bool
await_result(PGconn *connection, double deadline)
{
	while (PQisBusy(connection))
	{
		struct pollfd socket = {PQsocket(connection), POLLIN, 0};
		int			left_ms = is_pooled && is_over == 0 ? 1000 : (int) ((deadline - now()) * 1000);

		if (left_ms <= 0 || (poll(&socket, 1, left_ms) < 0 && errno != EINTR))
			return false;
		if (socket.revents != 0 && !PQconsumeInput(connection))
			return false;
	}
	return true;
}

static bool
send_request(PGconn *connection, const char *statement, long number)
{
	char		text[32];
	const char *parameter = text;

	if (strstr(statement, "$1") == NULL)
		return PQsendQuery(connection, statement) == 1;
	snprintf(text, sizeof(text), "%ld", number);
	return PQsendQueryParams(connection, statement, 1, NULL, &parameter, NULL, NULL, 0) == 1;
}

/*
 * Returns the outcome, and puts the first value of the result into "answer".
 * A row may precede the failure of its commit, so only the end of all results
 * is an acknowledgment.
 */
static const char *
ask(PGconn *connection, const char *statement, long number, char *answer)
{
	double		deadline = now() + PATIENCE_SECONDS;
	const char *outcome = "ok";

	if (!send_request(connection, statement, number))
		return "unknown";
	while (await_result(connection, deadline))
	{
		PGresult   *result = PQgetResult(connection);

		if (result == NULL)
			return PQstatus(connection) == CONNECTION_OK ? outcome : "unknown";
		if (PQresultStatus(result) != PGRES_COMMAND_OK && PQresultStatus(result) != PGRES_TUPLES_OK)
			outcome = "failed";
		else if (PQntuples(result) > 0)
			snprintf(answer, ANSWER_SIZE, "%s", PQgetvalue(result, 0, 0));
		PQclear(result);
	}
	return "unknown";
}

/* Makes requests until the client leaves that server.  Returns the next number. */
static long
use_connection(PGconn *connection, const char *client, int pause_ms, long number, const char *statement,
			   FILE *requests)
{
	static char answer[ANSWER_SIZE];
	char		host[64];

	snprintf(host, sizeof(host), "%s", PQhost(connection));
	while (is_over == 0)
	{
		double		begin = now();
		const char *outcome;
		bool		is_ok;

		strcpy(answer, "-");
		outcome = ask(connection, statement, number, answer);
		is_ok = strcmp(outcome, "ok") == 0;
		fprintf(requests, "%.6f %.6f %s %ld %s %s %s\n", begin, now(), client, number++, outcome, host,
				is_ok ? answer : "-");
		fflush(requests);
		if (!is_ok && !(is_pooled && strcmp(outcome, "failed") == 0))
			break;
		poll(NULL, 0, pause_ms);
	}
	return number;
}

int
main(int argc, char **argv)
{
	static char buffer[2 * ANSWER_SIZE];
	FILE	   *requests;
	long		number;

	signal(SIGTERM, handle_sigterm);
	prctl(PR_SET_PDEATHSIG, SIGTERM);	/* or it would outlive a test */
	if (argc > 1 && strcmp(argv[1], "--pooled") == 0)
	{
		is_pooled = true;
		argc--;
		argv++;
	}
	if (argc != 7 || (requests = fopen(argv[6], "a")) == NULL)
	{
		fprintf(stderr, "usage: repeater [--pooled] CONNINFO CLIENT PAUSE NUMBER STATEMENT REQUESTS\n");
		return 2;
	}

	/* All clients write to one file: a line at a time. */
	setvbuf(requests, buffer, _IOFBF, sizeof(buffer));
	number = atol(argv[4]);
	while (is_over == 0)
	{
		PGconn	   *connection = PQconnectdb(argv[1]);

		if (PQstatus(connection) == CONNECTION_OK)
			number = use_connection(connection, argv[2], atoi(argv[3]), number, argv[5], requests);
		PQfinish(connection);
		poll(NULL, 0, RECONNECT_MS);
	}
	return 0;
}
