/*-------------------------------------------------------------------------
 *
 * publication.c
 *		Publishes the ticker's view of the election in shared memory.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "miscadmin.h"
#include "pipeline/publication.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "storage/pmsignal.h"
#include "utils/timestamp.h"

void
publication_begin(Publication *publication, const RaftNode *node)
{
	publication->node = node;
	publication->node_count = shared_state->published.raft.node_count;
	publication->earlier_counters = shared_state->published.counters;
	publication->next.committed = shared_state->published.committed;
}

/*
 * Sets *totals to the sums of the Raft counters of this process, the ticker, and those of all
 * previous tickers since the server's start.
 */
static void
count_up(const Publication *publication, RaftCounters *totals)
{
	const uint64 *earlier = (const uint64 *) &publication->earlier_counters;
	const uint64 *present = (const uint64 *) raft_counters(publication->node);

	for (size_t i = 0; i < sizeof(RaftCounters) / sizeof(uint64); i++)
		((uint64 *) totals)[i] = earlier[i] + present[i];
}

/* Do the two snapshots of the Raft state differ in anything that another process may be waiting for? */
static bool
is_change(const RaftView *old, const RaftView *new)
{
	return old->role != new->role ||
		old->leader_id != new->leader_id ||
		old->term != new->term ||
		old->standing != new->standing ||
		old->lease_term != new->lease_term ||
		old->promote_to != new->promote_to ||
		old->must_stop != new->must_stop ||
		old->hand_over_to != new->hand_over_to ||
		old->data.state != new->data.state ||
		old->cluster_id != new->cluster_id ||
		membership_compare_stamps(&old->stamp, &new->stamp) != 0 ||
		old->incarnation != new->incarnation ||
		old->node_role != new->node_role ||
		old->is_paused != new->is_paused ||
		old->change != new->change ||
		old->outcome != new->outcome;
}

/*
 * Do the two snapshots of the Raft state differ in anything that users can see, apart from the
 * times that advance with every heartbeat?
 */
static bool
is_visible_change(const RaftView *old, const RaftView *new)
{
	return is_change(old, new) ||
		old->since_ns != new->since_ns ||
		old->vote != new->vote ||
		old->max_promise_ns != new->max_promise_ns ||
		old->data_mark.is_set != new->data_mark.is_set ||
		old->amnesia != new->amnesia ||
		old->leader_term != new->leader_term ||
		old->reported_leader_id != new->reported_leader_id ||
		old->abstains != new->abstains ||
		old->awaits_successor != new->awaits_successor ||
		old->storage_failed != new->storage_failed ||
		old->forget_at_ns != new->forget_at_ns ||
		old->granted_count != new->granted_count ||
		old->recover_at_ns != new->recover_at_ns ||
		old->rank != new->rank ||
		old->successor != new->successor;
}

/*
 * Copies the view, a snapshot of the Raft state, into shared memory if it has changed or is getting
 * old.
 *
 * For a change, this waits for the lock, because the failover worker and a successor of this
 * process rely on finding whatever the peers have been sent.  A mere refresh is postponed if the
 * lock is busy, so that a reader that has lost its processor delays no heartbeat.  Once the
 * published state is so old that the node counts as down, a refresh waits too; then the lease
 * expires and another node takes over.
 */
void
publication_publish(Publication *publication, const RaftView *view, bool force)
{
	uint64		now_ns = clock_now_ns();
	PublishedState *next = &publication->next;
	PublishedState *shared = &shared_state->published;
	bool		must_wait;
	bool		changed;
	bool		has_committed_more;
	int			id;

	has_committed_more = raft_compare_positions(&next->committed, &shared->committed) > 0;
	must_wait = force || next->published_ns == 0 || is_visible_change(&next->raft, view);
	if (!must_wait && !has_committed_more && !publication->is_postponed &&
		now_ns - next->published_ns < view->timings.heartbeat_interval_ns / 2)
		return;

	changed = next->published_ns == 0 || is_change(&next->raft, view);

	/*
	 * Convert to wall-clock time only once per change, so that the result
	 * stays the same if the clock is set.
	 */
	if (next->published_ns == 0 || next->raft.since_ns != view->since_ns)
		next->since = GetCurrentTimestamp() -
			(TimestampTz) (clock_elapsed_ns(view->since_ns, now_ns) / CLOCK_NS_PER_US);
	next->valid = true;
	next->ticker_pid = MyProcPid;
	next->raft = *view;
	count_up(publication, &next->counters);
	next->published_ns = now_ns;
	publication->node_count = Max(publication->node_count, view->node_count);
	for (id = 0; id < publication->node_count; id++)
	{
		uint64		session = next->peers[id].session;

		if (!raft_peer_view(publication->node, id, &next->peers[id]))
			memset(&next->peers[id], 0, sizeof(next->peers[id]));
		if (next->peers[id].session != session)
			next->session_starts[id] = GetCurrentTimestamp();
	}

	/*
	 * Compare with the shared state, so that a change from the state that the
	 * previous election worker has published counts too.
	 */
	next->leader_changes = published_leader_changes(shared, view);

	must_wait = must_wait || next->leader_changes != shared->leader_changes ||
		!shared_state_is_live(shared);
	publication->is_postponed = !shared_state_lock_exclusive(WORKER_TICKER, must_wait);
	if (publication->is_postponed)
		return;
	memcpy(shared, next, offsetof(PublishedState, peers) +
		   publication->node_count * sizeof(RaftPeerView));
	shared_state_unlock();

	if (changed)
		shared_state_announce_change();
	if (has_committed_more)
		ConditionVariableBroadcast(&shared_state->failover.committed_changed);
}

void
publication_end(Publication *publication)
{
	/*
	 * An election worker (ticker) that has published nothing may still be
	 * waiting for another to exit, and must leave that one's state alone.
	 */
	if (publication->next.published_ns == 0)
		return;

	/*
	 * Wait for the lock only if the postmaster is alive.  Without it, nothing
	 * would end the wait if the lock's holder has been killed.
	 */
	if (!shared_state_lock_exclusive(WORKER_TICKER, PostmasterIsAlive()))
		return;
	count_up(publication, &shared_state->published.counters);
	shared_state_unlock();
}
