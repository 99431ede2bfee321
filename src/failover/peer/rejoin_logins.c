/*-------------------------------------------------------------------------
 *
 * rejoin_logins.c
 *		Tells whether another node is rewinding or cloning from this server.
 *
 * Backends and walsenders write the entries, and the ticker reads them.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/clone_rules.h"
#include "failover/peer/rejoin_logins.h"
#include "failover/server/conninfo.h"
#include "internals/client_port.h"
#include "internals/session_hook.h"
#include "internals/shmem_hook.h"
#include "port/atomics.h"
#include "port/clock.h"
#include "raft/raft.h"
#include "storage/ipc.h"
#include "storage/shmem.h"

/* A node that rejoins has a few connections at a time, such as one for the files and one for the WAL. */
#define MOST_LOGINS		(4 * RAFT_MAX_NODES)
#define LOGINS_SIZE		((MOST_LOGINS + RAFT_MAX_NODES) * sizeof(pg_atomic_uint64))

/* An array in shared memory with the time of each open connection's login.  A free entry is 0. */
static pg_atomic_uint64 *logins_ns = NULL;

/* The array goes on with the time of the last such login that has named its node, by node ID. */
#define NAMED_LOGIN_NS(node_id)	(&logins_ns[MOST_LOGINS + (node_id)])

static void
request_memory(void)
{
	RequestAddinShmemSpace(LOGINS_SIZE);
}

static void
prepare_memory(void)
{
	bool		found;

	logins_ns = ShmemInitStruct("pg_leader rejoin logins", LOGINS_SIZE, &found);
	for (int i = 0; i < MOST_LOGINS + RAFT_MAX_NODES; i++)
		pg_atomic_init_u64(&logins_ns[i], 0);
}

/* An exit callback that frees the entry in which this process has recorded the time of its login. */
static void
forget_login(int code, Datum entry)
{
	pg_atomic_write_u64(&logins_ns[DatumGetInt32(entry)], 0);
}

/*
 * Runs after each authentication, and records the time in a free entry if the client is a node that rewinds or
 * clones.  If no entry is free, the connection is left out, as older ones already show that a rejoin is under way.
 */
static void
observe_login(void)
{
	const char *name = client_port_application_name();
	int			node_id;

	if (name == NULL || !clone_rules_is_named(name, REJOIN_APPLICATION_NAME))
		return;
	node_id = clone_rules_named_node(name, REJOIN_APPLICATION_NAME);
	if (node_id >= 0 && node_id < RAFT_MAX_NODES)
		pg_atomic_write_u64(NAMED_LOGIN_NS(node_id), clock_now_ns());
	for (int i = 0; i < MOST_LOGINS; i++)
	{
		uint64		unused = 0;

		if (pg_atomic_compare_exchange_u64(&logins_ns[i], &unused, clock_now_ns()))
		{
			before_shmem_exit(forget_login, Int32GetDatum(i));
			return;
		}
	}
}

void
rejoin_logins_install(void)
{
	shmem_hook_on_request(request_memory);
	shmem_hook_on_startup(prepare_memory);
	session_hook_after_login(observe_login);
}

bool
rejoin_logins_any_has_lasted(uint64 least_ns)
{
	uint64		now_ns = clock_now_ns();

	for (int i = 0; i < MOST_LOGINS; i++)
	{
		uint64		login_ns = pg_atomic_read_u64(&logins_ns[i]);

		if (login_ns != 0 && clock_elapsed_ns(login_ns, now_ns) >= least_ns)
			return true;
	}
	return false;
}

uint64
rejoin_logins_last_of(int node_id)
{
	return logins_ns != NULL ? pg_atomic_read_u64(NAMED_LOGIN_NS(node_id)) : 0;
}
