/*-------------------------------------------------------------------------
 *
 * wal_end.h
 *		Finds the end of the last record that a primary has inserted, whether it is flushed or not.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_END_H
#define PG_LEADER_WAL_END_H

#include "access/xlog.h"
#include "access/xlog_internal.h"

/*
 * Converts an insert position to the end of the last record.  The two differ only if that record ends at the
 * end of a page: PostgreSQL then reports where the next record would begin, which is after a page header that
 * has not been written yet.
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

/* Returns the end of the last record that this primary has inserted. */
static inline XLogRecPtr
wal_end(void)
{
	return wal_end_before(GetXLogInsertRecPtr());
}

#endif							/* PG_LEADER_WAL_END_H */
