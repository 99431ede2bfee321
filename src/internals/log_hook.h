/*-------------------------------------------------------------------------
 *
 * log_hook.h
 *		Lets pg_leader see, change and drop the server's messages.
 *
 * PostgreSQL calls emit_log_hook for each message that is about to go to the server log, before the client gets
 * it.  This module sets that hook once, and calls in this order:
 *
 * 1. the filters, the one that was added last first
 * 2. the hooks of the libraries that were loaded before pg_leader
 * 3. the observers
 *
 * A filter can leave out the rest of steps 1 and 2.  Callbacks may report messages of their own.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOG_HOOK_H
#define PG_LEADER_LOG_HOOK_H

/* May change the message.  Returns false to hide it from the remaining filters and from other libraries. */
typedef bool (*LogFilter) (ErrorData *message);

/* Sees each message as it will be written; output_to_server is false if the message was dropped. */
typedef void (*LogObserver) (const ErrorData *message);

/* Gets each message, and alone decides what becomes of it. */
typedef void (*LogHandler) (ErrorData *message);

extern void log_hook_add_filter(LogFilter filter);
extern void log_hook_add_observer(LogObserver observer);

/*
 * Makes the filters that are added after the first call of this function see every warning and error, whatever
 * log_min_messages says.  The log still gets only what that setting asks for.  Postmaster, in _PG_init().
 */
extern void log_hook_see_all_warnings(void);

/* Sets the least level of the messages that this process passes to the hook, and returns the former one. */
extern int	log_hook_replace_level(int level);

/*
 * Puts "handler", which may be NULL, in the place of all callbacks of this
 * process, those of other libraries included.  Returns the previous handler;
 * passing that to another call restores them.
 */
extern LogHandler log_hook_replace(LogHandler handler);

#endif							/* PG_LEADER_LOG_HOOK_H */
