/*-------------------------------------------------------------------------
 *
 * consumer_stream.c
 *		Holds back what the walsender of a consumer sends.
 *
 * WAL that may not go yet is kept here, and counts as pending output.  So the walsender reads no
 * further WAL, but its loop goes on with replies, keepalives and timeouts, and the wait is in
 * its attempt to flush.
 *
 * Runs in the walsenders that serve no member.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "failover/consumers/consumer_gate.h"
#include "failover/consumers/consumer_shutdown.h"
#include "failover/consumers/consumer_stream.h"
#include "failover/consumers/whole_records.h"
#include "failover/guard/standby_signal.h"
#include "failover/server/conninfo.h"
#include "failover/server/dismissal.h"
#include "internals/client_output.h"
#include "internals/server_slot.h"
#include "internals/wal_sender.h"
#include "libpq/pqformat.h"
#include "utils/guc.h"
#include "utils/timestamp.h"

/* Messages of the protocol. */
#define COPY_BOTH_RESPONSE	'W'
#define COPY_DATA			'd'
#define COPY_DONE			'c'
#define ROW_DESCRIPTION		'T'
#define ERROR_RESPONSE		'E'
#define READY_FOR_QUERY		'Z'

/* Within CopyData.  Each begins with a position; the first also has an end and a time. */
#define WAL_DATA			'w'
#define KEEPALIVE			'k'
#define WAL_DATA_HEADER		(1 + 3 * sizeof(int64))

#define HISTORY_COMMAND		"TIMELINE_HISTORY"
#define BACKUP_SLOT_PREFIX	"pg_basebackup_"

typedef struct Stream
{
	bool		is_active;
	bool		is_ending;
	bool		is_gated;		/* physical, and not exempt */
	TimeLineID	timeline;		/* whose history has all of its WAL */

	/* The WAL that is kept in "held"; none if these are equal. */
	XLogRecPtr	held_start;
	XLogRecPtr	held_end;
	ConsumerWait wait;
} Stream;

static Stream stream;
static StringInfoData held;
static StringInfoData output;

static bool
is_exempt(void)
{
	ServerSlot	slot;

	/*
	 * pg_basebackup may have been given another name, but then its slot
	 * tells.
	 */
	if (server_slot_read_own(&slot) && slot.is_temporary &&
		strncmp(NameStr(slot.name), BACKUP_SLOT_PREFIX, strlen(BACKUP_SLOT_PREFIX)) == 0)
		return true;
	return strcmp(application_name, "pg_basebackup") == 0 ||
		strcmp(application_name, "pg_leaderctl") == 0 ||
		strcmp(application_name, REJOIN_APPLICATION_NAME) == 0;
}

static bool
is_holding(void)
{
	return stream.held_start < stream.held_end;
}

/*
 * The stream is of this timeline or of an ancestor.  The server may turn to a later one,
 * whose history says nothing of what was read before.
 */
static void
begin_stream(void)
{
	ServerSlot	slot;

	memset(&stream, 0, sizeof(stream));
	stream.is_active = true;
	stream.is_gated = (!server_slot_read_own(&slot) || !OidIsValid(slot.database)) && !is_exempt();
	stream.timeline = consumer_gate_timeline();

	/* A consumer that comes back to a former primary has no other to go to. */
	if (!is_exempt() && !dismissal_is_due())
		dismissal_mark();
}

static void
hold_wal(const char *message, size_t length)
{
	uint64		start;

	/* The stream would have a gap. */
	if (is_holding())
		ereport(ERROR,
				(errcode(ERRCODE_INTERNAL_ERROR),
				 errmsg("walsender has read further WAL while WAL at %X/%X waits for a quorum",
						LSN_FORMAT_ARGS(stream.held_start)),
				 errdetail("This release of PostgreSQL does not behave as pg_leader expects.")));
	memcpy(&start, message + 1, sizeof(start));
	resetStringInfo(&held);
	appendBinaryStringInfo(&held, message + WAL_DATA_HEADER, length - WAL_DATA_HEADER);
	stream.held_start = pg_ntoh64(start);
	stream.held_end = stream.held_start + held.len;
}

/* Pass on as much of the held WAL as the limit allows. */
static void
release_wal(XLogRecPtr limit)
{
	const char *wal = held.data + held.len - (stream.held_end - stream.held_start);
	XLogRecPtr	end = whole_records_end(wal, stream.held_start, stream.held_end, limit, wal_segment_size);

	if (end == stream.held_start)
		return;
	resetStringInfo(&output);
	pq_sendbyte(&output, WAL_DATA);
	pq_sendint64(&output, stream.held_start);
	pq_sendint64(&output, end);
	pq_sendint64(&output, GetCurrentTimestamp());
	appendBinaryStringInfo(&output, wal, end - stream.held_start);
	stream.held_start = end;
	memset(&stream.wait, 0, sizeof(stream.wait));
	client_output_socket_put(COPY_DATA, output.data, output.len);
}

/* It overtakes the held WAL, so it must not tell of that. */
static void
put_keepalive(const char *message, size_t length)
{
	size_t		rest = 1 + sizeof(int64);

	resetStringInfo(&output);
	pq_sendbyte(&output, KEEPALIVE);
	pq_sendint64(&output, stream.held_start);
	appendBinaryStringInfo(&output, message + rest, length - rest);
	client_output_socket_put(COPY_DATA, output.data, output.len);
}

static void
await_timeline(TimeLineID timeline)
{
	ConsumerWait wait = {0};
	bool		is_final;

	/* A client that waits for an answer sends nothing, unless it leaves. */
	while (consumer_gate_limit(timeline, &is_final) == InvalidXLogRecPtr && !is_final)
	{
		if (consumer_gate_sleep(&wait, timeline, InvalidXLogRecPtr, true))
			ereport(FATAL,
					(errcode(ERRCODE_CONNECTION_FAILURE),
					 errmsg("client did not wait for the history of timeline %u", timeline)));
	}
}

/* Before the result of a command, which has been parsed. */
static void
begin_result(void)
{
	const char *command = client_output_command();

	/* A base backup tells its start before it sends a file. */
	if (wal_sender_own_phase() == WAL_SENDER_BACKUP)
		standby_signal_hide();
	if (command == NULL || is_exempt())
		return;
	while (isspace((unsigned char) *command))
		command++;
	if (strncmp(command, HISTORY_COMMAND, strlen(HISTORY_COMMAND)) == 0)
		await_timeline((TimeLineID) strtoul(command + strlen(HISTORY_COMMAND), NULL, 10));
}

/* Before a message outside of a stream: notes that a stream or a result begins, or that a command has ended. */
static void
watch_message(char type, const char *message)
{
	if (type == COPY_BOTH_RESPONSE)
		begin_stream();
	else if (type == ROW_DESCRIPTION)
		begin_result();
	else if (type == ERROR_RESPONSE || type == READY_FOR_QUERY)
		memset(&stream, 0, sizeof(stream));
}

static void
put_message_noblock(char type, const char *message, size_t length)
{
	/* A keepalive would tell of WAL that was left out. */
	if (type == COPY_DATA && stream.is_ending)
		return;
	if (type == COPY_DONE)
	{
		stream.is_ending = true;
		stream.held_end = stream.held_start;
	}
	if (type == COPY_DATA && stream.is_gated && message[0] == WAL_DATA)
		hold_wal(message, length);
	else if (type == COPY_DATA && is_holding() && message[0] == KEEPALIVE)
		put_keepalive(message, length);
	else
		client_output_socket_put(type, message, length);
}

static int
flush_if_writable(void)
{
	XLogRecPtr	limit;
	bool		is_final;

	if (!is_holding())
		return client_output_socket_flush();
	limit = consumer_gate_limit(stream.timeline, &is_final);
	release_wal(limit);
	if (client_output_socket_flush() != 0)
		return EOF;

	/* Otherwise the walsender's loop does the waiting. */
	if (is_holding() && !client_output_socket_is_pending())
	{
		if (is_final)
			consumer_gate_refuse(stream.timeline);

		/* The rest of a record may be long in coming, with no quorum missing. */
		if (limit >= stream.held_end)
			memset(&stream.wait, 0, sizeof(stream.wait));
		(void) consumer_gate_sleep(&stream.wait, stream.timeline, limit, true);
	}
	return 0;
}

/* In each turn of a streaming walsender: ends it if it has delayed a shutdown for too long. */
static void
take_turn(void)
{
	if (stream.is_active)
		consumer_shutdown_check();
}

bool
consumer_stream_is_ending(void)
{
	return stream.is_ending;
}

void
consumer_stream_install(void)
{
	static const StreamHolder holder = {put_message_noblock, flush_if_writable, is_holding};
	MemoryContext caller_context = MemoryContextSwitchTo(TopMemoryContext);

	initStringInfo(&held);
	initStringInfo(&output);
	MemoryContextSwitchTo(caller_context);

	client_output_before_message(watch_message);
	client_output_on_turn(take_turn);
	client_output_hold_stream(&holder);
	consumer_shutdown_install();
}
