/*-------------------------------------------------------------------------
 *
 * slot_marks.h
 *		Where a replication slot of this server comes from.
 *
 * The mark is a file in the slot's directory, so it goes when the slot does.  It holds
 * "copy", or the number of the last timeline on which the slot was a primary's.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_MARKS_H
#define PG_LEADER_SLOT_MARKS_H

typedef enum SlotMark
{
	SLOT_OWN,					/* made on this server, in its present role */
	SLOT_COPY,					/* listed in WAL; on a standby, replay owns it */
	SLOT_FORMER,				/* of this server as the last primary */
	SLOT_LEFT					/* likewise, but another primary has followed */
} SlotMark;

/* All of these raise errors if a file cannot be read or written. */

/* Once recovery has begun. */
extern SlotMark slot_marks_get(const char *name);

static inline bool
slot_marks_is_left(const char *name)
{
	return slot_marks_get(name) == SLOT_LEFT;
}

extern void slot_marks_set_copy(const char *name);
extern void slot_marks_set_own(const char *name);

/* Postmaster, before pg_control changes: if this was a primary, mark its slots so. */
extern void slot_marks_note_primary(void);

#endif							/* PG_LEADER_SLOT_MARKS_H */
