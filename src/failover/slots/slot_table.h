/*-------------------------------------------------------------------------
 *
 * slot_table.h
 *		This server's replication slots as the entries of a list, and the files that belong to them.
 *
 * The functions that change a slot raise errors; see server_slot_attempt().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_TABLE_H
#define PG_LEADER_SLOT_TABLE_H

#include "failover/slots/slot_list.h"

/* The temporary slot that keeps the catalog rows which the copies need. */
#define SLOT_HOLD_NAME		"pg_leader_catalog"

/* The persistent slots, without snapshots. */
extern SlotList slot_table_read(void);

/* Temporary ones too. */
extern SlotList slot_table_read_all(void);

/* False: there is no such slot. */
extern bool slot_table_find(const char *name, SlotEntry *entry);

/* Does a consumer use it? */
extern bool slot_table_is_active(const char *name);

/* Has sync_replication_slots made it? */
extern bool slot_table_is_synced(const char *name);

/*
 * Create a persistent slot; "prepare" runs when its directory exists, before it persists.
 * Its restart_lsn is saved as after slot_table_update().
 */
extern void slot_table_create(const SlotEntry *entry, void (*prepare) (const char *name));

/* After an error, the slot is invalid. */
extern void slot_table_drop(const char *name);

/* In memory; the next checkpoint or restartpoint saves it.  No errors. */
extern void slot_table_update(const SlotEntry *entry);
extern void slot_table_invalidate(const char *name);

/* Of the slots that are valid; invalid: none has one. */
extern TransactionId slot_table_oldest_xmin(const SlotList *list);

/*
 * Keep the catalog rows from this transaction on; invalid: none.  The slot for that
 * is created if it is missing.
 */
extern void slot_table_hold(TransactionId catalog_xmin);
extern void slot_table_drop_hold(void);

/* As slot_table_read(), and keep what the result needs, besides what is kept. */
extern SlotList slot_table_read_and_hold(void);

/* False: pg_logical/snapshots has no file for the slot's restart_lsn. */
extern bool slot_table_read_snapshot(ListedSlot *slot);

/* Durably, unless that file exists. */
extern void slot_table_write_snapshot(const ListedSlot *slot);

/* Where a slot of this server comes from. */
typedef enum SlotMark
{
	SLOT_OWN,					/* made on this server, in its present role */
	SLOT_COPY,					/* listed in WAL; on a standby, replay owns it */
	SLOT_FORMER,				/* of this server as the last primary */
	SLOT_LEFT					/* likewise, but another primary has followed */
} SlotMark;

/* The functions for marks raise errors if a file cannot be read or written. */

/* Once recovery has begun. */
extern SlotMark slot_table_get_mark(const char *name);

static inline bool
slot_table_is_left(const char *name)
{
	return slot_table_get_mark(name) == SLOT_LEFT;
}

extern void slot_table_mark_copy(const char *name);
extern void slot_table_mark_own(const char *name);

/* Postmaster, before pg_control changes: if this was a primary, mark its slots so. */
extern void slot_table_mark_former(void);

/* ----------
 * Can this server use the output plugin of a logical slot?
 *
 * The library is looked for, but not loaded: its code must not run in the failover worker.
 *
 * This goes by the server's settings, though a consumer's role or database may have others.
 * Those are the same on all nodes, so a fault counts only if the primary does not have it.
 * ----------
 */

/* Would this session find that library, be it a plugin or not? */
extern bool slot_plugins_is_installed(const char *library);

/* SLOT_PLUGIN_BARRED and SLOT_PLUGIN_MISSING, as they apply to this server. */
extern uint32 slot_plugins_faults(const SlotEntry *entry);

/* Why a slot that the primary has listed would work worse here; or NULL. */
extern const char *slot_plugins_compare(const SlotEntry *listed);

#endif							/* PG_LEADER_SLOT_TABLE_H */
