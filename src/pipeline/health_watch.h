/*-------------------------------------------------------------------------
 *
 * health_watch.h
 *		A leader whose server cannot serve clients gives way, if a node in a
 *		better state can take over.
 *
 * The ticker decides this, as the failover worker and the postmaster may hang on
 * the very disk that is at fault.  A resignation needs no write, and the others
 * elect without this node.
 *
 * The others probe their servers only while the leader asks them to.  Each change of the
 * leader leads to a less severe fault, so a fault that all share causes none.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HEALTH_WATCH_H
#define PG_LEADER_HEALTH_WATCH_H

#include "pipeline/database.h"

/* Each turn of the ticker.  Waits for nothing. */
extern void health_watch(Drive *drive, DatabaseCarryOut carry_out);

#endif							/* PG_LEADER_HEALTH_WATCH_H */
