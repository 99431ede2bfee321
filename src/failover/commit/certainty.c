/*-------------------------------------------------------------------------
 *
 * certainty.c
 *		Keeps sessions from passing on what is visible on this server, but could still be lost by a failover.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/parallel.h"
#include "access/xlog.h"
#include "failover/commit/abandoned.h"
#include "failover/commit/certainty.h"
#include "failover/commit/session_wait.h"
#include "failover/commit/unconfirmed.h"
#include "failover/server/dismissal.h"
#include "failover/server/walsenders.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "postmaster/interrupt.h"
#include "replication/logicalworker.h"
#include "shared/shared_state.h"

/* New writes wait while abandoned commits take max_connections divided by this. */
#define ABANDONED_DIVISOR		4

/* True if the current transaction may have read stored data. */
static bool has_read = false;

bool
certainty_is_settled(XLogRecPtr end)
{
	return walsenders_have_committed(end) ||
		(ConfigReloadPending && pg_atomic_read_u64(&shared_state->failover.without_quorum) >= end);
}

/* ----------
 * Commits in doubt
 * ----------
 */

void
certainty_raise_doubt(XLogRecPtr end)
{
	pg_atomic_uint64 *doubt = &shared_state->failover.doubt;
	uint64		present = pg_atomic_read_u64(doubt);

	while (present < end && !pg_atomic_compare_exchange_u64(doubt, &present, end))
		;
}

/* Returns whether every commit that this server has made visible since its promotion is safe. */
static bool
has_no_doubt(void)
{
	FailoverState *failover = &shared_state->failover;
	uint64		doubt = pg_atomic_read_u64(&failover->doubt);

	if (doubt == 0 || !guc_commit_quorum)
		return true;
	if (!certainty_is_settled(doubt))
		return false;

	/*
	 * Clear the position of the last visible but unconfirmed commit, unless a
	 * later such commit has been recorded meanwhile.
	 */
	(void) pg_atomic_compare_exchange_u64(&failover->doubt, &doubt, 0);
	return true;
}

bool
certainty_is_complete(void)
{
	return lifecycle_has(GATE_OPEN) && has_no_doubt();
}

bool
certainty_is_stranded(void)
{
	return !lifecycle_has(GATE_OPEN) && pg_atomic_read_u32(&shared_state->failover.stranding) != STRANDED_NOT;
}

/*
 * Like certainty_is_complete(), but only for what is visible.  A later leader may have commits that a stranded one
 * lacks, so what is read from that is stale.
 */
static bool
is_readable(void)
{
	return (lifecycle_has(GATE_OPEN) ||
			(guc_stale_reads && pg_atomic_read_u32(&shared_state->failover.stranding) == STRANDED_READABLE)) &&
		has_no_doubt();
}

bool
certainty_has_read(void)
{
	return has_read;
}

bool
certainty_has_read_doubtful(void)
{
	return has_read && !is_readable();
}

void
certainty_forget_reads(void)
{
	has_read = false;
}

/* ----------
 * Waits
 * ----------
 */

static uint64 last_awaited_commit;

static bool
have_abandoned_ended(void)
{
	return abandoned_have_ended(last_awaited_commit);
}

static bool
few_are_abandoned(void)
{
	return pg_atomic_read_u32(&shared_state->failover.abandoned) * ABANDONED_DIVISOR < MaxConnections ||
		dismissal_is_due();
}

/* Waits until certainty_is_complete(), however long that takes.  The end of the transaction waits again. */
static void
await_certainty(void)
{
	session_wait_until(certainty_is_complete);
	has_read = true;
}

void
certainty_await_outcomes(void)
{
	last_awaited_commit = abandoned_last();
	session_wait_until(have_abandoned_ended);
	await_certainty();
}

static bool (*awaited_condition) (void);

static bool
is_fulfilled_or_stranded(void)
{
	return certainty_is_stranded() || awaited_condition();
}

/* Waits until the condition lets a statement see the data.  Returns false instead on a stranded leader. */
static bool
await_unless_stranded(bool (*condition) (void))
{
	while (!condition())
	{
		if (certainty_is_stranded())
			return false;
		awaited_condition = condition;
		session_wait_until(is_fulfilled_or_stranded);
	}
	has_read = true;
	return true;
}

bool
certainty_await_writing(void)
{
	session_wait_until(few_are_abandoned);
	return await_unless_stranded(certainty_is_complete);
}

bool
certainty_await_reading(void)
{
	return await_unless_stranded(is_readable);
}

static XLogRecPtr awaited_position;

static bool
is_position_settled(void)
{
	return certainty_is_settled(awaited_position);
}

XLogRecPtr
certainty_flush_unsettled(XLogRecPtr end)
{
	if (XLogRecPtrIsInvalid(end) || !guc_commit_quorum || certainty_is_settled(end))
		return InvalidXLogRecPtr;
	XLogFlush(end);
	return end;
}

void
certainty_await_unconfirmed(void)
{
	awaited_position = certainty_flush_unsettled(unconfirmed_end());
	if (!XLogRecPtrIsInvalid(awaited_position))
		session_wait_for_event(is_position_settled, &shared_state->failover.committed_changed);
}

void
certainty_end_reading(void)
{
	if (MyBackendType != B_BG_WORKER || IsParallelWorker())
	{
		if (has_read)
			session_wait_until(is_readable);
		return;
	}
	if (RecoveryInProgress())
		return;

	/*
	 * A subscription applies COMMIT PREPARED without passing our utility
	 * hook, so that record has not waited for a quorum.  Wait for it here,
	 * because the publisher forgets whatever it is told has been applied.
	 */
	if (IsLogicalWorker() && XactLastRecEnd != InvalidXLogRecPtr)
	{
		XLogFlush(XactLastRecEnd);
		certainty_raise_doubt(XactLastRecEnd);
	}
	await_certainty();
}
