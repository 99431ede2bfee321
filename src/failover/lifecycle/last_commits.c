/*-------------------------------------------------------------------------
 *
 * last_commits.c
 *		Lets a primary that is shutting down lead until its standbys have the commits that have not waited for them.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "failover/commit/unconfirmed.h"
#include "failover/lifecycle/last_commits.h"
#include "failover/server/walsenders.h"
#include "failover/wal/wal_end.h"
#include "guc_values.h"
#include "port/clock.h"
#include "shared/members.h"
#include "shared/shared_state.h"

/* How long the standbys may stand still if pg_leader.stall_timeout is off.  This is the default of that setting. */
#define USUAL_PATIENCE_NS	(10 * CLOCK_NS_PER_S)

/* The wait is reported after this time. */
#define REPORT_NS			CLOCK_NS_PER_S

/* When the wait began, or 0, and when a standby last advanced. */
static uint64 began_ns = 0;
static uint64 advanced_ns;

/* The sum of the positions of the standbys that lacked WAL at that time. */
static uint64 progress;

static bool is_reported;
static bool has_given_up;

/* Returns a position that covers all commits which have not waited for a quorum, or 0 if there never was one. */
static XLogRecPtr
find_end(void)
{
	if (!guc_commit_quorum || pg_atomic_read_u64(&shared_state->failover.without_quorum) != 0)
		return wal_end();
	return unconfirmed_end();
}

/*
 * Returns whether it is of use to wait for the WAL up to "end", and then sets *sum to a number that changes whenever
 * a standby that lacks it advances.
 *
 * Any successor has what is committed.  But beside a witness, the primary's own copy may be enough for that, and
 * then no successor could be elected, so one standby has to have it in any case.  A replica never takes over.  Nor
 * does a standby count that has no stream, as the postmaster accepts no more connections.
 */
static bool
is_lacking(XLogRecPtr end, uint64 *sum)
{
	bool		has_copy = false;

	*sum = 0;
	for (int32 id = 0; id < members_count(); id++)
	{
		XLogRecPtr	flushed = walsenders_flushed_by(id);

		if (membership_role(&members_current()->membership, id) == RAFT_NODE_REPLICA)
			continue;
		if (flushed >= end)
			has_copy = true;
		else
			*sum += flushed + Min(walsenders_sent_to(id), end);
	}
	return *sum != 0 && !(has_copy && walsenders_have_committed(end));
}

static void
set_waiting(bool is_waiting)
{
	if (lifecycle_read().awaits_last_commits != is_waiting)
		LIFECYCLE_SET(awaits_last_commits, is_waiting);
}

bool
last_commits_are_awaited(void)
{
	uint64		patience_ns = guc_stall_timeout_ms == 0 ? USUAL_PATIENCE_NS : guc_stall_timeout_ms * CLOCK_NS_PER_MS;
	XLogRecPtr	end = find_end();
	uint64		now_ns;
	uint64		sum;

	if (XLogRecPtrIsInvalid(end) || has_given_up)
		return false;
	XLogFlush(end);
	if (!is_lacking(end, &sum))
	{
		set_waiting(false);
		return false;
	}
	now_ns = clock_now_ns();
	if (began_ns == 0)
		began_ns = advanced_ns = now_ns;
	if (sum != progress)
		advanced_ns = now_ns;
	progress = sum;
	has_given_up = now_ns - advanced_ns >= patience_ns;
	set_waiting(!has_given_up);
	if (has_given_up)
		ereport(WARNING,
				(errmsg("stopping although the standbys lack WAL up to %X/%X", LSN_FORMAT_ARGS(end)),
				 errdetail("They have received none for %d s.  "
						   "A failover may lose the commits that have not waited for them.",
						   (int) (patience_ns / CLOCK_NS_PER_S))));
	else if (!is_reported && now_ns - began_ns >= REPORT_NS)
	{
		is_reported = true;
		failover_note_set(NOTE_SWITCHOVER, "The shutdown waits for the standbys to receive the last commits.");
		ereport(LOG,
				(errmsg("shutdown is waiting for the standbys to receive WAL up to %X/%X", LSN_FORMAT_ARGS(end)),
				 errdetail("A failover would lose the commits that have not waited for them.")));
	}
	return !has_given_up;
}

void
last_commits_end_wait(void)
{
	set_waiting(false);
	if (is_reported)
		failover_note_set(NOTE_SWITCHOVER, "");
	began_ns = 0;
	is_reported = has_given_up = false;
}
