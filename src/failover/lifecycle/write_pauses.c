/*-------------------------------------------------------------------------
 *
 * write_pauses.c
 *		Notes until when this primary has accepted writes, and lists the pauses in them.
 *
 * A primary can refuse writes for a while and then resume, as when it lacks the lease, or be unable to complete them
 * for lack of standbys.  These pauses go into a second list of the history, which is replicated and stored like the
 * changes of primary.  That list cannot take them, because all versions keep one line for each term there.  A pause
 * that has not ended tells the next primary when writes stopped, but is not shown, since that primary's line counts the
 * same time.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "failover/lifecycle/change_store.h"
#include "failover/lifecycle/write_pauses.h"
#include "failover/room/room_watch.h"
#include "failover/server/walsenders.h"
#include "guc_values.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "shared/shared_state.h"
#include "utils/timestamp.h"

/*
 * A pause of writes that has lasted this long is stored before it ends.  A shorter wait for the standbys is no
 * pause at all, because each commit has to wait for them.
 */
#define LONG_PAUSE_MS		2000

/* The last time at which this server accepted writes, or 0 if it never has. */
static uint64 accepted_ns = 0;

/* The pause of writes that is going on, if its cause is not CAUSE_UNKNOWN, and whether it has a line yet. */
static PrimaryChange present_pause = {.from.id = RAFT_NO_NODE};
static bool is_pause_listed = false;

/*
 * Follows a pause of writes that has lasted for "length_ms".  It gets a line when it ends, or when it has lasted for
 * longer than a change of primary normally takes, because the server may then stop before the pause ends.
 */
static void
follow_pause(int64 length_ms, bool has_ended)
{
	if (!has_ended && (is_pause_listed || length_ms < LONG_PAUSE_MS))
		return;
	present_pause.stopped_ms = has_ended ? length_ms : -1;
	present_pause.to = change_store_own_node();
	change_store_add(LIST_OF_PAUSES, &present_pause);
	is_pause_listed = !has_ended;
	if (has_ended)
		present_pause.cause = CAUSE_UNKNOWN;
}

/*
 * Returns since when the commit position has stood still although there is more WAL, so that no commit could be
 * acknowledged.  Returns "now_ns" if it does not.
 */
static uint64
unconfirmed_since_ns(uint64 now_ns)
{
	static XLogRecPtr stands_at = InvalidXLogRecPtr;
	static uint64 since_ns = 0;
	XLogRecPtr	committed = guc_commit_quorum ? walsenders_committed() : InvalidXLogRecPtr;

	if (!XLogRecPtrIsInvalid(committed) && committed >= GetFlushRecPtr(NULL))
		committed = InvalidXLogRecPtr;
	if (XLogRecPtrIsInvalid(committed) || committed != stands_at)
		since_ns = now_ns;
	stands_at = committed;
	return since_ns;
}

/*
 * Brings accepted_ns up to date.  If the server accepted writes at the previous call, it has done so until now,
 * or until its lease ended.  That holds because whatever else ends writes wakes the ticker process, which then
 * calls this at once.
 */
void
write_pauses_observe(const RaftView *view)
{
	static uint64 accepts_until_ns = 0;
	static uint64 term = 0;

	/*
	 * No pause begins before the first write, or before the end of the last
	 * pause.
	 */
	static uint64 resumed_ns = 0;
	WriteStatus status = lifecycle_write_status();
	uint64		now_ns = clock_now_ns();
	uint64		room_until_ns = room_watch_accepted_until_ns();
	bool		has_room = room_until_ns > now_ns;
	bool		has_lapsed = accepts_until_ns != 0 && accepts_until_ns < now_ns;
	uint64		confirmed_until_ns;
	bool		is_confirmed;
	bool		begins_pause;
	int64		refused_ms;

	if (accepts_until_ns != 0 && present_pause.cause == CAUSE_UNKNOWN)
		accepted_ns = Min(now_ns, accepts_until_ns);
	accepted_ns = Min(accepted_ns, room_until_ns);
	accepts_until_ns = status == WRITES_TAKEN && !ShutdownRequestPending ? view->lease_end_ns : 0;
	if (accepts_until_ns != 0 && term == 0)
	{
		term = view->lease_term;
		resumed_ns = now_ns;
	}
	if (accepted_ns == 0)
		return;

	confirmed_until_ns = unconfirmed_since_ns(now_ns);
	is_confirmed = now_ns - confirmed_until_ns < LONG_PAUSE_MS * CLOCK_NS_PER_MS;
	begins_pause = present_pause.cause == CAUSE_UNKNOWN &&
		(has_lapsed || !has_room || accepts_until_ns == 0 || !is_confirmed);

	/* Commits may have waited already, as for the rest of a lease. */
	if (begins_pause)
		accepted_ns = Min(accepted_ns, confirmed_until_ns);
	refused_ms = (now_ns - Max(accepted_ns, resumed_ns)) / CLOCK_NS_PER_MS;
	if (begins_pause)
	{
		present_pause.changed_at = GetCurrentTimestamp() - refused_ms * 1000;
		present_pause.term = term;
		if (!has_room)
			present_pause.cause = CAUSE_NO_ROOM;
		else if (has_lapsed || status == WRITES_REFUSED)
			present_pause.cause = CAUSE_NO_LEASE;
		else
			present_pause.cause = is_confirmed ? CAUSE_CANCELED : CAUSE_UNCONFIRMED;
	}
	if (present_pause.cause == CAUSE_UNKNOWN)
		return;
	follow_pause(refused_ms, has_room && is_confirmed && accepts_until_ns > now_ns);
	if (present_pause.cause == CAUSE_UNKNOWN)
		accepted_ns = resumed_ns = now_ns;
}

uint64
write_pauses_accepted_ns(void)
{
	return accepted_ns;
}
