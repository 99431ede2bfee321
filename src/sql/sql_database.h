/*-------------------------------------------------------------------------
 *
 * sql_database.h
 *		What the views say about this server as a standby.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_DATABASE_H
#define PG_LEADER_SQL_DATABASE_H

#include "shared/published_state.h"

typedef struct StandbyFacts
{
	int32		source;			/* from which it streams, or RAFT_NO_NODE */
	bool		has_lag;		/* is known */
	uint64		lag;			/* of replay behind the leader's WAL, in bytes */
	bool		has_delay;		/* is known */
	uint64		delay_ns;		/* age of the last replayed transaction, if
								 * there is more to replay */
} StandbyFacts;

/* In recovery, with pg_leader.failover, and for a state that is live. */
extern StandbyFacts sql_database_standby(const PublishedState *state);

#endif							/* PG_LEADER_SQL_DATABASE_H */
