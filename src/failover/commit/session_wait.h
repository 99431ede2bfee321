/*-------------------------------------------------------------------------
 *
 * session_wait.h
 *		Lets a session wait for a condition, for as long as its client does.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SESSION_WAIT_H
#define PG_LEADER_SESSION_WAIT_H

#include "storage/condition_variable.h"

/* How often a waiting process checks its condition even if nothing wakes it. */
#define SESSION_WAIT_INTERVAL_MS	100

/* Returns whether this process has a client that has closed its connection. */
extern bool session_wait_has_client_left(void);

/*
 * Sleeps until the condition is true, which "event" may announce.  The wait can be interrupted, and shows as the wait
 * event SyncRep.  The session ends if its client leaves, since the wait can last for hours, and each retry of that
 * client would take another connection.
 */
extern void session_wait_for_event(bool (*condition) (void), ConditionVariable *event);

/* The same, for a condition that shared_state_announce_change() announces. */
extern void session_wait_until(bool (*condition) (void));

#endif							/* PG_LEADER_SESSION_WAIT_H */
