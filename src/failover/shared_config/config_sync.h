/*-------------------------------------------------------------------------
 *
 * config_sync.h
 *		Brings the shared configuration from the primary to this node.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONFIG_SYNC_H
#define PG_LEADER_CONFIG_SYNC_H

#include "failover/server/turn.h"

/*
 * For this long after its commit, a change of the shared configuration is undone if a node refuses it.
 */
#define CONFIG_UNDO_LIMIT_S		60

/*
 * Starts the child that fetches and installs the shared configuration when that is due, and takes its
 * report.  The failover worker calls this in each iteration of its loop.  Returns the milliseconds
 * until the next call is due.
 */
extern long config_sync_watch(const Turn *turn);

#endif							/* PG_LEADER_CONFIG_SYNC_H */
