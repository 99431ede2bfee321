/*-------------------------------------------------------------------------
 *
 * held_wal.h
 *		Keeps commands from abandoning WAL that the archive may lack.
 *
 * A node sets aside, or "holds", the segments that it cannot yet be sure are archived
 * (failover/archive/archive_held.h).  Only pg_leader archives those, and there may be no other copy.
 * No option overrides the refusal, since a script would always give it.  To give the segments up, the
 * operator moves them away.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_HELD_WAL_H
#define CTL_HELD_WAL_H

#include "bin/server/local.h"
#include "bin/server/primary.h"

/*
 * Makes the functions below disregard the segments that are not in this primary's history, such as those after
 * the target of a point-in-time recovery.  The primary must have the local server's database.
 */
extern void ctl_held_wal_follow(const CtlPrimary *primary);

/* Returns whether the node has set aside any WAL segments that the archive may lack. */
extern bool ctl_held_wal_exists(const CtlLocal *local);

/* Fails if the node has set aside any WAL segments that the archive may lack. */
extern void ctl_held_wal_check(const CtlLocal *local);

/*
 * Warns if segments are waiting for this server's archiver.  A primary that has not been started since its
 * crash has not set these aside yet.  This is only a warning, because its successor usually has them too.
 */
extern void ctl_held_wal_warn_of_queue(const CtlLocal *local);

#endif							/* CTL_HELD_WAL_H */
