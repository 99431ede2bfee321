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

/* Returns the first timeline after the given one of which pg_wal has a segment, or 0 if there is none. */
extern uint32 ctl_forked_wal_next_timeline(const CtlLocal *local, uint32 timeline);

/*
 * Reads a timeline's WAL from "fork" on, which is the end of a record.  An incomplete last record does not count, as
 * a primary that crashes leaves one on all its standbys.  Fails if a file exists, but cannot be read.
 */
extern ForkedWal ctl_forked_wal_read(const CtlLocal *local, int64 segment_bytes, uint32 timeline, uint64 fork);

/* A recovery target, of which one of the first four fields is set. */
typedef struct WalTarget
{
	const char *name;			/* of a restore point; never NULL */
	uint32		xid;
	uint64		lsn;
	int64		time_us;		/* since 1970 */
	bool		is_exclusive;	/* recovery_target_inclusive is off */
} WalTarget;

typedef enum TargetPlace
{
	TARGET_AHEAD,				/* a recovery would stop there */
	TARGET_PASSED,
	TARGET_MAYBE_PASSED,		/* a time up to the checkpoint's second, and
								 * pg_wal has no earlier transaction */
	TARGET_NOT_FOUND
} TargetPlace;

/* Returns where a target lies for data that has been replayed up to the control file's min_recovery_point. */
extern TargetPlace ctl_forked_wal_find_target(const CtlLocal *local, const CtlControl *control,
											  const WalTarget *target);

/* How the valid WAL ends that follows the checkpoint of the control file. */
typedef struct WalEnding
{
	int64		last_transaction_us;	/* since 1970; 0 if none has ended */
	bool		is_shutdown;	/* the last record is a shutdown checkpoint */
	bool		is_replayed;	/* the data is consistent at that record, and
								 * no earlier */
	uint64		last_record;	/* where that begins; 0 if there is none */
	uint32		timeline;		/* of the last record */
	uint64		end;			/* the checkpoint's location if that is
								 * missing */
} WalEnding;

extern WalEnding ctl_forked_wal_ending(const CtlLocal *local, const CtlControl *control);

#endif							/* CTL_FORKED_WAL_H */
