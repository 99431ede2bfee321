/*-------------------------------------------------------------------------
 *
 * give_way.h
 *		The rule that decides whether a primary with a trouble gives way, that is, resigns in favor of
 *		a standby.
 *
 * A *trouble* is a step of a client's work that fails or is slow; see health.h.  A failover ends all
 * sessions, so the primary resigns only if that is likely to help.  give_way_decide() is the whole
 * rule, and docs/concepts/failover.md has its reasons.  The rule affects only when a leader resigns,
 * which is safe at any time.
 *
 * This code is pure: health_watch.h collects the facts, and acts on the verdict.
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
	RaftAnswer	answer;			/* whether the node has answered the leader's
								 * question; its measurements count only if it
								 * has */
	uint32		severity;
	uint32		sync_ms;		/* duration of a sync of its WAL's disk; 0:
								 * not known */
	uint32		link_ms;		/* round trip to the voters that would confirm
								 * its commits; 0: not known */
	RaftRoom	room;
	bool		confirms;		/* the node is a running voter, and so can
								 * confirm commits */
} NodeHealth;

/*
 * The input of give_way_decide().  "The limit" is limit_ns, the time for which a trouble has to last.
 */
typedef struct GiveWayFacts
{
	uint64		now_ns;
	uint64		limit_ns;		/* pg_leader.stall_timeout; 0: off */
	bool		is_paused;

	/* The primary */
	int32		own_id;
	bool		is_opening;		/* it has not yet accepted its first write */
	bool		serves_well;	/* clients are committing now, and quickly */
	HealthTrouble trouble;		/* the worst trouble that has lasted for the
								 * limit */
	HealthTrouble nascent;		/* the same as "trouble", or if there is none,
								 * the worst that has lasted for a part of the
								 * limit */
	HealthTrouble slowness;		/* a kind of slowness that has lasted as long
								 * as "nascent", perhaps in addition to it */
	uint64		measured_ns;	/* start time of the last measurement that has
								 * shown the trouble */
	bool		is_busy;		/* the primary's own load explains the
								 * slowness */

	/* The cluster */
	bool		is_replaceable; /* the other nodes could elect a successor */
	int32		successor;		/* the node that would be asked first to take
								 * over; or RAFT_NO_NODE */
	int			confirmations;	/* number of other voters that have to confirm
								 * a commit */
	int			node_count;
	NodeHealth	nodes[RAFT_MAX_NODES];	/* by node ID, including the primary */
} GiveWayFacts;

/* What the rule remembers from call to call, during one leadership. */
typedef struct GiveWayMemory
{
	HealthTrouble inherited;	/* the trouble for which the former primary
								 * resigned */
	uint64		inherited_ns;	/* when this primary took over, or last had
								 * that trouble */
	bool		has_followed;	/* this primary has had that trouble too */
	uint64		served_ns;		/* total time for which this primary has
								 * served well */
	uint64		decided_ns;		/* the time of the last call */

	/*
	 * For each node, since when it has looked like a better primary than this
	 * one; 0 if it does not.
	 */
	uint64		better_since_ns[RAFT_MAX_NODES];
} GiveWayMemory;

/* The result of give_way_decide(): the primary is to resign (GIVE_WAY), or the reason why it stays. */
typedef enum GiveWayVerdict
{
	STAY_WELL,					/* no trouble has lasted for the limit */
	STAY_DISABLED,
	STAY_PAUSED,
	STAY_WORKLOAD,				/* the sessions have used up a resource */
	STAY_BUSY,
	STAY_FOLLOWED,				/* the former primary had the same trouble, so
								 * it has followed the failover */
	STAY_IRREPLACEABLE,
	STAY_UNANSWERED,			/* no successor has measured itself yet */
	STAY_NO_BETTER,
	STAY_UNCONFIRMED,			/* a successor is better, but has not been so
								 * for long enough */
	GIVE_WAY
} GiveWayVerdict;

/*
 * Resets the rule's memory when this node becomes the leader.  "inherited" is the trouble for which
 * the former primary has resigned, or TROUBLE_NONE.
 */
extern void give_way_begin(GiveWayMemory *memory, HealthTrouble inherited, uint64 now_ns);

/*
 * Returns GIVE_WAY if the primary should resign now, and otherwise the reason why it stays.  Updates
 * *memory.
 */
extern GiveWayVerdict give_way_decide(GiveWayMemory *memory, const GiveWayFacts *facts);

#endif							/* PG_LEADER_GIVE_WAY_H */
