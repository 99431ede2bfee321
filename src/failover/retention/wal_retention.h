/*-------------------------------------------------------------------------
 *
 * wal_retention.h
 *		Decides which WAL this server keeps, for the members and for the archive.
 *
 * Any node can be the next primary, so every node keeps WAL for all others:
 *
 *	- from the REDO point of the last checkpoint that a member has received, because
 *	  pg_rewind goes back that far; up to pg_leader.member_wal_keep_size;
 *	- on a primary, beyond that limit, what a streaming member or the majority has
 *	  yet to receive;
 *	- on a standby, what the primary has not archived.
 *
 * Free disk space and max_slot_wal_keep_size limit all of these.
 *
 * Failover worker only.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_RETENTION_H
#define PG_LEADER_WAL_RETENTION_H

#include "access/xlogdefs.h"

/*
 * The replication slot that keeps the WAL.  Nobody streams through it.  It is temporary,
 * so it is gone after a restart, and never outlasts pg_leader.
 */
#define WAL_SLOT_NAME		"pg_leader"

/* In each turn.  Returns when to call it again, in ms. */
extern long wal_retention_watch(void);

/*
 * Keep this segment and all later ones for the archive; 0: none.  Until the first
 * call, a server with an archive keeps all.  Returns the first that there is room for.
 */
extern XLogSegNo wal_retention_keep_unarchived(XLogSegNo segment);

#endif							/* PG_LEADER_WAL_RETENTION_H */
