/*-------------------------------------------------------------------------
 *
 * database_worker.h
 *		How the failover worker has work done within a database, by a short-lived background worker.
 *
 * A process can connect to one database only, and the failover worker connects to none.  So each database
 * gets a worker of its own, which occupies one slot of max_worker_processes, and leaves its result in shared
 * memory.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DATABASE_WORKER_H
#define PG_LEADER_DATABASE_WORKER_H

#include "postmaster/bgworker.h"

/*
 * The number of databases (postgres, template1 and template0) through which a worker can try to read
 * the shared catalogs.
 */
#define DATABASE_WORKER_ENTRANCES	3

/*
 * Starts a worker with the given backend type and main function, which finds a copy of "order" in its
 * bgw_extra.  Returns the worker's handle, which the caller frees, or NULL if no worker slot is free.  The
 * caller's latch is set when the worker starts and when it exits.
 */
extern BackgroundWorkerHandle *database_worker_start(const char *type, const char *function,
													 const void *order, size_t order_size);

/*
 * Connects the calling worker as a superuser to "database", even if that allows no connections.  If
 * "database" is invalid, it connects to the database with the number "entrance", from 0 to
 * DATABASE_WORKER_ENTRANCES - 1.
 *
 * SIGTERM and any error end the worker, and so does a wait of half a second for a lock.  However it ends,
 * "hand_over" is called after its transaction has ended.
 */
extern void database_worker_connect(Oid database, int entrance, void (*hand_over) (void));

#endif							/* PG_LEADER_DATABASE_WORKER_H */
