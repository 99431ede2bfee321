/*-------------------------------------------------------------------------
 *
 * give_way.h
 *		The rule by which a primary with a trouble gives way, or stays.
 *
 * A failover ends all sessions, so it has to help.  give_way_decide() is the whole rule, and
 * docs/concepts/failover.md has its reasons.  It affects only when a leader resigns, which is safe at any time.
 *
 * Pure: health_watch.h collects the facts, and acts on the verdict.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_GIVE_WAY_H
#define PG_LEADER_GIVE_WAY_H

#include "failover/health/health.h"
#include "raft/raft.h"

/* What a node has measured of itself.  All nodes use the same probes, so the figures are comparable. */
typedef struct NodeHealth
{
	RaftAnswer	answer;			/* the others count only if it is given */
	uint32		severity;
	uint32		sync_ms;		/* 0: not known */
	uint32		link_ms;		/* 0: not known */
	RaftRoom	room;
	bool		confirms;		/* it is a voter, and runs */
} NodeHealth;

typedef struct GiveWayFacts
{
	uint64		now_ns;
	uint64		limit_ns;		/* pg_leader.stall_timeout; 0: off */
	bool		is_paused;

	/* The primary */
	int32		own_id;
	bool		is_opening;		/* it has yet to accept its first write */
	bool		serves_well;	/* clients commit now, and quickly */
	HealthTrouble trouble;		/* the worst that has lasted for the limit */
	HealthTrouble nascent;		/* that one, or else the worst that has lasted
								 * for a part of the limit */
	HealthTrouble slowness;		/* that has lasted as long, perhaps beside it */
	uint64		measured_ns;	/* when the measurement began that last showed
								 * the trouble */
	bool		is_busy;		/* its own work explains the slowness */

	/* The cluster */
	bool		is_replaceable; /* the others could elect a successor */
	int32		successor;		/* who would be asked first; or RAFT_NO_NODE */
	int			confirmations;	/* that a commit needs of other voters */
	int			node_count;
	NodeHealth	nodes[RAFT_MAX_NODES];	/* the primary among them */
} GiveWayFacts;

/* What the rule remembers from call to call, during one leadership. */
typedef struct GiveWayMemory
{
	HealthTrouble inherited;	/* for which the former primary gave way */
	uint64		inherited_ns;	/* when this one took over, or last had it */
	bool		has_followed;	/* this one has had it too */
	uint64		served_ns;		/* for how long this one has served well */
	uint64		decided_ns;		/* the time of the last call */

	/* Since when each node has been a better primary; 0: it is not. */
	uint64		better_since_ns[RAFT_MAX_NODES];
} GiveWayMemory;

typedef enum GiveWayVerdict
{
	STAY_WELL,					/* no trouble has lasted for the limit */
	STAY_DISABLED,
	STAY_PAUSED,
	STAY_WORKLOAD,				/* the sessions have used something up */
	STAY_BUSY,
	STAY_FOLLOWED,				/* the trouble has followed a failover */
	STAY_IRREPLACEABLE,
	STAY_UNANSWERED,			/* no successor has measured itself yet */
	STAY_NO_BETTER,
	STAY_UNCONFIRMED,			/* one is better, but not yet for long enough */
	GIVE_WAY
} GiveWayVerdict;

/* Begins a leadership.  "inherited" is the trouble for which the former primary has given way, if any. */
extern void give_way_begin(GiveWayMemory *memory, HealthTrouble inherited, uint64 now_ns);

extern GiveWayVerdict give_way_decide(GiveWayMemory *memory, const GiveWayFacts *facts);

#endif							/* PG_LEADER_GIVE_WAY_H */
