/*-------------------------------------------------------------------------
 *
 * consumer_gate.c
 *		Consumers get no WAL that a majority lacks.
 *
 * A consumer is whatever reads WAL and is no member: logical decoding, pg_receivewal, a
 * standby outside the cluster.  PostgreSQL serves it all that is flushed, though a failover
 * may lose that.  The consumer would then have changes that the database never had, and could
 * not follow the next primary.
 *
 * So each consumer is held at the commit position, consumer_gate_limit().  A primary counts
 * its standbys' reports; a standby has the position from the last heartbeat.  Once the cluster
 * has left a timeline, its limit is the fork, for ever, and who wants more gets an error.
 *
 * Logical decoding is held before each record (internals/decoding_hook.h), so that no plugin or
 * SQL function can get around it.  A physical stream is held in the walsender's output
 * (internals/client_output.h), and passed on in whole records.  Base backups and pg_leader's own
 * tools are exempt, as a primary may need them to get its quorum back.
 *
 * Without a quorum a consumer waits, and "note" says so.  A primary that may have been replaced
 * dismisses it once (server/dismissal.c).  Otherwise only a shutdown ends that wait: the cluster
 * has no primary meanwhile, so no consumer may delay it for long.
 *
 * The file begins with the limit, the wait and the shutdown, which all consumers share.  The
 * sections on streams follow, which run in walsenders that serve no member.  The last one,
 * on logical decoding, runs in walsenders and in backends that decode.
 *
 * That a consumer's slot survives a failover is the matter of slots/.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "failover/consumers/consumer_gate.h"
#include "failover/guard/standby_signal.h"
#include "failover/server/conninfo.h"
#include "failover/server/dismissal.h"
#include "failover/server/shutdown.h"
#include "failover/server/walsenders.h"
#include "failover/slots/slots.h"
#include "failover/wal/progress.h"
#include "guc_values.h"
#include "internals/client_output.h"
#include "internals/client_port.h"
#include "internals/compat.h"
#include "internals/decoding_hook.h"
#include "internals/server_slot.h"
#include "internals/signal_hook.h"
#include "internals/wal_sender.h"
#include "libpq/pqformat.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "replication/walsender.h"
#include "shared/shared_state.h"
#include "utils/guc.h"
#include "utils/timeout.h"
#include "utils/timestamp.h"
#include "utils/wait_event.h"

static bool consumer_gate_is_on(void);

/* Nothing wakes a waiter for a smart shutdown, or for a history file that arrives. */
#define LOOK_INTERVAL_MS		1000

/* A wait shows in "note" after so long, and until its process has missed two looks. */
#define LONG_WAIT_NS			(3 * CLOCK_NS_PER_S)
#define NOTE_LASTS_NS			(2 * LOOK_INTERVAL_MS * CLOCK_NS_PER_MS)

/* ----------
 * No consumer delays a shutdown for long
 *
 * PostgreSQL writes its shutdown checkpoint when each logical consumer has confirmed all WAL,
 * and exits when each physical one has.  A consumer may be slow or gone, or held back for want
 * of a quorum; and meanwhile the cluster has no primary.  So its walsender ends after a while.
 * ----------
 */

#define LEAST_LIMIT_MS		1000
#define REPORT_INTERVAL_MS	5

static bool is_installed = false;
static volatile sig_atomic_t is_last_cycle = false;

static TimeoutId timeout;
static bool is_timing = false;
static volatile sig_atomic_t is_overdue = false;

/*
 * For how long a shutdown waits for a consumer.
 *
 * After that time, the other nodes no longer wait for this one.
 */
static int
consumer_shutdown_limit_ms(void)
{
	return Max(guc_election_timeout_min_ms, LEAST_LIMIT_MS);
}

/* The postmaster's signal that the checkpoint is written. */
static bool
handle_last_cycle(int signal_number)
{
	is_last_cycle = true;
	return true;
}

/* PostgreSQL sets the latch. */
static void
handle_timeout(void)
{
	is_overdue = true;
}

/* When the workers have ended, the checkpointer wakes each walsender, and awaits that state. */
static bool
delays_shutdown(void)
{
	return is_last_cycle ||
		(wal_sender_own_phase() != WAL_SENDER_STOPPING && shared_state_worker_pid(WORKER_LAUNCHER) == 0 &&
		 shared_state_worker_pid(WORKER_TICKER) == 0 && shutdown_has_begun());
}

void
consumer_shutdown_check(void)
{
	if (!is_installed || wal_sender_own_phase() == WAL_SENDER_NONE || !INTERRUPTS_CAN_BE_PROCESSED())
		return;
	if (!delays_shutdown())
	{
		if (is_timing)
			disable_timeout(timeout, false);
		is_timing = false;
		is_overdue = false;
	}
	else if (!is_timing)
	{
		is_timing = true;
		enable_timeout_after(timeout, consumer_shutdown_limit_ms());
	}
	else if (is_overdue)
	{
		/* To tell a client that does not read would block. */
		client_output_stop();
		ereport(FATAL,
				(errcode(ERRCODE_ADMIN_SHUTDOWN),
				 errmsg("terminating replication connection because it delays the shutdown"),
				 errdetail("The client has not confirmed the last WAL, or that WAL is not known to be on a majority of the nodes.")));
	}
}

static bool
serves_member(pid_t pid)
{
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		if ((pid_t) pg_atomic_read_u32(&shared_state->failover.followers[id]) == pid)
			return true;
	}
	return false;
}

static bool
has_consumer(void)
{
	for (int i = 0; i < max_wal_senders; i++)
	{
		pid_t		pid = wal_sender_pid_at(i);

		if (pid != 0 && !serves_member(pid))
			return true;
	}
	return false;
}

void
consumer_shutdown_keep_report(void)
{
	if (wal_sender_own_phase() != WAL_SENDER_STOPPING || RecoveryInProgress() || !consumer_gate_is_on())
		return;
	for (int waited_ms = 0; waited_ms < consumer_shutdown_limit_ms(); waited_ms += REPORT_INTERVAL_MS)
	{
		if (walsenders_have_committed(wal_sender_own_flushed()) || !has_consumer())
			return;
		pg_usleep(REPORT_INTERVAL_MS * 1000L);
	}
}

void
consumer_shutdown_install(void)
{
	timeout = RegisterTimeout(USER_TIMEOUT, handle_timeout);
	signal_hook_filter(SIGUSR2, handle_last_cycle);
	is_installed = true;
}

/* ----------
 * The limit, and the wait for it
 * ----------
 */

/* A slot that fails over would let its consumer resume beyond WAL that was lost. */
static bool
consumer_gate_is_on(void)
{
	return guc_commit_quorum || guc_failover_slots;
}

TimeLineID
consumer_gate_timeline(void)
{
	TimeLineID	timeline;

	if (!RecoveryInProgress())
		return GetWALInsertionTimeLine();
	(void) GetXLogReplayRecPtr(&timeline);
	return timeline;
}

static RaftPosition
read_committed(void)
{
	RaftPosition committed = {.lsn = walsenders_committed()};

	if (committed.lsn != InvalidXLogRecPtr)
	{
		committed.timeline = GetWALInsertionTimeLine();
		return committed;
	}
	shared_state_lock_shared();
	committed = shared_state->published.committed;
	shared_state_unlock();

	/* A standby that has heard of no leader since its start. */
	if (committed.timeline == 0 && RecoveryInProgress())
	{
		RaftPosition recorded = progress_read_committed();

		if (recorded.timeline == consumer_gate_timeline())
			return recorded;
	}
	return committed;
}

/*
 * Where the history of a later timeline leaves that one; 0 if it never was on it.  False if
 * this server lacks that history so far, for which PostgreSQL makes up one without parents.
 */
static bool
find_fork(TimeLineID timeline, TimeLineID later, XLogRecPtr *fork)
{
	List	   *history = readTimeLineHistory(later);
	bool		is_known = list_length(history) > 1;
	ListCell   *cell;

	*fork = InvalidXLogRecPtr;
	foreach(cell, history)
	{
		const TimeLineHistoryEntry *entry = lfirst(cell);

		if (entry->tli == timeline)
			*fork = entry->end;
	}
	list_free_deep(history);
	return is_known;
}

XLogRecPtr
consumer_gate_limit(TimeLineID timeline, bool *is_final)
{
	RaftPosition committed;
	XLogRecPtr	fork;

	*is_final = false;
	if (!consumer_gate_is_on())
		return PG_UINT64_MAX;
	committed = read_committed();
	if (committed.timeline == timeline)
		return committed.lsn;
	if (committed.timeline < timeline || !find_fork(timeline, (TimeLineID) committed.timeline, &fork))
		return InvalidXLogRecPtr;
	*is_final = true;
	return fork;
}

void
consumer_gate_refuse(TimeLineID timeline)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("the remaining WAL of timeline %u was discarded by a failover", timeline),
			 errhint("Connect again.")));
}

/* A smart shutdown would wait for this session, and the session for standbys that are gone. */
static void
check_shutdown(uint64 waited_ns)
{
	if (waited_ns >= consumer_shutdown_limit_ms() * CLOCK_NS_PER_MS && shutdown_has_begun())
		ereport(ERROR,
				(errcode(ERRCODE_ADMIN_SHUTDOWN),
				 errmsg("canceling the wait for a quorum because the server is shutting down"),
				 errdetail("The next WAL is not known to be on a majority of the nodes.")));
}

/* The caller of a walsender's sleep has to ask for a reply before the timeout. */
static long
sleep_time_ms(void)
{
	if (!am_walsender || wal_sender_timeout <= 0)
		return LOOK_INTERVAL_MS;
	return Min(LOOK_INTERVAL_MS, wal_sender_timeout / 4 + 1);
}

bool
consumer_gate_is_holding(void)
{
	uint64		held_ns = pg_atomic_read_u64(&shared_state->failover.consumer_held_ns);

	return held_ns != 0 && clock_elapsed_ns(held_ns, clock_now_ns()) < NOTE_LASTS_NS;
}

/*
 * If all is committed, what is missing is the rest of a record that is not flushed yet.  Where
 * the primary's copy is enough, no standby's report will tell of that.
 */
static ConditionVariable *
choose_event(XLogRecPtr limit)
{
	ConditionVariable *committed_changed = &shared_state->failover.committed_changed;

	if (!RecoveryInProgress() && GetFlushRecPtr(NULL) == limit)
		return wal_sender_flush_event(committed_changed);
	return committed_changed;
}

bool
consumer_gate_sleep(ConsumerWait *wait, TimeLineID timeline, XLogRecPtr seen_limit, bool watches_client)
{
	uint32		wait_event = compat_wait_event("PgLeaderQuorum");
	uint64		now_ns = clock_now_ns();
	ConditionVariable *event = choose_event(seen_limit);
	int			events = 0;
	bool		is_final;

	if (wait->since_ns == 0)
		wait->since_ns = now_ns;
	if (!am_walsender)
		dismissal_mark();
	if (now_ns - wait->since_ns >= LONG_WAIT_NS)
		pg_atomic_write_u64(&shared_state->failover.consumer_held_ns, now_ns);
	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
	consumer_shutdown_check();
	check_shutdown(now_ns - wait->since_ns);

	/* As PostgreSQL does where decoding waits, also within a transaction. */
	if (ConfigReloadPending)
	{
		ConfigReloadPending = false;
		ProcessConfigFile(PGC_SIGHUP);
	}

	ConditionVariablePrepareToSleep(event);
	if (consumer_gate_limit(timeline, &is_final) == seen_limit && !is_final && choose_event(seen_limit) == event)
		events = WaitLatchOrSocket(MyLatch,
								   WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH |
								   (watches_client ? WL_SOCKET_READABLE : 0),
								   watches_client ? client_port_socket() : PGINVALID_SOCKET,
								   sleep_time_ms(), wait_event);
	ConditionVariableCancelSleep();

	/*
	 * What has set the latch may have been meant for the walsender's own
	 * loop.
	 */
	SetLatch(MyLatch);
	return (events & WL_SOCKET_READABLE) != 0;
}

/* ----------
 * Where a piece of a WAL stream can be cut
 *
 * Pure; for the walsenders that serve no member.
 * ----------
 */

static uint32
page_header_size(XLogRecPtr page, int segment_size)
{
	return XLogSegmentOffset(page, segment_size) == 0 ? SizeOfXLogLongPHD : SizeOfXLogShortPHD;
}

/* Where so many bytes of a record end, with their padding and the page headers between. */
static XLogRecPtr
skip_bytes(XLogRecPtr position, uint32 length, int segment_size)
{
	uint64		left = MAXALIGN64(length);

	while (left > 0)
	{
		uint64		step;

		if (position % XLOG_BLCKSZ == 0)
			position += page_header_size(position, segment_size);
		step = Min(left, XLOG_BLCKSZ - position % XLOG_BLCKSZ);
		position += step;
		left -= step;
	}
	return position;
}

/* The end of the record that begins or goes on at that position; "wal" points there. */
static XLogRecPtr
record_end(const char *wal, XLogRecPtr position, XLogRecPtr end, int segment_size)
{
	uint32		offset = position % XLOG_BLCKSZ == 0 ? page_header_size(position, segment_size) : 0;
	XLogPageHeaderData header = {0};
	uint32		length;

	if (end - position < offset + sizeof(length))
		return end;
	if (offset > 0)
		memcpy(&header, wal, sizeof(header));
	if ((header.xlp_info & XLP_FIRST_IS_CONTRECORD) != 0)
		length = header.xlp_rem_len;
	else
		memcpy(&length, wal + offset, sizeof(length));

	/* After a switch of segments, the rest is zeros. */
	if (length == 0)
		return position - position % XLOG_BLCKSZ + XLOG_BLCKSZ;
	return skip_bytes(position, length, segment_size);
}

XLogRecPtr
whole_records_end(const char *wal, XLogRecPtr start, XLogRecPtr end, XLogRecPtr limit, int segment_size)
{
	XLogRecPtr	position = start;

	/* Within a page, the limit is the end of a record. */
	if (limit % XLOG_BLCKSZ != 0)
		return Max(start, Min(end, limit));
	while (position < end)
	{
		XLogRecPtr	next = record_end(wal + (position - start), position, end, segment_size);

		if (next > limit)
			return position;
		position = next;
	}
	return end;
}

/* ----------
 * What the walsender of a consumer sends
 *
 * WAL that may not go yet is kept here, and counts as pending output.  So the walsender reads no
 * further WAL, but its loop goes on with replies, keepalives and timeouts, and the wait is in
 * its attempt to flush.
 *
 * Runs in the walsenders that serve no member.
 * ----------
 */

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

/* Has the present stream been closed by CopyDone? */
static bool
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

/* ----------
 * Logical decoding waits until each record is committed
 *
 * Runs in walsenders and backends that decode.
 * ----------
 */

/* Records that end here or before need no further look. */
static XLogRecPtr known_committed = InvalidXLogRecPtr;

/* Waits until the WAL up to "end" is committed, or until the client has ended the stream. */
static void
await_commit(struct LogicalDecodingContext *context, XLogRecPtr end)
{
	bool		has_client = decoding_hook_has_client(context);
	ConsumerWait wait = {0};

	while (!consumer_stream_is_ending())
	{
		/*
		 * The record has been replayed, so it is in the history of later
		 * timelines, too.
		 */
		TimeLineID	timeline = consumer_gate_timeline();
		bool		is_final;
		XLogRecPtr	limit = consumer_gate_limit(timeline, &is_final);
		bool		has_reply;

		if (limit >= end)
		{
			if (consumer_gate_is_on())
				known_committed = limit;
			return;
		}
		if (is_final)
			consumer_gate_refuse(timeline);
		has_reply = consumer_gate_sleep(&wait, timeline, limit, has_client);
		if (has_client)
			decoding_hook_serve_client(context, has_reply);
	}
}

/* Waits until the record that ends at "end" may be decoded.  Returns false if it is to be left out. */
static bool
admit_record(struct LogicalDecodingContext *context, XLogRecPtr end)
{
	slot_sessions_check_use();

	/*
	 * PostgreSQL's synchronization of slots delivers nothing, and a promotion
	 * waits for its end.
	 */
	if (end > known_committed && !server_slot_is_syncing())
		await_commit(context, end);

	/*
	 * If the client has ended the stream, the record may not be committed,
	 * and is left out.  The client cannot confirm it, as nothing more is sent
	 * or read in this stream.  The next one starts from the slot's position.
	 */
	return !consumer_stream_is_ending();
}

void
consumer_decoding_install(void)
{
	decoding_hook_install(admit_record);
}
