/*-------------------------------------------------------------------------
 *
 * commits.h
 *		What clients are told of their commits: nothing that a later primary may
 *		not know.
 *
 * commits.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_COMMITS_H
#define PG_LEADER_COMMITS_H

/* Postmaster, in _PG_init(): have the server's processes do so. */
extern void commits_install(void);

/*
 * Before a statement that reads or writes what clients have stored: wait until
 * nothing of it can be lost.  The transaction's end will wait likewise.
 */
extern void commits_await_certainty(void);

/*
 * Wait until the commits whose clients were disconnected have become visible.  These
 * clients are going to look for them; and each further commit would occupy another
 * process that cannot be ended.
 */
extern void commits_await_abandoned(void);

/*
 * Around COMMIT PREPARED and ROLLBACK PREPARED, which are no commits of their own
 * transaction.  The first refuses with an error.
 */
extern void commits_begin_second_phase(void);
extern void commits_end_second_phase(void);

#endif							/* PG_LEADER_COMMITS_H */
