/*-------------------------------------------------------------------------
 *
 * consumer_stream.c
 *		Holds back what the walsender of a consumer sends.
 *
 * WAL that may not be sent yet is kept here, and counts as pending output.  So the walsender reads no further
 * WAL, but its loop goes on handling replies, keepalives and timeouts.  It waits for the commit position when
 * it tries to flush its output.
 *
 * Runs in the walsenders that serve no member.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "common/clone_rules.h"
#include "common/server_files.h"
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

/* Message types of PostgreSQL's frontend/backend protocol. */
#define COPY_BOTH_RESPONSE	'W'
#define COPY_DATA			'd'
#define COPY_DONE			'c'
#define ROW_DESCRIPTION		'T'
#define ERROR_RESPONSE		'E'
#define READY_FOR_QUERY		'Z'

/*
 * Types of the replication messages within CopyData.  In both, a WAL position follows the type.  In WAL_DATA,
 * the end of the WAL and a timestamp come next, and then the WAL itself.
 */
#define WAL_DATA			'w'
#define KEEPALIVE			'k'
#define WAL_DATA_HEADER		(1 + 3 * sizeof(int64))

#define HISTORY_COMMAND		"TIMELINE_HISTORY"
#define BACKUP_SLOT_PREFIX	"pg_basebackup_"

/* The state of this walsender's current replication stream; all zero if it has none. */
typedef struct Stream
{
	bool		is_active;
	bool		is_ending;

	/*
	 * Is WAL withheld?  True for a physical stream whose client is not
	 * exempt.
	 */
	bool		is_gated;

	/* A timeline whose history contains all WAL of the stream. */
	TimeLineID	timeline;

	/*
	 * The range of WAL that is withheld in the buffer "withheld".  The two
	 * are equal if nothing is withheld.
	 */
	XLogRecPtr	withheld_start;
	XLogRecPtr	withheld_end;
	ConsumerWait wait;
} Stream;

static Stream stream;
static StringInfoData withheld;
static StringInfoData output;

/* Returns whether the client is pg_basebackup or one of pg_leader's own tools, which get WAL without waiting. */
static bool
is_exempt(void)
{
	ServerSlot	slot;

	/*
	 * pg_basebackup may have been given another application_name, but the
	 * name of its temporary slot still identifies it.
	 */
	if (server_slot_read_own(&slot) && slot.is_temporary &&
		strncmp(NameStr(slot.name), BACKUP_SLOT_PREFIX, strlen(BACKUP_SLOT_PREFIX)) == 0)
		return true;
	return clone_rules_is_named(application_name, "pg_basebackup") ||
		strcmp(application_name, "pg_leaderctl") == 0 ||
		clone_rules_is_named(application_name, REJOIN_APPLICATION_NAME);
}

static bool
is_holding(void)
{
	return stream.withheld_start < stream.withheld_end;
}

/*
 * Initializes the state for a stream that begins, and decides whether its WAL is to be withheld.
 *
 * The stream is of the server's current timeline or of an ancestor, so that timeline is remembered.  A later
 * timeline, to which the server may switch, would not do: its history need not contain the WAL that was read
 * before the switch.
 */
static void
begin_stream(void)
{
	ServerSlot	slot;

	memset(&stream, 0, sizeof(stream));
	stream.is_active = true;
	stream.is_gated = (!server_slot_read_own(&slot) || !OidIsValid(slot.database)) && !is_exempt();
	stream.timeline = consumer_gate_timeline();

	/*
	 * Have the client disconnected if this primary loses its lease for long.
	 * But a client that connects while others are already being disconnected
	 * has found no other primary, and so may stay.
	 */
	if (!is_exempt() && !dismissal_is_due())
		dismissal_enlist();
}

/* Takes the WAL of a message that the walsender wants to send, and keeps it until release_wal() passes it on. */
static void
hold_wal(const char *message, size_t length)
{
	uint64		start;

	/*
	 * The walsender must not read more WAL while some is withheld. Replacing
	 * the withheld WAL would leave a gap in the stream.
	 */
	if (is_holding())
		ereport(ERROR,
				(errcode(ERRCODE_INTERNAL_ERROR),
				 errmsg("walsender has read further WAL while WAL at %X/%X waits for a quorum",
						LSN_FORMAT_ARGS(stream.withheld_start)),
				 errdetail("This release of PostgreSQL does not behave as pg_leader expects.")));
	memcpy(&start, message + 1, sizeof(start));
	resetStringInfo(&withheld);
	appendBinaryStringInfo(&withheld, message + WAL_DATA_HEADER, length - WAL_DATA_HEADER);
	stream.withheld_start = pg_ntoh64(start);
	stream.withheld_end = stream.withheld_start + withheld.len;
}

/* Sends the client as much of the WAL that was withheld as consists of records that end at or before "limit". */
static void
release_wal(XLogRecPtr limit)
{
	const char *wal = withheld.data + withheld.len - (stream.withheld_end - stream.withheld_start);
	WalLayout	layout = wal_layout_make(wal_segment_size);
	XLogRecPtr	end = whole_records_end(wal, stream.withheld_start, stream.withheld_end, limit, &layout);

	if (end == stream.withheld_start)
		return;
	resetStringInfo(&output);
	pq_sendbyte(&output, WAL_DATA);
	pq_sendint64(&output, stream.withheld_start);
	pq_sendint64(&output, end);
	pq_sendint64(&output, GetCurrentTimestamp());
	appendBinaryStringInfo(&output, wal, end - stream.withheld_start);
	stream.withheld_start = end;
	memset(&stream.wait, 0, sizeof(stream.wait));
	client_output_socket_put(COPY_DATA, output.data, output.len);
}

/*
 * Sends a keepalive while uncommitted WAL is withheld.  The keepalive overtakes that WAL, so its position is
 * lowered to where the withheld WAL begins: the client must not learn of a position beyond what it may have.
 */
static void
put_keepalive(const char *message, size_t length)
{
	size_t		rest = 1 + sizeof(int64);

	resetStringInfo(&output);
	pq_sendbyte(&output, KEEPALIVE);
	pq_sendint64(&output, stream.withheld_start);
	appendBinaryStringInfo(&output, message + rest, length - rest);
	client_output_socket_put(COPY_DATA, output.data, output.len);
}

/*
 * Waits until a record of the timeline is committed, or the cluster has left that timeline.  Only then may a
 * client have its history file.
 */
static void
await_timeline(TimeLineID timeline)
{
	ConsumerWait wait = {0};
	bool		is_final;

	/*
	 * Input from the client ends the wait.  A client that waits for an answer
	 * sends nothing, unless it is disconnecting.
	 */
	while (consumer_gate_limit(timeline, &is_final) == InvalidXLogRecPtr && !is_final)
	{
		if (consumer_gate_sleep(&wait, timeline, InvalidXLogRecPtr, true))
			ereport(FATAL,
					(errcode(ERRCODE_CONNECTION_FAILURE),
					 errmsg("client did not wait for the history of timeline %u", timeline)));
	}
}

/*
 * Runs before the walsender sends a result set, by when the command has been parsed.  Hides from a base backup
 * the standby.signal that keeps a primary from starting without pg_leader, and delays the answer to
 * TIMELINE_HISTORY until that timeline has a committed record.
 */
static void
begin_result(void)
{
	const char *command = client_output_command();

	/*
	 * A base backup sends its start position as a result set before it sends
	 * any file, so this is early enough.  A clone for another node may have
	 * the file.
	 */
	if (wal_sender_own_phase() == WAL_SENDER_BACKUP &&
		(command == NULL || strstr(command, "'" ARCHIVE_CLONE_LABEL "'") == NULL))
		standby_signal_hide();
	if (command == NULL || is_exempt())
		return;
	while (isspace((unsigned char) *command))
		command++;
	if (strncmp(command, HISTORY_COMMAND, strlen(HISTORY_COMMAND)) == 0)
		await_timeline((TimeLineID) strtoul(command + strlen(HISTORY_COMMAND), NULL, 10));
}

/*
 * Sees each message that the walsender sends outside of a stream, and notes that a stream or a result set
 * begins, or that a command has ended.
 */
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

/*
 * Takes each message that the walsender sends within a stream.  WAL is withheld until it is committed, a
 * keepalive is adjusted while WAL is withheld, and anything else is passed on.  CopyDone discards the withheld WAL.
 */
static void
put_message_noblock(char type, const char *message, size_t length)
{
	/*
	 * Send no more data after CopyDone, as a keepalive would report a
	 * position beyond WAL that was left out.
	 */
	if (type == COPY_DATA && stream.is_ending)
		return;
	if (type == COPY_DONE)
	{
		stream.is_ending = true;
		stream.withheld_end = stream.withheld_start;
	}
	if (type == COPY_DATA && stream.is_gated && message[0] == WAL_DATA)
		hold_wal(message, length);
	else if (type == COPY_DATA && is_holding() && message[0] == KEEPALIVE)
		put_keepalive(message, length);
	else
		client_output_socket_put(type, message, length);
}

/*
 * Replaces the walsender's flush of its output.  Passes on the WAL that was withheld and has become committed,
 * and sleeps once if some remains withheld.  Returns 0, or EOF if the connection has failed.
 */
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

	/*
	 * Sleep only if the socket's buffer is empty.  Otherwise the walsender's
	 * loop waits for the socket to become writable.
	 */
	if (is_holding() && !client_output_socket_is_pending())
	{
		if (is_final)
			consumer_gate_refuse(stream.timeline);

		/*
		 * If all withheld WAL is committed, only the rest of its last record
		 * is missing.  That may take long without any lack of a quorum, so do
		 * not count the time as a wait to be reported.
		 */
		if (limit >= stream.withheld_end)
			memset(&stream.wait, 0, sizeof(stream.wait));
		(void) consumer_gate_sleep(&stream.wait, stream.timeline, limit, true);
	}
	return 0;
}

/*
 * Runs in each iteration of a streaming walsender's loop, and ends the walsender if it has delayed a shutdown
 * for too long.
 */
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

	initStringInfo(&withheld);
	initStringInfo(&output);
	MemoryContextSwitchTo(caller_context);

	client_output_before_message(watch_message);
	client_output_on_turn(take_turn);
	client_output_hold_stream(&holder);
	consumer_shutdown_install();
}
