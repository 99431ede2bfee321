/*-------------------------------------------------------------------------
 *
 * configuration_guard.h
 *		Keeps a member's configuration from losing pg_leader.
 *
 * ALTER SYSTEM refuses such a change.  One that is made in the files, as when a tool
 * overwrites postgresql.conf, shows in "note".  A reload would then reset the login for
 * replication and all of pg_leader's settings, so the server ignores reloads until the
 * files are corrected.
 *
 * PostgreSQL has no hook for that, but only the postmaster passes SIGHUP on.  Its signal
 * handler cannot read files, so it asks the launcher, and waits for the answer: a client
 * that connects after a reload expects the new configuration.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONFIGURATION_GUARD_H
#define PG_LEADER_CONFIGURATION_GUARD_H

/* In _PG_init() of a member, after shared_state_install_hooks(). */
extern void configuration_guard_install(void);

/* Launcher, whenever it wakes up.  Returns the milliseconds until the next call is due. */
extern long configuration_guard_watch(void);

#endif							/* PG_LEADER_CONFIGURATION_GUARD_H */
