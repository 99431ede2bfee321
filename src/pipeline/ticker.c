/*-------------------------------------------------------------------------
 *
 * ticker.c
 *		The process that runs the Raft core of this node.
 *
 * drive.c feeds the core and says what it has decided.  This file carries that
 * out, and reads changed settings.  It runs in the ticker worker only, the one
 * process that touches the core and the state file (state_writes.h).  A "turn"
 * is one iteration of the main loop.  Between turns the ticker sleeps until
 * the next message or deadline; there is no fixed rate, except for a check of
 * the state file each second.
 *
 * Takes SharedState.lock to publish; publication.c says when it waits for that
 * lock.
 *
 * What must stay true: however this process exits, its lease ends first.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "auth/auth.h"
#include "common/pg_prng.h"
#include "failover/lifecycle/primary_changes.h"
#include "failover/lifecycle/primary_end.h"
#include "failover/lifecycle/startup.h"
#include "failover/peer/member_name.h"
#include "failover/replay/replay_lag.h"
#include "failover/restart/contact.h"
#include "failover/restart/restart_grant.h"
#include "failover/room/room_watch.h"
#include "failover/server/shutdown.h"
#include "failover/stream/stream.h"
#include "failover/wal/position.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "log/event_log.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "pipeline/bootstrap.h"
#include "pipeline/database.h"
#include "pipeline/drive.h"
#include "pipeline/health_watch.h"
#include "pipeline/member_request.h"
#include "pipeline/membership_addresses.h"
#include "pipeline/promotion_watch.h"
#include "pipeline/publication.h"
#include "pipeline/queues.h"
#include "pipeline/requests.h"
#include "pipeline/state_writes.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "postmaster/postmaster.h"
#include "process/worker.h"
#include "report/diagnosis.h"
#include "report/lost_peers.h"
#include "report/member_changes.h"
#include "report/server_log.h"
#include "shared/published_state.h"
#include "shared/shared_state.h"
#include "state/state_process.h"
#include "state/state_recovery.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "utils/guc.h"
#include "utils/memutils.h"

/*
 * Interval for retrying the lock on the state directory, since no event
 * reports the release of a flock().
 */
#define LOCK_RETRY_MS			100

/* If publishing was postponed because the lock was busy, the ticker retries after this time. */
#define PUBLISH_RETRY_NS		(2 * CLOCK_NS_PER_MS)

/*
 * The most events that one input can yield, which is all that the core keeps.
 * Most inputs yield none.
 */
#define EVENTS_PER_ENTRY		32

/*
 * How long a node waits after a cold start for a peer that may have newer
 * data.  This trades downtime against a rewind of that peer, during which the
 * cluster lacks a standby.
 */
#define COLD_START_WAIT_NS		(15 * CLOCK_NS_PER_S)

/* How many messages are taken from the inbox before the timers are run. */
#define MESSAGES_PER_TURN(node_count)	Max(4 * (node_count), 64)

typedef struct Ticker
{
	RaftNode   *node;
	Drive		drive;
	Queue	   *inbox;
	Queue	   *outbox;
	Queue	   *lists;
	pg_prng_state prng;
	MemoryContext turn_context; /* reset after each turn of the main loop */
	ServerLog	lines;
	HistoryWriter history;
	Contact		contact;
	List	   *member_changes; /* membership changes that are published, but
								 * not yet logged */

	bool		is_sender_gone;
	const char *stop_reason;	/* why this process exits, or NULL if it was
								 * told to or has raised some other error */
	uint64		overslept_ns;	/* how late the ticker last woke up; 0 once
								 * that is reported */
	LogLimit	overslept_limit;	/* messages about waking up late */

	Publication publication;
} Ticker;

static Ticker ticker;

static uint64
draw(void)
{
	return pg_prng_uint64(&ticker.prng);
}

static RaftResult
step_down(RaftReason reason)
{
	RaftInput	input = {RAFT_INPUT_STEP_DOWN};

	input.of.reason = reason;
	return drive_feed(&ticker.drive, &input);
}

/*
 * Exit callback: revokes the lease, records the exit in the history of events and in the log of the
 * election algorithm, and withdraws the ticker from shared memory.
 */
static void
end_at_exit(int code, Datum arg)
{
	const char *reason = ticker.stop_reason;

	if (reason == NULL)
		reason = code == 0 ? "ticker process has ended" :
			"ticker process has failed";
	drive_end(&ticker.drive);
	history_end(&ticker.history, ticker.publication.next.raft.term, reason);
	event_log_stop(reason);
	pg_atomic_write_u32(&shared_state->failover.ticker_has_led, 0);
	publication_end(&ticker.publication);
}

/*
 * SIGTERM handler.  The process that writes the state file may wait for a
 * failing disk forever, but the server's shutdown must not.  So the ticker
 * exits right from its wait for that process, where it holds nothing that the
 * exit needs; the startup process does the same from within restore_command.
 * The record may or may not be on disk, as after a crash.
 */
static void
handle_shutdown_request(SIGNAL_ARGS)
{
	if (state_process_is_waiting() && !proc_exit_inprogress && shutdown_may_exit())
		proc_exit(0);
	SignalHandlerForShutdownRequest(COMPAT_SIGNAL_ARGUMENTS);
}

/* Waits for the latch or the timeout, and exits if the postmaster has died. */
static void
wait_or_exit(long timeout_ms)
{
	int			events;

	events = WaitLatch(MyLatch,
					   WL_LATCH_SET | WL_TIMEOUT | WL_POSTMASTER_DEATH,
					   timeout_ms, PG_WAIT_EXTENSION);

	/* The exit ends the lease, and the sender process notifies the peers. */
	if (events & WL_POSTMASTER_DEATH)
	{
		ticker.stop_reason = "postmaster has died";
		proc_exit(1);
	}
	ResetLatch(MyLatch);
}

/*
 * Exits because the worker that sends datagrams, or the one that receives them, has gone.  During a
 * shutdown that is no failure; otherwise the launcher restarts all workers.
 */
static void
leave_broken_pipeline(void)
{
	if (!ShutdownRequestPending)
		ticker.stop_reason = "receiver or sender has gone";
	proc_exit(ShutdownRequestPending ? 0 : 1);
}

/*
 * DriveCalls.take: takes the next message from the receiver process, and adds what the Raft core
 * needs to know about its sender.  Returns false if there is none, or if it is withheld because a
 * new cluster is forming and the peer's WAL is not known to agree with ours.
 */
static bool
take_message(void *context, RaftMessage *message)
{
	switch (queues_receive(ticker.inbox, message))
	{
		case QUEUE_OK:
			lost_peers_heard(&ticker.contact, message->from);
			server_log_message(&ticker.lines, message);
			if (guc_failover)
			{
				database_add_confirmation(message);
				health_watch_rank(message);
			}
			if (!guc_failover || bootstrap_admit(&ticker.drive.view, message))
				return true;

			/*
			 * Withholding this message ends this iteration of the main loop,
			 * so start another at once for any messages that are waiting.
			 */
			SetLatch(MyLatch);
			break;
		case QUEUE_DETACHED:
			leave_broken_pipeline();
			break;
		case QUEUE_EMPTY:
		case QUEUE_FULL:
			break;
	}
	return false;
}

/*
 * DriveCalls.feed: adds a random number to an input of the Raft core, and records the input in the
 * log from which the core's steps can be replayed.
 */
static void
begin_input(void *context, RaftInput *input)
{
	input->draw = draw();
	event_log_input(ticker.node, input);
}

/*
 * DriveCalls.answered: logs the Raft core's result for an input, and passes an accepted message to
 * the modules that read its other fields.
 */
static void
end_input(void *context, const RaftInput *input, RaftResult result)
{
	event_log_result(result);
	if (input->type != RAFT_INPUT_MESSAGE || result != RAFT_OK)
		return;
	member_request_learn(&input->of.message);

	/*
	 * Of a peer's status, a witness needs only the leader's count of reloads,
	 * which tells name_watch() when to fetch the nodes' names again.
	 */
	if (guc_witness && input->of.message.type == RAFT_MESSAGE_HEARTBEAT && !input->of.message.stranger)
	{
		PeerStatus	status = {.conditions = input->of.message.conditions};

		peer_status_write(&shared_state->failover.status_table, input->of.message.from, status);
	}
	if (guc_failover || guc_witness)
	{
		contact_learn(&input->of.message);
		restart_grant_learn(&input->of.message);
	}
	if (!guc_failover)
		return;
	database_read_message(&input->of.message, &ticker.publication.next.committed);
	primary_end_learn(&input->of.message);
	replay_lag_learn(&input->of.message);
	health_watch_learn(&input->of.message);
	if (peer_status_learn(&shared_state->failover.status_table, &input->of.message))
		shared_state_announce_change();
}

/* DriveCalls.set_ack_target: publishes the leader to which the walreceiver may confirm WAL. */
static void
set_ack_target(void *context, const RaftAckTarget *ack_target)
{
	pg_atomic_write_u64(&shared_state->failover.incarnation, ticker.drive.view.incarnation);
	failover_state_set_ack_target(&shared_state->failover, ack_target);

	/*
	 * With a new leader, have the walreceiver report at once, since it last
	 * reported nothing and its next report may be far off.  Without one, wait
	 * until it has flushed what it has received, so that our position
	 * includes that.
	 */
	if (ack_target->term != 0)
		stream_report_again();
	else
		position_settle();
}

static void
read_data(void *context, RaftData *data)
{
	position_read(data);
}

/*
 * The callbacks for drive.c.  The first set is used without failover and on a
 * witness, where the core asks for no data.
 */
static const DriveCalls drive_calls[] = {
	{.take = take_message,.feed = begin_input,.answered = end_input},
	{.take = take_message,.feed = begin_input,.answered = end_input,
	.set_ack_target = set_ack_target,.read_data = read_data,.set_commit_rule = database_set_commit_rule}
};

/*
 * Fills in the fields of a message that the Raft core leaves to its caller, and queues the message
 * for the sender process.
 */
static void
send_message(const RaftMessage *message)
{
	RaftMessage completed = *message;

	/*
	 * Log the message as the core has made it, so that a replay of the
	 * algorithm log yields the same.
	 */
	event_log_message(message);
	completed.reads_reports = true;
	member_request_tell(&completed);
	if (guc_failover && !database_complete_message(&ticker.drive.view, &completed))
		return;
	if (guc_failover)
	{
		peer_status_tell(&shared_state->failover.status_table, &completed);
		primary_end_tell(&ticker.drive.view, &completed);
		state_writes_tell(&completed);
		replay_lag_tell(&completed);
		health_watch_tell(&completed);
	}
	if (guc_failover || guc_witness)
	{
		contact_tell(&completed);
		restart_grant_tell(&completed);
	}
	switch (queues_send(ticker.outbox, &completed))
	{
		case QUEUE_FULL:
			pg_atomic_fetch_add_u64(&shared_state->ticker.outbox_full, 1);
			break;
		case QUEUE_DETACHED:

			/*
			 * The sender process has gone.  Do not exit yet, as the changes
			 * that were just published in shared memory still have to be
			 * logged.
			 */
			ticker.is_sender_gone = true;
			break;
		case QUEUE_OK:
			counters_raise(&shared_state->ticker.outbox_max,
						   queues_depth(ticker.outbox));
			break;
		case QUEUE_EMPTY:
			break;
	}
}

/* Publishes the membership if it has changed, and records the changes in the history. */
static void
publish_members(void)
{
	const MemberList *former = membership_addresses_publish(ticker.node);
	ListCell   *cell;

	if (former == NULL)
		return;
	event_log_membership(raft_membership(ticker.node));

	/*
	 * Once a membership is first stored, any warning in the column "note"
	 * about what was found in the state file at the start is obsolete.
	 */
	if (!membership_is_stored(&former->membership))
		ticker.publication.next.state_note[0] = '\0';
	ticker.member_changes = member_changes_describe(former, members_current(), guc_node_id);
	foreach(cell, ticker.member_changes)
		history_membership(&ticker.history, ticker.drive.view.term, ((MemberChange *) lfirst(cell))->message);
}

/*
 * Publishes what the Raft core has decided to this server's processes.  Fetches the core's events
 * into "events", and returns their number.
 */
static int
publish(RaftEvent *events)
{
	const ControlCall *call = requests_current();
	int			count = 0;

	/*
	 * Publish the members first, since the sender and any sessions that are
	 * woken look up addresses there.
	 */
	publish_members();

	/*
	 * Record the events before publishing the new state, so that a session
	 * that waits for the change finds it in the history.
	 */
	while (count < EVENTS_PER_ENTRY &&
		   raft_next_event(ticker.node, &events[count]))
	{
		event_log_event(&events[count]);
		history_event(&ticker.history, &events[count++], call != NULL ? call->requested_by : NULL);
	}
	history_flush(&ticker.history);
	publication_publish(&ticker.publication, &ticker.drive.view, false);
	return count;
}

/*
 * Writes the operator's request, the membership changes and the events that belong to one input of
 * the Raft core to the server log.  This is done after all other effects of the input, which are more
 * urgent.
 */
static void
write_server_log(const RaftEvent *events, int count)
{
	if (requests_current() != NULL && !ticker.drive.is_keeping_alive)
		server_log_call(&ticker.lines, requests_current());
	member_changes_log(ticker.member_changes);
	ticker.member_changes = NIL;
	for (int i = 0; i < count; i++)
		server_log_event(&ticker.lines, ticker.node, &events[i]);
}

/*
 * Raises an error for a broken invariant of the Raft state.  The launcher then restarts the
 * election workers from the state on disk.
 */
static void
give_up(const char *broken)
{
	ticker.stop_reason = broken;
	ereport(ERROR,
			(errcode(ERRCODE_INTERNAL_ERROR),
			 errmsg("election state of node %d is inconsistent: %s",
					guc_node_id, broken),
			 errdetail("The node resigned if it was the leader, and restarts from its state file.")));
}

static void carry_out(void);

/*
 * Keeps the lease alive while a write of the state file takes long.  This runs
 * within carry_out(), and calls it again.
 */
static void
keep_alive(void)
{
	if (!drive_keep_alive(&ticker.drive))
		return;
	carry_out();
	event_log_flush();
}

/*
 * Carries out what the Raft core has decided, and what it decides on the remaining inputs of this
 * iteration of the main loop: writes the state file, publishes the state, sends messages and logs.
 */
static void
carry_out(void)
{
	const Drive *drive = &ticker.drive;
	RaftEvent	events[EVENTS_PER_ENTRY];
	int			count = 0;

	for (;;)
	{
		switch (drive_next(&ticker.drive))
		{
			case DRIVE_WRITE:
				event_log_view(&drive->view);
				event_log_ready(&drive->durable);
				state_writes_persist(&ticker.drive, keep_alive);
				break;
			case DRIVE_PUBLISH:
				event_log_view(&drive->view);
				count = publish(events);
				break;
			case DRIVE_SEND:
				send_message(&drive->message);
				break;
			case DRIVE_DONE:
				write_server_log(events, count);
				if (ticker.is_sender_gone)
					leave_broken_pipeline();
				break;
			case DRIVE_BROKEN:
				give_up(drive->fault);
				break;
			case DRIVE_IDLE:
				return;
		}
	}
}

/*
 * Passes the member lists that the receiver process has queued to the Raft core.  The main loop
 * does this before it handles messages, since a list is sent ahead of the message that needs it.
 */
static void
take_member_lists(void)
{
	static MemberList list;

	for (int i = 0; i < QUEUE_MAX_LISTS && queues_receive_list(ticker.lists, &list) == QUEUE_OK; i++)
	{
		(void) membership_addresses_offer(&ticker.drive, &list);
		carry_out();
	}
}

/* Tells the Raft core if the receiver has heard a peer from a cluster that has replaced this one. */
static void
take_departure(void)
{
	RaftInput	input = {RAFT_INPUT_DEPARTURE};

	input.of.departed = (int32) pg_atomic_exchange_u32(&shared_state->departed_peer, 0) - 1;
	if (input.of.departed == RAFT_NO_NODE)
		return;
	(void) drive_feed(&ticker.drive, &input);
	carry_out();
}

/* Publishes the Raft state in shared memory now, even if it has not changed. */
static void
publish_at_once(void)
{
	publication_publish(&ticker.publication, &ticker.drive.view, true);
}

/* Logs and publishes that the new settings conflict, so that the previous ones stay in effect. */
static void
report_conflict(const char *detail, const char *hint)
{
	ticker.publication.next.settings_in_force = false;
	strlcpy(ticker.publication.next.settings_detail, detail, SHARED_NOTE_SIZE);
	ereport(LOG,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("ignoring conflicting pg_leader settings; previous values remain in effect"),
			 errdetail("%s", detail),
			 errhint("%s", hint)));
}

/* Reloads the configuration, and gives the Raft core the new timings unless they conflict. */
static void
reload(void)
{
	RaftInput	input = {RAFT_INPUT_RECONFIGURE};
	RaftView	view;
	char	   *detail;
	char	   *hint;
	bool		was_in_force = ticker.publication.next.settings_in_force;

	ProcessConfigFile(PGC_SIGHUP);

	if (guc_read_timings(&input.of.timings, &detail, &hint))
	{
		RaftResult	result = drive_feed(&ticker.drive, &input);

		carry_out();
		if (result != RAFT_OK)
			elog(ERROR, "election state refused settings that obey the rules");
		ticker.publication.next.settings_in_force = true;
		ticker.publication.next.settings_detail[0] = '\0';
		if (!was_in_force)
			ereport(LOG,
					(errmsg("pg_leader settings no longer conflict and are in effect")));
	}
	else
		report_conflict(detail, hint);
	publish_at_once();

	/* Log the timings that the core has, since those are the ones in force. */
	raft_view(ticker.node, &view);
	event_log_settings(ticker.node, &view.timings);
}

/* Chooses the timings with which the Raft core starts. */
static void
choose_first_timings(RaftTimings *timings)
{
	char	   *detail;
	char	   *hint;

	if (guc_read_timings(timings, &detail, &hint))
	{
		ticker.publication.next.settings_in_force = true;
		return;
	}

	/*
	 * A reload has made the settings conflict.  Keep those that the previous
	 * election worker had in force, or else those of the server's start.
	 */
	if (shared_state->published.valid)
		*timings = shared_state->published.raft.timings;
	else
		*timings = guc_start_timings;

	report_conflict(detail, hint);
}

/* Opens and locks the state directory, waiting for as long as another process holds the lock. */
static void
open_state(void)
{
	LogLimit	limit = {0};
	uint64		suppressed;

	while (!state_process_open(guc_state_directory))
	{
		if (worker_may_log(&limit, clock_now_ns(), &suppressed))
			ereport(LOG,
					(errcode(ERRCODE_OBJECT_IN_USE),
					 errmsg("state directory \"%s\" is in use by another process",
							guc_state_directory),
					 errdetail("Node %d takes no part in elections until it is free.",
							   guc_node_id),
					 errhint("Each server needs a pg_leader.state_directory of its own.")));
		wait_or_exit(LOCK_RETRY_MS);
		if (ShutdownRequestPending)
			proc_exit(0);
	}
}

/* Loads the state file, initializes the Raft core, and carries out its first decisions. */
static void
start_node(uint64 session)
{
	static MemberList list;
	RaftConfig	config = {0};
	RaftDurable durable = {0};
	RaftView	view;
	StateFileStatus status;
	char		note[SHARED_NOTE_SIZE] = "";
	uint64		now_ns;
	bool		is_confirmed;

	open_state();

	/*
	 * The directory's lock makes this the only ticker (election worker) from
	 * here on.  So the parts of the shared state that only tickers write can
	 * be read without a lock.
	 */
	choose_first_timings(&config.timings);
	status = state_recovery_load(&durable, &list, note, sizeof(note));
	if (membership_is_stored(&list.membership))
		state_recovery_compare_setting(&list, ticker.publication.next.state_note, SHARED_NOTE_SIZE);
	else if (status != STATE_VALID && status != STATE_BORN)
		strlcpy(ticker.publication.next.state_note, note, SHARED_NOTE_SIZE);

	membership_addresses_begin(&list);

	/*
	 * Any state that is not valid on disk has to be written first, except on
	 * a node that knows no cluster.
	 */
	is_confirmed = status == STATE_VALID || list.membership.count == 0;
	if (guc_failover && database_is_replaced(&durable))
	{
		Lifecycle	life = lifecycle_read();

		durable.data_mark = raft_mark_of_replaced(&life.cloned_at, durable.term, &life.confirmed_before);
		durable.generation++;
		is_confirmed = false;
		ereport(LOG,
				(errmsg("data directory of node %d was replaced", guc_node_id),
				 errdetail("The node cannot be promoted before it has caught up with its leader.")));
	}

	publication_begin(&ticker.publication, ticker.node);
	config.node_id = guc_node_id;
	config.node_count = guc_peers.count;
	config.session = session;
	config.advertised_port = (uint16_t) PostPortNumber;
	config.failover = guc_failover || guc_witness;
	config.is_witness = guc_witness;
	config.tolerates_delays = config.accepts_late_answers = true;

	/*
	 * Announce that this node proves its identity with the secret when it
	 * streams WAL.  Do so even without data or failover, or else any client
	 * could stream WAL under this node's name.
	 */
	config.proves_streams = auth_enabled() ? PROOFS_FOR_ONE_USE : PROOFS_NONE;
	config.promotion_timeout_ns = promotion_watch_timeout_ns();
	if (guc_failover)
	{
		config.database = GetSystemIdentifier();
		config.waits_for_standbys = config.limits_promotions = true;
		config.cold_start_wait_ns = COLD_START_WAIT_NS;

		/*
		 * After a stall, the others get as long for an election as a leader
		 * gets for its promotion.
		 */
		if (startup_stalled_ns() != 0)
			config.yields_until_ns = Min(startup_stalled_ns(), clock_now_ns()) + config.promotion_timeout_ns;
	}

	now_ns = clock_now_ns();
	state_writes_begin(now_ns);
	if (event_log_init(ticker.node, &config, &durable, is_confirmed,
					   now_ns, draw()) != RAFT_OK)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("state file \"%s\" holds values out of range",
						state_process_path())));
	raft_view(ticker.node, &view);
	history_begin(&ticker.history, &shared_state->history, &view);
	lost_peers_begin(&ticker.contact, guc_node_id, now_ns);
	server_log_begin(&ticker.lines, ticker.node, guc_node_id, now_ns);
	carry_out();
}

/*
 * Resigns and exits, because the state file was deleted or replaced and this process could no
 * longer remember its votes.  The process that replaces this one finds that the state is lost, and
 * reports that.
 */
static void
abandon_lost_file(void)
{
	if (step_down(RAFT_REASON_STORAGE) == RAFT_OK)
		carry_out();
	publish_at_once();
	ticker.stop_reason = "state file was deleted or replaced";
	ereport(ERROR,
			(errcode(ERRCODE_DATA_CORRUPTED),
			 errmsg("state file \"%s\" was deleted or replaced while node %d was running",
					state_process_path(), guc_node_id)));
}

/* Logs the peers that have been lost, or have come back. */
static void
check_contact(uint64 now_ns)
{
	ContactChange change;

	while (lost_peers_next_change(&ticker.contact, ticker.node, now_ns, &change))
	{
		if (change.event != CONTACT_STILL_LOST)
			event_log_peer(change.peer_id, change.event == CONTACT_LOST,
						   change.silent_ns);
		server_log_contact(&ticker.lines, &change);
	}
}

/*
 * Resigns and exits because the server is shutting down.  Nothing is waited for, least of all a
 * disk: the sender process gets the same signal at the same time, and sends a resignation of its
 * own.
 */
static void
leave_orderly(void)
{
	RaftDurable durable;

	/*
	 * A primary that has already written its data for the shutdown does not
	 * resign here.  The postmaster sends its resignation when the standbys
	 * have all of its WAL.
	 */
	if (shutdown_has_closed())
		proc_exit(0);
	if (step_down(RAFT_REASON_SHUTDOWN) == RAFT_OK &&
		!raft_ready(ticker.node, &durable))
		carry_out();

	/*
	 * Exit with status 0, since with 1 the server would log this normal exit
	 * as a failure.
	 */
	proc_exit(0);
}

/*
 * Sleeps until the latch is set or the next deadline comes, and records how
 * late the ticker woke.  With "hurry", work is already waiting, so it does not
 * sleep.
 */
static void
sleep_until_needed(bool hurry)
{
	uint64		deadline_ns = state_writes_next_deadline();
	uint64		now_ns = clock_now_ns();
	long		timeout_ms;

	deadline_ns = Min(deadline_ns, raft_next_deadline(ticker.node));
	deadline_ns = Min(deadline_ns, server_log_next_deadline(&ticker.lines));
	if (ticker.publication.is_postponed)
		deadline_ns = Min(deadline_ns, now_ns + PUBLISH_RETRY_NS);
	timeout_ms = hurry ? 0 : worker_timeout_ms(now_ns, deadline_ns);
	wait_or_exit(timeout_ms);

	/*
	 * Waking after the deadline means that the machine is busy, or was
	 * suspended.
	 */
	now_ns = clock_now_ns();
	if (hurry || now_ns <= deadline_ns)
		return;
	ticker.overslept_ns = now_ns - deadline_ns;
	counters_raise(&shared_state->ticker.late_max_ns,
				   ticker.overslept_ns);
}

/*
 * Logs that this process was not scheduled for long enough to lose its lease
 * or its leader.  Without this message it would seem that the peers had been
 * silent.
 */
static void
report_oversleeping(uint64 now_ns)
{
	uint64		late_ns = ticker.overslept_ns;
	uint64		suppressed;

	ticker.overslept_ns = 0;
	if (late_ns < ticker.publication.next.raft.timings.election_timeout_min_ns ||
		!worker_may_log(&ticker.overslept_limit, now_ns, &suppressed))
		return;
	ereport(LOG,
			(errmsg("pg_leader on node %d was not scheduled for %s",
					guc_node_id, diagnosis_duration(0, late_ns)),
			 errdetail("The server or its host was stopped, or is too busy."),
			 errhint("Peers reported as silent during that time may have been healthy.")));
}

/* Main function of the ticker.  The argument is the handle of the segment with the queues. */
void
pg_leader_ticker_main(Datum main_arg)
{
	dsm_segment *segment;
	uint64		seed;

	worker_begin(WORKER_TICKER);
	pqsignal(SIGTERM, handle_shutdown_request);

	/*
	 * Call drive_begin() before anything else, since it ends any lease that
	 * this process's predecessor has left.
	 */
	ticker.node = MemoryContextAllocZero(TopMemoryContext, raft_node_size());
	drive_begin(&ticker.drive, ticker.node, &shared_state->lease, &drive_calls[guc_failover ? 1 : 0], NULL);
	before_shmem_exit(end_at_exit, (Datum) 0);

	state_process_start(shutdown_may_exit);
	segment = queues_attach(DatumGetUInt32(main_arg));
	ticker.inbox = queues_attach_reader(segment, QUEUE_INBOX);
	ticker.lists = queues_attach_reader(segment, QUEUE_LISTS);
	ticker.outbox = queues_attach_writer(segment, QUEUE_OUTBOX);
	ticker.turn_context = AllocSetContextCreate(TopMemoryContext,
												"pg_leader ticker's turn",
												ALLOCSET_DEFAULT_SIZES);
	if (!pg_strong_random(&seed, sizeof(seed)))
		ereport(ERROR,
				(errcode(ERRCODE_INTERNAL_ERROR),
				 errmsg("could not generate random numbers")));
	pg_prng_seed(&ticker.prng, seed);

	MemoryContextSwitchTo(ticker.turn_context);
	start_node(queues_session(segment));
	if (guc_failover)
		database_resume_mark(&ticker.drive, carry_out);
	for (;;)
	{
		uint64		now_ns;
		bool		more;

		if (ShutdownRequestPending && shutdown_may_exit())
			leave_orderly();
		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			reload();
		}

		take_departure();
		take_member_lists();
		drive_turn(&ticker.drive, MESSAGES_PER_TURN(ticker.drive.view.node_count), true);
		carry_out();
		more = drive_has_more(&ticker.drive);
		if (guc_failover || guc_witness)
			room_watch(&ticker.publication.next);
		if (guc_failover)
		{
			primary_changes_observe(&ticker.drive.view);
			database_tell_state(&ticker.drive, carry_out);
			if (!promotion_watch_awaits_fitter(&ticker.drive, carry_out))
				database_serve_promotion(&ticker.drive, carry_out);
			database_mark_data(&ticker.drive, carry_out);
			database_end_stall(&ticker.drive, carry_out);
			promotion_watch(&ticker.drive, carry_out);
			health_watch(&ticker.drive, carry_out, &ticker.publication.next);
			replay_lag_watch(&ticker.publication.next);
			bootstrap_report(&ticker.drive.view, ticker.publication.next.conflict_note);
		}
		requests_serve(&ticker.drive, carry_out, &ticker.lines, &ticker.history);
		if (guc_failover || guc_witness)
		{
			contact_watch(&ticker.publication.next);
			restart_grant_watch(&ticker.publication.next);
		}

		now_ns = clock_now_ns();
		state_writes_renew(&ticker.drive, now_ns);
		carry_out();
		if (!state_writes_file_is_in_place(now_ns))
			abandon_lost_file();
		ticker.publication.next.room_errno = state_process_room_errno();
		ticker.publication.next.slow_sync_ns = state_writes_slow_sync_ns(now_ns);
		check_contact(now_ns);
		server_log_observe(&ticker.lines, ticker.node, now_ns);
		report_oversleeping(now_ns);

		if (!more)
			state_writes_mirror(now_ns);

		if (queues_flush(ticker.outbox) == QUEUE_DETACHED)
			leave_broken_pipeline();
		event_log_flush();
		pg_atomic_write_u32(&shared_state->failover.ticker_has_led, ticker.drive.view.role == RAFT_LEADER);
		MemoryContextReset(ticker.turn_context);
		sleep_until_needed(more);
	}
}
