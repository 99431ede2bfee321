/*-------------------------------------------------------------------------
 *
 * test_silence.c
 *		Unit tests of how long pg_leaderctl waits for silent servers, on a simulated clock.
 *
 * If this broke, a frozen node would keep a command far beyond --timeout, or a short --timeout would break off a
 * change that is half done.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <arpa/inet.h>
#include <poll.h>
#include <setjmp.h>

#include <cmocka.h>

/* The servers that a ticket asks are simulated below. */
#define ctl_query_ask_some ask_simulated_servers

#include "bin/client/sql.h"
#include "bin/cluster/roster.h"
#include "bin/cluster/ticket.c"
#include "bin/lib/steps.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "titled_rows.h"

#define NO_TIMEOUT	(-1)
#define MS			INT64CONST(1000)
#define SERVER_COUNT	3
#define HUNG		INT64CONST(1000000)

static int64 now_us;
static const char *last_line;
static jmp_buf failure;
static bool has_changed;
static bool has_steps;

/* How long each server takes to answer one query of a ticket. */
typedef int64 Delays[SERVER_COUNT];

/* The delays of the next query, and those of the queries after it. */
static const Delays *delays_ms;

int64
ctl_clock_now_us(void)
{
	return now_us;
}

void
ctl_clock_pause(int64 pause_us)
{
	now_us += pause_us;
}

/* No socket ever becomes ready. */
int
poll(struct pollfd *descriptors, nfds_t count, int limit_ms)
{
	now_us += limit_ms * MS;
	return 0;
}

void
ask_simulated_servers(const CtlServers *servers, CtlNode *nodes, int count, const bool *chosen, const char *query,
					  int64 deadline_us)
{
	int64		asked_us = now_us;

	for (int i = 0; i < count; i++)
	{
		int64		answered_us = asked_us + (*delays_ms)[i] * MS;

		nodes[i].has_timed_out = chosen[i] && answered_us > deadline_us;
		nodes[i].state = !chosen[i] ? CTL_IDLE : nodes[i].has_timed_out ? CTL_UNREACHABLE : CTL_ANSWERED;
		if (chosen[i])
			now_us = Max(now_us, Min(answered_us, deadline_us));
	}
	delays_ms++;
}

void
ctl_say(const char *format,...)
{
	va_list		arguments;
	char		line[200];

	va_start(arguments, format);
	vsnprintf(line, sizeof(line), format, arguments);
	va_end(arguments);
	last_line = pg_strdup(line);
}

void
ctl_steps_fail(const char *detail, const char *hint)
{
	longjmp(failure, 1);
}

bool
ctl_steps_have_begun(void)
{
	return has_steps;
}

bool
ctl_result_has_changed(void)
{
	return has_changed;
}

static void
begin(int64 timeout_ms)
{
	now_us = 0;
	last_line = "";
	ctl_wait_set_timeout(timeout_ms * MS);
	ctl_answer_set_timeout(timeout_ms * MS);
}

/* Returns the port of a new socket on the loopback interface, which accepts connections and says nothing. */
static int
listen_silently(void)
{
	struct sockaddr_in address = {.sin_family = AF_INET,.sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t	size = sizeof(address);
	int			listener = socket(AF_INET, SOCK_STREAM, 0);

	assert_int_equal(bind(listener, (struct sockaddr *) &address, size), 0);
	assert_int_equal(listen(listener, 5), 0);
	assert_int_equal(getsockname(listener, (struct sockaddr *) &address, &size), 0);
	return ntohs(address.sin_port);
}

/* Returns whether the wait for an answer has ended the command. */
static bool
ends_command(PGconn *connection)
{
	if (setjmp(failure) != 0)
		return true;
	(void) ctl_answer_await(connection);
	return false;
}

static void
test_a_silent_session_ends_a_command_that_has_changed_nothing(void **state)
{
	static const struct
	{
		const char *title;
		int64		timeout_ms;
		int64		end_ms;
		const char *waited;		/* NULL: only the connection is given up */
		bool		has_changed;
		bool		has_steps;
		bool		is_work;
	}			rows[] = {
		ROW("the command ends at its timeout",
			3000, 3000, "3.0"),
		ROW("a very short timeout still leaves two seconds for an answer",
			100, 2000, "2.0"),
		ROW("a timeout just below ten seconds ends the command",
			9750, 9750, "9.8"),
		ROW("a timeout of ten seconds only gives up the connection",
			10000, 10000),
		ROW("a longer timeout gives up the connection later",
			20000, 20000),
		ROW("a command that has changed something only gives up the connection",
			3000, 10000,.has_changed = true),
		ROW("a command with steps to undo only gives up the connection",
			3000, 10000,.has_steps = true),
		ROW("a statement that does work is not cut short",
			3000, 10000,.is_work = true),
		ROW("a timeout of 0 leaves ten seconds for an answer",
			0, 10000),
		ROW("without a timeout, the connection is given up after about two minutes",
			NO_TIMEOUT, 130000)
	};

	for (size_t i = 0; BEGIN_ROW(rows, i); i++)
	{
		int			port = listen_silently();
		PGconn	   *connection = PQconnectStart(psprintf("host=127.0.0.1 port=%d user=u", port));

		begin(rows[i].timeout_ms);
		has_changed = rows[i].has_changed;
		has_steps = rows[i].has_steps;
		ctl_answer_expect_work(rows[i].is_work);
		assert_int_equal(ends_command(connection), rows[i].waited != NULL);
		assert_int_equal(now_us, rows[i].end_ms * MS);
		if (rows[i].waited)
			assert_string_equal(last_line, psprintf("waited %s s for an answer from the server at 127.0.0.1, port %d",
													rows[i].waited, port));
		PQfinish(connection);
	}
}

static void
test_a_ping_takes_as_long_for_two_hosts_as_for_one(void **state)
{
	SimpleStringList servers = {0};

	for (int count = 1; count <= 2; count++)
	{
		simple_string_list_append(&servers, psprintf("127.0.0.1:%d", listen_silently()));
		begin(NO_TIMEOUT);
		assert_int_equal(ctl_roster_ping(&servers, 5000 * MS)[count - 1], LOGIN_FAILURE_UNREACHED);
		assert_int_equal(now_us, 5000 * MS);
	}
}

/* Two servers, which have 3 s for an answer, have been silent to the ticket for a second. */
static void
test_the_time_lost_for_a_ticket_is_not_granted_again(void **state)
{
	static const struct
	{
		const char *title;
		int64		timeout_ms;
		int64		end_ms;
	}			rows[] = {
		ROW("the lost second counts against the timeout",
			3000, 3000),
		ROW("a short timeout still leaves a second for the answer",
			1500, 2000),
		ROW("a long timeout leaves the whole time for the answer",
			60000, 4000),
		ROW("a timeout of 0 leaves the whole time for the answer",
			0, 4000),
		ROW("without a timeout, the answer has its whole time",
			NO_TIMEOUT, 4000)
	};
	CtlNode		silent[] = {{.has_timed_out = true}, {.has_timed_out = true}};
	const CtlTicket ticket = {.nodes = silent,.count = lengthof(silent)};

	for (size_t i = 0; BEGIN_ROW(rows, i); i++)
	{
		Ctl		   *roster = ctl_roster_make("user=u", 3000 * MS);

		for (int j = 0; j < ticket.count; j++)
			(void) ctl_roster_node(roster, "127.0.0.1", listen_silently());
		begin(rows[i].timeout_ms);
		now_us = ANSWER_LIMIT_US;
		charge_silence(&ticket, roster);
		ctl_roster_ask(roster, NULL, NULL, NULL);
		assert_int_equal(now_us, rows[i].end_ms * MS);

		/* That holds for one query. */
		ctl_roster_ask(roster, NULL, NULL, NULL);
		assert_int_equal(now_us, (rows[i].end_ms + 3000) * MS);
	}
}

/* A run that gives up too many servers no longer sees the other runs.  Each server has 3 s for an answer. */
static void
test_a_ticket_gives_up_only_servers_that_may_be_hung(void **state)
{
	static const Delays one_hung[3] = {{0, 0, HUNG}, {0, 0, HUNG}};
	static const Delays two_slow[4] = {{0, 2000, 2000}, {0, 2000, 2000}, {0, 2000, 2000}};
	static const Delays slow_later[3] = {{0, 0, HUNG}, {2000, 2000, HUNG}};
	static const Delays hung_later[3] = {{0, 0, 0}, {0, 0, HUNG}};
	static const struct
	{
		const char *title;
		int64		timeout_ms;
		const Delays *delays_ms;
		int64		end_ms;
		int			kept_count;
	}			rows[] = {
		ROW("a hung server costs a second",
			NO_TIMEOUT, one_hung, 1000, 2),
		ROW("a slow majority is asked again",
			NO_TIMEOUT, two_slow, 5000, 3),
		ROW("servers that have answered once may be slow the second time",
			NO_TIMEOUT, slow_later, 3000, 2),
		ROW("a server that hangs after its first answer is given up",
			NO_TIMEOUT, hung_later, 3000, 2),
		ROW("a short timeout gives that server up sooner",
			2000, hung_later, 2000, 2)
	};

	for (size_t i = 0; BEGIN_ROW(rows, i); i++)
	{
		Ctl		   *roster = ctl_roster_make("user=u", 3000 * MS);
		CtlTicket  *ticket;
		int			kept_count = 0;

		roster->command = "restart";
		for (int j = 0; j < SERVER_COUNT; j++)
			(void) ctl_roster_node(roster, "127.0.0.1", j + 1);
		begin(rows[i].timeout_ms);
		delays_ms = rows[i].delays_ms;
		ticket = ctl_ticket_take(roster, "restart", 0, NULL);
		for (int j = 0; j < SERVER_COUNT; j++)
			kept_count += ticket->is_asked[j];
		assert_int_equal(kept_count, rows[i].kept_count);
		assert_int_equal(now_us, rows[i].end_ms * MS);
		ctl_ticket_end(ticket);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TABLE_TEST(test_a_silent_session_ends_a_command_that_has_changed_nothing),
		cmocka_unit_test(test_a_ping_takes_as_long_for_two_hosts_as_for_one),
		TABLE_TEST(test_the_time_lost_for_a_ticket_is_not_granted_again),
		TABLE_TEST(test_a_ticket_gives_up_only_servers_that_may_be_hung),
	};

	setenv("PGCONNECT_TIMEOUT", "6", 1);
	pg_logging_init("test");
	pg_logging_set_level(PG_LOG_OFF);
	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
