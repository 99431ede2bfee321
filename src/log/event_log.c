/*-------------------------------------------------------------------------
 *
 * event_log.c
 *		The ticker's interface to the algorithm log.
 *
 * Runs in the ticker only.  It takes no locks, and makes no system calls except to read the clocks.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <time.h>

#include "guc_values.h"
#include "log/event_log.h"
#include "port/clock.h"

StaticAssertDecl(LOG_EVENT_OF_INPUT(RAFT_INPUT_KEEP_ALIVE) == LOG_EVENT_IN_KEEP_ALIVE,
				 "inputs and their events have one order");
StaticAssertDecl(LOG_REQUESTER_SIZE >= HISTORY_REQUESTER_SIZE,
				 "who has asked is logged as a whole");

LogLevel	event_log_level = LOG_LEVEL_OFF;

/*
 * The Raft core's view as of its last change.  Each line of the log takes its term, role and leader
 * from here.
 */
static RaftView seen;

/* True if "seen" holds a real view from this run of the ticker, and not just initial values. */
static bool seen_is_view;

static LogEvent event;			/* the event that is being built */

/*
 * Begins a new event in "event": fills in the fields that all events have, from the clocks and the
 * last snapshot of the Raft node's state.
 */
static void
begin_event(LogEventType type)
{
	struct timespec now;

	(void) clock_gettime(CLOCK_REALTIME, &now);
	event.type = type;
	event.wall_us = (int64) now.tv_sec * 1000000 + now.tv_nsec / 1000;
	event.clock_ns = clock_now_ns();
	event.node = guc_node_id;
	event.term = seen.term;
	event.role = seen.role;
	event.leader = seen.leader_id;
}

/*
 * Logs that a leader's lease, a node's abstention from elections after a restart (a "silence"), or
 * a failure of the storage has begun or ended.
 */
static void
put_state(LogEventType type, bool begun, uint64 until_ns)
{
	begin_event(type);
	memset(&event.of.state, 0, sizeof(event.of.state));
	event.of.state.begun = begun;
	event.of.state.until_ns = until_ns;
	logger_put(&event);
}

void
event_log_put_stop(const char *reason)
{
	begin_event(LOG_EVENT_STOP);
	strlcpy(event.of.reason, reason, sizeof(event.of.reason));
	logger_put(&event);
}

static void
put_start(const RaftConfig *config, const RaftDurable *durable)
{
	LogStart   *start = &event.of.start;

	begin_event(LOG_EVENT_START);
	start->node_count = membership_is_stored(&durable->membership) ? durable->membership.count : config->node_count;
	start->session = config->session;
	start->standing = durable->standing;
	start->vote = durable->vote;
	start->generation = durable->generation;
	strlcpy(start->cluster_name, guc_cluster_name,
			sizeof(start->cluster_name));
	logger_put(&event);
}

static void
put_settings(const RaftTimings *timings)
{
	begin_event(LOG_EVENT_SETTINGS);
	event.of.settings.timings = *timings;
	event.of.settings.level = guc_enable_log;
	logger_put(&event);
}

void
event_log_settings(const RaftNode *node, const RaftTimings *timings)
{
	if (event_log_level == LOG_LEVEL_OFF)
	{
		if (guc_enable_log == LOG_LEVEL_OFF)
			return;
		raft_view(node, &seen);
		seen_is_view = true;
	}
	if (guc_enable_log != LOG_LEVEL_OFF)
		logger_reopen();

	/*
	 * Log the settings even if they turn the log off, so that a reader knows
	 * that any later events follow a gap.
	 */
	put_settings(timings);
	event_log_level = guc_enable_log;
}

void
event_log_put_control(const ControlCall *call)
{
	LogControl *control = &event.of.control;

	begin_event(LOG_EVENT_CONTROL);
	memset(control, 0, sizeof(*control));
	control->argument = RAFT_NO_NODE;
	switch (call->request)
	{
		case CONTROL_STEP_DOWN:
			control->request = LOG_REQUEST_STEP_DOWN;
			break;
		case CONTROL_TRANSFER:
			control->request = LOG_REQUEST_TRANSFER;
			control->argument = call->argument;
			break;
		case CONTROL_FORGET_STATE:
			control->request = LOG_REQUEST_FORGET_STATE;
			break;
		case CONTROL_CHECK_SWITCHOVER:
		case CONTROL_PREPARE_SWITCHOVER:
		case CONTROL_CHANGE:
		case CONTROL_NONE:
			return;
	}
	control->result = call->result;
	strlcpy(control->requested_by, call->requested_by,
			sizeof(control->requested_by));
	logger_put(&event);
}

void
event_log_put_peer(int32 peer_id, bool lost, uint64 silent_ns)
{
	begin_event(LOG_EVENT_PEER);
	memset(&event.of.state, 0, sizeof(event.of.state));
	event.of.state.peer = peer_id;
	event.of.state.begun = lost;
	event.of.state.silent_ns = silent_ns;
	logger_put(&event);
}

void
event_log_put_membership(const RaftMembership *membership)
{
	begin_event(LOG_EVENT_MEMBERSHIP);
	event.of.membership = *membership;
	logger_put(&event);
}

/* Inputs of the Raft core */

RaftResult
event_log_init(RaftNode *node, const RaftConfig *config,
			   const RaftDurable *durable, bool confirmed, uint64 now_ns,
			   uint64 draw)
{
	RaftResult	result;

	logger_begin();
	event_log_level = guc_enable_log;
	memset(&seen, 0, sizeof(seen));
	seen.term = durable->term;
	seen.leader_id = RAFT_NO_NODE;
	seen_is_view = false;
	if (EVENT_LOG_IS_ON())
	{
		put_start(config, durable);
		put_settings(&config->timings);
	}
	event_log_membership(&durable->membership);
	if (EVENT_LOG_IS_REPLAY())
	{
		begin_event(LOG_EVENT_IN_INIT);
		event.of.init.now_ns = now_ns;
		event.of.init.draw = draw;
		event.of.init.confirmed = confirmed;
		event.of.init.config = *config;
		event.of.init.durable = *durable;
		logger_put(&event);
	}
	result = raft_init(node, config, durable, confirmed, now_ns, draw);
	event_log_result(result);
	return result;
}

/*
 * Returns whether a message is a heartbeat, a probe of whether a peer is alive, or the reply to one
 * of these.  These are exchanged all the time, so they get no SEND or RECEIVE event.
 */
static bool
is_routine(const RaftMessage *message)
{
	switch (message->type)
	{
		case RAFT_MESSAGE_HEARTBEAT:
		case RAFT_MESSAGE_HEARTBEAT_ACK:
		case RAFT_MESSAGE_PROBE:
		case RAFT_MESSAGE_PROBE_REPLY:
			return true;
		default:
			return false;
	}
}

/*
 * Logs that the state file has been written.  It is called before the Raft core learns of that, so
 * raft_ready() still returns the record that was written.
 */
static void
put_persist(const RaftNode *node, uint64 took_ns)
{
	RaftDurable durable;

	if (!raft_ready(node, &durable))
		return;
	begin_event(LOG_EVENT_PERSIST);
	event.term = durable.term;
	event.of.persist.took_ns = took_ns;
	event.of.persist.vote = durable.vote;
	event.of.persist.generation = durable.generation;
	logger_put(&event);
}

void
event_log_put_input(const RaftNode *node, const RaftInput *input)
{
	LogEventType type = LOG_EVENT_OF_INPUT(input->type);

	if (input->type == RAFT_INPUT_PERSISTED)
		put_persist(node, input->of.storage_ns);
	else if (input->type == RAFT_INPUT_MESSAGE &&
			 !is_routine(&input->of.message))
	{
		begin_event(LOG_EVENT_RECEIVE);
		event.of.message = input->of.message;
		logger_put(&event);
	}
	if (EVENT_LOG_IS_REPLAY())
	{
		begin_event(type);
		event.of.input = *input;
		if (input->type == RAFT_INPUT_MEMBERSHIP)
			event.of.offer.membership = *input->of.membership;
		logger_put(&event);
	}
}

/* Outputs of the Raft core */

void
event_log_put_result(RaftResult result)
{
	begin_event(LOG_EVENT_OUT_RESULT);
	event.of.result = result;
	logger_put(&event);
}

void
event_log_put_view(const RaftView *view)
{
	RaftView	old = seen;
	bool		is_first = !seen_is_view;
	uint64		changed = event_fields_changed(is_first ? NULL : &old, view);

	if (changed == 0)
		return;
	seen = *view;
	seen_is_view = true;
	if (EVENT_LOG_IS_REPLAY())
	{
		begin_event(LOG_EVENT_OUT_VIEW);
		event.of.view.shown = changed;
		event.of.view.view = *view;
		logger_put(&event);
	}

	/*
	 * Derive the events for the lease, and for the "silence" in which a node
	 * does not vote after a start, from this snapshot of the Raft node's
	 * state.  The Raft core has no events for these, or none with all the
	 * details.
	 */
	if (old.lease_term != 0 && view->lease_term != old.lease_term)
		put_state(LOG_EVENT_LEASE, false, 0);
	if (view->lease_term != 0 && view->lease_term != old.lease_term)
		put_state(LOG_EVENT_LEASE, true, view->lease_end_ns);
	if (is_first && view->abstains)
		put_state(LOG_EVENT_SILENCE, true, view->abstains_until_ns);
}

void
event_log_put_ready(const RaftDurable *durable)
{
	begin_event(LOG_EVENT_OUT_READY);
	event.of.durable = *durable;
	logger_put(&event);
}

/*
 * Logs an event of the Raft core, with the term, role and leader that the event itself carries.
 * One input can cause several events, each with a different state, so the last snapshot of the
 * node's state would not do.
 */
static void
put_core_event(LogEventType type, const RaftEvent *core_event)
{
	begin_event(type);
	event.term = core_event->term;
	event.role = core_event->role;
	event.leader = core_event->leader;
	event.of.event = *core_event;
	logger_put(&event);
}

void
event_log_put_event(const RaftEvent *core_event)
{
	if (EVENT_LOG_IS_REPLAY())
		put_core_event(LOG_EVENT_OUT_EVENT, core_event);

	switch (core_event->type)
	{
		case RAFT_EVENT_ROLE:
			put_core_event(LOG_EVENT_ROLE, core_event);
			break;
		case RAFT_EVENT_LEADER:
			put_core_event(LOG_EVENT_LEADER, core_event);
			break;
		case RAFT_EVENT_LEASE_BEGUN:
			break;				/* logged from the view, which has the lease's
								 * end */
		case RAFT_EVENT_STANDING:
			put_core_event(LOG_EVENT_STANDING, core_event);
			break;
		case RAFT_EVENT_SILENCE_ENDED:
			put_state(LOG_EVENT_SILENCE, false, 0);
			break;
		case RAFT_EVENT_VOTE:
			put_core_event(LOG_EVENT_VOTE, core_event);
			break;
		case RAFT_EVENT_INVARIANT:
			put_core_event(LOG_EVENT_INVARIANT, core_event);
			break;
		case RAFT_EVENT_STORAGE_FAILED:
			put_state(LOG_EVENT_STORAGE, true, 0);
			break;
		case RAFT_EVENT_STORAGE_BACK:
			put_state(LOG_EVENT_STORAGE, false, 0);
			break;
		case RAFT_EVENT_LEASE_LAPSED:
			break;				/* logged from the view, too */
	}
}

void
event_log_put_message(const RaftMessage *message)
{
	if (EVENT_LOG_IS_REPLAY())
	{
		begin_event(LOG_EVENT_OUT_MESSAGE);
		event.of.message = *message;
		logger_put(&event);
	}
	if (!is_routine(message))
	{
		begin_event(LOG_EVENT_SEND);
		event.of.message = *message;
		logger_put(&event);
	}
}
