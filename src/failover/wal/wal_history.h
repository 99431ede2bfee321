/*-------------------------------------------------------------------------
 *
 * wal_history.h
 *		Reads timeline histories, and compares those of two servers.
 *
 * A history is what PostgreSQL's readTimeLineHistory() returns: a List of TimeLineHistoryEntry,
 * with the server's own timeline first and its oldest ancestor last.  That function reads only
 * files in pg_wal, and ends the process at an invalid one, so this file has a parser too.
 *
 * The number of a timeline alone proves nothing, as a server that was promoted outside of
 * the cluster takes the next free number.  So switch points are compared too.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_HISTORY_H
#define PG_LEADER_WAL_HISTORY_H

#include "access/timeline.h"

/* As a position: the end of a timeline that no other timeline has succeeded. */
#define HISTORY_NO_END		PG_UINT64_MAX

/* The point at which two histories diverge. */
typedef struct WalFork
{
	TimeLineID	timeline;		/* the last timeline that both have; 0: none */
	XLogRecPtr	lsn;			/* HISTORY_NO_END: the histories are equal */
} WalFork;

/* Returns the content of a history file, or NULL, with errno set, if the file cannot be read. */
extern char *wal_history_text(const char *path);

/* Returns the history of a timeline from the text of its history file, or NIL if the text is invalid. */
extern List *wal_history_parse(TimeLineID timeline, const char *text);

/*
 * Returns the history of a timeline from its history file in the given directory.  If the file is
 * missing, the history has no ancestors.  If it is unreadable or invalid, logs that and returns NIL.
 */
extern List *wal_history_read(const char *directory, TimeLineID timeline);

/* Returns the entry of a timeline, or NULL if the history does not have that timeline. */
extern const TimeLineHistoryEntry *wal_history_find(List *history, TimeLineID timeline);

/* Returns the point at which two histories diverge.  Their order does not matter. */
extern WalFork wal_history_fork(List *one, List *other);

/* Returns the newest timeline of a history, which is that of its server. */
static inline TimeLineID
wal_history_timeline(List *history)
{
	return ((const TimeLineHistoryEntry *) linitial(history))->tli;
}

/* Returns the position at which the history leaves one of its timelines; HISTORY_NO_END for the newest. */
static inline XLogRecPtr
wal_history_end(List *history, const TimeLineHistoryEntry *entry)
{
	return entry->tli == wal_history_timeline(history) ? HISTORY_NO_END : entry->end;
}

#endif							/* PG_LEADER_WAL_HISTORY_H */
