/*-------------------------------------------------------------------------
 *
 * catalog_round.h
 *		A round of visits to the shared catalogs and to all databases, one at a time.
 *
 * Failover worker only.  Nothing here waits.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CATALOG_ROUND_H
#define PG_LEADER_CATALOG_ROUND_H

#include "access/xlogdefs.h"
#include "shared/fit_state.h"

/* All zero at first. */
typedef struct CatalogRound
{
	FitProgress progress;
	FitList		found;

	/* The rest is private. */
	bool		has_templates;
	XLogRecPtr	wal_at_begin;
	TransactionId oldest_unseen;	/* by the first visit */
	Oid			databases[FIT_DATABASES_MAX];
	int			listed;
	int			next;			/* index in "databases" */
	bool		has_last_list;
	int			failures;		/* of the present visit */
	bool		is_locked_out;	/* the next worker continues that visit */

	struct BackgroundWorkerHandle *worker;	/* NULL: none runs */
	bool		is_worker_unwanted;
} CatalogRound;

/* Also gives up a round that is not complete. */
extern void catalog_round_begin(CatalogRound *round, bool has_templates, uint64 now_ns);

/* Returns how long after the end of this round the next one is due. */
extern uint64 catalog_round_interval_ns(const CatalogRound *round);

/* Takes the result of a visit that has ended, and starts the next.  The end of a visit sets the latch. */
extern void catalog_round_advance(CatalogRound *round, uint64 now_ns);

#endif							/* PG_LEADER_CATALOG_ROUND_H */
