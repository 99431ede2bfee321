/*-------------------------------------------------------------------------
 *
 * sql_database.h
 *		The facts that the views show about this server as a standby.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_DATABASE_H
#define PG_LEADER_SQL_DATABASE_H

#include "shared/published_state.h"

typedef struct StandbyFacts
{
	int32		source;			/* the node from which it streams, or
								 * RAFT_NO_NODE */
	bool		has_lag;		/* whether "lag" is known */
	uint64		lag;			/* bytes by which replay is behind the
								 * leader's WAL */
	bool		has_delay;		/* whether delay_ns is known */
	uint64		delay_ns;		/* age of the last replayed transaction, if
								 * there is more to replay */
} StandbyFacts;

/*
 * Returns this standby's source and lag.  The server must be in recovery and have
 * pg_leader.failover on, and shared_state_is_live() must be true for the state.
 */
extern StandbyFacts sql_database_standby(const PublishedState *state);

#endif							/* PG_LEADER_SQL_DATABASE_H */
