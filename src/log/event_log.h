/*-------------------------------------------------------------------------
 *
 * event_log.h
 *		The ticker's interface to the algorithm log: which events are logged, and when.
 *
 * Only the ticker calls these functions.  It passes each input and each output of the Raft core to
 * them, so that nothing enters or leaves the core unlogged.  While pg_leader.enable_log is off, each
 * call costs only one branch.  None of them ever waits.
 *
 * An input is logged before the core gets it, so that the log has the input even if it makes the
 * process crash.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_EVENT_LOG_H
#define PG_LEADER_EVENT_LOG_H

#include "log/event_fields.h"
#include "log/logger.h"
#include "shared/control_slot.h"

/* The level of logging that is in force.  event_log_init() and event_log_settings() set it. */
extern LogLevel event_log_level;

#define EVENT_LOG_IS_ON()		unlikely(event_log_level != LOG_LEVEL_OFF)
#define EVENT_LOG_IS_REPLAY()	unlikely(event_log_level == LOG_LEVEL_REPLAY)

/* These do the work of the inline functions below, which call them only while the log is on. */
extern void event_log_put_stop(const char *reason);
extern void event_log_put_input(const RaftNode *node, const RaftInput *input);
extern void event_log_put_result(RaftResult result);
extern void event_log_put_view(const RaftView *view);
extern void event_log_put_ready(const RaftDurable *durable);
extern void event_log_put_event(const RaftEvent *event);
extern void event_log_put_message(const RaftMessage *message);
extern void event_log_put_control(const ControlCall *call);
extern void event_log_put_peer(int32 peer_id, bool lost, uint64 silent_ns);
extern void event_log_put_membership(const RaftMembership *membership);

/* Events that do not come from the Raft core */

/*
 * To be called after a reload.  Logs the settings that are in force from now on, applies a new value
 * of pg_leader.enable_log, and has the log file reopened.
 */
extern void event_log_settings(const RaftNode *node,
							   const RaftTimings *timings);

/* Logs an operator's request, with the Raft core's result for it. */
static inline void
event_log_control(const ControlCall *call)
{
	if (EVENT_LOG_IS_ON())
		event_log_put_control(call);
}

/* Logs that a peer is lost, or is back, after it was not heard for silent_ns. */
static inline void
event_log_peer(int32 peer_id, bool lost, uint64 silent_ns)
{
	if (EVENT_LOG_IS_ON())
		event_log_put_peer(peer_id, lost, silent_ns);
}

/*
 * Logs the membership, if it is a stored one.  To be called at the start, and whenever it has changed.
 */
static inline void
event_log_membership(const RaftMembership *membership)
{
	if (EVENT_LOG_IS_ON() && membership_is_stored(membership))
		event_log_put_membership(membership);
}

/*
 * Logs that the ticker is exiting.  This may be called from a signal handler, unless that has
 * interrupted another function of this file.
 */
static inline void
event_log_stop(const char *reason)
{
	if (EVENT_LOG_IS_ON())
		event_log_put_stop(reason);
}

/*
 * Hands the buffered events to the logger process.  To be called at the end of each iteration of the
 * ticker's loop.
 */
static inline void
event_log_flush(void)
{
	if (unlikely(logger_is_active))
		logger_turn(event_log_level != LOG_LEVEL_OFF);
}

/*
 * Starts the algorithm log, logs the start, and then calls raft_init() with these arguments and
 * returns its result.
 */
extern RaftResult event_log_init(RaftNode *node, const RaftConfig *config,
								 const RaftDurable *durable, bool confirmed,
								 uint64 now_ns, uint64 draw);

/* Logs an input that is about to be passed to the Raft core. */
static inline void
event_log_input(const RaftNode *node, const RaftInput *input)
{
	if (EVENT_LOG_IS_ON())
		event_log_put_input(node, input);
}

/* Logs the Raft core's result for the last input, unless that is RAFT_OK. */
static inline void
event_log_result(RaftResult result)
{
	if (EVENT_LOG_IS_REPLAY() && result != RAFT_OK)
		event_log_put_result(result);
}

/*
 * These log the outputs of the Raft core: its view, the state to be made durable, its events and its
 * messages.
 */

static inline void
event_log_view(const RaftView *view)
{
	if (EVENT_LOG_IS_ON())
		event_log_put_view(view);
}

static inline void
event_log_ready(const RaftDurable *durable)
{
	if (EVENT_LOG_IS_REPLAY())
		event_log_put_ready(durable);
}

static inline void
event_log_event(const RaftEvent *event)
{
	if (EVENT_LOG_IS_ON())
		event_log_put_event(event);
}

static inline void
event_log_message(const RaftMessage *message)
{
	if (EVENT_LOG_IS_ON())
		event_log_put_message(message);
}

#endif							/* PG_LEADER_EVENT_LOG_H */
