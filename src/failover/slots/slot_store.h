/*-------------------------------------------------------------------------
 *
 * slot_store.h
 *		The last complete list of slots that this server has logged or replayed.
 *
 * It is a file that base backups and pg_rewind copy, unlike pg_replslot.  Like a data
 * page it is written after its WAL record, and replay skips the records that it reflects.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_STORE_H
#define PG_LEADER_SLOT_STORE_H

#include "failover/slots/slot_list.h"
#include "storage/lwlock.h"

typedef struct SlotStore
{
	/* Exclusive: guards these fields and the file, and orders the records. */
	LWLock	   *lock;

	uint64		writes;			/* changes with the file, and when replay
								 * drops slots */

	/*
	 * Replay has shown that the file belongs to this WAL.  Until then it may
	 * be left from before the server ran without pg_leader, so no copy is
	 * created or dropped by it.  It still tells what this node may lack.
	 */
	bool		is_current;

	/* Replay is changing the copies, and the file is yet to follow. */
	bool		is_replaying;

	/* Replay has met a list that it could not read or store. */
	bool		is_broken;

	/*
	 * Not under the lock.  This primary has the mapping files of the logical
	 * slots that begin here or later.  Only slot_wal.c lowers it.
	 */
	pg_atomic_uint64 mapped_from;
} SlotStore;

extern SlotStore *slot_store;

/* Postmaster, for shared memory. */
extern void slot_store_request(void);
extern void slot_store_prepare(void);

/*
 * Under the lock.  Without a valid file the list is empty, and its lsn is 0.  The result
 * is this process's copy, which lasts until the file is written.
 */
extern SlotList *slot_store_read(void);

/* Under the lock; durably, or ereport(ERROR)s. */
extern void slot_store_write(const SlotList *list);

#endif							/* PG_LEADER_SLOT_STORE_H */
