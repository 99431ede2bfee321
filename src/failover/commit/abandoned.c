/*-------------------------------------------------------------------------
 *
 * abandoned.c
 *		Keeps track of the commits that go on waiting although their clients were disconnected.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/commit/abandoned.h"
#include "internals/process_table.h"
#include "internals/shmem_hook.h"
#include "miscadmin.h"
#include "shared/shared_state.h"
#include "storage/shmem.h"

typedef struct AbandonedCommits
{
	pg_atomic_uint64 last;

	/* By place in the process table, the serial number of the commit, or 0. */
	pg_atomic_uint64 serials[FLEXIBLE_ARRAY_MEMBER];
} AbandonedCommits;

static AbandonedCommits *commits = NULL;

static Size
memory_size(void)
{
	return offsetof(AbandonedCommits, serials) + MaxBackends * sizeof(pg_atomic_uint64);
}

static void
request_memory(void)
{
	RequestAddinShmemSpace(memory_size());
}

static void
prepare_memory(void)
{
	bool		found;

	commits = ShmemInitStruct("pg_leader abandoned commits", memory_size(), &found);
	pg_atomic_init_u64(&commits->last, 0);
	for (int i = 0; i < MaxBackends; i++)
		pg_atomic_init_u64(&commits->serials[i], 0);
}

void
abandoned_install(void)
{
	shmem_hook_on_request(request_memory);
	shmem_hook_on_startup(prepare_memory);
}

void
abandoned_begin(void)
{
	Assert(process_table_own_index() < MaxBackends);
	pg_atomic_write_u64(&commits->serials[process_table_own_index()], pg_atomic_add_fetch_u64(&commits->last, 1));
	pg_atomic_fetch_add_u32(&shared_state->failover.abandoned, 1);
}

void
abandoned_end(void)
{
	(void) pg_atomic_exchange_u64(&commits->serials[process_table_own_index()], 0);
	pg_atomic_fetch_sub_u32(&shared_state->failover.abandoned, 1);
	shared_state_announce_change();
}

uint64
abandoned_last(void)
{
	return pg_atomic_read_u64(&commits->last);
}

bool
abandoned_have_ended(uint64 last)
{
	if (pg_atomic_read_u32(&shared_state->failover.abandoned) == 0)
		return true;
	pg_read_barrier();
	for (int i = 0; i < MaxBackends; i++)
	{
		uint64		serial = pg_atomic_read_u64(&commits->serials[i]);

		if (serial != 0 && serial <= last)
			return false;
	}
	return true;
}
