/*-------------------------------------------------------------------------
 *
 * wal_scan.h
 *		Reads the WAL in pg_wal of a server that is down.
 *
 * Postmaster only, before recovery.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_SCAN_H
#define PG_LEADER_WAL_SCAN_H

#include "failover/wal/wal_history.h"

typedef struct WalScan
{
	/* Records of COMMIT, PREPARE TRANSACTION and COMMIT PREPARED. */
	uint64		commits;

	/* Checkpoint records, online or of a shutdown. */
	uint64		checkpoints;

	/* End of the first shutdown checkpoint of the last timeline; 0: none. */
	XLogRecPtr	shutdown_end;

	/* End of the last record that was read; where it began, if none was. */
	XLogRecPtr	end;
} WalScan;

/*
 * Read records along that history until one reaches "to", or cannot be read.  Only
 * commits that end at or before "to" are counted.
 */
extern WalScan wal_scan_records(List *history, XLogRecPtr from, XLogRecPtr to);

/*
 * The numbers, in ascending order, of the segments of that history which hold WAL from
 * that position on; returns how many there are.
 */
extern int	wal_scan_segments(List *history, XLogRecPtr from,
							  XLogSegNo **segments);

#endif							/* PG_LEADER_WAL_SCAN_H */
