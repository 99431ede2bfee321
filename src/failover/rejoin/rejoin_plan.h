/*-------------------------------------------------------------------------
 *
 * rejoin_plan.h
 *		The file in which a server records how its data is to be replaced.
 *
 * A standby that cannot follow writes a plan and restarts in place.  The postmaster
 * carries the plan out (rejoin/rejoin.h), and writes it again before each step.  The
 * plan stays until the node streams and confirms, so that the next rejoin knows what has
 * not helped.
 *
 * No locks: the failover worker and the postmaster never write at the same time.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_PLAN_H
#define PG_LEADER_REJOIN_PLAN_H

#include "access/xlogdefs.h"
#include "shared/lifecycle.h"

/* The values are stored. */
typedef enum RejoinStep
{
	STEP_REWIND = 1,			/* not begun, so the old data is as it was */
	STEP_REWINDING,				/* the old data is set aside, and recovered */
	STEP_COPY,					/* also while pg_rewind runs */
	STEP_CLEAR,					/* a copy is whole, and the old data goes */
	STEP_RETURN_FORMER,
	STEP_RETURN_COPY,
	STEP_DONE,					/* until the node streams and confirms */
	STEP_FAILED					/* the old data is as it was */
} RejoinStep;

/* Why the old data has to stay, although the source is there; stored, too. */
typedef enum RejoinObstacle
{
	OBSTACLE_NONE = 0,
	OBSTACLE_ACKNOWLEDGED,		/* the source lacks acknowledged commits */
	OBSTACLE_NOT_SAVED			/* its other commits could not be saved */
} RejoinObstacle;

#define REJOIN_FAILURE_SIZE		190

/* In place of a port: that node has no data, or is no member. */
#define REJOIN_NO_SOURCE		(-1)

typedef struct RejoinPlan
{
	RejoinStep	step;
	bool		is_lost;		/* the old data cannot be used any more */
	int32		leader_id;
	uint64		leader_term;
	int			round;			/* from 1 */
	int64		since_s;		/* when this round was planned, by the
								 * calendar */
	int			ports[RAFT_MAX_NODES];	/* of PostgreSQL; 0: not known */

	/* The plan of an older version ends here, and the rest reads as zero. */
	bool		is_foreign;
	bool		is_overwritten; /* pg_rewind has begun: nothing is left to
								 * protect */
	TimeLineID	timeline;		/* of the old data; 0: not read yet */
	RejoinObstacle obstacle;
	XLogRecPtr	fork;			/* of the old data from the source's */
	uint64		acknowledged;	/* with OBSTACLE_ACKNOWLEDGED; 0: the WAL
								 * cannot be read */
	RaftPosition bound;			/* of the node's mark */
	int64		failed_s;		/* with STEP_FAILED: when */
	int			timeouts;		/* programs that were ended for their silence */
	char		failure[REJOIN_FAILURE_SIZE];	/* the last error */
} RejoinPlan;

/*
 * Any process: may a rejoin begin now?  Not if pg_leader.rejoin is off, if the cluster is
 * paused, if one has failed a moment ago, or if it would discard acknowledged commits
 * and no operator has allowed that.
 */
extern bool rejoin_plan_may_begin(uint64 leader_term);

/*
 * Any process: why the data was kept rather than replaced by that leader's.
 * No text: no rejoin has failed, and no pause holds it up.
 */
extern PostedNote rejoin_plan_obstacle(uint64 leader_term);

/* Failover worker, once the data is marked: record durably what the postmaster does. */
extern void rejoin_plan_make(RejoinNeed need, int32 leader_id, uint64 leader_term);

/* Failover worker, when the node streams and confirms: end the rejoin. */
extern void rejoin_plan_finish(void);

/* The rest is for the postmaster. */

/* False: there is none, or that of another server, whose data this is a copy of. */
extern bool rejoin_plan_read(RejoinPlan *plan);
extern void rejoin_plan_write(const RejoinPlan *plan);

/* The value of pg_leader.allow_discard that applies, and whether it is set. */
extern char *rejoin_plan_name_fork(const RejoinPlan *plan);
extern bool rejoin_plan_may_discard(const RejoinPlan *plan);

/* What OBSTACLE_ACKNOWLEDGED protects, as the object of a sentence. */
extern char *rejoin_plan_describe_commits(const RejoinPlan *plan);

#endif							/* PG_LEADER_REJOIN_PLAN_H */
