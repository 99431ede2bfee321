/*-------------------------------------------------------------------------
 *
 * slots.h
 *		Replication slots that follow the primary.
 *
 * PostgreSQL does not replicate slots, and its own synchronization (17 and later) needs a fixed
 * primary.  Here the slots travel in the WAL, so each standby has them as of the position that
 * it has replayed, and whichever node is elected can serve their consumers.  Only the primary's
 * pg_leader.failover_slots counts.
 *
 * On the primary, the failover worker logs a list of the slots as a logical message of no
 * database (slot_log.h; slot_list.h has the format).  A complete list, with each logical slot's
 * snapshot file, is logged when more than positions have changed, and after each checkpoint.  A
 * session that creates or drops a slot logs the list itself, and waits for a majority before
 * it answers.  The primary keeps the catalog rows that the last list needs
 * until the next one is logged, so any prefix of the WAL has valid slots.
 *
 * On a standby, the startup process makes real slots of the list, the *copies* (slot_copies.h).
 * They keep WAL as any slot does, but walsenders refuse them until the promotion.  Replay never
 * fails because of a copy: the failover worker tries again what has failed, and checks that the
 * output plugins would work here (slot_table.h).
 *
 * Base backups and pg_rewind leave out pg_replslot.  So the last complete list is also in a file
 * that they copy (slot_list.h).  A copy that is made from it can be older than the server's WAL;
 * a child of the failover worker then fetches what is missing (slot_wal.h).  While a node lacks a
 * copy or its WAL, "note" says so, and the node is the last choice as a successor.
 *
 * A mark in each slot's directory tells copies from the server's own slots (slot_table.h).
 * Before recovery, the postmaster marks those of a former primary, so that one that was never
 * copied does not pass for a slot of the present primary.
 *
 * The rest of failover calls the functions below.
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

/* ----------
 * What sessions do about replication slots
 *
 * A session that creates or drops a slot logs that, and waits for a majority, before it
 * answers.  Otherwise a failover could undo it, and a consumer that creates its slot
 * again has a gap.
 * ----------
 */

/*
 * Before anything is sent through this process's slot: refuse a standby's copy, and
 * refuse or warn of a slot that was left here; wait for the check of a logical copy's
 * files.  Checks once for each statement.
 */
extern void slot_sessions_check_use(void);

#endif							/* PG_LEADER_SLOTS_H */
