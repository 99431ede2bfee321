/*-------------------------------------------------------------------------
 *
 * dismissal.h
 *		Disconnects ("dismisses") the clients of a primary that may have been replaced, so that they look
 *		for the new one.
 *
 * dismissal.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DISMISSAL_H
#define PG_LEADER_DISMISSAL_H

/*
 * For the postmaster.  dismissal_install() installs the log hook in _PG_init().  dismissal_size() returns how
 * much shared memory is needed, and dismissal_prepare() creates it.
 */
extern void dismissal_install(void);
extern Size dismissal_size(void);
extern void dismissal_prepare(void);

/*
 * Returns whether this primary has lacked its lease for so long that its clients should look for another
 * primary.  For any process; async-signal-safe.
 */
extern bool dismissal_is_due(void);

/*
 * Returns whether a session should wait for the lease, which this primary lacks, rather than fail.  That is so
 * until the primary is known to be replaced, or has lacked the lease for as long as it takes to dismiss clients.
 * A pause does not prolong this time.
 */
extern bool dismissal_lapse_is_brief(void);

/* Registers the connection of this backend or walsender, after authentication, so that it can be dismissed. */
extern void dismissal_admit(void);

/* Unregisters the connection of a process that has disconnected its client, but goes on running. */
extern void dismissal_forget(void);

/*
 * Returns how many other processes have a registered connection that counts against max_connections.  It takes no
 * lock.
 */
extern int	dismissal_count_other_clients(void);

/*
 * Enlists this session as one that needs the current primary, because it writes, or expects current data.  That
 * lasts until the session ends.  An enlisted session is disconnected as soon as dismissal is due.
 */
extern void dismissal_enlist(void);

/* Returns whether this session is enlisted. */
extern bool dismissal_is_enlisted(void);

/* Ends this session with FATAL, and tells its client to look for the primary. */
extern void dismissal_end_session(void);

/* Enlists this session before a statement that writes, and ends it with FATAL if dismissal is already due. */
extern void dismissal_check_write(void);

/*
 * Starts a timer that watches the lease, and dismisses clients when that is due, for as long as this process
 * runs.  For a worker without a database connection, because it takes over SIGALRM.
 */
extern void dismissal_watch(void);

/*
 * Tells the clients whose commits are waiting that the outcome is unknown, and disconnects the clients whose
 * processes may be unable to exit.  The failover worker calls this before the restart of a deposed primary,
 * which ends the watch and all sessions.
 */
extern void dismissal_finish(void);

#endif							/* PG_LEADER_DISMISSAL_H */
