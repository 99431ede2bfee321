/*-------------------------------------------------------------------------
 *
 * unconfirmed.c
 *		Decides which commits are acknowledged without a quorum, by pg_leader.max_unconfirmed_wal.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "failover/commit/unconfirmed.h"
#include "failover/wal/wal_end.h"
#include "guc_values.h"
#include "internals/subscriber.h"
#include "miscadmin.h"
#include "shared/shared_state.h"

/* True if the current transaction has to wait for a quorum in any case. */
static bool is_forbidden = false;

void
unconfirmed_forbid(void)
{
	is_forbidden = true;
}

/*
 * Of the background workers, only a subscription's main worker qualifies, and only with the publisher's transactions.
 * All its other commits are followed by acts at the publisher that no report announces, such as dropping a slot.
 */
bool
unconfirmed_is_wanted(void)
{
	return guc_max_unconfirmed_kb > 0 && guc_commit_quorum && !is_forbidden &&
		synchronous_commit <= SYNCHRONOUS_COMMIT_LOCAL_FLUSH &&
		(MyBackendType == B_BACKEND || subscriber_is_applying());
}

bool
unconfirmed_begin_commit(void)
{
	FailoverState *failover = &shared_state->failover;
	bool		is_unconfirmed;

	is_unconfirmed = unconfirmed_is_wanted() &&
		XactLastRecEnd <= pg_atomic_read_u64(&failover->committed) + (uint64) guc_max_unconfirmed_kb * 1024;

	/* Whoever sees this commit has to see the flag too. */
	if (is_unconfirmed && pg_atomic_read_u32(&failover->has_unconfirmed) == 0)
		(void) pg_atomic_exchange_u32(&failover->has_unconfirmed, 1);
	return is_unconfirmed;
}

void
unconfirmed_end_transaction(void)
{
	is_forbidden = false;
}

XLogRecPtr
unconfirmed_end(void)
{
	pg_read_barrier();
	return pg_atomic_read_u32(&shared_state->failover.has_unconfirmed) != 0 ? wal_end() : InvalidXLogRecPtr;
}
