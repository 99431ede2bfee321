/*-------------------------------------------------------------------------
 *
 * start_guard.h
 *		Keeps the configuration from losing pg_leader.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_START_GUARD_H
#define PG_LEADER_START_GUARD_H

/* In _PG_init() of a member, after shared_state_install_hooks(). */
extern void start_guard_install(void);

/* Launcher, whenever it wakes up.  Returns the milliseconds until the next call is due. */
extern long start_guard_watch(void);

#endif							/* PG_LEADER_START_GUARD_H */
