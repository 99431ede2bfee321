/*-------------------------------------------------------------------------
 *
 * impatient.c
 *		A client of an application that does not wait for its database.  It
 *		cancels, has timeouts, vanishes, tries again, and notes what it was told.
 *
 *		impatient HOSTS PORTS CLIENT WAY SEED HISTORY REQUESTS
 *
 * HOSTS and PORTS are lists with commas, in the order of the nodes.  CLIENT is its
 * number, below MAX_CLIENTS.  WAY is what it does:
 *
 *	plain		appends to a list, as appender.c does, in one statement
 *	extended	the same with the extended query protocol
 *	retry		the same; it repeats an append until it knows that it is done
 *	block		BEGIN, a statement, COMMIT; it may idle meanwhile with its row lock
 *	outcome		the same; it asks pg_leader_commit_outcome() for what it does not know
 *	prepared	PREPARE TRANSACTION, COMMIT PREPARED
 *	procedure	calls a procedure, or runs a DO block, that appends and commits
 *	async		as plain, with synchronous_commit = off
 *	loader		as the role "loader", inserts rows into "loads" with that setting
 *	scheduler	holds an advisory lock, and tests its connection
 *	reader		reads in every way at node CLIENT, and repeats a read until it is answered
 *
 * Three ways are those of clients that have to live beside such an application, and do wait:
 *
 *	patient		as plain
 *	manager		as prepared
 *	inquirer	as outcome, but it also asks after each commit that has succeeded
 *
 * It ends at SIGTERM.  What it does with lists is in HISTORY, for check_history.pl, and
 * each request is in REQUESTS, for check_impatient.pl.  These are in script/dev/test, and
 * explain the lines.  PgLeader::Nemesis::Impatient makes the roles and tables.
 *
 *-------------------------------------------------------------------------
 */
#include <errno.h>
#include <libpq-fe.h>
#include <libpq/libpq-fs.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define MAX_CLIENTS			64
#define MAX_NODES			9
#define LISTS_AT_A_TIME		20
#define SHARED_LISTS		8	/* few enough for clients to meet each other's
								 * locks */
#define PATIENT_LIST		16	/* and the next two, one for each such way */
#define PREPARED_LIST		19
#define LIST_SECONDS		4
#define PAUSE_MS			150 /* between two requests, on average */
#define RECONNECT_MS		400 /* likewise */
#define PATIENCE_MS			1000	/* before it cancels */
#define LAST_PATIENCE_MS	2000	/* and then before it leaves */
#define LONG_PATIENCE_MS	60000	/* that of the clients that wait */
#define IDLE_TIMEOUT_MS		400
#define ROW_BYTES			500 /* of a document, */
#define ALL_BYTES			300000	/* and of all of them, or the large object */
#define LARGE_OBJECT		4242

#define SERVER				"pg_leader_node_id(), pg_leader_term()"
#define lengthof(array)		(sizeof(array) / sizeof((array)[0]))

typedef enum Outcome
{
	OK,
	FAILED,						/* for certain */
	UNKNOWN
} Outcome;

/* What it does when its patience ends. */
typedef enum Reaction
{
	CANCEL,
	VANISH
}			Reaction;

/* The answer to a read has the letter "x" so many times. */
typedef struct Read
{
	const char *kind;
	long		bytes;
	const char *sql;
} Read;

static const Read reads[] = {
	{"row", ROW_BYTES, "SELECT body FROM documents WHERE id = 1"},
	{"extended", ROW_BYTES, "SELECT body FROM documents WHERE id = 2"},
	{"scan", ALL_BYTES, "SELECT body FROM documents"},
	{"copy", ALL_BYTES, "COPY documents TO STDOUT"},
	{"cursor", ALL_BYTES, "BEGIN; DECLARE c CURSOR FOR TABLE documents; FETCH 10 c; FETCH ALL c; COMMIT"},
	{"snapshot", ROW_BYTES, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT max(body) FROM documents; COMMIT"},
	{"parallel", ROW_BYTES, "BEGIN; SET LOCAL parallel_setup_cost = 0; SET LOCAL min_parallel_table_scan_size = 0;"
	" SET LOCAL max_parallel_workers_per_gather = 1; SELECT max(body) FROM documents; COMMIT"},
	{"function", ROW_BYTES, "SELECT document(3)"},
	{"catalog", 1, "SELECT 'x' FROM pg_class WHERE relname = 'documents'"},
	{"object", ALL_BYTES, "SELECT encode(lo_get(4242), 'escape')"},
	{"fastpath", ALL_BYTES, NULL}
};

static const char *const outcome_names[] = {"ok", "failed", "unknown"};

static const char *all_hosts;
static const char *all_ports;
static char *hosts[MAX_NODES];
static char *ports[MAX_NODES];
static int	nodes;
static int	client;
static const char *way;
static FILE *history;
static FILE *requests;

static PGconn *connection = NULL;
static int	node = -1;			/* of the last connection */
static bool is_extended = false;
static bool is_patient = false;
static long patience_ms = PATIENCE_MS;

/* About the last statement. */
static double sent_at;
static char told[100000];		/* its only row, with blanks between the
								 * values */
static char result[8];			/* as in REQUESTS */
static long letters;
static bool is_in_doubt;		/* the commit has cost the connection */

/* Shared with the signal handlers. */
static PGcancel *volatile canceler = NULL;
static volatile sig_atomic_t is_over = 0;
static volatile sig_atomic_t server_socket = -1;
static volatile sig_atomic_t reaction = CANCEL;
static volatile sig_atomic_t cancel_pid = 0;
static volatile sig_atomic_t has_left = 0;

static double
now(void)
{
	struct timespec time;

	clock_gettime(CLOCK_MONOTONIC, &time);
	return (double) time.tv_sec + (double) time.tv_nsec / 1e9;
}

static void
pause_for(long milliseconds)
{
	const struct timespec pause = {milliseconds / 1000, milliseconds % 1000 * 1000000};

	nanosleep(&pause, NULL);
}

static bool
one_in(long count)
{
	return random() % count == 0;
}

static bool
is_way(const char *name)
{
	return strcmp(way, name) == 0;
}

static bool
is_result(const char *name)
{
	return strcmp(result, name) == 0;
}

static void
note_request(const char *act, const char *detail)
{
	fprintf(requests, "%.6f %.6f %s-%d %s %d %s %s\n", sent_at, now(), way, client, act, node, result, detail);
	fflush(requests);
}

/* ----------
 * Losing patience
 * ----------
 */

static void
handle_sigterm(int signal_number)
{
	(void) signal_number;
	is_over = 1;
}

/* A cancel request has a process of its own, because it hangs if the server does. */
static void
handle_alarm(int signal_number)
{
	int			saved_errno = errno;
	char		error[256];

	if (reaction == VANISH || cancel_pid != 0)
	{
		has_left = 1;
		shutdown(server_socket, SHUT_RDWR);
	}
	else if ((cancel_pid = fork()) == 0)
	{
		signal(signal_number, SIG_DFL);
		alarm(LAST_PATIENCE_MS / 1000);
		_exit(PQcancel(canceler, error, sizeof(error)) ? 0 : 1);
	}
	errno = saved_errno;
}

static void
handle_notice(void *argument, const PGresult *notice)
{
	const char *sqlstate = PQresultErrorField(notice, PG_DIAG_SQLSTATE);

	(void) argument;
	is_in_doubt |= sqlstate != NULL && strcmp(sqlstate, "08007") == 0;
}

static void
leave(void)
{
	PQfreeCancel(canceler);
	PQfinish(connection);
	canceler = NULL;
	connection = NULL;
}

/* Makes the client lose its patience with the next statement at about the time of a commit, now and then. */
static void
choose_temper(void)
{
	if (is_patient)
		return;
	reaction = one_in(4) ? VANISH : CANCEL;
	if (one_in(4))
		patience_ms = random() % 5;
}

static void
begin_statement(void)
{
	const long	limit_ms = is_patient ? LONG_PATIENCE_MS : patience_ms;
	const struct itimerval timer = {
		{LAST_PATIENCE_MS / 1000, 0},
		{limit_ms / 1000, limit_ms % 1000 * 1000 + 1 + random() % 999}
	};

	strcpy(result, "ok");
	strcpy(told, "- - -");
	letters = 0;
	is_in_doubt = false;
	has_left = 0;
	sent_at = now();
	setitimer(ITIMER_REAL, &timer, NULL);
}

/*
 * Any error counts as a rollback, as it does for an application, unless it only says that the connection or the
 * server has ended.  If the outcome is unknown, the connection is gone.
 */
static Outcome
end_statement(void)
{
	static double sent_before = 0;
	const struct itimerval never = {{0, 0}, {0, 0}};
	bool		has_failed = !is_result("ok") && !is_result("lost");
	bool		is_canceled = cancel_pid > 0 && !has_left;

	/*
	 * The server cannot always warn.  But a session that was just in use does
	 * not end for idleness.
	 */
	is_in_doubt |= is_canceled && now() - sent_before < IDLE_TIMEOUT_MS / 1000.0;
	sent_before = sent_at;

	setitimer(ITIMER_REAL, &never, NULL);
	while (cancel_pid > 0 && waitpid(cancel_pid, NULL, 0) < 0 && errno == EINTR)
		continue;
	cancel_pid = 0;
	patience_ms = PATIENCE_MS;
	reaction = CANCEL;
	if (!has_failed && PQstatus(connection) != CONNECTION_OK)
		strcpy(result, "lost");
	if (is_result("lost"))
		strcpy(result, is_in_doubt ? "dropped" : has_left ? "left" : "lost");

	/* After 25006, somebody else accepts writes. */
	if (PQstatus(connection) != CONNECTION_OK || has_left || is_result("25006") || (!has_failed && !is_result("ok")))
		leave();
	return has_failed ? FAILED : is_result("ok") ? OK : UNKNOWN;
}

/* ----------
 * Asking
 * ----------
 */

static void
count_letters(const char *data, long length)
{
	for (long i = 0; i < length; i++)
		letters += data[i] == 'x';
}

static void
take_error(const PGresult *answer)
{
	const char *sqlstate = PQresultErrorField(answer, PG_DIAG_SQLSTATE);
	const char *severity = PQresultErrorField(answer, PG_DIAG_SEVERITY_NONLOCALIZED);

	handle_notice(NULL, answer);
	if (!is_result("ok"))
		return;
	if (sqlstate == NULL || strncmp(sqlstate, "08", 2) == 0 || strcmp(sqlstate, "57P01") == 0 ||
		strcmp(sqlstate, "57P02") == 0 || (severity != NULL && strcmp(severity, "PANIC") == 0))
		sqlstate = "lost";
	snprintf(result, sizeof(result), "%s", sqlstate);
}

static void
take_answer(const PGresult *answer)
{
	char	   *data;
	int			length;

	if (PQresultStatus(answer) == PGRES_FATAL_ERROR)
		take_error(answer);
	while (PQresultStatus(answer) == PGRES_COPY_OUT && (length = PQgetCopyData(connection, &data, 0)) > 0)
	{
		count_letters(data, length);
		PQfreemem(data);
	}
	for (int row = 0; row < PQntuples(answer); row++)
		for (int column = 0; column < PQnfields(answer); column++)
			count_letters(PQgetvalue(answer, row, column), PQgetlength(answer, row, column));
	if (PQntuples(answer) == 1 && PQnfields(answer) == 1)
		snprintf(told, sizeof(told), "%s", PQgetvalue(answer, 0, 0));
	if (PQntuples(answer) == 1 && PQnfields(answer) == 3)
		snprintf(told, sizeof(told), "%s %s %s", PQgetvalue(answer, 0, 0), PQgetvalue(answer, 0, 1),
				 PQgetvalue(answer, 0, 2));
}

static Outcome
ask(const char *format,...)
{
	char		sql[512];
	PGresult   *answer;
	va_list		arguments;

	va_start(arguments, format);
	vsnprintf(sql, sizeof(sql), format, arguments);
	va_end(arguments);

	/* Nothing is done by a statement that is not sent. */
	if (connection == NULL)
	{
		strcpy(result, "lost");
		return FAILED;
	}
	begin_statement();
	if (!(is_extended ? PQsendQueryParams(connection, sql, 0, NULL, NULL, NULL, NULL, 0) :
		  PQsendQuery(connection, sql)))
		strcpy(result, "lost");
	while (PQstatus(connection) == CONNECTION_OK && (answer = PQgetResult(connection)) != NULL)
	{
		take_answer(answer);
		PQclear(answer);
	}
	return end_statement();
}

/* One time in five, a timeout is so short that it can expire on a healthy server. */
static long
choose_timeout(void)
{
	return one_in(5) ? 3 + random() % 30 : 300 + random() % 2000;
}

/*
 * A patient client could wait for the locks of a transaction that it has left prepared.  In a procedure,
 * transaction_timeout could rightly end the transaction that follows the last COMMIT.
 */
static bool
set_timeouts(void)
{
	if (is_patient)
		return ask("SET lock_timeout = %d", PATIENCE_MS) == OK;
	return (PQserverVersion(connection) < 170000 || is_way("procedure") ||
			ask("SET transaction_timeout = %ld", choose_timeout()) == OK) &&
		ask("SET statement_timeout = %ld; SET lock_timeout = %ld; SET client_connection_check_interval = %d;"
			" SET idle_in_transaction_session_timeout = %d; SET idle_session_timeout = %d;"
			" SET synchronous_commit = %s",
			choose_timeout(), choose_timeout() / 4 + 1, one_in(2) ? 200 : 0, IDLE_TIMEOUT_MS,
			one_in(2) ? IDLE_TIMEOUT_MS : 0, is_way("async") || is_way("loader") ? "off" : "on") == OK;
}

/* Connects to that node whatever its role is, or with -1 to the primary, by the string of the manual. */
static bool
connect_to(int wanted)
{
	const char *const keywords[] = {"dbname", "user", "application_name", "host", "port", "target_session_attrs", NULL};
	const char *const values[] = {
		"dbname=postgres connect_timeout=2 tcp_user_timeout=5000"
		" keepalives_idle=2 keepalives_interval=1 keepalives_count=3",
		is_way("loader") ? "loader" : "app",
		is_patient ? "patient" : "impatient",
		wanted < 0 ? all_hosts : hosts[wanted],
		wanted < 0 ? all_ports : ports[wanted],
		wanted < 0 ? "read-write" : "any",
		NULL
	};

	sent_at = now();
	node = wanted;
	connection = PQconnectdbParams(keywords, values, true);
	if (PQstatus(connection) != CONNECTION_OK)
	{
		const char *message = PQerrorMessage(connection);

		strcpy(result, strstr(message, "connection slots") || strstr(message, "too many clients") ? "full" : "lost");
		leave();
		return false;
	}
	for (int i = 0; i < nodes; i++)
		if (strcmp(ports[i], PQport(connection)) == 0)
			node = i;
	canceler = PQgetCancel(connection);
	server_socket = PQsocket(connection);
	PQsetNoticeReceiver(connection, handle_notice, NULL);
	return true;
}

/* Some connections go to any node, as they would through a proxy that is behind the times. */
static bool
connect_writer(void)
{
	if (connection != NULL)
		return true;
	pause_for(random() % (2 * RECONNECT_MS));
	is_extended = false;
	if (!connect_to(one_in(3) ? (int) (random() % nodes) : -1) || !set_timeouts())
	{
		note_request("connect", "-");
		leave();
	}
	is_extended = is_way("extended") || one_in(4);
	return connection != NULL;
}

/* Leaves no failed transaction open. */
static void
end_block(void)
{
	if (connection != NULL && PQtransactionStatus(connection) != PQTRANS_IDLE && ask("ROLLBACK") != OK)
		leave();
}

/* ----------
 * Writers
 * ----------
 */

static void
note_history(double begin, const char *act, long list, long number, Outcome outcome, const char *answer)
{
	fprintf(history, "%.6f %.6f %s-%d %s %ld %ld %s %s\n", begin, now(), way, client, act, list, number,
			outcome_names[outcome], outcome == OK ? answer : "- - -");
	fflush(history);
}

static bool
prepares(void)
{
	return is_way("prepared") || is_way("manager");
}

static bool
learns_outcomes(void)
{
	return is_way("outcome") || is_way("inquirer");
}

static long
choose_list(long seconds_ago)
{
	long		first = ((long) now() - seconds_ago) / LIST_SECONDS * LISTS_AT_A_TIME;

	if (is_patient)
		return first + PATIENT_LIST + (prepares() ? 1 : learns_outcomes() ? 2 : 0);
	return first + (prepares() ? PREPARED_LIST : random() % SHARED_LISTS);
}

/* Notes the last statement as one that may wait for other clients' abandoned commits, but must not starve. */
static void
note_question(const char *kind)
{
	if (is_patient)
		note_request("question", kind);
}

/* A number that is there is not appended again, and that is no error. */
static Outcome
ask_for_append(long list, long number)
{
	Outcome		outcome;

	choose_temper();
	outcome = ask("INSERT INTO lists VALUES (%ld, '%ld,')"
				  " ON CONFLICT (id) DO UPDATE SET content = lists.content || excluded.content"
				  " WHERE position(',' || excluded.content IN ',' || lists.content) = 0"
				  " RETURNING " SERVER ", content", list, number);
	note_request("write", "append");
	return outcome;
}

/* An error counts as a rollback here too, although the statement goes on for a moment after its COMMIT. */
static Outcome
call_for_append(long list, long number)
{
	Outcome		outcome;

	/* Half of the calls are canceled at once. */
	choose_temper();
	if (one_in(3))
		patience_ms = random() % 5;
	if (one_in(2))
		outcome = ask("CALL append_and_commit(%ld, %ld, %s)", list, number, one_in(3) ? "true" : "false");
	else
		outcome = ask("DO 'BEGIN PERFORM append(%ld, %ld); COMMIT; END'", list, number);
	note_request("write", "call");
	return outcome;
}

static Outcome
ask_for_end(const char *format, long number)
{
	Outcome		outcome;

	if (connection == NULL)
		return FAILED;
	choose_temper();
	outcome = ask(format, number);
	note_request("write", "commit");
	return outcome;
}

/* "ticket" has the term, the WAL position and the ID of the transaction. */
static Outcome
ask_for_outcome(const char *ticket)
{
	char		values[3][32];
	Outcome		outcome;

	sscanf(ticket, "%31s %31s %31s", values[0], values[1], values[2]);
	outcome = ask("SELECT pg_leader_commit_outcome('%s', '%s', '%s')", values[0], values[1], values[2]);
	note_question("pg_leader_commit_outcome()");
	return outcome;
}

static Outcome
learn_outcome(const char *ticket)
{
	while (is_over == 0)
	{
		pause_for(PAUSE_MS);
		if (!connect_writer())
			continue;
		if (ask_for_outcome(ticket) == OK)
		{
			if (strcmp(told, "committed") == 0 || strcmp(told, "aborted") == 0)
			{
				note_request("outcome", told);
				return told[0] == 'c' ? OK : FAILED;
			}
			if (told[0] == '\0')
				break;
		}
		leave();
	}
	return UNKNOWN;
}

/*
 * Commits a transaction that this client has given up and left prepared, so that the history is contradicted if the
 * client was told that it had failed.
 */
static void
commit_leftover(void)
{
	Outcome		outcome = ask("SELECT gid FROM pg_prepared_xacts WHERE gid::bigint %% %d = %d LIMIT 1",
							  MAX_CLIENTS, client);

	note_question("pg_prepared_xacts");
	if (outcome == OK && told[0] != '-')
		(void) ask("COMMIT PREPARED '%ld'", atol(told));
}

/*
 * An error of COMMIT PREPARED says that the transaction was not committed, so it is then rolled back.  If it is gone
 * (42704) because it was committed after all, the history is contradicted.
 */
static Outcome
commit_prepared(long number)
{
	Outcome		outcome;

	if (connection == NULL)
		return UNKNOWN;
	outcome = ask_for_end("COMMIT PREPARED '%ld'", number);
	note_question("COMMIT PREPARED");
	if (outcome != FAILED)
		return outcome;
	return ask("ROLLBACK PREPARED '%ld'", number) == OK || is_result("42704") ? FAILED : UNKNOWN;
}

/* As long as COMMIT was not sent, nothing can have been committed. */
static Outcome
append_in_block(long list, long number, char *answer, char *ticket)
{
	Outcome		outcome;

	if (prepares() && (!is_patient || one_in(4)))
		commit_leftover();
	if (ask("BEGIN") != OK || (one_in(4) && ask("SELECT pg_advisory_xact_lock(2)") != OK) ||
		ask_for_append(list, number) != OK)
		return FAILED;
	strcpy(answer, told);
	if (learns_outcomes() &&
		ask("SELECT pg_leader_term(), pg_logical_emit_message(true, 'outcome', ''), pg_current_xact_id()") != OK)
		return FAILED;
	strcpy(ticket, told);
	pause_for(one_in(15) ? IDLE_TIMEOUT_MS * 5 / 4 : random() % 15);

	outcome = ask_for_end(prepares() ? "PREPARE TRANSACTION '%ld'" : "COMMIT", number);
	if (outcome == OK && prepares())
		return commit_prepared(number);
	if (outcome == UNKNOWN && learns_outcomes())
	{
		strcpy(answer, "- - -");
		return learn_outcome(ticket);
	}
	return outcome;
}

static void
append(long number)
{
	static char answer[sizeof(told)];
	static char ticket[sizeof(told)];
	double		begin = now();
	long		list = choose_list(0);
	Outcome		outcome;

	if (is_way("block") || learns_outcomes() || prepares())
	{
		outcome = append_in_block(list, number, answer, ticket);
		note_history(begin, "append", list, number, outcome, answer);
		if (outcome == OK && is_way("inquirer") && connection != NULL)
			(void) ask_for_outcome(ticket);
		return;
	}
	outcome = is_way("procedure") ? call_for_append(list, number) : ask_for_append(list, number);
	note_history(begin, "append", list, number, outcome, told);
	while (outcome == UNKNOWN && is_way("retry") && is_over == 0)
	{
		pause_for(PAUSE_MS);
		begin = now();
		if (connect_writer() && ask_for_append(list, number) == OK)
			note_history(begin, "append", list, number, outcome = OK, told);
	}
}

/* Whoever has no lease says that it accepts no writes, and does not answer. */
static void
read_list(void)
{
	long		list = choose_list(random() % (2 * LIST_SECONDS));
	Outcome		outcome = ask("SELECT " SERVER ", (SELECT content FROM lists WHERE id = %ld)"
							  " WHERE current_setting('transaction_read_only') = 'off'"
							  " AND pg_leader_is_leader()", list);

	note_history(sent_at, "read", list, 0, outcome == OK && told[0] == '-' ? FAILED : outcome, told);
}

static void
load(long row)
{
	char		detail[64];
	Outcome		outcome;

	choose_temper();
	outcome = ask("INSERT INTO loads VALUES (%ld, repeat('x', 1000)) RETURNING pg_leader_term()", row);
	snprintf(detail, sizeof(detail), "%ld %.20s", row, outcome == OK ? told : "-");
	note_request("load", detail);
}

static void
write_once(void)
{
	static long count = 0;
	long		number = ++count * MAX_CLIENTS + client;

	if (!connect_writer())
		return;
	if (is_way("loader"))
		load(number);
	else if (one_in(4))
		read_list();
	else
		append(number);
	end_block();
	if (one_in(40))
		pause_for(IDLE_TIMEOUT_MS * 5 / 4);
}

/* ----------
 * The scheduler and the readers
 * ----------
 */

/* The session never writes, so only its lock can tell the server that it needs the primary. */
static void
schedule_once(void)
{
	static char term[32];

	if (connection != NULL)
	{
		if (ask("SELECT 1") == OK || connection == NULL)
			note_request("hold", term);
	}
	else if (connect_to(-1) && ask("SELECT pg_leader_term() WHERE pg_try_advisory_lock(1)") == OK && atol(told) > 0)
		snprintf(term, sizeof(term), "%.31s", told);
	else
		leave();
}

/* libpq's functions for large objects send no query, but call the server's functions directly. */
static void
read_by_fastpath(void)
{
	static char data[ALL_BYTES];
	int			object;
	int			length = -1;

	if (ask("BEGIN") != OK || connection == NULL)
		return;
	begin_statement();
	if ((object = lo_open(connection, LARGE_OBJECT, INV_READ)) >= 0)
		length = lo_read(connection, object, data, sizeof(data));
	count_letters(data, length);
	if (length < 0)
		strcpy(result, "lost");
	(void) end_statement();
}

static void
read_once(void)
{
	static size_t turn = 0;
	const Read *read = &reads[turn % lengthof(reads)];

	is_extended = strcmp(read->kind, "extended") == 0;
	if (connection != NULL || connect_to(client))
	{
		if (read->sql == NULL)
			read_by_fastpath();
		else
			(void) ask("%s", read->sql);
	}
	if (is_result("ok") && letters != read->bytes)
		strcpy(result, "wrong");
	note_request("read", read->kind);
	if (is_result("ok") || is_result("wrong"))
		turn++;
	end_block();
}

static int
split_list(const char *list, char **items)
{
	int			count = 0;

	for (char *item = strtok(strdup(list), ","); item != NULL && count < MAX_NODES; item = strtok(NULL, ","))
		items[count++] = item;
	return count;
}

int
main(int argc, char **argv)
{
	const struct sigaction on_alarm = {.sa_handler = handle_alarm,.sa_flags = SA_NODEFER};

	if (argc != 8 || (history = fopen(argv[6], "a")) == NULL || (requests = fopen(argv[7], "a")) == NULL)
	{
		fprintf(stderr, "usage: impatient HOSTS PORTS CLIENT WAY SEED HISTORY REQUESTS\n");
		return 2;
	}
	signal(SIGTERM, handle_sigterm);
	sigaction(SIGALRM, &on_alarm, NULL);
	prctl(PR_SET_PDEATHSIG, SIGTERM);	/* or it would outlive a test */
	split_list(all_hosts = argv[1], hosts);
	nodes = split_list(all_ports = argv[2], ports);
	client = atoi(argv[3]);
	way = argv[4];
	is_patient = is_way("patient") || is_way("manager") || is_way("inquirer");
	srandom((unsigned int) (atol(argv[5]) * MAX_CLIENTS + client));

	/* All clients write to the same files: a line at a time. */
	setvbuf(history, NULL, _IOFBF, 2 * sizeof(told));
	while (is_over == 0)
	{
		pause_for(random() % (2 * PAUSE_MS));
		if (is_way("reader"))
			read_once();
		else if (is_way("scheduler"))
			schedule_once();
		else
			write_once();
	}
	leave();
	return 0;
}
