/*-------------------------------------------------------------------------
 *
 * test_logger.c
 *		Unit tests of how events of the algorithm log get from the ticker into
 *		a file.
 *
 * If this broke, the log would tell what has not happened, or not tell what it
 * leaves out, or a sick disk would hold up the ticker.
 *
 * The test is the ticker, and plays its loggers, too; only what writes a file
 * is a process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "log/log_writer.h"
#include "log/logger.h"
#include "postmaster/syslogger.h"
#include "process/child_process.h"
#include "process/worker.h"
#include "report/diagnosis.h"
#include "shared_fixture.h"

static pg_on_exit_callback end_logger;

/* The logger that runs. */
static int	starts;
static int	logger_fd = -1;
static bool is_given_up;		/* the last one, without waiting for it */
static bool is_at_work;			/* while the ticker waits */

/* What it was given, and of this, what it has looked at, and confirmed. */
static char given[4 * 1024 * 1024];
static size_t given_length;
static size_t taken;
static size_t confirmed;

/* In the last look: */
static uint64 event_count;		/* events that tell of no loss */
static uint64 last_number;		/* the last of them */
static uint64 lost_count;		/* what the others tell */

/* What logger.c needs of the server, and of other files. */
int			Log_file_mode = 0600;

void
on_shmem_exit(pg_on_exit_callback function, Datum arg)
{
	end_logger = function;
}

bool
worker_may_log(LogLimit *limit, uint64 at_ns, uint64 *suppressed)
{
	return true;
}

const char *
diagnosis_duration(uint64 from_ns, uint64 to_ns)
{
	return "a while";
}

bool
child_process_send(int fd, const void *data, size_t length)
{
	return send(fd, data, length, MSG_NOSIGNAL) == (ssize_t) length;
}

pid_t
child_process_start(const ChildPlan *plan, int *fd)
{
	int			fds[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	*fd = fds[0];
	logger_fd = fds[1];
	given_length = taken = confirmed = 0;
	return 1000 + ++starts;
}

void
child_process_end(pid_t child, uint64 since_ns)
{
	assert_int_equal(child, 1000 + starts);
	is_given_up = (since_ns == 0);
	if (logger_fd >= 0)
		close(logger_fd);
	logger_fd = -1;
}

/* ----- the ticker ----- */

static void
put(uint64 number)
{
	LogEvent	event = {.type = LOG_EVENT_STOP,.clock_ns = number};

	strlcpy(event.of.reason, "test", sizeof(event.of.reason));
	logger_put(&event);
}

static uint64
counted_as_lost(void)
{
	return pg_atomic_read_u64(&shared_state->logger.lost);
}

/* ----- the logger ----- */

/* Look at what has come as a whole. */
static void
take(void)
{
	ssize_t		received;
	uint32		size;

	event_count = lost_count = 0;
	while ((received = recv(logger_fd, given + given_length,
							sizeof(given) - given_length, MSG_DONTWAIT)) > 0)
		given_length += (size_t) received;
	while (given_length - taken > sizeof(size))
	{
		LogEvent	event;

		memcpy(&size, given + taken, sizeof(size));
		if (given_length - taken < sizeof(size) + size)
			break;
		memcpy(&event, given + taken + sizeof(size), size);
		taken += sizeof(size) + size;
		if (event.type == LOG_EVENT_LOST)
			lost_count += event.of.lost_count;
		else
		{
			event_count++;
			last_number = event.clock_ns;
		}
	}
}

/* It is written. */
static void
confirm(void)
{
	LogWriterAnswer answer = {.written = (uint32) (taken - confirmed)};

	assert_true(child_process_send(logger_fd, &answer, sizeof(answer)));
	confirmed = taken;
}

/* It ends by itself. */
static void
die(void)
{
	close(logger_fd);
	logger_fd = -1;
}

/* It cannot write. */
static void
refuse(void)
{
	LogWriterAnswer answer = {.error_number = ENOSPC,.is_open = true};

	assert_true(child_process_send(logger_fd, &answer, sizeof(answer)));
}

/* While the ticker waits, it does all that it has to; or the time passes. */
long
worker_timeout_ms(uint64 from_ns, uint64 deadline_ns)
{
	if (!is_at_work)
	{
		now_ns = deadline_ns;
		return 0;
	}
	take();
	confirm();
	if (recv(logger_fd, given, 1, MSG_DONTWAIT) == 0)
		die();
	return 0;
}

/* ----- the tests ----- */

static int
set_up(void **state)
{
	static uint64 tests = 0;

	shared_fixture_begin();
	now_ns += ++tests * 3600 * CLOCK_NS_PER_S;	/* never goes back */
	guc_log_file = "test_logger.log";
	is_at_work = false;
	logger_begin();
	return 0;
}

static int
tear_down(void **state)
{
	end_logger(0, (Datum) 0);
	assert_int_equal(pg_atomic_read_u32(&shared_state->logger.pid), 0);
	(void) unlink(guc_log_file);
	shared_fixture_end();
	return 0;
}

/* One after the other, and each once. */
static void
test_events_are_handed_over(void **state)
{
	put(1);
	put(2);
	logger_turn(true);
	assert_int_equal(pg_atomic_read_u32(&shared_state->logger.pid), 1000 + starts);
	take();
	assert_int_equal(event_count, 2);
	confirm();
	put(3);
	logger_turn(true);
	take();
	assert_int_equal(event_count, 1);
	assert_int_equal(last_number, 3);
	confirm();
	logger_turn(true);
	assert_int_equal(counted_as_lost(), 0);
}

/* What one has not confirmed, the next one is given; at once after a reload. */
static void
test_successor_is_given_the_rest(void **state)
{
	int			first = starts + 1;

	put(1);
	logger_turn(true);
	take();
	confirm();
	put(2);
	logger_turn(true);
	take();
	die();
	logger_turn(true);
	assert_non_null(strstr(error.message, "has ended unexpectedly"));
	assert_int_equal(starts, first);
	now_ns += CLOCK_NS_PER_S;
	logger_turn(true);
	assert_int_equal(starts, first + 1);
	take();
	assert_int_equal(event_count, 1);
	assert_int_equal(last_number, 2);

	/* It writes what it has, and the next one reopens the file. */
	logger_reopen();
	put(3);
	logger_turn(true);
	take();
	assert_int_equal(event_count, 0);
	confirm();
	die();
	logger_turn(true);
	assert_int_equal(starts, first + 2);
	take();
	assert_int_equal(event_count, 1);
	assert_int_equal(last_number, 3);
	confirm();
}

/* A disk hangs: that is said, and a reload gives the logger up. */
static void
test_hung_logger(void **state)
{
	int			first = starts + 1;

	put(1);
	logger_turn(true);
	now_ns += 6 * CLOCK_NS_PER_S;
	error.message[0] = '\0';
	logger_turn(true);
	assert_non_null(strstr(error.message, "has not responded"));
	assert_int_equal(starts, first);
	logger_reopen();
	logger_turn(true);
	assert_true(is_given_up);
	assert_int_equal(starts, first + 1);
	take();
	assert_int_equal(event_count, 1);
	confirm();
}

/* What finds no room is counted, and told before the next event that does. */
static void
test_full_buffer(void **state)
{
	const uint64 all = 20000;
	uint64		events = 0;
	uint64		lost = 0;

	for (uint64 number = 1; number < all; number++)
	{
		put(number);
		logger_turn(true);
	}
	assert_true(counted_as_lost() > 0);
	for (int i = 0; i < 100; i++)
	{
		take();
		confirm();
		events += event_count;
		lost += lost_count;
		logger_turn(true);
	}
	assert_int_equal(lost, 0);
	assert_int_equal(events + counted_as_lost(), all - 1);
	put(all);
	logger_turn(true);
	take();
	confirm();
	assert_int_equal(lost_count, counted_as_lost());
	assert_int_equal(last_number, all);
}

/*
 * The ticker ends while the disk hangs, and has more than the logger takes: its
 * successor tells what is lost.
 */
static void
test_ticker_ends(void **state)
{
	const uint64 unwritten = 4000;

	for (uint64 number = 1; number <= unwritten; number++)
		put(number);
	logger_turn(true);
	end_logger(0, (Datum) 0);
	assert_true(is_given_up);
	assert_int_equal(counted_as_lost(), unwritten);

	put(unwritten + 1);
	logger_turn(true);
	take();
	confirm();
	assert_int_equal(lost_count, unwritten);
	assert_int_equal(last_number, unwritten + 1);
	assert_int_equal(counted_as_lost(), unwritten);
}

/* And has said nothing for long before: its last events are written. */
static void
test_ticker_ends_after_a_rest(void **state)
{
	put(1);
	logger_turn(true);
	take();
	confirm();
	now_ns += CLOCK_NS_PER_S;
	put(2);
	is_at_work = true;
	end_logger(0, (Datum) 0);
	assert_false(is_given_up);
	assert_int_equal(last_number, 2);
	assert_int_equal(counted_as_lost(), 0);
}

/* And has not told yet what was lost before: its successor tells of all. */
static void
test_ticker_ends_with_losses_untold(void **state)
{
	uint64		number = 0;

	while (counted_as_lost() < 10)
		put(++number);
	logger_turn(true);
	take();
	confirm();
	logger_turn(true);
	put(++number);
	assert_int_equal(counted_as_lost(), 10);
	end_logger(0, (Datum) 0);
	assert_true(counted_as_lost() > 10);

	put(++number);
	logger_turn(true);
	take();
	confirm();
	assert_int_equal(lost_count, counted_as_lost());
}

/* Switched off while the file cannot be written: that is the end of it. */
static void
test_switched_off_when_full(void **state)
{
	int			first = starts + 1;

	put(1);
	logger_turn(true);
	take();
	refuse();
	logger_turn(false);
	assert_non_null(strstr(error.message, "could not write"));
	die();
	logger_turn(false);
	assert_false(logger_is_active);
	assert_int_equal(counted_as_lost(), 1);
	now_ns += 10 * CLOCK_NS_PER_S;
	logger_turn(false);
	assert_int_equal(starts, first);
}

/* Another file is written: nothing is said of the one that cannot be. */
static void
test_another_file(void **state)
{
	put(1);
	logger_turn(true);
	take();
	refuse();
	logger_turn(true);
	guc_log_file = "test_logger_other.log";
	logger_reopen();
	die();
	logger_turn(true);
	take();
	assert_int_equal(event_count, 1);
	confirm();
	error.message[0] = '\0';
	logger_turn(true);
	assert_string_equal(error.message, "");
}

/* Switched off: the logger ends with the last event. */
static void
test_switched_off(void **state)
{
	put(1);
	logger_turn(false);
	take();
	assert_int_equal(event_count, 1);
	confirm();
	assert_int_equal(recv(logger_fd, given, 1, MSG_DONTWAIT), 0);
	die();
	logger_turn(false);
	assert_false(logger_is_active);
	assert_int_equal(counted_as_lost(), 0);
}

/* Let a real one write what the ticker has handed over until the reload. */
static void
write_lines(void)
{
	pid_t		child;

	logger_turn(true);
	logger_reopen();
	child = fork();
	if (child == 0)
	{
		log_writer_run(logger_fd, NULL);
		_exit(0);
	}
	assert_int_equal(waitpid(child, NULL, 0), child);
	die();
	error.message[0] = '\0';
	logger_turn(true);
}

static void
assert_file(const char *pattern)
{
	char		text[4096];
	int			fd = open(guc_log_file, O_RDONLY);
	ssize_t		length = read(fd, text, sizeof(text) - 1);
	char		lines[100] = "";

	close(fd);
	assert_true(length >= 0);
	text[length] = '\0';
	for (char *line = text; *line != '\0'; line = strchr(line, '\n') + 1)
	{
		char	   *clock = strstr(line, "clock=");
		char	   *end = strchr(line, '\n');

		assert_non_null(end);
		strlcat(lines, clock == NULL || clock > end ? "cut" :
				end[-1] == '"' ? psprintf("%ld", strtol(clock + 6, NULL, 10)) :
				"cut", sizeof(lines));
		strlcat(lines, " ", sizeof(lines));
	}
	assert_string_equal(lines, pattern);
}

/* A full disk cuts a line off, which is then written as a whole, once. */
static void
test_full_disk(void **state)
{
	struct rlimit usual;
	struct rlimit full;

	put(1);
	write_lines();
	assert_file("1 ");

	assert_int_equal(getrlimit(RLIMIT_FSIZE, &usual), 0);
	full = usual;
	full.rlim_cur = 250;
	(void) signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &full), 0);
	put(2);
	put(3);
	write_lines();
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &usual), 0);
	assert_non_null(strstr(error.message, "could not write log file"));

	write_lines();
	assert_non_null(strstr(error.message, "can be written again"));
	assert_file("1 2 cut 3 ");
	assert_int_equal(counted_as_lost(), 0);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_events_are_handed_over),
		TEST(test_successor_is_given_the_rest),
		TEST(test_hung_logger),
		TEST(test_full_buffer),
		TEST(test_ticker_ends),
		TEST(test_ticker_ends_after_a_rest),
		TEST(test_ticker_ends_with_losses_untold),
		TEST(test_switched_off),
		TEST(test_switched_off_when_full),
		TEST(test_another_file),
		TEST(test_full_disk),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
