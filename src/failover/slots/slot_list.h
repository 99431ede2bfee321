/*-------------------------------------------------------------------------
 *
 * slot_list.h
 *		The list of the primary's replication slots, in the form in which it is written to WAL and to
 *		a file.
 *
 * Version 1 of the format is in the server's byte order: a header, then each SlotEntry followed by its
 * snapshot, then a CRC-32C of all that.  A later version has to keep the header's first field, which
 * is the version.  A packed list is the length of all that in four bytes, followed by its compression
 * with pglz.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_LIST_H
#define PG_LEADER_SLOT_LIST_H

#include "access/xlogdefs.h"
#include "internals/server_slot.h"
#include "lib/stringinfo.h"

/* SlotEntry.flags */
#define SLOT_TWO_PHASE		0x01
#define SLOT_FAILOVER		0x02	/* PostgreSQL's own "failover" option,
									 * from version 17 on */
#define SLOT_NEW			0x04	/* the slot replaces any earlier slot of
									 * this name */
#define SLOT_PLUGIN_BARRED	0x08	/* the primary does not allow the slot's
									 * plugin; see slot_plugins.h */
#define SLOT_PLUGIN_MISSING 0x10	/* the primary lacks the slot's plugin */

/*
 * The persistent fields of a replication slot, as they are written to WAL and to the file.  The struct
 * has no padding.
 */
typedef struct SlotEntry
{
	NameData	name;
	NameData	plugin;
	XLogRecPtr	restart_lsn;
	XLogRecPtr	confirmed_flush;
	XLogRecPtr	two_phase_at;
	Oid			database;		/* InvalidOid for a physical slot */
	TransactionId xmin;
	TransactionId catalog_xmin;
	uint32		invalidated;	/* why the slot is invalid; 0: it is valid */
	uint32		flags;
	uint32		snapshot_size;	/* in bytes; 0: the slot has no snapshot */
} SlotEntry;

typedef struct ListedSlot
{
	SlotEntry	entry;

	/*
	 * The contents of the file in pg_logical/snapshots for the slot's
	 * restart_lsn.
	 */
	const char *snapshot;
} ListedSlot;

typedef enum SlotListKind
{
	SLOT_LIST_COMPLETE = 1,		/* all slots; one that is not listed has been
								 * dropped */
	SLOT_LIST_POSITIONS = 2		/* only new positions for some slots of the
								 * last complete list, without snapshots */
} SlotListKind;

typedef struct SlotList
{
	SlotListKind kind;

	/*
	 * The end of the WAL record that holds this list.  Within that record
	 * itself, the field is 0.
	 */
	XLogRecPtr	lsn;
	TimeLineID	timeline;

	uint64		cluster_id;		/* the ID in the primary's membership */

	int			count;
	ListedSlot *slots;
} SlotList;

extern void slot_list_encode(const SlotList *list, StringInfo bytes);

/*
 * Decodes the bytes into *list.  Returns NULL on success.  Otherwise it returns a phrase that says
 * what is wrong, and the list is empty.  The snapshots of the list point into the bytes.
 */
extern const char *slot_list_decode(const char *bytes, size_t size, SlotList *list);

/* Replaces an encoded list by its packed form.  Returns false, and changes nothing, if that would save little. */
extern bool slot_list_pack(StringInfo bytes);

/* Returns the encoded list that was packed into *size bytes, and sets *size to its length, or to 0 if it is damaged. */
extern const char *slot_list_unpack(const char *bytes, size_t *size);

/* Returns the slot of that name in the list, or NULL if there is none. */
extern ListedSlot *slot_list_find(const SlotList *list, const char *name);

static inline bool
slot_is_logical(const SlotEntry *entry)
{
	return OidIsValid(entry->database);
}

#endif							/* PG_LEADER_SLOT_LIST_H */
