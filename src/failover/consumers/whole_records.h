/*-------------------------------------------------------------------------
 *
 * whole_records.h
 *		Finds where a piece of a WAL stream can be cut between two records.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WHOLE_RECORDS_H
#define PG_LEADER_WHOLE_RECORDS_H

#include "failover/wal/wal_layout.h"

/*
 * Returns how much of a piece of WAL may be sent if only records that end at or before "limit" may.  "wal"
 * has the bytes from "start" to "end", and the result is a position in that range.  The last record that is
 * included may continue beyond "end".
 *
 * Each of the three positions has to be the end of a record or of a page, as are all positions that
 * PostgreSQL flushes, sends or reports.  If one is not, the result is still between "start" and "end".
 */
extern uint64_t whole_records_end(const char *wal, uint64_t start, uint64_t end, uint64_t limit,
								  const WalLayout *layout);

#endif							/* PG_LEADER_WHOLE_RECORDS_H */
