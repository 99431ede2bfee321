/*-------------------------------------------------------------------------
 *
 * wal_history.h
 *		Compares the timeline histories of two servers.
 *
 * A timeline's number alone proves nothing, as a server that was promoted outside of
 * the cluster takes the next free one.  So switch points are compared too.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_HISTORY_H
#define PG_LEADER_WAL_HISTORY_H

#include "access/timeline.h"

/* The end of a timeline that nothing has succeeded. */
#define HISTORY_NO_END		PG_UINT64_MAX

/* Oldest first; the last entry is the server's own timeline. */
typedef struct WalHistory
{
	TimeLineHistoryEntry *entries;
	int			count;
} WalHistory;

/* Where two histories part. */
typedef struct WalFork
{
	TimeLineID	timeline;		/* the last that they share; 0: none */
	XLogRecPtr	lsn;			/* HISTORY_NO_END: they are the same */
} WalFork;

/* The content of a history file; NULL, with errno, if it cannot be read. */
extern char *wal_history_text(const char *path);

/* From the text of that timeline's history file.  False: it is not valid. */
extern bool wal_history_parse(TimeLineID timeline, const char *text, WalHistory *history);

/*
 * From the file in that directory.  If it is missing, the timeline has no known
 * ancestors.  False, with a line in the log: it is unreadable or not valid.
 */
extern bool wal_history_read(const char *directory, TimeLineID timeline,
							 WalHistory *history);

/* NULL: the history has no such timeline. */
extern const TimeLineHistoryEntry *wal_history_find(const WalHistory *history,
													TimeLineID timeline);

extern WalFork wal_history_fork(const WalHistory *one, const WalHistory *other);

/* The timeline under which recovery reads the segment that ends at that position. */
extern TimeLineID wal_history_segment_timeline(const WalHistory *history,
											   XLogRecPtr segment_end);

static inline TimeLineID
wal_history_timeline(const WalHistory *history)
{
	return history->entries[history->count - 1].tli;
}

#endif							/* PG_LEADER_WAL_HISTORY_H */
