/*-------------------------------------------------------------------------
 *
 * rival_forces.c
 *		Forces several survivors of one cluster, at once or one after the other.
 *
 *	22	of the survivors that hear each other, only one creates a cluster; and one
 *		does, if any has accepted a force
 *
 * This is the end of a run, when the network is healed, since nodes that do not hear each
 * other cannot keep that promise.  Their disks may be so slow that they fall silent, though.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

#define REQUESTS			6

/* A slow write takes up to twice as long as this, and a force needs only a few writes. */
#define SLOW_SYNC_NS		RAFT_LISTENING_NS
#define FORCE_BOUND_NS		(20 * SLOW_SYNC_NS)

static uint64_t
below(World *world, uint64_t limit)
{
	return sim_below(&world->membership_oracle.random, limit);
}

static void
pass_time(World *world, uint64_t ns)
{
	uint64_t	end_ns = world->now_ns + ns;

	while (!world->failed && world_step(world, end_ns))
		;
	world->now_ns = Max(world->now_ns, end_ns);
}

/* Stops the leader and so many others that no majority is left.  Returns the number of survivors. */
static int32_t
lose_majority(World *world, const Host *leader, Host **survivors)
{
	RaftMembership membership = *memberships_of(world, leader);
	int32_t		votes_left = membership_majority(&membership).needed - 1;
	int32_t		count = 0;

	for (int32_t i = 0; i < world->count; i++)
	{
		Host	   *host = &world->hosts[i];
		RaftNodeRole role = membership_role(&membership, i);

		if (host != leader && role != RAFT_NODE_NONE && (role == RAFT_NODE_REPLICA || votes_left-- > 0))
			survivors[count++] = host;
		else
			host_crash(world, host, true, false, SIM_NEVER);
	}
	return count;
}

/* The next request comes at once, while messages are on their way, or when a node may have fallen silent. */
static uint64_t
draw_offset(World *world)
{
	const uint64_t limits[] = {1, world_timeout_ns(world) / 10, 2 * RAFT_LISTENING_NS};

	return below(world, limits[below(world, 3)]);
}

/* I22: this host's new cluster is on its disk. */
void
rival_forces_observe_birth(World *world, const Host *host)
{
	const MembershipOracle *oracle = &world->membership_oracle;

	if (oracle->contested_id != 0 && oracle->cluster_id != oracle->contested_id)
		invariants_fail(world, 22, host, "it creates a cluster beside that of another survivor");
}

/* All members run, and have the membership of this leader. */
void
rival_forces_run(World *world, const Host *leader)
{
	MembershipOracle *oracle = &world->membership_oracle;
	Host	   *survivors[RAFT_MAX_NODES];
	int32_t		count = lose_majority(world, leader, survivors);
	const Host *first = NULL;
	uint64_t	end_ns;

	if (count < 2)
		return;
	trace_event(world, NULL, "%d survivors are left to be forced", count);
	oracle->contested_id = oracle->cluster_id;
	pass_time(world, RAFT_LISTENING_NS + 10 * world_timeout_ns(world));
	for (int32_t i = 0; i < count; i++)
	{
		if (below(world, 4) == 0)
			survivors[i]->disk.sync_ns = SLOW_SYNC_NS;
	}
	for (int i = 0; i < REQUESTS && !world->failed; i++)
	{
		Host	   *host = survivors[below(world, (uint64_t) count)];
		int32_t		other;

		if (!ticker_is_free(world, host) || host->view.cluster_id != oracle->contested_id)
			continue;
		if (raft_force_obstacle(host->raft, &other) == RAFT_FORCE_REPLACED)
			world_cover(world, COVER_MEMBERSHIP_FORCE_TOO_LATE);
		if (operator_ask(world, host, RAFT_REQUEST_FORCE) == RAFT_OK)
		{
			if (first == NULL)
				first = host;
			else if (first != host)
				world_cover(world, COVER_MEMBERSHIP_FORCES_AT_ONCE);
		}
		pass_time(world, draw_offset(world));
	}

	end_ns = world->now_ns + FORCE_BOUND_NS;
	while (first != NULL && !world->failed && oracle->cluster_id == oracle->contested_id)
	{
		if (world->now_ns > end_ns)
			invariants_fail(world, 22, first, "none of the forced survivors creates a cluster");
		pass_time(world, SIM_S);
	}

	/* A rival would need this long to stop waiting, and to write its own. */
	pass_time(world, RAFT_LISTENING_NS + 2 * SLOW_SYNC_NS);
}
