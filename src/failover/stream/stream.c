/*-------------------------------------------------------------------------
 *
 * stream.c
 *		A standby's stream of WAL: from whom it comes, and what is confirmed.
 *
 * PostgreSQL's walreceiver goes on doing all the work.  But it talks to the other server through
 * the functions of this file (internals/upstream.h):
 *
 *	connect		adds the address of the leader to the user's primary_conninfo,
 *				and waits while there is nobody to follow
 *	identify	notes on which timeline the leader is
 *	start		finds out whether this server's WAL is part of the stream's
 *				history, and waits if the two have diverged
 *	receive		ends the stream when this node votes for another leader
 *	send		tells the other server only what raft_reported_lsn() allows
 *
 * The last two keep commits safe.  A node that has voted in a later term confirms nothing
 * more to the former leader, so that one cannot commit what the next may lack.  For this, a
 * flush must be published in shared memory before it is sent, and whose records may be
 * confirmed must be read after that.  PostgreSQL sees to the first (XLogWalRcvFlush()),
 * failover_state.h to the second.  confirmed_lsn() decides.
 *
 * When another node leads, the walreceiver's stream seems to end, and the next one comes from
 * there: without a new process, which takes longer than an election.
 *
 * A standby may be unable to follow: it has WAL that the leader lacks, or the leader has
 * removed WAL that it needs.  The walreceiver only reports that in Lifecycle, and the failover
 * worker plans the rewind or the clone (rejoin/).
 *
 * Standbys do not stream from each other, so a login that fails would show only after a
 * failover.  Each node therefore tries its login at all others from time to time, and before
 * a switchover at the successor.
 *
 *	walreceiver			this file		the functions; the postmaster installs them
 *						stream_source.c	whom to follow, and whether that is possible
 *	failover worker		peer_login.c	when to try a login, and what to report
 *	its child, backends	peer_probe.c	tries one
 *	any process			conninfo.c		makes connection strings of primary_conninfo
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "failover/server/conninfo.h"
#include "failover/slots/slot_copies.h"
#include "failover/stream/stream.h"
#include "failover/stream/stream_source.h"
#include "failover/wal/progress.h"
#include "failover/wal/spare_segment.h"
#include "failover/wal/timelines.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "internals/upstream.h"
#include "internals/wal_receiver.h"
#include "miscadmin.h"
#include "port/pg_bswap.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"

/* WAL: 'w', then its beginning, 8 bytes, two more numbers, and the records. */
#define WAL_TYPE				'w'
#define WAL_BEGIN				1
#define WAL_HEADER_SIZE			25

/* A standby's report: 'r', then three positions, 8 bytes each, and more. */
#define REPORT_TYPE			'r'
#define REPORT_WRITTEN		1
#define REPORT_FLUSHED		9
#define REPORT_APPLIED		17
#define REPORT_MIN_SIZE		25

/* Likewise for hot_standby_feedback. */
#define FEEDBACK_TYPE			'h'
#define FEEDBACK_CATALOG_XMIN	17

/* How the walreceiver was told to connect. */
static char *own_conninfo;
static char *own_name;
static uint64 own_incarnation;	/* as which it has connected */

/* What the walreceiver sees as the stream's end, and what is behind it. */
typedef enum StreamEnd
{
	STREAM_GOES_ON = 0,			/* or the sender has ended it */
	STREAM_WAS_NONE,			/* the sender had been promoted just before */
	STREAM_IS_LEFT				/* for that of another leader */
} StreamEnd;

static StreamEnd stream_end;

/* What it receives. */
static RaftStream stream;
static XLogRecPtr stream_begin; /* of its timeline; 0: that of the first */
static bool is_joined;			/* and that is durable */
static bool is_obeyed;			/* the sender has been this node's leader */
static TimeLineID confirmed_timeline;	/* as last reported */
static TimeLineID sender_timeline;	/* that it is on */

/* ----------
 * The connection
 * ----------
 */

static void
wake_worker(void)
{
	ConditionVariableBroadcast(&shared_state->changed);
}

/* 0: this process confirms nothing any more. */
static void
report_confirming(uint32 timeline)
{
	if (timeline == confirmed_timeline)
		return;
	confirmed_timeline = timeline;
	LIFECYCLE_SET(receiver.confirmed_timeline, timeline);
	wake_worker();
}

static void
report_exit(int code, Datum argument)
{
	report_confirming(0);
}

/* Waits for a leader to follow, and connects to it.  Returns false, and sets *problem, if the connection fails. */
static bool
connect_to_leader(bool is_idle, char **problem)
{
	StreamSource source;
	bool		is_connected;

	stream_source_await(&source, is_idle);
	stream.sender = source.node_id;
	own_incarnation = source.incarnation;

	/* It may have been told to leave that node when another one led. */
	pg_atomic_write_u64(&shared_state->failover.leaving, 0);
	*problem = conninfo_check(own_conninfo);
	is_connected = *problem == NULL &&
		upstream_connect(stream_source_conninfo(own_conninfo, &source), own_name, problem);
	stream_source_note_attempt(&source, is_connected);
	if (!is_connected)
	{
		PostedNote	note = {FINDING_STREAM_FAILED, psprintf(STREAM_CONNECTION_FAILURE, source.node_id), pchomp(*problem)};

		failover_note_post(NOTE_STANDBY, note);
	}
	return is_connected;
}

/* Makes the walreceiver's first connection. */
static bool
connect_to(const char *conninfo, const char *name, char **problem)
{
	/* Recovery has reached the end of WAL, which the failover worker awaits. */
	if (!lifecycle_has(GATE_POSITION))
		wake_worker();
	before_shmem_exit(report_exit, (Datum) 0);

	own_conninfo = MemoryContextStrdup(TopMemoryContext, conninfo);
	own_name = MemoryContextStrdup(TopMemoryContext, name);
	return connect_to_leader(true, problem);
}

/* ----------
 * Another leader
 * ----------
 */

/*
 * For the walreceiver this is the end of the stream.  In two cases it has to exit
 * instead.  A temporary slot is the connection's own, and only a new process forgets
 * it.  And at the end of a stream the walreceiver takes its open segment for
 * finished, so with archive_mode = always it would archive a partial one.
 */
static int
leave_sender(const char *reason)
{
	if (wal_receiver_has_temporary_slot() || XLogArchivingAlways())
		ereport(ERROR,
				(errcode(ERRCODE_CONNECTION_FAILURE),
				 errmsg("%s", reason)));
	ereport(LOG, (errmsg("%s", reason)));
	stream_end = STREAM_IS_LEFT;
	return -1;
}

/* For pg_stat_wal_receiver, which roles read that do not have the secret. */
static char *
describe_connection(void)
{
	char	   *conninfo = upstream_describe();

	if (conninfo != NULL)
		stream_source_hide_proof(conninfo);
	return conninfo;
}

/* PostgreSQL does this for the first connection only. */
static void
show_sender(void)
{
	char	   *conninfo = describe_connection();
	char	   *host = NULL;
	int			port = 0;

	upstream_get_address(&host, &port);
	wal_receiver_show_sender(conninfo, host, port);
}

/*
 * The walreceiver fetches the history of what comes next, and waits until the
 * startup process, which finds it, wants a stream again.
 */
static void
end_stream(TimeLineID *next_timeline)
{
	char	   *problem = NULL;

	report_confirming(0);
	if (stream_end == STREAM_GOES_ON)
	{
		/* A timeline's last segment is partial, too: see leave_sender(). */
		if (XLogArchivingAlways() &&
			pg_atomic_read_u64(&shared_state->failover.taken) % wal_segment_size != 0)
			(void) leave_sender(psprintf("node %d has ended the stream", stream.sender));
		upstream_end(next_timeline);
		return;
	}
	if (stream_end == STREAM_IS_LEFT)
	{
		LIFECYCLE_SET(receiver.pid, 0);
		upstream_disconnect();
		if (!connect_to_leader(false, &problem))
			ereport(ERROR,
					(errcode(ERRCODE_CONNECTION_FAILURE),
					 errmsg("could not connect to the primary server: %s", problem)));
		show_sender();
	}
	(void) upstream_identify(next_timeline);
}

/* ----------
 * What is received, and confirmed
 * ----------
 */

/*
 * Asks the sender for its system identifier, which is returned, and for its timeline.  The walreceiver does that before
 * each stream.  It must not wait until the sender has reached the stream's start, as on a new timeline that may never
 * happen; see start_at_fork().
 */
static char *
identify(TimeLineID *timeline)
{
	char	   *identifier = upstream_identify(timeline);
	TimeLineID	replayed_timeline;

	sender_timeline = *timeline;
	(void) GetXLogReplayRecPtr(&replayed_timeline);
	if (sender_timeline > replayed_timeline)
		upstream_skip_wait();
	return identifier;
}

/* In this life of the server; what was replayed may come from another file. */
static bool
has_received(uint64 timeline, XLogRecPtr position)
{
	TimeLineID	received_timeline;
	XLogRecPtr	last_chunk = InvalidXLogRecPtr;
	XLogRecPtr	received = wal_receiver_flushed(&last_chunk, &received_timeline);

	/* See position_received(). */
	return received >= position && received != last_chunk && received_timeline == timeline;
}

static bool
has_segment(TimeLineID timeline, XLogRecPtr position)
{
	char		path[MAXPGPATH];

	XLogFilePath(path, timeline, position / wal_segment_size, wal_segment_size);
	return access(path, F_OK) == 0;
}

/* Recovery reads a segment from the latest timeline that has a file of it. */
static bool
was_replayed_from(TimeLineID timeline, XLogRecPtr position)
{
	for (TimeLineID later = timeline + 1; later <= sender_timeline; later++)
	{
		if (has_segment(later, position))
			return false;
	}
	return has_segment(timeline, position);
}

/*
 * If the former timeline ends with a record torn at the end of a segment, recovery
 * asks the new timeline for the next segment, and would never get the one in which
 * that timeline begins.  So the stream starts there instead.  Recovery goes on
 * waiting for the rest of the record until the failover worker restarts the server.
 */
static void
start_at_fork(UpstreamRequest *request, XLogRecPtr fork)
{
	XLogRecPtr	segment = fork - XLogSegmentOffset(fork, wal_segment_size);

	if (request->start <= segment)
		return;
	request->start = segment;
	wal_receiver_move_start(segment);
	LIFECYCLE_SET(receiver.missed_timeline, (uint32) stream.timeline);
}

/*
 * The startup process asks for a stream when it has replayed all that is there.
 * A server that was ahead of its new leader, or has recovered past the fork, does
 * not have what that leader has, though it may have as many bytes.
 */
static bool
start(UpstreamRequest request)
{
	TimeLineID	replayed_timeline;
	XLogRecPtr	replayed = GetXLogReplayRecPtr(&replayed_timeline);

	/* A backup without WAL needs a stream to read its first record. */
	if (XLogRecPtrIsInvalid(replayed))
	{
		replayed = request.start;
		replayed_timeline = request.timeline;
	}
	stream.timeline = request.timeline;
	stream_begin = InvalidXLogRecPtr;
	stream.is_on_history = timelines_include(request.timeline,
											 replayed_timeline, replayed,
											 &stream_begin);
	is_joined = stream.timeline <= timelines_joined();
	if (!is_joined && pg_atomic_read_u32(&shared_state->failover.unjoined_timeline) == 0)
		pg_atomic_write_u32(&shared_state->failover.unjoined_timeline, (uint32) stream.timeline);
	is_obeyed = false;
	pg_atomic_write_u64(&shared_state->failover.taken, 0);
	divergence_check(stream.sender, sender_timeline, (TimeLineID) stream.timeline, replayed_timeline, replayed);

	/*
	 * PostgreSQL asks for the whole segment, lest half a file be made. If the
	 * file is there, that would overwrite WAL that has been verified with the
	 * sender's, which may be damaged.
	 */
	if ((has_received(stream.timeline, replayed) ||
		 (stream.timeline == replayed_timeline && was_replayed_from(replayed_timeline, replayed))) &&
		request.start < replayed &&
		XLByteInSeg(replayed, request.start / wal_segment_size, wal_segment_size))
		request.start = replayed;
	else if (stream.timeline > replayed_timeline)
		start_at_fork(&request, replayed);
	stream_end = upstream_start(request.start) ? STREAM_GOES_ON : STREAM_WAS_NONE;
	return true;
}

static uint64
read_position(const char *report, int offset)
{
	uint64		value;

	memcpy(&value, report + offset, sizeof(value));
	return pg_ntoh64(value);
}

static void
write_position(char *report, int offset, uint64 value)
{
	value = pg_hton64(value);
	memcpy(report + offset, &value, sizeof(value));
}

/*
 * The sender would count reports for the incarnation that has connected.  That one may
 * have voted in a later term, which its successor has forgotten.  To be asked after the
 * acknowledgement target was read.
 */
static bool
is_reincarnated(const RaftAckTarget *ack_target)
{
	pg_read_barrier();
	return ack_target->term != 0 &&
		pg_atomic_read_u64(&shared_state->failover.incarnation) != own_incarnation;
}

static bool
obeys_sender(void)
{
	RaftAckTarget ack_target = failover_state_ack_target(&shared_state->failover);

	if (ack_target.term == 0 || ack_target.leader != stream.sender)
		return false;
	is_obeyed = true;
	return true;
}

static int
receive_or_leave(char **buffer, pgsocket *wait_fd)
{
	MemoryContext context = CurrentMemoryContext;
	volatile int length = 0;

	PG_TRY();
	{
		length = upstream_receive(buffer, wait_fd);
	}
	PG_CATCH();
	{
		ErrorData  *error;

		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		if (divergence_is_removed_wal(error->message))
		{
			divergence_note_removed_wal(stream.sender, sender_timeline);
			PG_RE_THROW();
		}
		FlushErrorState();
		length = leave_sender(error->message);
	}
	PG_END_TRY();
	return length;
}

/*
 * What this node takes once it votes for another leader, that one may not have:
 * then the data would have diverged.  So the stream ends with the vote.  The ticker
 * ends the acknowledgement target and then looks at what was taken; here it is the other way
 * round, and one of the two notices.
 */
static int
receive(char **buffer, pgsocket *wait_fd)
{
	FailoverState *failover = &shared_state->failover;
	RaftAckTarget ack_target;
	int			length;
	XLogRecPtr	begin;
	bool		is_first;

	if (stream_end == STREAM_WAS_NONE)
		return -1;
	upstream_ensure_reports();
	if (pg_atomic_read_u64(&failover->leaving) == STREAM_ID(MyProcPid, stream.sender))
		return leave_sender(psprintf("node %d is no longer the leader", stream.sender));
	ack_target = failover_state_ack_target(failover);
	if (is_reincarnated(&ack_target))
		return leave_sender("this node has lost its state file, and connects again");
	length = receive_or_leave(buffer, wait_fd);
	if (length < WAL_HEADER_SIZE || (*buffer)[0] != WAL_TYPE)
		return length;

	/* The first WAL of a stream shows that the sender has what is needed. */
	begin = read_position(*buffer, WAL_BEGIN);
	is_first = pg_atomic_exchange_u64(&failover->taken, begin + length - WAL_HEADER_SIZE) == 0;
	if (is_first)
		divergence_clear();
	if (!obeys_sender() && is_obeyed)
		return leave_sender(psprintf("node %d is no longer the leader", stream.sender));

	/*
	 * No sooner than PostgreSQL would create the file, as recovery prefers it
	 * to the former timeline's even while it is empty.
	 */
	if (is_first && !is_joined && length > WAL_HEADER_SIZE)
		spare_segment_install((TimeLineID) stream.timeline, begin / wal_segment_size);
	return length;
}

/* What may be told of a flush up to there; 0: nothing. */
static uint64
confirmed_lsn(uint64 flushed)
{
	RaftPosition confirmed = {.timeline = stream.timeline};
	RaftAckTarget ack_target;

	if (!is_joined)
	{
		if (!stream.is_on_history || flushed <= stream_begin)
			return 0;
		timelines_join((TimeLineID) stream.timeline);
		pg_atomic_write_u32(&shared_state->failover.unjoined_timeline, 0);
		is_joined = true;
	}
	ack_target = failover_state_ack_target(&shared_state->failover);
	confirmed.lsn = is_reincarnated(&ack_target) ? 0 : raft_reported_lsn(&ack_target, &stream, flushed);
	if (confirmed.lsn > stream_begin)
	{
		progress_raise_confirmed(&confirmed);
		if (progress_is_committed_at_once(&members_current()->membership))
			progress_raise_committed(&confirmed);
	}
	report_confirming(confirmed.lsn > stream_begin ? (uint32) stream.timeline : 0);
	return confirmed.lsn;
}

/*
 * The primary keeps the catalog rows for the copies of its slots.  It would apply their
 * catalog_xmin to all tables, as members stream without a slot.
 */
static void
omit_copies(char *feedback)
{
	TransactionId own;
	FullTransactionId next;
	uint32		epoch;

	if (read_position(feedback, FEEDBACK_CATALOG_XMIN) == 0)
		return;
	own = slot_copies_own_catalog_xmin();
	next = ReadNextFullTransactionId();
	epoch = EpochFromFullTransactionId(next) - (XidFromFullTransactionId(next) < own ? 1 : 0);

	/*
	 * The transaction ID and its epoch follow each other, in network byte
	 * order.
	 */
	write_position(feedback, FEEDBACK_CATALOG_XMIN, (uint64) own << 32 | epoch);
}

static void
send_report(const char *report, int size)
{
	char		changed[128];

	/* Its stream may have ended with it. */
	if (stream_end != STREAM_GOES_ON)
		return;
	(void) obeys_sender();
	if (report[0] == FEEDBACK_TYPE &&
		size >= FEEDBACK_CATALOG_XMIN + (int) sizeof(uint64) && size <= (int) sizeof(changed))
	{
		memcpy(changed, report, size);
		omit_copies(changed);
		report = changed;
	}
	if (report[0] != REPORT_TYPE ||
		size < REPORT_MIN_SIZE || size > (int) sizeof(changed) ||
		confirmed_lsn(read_position(report, REPORT_FLUSHED)) != 0)
	{
		upstream_send(report, size);
		return;
	}
	memcpy(changed, report, size);
	write_position(changed, REPORT_WRITTEN, 0);
	write_position(changed, REPORT_FLUSHED, 0);
	write_position(changed, REPORT_APPLIED, 0);
	upstream_send(changed, size);
}

void
stream_report_again(void)
{
	wal_receiver_request_report();
}

void
stream_install(void)
{
	static const UpstreamDriver driver = {
		.connect = connect_to,
		.describe = describe_connection,
		.identify = identify,
		.start = start,
		.end = end_stream,
		.receive = receive,
		.send = send_report
	};

	upstream_install(&driver);
}
