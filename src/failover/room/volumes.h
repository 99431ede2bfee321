/*-------------------------------------------------------------------------
 *
 * volumes.h
 *		Finds the volumes of the server's directories, and measures their room.
 *
 * Any of this may wait for a disk, so it runs in a child of the ticker; see room_watch.c.
 * It writes nothing.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_VOLUMES_H
#define PG_LEADER_VOLUMES_H

#include "shared/room_report.h"

/*
 * Takes one sample.  The levels also depend on this process's former calls.  Allocates in the
 * current memory context, which the caller may reset afterwards.
 */
extern void volumes_measure(VolumeList *list);

#endif							/* PG_LEADER_VOLUMES_H */
