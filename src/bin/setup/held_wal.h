/*-------------------------------------------------------------------------
 *
 * held_wal.h
 *		Keeps commands from stranding WAL that the archive may lack.
 *
 * Only pg_leader archives the segments that a node holds (failover/archive/archive_held.h), and
 * there may be no other copy.  No option overrides the refusal, since a script would always
 * give it.  The operator gives the segments up by moving them away.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_HELD_WAL_H
#define CTL_HELD_WAL_H

#include "bin/server/local.h"

extern bool ctl_held_wal_exists(const CtlLocal *local);

/* Fails if there is any. */
extern void ctl_held_wal_check(const CtlLocal *local);

/*
 * Warns of the segments that wait for this server's archiver.  A primary that has not started
 * since its crash holds none yet, but its successor usually has them.
 */
extern void ctl_held_wal_warn_of_queue(const CtlLocal *local);

#endif							/* CTL_HELD_WAL_H */
