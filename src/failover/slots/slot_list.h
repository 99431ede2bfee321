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
#include "lib/stringinfo.h"

/* SlotEntry.flags */
#define SLOT_TWO_PHASE		0x01
#define SLOT_FAILOVER		0x02	/* PostgreSQL's own option, from 17 on */
#define SLOT_NEW			0x04	/* replaces any earlier slot of this name */
#define SLOT_PLUGIN_BARRED	0x08	/* on the primary; see slot_plugins.h */
#define SLOT_PLUGIN_MISSING 0x10	/* likewise */

/* SlotEntry.invalidated; other causes are those of ReplicationSlotInvalidationCause. */
#define SLOT_WAL_REMOVED	1

/* The fields of ReplicationSlotPersistentData, without padding. */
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

#endif							/* PG_LEADER_SLOT_LIST_H */
