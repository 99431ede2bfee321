/*-------------------------------------------------------------------------
 *
 * catalog_visit.h
 *		A background worker that compares what one database's catalogs name with what this host has.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CATALOG_VISIT_H
#define PG_LEADER_CATALOG_VISIT_H

#include "internals/compat.h"
#include "postmaster/bgworker.h"
#include "shared/fit_state.h"

/* The worker for the shared catalogs can connect to any of so many databases. */
#define VISIT_ENTRANCES		3

typedef struct VisitPlan
{
	Oid			database;		/* InvalidOid: the shared catalogs */

	/* These are for the shared catalogs. */
	int			entrance;		/* from 0 */
	Oid			after;			/* list the databases with higher OIDs */
	bool		lists_templates;
} VisitPlan;

/*
 * Failover worker: start a visit, whose result will be in FitState.visit.  An earlier worker can
 * then no longer write there.  Returns NULL if no worker slot is free.  The caller frees the handle.
 */
extern BackgroundWorkerHandle *catalog_visit_start(VisitPlan plan);

pg_noreturn extern PGDLLEXPORT void pg_leader_visit_main(Datum main_arg);

#endif							/* PG_LEADER_CATALOG_VISIT_H */
