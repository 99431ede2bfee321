/*-------------------------------------------------------------------------
 *
 * slot_download.h
 *		Reads WAL segments from another member, by physical replication.
 *
 * That needs no privilege beyond a standby's.  A walsender refuses a timeline that is not
 * in its history, and sends only flushed WAL, so a segment that arrives is whole.
 *
 * For a worker's child.  The worker has to end it if the other server hangs.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_DOWNLOAD_H
#define PG_LEADER_SLOT_DOWNLOAD_H

#include "access/xlogdefs.h"
#include "failover/stream/peer_probe.h"

typedef struct WalSource
{
	PeerProbe	probe;			/* where it is */
	const char *host;
	XLogRecPtr	end;			/* of its WAL, as it has published */
} WalSource;

/* Worker, before it starts the child. */
extern void slot_download_prepare(WalSource *source, const PublishedState *published, int32 node_id);

/*
 * Write the segment to that file, and call "progress" as data arrives.  Returns why the
 * source does not supply it, or NULL; ereport(ERROR)s if the file cannot be written.
 * The stream stays open for the next segment.
 */
extern const char *slot_download_segment(const WalSource *source, TimeLineID timeline, XLogSegNo segment,
										 const char *path, void (*progress) (void));

extern void slot_download_close(void);

#endif							/* PG_LEADER_SLOT_DOWNLOAD_H */
