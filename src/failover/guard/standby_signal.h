/*-------------------------------------------------------------------------
 *
 * standby_signal.h
 *		Keeps a member from accepting writes if it is started without pg_leader.
 *
 * Only PostgreSQL itself can ensure that, so a member's data directory always has a
 * standby.signal.  On a standby it is the ordinary file.  On a primary and on a witness
 * it is a "guard", which PostgreSQL obeys at its next start, and which pg_leader treats as
 * if the file were absent.  A guard has one of three forms:
 *
 *	a file with GUARD_TEXT	Usually.  pg_rewind can read it, and the tools that copy files
 *							between pg_backup_start() and pg_backup_stop() skip its name.
 *	a symbolic link			While a walsender takes a base backup.  The backup would include a
 *							file, and its restore would never leave recovery; but it skips links.
 *							A clone for another node needs no link, as it becomes a standby.
 *	a socket				Instead of the link, while one of those tools runs too.  pgBackRest
 *							would record a link, but skips a socket, as a base backup does.
 *							pg_rewind cannot read it, so a rewind waits (file_obstacles.c).
 *
 * A promotion removes standby.signal.  Meanwhile the guard is named recovery.conf, with
 * which PostgreSQL refuses to start.  A guard is only ever replaced by a rename, under a
 * lock, so that no crash leaves a member without one.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STANDBY_SIGNAL_H
#define PG_LEADER_STANDBY_SIGNAL_H

/* Returns whether standby.signal exists as the ordinary file of a standby, and not as a guard. */
extern bool standby_signal_is_set(void);

/* Returns whether standby.signal is a guard, which only keeps a start without pg_leader from accepting writes. */
extern bool standby_signal_is_guard(void);

/*
 * Durably creates the ordinary standby.signal, and removes any guard. ereport(FATAL)s on failure.  For the
 * postmaster.
 */
extern void standby_signal_set(void);

/*
 * The failover worker calls these before and after a promotion, which removes standby.signal.  The first
 * creates a guard named recovery.conf, and may ereport(ERROR).  The second renames that guard to
 * standby.signal.
 */
extern void standby_signal_begin_promotion(void);
extern void standby_signal_end_promotion(void);

/*
 * On a server that is not in recovery, creates the guard if it is missing, and gives it the form that suits
 * the running backups.  Returns the milliseconds until the next call is due.  For the launcher.
 */
extern long standby_signal_watch(void);

/*
 * Turns the guard into a symbolic link or a socket, which a base backup skips.  A walsender calls this before
 * it sends files.
 */
extern void standby_signal_hide(void);

/*
 * Arranges for the guard to be removed just before PostgreSQL looks for standby.signal.  To be called in
 * _PG_init() of a server that has the library but must not start as a standby: a witness, and a server that
 * is run by pg_upgrade or in single-user mode.  The guard is put back as soon as replay or a transaction
 * begins, since PostgreSQL has looked for the file by then.
 */
extern void standby_signal_lift(void);

/* Installs the hooks that adapt the form of the guard to backups.  For _PG_init() of a member with data. */
extern void standby_signal_install(void);

#endif							/* PG_LEADER_STANDBY_SIGNAL_H */
