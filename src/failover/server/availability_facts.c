/*-------------------------------------------------------------------------
 *
 * availability_facts.c
 *		Gathers from shared memory the facts from which report/availability.h judges the nodes.
 *
 * For any backend or worker.  These functions wait for nothing but SharedState.lock.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/server/availability_facts.h"
#include "failover/server/walsenders.h"
#include "guc_values.h"
#include "port/clock.h"
#include "shared/members.h"
#include "shared/shared_state.h"

RaftMisfit
availability_facts_own_misfit(const RaftView *view)
{
	RaftMisfit	misfit = peer_status_misfit(&shared_state->failover.status_table, guc_node_id);

	/*
	 * With a fixed list of nodes (version 0), the other nodes can report only
	 * their worst kind of fault.  So this node's misfit, the sum of the
	 * faults that would make it a poor primary, is reduced to its worst kind
	 * as well, to keep the comparison fair.
	 */
	return view->stamp.version == 0 ? Min(misfit, readiness_misfit_beyond(misfit, RAFT_MISFIT_NONE)) : misfit;
}

RaftMisfit
availability_facts_peer_misfit(const RaftView *view, int32 node_id)
{
	RaftMisfit	misfit = peer_status_misfit(&shared_state->failover.status_table, node_id);
	bool		is_shared = availability_facts_own_misfit(view) == RAFT_MISFIT_COLLATION;

	/*
	 * With a fixed list of nodes, RAFT_MISFIT_ORDER arrives as
	 * RAFT_MISFIT_COLLATION.  Assume the worse of the two, unless the
	 * catalogs are stale for this node as well.
	 */
	return view->stamp.version == 0 && misfit == RAFT_MISFIT_COLLATION && !is_shared ? RAFT_MISFIT_ORDER : misfit;
}

AvailabilityFacts
availability_facts_gather(const PublishedState *state, const RaftMembership *membership, uint64 now_ns)
{
	AvailabilityFacts facts = {
		.now_ns = now_ns,
		.node_id = guc_node_id,
		.membership = membership,
		.view = &state->raft,
		.peers = state->peers,
		.life = lifecycle_read(),
		.has_failover_worker = shared_state_worker_pid(WORKER_FAILOVER) != 0,
		.leader_misfit = peer_status_leader_misfit(&shared_state->failover.status_table),
		.has_lease = lease_cell_valid_term(&shared_state->lease, NULL) != 0,
		.has_trouble = failover_note_read(NOTE_SERVICE).sentence[0] != '\0',
		.commit_quorum = guc_commit_quorum,
		.abandoned_commits = pg_atomic_read_u32(&shared_state->failover.abandoned)
	};

	for (int id = 0; id < membership->count; id++)
	{
		facts.statuses[id] = peer_status_read(&shared_state->failover.status_table, id);
		facts.rooms[id] = peer_status_room(&shared_state->failover.status_table, id);
		facts.misfits[id] = id == guc_node_id ? availability_facts_own_misfit(&state->raft) :
			availability_facts_peer_misfit(&state->raft, id);
		facts.lacks[id] = peer_status_lacks(&shared_state->failover.status_table, id);
		facts.has_stale_result[id] = id == guc_node_id ? pg_atomic_read_u32(&shared_state->stale_checks) != 0 :
			peer_status_has_stale_result(&shared_state->failover.status_table, id);
		if (walsenders_flushed_by(id) != InvalidXLogRecPtr)
			facts.followers[id] = walsenders_is_catching_up(id) ? FOLLOWER_CATCHING_UP : FOLLOWER_STREAMING;
	}
	return facts;
}

bool
availability_facts_verdicts(const PublishedState *state, Verdict *verdicts)
{
	RaftMembership membership = members_current()->membership;
	AvailabilityFacts facts;

	if (!guc_failover || !shared_state_is_live(state) || state->raft.leader_id != guc_node_id)
		return false;
	memset(verdicts, 0, RAFT_MAX_NODES * sizeof(Verdict));
	facts = availability_facts_gather(state, &membership, clock_now_ns());
	availability_verdicts(&facts, verdicts);
	return true;
}
