/*-------------------------------------------------------------------------
 *
 * drive.c
 *		Feeds the core and drains it, in the order on which the proofs rest.
 *
 * Runs in the ticker, and in the simulator (src/test/sim).  It uses nothing
 * but the clock, the lease cell and the caller's callbacks.
 *
 * The ticker is the one process that runs the core.  After each input,
 * drive_next() withdraws the lease and the standby's permission to confirm WAL
 * if they have ended, then reads the WAL position, then has the state file
 * written, and only then lets messages leave.  The callback set_ack_target()
 * returns when the walreceiver is sure to see the new target, and the ticker
 * calls drive_written() only when the file is synced.
 *
 * During a write that changes neither term nor vote, the core still gives out
 * heartbeats and their answers, which report only what is durable already.  It
 * holds all other messages back until drive_written().
 *
 * The lease is the time for which a majority has promised to elect no other
 * node.  A commit that waits for a quorum is safe without it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "pipeline/drive.h"
#include "port/clock.h"

/*
 * During a write, the inbox is polled this many times per heartbeat interval,
 * for at most this many messages each time.
 */
#define KEEP_ALIVES_PER_HEARTBEAT	4
#define KEEP_ALIVE_MESSAGES			(4 * RAFT_MAX_NODES)

typedef enum DrivePhase
{
	PHASE_FED = 0,				/* the core was fed, and may have decided
								 * something */
	PHASE_WRITING,				/* the caller is making the record durable */
	PHASE_TELLING,				/* the record is durable and the lease up to
								 * date; messages may leave */
	PHASE_DRAINED				/* the next input may be fed */
} DrivePhase;

void
drive_begin(Drive *drive, RaftNode *node, LeaseCell *lease,
			const DriveCalls *calls, void *context)
{
	lease_cell_clear(lease);
	memset(drive, 0, sizeof(*drive));
	drive->node = node;
	drive->lease = lease;
	drive->calls = calls;
	drive->context = context;
	drive->phase = PHASE_FED;
	drive->confirms.leader = RAFT_NO_NODE;
	if (calls->set_ack_target != NULL)
		calls->set_ack_target(context, &drive->confirms);
}

void
drive_turn(Drive *drive, int messages, bool always_tick)
{
	drive->messages_left = messages;
	drive->is_tick_due = true;
	drive->always_tick = always_tick;
}

RaftResult
drive_feed(Drive *drive, RaftInput *input)
{
	RaftResult	result;

	input->now_ns = clock_now_ns();
	drive->calls->feed(drive->context, input);
	result = raft_step(drive->node, input);
	drive->calls->answered(drive->context, input, result);
	if (result == RAFT_NOT_DRAINED)
		drive->fault = "election state was not drained";
	drive->phase = PHASE_FED;
	return result;
}

/*
 * Removes the lease from shared memory, unless the latest snapshot of the Raft state (the view)
 * still has that lease or a longer one.  If the view has no lease of that term any more, the term
 * is revoked permanently.
 */
static void
lower_lease(Drive *drive)
{
	const RaftView *view = &drive->view;

	if (drive->raised_term == 0)
		return;
	if (view->lease_term == drive->raised_term &&
		view->lease_end_ns >= drive->raised_end_ns)
		return;

	lease_cell_clear(drive->lease);
	if (view->lease_term != drive->raised_term)
		lease_cell_revoke(drive->lease, drive->raised_term);
	drive->raised_term = 0;
	drive->raised_end_ns = 0;
}

/*
 * Copies the lease from the latest snapshot of the Raft state (the view) into shared memory, unless
 * there is none or shared memory is up to date.
 */
static void
raise_lease(Drive *drive)
{
	const RaftView *view = &drive->view;

	if (view->lease_term == 0 || view->lease_end_ns == 0)
		return;
	if (view->lease_term == drive->raised_term &&
		view->lease_end_ns == drive->raised_end_ns)
		return;
	lease_cell_raise(drive->lease, view->lease_term, view->lease_end_ns);
	drive->raised_term = view->lease_term;
	drive->raised_end_ns = view->lease_end_ns;
}

/*
 * Takes a new snapshot of the Raft state (the view), and withdraws what that state no longer
 * grants: the lease, and the standby's permission to confirm WAL.  This has to come before any
 * write of the state file.  A new permission may be granted here too, because its term is durable
 * by the time the view has it.
 */
static void
withdraw_ended_permissions(Drive *drive)
{
	const RaftAckTarget *confirms = &drive->view.confirms;

	raft_view(drive->node, &drive->view);
	lower_lease(drive);
	if (confirms->term == drive->confirms.term &&
		confirms->leader == drive->confirms.leader)
		return;
	drive->confirms = *confirms;
	drive->calls->set_ack_target(drive->context, confirms);
}

static void
enforce_commit_rule(Drive *drive)
{
	RaftCommitRule rule;

	if (drive->view.role != RAFT_LEADER || drive->view.commit_epoch == drive->commit_epoch ||
		drive->calls->set_commit_rule == NULL)
		return;
	drive->commit_epoch = drive->view.commit_epoch;
	raft_commit_rule(drive->node, &rule);
	drive->calls->set_commit_rule(drive->context, &rule);
}

/* If an invariant of the Raft state is broken, sets drive->fault and revokes the lease. */
static void
check_invariants(Drive *drive)
{
	if (drive->fault == NULL)
		drive->fault = raft_check(drive->node);
	if (drive->fault != NULL)
		drive_end(drive);
}

/* Returns whether the core has asked.  A permission to confirm WAL that has ended must be withdrawn by now. */
static bool
feed_data_if_asked(Drive *drive)
{
	RaftInput	input;

	if (!raft_asks_data(drive->node))
		return false;
	Assert(drive->confirms.term == drive->view.confirms.term);
	input.type = RAFT_INPUT_DATA;
	drive->calls->read_data(drive->context, &input.of.data);
	(void) drive_feed(drive, &input);
	return true;
}

/*
 * Returns DRIVE_WRITE if the Raft core has a state record to be written, unless a write is already
 * under way.  Otherwise extends the lease in shared memory, and returns DRIVE_PUBLISH.
 */
static DriveStep
carry_out_decision(Drive *drive)
{
	if (!drive->is_keeping_alive && raft_ready(drive->node, &drive->durable))
	{
		drive->phase = PHASE_WRITING;
		return DRIVE_WRITE;
	}
	raise_lease(drive);
	drive->phase = PHASE_TELLING;
	return DRIVE_PUBLISH;
}

static void
forget_deferred(Drive *drive, int place)
{
	drive->deferred_count--;
	memmove(&drive->deferred[place], &drive->deferred[place + 1],
			(drive->deferred_count - place) * sizeof(RaftMessage));
}

/*
 * Keeps a message until the present write of the state file has ended.  It replaces an earlier one
 * of the same type and sender, since requests are repeated many times during a write and only the
 * last is needed.
 */
static void
defer_message(Drive *drive, const RaftMessage *message)
{
	for (int i = drive->deferred_count - 1; i >= 0; i--)
	{
		if (drive->deferred[i].from == message->from && drive->deferred[i].type == message->type)
			forget_deferred(drive, i);
	}
	if (drive->deferred_count == DRIVE_DEFERRED_MESSAGES)
		forget_deferred(drive, 0);
	drive->deferred[drive->deferred_count++] = *message;
}

/*
 * Takes the oldest message that was put aside during a write of the state file, or else a newly
 * received one.  Returns false if there is none.
 */
static bool
take_message(Drive *drive, RaftMessage *message)
{
	if (drive->deferred_count == 0)
		return drive->calls->take(drive->context, message);
	*message = drive->deferred[0];
	forget_deferred(drive, 0);
	return true;
}

/*
 * During a write of the state file, passes the next message that keeps the lease alive to the Raft
 * core, and puts all others aside.  When no message is left, passes KEEP_ALIVE, which lets a leader
 * send its heartbeats.  Returns false once that has been done.
 */
static bool
feed_keep_alive(Drive *drive)
{
	RaftInput	input = {RAFT_INPUT_MESSAGE};

	if (drive->keep_alive_left < 0 || !raft_keeps_alive(drive->node))
		return false;
	while (drive->keep_alive_left > 0)
	{
		if (!drive->calls->take(drive->context, &input.of.message))
			break;
		drive->keep_alive_left--;
		if (raft_is_keep_alive(drive->node, &input.of.message))
		{
			(void) drive_feed(drive, &input);
			return true;
		}
		defer_message(drive, &input.of.message);
	}
	drive->keep_alive_left = -1;
	memset(&input, 0, sizeof(input));
	input.type = RAFT_INPUT_KEEP_ALIVE;
	if (drive->view.role == RAFT_LEADER && drive->view.data.state != RAFT_DATA_NONE)
		drive->calls->read_data(drive->context, &input.of.data);
	(void) drive_feed(drive, &input);
	return true;
}

/*
 * Passes the next input of this iteration of the main loop to the Raft core: first the messages,
 * then a tick.  Returns false if none is left.
 */
static bool
feed_next(Drive *drive)
{
	RaftInput	input;

	if (drive->messages_left > 0)
	{
		if (take_message(drive, &input.of.message))
		{
			drive->messages_left--;
			input.type = RAFT_INPUT_MESSAGE;
			(void) drive_feed(drive, &input);
			return true;
		}
		drive->messages_left = -1;
	}
	if (!drive->is_tick_due)
		return false;
	drive->is_tick_due = false;
	if (!drive->always_tick &&
		clock_now_ns() < raft_next_deadline(drive->node))
		return false;
	input.type = RAFT_INPUT_TICK;
	(void) drive_feed(drive, &input);
	return true;
}

DriveStep
drive_next(Drive *drive)
{
	for (;;)
	{
		switch ((DrivePhase) drive->phase)
		{
			case PHASE_FED:
				check_invariants(drive);
				if (drive->fault != NULL)
					return DRIVE_BROKEN;
				withdraw_ended_permissions(drive);
				enforce_commit_rule(drive);
				if (feed_data_if_asked(drive))
					break;
				return carry_out_decision(drive);
			case PHASE_WRITING:
				return DRIVE_WRITE;
			case PHASE_TELLING:
				if (raft_next_message(drive->node, &drive->message))
					return DRIVE_SEND;
				drive->phase = PHASE_DRAINED;
				return DRIVE_DONE;
			case PHASE_DRAINED:
				if (drive->is_keeping_alive ? feed_keep_alive(drive) : feed_next(drive))
					break;
				if (drive->is_keeping_alive)
					drive->phase = PHASE_WRITING;
				drive->is_keeping_alive = false;
				return DRIVE_IDLE;
		}
	}
}

bool
drive_keep_alive(Drive *drive)
{
	Assert(drive->phase == PHASE_WRITING);
	if (!raft_keeps_alive(drive->node))
		return false;
	drive->is_keeping_alive = true;
	drive->keep_alive_left = KEEP_ALIVE_MESSAGES;
	drive->phase = PHASE_DRAINED;
	return true;
}

uint64
drive_keep_alive_interval_ns(const Drive *drive)
{
	return drive->view.timings.heartbeat_interval_ns / KEEP_ALIVES_PER_HEARTBEAT;
}

void
drive_written(Drive *drive, uint64 took_ns)
{
	RaftInput	input;

	Assert(drive->phase == PHASE_WRITING);
	input.type = RAFT_INPUT_PERSISTED;
	input.of.storage_ns = took_ns;
	(void) drive_feed(drive, &input);
}

void
drive_write_failed(Drive *drive)
{
	RaftInput	input;

	Assert(drive->phase == PHASE_WRITING);
	input.type = RAFT_INPUT_PERSIST_FAILED;
	(void) drive_feed(drive, &input);
}

bool
drive_renew(Drive *drive, RaftDurable *record)
{
	RaftInput	input;

	input.type = RAFT_INPUT_RENEW;
	if (!raft_wants_renewal(drive->node))
		return false;
	if (drive_feed(drive, &input) != RAFT_OK)
		return false;
	raft_renewal(drive->node, record);
	return true;
}

void
drive_renewed(Drive *drive)
{
	RaftInput	input;

	input.type = RAFT_INPUT_RENEWED;
	(void) drive_feed(drive, &input);
}

bool
drive_has_more(const Drive *drive)
{
	return drive->messages_left == 0 || drive->deferred_count > 0;
}

void
drive_end(Drive *drive)
{
	lease_cell_revoke(drive->lease, lease_cell_term(drive->lease));
}
