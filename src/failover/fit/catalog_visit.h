/*-------------------------------------------------------------------------
 *
 * catalog_visit.h
 *		A background worker that compares what one database's catalogs name with what this host has.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CATALOG_VISIT_H
#define PG_LEADER_CATALOG_VISIT_H

#include "failover/fit/database_worker.h"
#include "internals/compat.h"
#include "shared/fit_state.h"

/* What one visit is to examine. */
typedef struct VisitPlan
{
	Oid			database;		/* to be visited; InvalidOid: the shared
								 * catalogs */

	/* The remaining fields apply only to a visit to the shared catalogs. */
	int			entrance;		/* which database to connect to; see
								 * database_worker_connect() */
	Oid			after;			/* list only the databases with higher OIDs */
	bool		lists_templates;
} VisitPlan;

/*
 * Starts a worker that visits a database, and will leave its result in FitState.visit.  The worker of
 * an earlier visit can then no longer write there.  Returns the worker's handle, which the caller
 * frees, or NULL if no worker slot is free.  Only the failover worker calls this.
 */
extern BackgroundWorkerHandle *catalog_visit_start(VisitPlan plan);

pg_noreturn extern PGDLLEXPORT void pg_leader_visit_main(Datum main_arg);

#endif							/* PG_LEADER_CATALOG_VISIT_H */
