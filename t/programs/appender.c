/*-------------------------------------------------------------------------
 *
 * appender.c
 *		A client whose history can be judged: it appends numbers to lists and
 *		reads them, and notes what it was told, whatever happens to the servers.
 *
 *		appender [--pooled] [--verbose] CONNINFO CLIENT WAY HISTORY
 *
 * CLIENT is its number, below MAX_CLIENTS.  WAY is how it commits:
 *
 *	plain		one statement
 *	retry		the same; what it does not know it asks for again, which must not
 *				append twice
 *	block		BEGIN, a statement, COMMIT
 *	async		with synchronous_commit = off
 *	prepared	PREPARE TRANSACTION, COMMIT PREPARED, until it knows
 *	never		it only reads
 *
 * It ends at SIGTERM.  A line of the file HISTORY, which script/dev/test/check_history.pl
 * explains, for each thing that it did.  Lists are rows of the table "lists" (id
 * bigint, content text); every few seconds others are in use, so that they stay
 * short.
 *
 * With --pooled, the client keeps its connection as a pool does: it waits for each
 * answer however long it takes, and connects again only when the connection has
 * ended.  It also limits its rate, so that its throughput is steady on a busy machine.
 *
 * With --verbose, each error and each lost connection is also a line on standard error:
 *
 *		TIME WAY-CLIENT MESSAGE		TIME: as in the history
 *
 *		appender --rows CONNINFO [ROW [PAUSE]]
 *
 * This form inserts rows into the table "written" (id bigint) as fast as it can, from
 * ROW (1) on, and waits for each answer however long it takes.  After an error it
 * reconnects, every PAUSE (1) milliseconds.  Each acknowledged row is a line on
 * standard output, and each other one on standard error, with the server's message:
 *
 *		ROW PORT TIME BACKEND		TIME: seconds since 1970, of the answer
 *
 *-------------------------------------------------------------------------
 */
#include <errno.h>
#include <libpq-fe.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>

#define MAX_CLIENTS			32
#define LISTS_AT_A_TIME		20	/* the last one is for prepared transactions, */
#define SHARED_LISTS		19	/* which keep it locked until they end */
#define LIST_SECONDS		4
#define PATIENCE_SECONDS	2	/* with a server that says nothing */
#define PAUSE_MS			15
#define POOLED_PERIOD_MS	25	/* from one request's start to the next one's */

/* Number and term of the server, and the list. */
#define SERVER				"pg_leader_node_id(), pg_leader_term()"

typedef enum Outcome
{
	OK,
	FAILED,						/* for certain */
	UNKNOWN
} Outcome;

static const char *const outcome_names[] = {"ok", "failed", "unknown"};

static volatile sig_atomic_t is_over = 0;
static bool is_pooled = false;
static bool is_verbose = false;
static PGconn *connection = NULL;
static const char *client;
static const char *way;
static FILE *history;
static char told[100000];		/* server, term and list, as told at last */
static char sqlstate[6];		/* of the last error */
static bool is_turned_away = false; /* the server accepts no writes */

static void
handle_sigterm(int signal_number)
{
	(void) signal_number;
	is_over = 1;
}

static double
read_clock(clockid_t clock_id)
{
	struct timespec time;

	clock_gettime(clock_id, &time);
	return (double) time.tv_sec + (double) time.tv_nsec / 1e9;
}

static double
now(void)
{
	return read_clock(CLOCK_MONOTONIC);
}

static void
pause_for(long milliseconds)
{
	const struct timespec pause = {milliseconds / 1000, milliseconds % 1000 * 1000000};

	nanosleep(&pause, NULL);
}

static bool
is_way(const char *name)
{
	return strcmp(way, name) == 0;
}

/* ----------
 * Asking
 * ----------
 */

/*
 * Returns false if the connection is lost, or if the server has said nothing
 * until the deadline.  A pooled client has no deadline before SIGTERM.
 */
static bool
await_result(double deadline)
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

/* Keeps what the server says of itself, and the list. */
static void
note_answer(const PGresult *result)
{
	if (PQntuples(result) == 1)
		snprintf(told, sizeof(told), "%s %s %s", PQgetvalue(result, 0, 0),
				 PQgetvalue(result, 0, 1), PQgetvalue(result, 0, 2));
}

static void
complain(const char *message)
{
	if (is_verbose && is_over == 0)
		fprintf(stderr, "%.6f %s-%s %.*s\n", now(), way, client, (int) strcspn(message, "\n"), message);
}

static void
leave(void)
{
	PQfinish(connection);
	connection = NULL;
}

/* If the outcome is unknown, the connection is gone. */
static Outcome
ask(const char *format,...)
{
	double		deadline = now() + PATIENCE_SECONDS;
	char		statement[512];
	Outcome		outcome = UNKNOWN;
	PGresult   *result;
	va_list		arguments;

	va_start(arguments, format);
	vsnprintf(statement, sizeof(statement), format, arguments);
	va_end(arguments);
	if (PQsendQuery(connection, statement) && await_result(deadline))
		while ((result = PQgetResult(connection)) != NULL)
		{
			ExecStatusType status = PQresultStatus(result);

			outcome = status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK ? OK : FAILED;
			if (outcome == FAILED && PQresultErrorField(result, PG_DIAG_SQLSTATE) != NULL)
				strcpy(sqlstate, PQresultErrorField(result, PG_DIAG_SQLSTATE));
			is_turned_away |= outcome == FAILED && strcmp(sqlstate, "25006") == 0;
			if (outcome == FAILED)
				complain(PQresultErrorMessage(result));
			note_answer(result);
			PQclear(result);
			if (!await_result(deadline))
			{
				outcome = UNKNOWN;
				break;
			}
		}
	if (outcome != UNKNOWN && PQstatus(connection) == CONNECTION_OK)
		return outcome;
	complain("the connection is lost");
	leave();
	return UNKNOWN;
}

static void
note(double begin, const char *act, long list, long number, Outcome outcome)
{
	fprintf(history, "%.6f %.6f %s-%s %s %ld %ld %s %s\n", begin, now(), way, client,
			act, list, number, outcome_names[outcome], outcome == OK ? told : "- - -");
	fflush(history);
}

/* ----------
 * What it does
 * ----------
 */

static long
choose_list(long seconds_ago)
{
	return ((long) now() - seconds_ago) / LIST_SECONDS * LISTS_AT_A_TIME;
}

/* A number that is there is not appended again, and that is no error. */
static Outcome
ask_for_append(long list, long number)
{
	return ask("INSERT INTO lists VALUES (%ld, '%ld,')"
			   " ON CONFLICT (id) DO UPDATE SET content = lists.content || excluded.content"
			   " WHERE position(',' || excluded.content IN ',' || lists.content) = 0"
			   " RETURNING " SERVER ", content", list, number);
}

/* As long as COMMIT was not sent, nothing can have been committed. */
static Outcome
append_in_block(long list, long number, const char *prepare)
{
	if (ask("BEGIN") != OK)
		return FAILED;
	if (ask_for_append(list, number) != OK)
	{
		if (connection != NULL)
			(void) ask("ROLLBACK");
		return FAILED;
	}
	pause_for(random() % PAUSE_MS);
	return ask(prepare, number);
}

static Outcome
append(long list, long number)
{
	Outcome		outcome;

	strcpy(told, "- - -");
	if (is_way("block"))
		return append_in_block(list, number, "COMMIT");
	if (!is_way("prepared"))
		return ask_for_append(list, number);
	outcome = append_in_block(list, number, "PREPARE TRANSACTION '%ld'");
	return outcome == OK ? ask("COMMIT PREPARED '%ld'", number) : outcome;
}

/* Whoever has no lease says that it accepts no writes, and does not answer. */
static void
read_list(void)
{
	long		list = choose_list(random() % (2 * LIST_SECONDS)) + random() % LISTS_AT_A_TIME;
	double		begin = now();
	Outcome		outcome = ask("SELECT " SERVER ", (SELECT content FROM lists WHERE id = %ld)"
							  " WHERE current_setting('transaction_read_only') = 'off'"
							  " AND pg_leader_is_leader()", list);

	if (outcome == OK && told[0] == '-')
	{
		outcome = FAILED;
		is_turned_away = true;
	}
	note(begin, "read", list, 0, outcome);
}

static bool
connect_to_primary(const char *conninfo)
{
	connection = PQconnectdb(conninfo);
	if (PQstatus(connection) == CONNECTION_OK &&
		(!is_way("async") || ask("SET synchronous_commit = off") == OK))
		return true;
	leave();
	return false;
}

/*
 * What has become of it?  True: nothing more is to be found out.  A prepared
 * transaction that does not exist has ended, one way or the other.
 */
static bool
ask_again(long list, long number)
{
	double		begin = now();
	Outcome		outcome;

	strcpy(told, "- - -");
	outcome = is_way("prepared") ? ask("COMMIT PREPARED '%ld'", number) :
		ask_for_append(list, number);
	if (outcome == OK)
		note(begin, "append", list, number, OK);
	return outcome == OK ||
		(outcome == FAILED && is_way("prepared") && strcmp(sqlstate, "42704") == 0);
}

static bool
insert_row(long row)
{
	char		statement[64];
	PGresult   *result;
	bool		is_committed;

	snprintf(statement, sizeof(statement), "INSERT INTO written VALUES (%ld)", row);
	result = PQexec(connection, statement);
	is_committed = PQresultStatus(result) == PGRES_COMMAND_OK;
	if (is_committed)
		printf("%ld %s %.6f %d\n", row, PQport(connection), read_clock(CLOCK_REALTIME),
			   PQbackendPID(connection));
	else
		fprintf(stderr, "%ld %s %.6f %s", row, PQport(connection), read_clock(CLOCK_REALTIME),
				PQerrorMessage(connection));
	PQclear(result);
	return is_committed;
}

static void
insert_rows(const char *conninfo, long row, long pause)
{
	setvbuf(stdout, NULL, _IOLBF, 0);
	while (is_over == 0)
	{
		if (connection == NULL)
			connection = PQconnectdb(conninfo);
		if (PQstatus(connection) != CONNECTION_OK || !insert_row(row++))
		{
			leave();
			pause_for(pause);
		}
	}
	leave();
}

/* Waits until the next request is due.  Time that was lost is not made up for. */
static void
await_turn(void)
{
	static double last_turn = 0;
	double		left_ms = is_pooled ? POOLED_PERIOD_MS - (now() - last_turn) * 1000 : PAUSE_MS;

	if (left_ms > 0)
		pause_for((long) left_ms);
	last_turn = now();
}

int
main(int argc, char **argv)
{
	bool		is_open = false;	/* the last append */
	long		list = 0;
	long		number;

	signal(SIGTERM, handle_sigterm);
	prctl(PR_SET_PDEATHSIG, SIGTERM);	/* or it would outlive a test */
	if (argc >= 3 && argc <= 5 && strcmp(argv[1], "--rows") == 0)
	{
		insert_rows(argv[2], argc > 3 ? atol(argv[3]) : 1, argc > 4 ? atol(argv[4]) : 1);
		return 0;
	}
	if (argc > 1 && strcmp(argv[1], "--pooled") == 0)
	{
		is_pooled = true;
		argc--;
		argv++;
	}
	if (argc > 1 && strcmp(argv[1], "--verbose") == 0)
	{
		is_verbose = true;
		argc--;
		argv++;
	}
	if (argc != 5 || (history = fopen(argv[4], "a")) == NULL)
	{
		fprintf(stderr, "usage: appender [--pooled] [--verbose] CONNINFO CLIENT WAY HISTORY\n"
				"       appender --rows CONNINFO [ROW [PAUSE]]\n");
		return 2;
	}
	client = argv[2];
	way = argv[3];
	number = atol(client);
	srandom((unsigned int) number);

	/* All clients write to one file: a line at a time. */
	setvbuf(history, NULL, _IOFBF, 2 * sizeof(told));
	while (is_over == 0)
	{
		/* Somebody else accepts writes now. */
		if (connection != NULL && is_turned_away && !is_pooled)
			leave();
		is_turned_away = false;
		await_turn();
		if (connection == NULL && !connect_to_primary(argv[1]))
			continue;
		strcpy(told, "- - -");
		if (is_open)
			is_open = !ask_again(list, number);
		else if (is_way("never") || random() % 3 == 0)
			read_list();
		else
		{
			double		begin = now();
			Outcome		outcome;

			number += MAX_CLIENTS;
			list = choose_list(0) +
				(is_way("prepared") ? SHARED_LISTS : random() % SHARED_LISTS);
			outcome = append(list, number);
			note(begin, "append", list, number, outcome);
			is_open = outcome == UNKNOWN && (is_way("retry") || is_way("prepared"));
		}
	}
	PQfinish(connection);
	return 0;
}
