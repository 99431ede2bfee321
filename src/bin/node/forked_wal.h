/*-------------------------------------------------------------------------
 *
 * forked_wal.h
 *		Finds the WAL that a standby of this host has beyond a fork, or has yet to replay.
 *
 * The control file lags behind replay, and replay behind what the standby has received and confirmed.  Only the
 * files in pg_wal show all of it, whether the server runs, was stopped or has crashed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_FORKED_WAL_H
#define CTL_FORKED_WAL_H

#include "bin/server/control_file.h"

typedef struct ForkedWal
{
	bool		exists;			/* a record ends beyond the fork */
	uint64		commits;		/* up to the first damage, if there is any */
} ForkedWal;

/* Returns the first timeline after the given one of which a directory has a segment, or 0 if there is none. */
extern uint32 ctl_forked_wal_next_timeline(const char *directory, uint32 timeline);

/*
 * Reads a timeline's WAL from "fork" on, which is the end of a record.  An incomplete last record does not count, as
 * a primary that crashes leaves one on all its standbys.  Fails if a file exists, but cannot be read.
 */
extern ForkedWal ctl_forked_wal_read(const char *directory, int64 segment_bytes, uint32 timeline, uint64 fork);

/*
 * Returns whether a recovery could still stop at the restore point "name", at the end of transaction "xid", or at the
 * position "lsn".  Two of these are empty or zero.
 */
extern bool ctl_forked_wal_has_target(const char *directory, const CtlControl *control, const char *name, uint32 xid,
									  uint64 lsn);

/* How the WAL in a directory ends, as far as it follows the checkpoint of the control file. */
typedef struct WalEnding
{
	int64		last_transaction_us;	/* since 1970; 0 if none has ended */
	bool		is_shutdown;	/* the last record is a shutdown checkpoint */
} WalEnding;

extern WalEnding ctl_forked_wal_ending(const char *directory, const CtlControl *control);

#endif							/* CTL_FORKED_WAL_H */
