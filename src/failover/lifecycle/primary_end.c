/*-------------------------------------------------------------------------
 *
 * primary_end.c
 *		Tells the next primary why and when the old one has stopped.
 *
 * The new primary learns that in two ways:
 *
 * - Heartbeats and resignations say for how long their sender has refused writes, and a
 *   resignation says why.  That needs no disk, which may be what has failed.  Only durations
 *   are sent, so the hosts' clocks need not agree.
 * - The name of a switchover's requester does not fit into a datagram, and the resignation after a
 *   shutdown is signed in advance (pipeline/exit_resignation.h), so it cannot name its cause.  These
 *   two facts go into a "farewell" record in the WAL, all of which the successor has in both cases.
 *
 * Either source counts only if it is about the timeline that the new primary continues.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "failover/lifecycle/change_store.h"
#include "failover/lifecycle/primary_end.h"
#include "failover/lifecycle/write_pauses.h"
#include "failover/wal/wal_message.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"

/* The prefix of a Farewell in the WAL.  If its layout is ever changed, it needs a new prefix. */
#define FAREWELL_PREFIX		"pg_leader farewell"

/* This environment variable carries the term of a primary that has crashed across its restart in place. */
#define CRASHED_VARIABLE	"PG_LEADER_CRASHED"

/*
 * If this node has not heard from the old primary for more than this many election timeouts, it may have been
 * cut off itself.  It then cannot tell when writes stopped.
 */
#define SILENT_TIMEOUTS		4

static PrimaryEnd *known = NULL;

/* ----------
 * Datagrams
 * ----------
 */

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
primary_end_tell(const RaftView *view, RaftMessage *message)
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
	write_pauses_observe(view);

	/*
	 * Report how long ago writes stopped, except after a resignation because
	 * replication has stalled, or because clients cannot be served.  In those
	 * two cases the server has accepted writes for a while without completing
	 * them, so the time would be misleading.
	 */
	if (write_pauses_accepted_ns() != 0 && cause != CAUSE_STALLED && cause != CAUSE_UNHEALTHY)
	{
		message->of_leader.tells_refusal = true;
		message->of_leader.refused_ms = (clock_now_ns() - write_pauses_accepted_ns()) / CLOCK_NS_PER_MS;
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
	change_begin(&known->heard_changes);
	known->heard = *heard;
	change_end(&known->heard_changes);
}

void
primary_end_learn(const RaftMessage *message)
{
	HeardPrimary heard = known->heard;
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
primary_end_log_request(uint64 call_number)
{
	ControlSlot *slot = &shared_state->control;
	ControlRequester requester;
	bool		is_known = change_try_copy(&slot->requester_changes, &requester, &slot->requester, sizeof(requester));

	log_farewell(CAUSE_REQUEST, is_known && requester.number == call_number ? requester.words : "");
}

void
primary_end_log_shutdown(void)
{
	change_store_log_pauses(true);
	log_farewell(CAUSE_SHUTDOWN, "");
}

void
primary_end_redo(XLogReaderState *record)
{
	size_t		size;
	const char *bytes = wal_message_payload(record, FAREWELL_PREFIX, &size);

	if (bytes != NULL && size == sizeof(Farewell))
		memcpy(&known->farewell, bytes, size);
}

/* ----------
 * What the next primary concludes
 * ----------
 */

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

/* Returns the term in which this server has last crashed as the primary, and then restarted in place; or 0. */
static TimeLineID
crashed_term(void)
{
	const char *text = getenv(CRASHED_VARIABLE);

	return text != NULL ? (TimeLineID) strtoul(text, NULL, 10) : 0;
}

void
primary_end_describe(PrimaryChange *line, TimeLineID parent, const RaftView *view)
{
	const Farewell *farewell = &known->farewell;
	HeardPrimary heard;

	if (!change_try_copy(&known->heard_changes, &heard, &known->heard, sizeof(heard)))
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

int64
primary_end_stopped_ms(uint64 term)
{
	HeardPrimary heard;

	if (!change_try_copy(&known->heard_changes, &heard, &known->heard, sizeof(heard)) || heard.term != term ||
		heard.refused_ms < 0)
		return -1;
	return heard.refused_ms + (int64) (clock_elapsed_ns(heard.at_ns, clock_now_ns()) / CLOCK_NS_PER_MS);
}

void
primary_end_prepare(PrimaryEnd *memory)
{
	known = memory;
	change_init(&known->heard_changes);
	on_shmem_exit(remember_crash, (Datum) 0);
}
