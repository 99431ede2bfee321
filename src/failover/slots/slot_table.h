/*-------------------------------------------------------------------------
 *
 * slot_table.h
 *		Reads and changes this server's replication slots as the entries of a list, and handles their
 *		files.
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

/*
 * Where a slot of this server comes from, as a small file in the slot's directory, its *mark*, records
 * it.
 */
typedef enum SlotMark
{
	SLOT_OWN,					/* created on this server, in its current role */
	SLOT_COPY,					/* listed in WAL; on a standby, replay
								 * maintains it */
	SLOT_FORMER,				/* an unlisted slot from when this server was
								 * the primary, and no other primary has
								 * followed */
	SLOT_LEFT					/* the same, but another node has been the
								 * primary since */
} SlotMark;

/* The functions for marks raise an error if a file cannot be read or written. */

/*
 * Returns where the slot of that name comes from.  It may be called only after recovery has begun, as
 * it needs the current timeline.
 */
extern SlotMark slot_table_get_mark(const char *name);

static inline bool
slot_table_is_left(const char *name)
{
	return slot_table_get_mark(name) == SLOT_LEFT;
}

extern void slot_table_mark_copy(const char *name);
extern void slot_table_mark_own(const char *name);

/*
 * If this server last ran as a primary, marks its unlisted slots with the timeline that it had.  The
 * postmaster calls this before recovery changes pg_control.
 */
extern void slot_table_mark_former(void);

/* ----------
 * Whether this server can use the output plugin of a logical slot
 *
 * The library is searched for, but not loaded, because its code must not run in the failover worker.
 *
 * The check uses the server's settings, although a consumer's role or database may have others.  Those
 * are the same on all nodes, so a fault counts only if the primary does not have it too.
 * ----------
 */

/* Returns whether this process would find that library.  It need not be an output plugin. */
extern bool slot_plugins_is_installed(const char *library);

/*
 * Returns those of the flags SLOT_PLUGIN_BARRED and SLOT_PLUGIN_MISSING that apply to the slot's
 * plugin on this server.
 */
extern uint32 slot_plugins_faults(const SlotEntry *entry);

/*
 * Returns a phrase that says why the plugin of a slot that the primary has listed works there but not
 * on this server, or NULL if there is no such difference.
 */
extern const char *slot_plugins_compare(const SlotEntry *listed);

#endif							/* PG_LEADER_SLOT_TABLE_H */
