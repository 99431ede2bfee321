/*-------------------------------------------------------------------------
 *
 * abandoned.h
 *		Keeps track of the commits that go on waiting although their clients were disconnected.
 *
 * Each such commit gets a serial number, so that a session can wait for those that exist now, and for no later ones.
 * FailoverState.abandoned counts them.
 *
 * Runs in any process with transactions, and takes no lock.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ABANDONED_H
#define PG_LEADER_ABANDONED_H

/* Asks for shared memory.  The postmaster calls this in _PG_init(). */
extern void abandoned_install(void);

/* Records that the commit of this process is abandoned.  To be called before its client is told. */
extern void abandoned_begin(void);

/* Records that it has ended, and wakes the sessions that wait for it. */
extern void abandoned_end(void);

/* Returns the serial number of the commit that was abandoned last, or 0. */
extern uint64 abandoned_last(void);

/* Returns whether all commits up to that serial number have ended. */
extern bool abandoned_have_ended(uint64 last);

#endif							/* PG_LEADER_ABANDONED_H */
