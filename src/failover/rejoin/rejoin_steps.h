/*-------------------------------------------------------------------------
 *
 * rejoin_steps.h
 *		The steps of a rejoin, and what its plan records of them.
 *
 * rejoin_plan.h makes and stores a plan, and rejoin_rules.h draws conclusions from it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_STEPS_H
#define PG_LEADER_REJOIN_STEPS_H

#include "access/xlogdefs.h"
#include "common/clone_rules.h"
#include "raft/raft.h"

/* The step that the postmaster has to carry out next.  These values are stored on disk. */
typedef enum RejoinStep
{
	STEP_REWIND = 1,			/* prepare a rewind; the old data is still
								 * unchanged */
	STEP_REWINDING,				/* set the old data aside, recover it, and
								 * rewind it */
	STEP_COPY,					/* take a base backup; also recorded while
								 * pg_rewind runs, in case of a crash */
	STEP_CLEAR,					/* the base backup is complete: remove the old
								 * data */
	STEP_RETURN_FORMER,			/* move the rewound data into place */
	STEP_RETURN_COPY,			/* move the base backup into place */
	STEP_DONE,					/* finished; kept until the node streams and
								 * confirms WAL */
	STEP_FAILED					/* given up; the old data is unchanged */
} RejoinStep;

/* Why the old data has to be kept, although a source is available.  These values are stored on disk too. */
typedef enum RejoinObstacle
{
	OBSTACLE_NONE = 0,
	OBSTACLE_ACKNOWLEDGED,		/* the source lacks acknowledged commits */
	OBSTACLE_NOT_SAVED,			/* the WAL to be discarded could not be saved */
	OBSTACLE_NO_ROOM,			/* a volume is too full for a clone */
	OBSTACLE_UNCLAIMED,			/* the old data has never been the cluster's */
	OBSTACLE_OUTSIDE,			/* the source lacks commits that were made
								 * outside the cluster */
	OBSTACLE_BUSY_SOURCE		/* a rewind waits for its source */
} RejoinObstacle;

#define REJOIN_FAILURE_SIZE		190

/* In RejoinPlan.ports: that node cannot be a source, as it has no data or is not a member. */
#define REJOIN_NO_SOURCE		(-1)

typedef struct RejoinPlan
{
	RejoinStep	step;
	bool		is_lost;		/* the old data cannot be used any more */
	int32		leader_id;
	uint64		leader_term;
	int			round;			/* counts the plans for that term, from 1 */
	int64		since_s;		/* when this round was planned, as a Unix time */
	int			ports[RAFT_MAX_NODES];	/* each node's TCP port; 0: unknown */

	/*
	 * The plan of an older version of pg_leader ends here, and the remaining
	 * fields then read as zero.
	 */
	bool		is_foreign;		/* not only pg_leader has written the old data */
	bool		is_overwritten; /* pg_rewind has begun to change the old data,
								 * so no commits are left to protect */
	TimeLineID	timeline;		/* the old data's timeline; 0: not read yet */
	RejoinObstacle obstacle;
	XLogRecPtr	fork;			/* where the old data's history diverges from
								 * the source's */
	uint64		acknowledged;	/* the number of commits that are the
								 * obstacle; 0: their WAL cannot be read */
	RaftPosition bound;			/* how far the node's data had come, which a
								 * standby must have reached to be cloned */
	int64		failed_s;		/* with STEP_FAILED, the Unix time of the
								 * failure */
	int			timeouts;		/* how many programs were terminated for lack
								 * of progress */
	char		failure[REJOIN_FAILURE_SIZE];	/* the last error */

	/* The plan of version 0.4 lacks the remaining fields. */
	int64		wasted_s;		/* for how long failed copies have read from a
								 * source in this term */
	bool		avoids_standbys;	/* a clone of a standby has failed, or has
									 * not helped */
	RaftPosition primary_at;	/* if a standby of this zone is cloned, where
								 * the primary's WAL ended before that; all
								 * zero otherwise */
	CloneShortage shortage;		/* valid with OBSTACLE_NO_ROOM */
} RejoinPlan;

#endif							/* PG_LEADER_REJOIN_STEPS_H */
