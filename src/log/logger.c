/*-------------------------------------------------------------------------
 *
 * logger.c
 *		Hands the events of the algorithm log to a separate process, the logger.
 *
 * This runs in the ticker; log_writer.c is the logger process.  It takes no locks, and never waits
 * except for a moment at the ticker's exit.
 *
 * What must stay true:
 *
 *	1. An event leaves the buffer only when its line is written, or when it is counted as lost.
 *	2. The logger's answers do not wake the ticker.  With pg_leader.enable_log = replay, each
 *	   iteration of the ticker logs an event, so it would never sleep again.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "guc_values.h"
#include "log/log_writer.h"
#include "log/logger.h"
#include "port/clock.h"
#include "postmaster/bgworker.h"
#include "process/child_process.h"
#include "process/worker.h"
#include "report/diagnosis.h"
#include "storage/ipc.h"

/*
 * The ticker's buffer holds a few thousand events while the log's disk is slow.  That is enough for an
 * election among 128 nodes, or, if every input of the core is logged, for some seconds of a busy
 * leader.
 */
#define BUFFER_SIZE			(1024 * 1024)

/*
 * If a logger has exited unexpectedly, the next one is started no sooner than this long after the last
 * start.
 */
#define RESTART_NS			(1 * CLOCK_NS_PER_S)

/*
 * A log disk that has not responded for FIRST_REMINDER_NS is reported in the server log, and then again
 * every NEXT_REMINDER_NS.
 */
#define FIRST_REMINDER_NS		(5 * CLOCK_NS_PER_S)
#define NEXT_REMINDER_NS		(60 * CLOCK_NS_PER_S)

/* How long the exiting ticker waits for the last events to be written. */
#define LAST_EVENTS_NS		(500 * CLOCK_NS_PER_MS)

/*
 * The ticker's buffer of events, each preceded by its size.  The bytes from "first" to "handed" have
 * been sent to the logger, but are not confirmed as written.  Those from "handed" to "end" have not
 * been sent yet.
 */
static char buffer[BUFFER_SIZE];
static uint32 first = 0;
static uint32 handed = 0;
static uint32 end = 0;

static pid_t logger_pid = 0;	/* 0: no logger is running */
static int	logger_socket;
static char path[MAXPGPATH];	/* the logger's file; empty: the server log */
static uint64 start_at_ns = 0;	/* no logger is started before this time */
static uint64 owing_since_ns;	/* since when the logger owes an answer: when
								 * it got events to write, or last answered */
static uint64 remind_at_ns;		/* when to report that the logger does not
								 * answer */
static bool is_closing = false; /* the logger gets no more events, and is to
								 * exit */
static bool is_on = false;		/* the log is on, so more events may come */
static uint64 failing_since_ns = 0; /* when writing began to fail; 0: it works */
static LogLimit failure_limit;

bool		logger_is_active = false;

/*
 * Returns whether "size" more bytes fit into the buffer, after moving its contents to the front if
 * necessary.
 */
static bool
has_room(uint32 size)
{
	if (end + size > BUFFER_SIZE && first > 0)
	{
		memmove(buffer, buffer + first, end - first);
		handed -= first;
		end -= first;
		first = 0;
	}
	return end + size <= BUFFER_SIZE;
}

static void
append(const LogEvent *event, uint32 size)
{
	memcpy(buffer + end, &size, sizeof(size));
	memcpy(buffer + end + sizeof(size), event, size);
	end += sizeof(size) + size;
}

void
logger_put(const LogEvent *event)
{
	LoggerState *state = &shared_state->logger;
	uint32		size = event_shapes[event->type].size;
	uint32		lost_size = event_shapes[LOG_EVENT_LOST].size;

	logger_is_active = true;
	if (!has_room(2 * sizeof(uint32) + lost_size + size))
	{
		state->untold++;
		pg_atomic_fetch_add_u64(&state->lost, 1);
		return;
	}
	if (state->untold > 0)
	{
		LogEvent	lost;

		memcpy(&lost, event, offsetof(LogEvent, of));
		lost.type = LOG_EVENT_LOST;
		lost.of.lost_count = state->untold;
		append(&lost, lost_size);
		state->untold = 0;
	}
	append(event, size);
}

/*
 * Discards the events in the buffer, which no process is going to write to the log, and counts them
 * as lost.
 */
static void
lose_events(void)
{
	LoggerState *state = &shared_state->logger;
	LogEvent	event;
	uint32		size;

	for (; first < end; first += sizeof(size) + size)
	{
		memcpy(&size, buffer + first, sizeof(size));
		memcpy(&event, buffer + first + sizeof(size), size);
		if (event.type == LOG_EVENT_LOST)
		{
			state->untold += event.of.lost_count;	/* these are in
													 * state->lost already */
			continue;
		}
		state->untold++;
		pg_atomic_fetch_add_u64(&state->lost, 1);
	}
	first = handed = end = 0;
}

/* Managing the logger process */

/*
 * Ends and reaps the logger, the child process that writes events to the log, waiting for it until
 * shortly after since_ns.  The events that it has not confirmed as written stay in the buffer for
 * the next logger.  But if the log is off, and this logger was asked to exit and has been sent all
 * events, they are counted as lost.
 */
static void
reap_logger(uint64 since_ns)
{
	close(logger_socket);
	child_process_end(logger_pid, since_ns);
	logger_pid = 0;
	pg_atomic_write_u32(&shared_state->logger.pid, 0);

	if (is_closing && !is_on && handed == end)
		lose_events();
	if (!is_on)
		failing_since_ns = 0;
	is_closing = false;
	handed = first;
}

/*
 * Reports in the server log, at most once a minute, that the logger could not open or write its file.
 */
static void
report_failure(const char *what, uint64 now_ns, int error_number)
{
	uint64		suppressed;

	if (failing_since_ns == 0)
		failing_since_ns = now_ns;
	if (!worker_may_log(&failure_limit, now_ns, &suppressed))
		return;
	errno = error_number;
	ereport(LOG,
			(errcode_for_file_access(),
			 errmsg("could not %s log file \"%s\" of pg_leader: %m", what, path),
			 errdetail("It is retried every second.  Events are kept in memory meanwhile,"
					   " and are lost when there is no more room for them.")));
}

/*
 * Reports in the server log that the file of pg_leader.log_file can be written again, if it had
 * been failing.
 */
static void
report_success(uint64 now_ns)
{
	if (failing_since_ns == 0)
		return;
	if (path[0] != '\0')
		ereport(LOG,
				(errmsg("log file \"%s\" of pg_leader can be written again after %s",
						path, diagnosis_duration(failing_since_ns, now_ns))));
	failing_since_ns = 0;
	memset(&failure_limit, 0, sizeof(failure_limit));
}

static void
start_logger(uint64 now_ns)
{
	const ChildPlan plan = {
		.title = "logger",.end = CHILD_ENDS_AT_ONCE,
		.output_fd = guc_log_file[0] != '\0' ? 0 : STDERR_FILENO,
		.run = log_writer_run
	};
	pid_t		child;
	uint64		suppressed;

	start_at_ns = now_ns + RESTART_NS;
	if (strcmp(path, guc_log_file) != 0)
		failing_since_ns = 0;	/* the failure was about another file */
	strlcpy(path, guc_log_file, sizeof(path));
	child = child_process_start(&plan, &logger_socket);
	if (child < 0)
	{
		if (worker_may_log(&failure_limit, now_ns, &suppressed))
			ereport(LOG,
					(errcode(ERRCODE_INSUFFICIENT_RESOURCES),
					 errmsg("could not start the process that writes the algorithm log: %m")));
		return;
	}
	logger_pid = child;
	pg_atomic_write_u32(&shared_state->logger.pid, (uint32) child);
}

/*
 * Reports in the server log, at most once a minute, that the logger has exited without being asked to.
 */
static void
report_end(uint64 now_ns)
{
	uint64		suppressed;

	if (worker_may_log(&failure_limit, now_ns, &suppressed))
		ereport(LOG,
				(errmsg("the process that writes the algorithm log has ended unexpectedly"),
				 errdetail("Another one starts within a second, and writes what is missing.")));
}

static void
expect_answer(uint64 now_ns)
{
	owing_since_ns = now_ns;
	remind_at_ns = now_ns + FIRST_REMINDER_NS;
}

/*
 * Reads the answers of the logger, the child process that writes events to the log, removes from
 * the buffer the events that it has written, and reaps the logger if it has exited.
 */
static void
take_answers(uint64 now_ns)
{
	LogWriterAnswer answer;
	ssize_t		received;

	while ((received = recv(logger_socket, &answer, sizeof(answer),
							MSG_DONTWAIT)) == sizeof(answer))
	{
		first += answer.written;
		expect_answer(now_ns);
		if (answer.error_number != 0)
			report_failure(answer.is_open ? "write" : "open", now_ns,
						   answer.error_number);
		else
			report_success(now_ns);
	}
	if (first == end)
		first = handed = end = 0;	/* start over at the front, to touch as
									 * little memory as possible */
	if (received < 0 &&
		(errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR))
		return;

	if (is_closing)
		start_at_ns = now_ns;
	else
		report_end(now_ns);
	reap_logger(now_ns);
}

/*
 * Sends the child process that writes the log as much of the buffer's unsent events as its socket
 * takes without waiting.
 */
static void
hand_over(uint64 now_ns)
{
	ssize_t		sent;

	if (handed == end)
		return;
	if (handed == first)
		expect_answer(now_ns);
	sent = send(logger_socket, buffer + handed, end - handed,
				MSG_NOSIGNAL | MSG_DONTWAIT);
	if (sent > 0)
		handed += (uint32) sent;
}

/*
 * Reports in the server log, from time to time, if the child process that writes the log file has
 * not confirmed for long the events that it was sent.
 */
static void
watch_logger(uint64 now_ns)
{
	if (handed == first || now_ns < remind_at_ns || path[0] == '\0')
		return;
	remind_at_ns = now_ns + NEXT_REMINDER_NS;
	ereport(LOG,
			(errmsg("the disk of log file \"%s\" of pg_leader has not responded for %s",
					path, diagnosis_duration(owing_since_ns, now_ns)),
			 errdetail("Events are kept in memory meanwhile, and are lost when there is no more room for them."),
			 errhint("To write to another file, change pg_leader.log_file and reload.")));
}

/*
 * Shuts down the socket to the child process that writes the log, which then exits when it has
 * written the events that it has got.
 */
static void
close_logger(uint64 now_ns)
{
	if (handed == first)
		expect_answer(now_ns);
	(void) shutdown(logger_socket, SHUT_WR);
	is_closing = true;
}

void
logger_reopen(void)
{
	memset(&failure_limit, 0, sizeof(failure_limit));
	start_at_ns = 0;
	if (logger_pid != 0 && !is_closing)
		close_logger(clock_now_ns());
}

void
logger_turn(bool more)
{
	uint64		now_ns = clock_now_ns();

	is_on = more;
	if (logger_pid != 0)
		take_answers(now_ns);
	if (is_closing && now_ns - owing_since_ns >= FIRST_REMINDER_NS)
	{
		start_at_ns = now_ns;
		reap_logger(0);
	}
	if (logger_pid == 0 && (is_on || first < end) && now_ns >= start_at_ns)
		start_logger(now_ns);
	if (logger_pid != 0 && !is_closing)
	{
		hand_over(now_ns);
		watch_logger(now_ns);
		if (!is_on && handed == end)
			close_logger(now_ns);
	}
	logger_is_active = logger_pid != 0 || is_on || first < end;
}

/*
 * Exit callback of the ticker, the worker that runs the elections.  Waits a moment for its last
 * events to be written to the log, unless the disk is slow already, and counts the rest as lost.
 * It runs before shared memory shows the ticker as gone, so that the next ticker sees the count of
 * lost events.
 */
static void
end_logger(int code, Datum argument)
{
	uint64		now_ns = clock_now_ns();
	uint64		deadline_ns = now_ns + LAST_EVENTS_NS;

	if (!logger_is_active)
		return;
	if (logger_pid != 0)
		take_answers(now_ns);
	if (logger_pid != 0 && handed > first)
		deadline_ns = owing_since_ns + LAST_EVENTS_NS;
	start_at_ns = 0;
	logger_turn(false);
	while (logger_pid != 0 && (now_ns = clock_now_ns()) < deadline_ns)
	{
		struct pollfd answers = {.fd = logger_socket,.events = POLLIN};

		if (!is_closing)
			answers.events |= POLLOUT;
		(void) poll(&answers, 1, (int) worker_timeout_ms(now_ns, deadline_ns));
		logger_turn(false);
	}
	if (logger_pid != 0)
		reap_logger(0);
	lose_events();
}

void
logger_begin(void)
{
	on_shmem_exit(end_logger, (Datum) 0);
}
