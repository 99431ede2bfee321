/*-------------------------------------------------------------------------
 *
 * event_log.h
 *		The ticker's side of the algorithm log: what it tells, and when.
 *
 * The ticker alone uses this.  It tells each input of the core here, and drains
 * the core by functions of this file, so that nothing goes in or comes out
 * untold.  While pg_leader.enable_log is off, each call costs
 * one branch more than the core's own.  None of them ever waits.
 *
 * An input is told before it is fed: if that ends the process,
 * the log has it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_EVENT_LOG_H
#define PG_LEADER_EVENT_LOG_H

#include "log/event_fields.h"
#include "log/logger.h"
#include "shared/control_slot.h"

/* What is told now.  Changed by event_log_init() and event_log_settings(). */
extern LogLevel event_log_level;

#define EVENT_LOG_IS_ON()		unlikely(event_log_level != LOG_LEVEL_OFF)
#define EVENT_LOG_IS_REPLAY()	unlikely(event_log_level == LOG_LEVEL_REPLAY)

/* For the functions below, while the log is on. */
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

/* Not the core's: tell what else there is. */

/*
 * After a reload: these settings are in force from here on.  Those of the log
 * take effect, and its file is opened again.
 */
extern void event_log_settings(const RaftNode *node,
							   const RaftTimings *timings);

/* An operator asked for something, and the core has answered. */
static inline void
event_log_control(const ControlCall *call)
{
	if (EVENT_LOG_IS_ON())
		event_log_put_control(call);
}

/* A peer is lost, or back, which was silent for so long. */
static inline void
event_log_peer(int32 peer_id, bool lost, uint64 silent_ns)
{
	if (EVENT_LOG_IS_ON())
		event_log_put_peer(peer_id, lost, silent_ns);
}

/* The stored membership, at the start and when it has changed. */
static inline void
event_log_membership(const RaftMembership *membership)
{
	if (EVENT_LOG_IS_ON() && membership_is_stored(membership))
		event_log_put_membership(membership);
}

/* The ticker ends.  Async-signal-safe, but within another function of these. */
static inline void
event_log_stop(const char *reason)
{
	if (EVENT_LOG_IS_ON())
		event_log_put_stop(reason);
}

/* At the end of a turn: to the logger with it. */
static inline void
event_log_flush(void)
{
	if (unlikely(logger_is_active))
		logger_turn(event_log_level != LOG_LEVEL_OFF);
}

/* As raft_init(). */
extern RaftResult event_log_init(RaftNode *node, const RaftConfig *config,
								 const RaftDurable *durable, bool confirmed,
								 uint64 now_ns, uint64 draw);

/* The core is about to be fed with this. */
static inline void
event_log_input(const RaftNode *node, const RaftInput *input)
{
	if (EVENT_LOG_IS_ON())
		event_log_put_input(node, input);
}

/* What it answered. */
static inline void
event_log_result(RaftResult result)
{
	if (EVENT_LOG_IS_REPLAY() && result != RAFT_OK)
		event_log_put_result(result);
}

/* What the core has decided. */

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
