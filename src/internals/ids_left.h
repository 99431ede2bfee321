/*-------------------------------------------------------------------------
 *
 * ids_left.h
 *		How many transaction IDs and multixact IDs a primary has left.
 *
 * PostgreSQL stops assigning either kind shortly before it would wrap around, until VACUUM has
 * frozen the oldest rows.  A standby has the same IDs, so no failover helps.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_IDS_LEFT_H
#define PG_LEADER_IDS_LEFT_H

/* How many more IDs PostgreSQL will assign. */
typedef struct IdsLeft
{
	bool		is_known;		/* only on a primary */
	uint32		transactions;
	uint32		multixacts;
} IdsLeft;

/*
 * Reads both numbers, in any process with shared memory.  PostgreSQL holds the locks of these counters across I/O, so
 * the function does not wait: if a lock is taken, it returns false, and leaves "ids" as it is.
 */
extern bool ids_left_read(IdsLeft *ids);

#endif							/* PG_LEADER_IDS_LEFT_H */
