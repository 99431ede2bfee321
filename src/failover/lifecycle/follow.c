/*-------------------------------------------------------------------------
 *
 * follow.c
 *		The actions of a standby, which keep its walreceiver connected to the leader.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/lifecycle/follow.h"
#include "failover/replay/conflicts.h"
#include "failover/stream/stream.h"
#include "failover/wal/position.h"
#include "failover/wal/spare_segment.h"
#include "failover/wal/timelines.h"
#include "internals/wal_receiver.h"
#include "miscadmin.h"
#include "port/clock.h"

/*
 * PostgreSQL waits for wal_retrieve_retry_interval before it looks for another source of WAL.  To avoid that
 * wait, recovery is woken every HURRY_INTERVAL_MS for HURRY_NS after a change of leader, or after progress
 * towards the leader's timeline.  Whatever keeps a standby from following for longer is unlikely to go away
 * within milliseconds.
 */
#define HURRY_NS				(2 * CLOCK_NS_PER_S)
#define HURRY_INTERVAL_MS		5

/* After that, recovery is woken at this interval, which is the default of wal_retrieve_retry_interval. */
#define RETRY_NS				(5 * CLOCK_NS_PER_S)

/* A walreceiver that is streaming notices within this time that it is to change to another leader. */
#define LEAVE_NS				(100 * CLOCK_NS_PER_MS)

/* How long a standby without a leader may keep a stream of which it confirms nothing. */
#define ORPHANED_NS				(3 * CLOCK_NS_PER_S)

/* How long recovery may wait for the rest of a torn record before the server is restarted. */
#define TORN_RECORD_NS			(10 * CLOCK_NS_PER_S)

/* How long a standby may be without a walreceiver before that is reported in the note. */
#define NO_RECEIVER_NS			(3 * CLOCK_NS_PER_S)

/*
 * The spare WAL segment is written only once the standby has streamed for SETTLE_NS, which leaves the disk to
 * the first commits after a failover.  It is written in pieces, one every SPARE_INTERVAL_MS.
 */
#define SETTLE_NS				(1 * CLOCK_NS_PER_S)
#define SPARE_INTERVAL_MS		10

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
 * Returns whether the server has to restart because recovery waits for the rest of a torn record, having read
 * past the beginning of the new timeline; see start_at_fork() in stream.c.
 *
 * The restart is put off until the new timeline's files would survive it.  That requires both that the new
 * timeline is recorded on disk as this data's own ("joined"), and that some of its WAL has been received, since
 * after a rewind the timeline is joined before any has arrived.  A node that has been elected cannot wait for
 * either, and restarts at once.
 *
 * Any other node waits for TORN_RECORD_NS more, because commits may need it, and it confirms them meanwhile.  If
 * the new timeline reaches the segment that recovery is waiting for, PostgreSQL finds that the record does not
 * continue there, and reads on from the fork by itself.  That is not worth waiting for if the timeline has ended
 * already, or if commits wait for replay.
 */
bool
follow_meets_torn_record(const Turn *turn)
{
	static uint64 since_ns = 0;
	TimeLineID	missed = turn->life.receiver.missed_timeline;
	bool		may_wait = turn->published.raft.leader_term <= missed &&
	synchronous_commit != SYNCHRONOUS_COMMIT_REMOTE_APPLY;
	TimeLineID	replayed;
	TimeLineID	received;
	XLogRecPtr	position;

	(void) position_received(&position, &received);
	(void) GetXLogReplayRecPtr(&replayed);
	if (replayed >= missed || received < missed || timelines_joined() < missed)
		since_ns = 0;
	else if (since_ns == 0)
		since_ns = turn->now_ns;
	return replayed < missed &&
		((since_ns != 0 && (!may_wait || turn->now_ns - since_ns >= TORN_RECORD_NS)) ||
		 turn->published.raft.promote_to != 0);
}

void
follow_forget_failure(const Turn *turn)
{
	StoredNote	present;

	if (turn->life.receiver.source == turn->leader_id)
		return;
	present = failover_note_read(NOTE_STANDBY);
	if (present.code == FINDING_STREAM_FAILED && present.other_id == turn->life.receiver.source)
		failover_note_set(NOTE_STANDBY, "");
}

/*
 * Ends the walreceiver "pid" if it has kept a stream for ORPHANED_NS although this node confirms WAL to no
 * leader.  The server at the other end could not shut down, as it would wait for a confirmation.
 */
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
 * Sets the node's status note if this standby should be streaming, but has had no walreceiver for a while.  If
 * walreceivers fail, as on a full disk, PostgreSQL starts one after the other, and only its log says why.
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

		/*
		 * Keep any present note, as the last walreceiver may have left a more
		 * precise reason there.
		 */
		failover_note_get(NOTE_STANDBY, present);
		if (present[0] == '\0')
			failover_note_set(NOTE_STANDBY,
							  psprintf("It receives no WAL from node %d: the server log says why.",
									   turn->leader_id));
	}
}

/*
 * Tells a walreceiver that is connected to a previous leader to change to the present one.  If it has not
 * done so within LEAVE_NS, it is terminated instead, as it may be stuck connecting to a dead host.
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

/*
 * Writes a spare, empty WAL segment, piece by piece, with which the next timeline can begin without delay.
 * Returns the milliseconds until the next call.
 */
static long
prepare_next_timeline(const Turn *turn)
{
	uint64		due_ns = turn->life.since_ns + SETTLE_NS;

	if (turn->now_ns < due_ns)
		return (long) ((due_ns - turn->now_ns) / CLOCK_NS_PER_MS) + 1;
	return spare_segment_prepare(turn->now_ns) ? SPARE_INTERVAL_MS : TURN_IDLE_MS;
}

/*
 * Gets the walreceiver to stream from the present leader.  If none runs, or it waits for recovery, recovery
 * is woken.  If it has chosen another source, it is made to leave.  One that has not chosen a source yet
 * needs nothing, since it will choose the present leader.
 */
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

/* Removes whatever holds up the replay of the server's own WAL, because the node cannot vote until that is done. */
long
follow_recovery(const Turn *turn)
{
	report_missing_receiver(turn, position_receiver_pid());
	replay_unblock();
	return TURN_WATCH_MS;
}
