/*-------------------------------------------------------------------------
 *
 * unlogged.h
 *		Warns that a promotion has emptied the unlogged tables.
 *
 * Every member starts as a standby, so even a clean restart has that effect.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_UNLOGGED_H
#define PG_LEADER_UNLOGGED_H

/* Failover worker, once the primary takes writes.  Only the first call does anything. */
extern void unlogged_warn(void);

#endif							/* PG_LEADER_UNLOGGED_H */
