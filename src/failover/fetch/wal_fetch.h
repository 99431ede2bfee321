/*-------------------------------------------------------------------------
 *
 * wal_fetch.h
 *		Gets a segment that pg_wal lacks, from another member or from the archive.
 *
 * A member is asked by physical replication, which needs no privilege beyond a standby's.  A
 * walsender refuses a timeline that is not in its history, and sends only flushed WAL, so a
 * segment that arrives is whole.  The archive is asked only for a timeline that is this
 * cluster's.
 *
 * The segment is written to a file that the caller names, verifies and installs.  Nothing here
 * limits a wait: a worker ends its child if the source hangs.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_FETCH_H
#define PG_LEADER_WAL_FETCH_H

#include "access/xlogdefs.h"
#include "failover/fetch/archive_restore.h"
#include "failover/peer/peer_probe.h"

/* Another member, from which segments can be fetched. */
typedef struct WalSource
{
	PeerProbe	probe;			/* the member's address and port */
	const char *host;
	const char *application_name;
	XLogRecPtr	end;			/* the end of its WAL, as it has last reported */
} WalSource;

/*
 * Fills *source for a member, from the ticker's published state.  A worker calls this before it starts the
 * child that fetches.
 */
extern void wal_fetch_prepare(WalSource *source, const PublishedState *published, int32 node_id,
							  const char *application_name);

/*
 * Streams one segment from a member into the file "path", and calls "progress", unless it is NULL, whenever
 * data arrives.  Returns NULL, or the reason why the source does not supply the segment.  ereport(ERROR)s if
 * the file cannot be written.  The stream stays open for the next segment.  For a child of a worker.
 */
extern const char *wal_fetch_from_node(const WalSource *source, TimeLineID timeline, XLogSegNo segment,
									   const char *path, void (*progress) (void));

/* Closes the stream that wal_fetch_from_node() has left open, if any. */
extern void wal_fetch_close(void);

/*
 * A function that runs restore_command, and waits for it in the way that suits the calling process.  The
 * result RESTORE_RUNNING means that the command took too long.
 */
typedef RestoreResult (*RestoreFunction) (const char *name, const char *path);

/*
 * Restores one segment from the archive to "path", and returns whether the archive has supplied it.  It first
 * verifies that the archive's timeline of that number is this cluster's.  *checked remembers the last timeline
 * that was verified, and must be 0 at first.
 */
extern bool wal_fetch_from_archive(RestoreFunction restore, TimeLineID *checked, TimeLineID timeline,
								   XLogSegNo segment, const char *path);

#endif							/* PG_LEADER_WAL_FETCH_H */
