/*-------------------------------------------------------------------------
 *
 * whole_records.h
 *		Finds where a piece of a WAL stream can be cut between two records.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WHOLE_RECORDS_H
#define PG_LEADER_WHOLE_RECORDS_H

#include "access/xlogdefs.h"

/*
 * "wal" has the bytes from "start" to "end".  Returns up to where they belong to records
 * that end at or before "limit"; such a record may go on after "end".
 *
 * Each of the three positions has to be the end of a record or of a page, as all are that
 * PostgreSQL flushes, sends or reports.  If not, the result is still between start and end.
 */
extern XLogRecPtr whole_records_end(const char *wal, XLogRecPtr start, XLogRecPtr end, XLogRecPtr limit,
									int segment_size);

#endif							/* PG_LEADER_WHOLE_RECORDS_H */
