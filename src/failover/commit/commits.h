/*-------------------------------------------------------------------------
 *
 * commits.h
 *		Keeps clients from being told of a commit that a later primary might not have.
 *
 * commits.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_COMMITS_H
#define PG_LEADER_COMMITS_H

/* Installs the hooks that make each commit wait for a quorum.  The postmaster calls this in _PG_init(). */
extern void commits_install(void);

/*
 * Notes that a statement of this transaction writes, so that its commit waits for the lease even if it leaves no
 * WAL, as with an unlogged or a foreign table, a sequence or NOTIFY.  Raises a deferred cancel (late_cancel.h).
 */
extern void commits_observe_write(void);

/*
 * Waits while this primary lacks its lease, but only as long as dismissal_lapse_is_brief() is true.  The wait can
 * be interrupted.
 */
extern void commits_await_brief_lapse(void);

/*
 * Declares that this background worker passes on nothing that it reads, and writes nothing that a failover has
 * to preserve.  Like those of autovacuum, its transactions then neither need the lease nor wait for a quorum.
 */
extern void commits_exempt_worker(void);

/*
 * Does the same for the current transaction of a backend, and returns true.  Returns false instead if the
 * transaction has read or written anything.  The caller has to ensure that it ends after one statement.
 */
extern bool commits_exempt_transaction(void);

/*
 * To be called before and after COMMIT PREPARED and ROLLBACK PREPARED, to make them wait for a quorum.  The
 * transaction callbacks do not cover them, as they do not commit the session's own transaction.  The first
 * function waits for the lease, and raises an error if this server ceases to be the primary instead.
 */
extern void commits_begin_second_phase(void);
extern void commits_end_second_phase(void);

#endif							/* PG_LEADER_COMMITS_H */
