/*-------------------------------------------------------------------------
 *
 * answer.c
 *		Waits for the answer of one server, with a time limit.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <poll.h>
#include <sys/socket.h>

#include "bin/client/answer.h"
#include "bin/client/query.h"
#include "bin/lib/clock.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "common/login_failure.h"

/*
 * The default limit.  It exceeds the statement_timeout of these sessions, so
 * that a working server reports its own error first.
 */
#define LONGEST_US		(130 * US_PER_S)

/*
 * The lower bound of the limit.  A command may go on without a server that has
 * exceeded the limit, and must not do so merely because its host is busy.
 */
#define SHORTEST_US		(10 * US_PER_S)

#define NOTICE_AFTER_US	(15 * US_PER_S)
#define POLL_MS			250

static int64 given_us = -1;
static int64 usual_us;
static bool expects_work = false;

/* The last connection that was abandoned after a timeout, and the limit that it exceeded. */
static const PGconn *overdue = NULL;
static int64 overdue_limit_us;

void
ctl_answer_set_timeout(int64 timeout_us)
{
	given_us = timeout_us;
}

/*
 * Returns the time limit for one answer: --timeout, but not less than a lower
 * bound.  The bound is higher for a superuser's session, in which the commands
 * make the local server do work that may take long.
 */
int64
ctl_answer_limit_us(const PGconn *connection)
{
	const char *is_superuser = PQparameterStatus(connection, "is_superuser");

	if (given_us < 0)
		return LONGEST_US;
	return Max(given_us, is_superuser && strcmp(is_superuser, "on") == 0 ? LONGEST_US : SHORTEST_US);
}

void
ctl_answer_begin(const PGconn *connection, int64 login_limit_us)
{
	usual_us = login_limit_us;
	if (overdue == connection)
		overdue = NULL;
}

void
ctl_answer_expect_work(bool is_expected)
{
	expects_work = is_expected;
}

static char *
describe_silence(const PGconn *connection, int64 silent_us)
{
	return psprintf("the server at %s, port %s, has not answered for %g s", PQhost(connection), PQport(connection),
					silent_us / 1000 / 1e3);
}

/*
 * Returns after how long a silence --timeout ends the whole command, which matters if that is before the limit for the
 * answer.  The caller does not get a lost connection then, as it might conclude something from that.  The option
 * does not break off a change that has begun, or its undoing.
 */
static int64
find_patience_us(void)
{
	if (given_us <= 0 || expects_work || ctl_result_has_changed() || ctl_steps_have_begun())
		return CTL_WAIT_FOREVER;
	return Max(given_us, ctl_wait_least_answer_us(usual_us));
}

bool
ctl_answer_await(PGconn *connection)
{
	struct pollfd awaited = {.fd = PQsocket(connection),.events = POLLIN};
	int64		start_us = ctl_clock_now_us();
	int64		limit_us = ctl_answer_limit_us(connection);
	int64		patience_us = find_patience_us();
	CtlWait		wait = ctl_wait_begin(limit_us);
	bool		has_told = false;

	while (awaited.fd >= 0 && poll(&awaited, 1, POLL_MS) <= 0)
	{
		int64		waited_us = ctl_clock_now_us() - start_us;

		if (waited_us >= limit_us)
		{
			overdue = connection;
			overdue_limit_us = limit_us;

			/*
			 * Shut the socket down, so that libpq sees the connection as
			 * closed.
			 */
			(void) shutdown(awaited.fd, SHUT_RDWR);
			break;
		}
		if (waited_us >= patience_us)
		{
			ctl_wait_give_up(&wait, psprintf("an answer from the server at %s, port %s", PQhost(connection),
											 PQport(connection)));
			ctl_fail(describe_silence(connection, patience_us), NULL, ctl_hint(HINT_ALLOW_MORE_TIME));
		}
		if (waited_us >= NOTICE_AFTER_US && !has_told)
		{
			ctl_say("waiting for an answer from the server at %s, port %s.  It has taken a statement, and is silent.",
					PQhost(connection), PQport(connection));
			has_told = true;
		}
	}
	return PQconsumeInput(connection) == 1;
}

PGresult *
ctl_answer_take(PGconn *connection)
{
	PGresult   *last = NULL;

	while (PQresultStatus(last) != PGRES_COPY_BOTH)
	{
		PGresult   *next;

		while (PQisBusy(connection) && ctl_answer_await(connection))
			;

		/*
		 * If the server sent an error before it closed the connection, return
		 * that error.  It is more informative than libpq's report of the lost
		 * connection, which would be the next result.
		 */
		if ((last && PQstatus(connection) == CONNECTION_BAD && PQresultStatus(last) == PGRES_FATAL_ERROR) ||
			(next = PQgetResult(connection)) == NULL)
			break;
		PQclear(last);
		last = next;
	}
	return last;
}

bool
ctl_answer_is_overdue(const PGconn *connection)
{
	return connection && connection == overdue && PQstatus(connection) == CONNECTION_BAD;
}

char *
ctl_answer_error(const PGconn *connection)
{
	if (!ctl_answer_is_overdue(connection))
		return login_failure_text(PQerrorMessage(connection));
	return describe_silence(connection, overdue_limit_us);
}
