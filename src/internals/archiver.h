/*-------------------------------------------------------------------------
 *
 * archiver.h
 *		The archiver's statistics, and the library that it would call.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVER_H
#define PG_LEADER_ARCHIVER_H

#include "postmaster/pgarch.h"

/* A copy of some columns of pg_stat_archiver.  A reset of the statistics empties the names. */
typedef struct ArchiverCounts
{
	int64		archived;
	int64		failed;
	char		last_archived[MAX_XFN_CHARS + 1];
	char		last_failed[MAX_XFN_CHARS + 1];
} ArchiverCounts;

/* Returns the present statistics.  This discards the snapshot of all statistics that the process may have. */
extern ArchiverCounts archiver_read_counts(void);

/* Is archive_library set? */
extern bool archiver_has_library(void);

/*
 * Lets archive_library archive one file, in the calling process, and returns whether it has.  The library is
 * started before and shut down afterwards.  It may raise an error.
 */
extern bool archiver_call_library(const char *name, const char *path);

#endif							/* PG_LEADER_ARCHIVER_H */
