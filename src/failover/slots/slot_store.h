/*-------------------------------------------------------------------------
 *
 * slot_store.h
 *		The stored list: the last complete list of replication slots that this server has logged or replayed.
 *
 * The list is kept in a file that base backups and pg_rewind copy, unlike pg_replslot.  Like a data page, the
 * file is written after its WAL record, and replay skips the records that it already reflects.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_STORE_H
#define PG_LEADER_SLOT_STORE_H

#include "failover/slots/slot_list.h"
#include "port/atomics.h"
#include "storage/lwlock.h"

typedef struct SlotStore
{
	/*
	 * Taken exclusively.  It protects these fields and the file, and keeps
	 * the WAL records of lists in order.
	 */
	LWLock	   *lock;

	uint64		writes;			/* incremented when the file is written, and
								 * when replay drops slots */

	/*
	 * True once replay has shown that the file belongs to this WAL.  Until
	 * then the file may be left over from before a time in which the server
	 * ran without pg_leader, so no copy is created or dropped because of it.
	 * It is still used to report the copies that this node may lack.
	 */
	bool		is_current;

	/*
	 * True while replay is changing the copies, and has not yet written the
	 * file.
	 */
	bool		is_replaying;

	/* True if replay has met a list that it could not read or store. */
	bool		is_broken;

	/*
	 * On a primary, a logical slot whose restart_lsn is at or after this
	 * position has all of its files in pg_logical/mappings.  The lock does
	 * not protect this field.  Only slot_wal.c lowers it.
	 */
	pg_atomic_uint64 mapped_from;
} SlotStore;

extern SlotStore *slot_store;

/* The postmaster calls these to request the SlotStore's shared memory, and to initialize it. */
extern void slot_store_request(void);
extern void slot_store_prepare(void);

/*
 * Returns the stored list of slots.  If there is no valid file, the list is empty, and its lsn is 0.
 * The result is this process's cached copy, which stays valid until the file is written again.  The
 * caller holds slot_store->lock.
 */
extern SlotList *slot_store_read(void);

/* Durably replaces the stored list of slots, or raises an error.  The caller holds slot_store->lock. */
extern void slot_store_write(const SlotList *list);

/* Reads the stored list from its file, and needs no shared memory.  For the postmaster. */
extern void slot_store_load(SlotList *list);

#endif							/* PG_LEADER_SLOT_STORE_H */
