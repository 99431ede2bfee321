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

/* For so long after its commit, a change is undone if a node refuses it. */
#define CONFIG_UNDO_LIMIT_S		60

/* Failover worker, at each turn.  Returns the milliseconds until the next call is due. */
extern long config_sync_watch(const Turn *turn);

/* Backend: why this node could not fetch it if it were the primary; NULL if it could. */
extern const char *config_sync_find_obstacle(void);

#endif							/* PG_LEADER_CONFIG_SYNC_H */
