/*-------------------------------------------------------------------------
 *
 * slot_table.h
 *		Reads and changes this server's replication slots as the entries of a list, and handles their
 *		snapshot files.
 *
 * The functions that change a slot can raise errors; server_slot_attempt() catches them.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_TABLE_H
#define PG_LEADER_SLOT_TABLE_H

#include "failover/slots/slot_list.h"

/*
 * The name of the temporary slot that keeps the catalog rows which the standbys' copies of the slots
 * need.
 */
#define SLOT_HOLD_NAME		"pg_leader_catalog"

/*
 * The name of the slot that keeps WAL for the members and for the archive.  No client streams through this slot.  It
 * is temporary, so it is gone after a restart, and never outlasts pg_leader.
 */
#define WAL_SLOT_NAME		"pg_leader"

/* Returns a list of this server's persistent slots, without snapshots. */
extern SlotList slot_table_read(void);

/* Returns a list of all slots of this server, including the temporary ones. */
extern SlotList slot_table_read_all(void);

/* Reads the slot of that name into *entry.  Returns false if there is no such slot. */
extern bool slot_table_find(const char *name, SlotEntry *entry);

/* Returns whether a consumer is using the slot. */
extern bool slot_table_is_active(const char *name);

/* Returns whether PostgreSQL's own sync_replication_slots has created the slot. */
extern bool slot_table_is_synced(const char *name);

/*
 * Creates a persistent slot from an entry.  "prepare" is called when the slot's directory exists, but
 * before the slot becomes persistent.  The restart_lsn is set only in memory, and the next checkpoint
 * or restartpoint saves it.
 */
extern void slot_table_create(const SlotEntry *entry, void (*prepare) (const char *name));

/* Drops a slot.  If that raises an error, the slot is left invalidated. */
extern void slot_table_drop(const char *name);

/*
 * slot_table_update() sets a slot's fields to those of the entry, and slot_table_invalidate()
 * invalidates a slot.  Both change it only in memory, and the next checkpoint or restartpoint saves
 * it.  They raise no errors.
 */
extern void slot_table_update(const SlotEntry *entry);
extern void slot_table_invalidate(const char *name);

/*
 * Returns the oldest catalog_xmin of the valid slots in the list, or InvalidTransactionId if none has
 * one.
 */
extern TransactionId slot_table_oldest_xmin(const SlotList *list);

/*
 * slot_table_hold() keeps the catalog rows from that transaction on, or none if the ID is invalid.  It
 * uses the slot SLOT_HOLD_NAME, which it creates if necessary.  slot_table_drop_hold() drops that
 * slot.
 */
extern void slot_table_hold(TransactionId catalog_xmin);
extern void slot_table_drop_hold(void);

/*
 * Like slot_table_read(), but also keeps the catalog rows that the returned slots need, in addition to
 * those that are kept already.
 */
extern SlotList slot_table_read_and_hold(void);

/*
 * Reads the file in pg_logical/snapshots for the slot's restart_lsn into slot->snapshot.  Returns
 * false if there is no such file.
 */
extern bool slot_table_read_snapshot(ListedSlot *slot);

/* Durably writes the slot's snapshot to pg_logical/snapshots, unless it has none or the file exists. */
extern void slot_table_write_snapshot(const ListedSlot *slot);

#endif							/* PG_LEADER_SLOT_TABLE_H */
