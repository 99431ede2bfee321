/*-------------------------------------------------------------------------
 *
 * transition.c
 *		The one place where the state of the life cycle changes.
 *
 * Runs in the failover worker, and during a rejoin in the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/server/transition.h"
#include "guc_values.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "utils/timestamp.h"

/* Holds the state during a rejoin, which the postmaster runs before there is shared memory. */
static Lifecycle postmaster_life;

bool
transition_make(ServerSet events)
{
	bool		is_shared = shared_state != NULL;

	/*
	 * Only this process changes the state, so it can read it without the
	 * lock.
	 */
	Lifecycle  *life = is_shared ? &shared_state->lifecycle : &postmaster_life;
	ServerState from = life->state;
	const ServerTransition *transition = lifecycle_decide(from, events);

	if (transition == NULL)
		return false;
	if (is_shared)
		(void) lifecycle_lock();
	if (from == SERVER_STREAMING)
		life->streamed_ns = life->progress_ns;
	life->state = transition->to;
	life->cause = transition->event;
	life->since = GetCurrentTimestamp();
	life->since_ns = life->progress_ns = clock_now_ns();
	if (is_shared)
	{
		pg_atomic_uint32 *gates = &shared_state->failover.gates;

		pg_atomic_write_u32(gates, lifecycle_gates(transition->to, pg_atomic_read_u32(gates)));
		shared_state_unlock();
		shared_state_wake_ticker();
		shared_state_announce_change();
	}
	ereport(LOG,
			(errmsg("server state of node %d changes from \"%s\" to \"%s\"", guc_node_id,
					lifecycle_states[from].name, lifecycle_states[transition->to].name),
			 errdetail("%s", lifecycle_events[transition->event])));
	return true;
}
