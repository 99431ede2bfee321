/*-------------------------------------------------------------------------
 *
 * slot_mark.h
 *		Reads and writes the mark of a replication slot, which says where the slot comes from.
 *
 * The functions raise an error if a file cannot be read or written.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_MARK_H
#define PG_LEADER_SLOT_MARK_H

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

/*
 * Returns where the slot of that name comes from.  It may be called only after recovery has begun, as
 * it needs the current timeline.
 */
extern SlotMark slot_mark_get(const char *name);

/* Returns whether the slot was left on this server when another node became the primary. */
static inline bool
slot_mark_is_left(const char *name)
{
	return slot_mark_get(name) == SLOT_LEFT;
}

/* These durably mark a slot as a copy of the primary's slot, and as this server's own. */
extern void slot_mark_set_copy(const char *name);
extern void slot_mark_set_own(const char *name);

/*
 * If this server last ran as a primary, marks its unlisted slots with the timeline that it had.  The
 * postmaster calls this before recovery changes pg_control.
 */
extern void slot_mark_set_former(void);

#endif							/* PG_LEADER_SLOT_MARK_H */
