/*-------------------------------------------------------------------------
 *
 * follow.c
 *		The actions of a standby: it keeps its walreceiver on the leader.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/lifecycle/follow.h"
#include "failover/replay/conflicts.h"
#include "failover/stream/stream.h"
#include "failover/wal/position.h"
#include "failover/wal/spare_segment.h"
#include "failover/wal/timelines.h"
#include "internals/summarizer.h"
#include "internals/wal_receiver.h"
#include "miscadmin.h"
#include "port/clock.h"

/*
 * PostgreSQL waits for wal_retrieve_retry_interval before it looks for another
 * source of WAL.  For so long after a change of leader, or after progress towards its
 * timeline, it is woken instead; later, whatever keeps it from following will not pass that fast.
 */
#define HURRY_NS				(2 * CLOCK_NS_PER_S)
#define HURRY_INTERVAL_MS		5

/* Later it is woken this often, which is the default of that setting. */
#define RETRY_NS				(5 * CLOCK_NS_PER_S)

/* A walreceiver that has a stream notices within that time that it is to leave. */
#define LEAVE_NS				(100 * CLOCK_NS_PER_MS)

/* So long a standby may go on receiving what it does not confirm. */
#define ORPHANED_NS				(3 * CLOCK_NS_PER_S)

/* So long a standby may be without a walreceiver before that is a problem. */
#define NO_RECEIVER_NS			(3 * CLOCK_NS_PER_S)

/* The spare segment leaves the disk to the first commits after a failover. */
#define SETTLE_NS				(1 * CLOCK_NS_PER_S)
#define SPARE_INTERVAL_MS		10

/* ----------
 * Replay
 * ----------
 */

uint64
replay_progress(void)
{
	return GetXLogReplayRecPtr(NULL) + summarizer_position();
}

void
replay_wake(void)
{
	WakeupRecovery();
	summarizer_wake();
}

/* ----------
 * The walreceiver
 * ----------
 */

void
follow_end_receiver(void)
{
	pid_t		pid = position_receiver_pid();

	if (pid != 0)
		(void) kill(pid, SIGTERM);
}

bool
follow_is_confirming(const Turn *turn)
{
	const ReceiverReport *receiver = &turn->life.receiver;
	uint64		term = turn->published.raft.leader_term;

	return receiver->pid != 0 && receiver->source == turn->leader_id &&
		receiver->confirmed_timeline == term;
}

/*
 * See start_at_fork() in stream.c.  The files of the new timeline survive a restart
 * once it is joined.  After a rewind it is joined before any of it has arrived.  A
 * node that has been elected cannot wait for either.
 */
bool
follow_meets_torn_record(const Turn *turn)
{
	TimeLineID	missed = turn->life.receiver.missed_timeline;
	TimeLineID	replayed;
	TimeLineID	received;
	XLogRecPtr	position;

	(void) position_received(&position, &received);
	(void) GetXLogReplayRecPtr(&replayed);
	return replayed < missed &&
		((received >= missed && timelines_joined() >= missed) || turn->published.raft.promote_to != 0);
}

void
follow_forget_failure(const Turn *turn)
{
	char		present[SHARED_NOTE_SIZE];
	const char *prefix;

	if (turn->life.receiver.source == turn->leader_id)
		return;
	prefix = psprintf(STREAM_CONNECTION_FAILURE, turn->life.receiver.source);
	failover_note_get(NOTE_STANDBY, present);
	if (strncmp(present, prefix, strlen(prefix)) == 0)
		failover_note_set(NOTE_STANDBY, "");
}

/* The server at the other end cannot shut down while it waits for a confirmation. */
static void
end_orphaned_stream(const Turn *turn, pid_t pid)
{
	static uint64 since_ns = 0;

	if (pid == 0 || turn->life.receiver.pid != pid || since_ns < turn->life.since_ns ||
		failover_state_ack_target(&shared_state->failover).term != 0)
		since_ns = turn->now_ns;
	else if (turn->now_ns - since_ns > ORPHANED_NS)
		follow_end_receiver();
}

/*
 * PostgreSQL starts one walreceiver after the other if they fail, as on a full disk,
 * and only its log says why.
 */
static void
report_missing_receiver(const Turn *turn, pid_t pid)
{
	static uint64 seen_ns = 0;

	if (pid != 0 || seen_ns == 0)
		seen_ns = turn->now_ns;
	if (pid != 0)
		return;
	if (PrimaryConnInfo[0] == '\0')
		failover_note_set(NOTE_STANDBY, "It cannot stream while primary_conninfo is empty: remove the setting.");
	else if (turn->life.state == SERVER_CATCHING_UP && turn->now_ns - seen_ns > NO_RECEIVER_NS)
	{
		char		present[SHARED_NOTE_SIZE];

		/* The last walreceiver may have left a better reason. */
		failover_note_get(NOTE_STANDBY, present);
		if (present[0] == '\0')
			failover_note_set(NOTE_STANDBY,
							  psprintf("It receives no WAL from node %d: the server log says why.",
									   turn->leader_id));
	}
}

/*
 * The walreceiver has chosen a former leader, and is told to choose again.  If it does
 * not notice, as it may be connecting to a dead host, it is replaced.
 */
static void
leave_former_leader(const ReceiverReport *receiver, uint64 waited_ns)
{
	if (waited_ns > LEAVE_NS)
		follow_end_receiver();
	else
	{
		pg_atomic_write_u64(&shared_state->failover.leaving,
							STREAM_ID(receiver->pid, receiver->source));
		wal_receiver_request_report();
	}
}

static long
prepare_next_timeline(const Turn *turn)
{
	uint64		due_ns = turn->life.since_ns + SETTLE_NS;

	if (turn->now_ns < due_ns)
		return (long) ((due_ns - turn->now_ns) / CLOCK_NS_PER_MS) + 1;
	return spare_segment_prepare(turn->now_ns) ? SPARE_INTERVAL_MS : TURN_IDLE_MS;
}

/* A walreceiver that has not chosen a source yet chooses the present leader. */
long
follow_leader(const Turn *turn)
{
	static uint64 term = 0;
	static uint64 term_since_ns = 0;
	static uint64 woken_ns = 0;
	const ReceiverReport *receiver = &turn->life.receiver;
	pid_t		pid = position_receiver_pid();
	TimeLineID	replayed;
	bool		is_recent;

	if (turn->leader_id == RAFT_NO_NODE)
	{
		end_orphaned_stream(turn, pid);
		return TURN_IDLE_MS;
	}
	if (turn->life.state == SERVER_STREAMING)
		return prepare_next_timeline(turn);
	if (turn->published.raft.leader_term != term)
	{
		term = turn->published.raft.leader_term;
		term_since_ns = turn->now_ns;
	}
	report_missing_receiver(turn, pid);
	(void) GetXLogReplayRecPtr(&replayed);
	is_recent = turn->now_ns - term_since_ns < HURRY_NS ||
		(replayed != term && turn->now_ns - turn->life.progress_ns < HURRY_NS);
	if (pid == 0 || wal_receiver_status().is_waiting)
	{
		replay_unblock();
		if (is_recent || turn->now_ns - woken_ns >= RETRY_NS)
		{
			woken_ns = turn->now_ns;
			WakeupRecovery();
		}
	}
	else if (receiver->pid == pid && receiver->idle_pid != pid && receiver->source != turn->leader_id)
		leave_former_leader(receiver, turn->now_ns - term_since_ns);
	return is_recent ? HURRY_INTERVAL_MS : TURN_WATCH_MS;
}

/* The node has no vote until it has replayed its own WAL. */
long
follow_recovery(const Turn *turn)
{
	report_missing_receiver(turn, position_receiver_pid());
	replay_unblock();
	return TURN_WATCH_MS;
}
