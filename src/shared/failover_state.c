/*-------------------------------------------------------------------------
 *
 * failover_state.c
 *		Whose records a standby may confirm, in one word of shared memory.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "shared/failover_state.h"

/* The term, which is a timeline, and above 0 the leader. */
#define LEADER_BITS		8

StaticAssertDecl(RAFT_MAX_NODES < (1 << LEADER_BITS), "a node id and \"nobody\" must fit");

void
failover_state_init(FailoverState *state)
{
	pg_atomic_init_u64(&state->allegiance, 0);
	pg_atomic_init_u64(&state->following, 0);
	pg_atomic_init_u64(&state->leaving, 0);
	pg_atomic_init_u64(&state->taken, 0);
	pg_atomic_init_u32(&state->unjoined_timeline, 0);
	change_init(&state->problem_changes);
	change_init(&state->archive_problem_changes);
	pg_atomic_init_u32(&state->is_held, 0);
	pg_atomic_init_u32(&state->idle_receiver, 0);
	pg_atomic_init_u64(&state->asked_timeline, 0);
	pg_atomic_init_u64(&state->granted_timeline, 0);
	pg_atomic_init_u32(&state->origin, 0);
	pg_atomic_init_u32(&state->is_copy, 0);
	pg_atomic_init_u32(&state->is_checked, 0);
	pg_atomic_init_u32(&state->has_successor, 0);
	pg_atomic_init_u32(&state->rejoin_need, 0);
	pg_atomic_init_u32(&state->is_astray, 0);
	pg_atomic_init_u32(&state->missed_timeline, 0);
	pg_atomic_init_u32(&state->is_wal_damaged, 0);
	pg_atomic_init_u64(&state->lacking_at, 0);
	pg_atomic_init_u32(&state->mark, MARK_NOT_WANTED);
	pg_atomic_init_u32(&state->is_open, 0);
	pg_atomic_init_u64(&state->without_quorum, 0);
	pg_atomic_init_u32(&state->successor, 0);
	pg_atomic_init_u32(&state->requester, 0);
	pg_atomic_init_u32(&state->is_closing, 0);
	pg_atomic_init_u32(&state->is_closed, 0);
	for (int i = 0; i < RAFT_MAX_NODES; i++)
	{
		pg_atomic_init_u32(&state->followers[i], 0);
		pg_atomic_init_u32(&state->wal_probes[i].state, WAL_PROBE_UNUSED);
	}
	pg_atomic_init_u64(&state->own_lsn, 0);
	pg_atomic_init_u64(&state->committed, 0);
	pg_atomic_init_u32(&state->abandoned, 0);
	pg_atomic_init_u64(&state->doubt, 0);
}

/*
 * The exchange is a full barrier, as is the one of who reads it.  So either the
 * walreceiver sees this, or what it has flushed by then is seen by whoever reads
 * the position after this.
 */
void
failover_state_set_allegiance(FailoverState *state, const RaftAllegiance *allegiance)
{
	uint64		word = 0;

	if (allegiance->term != 0 && allegiance->leader != RAFT_NO_NODE)
		word = allegiance->term << LEADER_BITS | (uint64) (allegiance->leader + 1);
	(void) pg_atomic_exchange_u64(&state->allegiance, word);
}

RaftAllegiance
failover_state_allegiance(FailoverState *state)
{
	RaftAllegiance allegiance;
	uint64		word;

	pg_memory_barrier();
	word = pg_atomic_read_u64(&state->allegiance);
	allegiance.term = word >> LEADER_BITS;
	allegiance.leader = (int32) (word & ((1 << LEADER_BITS) - 1)) - 1;
	return allegiance;
}

void
failover_state_release(FailoverState *state, int session)
{
	uint32		expected = session;

	(void) pg_atomic_compare_exchange_u32(&state->requester, &expected, 0);
}

void
failover_state_tell_problem(FailoverState *state, const char *problem)
{
	if (strcmp(state->problem, problem) == 0)
		return;
	change_begin(&state->problem_changes);
	strlcpy(state->problem, problem, SHARED_NOTE_SIZE);
	change_end(&state->problem_changes);
}

void
failover_state_read_problem(FailoverState *state, char problem[SHARED_NOTE_SIZE])
{
	if (!change_copy(&state->problem_changes, problem, state->problem, SHARED_NOTE_SIZE))
		problem[0] = '\0';
}
