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

#include "bin/client/answer.h"
#include "bin/cluster/roster.h"
#include "bin/cluster/ticket.c"
#include "bin/lib/steps.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "titled_rows.h"

#define NO_TIMEOUT	(-1)
#define MS			INT64CONST(1000)

static int64 now_us;
static const char *last_line;
static jmp_buf failure;
static bool has_changed;
static bool has_steps;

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
		ctl_answer_begin(connection, 6000 * MS);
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

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TABLE_TEST(test_a_silent_session_ends_a_command_that_has_changed_nothing),
		cmocka_unit_test(test_a_ping_takes_as_long_for_two_hosts_as_for_one),
		TABLE_TEST(test_the_time_lost_for_a_ticket_is_not_granted_again),
	};

	pg_logging_init("test");
	pg_logging_set_level(PG_LOG_OFF);
	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
