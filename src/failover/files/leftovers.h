/*-------------------------------------------------------------------------
 *
 * leftovers.h
 *		Removes leftover files that would stop or mislead recovery.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LEFTOVERS_H
#define PG_LEADER_LEFTOVERS_H

/* In the postmaster, before recovery begins in that data directory. */
extern void leftovers_remove(const char *directory);

/* Postmaster, in _PG_init(). */
extern void prepared_replay_install(void);

#endif							/* PG_LEADER_LEFTOVERS_H */
