/*-------------------------------------------------------------------------
 *
 * primary_changes.c
 *		Makes the persistent history of the cluster, with a line for each change of primary and each pause of writes.
 *
 * The new primary makes the line, as it is the only node that is sure to be there.  Just before it accepts
 * writes, it inserts the whole list into its WAL.  So any node that has a commit of a term also has that
 * term's line, and a node that has missed lines gets them with the next change.  A table would not do: the
 * extension may be installed in any database or in none, and a commit would have to wait for a quorum.
 * change_store.c keeps the list.
 *
 * The new primary learns why and when the old one stopped in two ways:
 *
 * - Heartbeats and resignations say for how long their sender has refused writes, and a
 *   resignation says why.  That needs no disk, which may be what has failed.  Only durations
 *   are sent, so the hosts' clocks need not agree.
 * - The name of a switchover's requester does not fit into a datagram, and the resignation after a
 *   shutdown is signed in advance (pipeline/exit_resignation.h), so it cannot name its cause.  These
 *   two facts go into a "farewell" record in the WAL, all of which the successor has in both cases.
 *
 * Either source counts only if it is about the timeline that the new primary continues.  If neither tells when
 * writes stopped, as after a restart of all nodes, the time of the old primary's last commit or checkpoint stands
 * in.
 *
 * A primary can also refuse writes for a while and then resume, as when it lacks the lease, or be unable to complete
 * them for lack of standbys.  Its ticker puts these pauses into a second list, which is replicated and stored in the
 * same way.  The first list cannot take them, because all versions keep one line for each term there.  A pause that
 * has not ended tells the next primary when writes stopped, but is not shown, since that primary's line counts the
 * same time.
 *
 * No decision depends on anything in this file.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "common/controldata_utils.h"
#include "common/server_files.h"
#include "failover/lifecycle/change_store.h"
#include "failover/lifecycle/primary_changes.h"
#include "failover/room/room_watch.h"
#include "failover/server/walsenders.h"
#include "failover/wal/wal_message.h"
#include "guc_values.h"
#include "internals/redo_hook.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "storage/shmem.h"
#include "utils/timestamp.h"

/* The prefix of a Farewell in the WAL.  If its layout is ever changed, it needs a new prefix. */
#define FAREWELL_PREFIX		"pg_leader farewell"

/* This environment variable carries the term of a primary that has crashed across its restart in place. */
#define CRASHED_VARIABLE	"PG_LEADER_CRASHED"

/*
 * If this node has not heard from the old primary for more than this many election timeouts, it may have been
 * cut off itself.  It then cannot tell when writes stopped.
 */
#define SILENT_TIMEOUTS		4

/*
 * A pause of writes that has lasted this long is stored before it ends.  A shorter wait for the standbys is no
 * pause at all, because each commit has to wait for them.
 */
#define LONG_PAUSE_MS		2000

/* What the ticker has last heard from a primary. */
typedef struct HeardPrimary
{
	/* The primary's term, or 0 if none was heard since this server started. */
	uint64		term;
	int32		id;

	/* The first term whose leader was heard, promoted or not; or 0. */
	uint64		first_term;

	/*
	 * The last term whose leader has exited, even before it was heard as a
	 * primary; or 0.
	 */
	uint64		ended_term;

	/*
	 * The cause of the change of primary, if nothing more is heard from this
	 * one.
	 */
	uint32		cause;
	uint64		at_ns;

	/*
	 * For how long the primary had refused writes at at_ns; negative if not
	 * known.
	 */
	int64		refused_ms;
} HeardPrimary;

/* The WAL record in which a primary says why it is about to stop, and who has asked for that. */
typedef struct Farewell
{
	uint32		term;
	uint32		cause;
	char		requested_by[HISTORY_REQUESTER_SIZE];
} Farewell;

typedef struct SharedChanges
{
	ChangeStore store;

	/*
	 * The last one that was replayed.  It is read only after recovery, and so
	 * needs no counter.
	 */
	Farewell	farewell;

	/*
	 * The last checkpoint that the control file had at the start, or that was
	 * replayed since.  This needs no counter either.
	 */
	CheckPoint	checkpoint;

	ChangeCount heard_changes;
	HeardPrimary heard;

	/*
	 * The term in which this node has created its cluster, if the ticker has
	 * seen that; otherwise 0.
	 */
	pg_atomic_uint64 founded_term;
} SharedChanges;

static SharedChanges *shared = NULL;

/* ----------
 * Datagrams
 * ----------
 */

/* The last time at which this server accepted writes, or 0 if it never has. */
static uint64 accepted_ns = 0;

/* The pause of writes that is going on, if its cause is not CAUSE_UNKNOWN, and whether it has a line yet. */
static PrimaryChange present_pause = {.from.id = RAFT_NO_NODE};
static bool is_pause_listed = false;

/* Returns how a line of the history names this node. */
static PrimaryNode
own_node(void)
{
	PrimaryNode node = {.id = guc_node_id,.address = members_current()->membership.members[guc_node_id].address};

	(void) gethostname(node.host, sizeof(node.host) - 1);
	node.host[strcspn(node.host, ".")] = '\0';
	return node;
}

/*
 * Follows a pause of writes that has lasted for "length_ms".  It gets a line when it ends, or when it has lasted for
 * longer than a change of primary normally takes, because the server may then stop before the pause ends.
 */
static void
follow_pause(int64 length_ms, bool has_ended)
{
	if (!has_ended && (is_pause_listed || length_ms < LONG_PAUSE_MS))
		return;
	present_pause.stopped_ms = has_ended ? length_ms : -1;
	present_pause.to = own_node();
	change_store_add(LIST_OF_PAUSES, &present_pause);
	is_pause_listed = !has_ended;
	if (has_ended)
		present_pause.cause = CAUSE_UNKNOWN;
}

/*
 * Returns since when the commit position has stood still although there is more WAL, so that no commit could be
 * acknowledged.  Returns "now_ns" if it does not.
 */
static uint64
unconfirmed_since_ns(uint64 now_ns)
{
	static XLogRecPtr stands_at = InvalidXLogRecPtr;
	static uint64 since_ns = 0;
	XLogRecPtr	committed = guc_commit_quorum ? walsenders_committed() : InvalidXLogRecPtr;

	if (!XLogRecPtrIsInvalid(committed) && committed >= GetFlushRecPtr(NULL))
		committed = InvalidXLogRecPtr;
	if (XLogRecPtrIsInvalid(committed) || committed != stands_at)
		since_ns = now_ns;
	stands_at = committed;
	return since_ns;
}

/*
 * Brings accepted_ns up to date.  If the server accepted writes at the previous call, it has done so until now,
 * or until its lease ended.  That holds because whatever else ends writes wakes the ticker process, which then
 * calls this at once.
 */
void
primary_changes_observe(const RaftView *view)
{
	static uint64 accepts_until_ns = 0;
	static uint64 term = 0;

	/*
	 * No pause begins before the first write, or before the end of the last
	 * pause.
	 */
	static uint64 resumed_ns = 0;
	WriteStatus status = lifecycle_write_status();
	uint64		now_ns = clock_now_ns();
	uint64		room_until_ns = room_watch_accepted_until_ns();
	bool		has_room = room_until_ns > now_ns;
	bool		has_lapsed = accepts_until_ns != 0 && accepts_until_ns < now_ns;
	uint64		confirmed_until_ns;
	bool		is_confirmed;
	bool		begins_pause;
	int64		refused_ms;

	if (view->stamp.version == 1 && view->stamp.author == guc_node_id)
		pg_atomic_write_u64(&shared->founded_term, view->stamp.changed_term);
	if (accepts_until_ns != 0 && present_pause.cause == CAUSE_UNKNOWN)
		accepted_ns = Min(now_ns, accepts_until_ns);
	accepted_ns = Min(accepted_ns, room_until_ns);
	accepts_until_ns = status == WRITES_TAKEN && !ShutdownRequestPending ? view->lease_end_ns : 0;
	if (accepts_until_ns != 0 && term == 0)
	{
		term = view->lease_term;
		resumed_ns = now_ns;
	}
	if (accepted_ns == 0)
		return;

	confirmed_until_ns = unconfirmed_since_ns(now_ns);
	is_confirmed = now_ns - confirmed_until_ns < LONG_PAUSE_MS * CLOCK_NS_PER_MS;
	begins_pause = present_pause.cause == CAUSE_UNKNOWN &&
		(has_lapsed || !has_room || accepts_until_ns == 0 || !is_confirmed);

	/* Commits may have waited already, as for the rest of a lease. */
	if (begins_pause)
		accepted_ns = Min(accepted_ns, confirmed_until_ns);
	refused_ms = (now_ns - Max(accepted_ns, resumed_ns)) / CLOCK_NS_PER_MS;
	if (begins_pause)
	{
		present_pause.changed_at = GetCurrentTimestamp() - refused_ms * 1000;
		present_pause.term = term;
		if (!has_room)
			present_pause.cause = CAUSE_NO_ROOM;
		else if (has_lapsed || status == WRITES_REFUSED)
			present_pause.cause = CAUSE_NO_LEASE;
		else
			present_pause.cause = is_confirmed ? CAUSE_CANCELED : CAUSE_UNCONFIRMED;
	}
	if (present_pause.cause == CAUSE_UNKNOWN)
		return;
	follow_pause(refused_ms, has_room && is_confirmed && accepts_until_ns > now_ns);
	if (present_pause.cause == CAUSE_UNKNOWN)
		accepted_ns = resumed_ns = now_ns;
}

static bool
is_resignation(const RaftMessage *message)
{
	return message->type == RAFT_MESSAGE_RESIGN || message->type == RAFT_MESSAGE_TIMEOUT_NOW;
}

/*
 * Translates the Raft code's reason for this node's resignation into a cause for the history of changes of
 * primary.
 */
static ChangeCause
cause_of_resignation(RaftReason reason)
{
	switch (reason)
	{
		case RAFT_REASON_STEP_DOWN:
			return CAUSE_REQUEST;
		case RAFT_REASON_TRANSFER:
			return lifecycle_read().switchover.call_number != 0 ? CAUSE_REQUEST : CAUSE_PRIORITY;
		case RAFT_REASON_STALLED:
			return CAUSE_STALLED;
		case RAFT_REASON_UNHEALTHY:
			return CAUSE_UNHEALTHY;
		case RAFT_REASON_STORAGE:
		case RAFT_REASON_AMNESIA:
			return CAUSE_STATE;
		default:
			return CAUSE_RESIGNED;
	}
}

void
primary_changes_tell(const RaftView *view, RaftMessage *message)
{
	/*
	 * A heartbeat carries "primary aborted" as the cause of a change of
	 * primary.  That part of it is repeated in the resignation that
	 * pg_leader's sender process sends if it exits, and only there does the
	 * cause count.
	 */
	ChangeCause cause = CAUSE_ENDED;

	if (is_resignation(message))
		cause = cause_of_resignation(view->role_reason);
	else if (message->type != RAFT_MESSAGE_HEARTBEAT)
		return;
	message->of_leader.end_cause = (uint8) cause;
	primary_changes_observe(view);

	/*
	 * Report how long ago writes stopped, except after a resignation because
	 * replication has stalled, or because clients cannot be served.  In those
	 * two cases the server has accepted writes for a while without completing
	 * them, so the time would be misleading.
	 */
	if (accepted_ns != 0 && cause != CAUSE_STALLED && cause != CAUSE_UNHEALTHY)
	{
		message->of_leader.tells_refusal = true;
		message->of_leader.refused_ms = (clock_now_ns() - accepted_ns) / CLOCK_NS_PER_MS;
	}
}

/*
 * Returns the cause of the change of primary that a leader's resignation reports.
 *
 * A resignation that is sent when the leader's sender process exits repeats the report of the last heartbeat,
 * which may have no cause.  If that report asks the standbys about their own faults instead, the primary was
 * giving up because it could not serve its clients, and its restart has overtaken the real resignation.  And a
 * heartbeat of version 0.4 has no cause if it asks to hurry replay.
 */
static uint32
told_cause(const RaftLeaderReport *report)
{
	if (report->question == RAFT_QUESTION_FAULTS)
		return CAUSE_UNHEALTHY;
	if (report->end_cause != CAUSE_UNKNOWN)
		return report->end_cause;
	return report->hurries_replay ? CAUSE_ENDED : CAUSE_RESIGNED;
}

static void
store_heard(const HeardPrimary *heard)
{
	change_begin(&shared->heard_changes);
	shared->heard = *heard;
	change_end(&shared->heard_changes);
}

void
primary_changes_learn(const RaftMessage *message)
{
	HeardPrimary heard = shared->heard;
	const RaftLeaderReport *report = &message->of_leader;
	bool		goes_on = message->subject_term == heard.term && heard.cause == CAUSE_UNREACHABLE;

	if (message->database != GetSystemIdentifier())
		return;
	if (message->type == RAFT_MESSAGE_HEARTBEAT && heard.first_term == 0)
	{
		heard.first_term = message->subject_term;
		store_heard(&heard);
	}
	if (is_resignation(message) && told_cause(report) == CAUSE_ENDED && message->subject_term > heard.ended_term)
	{
		heard.ended_term = message->subject_term;
		store_heard(&heard);
	}
	if (message->data_state != RAFT_DATA_PRIMARY || (message->subject_term <= heard.term && !goes_on))
		return;
	if (message->type == RAFT_MESSAGE_HEARTBEAT)
		heard.cause = CAUSE_UNREACHABLE;
	else if (is_resignation(message))
		heard.cause = told_cause(report);
	else
		return;
	heard.term = message->subject_term;
	heard.id = message->from;

	/*
	 * Note when the leader was heard, and for how long it has refused writes.
	 * The resignation that a leader sends as it exits only repeats its last
	 * heartbeat, so then the values of that heartbeat are kept, if it was
	 * heard.
	 */
	if (heard.cause != CAUSE_ENDED)
	{
		heard.at_ns = clock_now_ns();
		heard.refused_ms = report->tells_refusal ? (int64) report->refused_ms : -1;
	}
	else if (!goes_on)
		heard.refused_ms = -1;
	store_heard(&heard);
}

/* ----------
 * WAL
 * ----------
 */

/* Writes a WAL record that says why this primary is about to stop, and who has asked for that. */
static void
log_farewell(ChangeCause cause, const char *requested_by)
{
	Farewell	farewell = {GetWALInsertionTimeLine(), cause};

	strlcpy(farewell.requested_by, requested_by, sizeof(farewell.requested_by));
	XLogSetAsyncXactLSN(wal_message_insert(FAREWELL_PREFIX, &farewell, sizeof(farewell)));
}

void
primary_changes_observe_request(uint64 call_number)
{
	ControlSlot *slot = &shared_state->control;
	ControlRequester requester;
	bool		is_known = change_try_copy(&slot->requester_changes, &requester, &slot->requester, sizeof(requester));

	log_farewell(CAUSE_REQUEST, is_known && requester.number == call_number ? requester.words : "");
}

void
primary_changes_observe_shutdown(void)
{
	change_store_log_pauses(true);
	log_farewell(CAUSE_SHUTDOWN, "");
}

/* Returns the term in which this server has last crashed as the primary, and then restarted in place; or 0. */
static TimeLineID
crashed_term(void)
{
	const char *text = getenv(CRASHED_VARIABLE);

	return text != NULL ? (TimeLineID) strtoul(text, NULL, 10) : 0;
}

/*
 * Fills in a line of the history of primaries with the old primary, the cause of the change, and the time
 * without writes, as far as this node knows how the primary of the "parent" timeline has ended.
 */
static void
describe_end(PrimaryChange *line, TimeLineID parent, const RaftView *view)
{
	const Farewell *farewell = &shared->farewell;
	HeardPrimary heard;

	if (!change_try_copy(&shared->heard_changes, &heard, &shared->heard, sizeof(heard)))
		return;
	if (crashed_term() == parent || (heard.ended_term == parent && farewell->term != parent))
		line->cause = CAUSE_ENDED;
	else if (heard.term == 0 && (heard.first_term == 0 || heard.first_term > parent))
		line->cause = CAUSE_START;
	if (heard.term != parent)
		return;
	line->from.id = heard.id;
	line->from.address = members_current()->membership.members[heard.id].address;
	line->cause = heard.cause;
	if (farewell->term == parent && heard.cause == CAUSE_REQUEST)
		strlcpy(line->requested_by, farewell->requested_by, sizeof(line->requested_by));
	if (farewell->term == parent && farewell->cause == CAUSE_SHUTDOWN &&
		(heard.cause == CAUSE_ENDED || heard.cause == CAUSE_RESIGNED || heard.cause == CAUSE_UNREACHABLE))
		line->cause = CAUSE_SHUTDOWN;

	if (heard.refused_ms < 0 ||
		(heard.cause == CAUSE_UNREACHABLE &&
		 clock_elapsed_ns(heard.at_ns, view->since_ns) > SILENT_TIMEOUTS * view->timings.election_timeout_max_ns))
		return;
	line->stopped_ms = heard.refused_ms + clock_elapsed_ns(heard.at_ns, clock_now_ns()) / CLOCK_NS_PER_MS;
}

/*
 * Returns the milliseconds from the last sign that a primary was at work until "now", for a change of which
 * describe_end() cannot tell the time without writes.  "last_line" is the latest change so far, and "committed_at" the
 * time of the last commit that was replayed, or 0.
 *
 * A primary makes checkpoints also while it refuses writes.  So one counts only for lack of a commit, a datagram
 * and a pause, and not if it is of a later term than that line's, in which no primary has accepted writes.
 */
static int64
estimate_stop(const PrimaryChange *last_line, TimestampTz committed_at, TimestampTz now)
{
	TimestampTz worked_at = Max(last_line->changed_at, committed_at);
	const PrimaryChange *pause = change_list_unended_pause(&shared->store.lists[LIST_OF_PAUSES]);
	HeardPrimary heard;

	if (change_try_copy(&shared->heard_changes, &heard, &shared->heard, sizeof(heard)) &&
		heard.term == last_line->term && heard.refused_ms >= 0)
		return Min(Max(now - worked_at, 0) / 1000,
				   heard.refused_ms + (int64) (clock_elapsed_ns(heard.at_ns, clock_now_ns()) / CLOCK_NS_PER_MS));
	if (pause != NULL && pause->term == last_line->term)
		worked_at = Max(worked_at, pause->changed_at);
	else if (committed_at == 0 && shared->checkpoint.ThisTimeLineID <= last_line->term)
		worked_at = Max(worked_at, time_t_to_timestamptz(shared->checkpoint.time));
	return Max(now - worked_at, 0) / 1000;
}

/*
 * Returns the timeline that has the last WAL before "timeline" begins.  That need not be the last ancestor in the
 * history file, since a timeline can be abandoned before it has any record.
 */
static TimeLineID
find_parent(TimeLineID timeline)
{
	List	   *history = readTimeLineHistory(timeline);
	const TimeLineHistoryEntry *own = linitial(history);

	return tliOfPointInHistory(own->begin - 1, history);
}

/*
 * Returns whether this node is about to be the first primary of a cluster that it has made from a copy: from data that
 * has had the primaries of another cluster, or that "pg_leaderctl recover" has just recovered.
 */
static bool
is_forced(const PrimaryChanges *list)
{
	if (list->count == 0)
		return access(RECOVERY_FILE, F_OK) == 0;
	return list->lines[list->count - 1].term < pg_atomic_read_u64(&shared->founded_term);
}

void
primary_changes_add(const RaftView *view, uint32 term)
{
	const PrimaryChanges *list = &shared->store.lists[LIST_OF_CHANGES];
	PrimaryChange line = {
		.changed_at = GetCurrentTimestamp(),
		.stopped_ms = -1,
		.term = term,
		.from.id = RAFT_NO_NODE,
		.to = own_node()
	};
	TimeLineID	parent = find_parent(term);

	for (const PrimaryChange *old = list->lines; old < list->lines + list->count; old++)
	{
		if (old->term == parent)
			line.from = old->to;
	}
	describe_end(&line, parent, view);
	if (is_forced(list))
		line.cause = CAUSE_FORCED;

	/* A force restarts the server, which may leave no sign of the last work. */
	if (line.stopped_ms < 0 && list->count > 0 && (line.cause != CAUSE_FORCED || GetLatestXTime() != 0))
		line.stopped_ms = estimate_stop(&list->lines[list->count - 1], GetLatestXTime(), line.changed_at);

	/*
	 * If PostgreSQL refuses writes on this server too, the time without
	 * writes is not over, and so is recorded as unknown.
	 */
	if (room_watch_refuses_writes())
		line.stopped_ms = -1;

	change_store_add(LIST_OF_CHANGES, &line);
	change_store_log_all();
}

/*
 * Runs after a logical message is replayed.  Stores it if it is a primary's farewell, which says why that
 * primary stops, and merges it into the history if it is one of the lists.
 */
static void
redo_message(XLogReaderState *record)
{
	const char *bytes;
	size_t		size;

	if ((bytes = wal_message_payload(record, FAREWELL_PREFIX, &size)) != NULL && size == sizeof(Farewell))
		memcpy(&shared->farewell, bytes, size);
	change_store_redo(record);
}

static void
redo_checkpoint(XLogReaderState *record)
{
	memcpy(&shared->checkpoint, XLogRecGetData(record), sizeof(CheckPoint));
}

/* ----------
 * Shared memory
 * ----------
 */

Size
primary_changes_size(void)
{
	return sizeof(SharedChanges);
}

/*
 * Runs when the postmaster gives up its shared memory, and takes no lock.  A primary that ends on purpose has left
 * these states before.  One that has crashed may be its own successor, and then has heard no resignation.
 */
static void
remember_crash(int code, Datum argument)
{
	ServerState state = shared_state->lifecycle.state;

	if (MyProcPid == PostmasterPid && (state == SERVER_PRIMARY || state == SERVER_READ_ONLY))
		(void) setenv(CRASHED_VARIABLE,
					  psprintf(UINT64_FORMAT, pg_atomic_read_u64(&shared_state->failover.granted_timeline)), 1);
}

void
primary_changes_prepare(void)
{
	bool		found;
	bool		is_sound;
	ControlFileData *control = get_controlfile(DataDir, &is_sound);

	shared = ShmemInitStruct("pg_leader primary changes", sizeof(*shared), &found);
	memset(shared, 0, sizeof(*shared));
	change_init(&shared->heard_changes);
	pg_atomic_init_u64(&shared->founded_term, 0);
	if (is_sound)
		shared->checkpoint = control->checkPointCopy;
	pfree(control);
	change_store_prepare(&shared->store);
	on_shmem_exit(remember_crash, (Datum) 0);
	redo_hook_after(REDO_LOGICAL_MESSAGE, redo_message);
	redo_hook_after(REDO_CHECKPOINT, redo_checkpoint);
}
