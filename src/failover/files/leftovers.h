/*-------------------------------------------------------------------------
 *
 * leftovers.h
 *		Removes leftover files that would stop recovery.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LEFTOVERS_H
#define PG_LEADER_LEFTOVERS_H

/*
 * Removes from the given data directory what a power failure has left and recovery cannot start with.  For the
 * postmaster, before recovery begins there.
 */
extern void leftovers_remove(const char *directory);

#endif							/* PG_LEADER_LEFTOVERS_H */
