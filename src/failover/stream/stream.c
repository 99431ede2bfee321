/*-------------------------------------------------------------------------
 *
 * stream.c
 *		A standby's stream of WAL: from which node it comes, and what the standby confirms.
 *
 * PostgreSQL's walreceiver goes on doing all the work.  But it talks to the other server, the "sender",
 * through the functions of this file (internals/upstream.h):
 *
 *	connect		adds the address of the leader to the user's primary_conninfo,
 *				and waits while there is no leader to follow
 *	identify	notes on which timeline the leader is
 *	start		finds out whether this server's WAL is part of the stream's
 *				history, and waits if the two have diverged
 *	receive		ends the stream when this node votes for another leader
 *	send		reports to the sender only what raft_reported_lsn() allows
 *
 * The last two keep commits safe.  A node that has voted in a later term confirms nothing more to the
 * previous leader, so that this leader cannot commit what the next one may lack.  For this, a flush must be
 * published in shared memory before it is reported, and the acknowledgement target, which says whose records
 * may be confirmed, must be read after that.  PostgreSQL ensures the first (XLogWalRcvFlush()), and
 * failover_state.h the second.  confirm_flush() makes the decision.
 *
 * When another node becomes the leader, the walreceiver sees its stream end, and the next stream comes from
 * the new leader.  The process is not replaced, as that would take longer than an election.
 *
 * A standby may be unable to follow: it has WAL that the leader lacks, or the leader has removed WAL that it
 * needs.  The walreceiver only reports that in Lifecycle, and the failover worker plans the rewind or the
 * clone (rejoin/).
 *
 * Standbys do not stream from each other, so a login that fails between two of them would show only after a
 * failover.  Each node therefore tries its login at all others from time to time, and at the successor before
 * a switchover.
 *
 *	walreceiver			this file		the functions; the postmaster installs them
 *						stream_source.c	which node to follow
 *						divergence.c	whether that node can be followed
 *	failover worker		peer_login.c	when to try a login, and what to report
 *	its child, backends	peer_probe.c	tries one login
 *	any process			conninfo.c		makes connection strings from primary_conninfo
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
#include "failover/stream/divergence.h"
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
#include "report/login_advice.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"

/*
 * The layout of a message with WAL: the type 'w', the start position of the WAL in 8 bytes, two more 8-byte
 * numbers, and then the WAL itself.
 */
#define WAL_TYPE				'w'
#define WAL_BEGIN				1
#define WAL_HEADER_SIZE			25

/*
 * The layout of a standby's report: the type 'r', the written, flushed and applied positions in 8 bytes each,
 * and further fields.
 */
#define REPORT_TYPE			'r'
#define REPORT_WRITTEN		1
#define REPORT_FLUSHED		9
#define REPORT_APPLIED		17
#define REPORT_MIN_SIZE		25

/* The type of a hot_standby_feedback message, and the offset of its catalog_xmin. */
#define FEEDBACK_TYPE			'h'
#define FEEDBACK_CATALOG_XMIN	17

/* The connection string and the application name that PostgreSQL has given the walreceiver. */
static char *own_conninfo;
static char *own_name;

/* The incarnation of this node at the time when the current connection was made. */
static uint64 own_incarnation;

/* Why the walreceiver sees its stream end, which determines what end_stream() has to do. */
typedef enum StreamEnd
{
	/* The stream goes on, or the sender itself has ended it. */
	STREAM_GOES_ON = 0,

	/* The sender began no stream, because it had been promoted just before. */
	STREAM_WAS_NONE,

	/* This node has left the stream, and connects to the present leader. */
	STREAM_IS_LEFT
} StreamEnd;

static StreamEnd stream_end;

/* The current stream: its sender, its timeline, and whether that timeline continues this server's WAL. */
static RaftStream stream;

/* The position at which the stream's timeline begins; 0 for the first timeline. */
static XLogRecPtr stream_begin;

/* True if it is recorded on disk that this server's data has joined the stream's timeline. */
static bool is_joined;

/* True if the sender has been this node's acknowledgement target at some time during this stream. */
static bool is_obeyed;

/* The timeline whose WAL this process confirms, as last published in Lifecycle; 0 for none. */
static TimeLineID confirmed_timeline;

/* The timeline that the sender is on, which may be later than that of the stream. */
static TimeLineID sender_timeline;

/* ----------
 * The connection
 * ----------
 */

/* Wakes the failover worker, so that it looks at what the walreceiver has published. */
static void
wake_worker(void)
{
	shared_state_announce_change();
}

/* Tells the failover worker of which timeline this walreceiver confirms WAL; 0 means that it confirms none. */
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

/*
 * Posts the status note that the connection to the leader has failed.  The walreceiver's errors have no SQLSTATE,
 * so only a failure of the network can be recognized, and given its own remedy.
 */
static void
report_failure(int32 leader_id, const char *error)
{
	LoginFailure failure = login_failure_in(error, false);
	const char *cause = login_cause(failure);
	PostedNote	note = {
		FINDING_STREAM_FAILED, psprintf("Connecting to node %d failed%s", leader_id, cause != NULL ? cause : ""),
		pchomp(error), cause != NULL ? failure : LOGIN_FAILURE_NONE, leader_id, true
	};

	failover_note_post(NOTE_STANDBY, note);
}

/*
 * Waits for a leader to follow, and connects to it.  "is_idle" says that this process has received nothing
 * yet.  Returns false, and sets *problem, if the connection fails.
 */
static bool
connect_to_leader(bool is_idle, char **problem)
{
	StreamSource source;
	bool		is_connected = false;

	stream_source_await(&source, is_idle);
	stream.sender = source.node_id;
	own_incarnation = source.incarnation;

	/*
	 * Withdraw any request to leave a stream.  It may name this same sender,
	 * and date from a time when another node was the leader.
	 */
	pg_atomic_write_u64(&shared_state->failover.leaving, 0);
	*problem = conninfo_check(own_conninfo);
	if (*problem == NULL)
		is_connected = upstream_connect(stream_source_conninfo(own_conninfo, &source), own_name, problem);
	stream_source_observe_attempt(&source, is_connected);
	if (!is_connected)
		report_failure(source.node_id, *problem);
	return is_connected;
}

/* Makes the walreceiver's first connection, to the leader.  Returns false, and sets *problem, if that fails. */
static bool
connect_first(const char *conninfo, const char *name, char **problem)
{
	/*
	 * A walreceiver starts when recovery has reached the end of the local
	 * WAL.  If the data has not been checked yet, the failover worker is
	 * waiting for that moment.
	 */
	if (!lifecycle_has(GATE_POSITION))
		wake_worker();
	before_shmem_exit(report_exit, (Datum) 0);

	/* What the previous walreceiver has not written will never be flushed. */
	pg_atomic_write_u64(&shared_state->failover.taken, 0);

	own_conninfo = MemoryContextStrdup(TopMemoryContext, conninfo);
	own_name = MemoryContextStrdup(TopMemoryContext, name);
	return connect_to_leader(true, problem);
}

/* ----------
 * Changing to another leader
 * ----------
 */

/*
 * Leaves the current stream, and logs the reason.  Returns -1, which the walreceiver takes for the end of the
 * stream, so that end_stream() connects to the present leader.
 *
 * In two cases this raises an error instead, so that the walreceiver exits.  A temporary replication slot
 * belongs to its connection, and only a new process forgets it.  And at the end of a stream the walreceiver
 * treats its open segment as finished, so with archive_mode = always it would archive a partial one.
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

/*
 * Returns the connection string for pg_stat_wal_receiver, or NULL.  The signature that proves this node's
 * membership is removed from it, because roles that do not have the cluster's secret can read that view.
 */
static char *
describe_connection(void)
{
	char	   *conninfo = upstream_describe();

	if (conninfo != NULL)
		stream_source_hide_proof(conninfo);
	return conninfo;
}

/*
 * Shows the current sender in pg_stat_wal_receiver.  PostgreSQL does that only for a walreceiver's first
 * connection.
 */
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
 * Ends the stream, connects to the present leader if this node has left its sender, and sets *next_timeline
 * to the timeline that comes next.  The walreceiver then fetches that timeline's history, and waits until the
 * startup process, which finds the history file, asks for a stream again.
 */
static void
end_stream(TimeLineID *next_timeline)
{
	char	   *problem = NULL;

	report_confirming(0);
	if (stream_end == STREAM_GOES_ON)
	{
		/*
		 * With archive_mode = always, exit if the stream has ended within a
		 * segment, as at the end of a timeline.  The walreceiver would
		 * otherwise archive that partial segment; see leave_sender().
		 */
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
 * Asks the sender for its system identifier, which is returned, and for its timeline.  The walreceiver does
 * that before each stream.
 *
 * If the sender is on a later timeline, the walreceiver is kept from waiting until the sender has reached the
 * stream's start position.  On a new timeline that may never happen; see start_at_fork().
 */
static char *
identify_sender(TimeLineID *timeline)
{
	char	   *identifier = upstream_identify(timeline);
	TimeLineID	replayed_timeline;

	sender_timeline = *timeline;
	(void) GetXLogReplayRecPtr(&replayed_timeline);
	if (sender_timeline > replayed_timeline)
		upstream_skip_wait();
	return identifier;
}

/*
 * Returns whether a walreceiver has received the WAL of that timeline up to "position" since the server
 * started.  The replay position does not show that, as recovery may have read the file of another timeline.
 */
static bool
has_received(uint64 timeline, XLogRecPtr position)
{
	TimeLineID	received_timeline;
	XLogRecPtr	last_chunk = InvalidXLogRecPtr;
	XLogRecPtr	received = wal_receiver_flushed(&last_chunk, &received_timeline);

	/*
	 * Until something has been received, both positions are merely where the
	 * first stream was to start, so they must differ; see
	 * position_received().
	 */
	return received >= position && received != last_chunk && received_timeline == timeline;
}

/* Returns whether pg_wal has the file of the given timeline for the segment that contains "position". */
static bool
has_segment(TimeLineID timeline, XLogRecPtr position)
{
	char		path[MAXPGPATH];

	XLogFilePath(path, timeline, position / wal_segment_size, wal_segment_size);
	return access(path, F_OK) == 0;
}

/*
 * Returns whether recovery has read the WAL at "position" from the file of the given timeline.  Recovery
 * reads each segment from the latest timeline that has a file for it, so no later timeline may have one.
 */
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
 * Moves the start of a stream of a new timeline back to the segment that contains "fork", if it lies beyond
 * that.
 *
 * If the previous timeline ends with a record that is torn at the end of a segment, recovery asks the new
 * timeline for the next segment, and would never get the segment in which that timeline begins.  Even with
 * that segment, recovery goes on waiting for the rest of the record, so the failover worker is told that it
 * may have to restart the server.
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
 * Starts a stream, after checking that this server's WAL is part of the sender's history.  If it is not,
 * divergence_check() does not return.  It asks for a rewind instead.  A server that was ahead of its new leader,
 * or has replayed past the fork, has different WAL than that leader, though it may have as many bytes.
 *
 * The replay position serves as the end of this server's WAL, because the startup process asks for a stream
 * only when it has replayed all that is there.
 */
static bool
start_stream(UpstreamRequest request)
{
	TimeLineID	replayed_timeline;
	XLogRecPtr	replayed = GetXLogReplayRecPtr(&replayed_timeline);
	bool		has_file;
	bool		is_in_first_segment;

	Assert(MyBackendType == B_WAL_RECEIVER);

	/*
	 * Nothing has been replayed yet if the data is a backup without WAL,
	 * which needs a stream to read its first record.  Use the requested
	 * position then.
	 */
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
	 * PostgreSQL asks for a stream from the beginning of the segment, so as
	 * not to create half a file.  If this server already has the file, start
	 * at the replay position instead.  Otherwise the sender's WAL, which may
	 * be damaged, would overwrite WAL that replay has verified.
	 */
	has_file = has_received(stream.timeline, replayed) ||
		(stream.timeline == replayed_timeline && was_replayed_from(replayed_timeline, replayed));
	is_in_first_segment = XLByteInSeg(replayed, request.start / wal_segment_size, wal_segment_size);
	if (has_file && is_in_first_segment && request.start < replayed)
		request.start = replayed;
	else if (stream.timeline > replayed_timeline)
		start_at_fork(&request, replayed);
	stream_end = upstream_start(request.start) ? STREAM_GOES_ON : STREAM_WAS_NONE;
	return true;
}

/* Returns the 8-byte number in network byte order at the given offset of a replication message. */
static uint64
read_position(const char *report, int offset)
{
	uint64		value;

	memcpy(&value, report + offset, sizeof(value));
	return pg_ntoh64(value);
}

/* Stores an 8-byte number in network byte order at the given offset of a replication message. */
static void
write_position(char *report, int offset, uint64 value)
{
	value = pg_hton64(value);
	memcpy(report + offset, &value, sizeof(value));
}

/*
 * Returns whether this node has got a new incarnation, that is, a new random identity, since it connected,
 * because it has lost its state file.  It must then confirm nothing over this connection.  The sender would
 * count the reports for the old incarnation, which may have cast a vote in a later term that the new incarnation
 * has forgotten.
 *
 * To be called after "ack_target", the leader to which this node may confirm WAL, was read.
 */
static bool
is_reincarnated(const RaftAckTarget *ack_target)
{
	pg_read_barrier();
	return ack_target->term != 0 &&
		pg_atomic_read_u64(&shared_state->failover.incarnation) != own_incarnation;
}

/* The acknowledgement target is the leader whose WAL this node may confirm. */
static bool
is_sender_ack_target(void)
{
	RaftAckTarget ack_target = failover_state_ack_target(&shared_state->failover);

	return ack_target.term != 0 && ack_target.leader == stream.sender;
}

/*
 * Receives the next message, and returns its length as upstream_receive() does.  If the connection fails,
 * leaves the stream instead of raising the error, so that this process can connect to the next leader.  Only
 * the error that the sender has removed the requested WAL is noted and raised again.
 */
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
			divergence_observe_removed_wal(stream.sender, sender_timeline);
			PG_RE_THROW();
		}
		FlushErrorState();
		length = leave_sender(error->message);
	}
	PG_END_TRY();
	return length;
}

/*
 * Returns the length of the next message from the sender, 0 if none is available, or -1 at the end of the
 * stream.
 *
 * The stream ends as soon as this node votes for another leader.  That leader may lack WAL that this node
 * accepts afterwards, and the data would then have diverged.  The ticker, the process that runs Raft, first
 * clears the acknowledgement target (the leader to which this node may confirm WAL), and then reads how much WAL
 * was taken.  This function first publishes what it takes, and then reads the target.  So at least one of the
 * two sees the other's change.
 */
static int
receive_message(char **buffer, pgsocket *wait_fd)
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

	/*
	 * Publish how far WAL has been taken.  The first WAL of a stream shows
	 * that the sender has what this server needs, so no rewind or clone is
	 * necessary.
	 */
	begin = read_position(*buffer, WAL_BEGIN);
	is_first = pg_atomic_exchange_u64(&failover->taken, begin + length - WAL_HEADER_SIZE) == 0;
	if (is_first)
		divergence_clear();
	if (is_sender_ack_target())
		is_obeyed = true;
	else if (is_obeyed)
	{
		/* This message is dropped, so no vote has to wait for its flush. */
		pg_atomic_write_u64(&failover->taken, is_first ? 0 : begin);
		return leave_sender(psprintf("node %d is no longer the leader", stream.sender));
	}

	/*
	 * Provide the new timeline's first file from a spare segment that was
	 * written in advance.  Do that no sooner than PostgreSQL would create the
	 * file, because recovery prefers it to the previous timeline's file even
	 * while it is empty.
	 */
	if (is_first && !is_joined && length > WAL_HEADER_SIZE)
		spare_segment_install((TimeLineID) stream.timeline, begin / wal_segment_size);
	return length;
}

/*
 * Returns the position that this node may confirm to the sender now that it has flushed up to "flushed", or 0 if
 * it may confirm nothing.  Before the first WAL of a timeline is confirmed, this records on disk that the data
 * now belongs to that timeline.
 */
static uint64
confirm_flush(uint64 flushed)
{
	RaftPosition confirmed = {.timeline = stream.timeline};
	RaftAckTarget ack_target;

	Assert(MyBackendType == B_WAL_RECEIVER);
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
 * Changes the catalog_xmin in a hot_standby_feedback message so that it no longer covers this standby's
 * copies of the primary's slots.  The primary keeps the catalog rows for those copies anyway.  If they were
 * included, it would apply their catalog_xmin to all tables, because members stream without a slot.
 */
static void
omit_slot_copies(char *feedback)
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
	 * In the message, the transaction ID is followed by its epoch, both in
	 * network byte order, so they can be written as one 8-byte number.
	 */
	write_position(feedback, FEEDBACK_CATALOG_XMIN, (uint64) own << 32 | epoch);
}

/*
 * Sends a message of the walreceiver to the sender.  In a report of positions, all three are replaced by 0 if
 * this node may confirm nothing.  In hot standby feedback, the copies of the primary's slots are left out.
 */
static void
send_report(const char *report, int size)
{
	char		changed[128];
	bool		is_withheld = false;

	/*
	 * Send nothing if the stream has been left or never began, as the sender
	 * may be gone.
	 */
	if (stream_end != STREAM_GOES_ON)
		return;
	if (size > (int) sizeof(changed))
		elog(ERROR, "message of the walreceiver is too long");
	if (is_sender_ack_target())
		is_obeyed = true;
	if (report[0] == FEEDBACK_TYPE && size >= FEEDBACK_CATALOG_XMIN + (int) sizeof(uint64))
	{
		memcpy(changed, report, size);
		omit_slot_copies(changed);
		report = changed;
	}
	if (report[0] == REPORT_TYPE && size >= REPORT_MIN_SIZE)
		is_withheld = confirm_flush(read_position(report, REPORT_FLUSHED)) == 0;
	if (!is_withheld)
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
		.connect = connect_first,
		.describe = describe_connection,
		.identify = identify_sender,
		.start = start_stream,
		.end = end_stream,
		.receive = receive_message,
		.send = send_report
	};

	Assert(!IsUnderPostmaster);
	upstream_install(&driver);
}
