/*-------------------------------------------------------------------------
 *
 * slots.h
 *		Replication slots that follow the primary: what the rest of failover calls.
 *
 * The primary writes its slots to WAL (slot_log.h), and replay copies them (slot_copies.h).
 * Only the primary's pg_leader.failover_slots counts.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOTS_H
#define PG_LEADER_SLOTS_H

/* Postmaster: in _PG_init(), for shared memory, and before recovery changes pg_control. */
extern void slots_install(void);
extern void slots_request(void);
extern void slots_prepare(void);

/* Failover worker, in each turn; returns the milliseconds until it is due again. */
extern long slots_watch(void);

/* The same at once: before a promotion, and before a primary hands over or stops. */
extern void slots_settle(void);

#endif							/* PG_LEADER_SLOTS_H */
