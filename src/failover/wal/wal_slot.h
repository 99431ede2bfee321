/*-------------------------------------------------------------------------
 *
 * wal_slot.h
 *		The replication slot by which this server keeps WAL.
 *
 * Nobody streams through it.  It is temporary, so it is gone after a restart, and
 * never outlasts pg_leader.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_SLOT_H
#define PG_LEADER_WAL_SLOT_H

#include "access/xlogdefs.h"

#define WAL_SLOT_NAME		"pg_leader"

/*
 * Failover worker, once replay has begun: keep the WAL from this position on, which
 * may be below the last one.  InvalidXLogRecPtr drops the slot.  Returns false if the
 * slot could not be created or dropped; the first failure in a row is logged.
 */
extern bool wal_slot_set(XLogRecPtr position);

#endif							/* PG_LEADER_WAL_SLOT_H */
