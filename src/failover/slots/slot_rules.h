/*-------------------------------------------------------------------------
 *
 * slot_rules.h
 *		Decides what a primary has to write to WAL about its replication slots.
 *
 * A complete list costs WAL in proportion to all slots, and any one slot would need it each time that its
 * restart_lsn or its catalog_xmin advances.  But a copy with the earlier values is just as valid, and only keeps
 * more WAL and catalog rows.  So a long list waits.  What a consumer has confirmed never waits, since it would be
 * sent again after a failover.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_RULES_H
#define PG_LEADER_SLOT_RULES_H

#include "failover/slots/slot_list.h"

/* A list of up to this many bytes is cheap enough to be written as it is, and at once. */
#define SLOT_SHORT_LIST_BYTES	2048

/* How the slots differ from the last list, apart from the fields that slot_rules_copy_positions() copies. */
typedef enum SlotDifference
{
	SLOTS_UNCHANGED,
	SLOTS_ADVANCED,				/* a restart_lsn or catalog_xmin has advanced */
	SLOTS_CHANGED				/* the copies would be wrong without a
								 * complete list */
} SlotDifference;

extern SlotDifference slot_rules_compare(const SlotList *present, const SlotList *logged);

/*
 * Returns whether a complete list is due for slots that have only advanced.  "waited_ms" is the time since the
 * first of them did, and "wal_bytes" is the WAL that was written since the list "logged".
 */
extern bool slot_rules_is_list_due(const SlotList *logged, uint64 waited_ms, uint64 wal_bytes);

/*
 * Removes from "present" the slots whose positions need not be written.  All of its slots must be in "logged".
 * "last_important" is the position of the last record that would make an idle server write a checkpoint.
 */
extern void slot_rules_keep_moved(SlotList *present, const SlotList *logged, XLogRecPtr last_important);

/* Copies the fields that a list of the kind SLOT_LIST_POSITIONS changes. */
extern void slot_rules_copy_positions(SlotEntry *to, const SlotEntry *from);

#endif							/* PG_LEADER_SLOT_RULES_H */
