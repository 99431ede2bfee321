/*-------------------------------------------------------------------------
 *
 * slot_wal.h
 *		Fetches the WAL that a copy of a replication slot needs, and this server lacks.
 *
 * A copy can be older than the server's WAL: after a clone or a restore, or if the copy was made late.
 * So a child process checks each copy once per server start, and repairs it if necessary.  It fetches
 * missing segments from other members or from the archive, and rebuilds the mapping files of logical
 * slots.  Until then the node's note names the slot, and the node is the last choice as a successor.
 *
 * Only the failover worker calls this.  It never waits for the child.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_WAL_H
#define PG_LEADER_SLOT_WAL_H

#include "failover/server/turn.h"

/*
 * Looks for copies that are not checked yet, starts and watches the child that repairs them, and
 * updates the note.  It also gives up the copies that have no room (slot_room.h).  The failover worker
 * calls this in each iteration of its loop.  Returns the milliseconds until the next call is due.
 */
extern long slot_wal_watch(const Turn *turn);

#endif							/* PG_LEADER_SLOT_WAL_H */
