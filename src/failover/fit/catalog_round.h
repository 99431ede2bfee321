/*-------------------------------------------------------------------------
 *
 * catalog_round.h
 *		Runs a round: a visit to the shared catalogs and to each database, one at a time.
 *
 * A visit is a background worker that finds what one database needs and this host lacks; see
 * catalog_visit.h.  Only the failover worker calls these functions, and none of them waits.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CATALOG_ROUND_H
#define PG_LEADER_CATALOG_ROUND_H

#include "access/xlogdefs.h"
#include "shared/fit_state.h"

/* The state of a round of visits to the databases, and the result of the round before.  Initialize it to zero. */
typedef struct CatalogRound
{
	FitProgress progress;
	FitList		found;
	FitList		settled;		/* what the last complete round has found */
	uint32		collation_sources;	/* the set that this round has found to be
									 * used, or could not rule out */

	/* The remaining fields are private to catalog_round.c. */
	FitProgress settled_progress;
	struct VisitResult *results;	/* "found", visit by visit */
	struct VisitResult *settled_results;	/* likewise for "settled" */
	uint64		slot_lacked_ns; /* since when no worker slot is free, or 0 */
	bool		has_templates;
	XLogRecPtr	wal_at_begin;
	TransactionId oldest_unseen;	/* xmin of the first visit's snapshot */
	Oid			databases[FIT_DATABASES_MAX];
	int			listed;
	int			next;			/* index in "databases" of the next one to
								 * visit */
	bool		has_last_list;
	int			failures;		/* failed attempts at the current visit */
	bool		is_locked_out;	/* the visit timed out on a lock, and the next
								 * worker continues it */

	struct BackgroundWorkerHandle *worker;	/* the visit's worker; NULL: none
											 * runs */
	bool		is_worker_late; /* it was terminated as its time was up */
	bool		is_worker_unwanted; /* it belongs to an abandoned round */
} CatalogRound;

/*
 * Begins a new round, and abandons the previous one if that is not complete.  "has_templates" says
 * whether the template databases are visited too.
 */
extern void catalog_round_begin(CatalogRound *round, bool has_templates, uint64 now_ns);

/* Returns how long after the end of this round the next one is due. */
extern uint64 catalog_round_interval_ns(const CatalogRound *round);

/*
 * Takes the result of a visit whose worker has exited, and starts the next visit.  The caller's latch
 * is set when a worker exits.  The round must not be complete.
 */
extern void catalog_round_advance(CatalogRound *round, uint64 now_ns);

/*
 * Adds to an empty summary what the last complete round and the current one have found, and an item that is
 * only reported if they could not check a database.  A finding of the current round counts at once.  One of
 * the previous round is kept, because only the end of the current round can show that it no longer holds.
 */
extern void catalog_round_summarize(const CatalogRound *round, FitList *summary, uint64 now_ns);

#endif							/* PG_LEADER_CATALOG_ROUND_H */
