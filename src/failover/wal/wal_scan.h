/*-------------------------------------------------------------------------
 *
 * wal_scan.h
 *		Scans the WAL in pg_wal that is no longer being written.
 *
 * For the postmaster before recovery, and for a new primary's failover worker.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_SCAN_H
#define PG_LEADER_WAL_SCAN_H

#include "failover/wal/wal_history.h"
#include "raft/raft.h"

/* What wal_scan_records() has found. */
typedef struct WalScan
{
	/* The number of COMMIT, PREPARE TRANSACTION and COMMIT PREPARED records. */
	uint64		commits;

	/* The number of checkpoint records, online or of a shutdown. */
	uint64		checkpoints;

	/* The end of the newest timeline's first shutdown checkpoint; 0: none. */
	XLogRecPtr	shutdown_end;

	/* The end of the last record that was read; "from" if none was read. */
	XLogRecPtr	end;

	/* A file could not be opened or read, so WAL may go on beyond "end". */
	bool		has_failed;
} WalScan;

/*
 * Reads the records of a history, beginning with the first at or after "from", until a record ends at
 * or after "to", or until the next record is missing, invalid or unreadable.  Only commits that end at
 * or before "to" are counted.  A file that cannot be read is logged.
 */
extern WalScan wal_scan_records(List *history, XLogRecPtr from, XLogRecPtr to);

/*
 * Returns whether it is certain that no commit of a history ends after "position", and at or before "to".  The
 * position can be within a record.  The result is false if it is not on that history, or if the WAL cannot be read.
 */
extern bool wal_scan_has_no_commit_after(List *history, const RaftPosition *position, XLogRecPtr to);

/*
 * Lists the segments of a history that have WAL from the given position on, or that may have some
 * because they cannot be read.  Sets *segments to their numbers, in ascending order, and returns
 * how many there are.
 */
extern int	wal_scan_segments(List *history, XLogRecPtr from, XLogSegNo **segments);

#endif							/* PG_LEADER_WAL_SCAN_H */
