/*-------------------------------------------------------------------------
 *
 * rewind_guard.h
 *		Refuses to be the source of a rewind that would fail or hang.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REWIND_GUARD_H
#define PG_LEADER_REWIND_GUARD_H

/* Postmaster, in _PG_init(): install the hook. */
extern void rewind_guard_install(void);

#endif							/* PG_LEADER_REWIND_GUARD_H */
