/*-------------------------------------------------------------------------
 *
 * log_writer.c
 *		The logger process, which turns the events of the algorithm log into lines, and writes them.
 *
 * The logger waits only for its disk, and no process waits for the logger.  Events that have arrived
 * together are written with one write().  Nothing is synced, so a crash of the machine may lose the
 * last lines.
 *
 * What must stay true:
 *
 *	1. An event is confirmed when its line is written, and no sooner.
 *	2. A line is written as a whole: one that a full disk has cut off is written again, after a
 *	   newline.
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
#include "log/event_format.h"
#include "log/log_writer.h"
#include "postmaster/syslogger.h"
#include "process/child_process.h"

/* The pause before the logger tries again to open or write the file. */
#define RETRY_MS		1000

/* The logger writes up to this many bytes of lines at once. */
#define TEXT_SIZE		(48 * 1024)

static int	log_file = -1;

/* The events that the logger has received, and not written yet. */
static char events[64 * 1024];
static uint32 events_length = 0;

StaticAssertDecl(sizeof(uint32) + sizeof(LogEvent) <= sizeof(events),
				 "there is room for any event");

/*
 * Opens the log file for appending, and returns false, with errno set, on failure.  If a crash or a
 * full disk has cut off the last line, it adds a newline, so that the next line starts on its own.
 */
static bool
open_file(void)
{
	struct stat status;
	int			mode = Log_file_mode | S_IWUSR | S_IRUSR;
	char		last;

	(void) umask((~(mode_t) mode) & (S_IRWXU | S_IRWXG | S_IRWXO));
	log_file = open(guc_log_file, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC,
					(mode_t) mode);
	if (log_file < 0)
		return false;
	if (fstat(log_file, &status) == 0 && S_ISREG(status.st_mode) &&
		status.st_size > 0 &&
		pread(log_file, &last, 1, status.st_size - 1) == 1 && last != '\n')
		(void) !write(log_file, "\n", 1);
	return true;
}

/*
 * Appends text to the log file, which it opens if necessary.  Returns the number of bytes written; if
 * that is less than "length", errno is set.
 */
static uint32
write_to_file(const char *text, uint32 length)
{
	uint32		done = 0;

	if (log_file < 0 && !open_file())
		return 0;
	while (done < length)
	{
		ssize_t		written = write(log_file, text + done, length - done);

		if (written >= 0)
			done += (uint32) written;
		else if (errno != EINTR)
			break;
	}
	return done;
}

/* Writes each line of the text to the server log as a message of its own.  Returns "length". */
static uint32
write_to_server_log(char *text, uint32 length)
{
	char	   *line = text;

	while (line < text + length)
	{
		char	   *end = strchr(line, '\n');

		*end = '\0';
		ereport(LOG, (errmsg_internal("%s", line)));
		*end = '\n';
		line = end + 1;
	}
	return length;
}

/*
 * Returns the length of the event at that offset in "events", including its size field.  Returns 0 if
 * the event has not arrived completely.
 */
static uint32
event_size(uint32 place)
{
	uint32		size;

	if (events_length - place < sizeof(size))
		return 0;
	memcpy(&size, events + place, sizeof(size));
	size += sizeof(size);
	return events_length - place < size ? 0 : size;
}

/*
 * Formats as many of the received events as fit into "text", one line each.  Returns the total length
 * of the lines.
 */
static uint32
format_events(char *text, uint32 room)
{
	static LogEvent event;
	uint32		length = 0;
	uint32		place = 0;
	uint32		size;

	while (length + EVENT_LINE_SIZE < room && (size = event_size(place)) > 0)
	{
		memcpy(&event, events + place + sizeof(uint32), size - sizeof(uint32));
		length += event_format_line(&event, text + length);
		text[length++] = '\n';
		place += size;
	}
	return length;
}

/*
 * Writes a batch of the received events, removes those that were written, and fills in the answer
 * for the worker that has sent them.  Returns false if there was no complete event to write.
 */
static bool
write_events(LogWriterAnswer *answer)
{
	static char text[TEXT_SIZE];
	uint32		length = format_events(text, sizeof(text));
	uint32		written;

	if (length == 0)
		return false;
	memset(answer, 0, sizeof(*answer));
	written = guc_log_file[0] != '\0' ? write_to_file(text, length) :
		write_to_server_log(text, length);
	if (written < length)
	{
		answer->error_number = errno;
		answer->is_open = log_file >= 0;
	}

	/*
	 * Confirm only the events whose lines were written up to their newline. A
	 * line that was cut off is written again.
	 */
	for (uint32 i = 0; i < written; i++)
	{
		if (text[i] == '\n')
			answer->written += event_size(answer->written);
	}
	events_length -= answer->written;
	memmove(events, events + answer->written, events_length);
	return true;
}

/*
 * After a failure, closes the log file and waits for RETRY_MS.  Returns whether to try again.  It
 * returns false at once if the worker that sends the events has shut down the socket, since that
 * worker then has another process write what this one has not.
 */
static bool
may_retry(int socket)
{
	struct pollfd end = {.fd = socket,.events = POLLRDHUP};

	if (log_file >= 0)
		close(log_file);
	log_file = -1;
	return poll(&end, 1, RETRY_MS) == 0;
}

void
log_writer_run(int socket, const void *argument)
{
	for (;;)
	{
		LogWriterAnswer answer;
		ssize_t		received;

		while (write_events(&answer))
		{
			if (!child_process_send(socket, &answer, sizeof(answer)) ||
				(answer.error_number != 0 && !may_retry(socket)))
				return;
		}

		received = recv(socket, events + events_length,
						sizeof(events) - events_length, 0);
		if (received > 0)
			events_length += (uint32) received;
		else if (received == 0 || errno != EINTR)
			return;
	}
}
