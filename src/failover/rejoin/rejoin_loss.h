/*-------------------------------------------------------------------------
 *
 * rejoin_loss.h
 *		What this server would lose if it took another server's data.
 *
 * The election rules give every leader all acknowledged commits, if their assumptions
 * hold.  This check does not rely on them: it compares the other server's history with
 * the position that this node knows a quorum to have had (progress.h).
 *
 * Postmaster only, before recovery.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_LOSS_H
#define PG_LEADER_REJOIN_LOSS_H

#include "failover/wal/wal_history.h"

typedef struct RejoinLoss
{
	List	   *history;		/* this server's */
	XLogRecPtr	fork;

	/* Has it written or replayed anything that the other server may lack? */
	bool		has_own_wal;

	/* Both may have written to one timeline, since an unknown position. */
	bool		is_fork_unknown;

	/* Acknowledged commits beyond the fork, as far as the WAL can be read. */
	uint64		acknowledged;

	/* There are some, or there may be, in WAL that cannot be read. */
	bool		is_acknowledged;
} RejoinLoss;

/* "is_foreign": see REJOIN_FOREIGN. */
extern void rejoin_loss_assess(TimeLineID own_timeline, bool is_foreign,
							   List *other, RejoinLoss *loss);

#endif							/* PG_LEADER_REJOIN_LOSS_H */
