/*-------------------------------------------------------------------------
 *
 * slot_label.h
 *		Reads and writes the label of a replication slot, which says where the slot comes from.
 *
 * The functions raise an error if a file cannot be read or written.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_LABEL_H
#define PG_LEADER_SLOT_LABEL_H

#include "nodes/pg_list.h"

/*
 * Where a slot of this server comes from, as a small file in the slot's directory, its *label*, records
 * it.
 */
typedef enum SlotLabel
{
	SLOT_OWN,					/* created on this server, in its current role */
	SLOT_COPY,					/* listed in WAL; on a standby, replay
								 * maintains it */
	SLOT_FORMER,				/* an unlisted slot from when this server was
								 * the primary, and no other primary has
								 * followed */
	SLOT_LEFT					/* the same, but another node has been the
								 * primary since */
} SlotLabel;

/*
 * Returns where the slot of that name comes from.  It may be called only after recovery has begun, as
 * it needs the current timeline.
 */
extern SlotLabel slot_label_get(const char *name);

/* Returns whether the slot was left on this server when another node became the primary. */
static inline bool
slot_label_is_left(const char *name)
{
	return slot_label_get(name) == SLOT_LEFT;
}

/* These durably label a slot as a copy of the primary's slot, and as this server's own. */
extern void slot_label_set_copy(const char *name);
extern void slot_label_set_own(const char *name);

/*
 * If this server last ran as a primary, labels its unlisted slots with the timeline that it had.  The
 * postmaster calls this before recovery changes pg_control.
 */
extern void slot_label_set_former(void);

/* Returns the names of the slots in pg_replslot, for use before the server has loaded them. */
extern List *slot_label_list_slots(void);

#endif							/* PG_LEADER_SLOT_LABEL_H */
