/*-------------------------------------------------------------------------
 *
 * start_sync.h
 *		Lets a start sync whole file systems, instead of one file after another.
 *
 * To PostgreSQL, each restart in place is a crash, after which it syncs the data directory.  By default that takes a
 * call for each file, and meanwhile the node can neither vote nor confirm commits.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_START_SYNC_H
#define PG_LEADER_START_SYNC_H

/*
 * Makes "syncfs" the default of recovery_init_sync_method, if that is as durable here as "fsync".  The postmaster
 * calls this after its last change of the data directory, before recovery begins.
 */
extern void start_sync_prepare(void);

#endif							/* PG_LEADER_START_SYNC_H */
