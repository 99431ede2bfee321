/*-------------------------------------------------------------------------
 *
 * log_writer.c
 *		The logger's own life: events in, lines out.
 *
 * Runs in the logger, which waits for nobody but its disk, and whom nobody
 * waits for.  What has come together is written with one write().  Nothing is
 * synced: a crash of the machine may cost the last lines.
 *
 * What must stay true:
 *	1. an event is confirmed when its line is written, and no sooner;
 *	2. a line is written as a whole: one that a full disk has cut off is
 *	   written again, behind a line feed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config.h"
#include "log/event_format.h"
#include "log/log_writer.h"
#include "postmaster/bgworker.h"
#include "postmaster/syslogger.h"
#include "process/child_process.h"

/* The file could not be opened or written: try again. */
#define RETRY_MS		1000

/* Lines are written together, up to so many bytes. */
#define TEXT_SIZE		(48 * 1024)

static int	log_file = -1;

/* Events that have come in, and are not written yet. */
static char events[64 * 1024];
static uint32 events_length = 0;

StaticAssertDecl(sizeof(uint32) + sizeof(LogEvent) <= sizeof(events),
				 "there is room for any event");

/*
 * Open the file, and end a line that a crash or a full disk has cut off, so
 * that what follows is on one of its own.
 */
static bool
open_file(void)
{
	struct stat status;
	int			mode = Log_file_mode | S_IWUSR | S_IRUSR;
	char		last;

	(void) umask((~(mode_t) mode) & (S_IRWXU | S_IRWXG | S_IRWXO));
	log_file = open(config_log_file, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC,
					(mode_t) mode);
	if (log_file < 0)
		return false;
	if (fstat(log_file, &status) == 0 && S_ISREG(status.st_mode) &&
		status.st_size > 0 &&
		pread(log_file, &last, 1, status.st_size - 1) == 1 && last != '\n')
		(void) !write(log_file, "\n", 1);
	return true;
}

/* Returns how much was written; less than all: with errno. */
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

/* A message each. */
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

/* Bytes of the event at this place, with its size; 0: it is not all there. */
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

/* Lines for as many events as there is room for; returns their length. */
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

/* Write what has come in, and confirm it; returns whether there was any. */
static bool
write_events(LogWriterAnswer *answer)
{
	static char text[TEXT_SIZE];
	uint32		length = format_events(text, sizeof(text));
	uint32		written;

	if (length == 0)
		return false;
	memset(answer, 0, sizeof(*answer));
	written = config_log_file[0] != '\0' ? write_to_file(text, length) :
		write_to_server_log(text, length);
	if (written < length)
	{
		answer->error_number = errno;
		answer->is_open = log_file >= 0;
	}

	/* Of a line that was cut off, nothing has been written. */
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
 * Wait to try again.  False: there is no need to, as the ticker hands over
 * nothing more, and has another logger write what this one has not.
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
	/* What log_line_prefix and csvlog tell of who has written a message. */
	strlcpy(MyBgworkerEntry->bgw_type, "pg_leader logger", BGW_MAXLEN);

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
