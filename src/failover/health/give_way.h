/*-------------------------------------------------------------------------
 *
 * give_way.h
 *		The rule that decides whether a primary with a trouble gives way, that is, resigns in favor of
 *		a standby.
 *
 * A *trouble* is a step of a client's work that makes no progress; see health.h.  A change of primary
 * ends all sessions, so the primary gives way only if that is likely to help.  While it still commits,
 * it does so by a switchover, which waits until the successor is ready.  give_way_decide() is the whole
 * rule, and docs/reference/automatic.md has its reasons.  The rule affects only when a leader
 * resigns, which is safe at any time.
 *
 * This code is pure: health_watch.h collects the facts, and acts on the verdict.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_GIVE_WAY_H
#define PG_LEADER_GIVE_WAY_H

#include "failover/health/health.h"
#include "raft/raft.h"

/* What a node has found out about itself.  All nodes use the same probes. */
typedef struct NodeHealth
{
	RaftAnswer	answer;			/* whether the node has answered the leader's
								 * question; its severity counts only if it
								 * has */
	uint32		severity;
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
	bool		serves_well;	/* clients are committing now */
	HealthTrouble trouble;		/* the worst trouble that has lasted for the
								 * limit */
	HealthTrouble nascent;		/* the same as "trouble", or if there is none,
								 * the worst that has lasted for a part of the
								 * limit */
	bool		write_hangs;	/* "trouble" is a write that does not finish */
	uint64		measured_ns;	/* start time of the last measurement that has
								 * shown the trouble */
	bool		still_commits;	/* a commit has finished within the limit */
	bool		can_switch_over;	/* the failover worker, which carries out
									 * switchovers, does not hang */

	/* The cluster */
	bool		is_replaceable; /* the other nodes could elect a successor */
	bool		lacks_commits;	/* that node might lack commits which have not
								 * waited for a quorum */
	bool		lacks_old_commits;	/* even some that may not be given up; see
									 * give_way_old_commits() */
	int32		successor;		/* the node that would be asked first to take
								 * over; or RAFT_NO_NODE */
	bool		is_successor_ready; /* without can_switch_over: that node
									 * could take over, and would commit soon */
	int			node_count;
	NodeHealth	nodes[RAFT_MAX_NODES];	/* by node ID, including the primary */
} GiveWayFacts;

/* Without pg_leader.commit_quorum, a resignation may lose the WAL of at most so many seconds. */
#define GIVE_WAY_LOST_S		3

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
	uint64		well_ns;		/* that of the last call without a trouble */
	uint64		ahead_ns;		/* when it first wanted to resign after that */

	/* Where the WAL ended in the last seconds in which it grew; newest first. */
	uint64		ends[GIVE_WAY_LOST_S];
	uint64		ends_ns;

	/*
	 * For each node, since when it has looked like a better primary than this
	 * one; 0 if it does not.
	 */
	uint64		better_since_ns[RAFT_MAX_NODES];
} GiveWayMemory;

/* The result of give_way_decide(): the reason why the primary stays, or how it gives way. */
typedef enum GiveWayVerdict
{
	STAY_WELL,					/* no trouble has lasted for the limit */
	STAY_DISABLED,
	STAY_PAUSED,
	STAY_WORKLOAD,				/* the sessions have used up a resource, or
								 * the trouble has followed a failover */
	STAY_IRREPLACEABLE,
	STAY_NO_BETTER,
	STAY_UNREADY,				/* the successor is not yet known to be better
								 * and ready */
	STAY_AHEAD,					/* a resignation would lose commits */
	GIVE_WAY_BY_SWITCHOVER,
	GIVE_WAY_AT_ONCE
} GiveWayVerdict;

/*
 * Resets the rule's memory when this node becomes the leader.  "inherited" is the trouble for which
 * the former primary has resigned, or TROUBLE_NONE.
 */
extern void give_way_begin(GiveWayMemory *memory, HealthTrouble inherited, uint64 now_ns);

/*
 * Records where the WAL of a primary without pg_leader.commit_quorum ends, and returns the position that a
 * successor must have in any case.  Time in which no WAL is written does not move that position.
 */
extern uint64 give_way_old_commits(GiveWayMemory *memory, uint64 end, uint64 now_ns);

/* Returns how the primary should give way now, or else the reason why it stays.  Updates *memory. */
extern GiveWayVerdict give_way_decide(GiveWayMemory *memory, const GiveWayFacts *facts);

/*
 * Returns whether a switchover to that node, once begun, should go on after this verdict.  The order of
 * successors changes too often to end it for that.
 */
extern bool give_way_goes_on(const GiveWayMemory *memory, GiveWayVerdict verdict, int32 successor);

#endif							/* PG_LEADER_GIVE_WAY_H */
