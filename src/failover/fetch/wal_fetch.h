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
 * The segment goes to a file of the caller's, who checks it and gives it its name.  Nothing here
 * limits a wait: a worker ends its child if the source hangs.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_FETCH_H
#define PG_LEADER_WAL_FETCH_H

#include "access/xlogdefs.h"
#include "failover/fetch/archive_restore.h"
#include "failover/peer/peer_probe.h"

typedef struct WalSource
{
	PeerProbe	probe;			/* where it is */
	const char *host;
	const char *application_name;
	XLogRecPtr	end;			/* of its WAL, as it has published */
} WalSource;

/* Worker, before it starts the child. */
extern void wal_fetch_prepare(WalSource *source, const PublishedState *published, int32 node_id,
							  const char *application_name);

/*
 * A worker's child: write the segment to that file, and call "progress", unless NULL, as data
 * arrives.  Returns why the source does not supply it, or NULL; ereport(ERROR)s if the file
 * cannot be written.  The stream stays open for the next segment.
 */
extern const char *wal_fetch_from_node(const WalSource *source, TimeLineID timeline, XLogSegNo segment,
									   const char *path, void (*progress) (void));

extern void wal_fetch_close(void);

/* Runs restore_command in the way that its process waits.  RESTORE_RUNNING: it took too long. */
typedef RestoreResult (*RestoreFunction) (const char *name, const char *path);

/* Did the archive supply it?  "checked", at first 0, spares a second look at a timeline. */
extern bool wal_fetch_from_archive(RestoreFunction restore, TimeLineID *checked, TimeLineID timeline,
								   XLogSegNo segment, const char *path);

#endif							/* PG_LEADER_WAL_FETCH_H */
