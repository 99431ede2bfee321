/*-------------------------------------------------------------------------
 *
 * volumes.h
 *		Finds the volumes that hold the server's directories, and measures their free space and
 *		inodes.
 *
 * Any of this may block on a disk, so it runs in a child of the ticker; see room_watch.c.  The
 * postmaster calls it only after a failed start; see config_start.c.  It writes nothing.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_VOLUMES_H
#define PG_LEADER_VOLUMES_H

#include "shared/room_report.h"

/*
 * Measures all volumes once, and fills in *list with their sizes and levels.  The levels also depend
 * on the previous calls in this process.  It allocates in the current memory context, which the caller
 * may reset afterwards.
 */
extern void volumes_measure(VolumeList *list);

/* Returns whether some volume is full now, for whatever reason.  This is for a postmaster whose children have ended. */
extern bool volumes_any_is_full(void);

#endif							/* PG_LEADER_VOLUMES_H */
