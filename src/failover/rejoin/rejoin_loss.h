/*-------------------------------------------------------------------------
 *
 * rejoin_loss.h
 *		Finds out what this server would lose if it took another server's data.
 *
 * The election rules give every leader all acknowledged commits, if their assumptions
 * hold.  This check does not rely on them: it compares the other server's history with
 * the position that this node knows a quorum to have had (progress.h).
 *
 * Those rules say nothing of commits that were made outside the cluster, so each of these
 * counts as acknowledged.  data/outside_loss.h finds them.
 *
 * Postmaster only, before recovery.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_LOSS_H
#define PG_LEADER_REJOIN_LOSS_H

#include "failover/wal/wal_history.h"

/* The result of rejoin_loss_assess(). */
typedef struct RejoinLoss
{
	List	   *history;		/* this server's timeline history */
	XLogRecPtr	fork;			/* where the other history diverges from it */

	/* This server has, or may have, WAL that the other server lacks. */
	bool		has_own_wal;

	/*
	 * Both servers may have written to the same timeline, from an unknown
	 * position on, so "fork" cannot be relied on.
	 */
	bool		is_fork_unknown;

	/*
	 * The number of acknowledged commits beyond the fork, as far as the WAL
	 * can be read.
	 */
	uint64		acknowledged;

	/*
	 * There are acknowledged commits beyond the fork, or there may be some in
	 * WAL that cannot be read.
	 */
	bool		is_acknowledged;
} RejoinLoss;

/*
 * Compares this server's data, which is on "own_timeline", with the history of another server, and fills in
 * *loss.  "is_foreign" says that something other than pg_leader has written the data.
 */
extern void rejoin_loss_assess(TimeLineID own_timeline, bool is_foreign,
							   List *other, RejoinLoss *loss);

/* What would be lost that the cluster has not written. */
typedef struct OutsideLoss
{
	bool		is_unclaimed;	/* the whole database */
	uint64		commits;		/* as far as the WAL can be read */
	bool		is_uncertain;	/* the WAL does not show all that was written */
	bool		has_failed;		/* a read has failed, and may succeed later */
} OutsideLoss;

/* Returns that part of a loss. */
typedef OutsideLoss (*OutsideAssessor) (const RejoinLoss *loss);

#endif							/* PG_LEADER_REJOIN_LOSS_H */
