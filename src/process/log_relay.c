/*-------------------------------------------------------------------------
 *
 * log_relay.c
 *		Lets a worker report messages without ever waiting for the server log.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/socket.h>
#include <unistd.h>

#include "internals/log_hook.h"
#include "lib/stringinfo.h"
#include "port/clock.h"
#include "process/job.h"
#include "process/log_relay.h"
#include "storage/ipc.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

/*
 * Longer texts are cut.  A record then stays below 32 kB, and Linux puts so much into the buffer of a
 * socket either whole or not at all.
 */
#define TEXT_LIMIT		2000

/* A message that is written this late says so, since its time in the log is that of the write. */
#define LATE_NS			CLOCK_NS_PER_S

/* The settings that decide how a line is written.  The child does not reload the configuration itself. */
static const char *const log_settings[] = {
	"lc_messages", "log_destination", "log_error_verbosity", "log_line_prefix", "log_min_messages", "log_timezone",
	"syslog_facility", "syslog_ident", "syslog_sequence_numbers", "syslog_split_messages"
};

/*
 * The head of a record in the queue.  Strings follow it: the values of log_settings if "has_settings" is
 * set, and then the message, the detail, the hint and the context, each of which may be empty.
 */
typedef struct RelayHead
{
	size_t		text_size;
	bool		has_settings;
	uint64		dropped;		/* messages that were lost before this one */
	uint64		reported_ns;
	int			level;
	int			code;
	int			line;

	/* These are constants, which have the same address in the child. */
	const char *file;
	const char *function;
} RelayHead;

/* ----------
 * The child
 * ----------
 */

/* Returns the string at *place, and advances *place to the next one. */
static char *
take_text(char **place)
{
	char	   *text = *place;

	*place += strlen(text) + 1;
	return text;
}

static char *
null_if_empty(char *text)
{
	return text[0] != '\0' ? text : NULL;
}

/* Writes the message of one record to the server log. */
static void
write_record(const RelayHead *head, char *texts)
{
	ErrorData	message = {
		.elevel = head->level,.sqlerrcode = head->code,
		.filename = head->file,.lineno = head->line,.funcname = head->function
	};
	uint64		waited_ns = clock_elapsed_ns(head->reported_ns, clock_now_ns());

	for (int i = 0; head->has_settings && i < lengthof(log_settings); i++)
		(void) set_config_option(log_settings[i], take_text(&texts), PGC_SIGHUP, PGC_S_OVERRIDE, GUC_ACTION_SET,
								 true, LOG, false);
	if (head->dropped > 0)
		ereport(LOG,
				(errmsg("pg_leader has dropped messages because the server log did not accept them"),
				 errdetail("Messages that were lost: %llu.", (unsigned long long) head->dropped)));
	message.message = take_text(&texts);
	message.detail = null_if_empty(take_text(&texts));
	message.hint = null_if_empty(take_text(&texts));
	message.context = null_if_empty(take_text(&texts));
	if (waited_ns >= LATE_NS && message.context == NULL)
		message.context = psprintf("reported %.1f s before it could be logged", waited_ns / (double) CLOCK_NS_PER_S);
	ThrowErrorData(&message);
}

/* The main function of the child: writes the records of the queue until the worker has gone. */
static void
run_child(int socket, const void *argument)
{
	MemoryContext context = AllocSetContextCreate(TopMemoryContext, "pg_leader log relay", ALLOCSET_SMALL_SIZES);
	RelayHead	head;

	/* The worker was in the middle of a report when it started this process. */
	MemoryContextSwitchTo(context);
	FlushErrorState();
	while (child_process_receive(socket, &head, sizeof(head)))
	{
		char	   *texts = palloc(head.text_size);

		if (!child_process_receive(socket, texts, head.text_size))
			return;
		write_record(&head, texts);
		MemoryContextReset(context);
	}
}

/* ----------
 * The worker
 * ----------
 */

static Job	job;
static LogHandler previous_handler;
static bool is_relaying = false;
static uint64 dropped = 0;

/* The time of the last reload whose settings the child has. */
static TimestampTz reload_time;

static void
add_text(StringInfo record, const char *text)
{
	if (text != NULL)
		appendBinaryStringInfo(record, text, (int) strnlen(text, TEXT_LIMIT));
	appendStringInfoChar(record, '\0');
}

/* Puts a message into the queue, or counts it as dropped if that is full.  Returns false if the child has gone. */
static bool
send_record(const ErrorData *message)
{
	RelayHead	head;
	StringInfoData record;
	ssize_t		sent;
	bool		is_full;

	memset(&head, 0, sizeof(head));
	head.has_settings = reload_time != PgReloadTime;
	head.dropped = dropped;
	head.reported_ns = clock_now_ns();
	head.level = message->elevel;
	head.code = message->sqlerrcode;
	head.line = message->lineno;
	head.file = message->filename;
	head.function = message->funcname;

	initStringInfo(&record);
	appendStringInfoSpaces(&record, sizeof(head));
	for (int i = 0; head.has_settings && i < lengthof(log_settings); i++)
		add_text(&record, GetConfigOption(log_settings[i], true, false));
	add_text(&record, message->message);
	add_text(&record, message->detail_log != NULL ? message->detail_log : message->detail);
	add_text(&record, message->hint);
	add_text(&record, message->context);
	head.text_size = record.len - sizeof(head);
	memcpy(record.data, &head, sizeof(head));

	sent = send(job.socket, record.data, record.len, MSG_DONTWAIT | MSG_NOSIGNAL);
	is_full = sent < 0 && errno == EAGAIN;
	pfree(record.data);
	if (sent != record.len)
	{
		dropped += is_full;
		return is_full;
	}
	dropped = 0;
	reload_time = PgReloadTime;
	return true;
}

/* Hands a message to the child, and starts one if there is none.  Returns false if that fails. */
static bool
relay(const ErrorData *message)
{
	const ChildPlan plan = {
		.title = "log",.end = CHILD_ENDS_WHEN_DONE,.output_fd = STDERR_FILENO,.run = run_child
	};

	if (job.is_running && send_record(message))
		return true;
	job_end(&job, 0);
	reload_time = PgReloadTime;
	return job_start(&job, &plan) && send_record(message);
}

/* The log hook.  It runs all others first, since they may change or drop the message. */
static void
handle_message(ErrorData *message)
{
	int			saved_errno = errno;

	if (previous_handler != NULL)
		previous_handler(message);

	/*
	 * Before an error, give the child a moment to write the earlier messages.
	 */
	if (message->elevel >= ERROR)
		job_end(&job, clock_now_ns());
	else if (is_relaying && message->output_to_server)
		message->output_to_server = !relay(message);
	errno = saved_errno;
}

/* An exit callback that gives the child a moment to empty the queue, and reaps it. */
static void
end_relay(int code, Datum argument)
{
	is_relaying = false;
	job_end(&job, clock_now_ns());
}

void
log_relay_begin(void)
{
	if (is_relaying)
		return;
	is_relaying = true;
	previous_handler = log_hook_replace(handle_message);
	on_proc_exit(end_relay, (Datum) 0);
}
