/*-------------------------------------------------------------------------
 *
 * unlogged.h
 *		Finds unlogged tables, and warns that a promotion has emptied them.
 *
 * Every member starts as a standby, so even a clean restart of the primary empties the unlogged tables.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_UNLOGGED_H
#define PG_LEADER_UNLOGGED_H

/* Returns whether any database has an unlogged table or sequence.  For any process. */
extern bool unlogged_exists(void);

/*
 * Logs a warning if the promotion has emptied unlogged tables.  The failover worker calls this once the
 * primary accepts writes; only the first call does anything.
 */
extern void unlogged_warn(void);

#endif							/* PG_LEADER_UNLOGGED_H */
