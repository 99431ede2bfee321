/*-------------------------------------------------------------------------
 *
 * wal_probe.h
 *		The ticker's question "what does this server's WAL hold just before that
 *		position?", and the failover worker's answer.
 *
 * The ticker must not wait for a disk, so it asks, and looks again later.  No
 * locks: while the state is WAL_PROBE_ASKED the other fields belong to the
 * failover worker, and otherwise to the ticker.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_PROBE_H
#define PG_LEADER_WAL_PROBE_H

#include "port/atomics.h"
#include "raft/raft.h"

typedef enum WalProbeState
{
	WAL_PROBE_UNUSED = 0,
	WAL_PROBE_ASKED,
	WAL_PROBE_ANSWERED
} WalProbeState;

typedef struct WalProbe
{
	pg_atomic_uint32 state;		/* a WalProbeState */
	RaftPosition position;		/* not beyond this server's own */

	/* The answer. */
	bool		is_on_history;	/* this server's timeline contains it */
	uint32		digest;			/* 0: pg_wal does not have that WAL */
	bool		is_base_backup; /* this server's data is a base backup that
								 * has never run as a primary */
} WalProbe;

#endif							/* PG_LEADER_WAL_PROBE_H */
