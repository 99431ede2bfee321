/*-------------------------------------------------------------------------
 *
 * slots.h
 *		Replication slots that follow the primary.
 *
 * PostgreSQL does not replicate slots, and its own synchronization (17 and later) needs a fixed
 * primary.  Here the slots travel in the WAL, so each standby has them as of the position that it has
 * replayed, and whichever node is elected can serve their consumers.  Only the primary's
 * pg_leader.failover_slots counts.
 *
 * On the primary, the failover worker logs a list of the slots as a logical message of no database
 * (slot_log.h; slot_list.h has the format).  A complete list, with each logical slot's snapshot file,
 * is logged when more than positions have changed, and after each checkpoint; otherwise, only the
 * positions of the slots that have moved are (slot_rules.h).  A session that creates
 * or drops a slot logs the list itself, and waits for a majority before it answers (slot_sessions.h).
 * The primary keeps the catalog rows that the last list needs until the next one is logged, so any prefix
 * of the WAL has valid slots.
 *
 * On a standby, the startup process makes real slots from the list, the *copies* (slot_copies.h).
 * They keep WAL as any slot does, but walsenders refuse them until the promotion.  Replay never fails
 * because of a copy: the failover worker retries what has failed, and checks that the output plugins
 * would work here (slot_plugins.h).  A copy is given up before its WAL fills the disk (slot_room.h).
 *
 * Base backups and pg_rewind leave out pg_replslot.  So the last complete list is also in a file that
 * they copy (slot_store.h).  A copy that is made from that file can be older than the server's WAL; a
 * child of the failover worker then fetches what is missing (slot_wal.h).  While a node lacks a copy
 * or its WAL, its note says so, and the node is the last choice as a successor.
 *
 * A small file in each slot's directory, the *label*, tells copies from the server's own slots
 * (slot_label.h).  Before recovery, the postmaster labels the slots of a former primary, so that a slot
 * that was never copied is not mistaken for one of the current primary.
 *
 * The rest of failover calls the functions below.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOTS_H
#define PG_LEADER_SLOTS_H

/*
 * The postmaster calls slots_install() from _PG_init(), slots_request() to request shared memory, and
 * slots_prepare() when that exists, before recovery changes pg_control.
 */
extern void slots_install(void);
extern void slots_request(void);
extern void slots_prepare(void);

/*
 * Logs the slots on a primary, or checks the copies on a standby, and updates the node's note.  It does
 * that twice a second, unless the server is in a state in which it must not.  The
 * failover worker calls this in each iteration of its loop.  Returns the milliseconds until the next
 * call is due.
 */
extern long slots_watch(void);

/* Does the same at once, before a promotion, and before a primary hands over or stops. */
extern void slots_settle(void);

#endif							/* PG_LEADER_SLOTS_H */
