/*-------------------------------------------------------------------------
 *
 * fit_state.h
 *		What a node has found when it assessed itself, and how far the next assessment has come.
 *
 * failover/fit/assessment.c explains the design.  All of it is guarded by SharedState.lock.
 * The failover worker writes it, unless a field's comment names another process.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FIT_STATE_H
#define PG_LEADER_FIT_STATE_H

#include "common/finding.h"

#define FIT_TEXT_SIZE		384
#define FIT_ITEMS_MAX		32
#define FIT_DATABASES_MAX	256

/* One thing that this host lacks. */
typedef struct FitItem
{
	FindingCode code;
	uint32		cause;			/* a hash of what is lacking */
	int			more;			/* similar items that are not listed */
	int			causes;			/* in a summary: the different ones of its
								 * code */
	char		text[FIT_TEXT_SIZE];
} FitItem;

/* See failover/fit/fit_list.h.  All zero is an empty list. */
typedef struct FitList
{
	int			count;
	FitItem		items[FIT_ITEMS_MAX];
} FitList;

typedef enum VisitOutcome
{
	VISIT_UNFINISHED = 0,
	VISIT_DONE,
	VISIT_NO_DATABASE,			/* it was dropped */
	VISIT_LOCKED_OUT,			/* it has given up waiting for a lock */
	VISIT_DISTURBED,			/* by other sessions, or by recovery */
	VISIT_FAILED				/* through a fault of this host */
} VisitOutcome;

/* What a background worker has read in the catalogs.  That worker writes it. */
typedef struct FitVisit
{
	VisitOutcome outcome;
	char		error[FIT_TEXT_SIZE];
	int			database_count; /* from the shared catalogs, by OID */
	Oid			databases[FIT_DATABASES_MAX];
	TransactionId oldest_unseen;	/* all earlier transactions had ended */
	FitList		found;
} FitVisit;

/* How far a round through all databases has come. */
typedef struct FitProgress
{
	uint64		began_ns;		/* 0: there was no round yet */
	bool		is_complete;
	bool		lacks_slot;		/* it waits for one of max_worker_processes */
	Oid			database;		/* being visited; or InvalidOid */
	uint64		visit_ns;		/* when the last visit began */
	int			database_count; /* visited so far */
	int			missed_count;	/* of these, could not be read */
	Oid			missed;			/* the first; InvalidOid: the shared catalogs */
	char		obstacle[FIT_TEXT_SIZE];	/* why */
} FitProgress;

typedef struct FitRound
{
	FitProgress progress;
	FitList		found;			/* so far */
} FitRound;

typedef struct FitState
{
	uint64		asked_ns;		/* backends: when a check last asked */

	uint64		files_ns;		/* when the search for "files" began */
	FitList		files;

	FitRound	present;		/* or the last one */
	FitRound	finished;		/* the last that was complete */

	uint64		visit_number;	/* only that worker may write "visit" */
	FitVisit	visit;

	FitList		summary;		/* one item for each code */
} FitState;

#endif							/* PG_LEADER_FIT_STATE_H */
