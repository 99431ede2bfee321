/*-------------------------------------------------------------------------
 *
 * fit_state.h
 *		The results of a node's assessment of what its host lacks to be the primary, and the
 *		progress of the next assessment.
 *
 * failover/fit/assessment.c explains the design.  SharedState.lock guards all of this state.  The
 * failover worker writes it, unless a field's comment names another process.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FIT_STATE_H
#define PG_LEADER_FIT_STATE_H

#include "common/finding.h"

#define FIT_TEXT_SIZE		384
#define FIT_ITEMS_MAX		64
#define FIT_CAUSES_MAX		64
#define FIT_DATABASES_MAX	256

/* Whether something that this host lacks counts in its misfit; see failover/fit/catalog_visit.c. */
typedef enum FitWeight
{
	FIT_REPORTED,				/* it is only a finding */
	FIT_RANKED					/* it also lowers the node's rank */
} FitWeight;

/* One thing that this host lacks, such as a library or a locale. */
typedef struct FitCause
{
	FindingCode code;
	uint32		hash;			/* of the thing's name */
} FitCause;

/* An object, such as a database, that needs something which this host lacks. */
typedef struct FitItem
{
	FitCause	cause;
	FitWeight	weight;
	int			more;			/* number of similar items that are not listed */
	char		text[FIT_TEXT_SIZE];
} FitItem;

/*
 * A list of things that this host lacks; see failover/fit/fit_list.h.  A zeroed struct is an empty
 * list.
 */
typedef struct FitList
{
	int			cause_count;
	FitCause	causes[FIT_CAUSES_MAX]; /* those of the ranked items, listed
										 * or not */
	int			count;
	FitItem		items[FIT_ITEMS_MAX];	/* must be last; see fit_list_size() */
} FitList;

/* How a visit has ended, that is, a background worker's inspection of one database's catalogs. */
typedef enum VisitOutcome
{
	VISIT_UNFINISHED = 0,
	VISIT_DONE,
	VISIT_NO_DATABASE,			/* the database was dropped */
	VISIT_LOCKED_OUT,			/* the worker gave up waiting for a lock */
	VISIT_DISTURBED,			/* interrupted by other sessions, or by
								 * recovery */
	VISIT_BAD_SETTING,			/* a setting of the database cannot be applied */
	VISIT_FAILED				/* failed through a fault of this host */
} VisitOutcome;

/* The result of a visit to one database's catalogs.  The visiting background worker writes it. */
typedef struct FitVisit
{
	VisitOutcome outcome;
	char		error[FIT_TEXT_SIZE];
	int			database_count; /* the databases that the shared catalogs
								 * list, by OID */
	Oid			databases[FIT_DATABASES_MAX];
	TransactionId oldest_unseen;	/* all older transactions had ended before
									 * the visit */
	uint32		collation_sources;	/* the set that is used; see
									 * failover/fit/collations.h */
	FitList		found;
} FitVisit;

/* The progress of a round, which visits all databases one after the other. */
typedef struct FitProgress
{
	uint64		began_ns;		/* 0: there was no round yet */
	bool		is_complete;
	bool		lacks_slot;		/* the round waits for a free background
								 * worker slot */
	Oid			database;		/* the one being visited, or InvalidOid */
	uint64		visit_ns;		/* when the last visit began */
	int			database_count; /* databases visited so far */
	int			missed_count;	/* how many of those could not be read */
	Oid			missed;			/* the first one missed; InvalidOid: the
								 * shared catalogs */
	char		obstacle[FIT_TEXT_SIZE];	/* why it was missed */
} FitProgress;

typedef struct FitRound
{
	FitProgress progress;
	FitList		found;			/* what the round has found so far */
} FitRound;

typedef struct FitState
{
	uint64		asked_ns;		/* when a check last asked for an assessment;
								 * set by backends */

	uint64		files_ns;		/* when the search that found "files" began */
	FitList		files;

	FitRound	present;		/* the round in progress, or the last one */
	FitRound	finished;		/* the last complete round */

	uint64		visit_number;	/* only the worker with this number may write
								 * "visit" */
	FitVisit	visit;

	FitList		summary;		/* one item for each finding code and weight */
} FitState;

#endif							/* PG_LEADER_FIT_STATE_H */
