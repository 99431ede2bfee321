/*-------------------------------------------------------------------------
 *
 * standby_signal.h
 *		Keeps a member from accepting writes if it is started without pg_leader.
 *
 * Only PostgreSQL itself can see to that, so a member's data directory always has a
 * standby.signal.  On a standby it is the ordinary file.  On a primary and on a witness
 * it is a "guard", which PostgreSQL obeys at its next start, and which pg_leader takes for
 * no file at all.  A guard has one of two forms:
 *
 *	a file with GUARD_TEXT	Usually.  pg_rewind can read it, and the tools that copy files
 *							between pg_backup_start() and pg_backup_stop() skip its name.
 *	a symbolic link			While a walsender takes a base backup.  That would include a file,
 *							and a restore would never leave recovery; but it skips links.
 *
 * A promotion removes standby.signal.  Meanwhile the guard is named recovery.conf, with
 * which PostgreSQL refuses to start.  A guard is only ever replaced by a rename, under a
 * lock, so that no crash leaves a member without one.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STANDBY_SIGNAL_H
#define PG_LEADER_STANDBY_SIGNAL_H

/* Is there a standby.signal that is not a guard? */
extern bool standby_signal_is_set(void);

/* Is there one that is? */
extern bool standby_signal_is_guard(void);

/* Postmaster: makes the ordinary file, in place of any guard.  Or ereport(FATAL)s. */
extern void standby_signal_set(void);

/* Failover worker, before and after a promotion.  The first may ereport(ERROR). */
extern void standby_signal_begin_promotion(void);
extern void standby_signal_end_promotion(void);

/* Launcher: makes a guard if it is missing, or its usual form.  Returns when to call again. */
extern long standby_signal_watch(void);

/* Walsender, before it sends files. */
extern void standby_signal_hide(void);

/*
 * In _PG_init(), for a server that has the library and must not start as a standby: a
 * witness, and one that pg_upgrade or a single user runs.  The guard is back as soon as
 * replay or a transaction begins, as PostgreSQL has looked for it then.
 */
extern void standby_signal_lift(void);

/* In _PG_init() of any other member. */
extern void standby_signal_install(void);

#endif							/* PG_LEADER_STANDBY_SIGNAL_H */
