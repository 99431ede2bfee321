/*-------------------------------------------------------------------------
 *
 * wal_end.h
 *		Where a primary's WAL ends, flushed or not.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_END_H
#define PG_LEADER_WAL_END_H

#include "access/xlog.h"
#include "access/xlog_internal.h"

/*
 * Where the last record ends, by an insert position.  If that is the end of a page,
 * PostgreSQL says where the next one would begin, behind a page header that nobody
 * has written.
 */
static inline XLogRecPtr
wal_end_before(XLogRecPtr next)
{
	if (XLogSegmentOffset(next, wal_segment_size) == SizeOfXLogLongPHD)
		return next - SizeOfXLogLongPHD;
	if (next % XLOG_BLCKSZ == SizeOfXLogShortPHD)
		return next - SizeOfXLogShortPHD;
	return next;
}

static inline XLogRecPtr
wal_end(void)
{
	return wal_end_before(GetXLogInsertRecPtr());
}

#endif							/* PG_LEADER_WAL_END_H */
