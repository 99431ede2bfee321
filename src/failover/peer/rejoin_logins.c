/*-------------------------------------------------------------------------
 *
 * rejoin_logins.c
 *		Tells whether another node is rewinding or cloning from this server.
 *
 * Backends and walsenders write the entries, and the ticker and other backends read them.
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

/* In place of a node ID, for a connection that does not name its node, such as that of pg_rewind. */
#define UNNAMED			RAFT_MAX_NODES

/* Probes of all nodes have the same application name as pg_rewind, but are shorter than this. */
#define LEAST_COPY_NS	(10 * CLOCK_NS_PER_S)

/* After this long without a connection, it is not known whether a rejoin is in a step that needs none, or has ended. */
#define STALE_NS		(60 * CLOCK_NS_PER_S)

typedef struct RejoinLogins
{
	struct
	{
		pg_atomic_uint64 login_ns;	/* 0 if the entry is free */
		pg_atomic_uint32 node_id;
	}			open[MOST_LOGINS];

	/*
	 * By node ID, the last login, and the last end of a connection that has
	 * lasted for LEAST_COPY_NS.
	 */
	pg_atomic_uint64 last_login_ns[UNNAMED + 1];
	pg_atomic_uint64 last_end_ns[UNNAMED + 1];

	/* By node ID, whether that login was one of a rewind that waits. */
	pg_atomic_uint32 is_waiting[UNNAMED + 1];
} RejoinLogins;

static RejoinLogins *logins = NULL;

static void
request_memory(void)
{
	RequestAddinShmemSpace(sizeof(RejoinLogins));
}

static void
prepare_memory(void)
{
	bool		found;

	logins = ShmemInitStruct("pg_leader rejoin logins", sizeof(RejoinLogins), &found);
	for (int i = 0; i < MOST_LOGINS; i++)
	{
		pg_atomic_init_u64(&logins->open[i].login_ns, 0);
		pg_atomic_init_u32(&logins->open[i].node_id, UNNAMED);
	}
	for (int id = 0; id <= UNNAMED; id++)
	{
		pg_atomic_init_u64(&logins->last_login_ns[id], 0);
		pg_atomic_init_u64(&logins->last_end_ns[id], 0);
		pg_atomic_init_u32(&logins->is_waiting[id], false);
	}
}

/* Returns whether the entry is that of a connection which has been open for at least that long. */
static bool
has_lasted(int entry, uint64 least_ns, uint64 now_ns)
{
	uint64		login_ns = pg_atomic_read_u64(&logins->open[entry].login_ns);

	return login_ns != 0 && clock_elapsed_ns(login_ns, now_ns) >= least_ns;
}

/* An exit callback that frees the entry in which this process has recorded the time of its login. */
static void
forget_login(int code, Datum argument)
{
	int			entry = DatumGetInt32(argument);
	uint64		now_ns = clock_now_ns();

	if (has_lasted(entry, LEAST_COPY_NS, now_ns))
		pg_atomic_write_u64(&logins->last_end_ns[pg_atomic_read_u32(&logins->open[entry].node_id)], now_ns);
	pg_write_barrier();
	pg_atomic_write_u64(&logins->open[entry].login_ns, 0);
}

/*
 * Runs after each authentication, and records the time in a free entry if the client is a node that rewinds or
 * clones.  If no entry is free, the connection is left out, as older ones already show that a rejoin is under way.
 */
static void
observe_login(void)
{
	const char *name = client_port_application_name();
	bool		is_waiting = name != NULL && clone_rules_is_named(name, WAITING_APPLICATION_NAME);
	const char *kind = is_waiting ? WAITING_APPLICATION_NAME : REJOIN_APPLICATION_NAME;
	int			node_id;

	if (name == NULL || !clone_rules_is_named(name, kind))
		return;
	node_id = clone_rules_named_node(name, kind);
	if (node_id < 0 || node_id >= RAFT_MAX_NODES)
		node_id = UNNAMED;
	pg_atomic_write_u32(&logins->is_waiting[node_id], is_waiting);
	pg_atomic_write_u64(&logins->last_login_ns[node_id], clock_now_ns());
	for (int i = 0; i < MOST_LOGINS; i++)
	{
		uint64		unused = 0;

		if (pg_atomic_compare_exchange_u64(&logins->open[i].login_ns, &unused, clock_now_ns()))
		{
			pg_atomic_write_u32(&logins->open[i].node_id, node_id);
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
		if (has_lasted(i, least_ns, now_ns))
			return true;
	}
	return false;
}

/* Returns when the node has last logged in, or had a lasting connection.  One without a name may be any node's. */
static uint64
last_sign_ns(int node_id, uint64 now_ns)
{
	uint64		login_ns = pg_atomic_read_u64(&logins->last_login_ns[node_id]);
	uint64		end_ns;
	uint64		unnamed_end_ns;

	for (int i = 0; i < MOST_LOGINS; i++)
	{
		uint32		owner = pg_atomic_read_u32(&logins->open[i].node_id);

		if ((owner == node_id || owner == UNNAMED) && has_lasted(i, LEAST_COPY_NS, now_ns))
			return now_ns;
	}
	pg_read_barrier();
	end_ns = pg_atomic_read_u64(&logins->last_end_ns[node_id]);
	unnamed_end_ns = pg_atomic_read_u64(&logins->last_end_ns[UNNAMED]);
	return Max(login_ns, Max(end_ns, unnamed_end_ns));
}

void
rejoin_logins_describe(Findings *findings, int node_id, uint64 heard_ns, uint64 now_ns)
{
	if (logins == NULL || pg_atomic_read_u64(&logins->last_login_ns[node_id]) <= heard_ns)
		return;
	if (clock_elapsed_ns(last_sign_ns(node_id, now_ns), now_ns) < STALE_NS)
	{
		findings_add(findings, FINDING_NODE_REJOINING, node_id,
					 psprintf("node %d has begun a rewind or clone from this node", node_id));
		if (pg_atomic_read_u32(&logins->is_waiting[node_id]))
			findings_add(findings, FINDING_REJOIN_FAILED, node_id,
						 psprintf("the rewind of node %d waits for this node, which is slow, busy or full", node_id));
	}
	else
		findings_add(findings, FINDING_REJOIN_UNKNOWN, node_id,
					 psprintf("it is not known whether node %d is still rewound or cloned, as it is no longer "
							  "connected to this node", node_id));
}
