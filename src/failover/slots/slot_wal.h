/*-------------------------------------------------------------------------
 *
 * slot_wal.h
 *		Gets the WAL that a copy of a replication slot needs, and this server lacks.
 *
 * A copy can be older than the server's WAL: after a clone or a restore, or if the copy
 * was made late.  So each copy is checked once per start, and repaired if need be, by a
 * child process.  That fetches missing segments from other members or from the archive, and
 * rebuilds the mapping files of logical slots.  Until then "note" names the slot, and the
 * node is the last choice as a successor.
 *
 * Failover worker only.  It never waits for the child.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_WAL_H
#define PG_LEADER_SLOT_WAL_H

#include "failover/server/turn.h"

/* In each turn.  Returns when to call it again, in ms. */
extern long slot_wal_watch(const Turn *turn);

#endif							/* PG_LEADER_SLOT_WAL_H */
