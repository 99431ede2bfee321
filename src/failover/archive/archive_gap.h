/*-------------------------------------------------------------------------
 *
 * archive_gap.h
 *		WAL that the archive may lack, and that this server lacks too.
 *
 * Failover worker only.  Nothing fills a gap that a new primary finds, but a later base
 * backup does not need it.  So the note ends when one is taken from this server, and
 * after a day in any case, since a backup of a standby or a snapshot cannot be seen.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_GAP_H
#define PG_LEADER_ARCHIVE_GAP_H

#include "access/xlogdefs.h"
#include "nodes/pg_list.h"

/* The label of a base backup that replaces a member's data, and that nobody keeps. */
#define ARCHIVE_GAP_CLONE_LABEL		"pg_leader clone"

/* Segments from "begin" up to, but without, "end". */
typedef struct SegmentRange
{
	XLogSegNo	begin;
	XLogSegNo	end;
} SegmentRange;

/*
 * Narrow the range to the first and the last segment that pg_wal lacks.  Returns
 * false if it lacks none.
 */
extern bool archive_gap_find(List *history, SegmentRange *range);

/* New primary: warn if it lacks any of these segments, which are not archived. */
extern void archive_gap_check(List *history, XLogSegNo begin, XLogSegNo end);

/* Primary: a sentence for the operator, or "". */
extern const char *archive_gap_describe(void);

#endif							/* PG_LEADER_ARCHIVE_GAP_H */
