/*-------------------------------------------------------------------------
 *
 * leftovers.h
 *		Removes leftover files that would stop recovery.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LEFTOVERS_H
#define PG_LEADER_LEFTOVERS_H

/* In the postmaster, before recovery begins in that data directory. */
extern void leftovers_remove(const char *directory);

#endif							/* PG_LEADER_LEFTOVERS_H */
