/*-------------------------------------------------------------------------
 *
 * wal_digest.c
 *		Computes digests of this server's WAL, by which the nodes of a new cluster compare their data.
 *
 * The digest of a position covers the segment that holds the byte before it, up
 * to the position.  The last record alone would not do: that is usually a shutdown
 * checkpoint, which two servers can write alike.  Nodes of different versions
 * compare digests, so the way they are computed must not change.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "common/hashfn.h"
#include "failover/data/wal_digest.h"
#include "failover/wal/position.h"
#include "failover/wal/timelines.h"
#include "failover/wal/wal_reader.h"
#include "guc_values.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "storage/fd.h"

/*
 * Reads the page at the given address, and returns false if the file has no WAL there.  After a WAL
 * switch, a server's WAL position is the end of the segment.  The primary fills the rest of that
 * segment with zeros, but a standby may have stopped before it received them, and have the pages of a
 * recycled file instead.
 */
static bool
read_page(WalReader *reader, XLogRecPtr address, PGAlignedXLogBlock *page)
{
	const XLogPageHeaderData *header = (const XLogPageHeaderData *) page->data;

	return wal_reader_page(reader, address, page->data) && header->xlp_magic == XLOG_PAGE_MAGIC &&
		header->xlp_pageaddr == address;
}

/*
 * Returns the digest of a segment's WAL up to "end", or 0 if the timeline has no file with that WAL.
 * Raises an error if the file cannot be read.
 */
static uint32
digest_segment(TimeLineID timeline, XLogSegNo segment, XLogRecPtr end)
{
	WalReader	reader = {.timeline = timeline};
	XLogRecPtr	begin = segment * wal_segment_size;
	XLogRecPtr	address = begin;
	PGAlignedXLogBlock page;
	uint64		hash = 0;

	for (; address < end && read_page(&reader, address, &page); address += XLOG_BLCKSZ)
		hash = hash_bytes_extended((const unsigned char *) page.data,
								   (int) Min(end - address, XLOG_BLCKSZ), hash);
	wal_reader_close(&reader);
	if (reader.result == WAL_READ_FAILED)
		wal_reader_report_failure(&reader, ERROR);
	return address == begin ? 0 : Max((uint32) hash, 1);
}

/*
 * Returns the digest of the WAL up to a position, or 0 if pg_wal does not have that WAL.
 *
 * The first segment of a timeline begins with a copy of its parent's WAL, and the parent's own file may have
 * been removed or renamed.  So the newest timeline's file is tried first, as in recovery.
 */
static uint32
digest_position(TimeLineID own_timeline, const RaftPosition *position)
{
	List	   *history = readTimeLineHistory(own_timeline);
	XLogSegNo	segment;
	uint32		digest = 0;
	ListCell   *cell;

	XLByteToPrevSeg(position->lsn, segment, wal_segment_size);
	foreach(cell, history)
	{
		const TimeLineHistoryEntry *entry = lfirst(cell);

		if (entry->tli >= position->timeline && entry->begin / wal_segment_size <= segment)
			digest = digest_segment(entry->tli, segment, position->lsn);
		if (digest != 0)
			break;
	}
	list_free_deep(history);
	return digest;
}

/*
 * Returns whether the data is an unchanged base backup: its latest checkpoint is still the one at which the
 * backup began.  A server that ends recovery makes another checkpoint, or at least begins a new timeline.  A
 * restartpoint also changes the checkpoint, and then the result is false, which is the safe side.
 */
static bool
is_base_backup(TimeLineID own_timeline)
{
	FILE	   *file = AllocateFile(BACKUP_LABEL_OLD, "r");
	XLogRecPtr	redo;
	TimeLineID	timeline;
	uint32		high;
	uint32		low;
	bool		has_start;

	if (file == NULL && errno == ENOENT)
		return false;
	if (file == NULL)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not open file \"%s\": %m", BACKUP_LABEL_OLD)));
	has_start = fscanf(file, "START WAL LOCATION: %X/%X", &high, &low) == 2;
	(void) FreeFile(file);
	GetOldestRestartPoint(&redo, &timeline);
	return has_start && redo == ((uint64) high << 32 | low) && timeline == own_timeline;
}

/*
 * Fills in the answer to one request for comparing this node's WAL with another node's: whether the
 * position is on this server's history, a hash of the WAL up to it, and whether the data is an
 * unchanged base backup.
 */
static void
answer(WalProbe *probe)
{
	const RaftPosition *position = &probe->position;
	XLogRecPtr	replayed;
	TimeLineID	own_timeline;

	(void) position_received(&replayed, &own_timeline);
	probe->is_on_history = timelines_include(own_timeline, (TimeLineID) position->timeline,
											 position->lsn, NULL);
	probe->digest = probe->is_on_history ? digest_position(own_timeline, position) : 0;
	probe->is_base_backup = is_base_backup(own_timeline);
}

void
wal_digest_serve(void)
{
	for (int id = 0; id < members_count(); id++)
	{
		WalProbe   *probe = &shared_state->failover.wal_probes[id];

		if (pg_atomic_read_u32(&probe->state) != WAL_PROBE_ASKED)
			continue;
		pg_read_barrier();
		answer(probe);
		pg_write_barrier();
		pg_atomic_write_u32(&probe->state, WAL_PROBE_ANSWERED);
		shared_state_wake_ticker();
	}
}
