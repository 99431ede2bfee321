/*-------------------------------------------------------------------------
 *
 * renewal_worker.h
 *		A background worker that renews autovacuum's statistics in one database.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_RENEWAL_WORKER_H
#define PG_LEADER_RENEWAL_WORKER_H

#include "internals/compat.h"
#include "postmaster/bgworker.h"

/* Where a worker is to begin.  Databases and tables are processed in the order of their OIDs. */
typedef struct RenewalPlace
{
	Oid			database;
	Oid			done_through;	/* only tables with higher OIDs are left */

	/*
	 * If "seeks_next" is set, the worker only finds the database that follows
	 * "database".  It connects to "entrance" for that; see database_worker.h.
	 */
	bool		seeks_next;
	int			entrance;
} RenewalPlace;

/*
 * Starts a worker, which will leave its result in RenewalState.report.  Returns the worker's handle, which
 * the caller frees, or NULL if no worker slot is free.  Only the failover worker calls this.
 */
extern BackgroundWorkerHandle *renewal_worker_start(RenewalPlace place);

pg_noreturn extern PGDLLEXPORT void pg_leader_renewal_main(Datum main_arg);

#endif							/* PG_LEADER_RENEWAL_WORKER_H */
