/*-------------------------------------------------------------------------
 *
 * dismissal.h
 *		Clients leave a primary that may have been replaced.
 *
 * dismissal.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DISMISSAL_H
#define PG_LEADER_DISMISSAL_H

/* Postmaster: install the hook in _PG_init(), and later create the shared memory. */
extern void dismissal_install(void);
extern Size dismissal_size(void);
extern void dismissal_prepare(void);

/* Any process, async-signal-safe: should clients look for another primary now? */
extern bool dismissal_is_due(void);

/* Backend or walsender, after authentication: this connection can be dismissed. */
extern void dismissal_admit(void);

/* This process has disconnected its client, but goes on. */
extern void dismissal_forget(void);

/* This session has no use for a former primary, from now until it ends. */
extern void dismissal_mark(void);

/* Likewise, before a statement that writes.  Ends the session if dismissal is due. */
extern void dismissal_check_write(void);

/* A worker without a database: watch the lease for the rest of this process's life.  Takes over SIGALRM. */
extern void dismissal_watch(void);

/*
 * Failover worker, before the restart that ends the watch and all sessions: tell the clients whose
 * commits are in doubt, and disconnect those whose processes may be unable to end.
 */
extern void dismissal_finish(void);

#endif							/* PG_LEADER_DISMISSAL_H */
