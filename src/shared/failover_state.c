/*-------------------------------------------------------------------------
 *
 * failover_state.c
 *		Shares whose WAL a standby may confirm, and which standbys a primary counts for commits.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "shared/failover_state.h"

/*
 * A packed RaftAckTarget has the leader's ID plus 1 in this many low bits, so that 0 means none.
 * The term is in the bits above, where it fits because it is a timeline ID.
 */
#define LEADER_BITS		8

StaticAssertDecl(RAFT_MAX_NODES < (1 << LEADER_BITS), "a node id and \"nobody\" must fit");

void
failover_state_init(FailoverState *state)
{
	pg_atomic_init_u32(&state->gates, 0);
	pg_atomic_init_u32(&state->ticker_has_led, 0);
	pg_atomic_init_u64(&state->turned_ns, 0);
	pg_atomic_init_u64(&state->granted_timeline, 0);
	pg_atomic_init_u64(&state->ack_target, 0);
	pg_atomic_init_u64(&state->incarnation, 0);
	pg_atomic_init_u64(&state->leaving, 0);
	pg_atomic_init_u64(&state->taken, 0);
	pg_atomic_init_u64(&state->incomplete_begin, 0);
	pg_atomic_init_u64(&state->incomplete_end, 0);
	pg_atomic_init_u32(&state->unjoined_timeline, 0);
	pg_atomic_init_u32(&state->target_timeline, 0);
	pg_atomic_init_u32(&state->is_consistent, 0);
	pg_atomic_init_u64(&state->without_quorum, 0);
	pg_atomic_init_u32(&state->probe_port, 0);
	for (int i = 0; i < RAFT_MAX_NODES; i++)
	{
		pg_atomic_init_u32(&state->followers[i], 0);
		pg_atomic_init_u64(&state->incarnations[i], 0);
		pg_atomic_init_u32(&state->wal_probes[i].state, WAL_PROBE_UNUSED);
	}
	pg_atomic_init_u64(&state->rule_changes, 0);
	memset(state->rules, 0, sizeof(state->rules));
	loaded_state_init(&state->loaded);
	peer_status_init(&state->status_table);
	pg_atomic_init_u64(&state->own_lsn, 0);
	pg_atomic_init_u64(&state->committed, 0);
	ConditionVariableInit(&state->committed_changed);
	pg_atomic_init_u64(&state->consumer_withheld_ns, 0);
	pg_atomic_init_u32(&state->abandoned, 0);
	pg_atomic_init_u64(&state->doubt, 0);
	pg_atomic_init_u32(&state->has_unconfirmed, 0);
	pg_atomic_init_u32(&state->stranding, STRANDED_NOT);
	pg_atomic_init_u32(&state->wal_keep_mb, 0);
	pg_atomic_init_u64(&state->pace.rate, 0);
	pg_atomic_init_u64(&state->pace.replayed, 0);
	pg_atomic_init_u32(&state->pace.waiting, 0);
	pg_atomic_init_u64(&state->pace.spent_until_ns, 0);
	pg_atomic_init_u64(&state->pace.passed_at_ns, 0);
	pg_atomic_init_u64(&state->pace.waited_at_ns, 0);
	pg_atomic_init_u64(&state->pace.paced_commits, 0);
	pg_atomic_init_u64(&state->pace.paced_ns, 0);
}

/*
 * Publishes the leader and the term to which this standby may confirm WAL.  The exchange is a full
 * barrier, and the reader has one too.  So either the walreceiver sees the new target, or a process
 * that reads the WAL position after this call sees all that the walreceiver has flushed under the
 * old one.
 */
void
failover_state_set_ack_target(FailoverState *state, const RaftAckTarget *ack_target)
{
	uint64		word = 0;

	if (ack_target->term != 0 && ack_target->leader != RAFT_NO_NODE)
		word = ack_target->term << LEADER_BITS | (uint64) (ack_target->leader + 1);
	(void) pg_atomic_exchange_u64(&state->ack_target, word);
}

RaftAckTarget
failover_state_ack_target(FailoverState *state)
{
	RaftAckTarget ack_target;
	uint64		word;

	pg_memory_barrier();
	word = pg_atomic_read_u64(&state->ack_target);
	ack_target.term = word >> LEADER_BITS;
	ack_target.leader = (int32) (word & ((1 << LEADER_BITS) - 1)) - 1;
	return ack_target;
}

void
failover_state_set_rule(FailoverState *state, const RaftCommitRule *rule)
{
	state->rules[(pg_atomic_read_u64(&state->rule_changes) + 1) % 2] = *rule;
	(void) pg_atomic_fetch_add_u64(&state->rule_changes, 1);
}

/*
 * Returns a static copy of the current rule that says which standbys have to confirm a commit.  The
 * writer alternates between two buffers, so the copy is repeated only if it has completed another
 * change meanwhile.
 */
const RaftCommitRule *
failover_state_rule(FailoverState *state)
{
	static RaftCommitRule copy;
	uint64		changes;

	pg_memory_barrier();
	do
	{
		changes = pg_atomic_read_u64(&state->rule_changes);
		pg_read_barrier();
		copy = state->rules[changes % 2];
		pg_read_barrier();
	} while (pg_atomic_read_u64(&state->rule_changes) != changes);
	return &copy;
}
