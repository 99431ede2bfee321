/*-------------------------------------------------------------------------
 *
 * lifecycle.c
 *		Gives access to the state of this server's life cycle in shared memory.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "shared/shared_state.h"

Lifecycle
lifecycle_read(void)
{
	Lifecycle	copy;

	shared_state_lock_shared();
	copy = shared_state->lifecycle;
	shared_state_unlock();
	return copy;
}

/*
 * Locks the shared state exclusively, and returns its Lifecycle, the state of this server, for a
 * change.  A writer announces its wait for the lock by a flag for its kind of worker, so that
 * readers yield.  Changes are rare, so every caller uses the failover worker's flag.
 */
Lifecycle *
lifecycle_lock(void)
{
	(void) shared_state_lock_exclusive(WORKER_FAILOVER, true);
	return &shared_state->lifecycle;
}

bool
lifecycle_has(uint32 gate)
{
	return (pg_atomic_read_u32(&shared_state->failover.gates) & gate) != 0;
}

WriteStatus
lifecycle_write_status(void)
{
	uint32		gates = pg_atomic_read_u32(&shared_state->failover.gates);

	if ((gates & (GATE_OPENING | GATE_WRITE)) == 0 ||
		lease_cell_valid_term(&shared_state->lease, NULL) == 0)
		return WRITES_REFUSED;
	if ((gates & GATE_ENDING) != 0)
		return WRITES_ENDING;
	return (gates & GATE_WRITE) != 0 ? WRITES_TAKEN : WRITES_DEFERRED;
}
