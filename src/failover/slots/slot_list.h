/*-------------------------------------------------------------------------
 *
 * slot_list.h
 *		The primary's replication slots, as they are written to WAL and to a file.
 *
 * Version 1, in the server's byte order: a header, then each SlotEntry followed by its
 * snapshot, then a CRC-32C of all that.  A later version has to keep the header's first
 * field, which is the version.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_LIST_H
#define PG_LEADER_SLOT_LIST_H

#include "access/xlogdefs.h"
#include "internals/server_slot.h"
#include "lib/stringinfo.h"
#include "storage/lwlock.h"

/* SlotEntry.flags */
#define SLOT_TWO_PHASE		0x01
#define SLOT_FAILOVER		0x02	/* PostgreSQL's own option, from 17 on */
#define SLOT_NEW			0x04	/* replaces any earlier slot of this name */
#define SLOT_PLUGIN_BARRED	0x08	/* on the primary; see slot_table.h */
#define SLOT_PLUGIN_MISSING 0x10	/* likewise */

/* The lasting fields of a ServerSlot, as they are stored: without padding. */
typedef struct SlotEntry
{
	NameData	name;
	NameData	plugin;
	XLogRecPtr	restart_lsn;
	XLogRecPtr	confirmed_flush;
	XLogRecPtr	two_phase_at;
	Oid			database;		/* invalid: the slot is physical */
	TransactionId xmin;
	TransactionId catalog_xmin;
	uint32		invalidated;	/* 0: it is valid */
	uint32		flags;
	uint32		snapshot_size;	/* 0: there is none */
} SlotEntry;

typedef struct ListedSlot
{
	SlotEntry	entry;

	/* The file of pg_logical/snapshots at restart_lsn. */
	const char *snapshot;
} ListedSlot;

typedef enum SlotListKind
{
	SLOT_LIST_COMPLETE = 1,		/* a slot that is not listed was dropped */
	SLOT_LIST_POSITIONS = 2		/* of the last complete list; no snapshots */
} SlotListKind;

typedef struct SlotList
{
	SlotListKind kind;

	/* Where its WAL record ends; 0 in that record itself. */
	XLogRecPtr	lsn;
	TimeLineID	timeline;

	uint64		cluster_id;		/* of the primary's membership */

	int			count;
	ListedSlot *slots;
} SlotList;

extern void slot_list_encode(const SlotList *list, StringInfo bytes);

/*
 * Returns what is wrong with the bytes, and then the list is empty; or NULL.  The
 * snapshots point into the bytes.
 */
extern const char *slot_list_decode(const char *bytes, size_t size, SlotList *list);

/* NULL: it is not listed. */
extern ListedSlot *slot_list_find(const SlotList *list, const char *name);

static inline bool
slot_is_logical(const SlotEntry *entry)
{
	return OidIsValid(entry->database);
}

/* ----------
 * The last complete list of slots that this server has logged or replayed
 *
 * It is a file that base backups and pg_rewind copy, unlike pg_replslot.  Like a data
 * page it is written after its WAL record, and replay skips the records that it reflects.
 * ----------
 */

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

#endif							/* PG_LEADER_SLOT_LIST_H */
