/*-------------------------------------------------------------------------
 *
 * member_liveness.c
 *		What must happen when faults end, if the membership changes.
 *
 *	1.	Some hosts are healed and the others are down; then all are healed.  Each time,
 *		if the newest membership among them has a majority with a voter that the others
 *		would vote for, there is a leader.  It commits if enough wanted voters run.
 *		During a pause the operator resumes, unless the last leader can be elected.
 *	2.	If all hosts together are not enough, force on one of them is.
 *	3.	The operator adds some hosts and repairs the others.  Then every node gets its
 *		wanted role and the leader's membership, a removed one learns of its removal, and
 *		the leader commits.
 *	4.	Thereafter neither the leader nor the membership changes.
 *	5.	In some runs the majority is then lost, and of the survivors one is forced (rival_forces.c).
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

/* The operator looks so often in a timeout. */
#define LOOKS				2
#define MAX_EVENTS_PER_LOOK	200000

/*
 * What a demand may take: probes, and timeouts.  After changes that were given up, a
 * leader waits for 16 of its former timeouts, each up to five of the present ones.
 */
#define BOUND_NS			(10 * SIM_S)
#define BOUND_TIMEOUTS		150

/* A restart resets that time, but only within so many times its length. */
#define BOUNDS_IN_ALL		5

/* For so long the operator waits for a cluster of which nothing is promised. */
#define HOPE_NS				(3 * SIM_S)
#define HOPE_TIMEOUTS		5

static bool
goes_on(const World *world)
{
	return !world->failed && !world->claims_over;
}

static void
look_later(World *world)
{
	uint64_t	end_ns = world->now_ns + world_timeout_ns(world) / LOOKS;
	uint64_t	most = world->event_count + MAX_EVENTS_PER_LOOK;

	while (!world->failed && world_step(world, end_ns))
	{
		if (world->event_count == most)
			invariants_fail(world, 13, NULL, "nodes keep each other busy without end");
	}
	world->now_ns = Max(world->now_ns, end_ns);
}

static uint64_t
bound_ns(const World *world)
{
	return world->now_ns + BOUND_NS + BOUND_TIMEOUTS * world_timeout_ns(world);
}

static void
fail(World *world, const Host *host, const char *detail)
{
	for (int32_t i = 0; i < world->count; i++)
	{
		const Host *each = &world->hosts[i];
		const RaftView *view = &each->view;

		trace_event(world, each,
					"%s, %s, %s, %s, membership %llu/%u of cluster %04x, change %d, data %d at %llu/%llu%s",
					each->up ? "up" : "down", raft_standing_name(view->standing), raft_role_name(view->role),
					membership_role_name(view->node_role), (unsigned long long) view->stamp.term, view->stamp.version,
					(uint16_t) view->cluster_id, (int) view->change, (int) view->data.state,
					(unsigned long long) view->data.position.timeline, (unsigned long long) view->data.position.lsn,
					view->data_mark.is_set ? ", marked" : "");
	}
	invariants_fail(world, 13, host, detail);
}

static Host *
find_leader(World *world)
{
	for (int32_t i = 0; i < world->count; i++)
	{
		Host	   *host = &world->hosts[i];

		if (host->up && host->view.role == RAFT_LEADER && cell_is_valid(world, host))
			return host;
	}
	return NULL;
}

/* ----------
 * What is promised
 * ----------
 */

/* Of those that can travel: a node does not offer one that does not name it. */
static const RaftMembership *
newest_membership(const World *world)
{
	const RaftMembership *newest = NULL;

	for (int32_t i = 0; i < world->count; i++)
	{
		const RaftMembership *membership = memberships_of(world, &world->hosts[i]);

		if (world->in_core[i] && membership->cluster_id == world->membership_oracle.cluster_id &&
			membership->members[i].incarnation == world->hosts[i].disk.confirmed.incarnation &&
			(newest == NULL || membership_compare_stamps(&membership->stamp, &newest->stamp) > 0))
			newest = membership;
	}
	return newest;
}

static bool
is_named(const RaftMembership *membership, const Host *host)
{
	return host->up && host->view.standing == RAFT_MEMBER && host->view.cluster_id == membership->cluster_id &&
		host->view.incarnation == membership->members[host->id].incarnation;
}

/*
 * Does the host vote under this membership?  It must not if it has stored a later one that ends the cluster, even if
 * that no longer travels, because the node that was forced has lost its state.  Only another force then helps.
 */
static bool
takes_part(const World *world, const RaftMembership *membership, const Host *host)
{
	const RaftMembership *own = memberships_of(world, host);

	return is_named(membership, host) &&
		!(membership_is_given_up(own) && membership_compare_stamps(&own->stamp, &membership->stamp) > 0);
}

static bool
can_win(const World *world, const RaftMembership *membership, const Host *candidate)
{
	bool		is_whole = true;
	RaftPosition position = {0, 0};
	int32_t		votes = 0;

	if (world->options.failover)
		position = database_voting_position(world, candidate, &is_whole);
	if (membership_role(membership, candidate->id) != RAFT_NODE_VOTER || !takes_part(world, membership, candidate) ||
		!is_whole)
		return false;
	for (int32_t i = 0; i < membership->count; i++)
	{
		RaftPosition own;

		if (membership->members[i].role < RAFT_NODE_WITNESS || !takes_part(world, membership, &world->hosts[i]))
			continue;
		if (membership->members[i].role == RAFT_NODE_VOTER && world->options.failover)
		{
			own = database_voting_position(world, &world->hosts[i], &is_whole);
			if (!raft_is_known(&own) || raft_compare_positions(&position, &own) < 0)
				continue;
		}
		votes++;
	}
	return votes >= membership_majority(membership).needed;
}

static Host *
find_winner(World *world, const RaftMembership *membership)
{
	if (membership == NULL)
		return NULL;
	if (can_win(world, membership, &world->hosts[membership->stamp.author]))
		return &world->hosts[membership->stamp.author];
	for (int32_t i = 0; i < membership->count; i++)
	{
		if (can_win(world, membership, &world->hosts[i]))
			return &world->hosts[i];
	}
	return NULL;
}

/* Without a stored membership, a node that has lost its state waits for all others. */
static bool
owes_commits(const World *world, const RaftMembership *membership)
{
	int32_t		voters = 0;

	for (int32_t i = 0; i < membership->count; i++)
		voters += world->in_core[i] && membership->members[i].wanted == RAFT_NODE_VOTER &&
			(membership_is_stored(membership) || is_named(membership, &world->hosts[i]));
	return world->options.failover && voters >= membership_oracle_least_copies(membership);
}

static bool
anybody_abstains(const World *world)
{
	for (int32_t i = 0; i < world->count; i++)
	{
		const Host *host = &world->hosts[i];

		if (host->up && host->view.standing == RAFT_MEMBER && host->view.abstains)
			return true;
	}
	return false;
}

static void
repair_all(World *world, const RaftMembership *membership)
{
	RaftMembership copy = *membership;

	for (int32_t i = 0; i < world->count; i++)
	{
		if (world->in_core[i])
			operator_repair(world, &copy, &world->hosts[i]);
	}
}

/* Demand 1; false: nothing is promised. */
static bool
await_service(World *world)
{
	uint64_t	hope_ns = HOPE_NS + HOPE_TIMEOUTS * world_timeout_ns(world);
	uint64_t	promised_ns = world->now_ns;
	uint64_t	end_ns = bound_ns(world);
	uint64_t	last_end_ns = world->now_ns + BOUNDS_IN_ALL * (end_ns - world->now_ns);
	uint32_t	committed = world->committed;

	while (goes_on(world) && world->now_ns < promised_ns + hope_ns)
	{
		const RaftMembership *membership = newest_membership(world);
		Host	   *winner = find_winner(world, membership);
		Host	   *leader = find_leader(world);

		if (winner == NULL || anybody_abstains(world))
			end_ns = bound_ns(world);
		if (winner != NULL)
		{
			promised_ns = world->now_ns;
			if (leader != NULL && (world->committed != committed || !owes_commits(world, membership)))
				return true;
			if (world->now_ns > end_ns)
				fail(world, leader, leader == NULL ? "nobody leads, though a voter could win" :
					 "the leader does not commit, though enough voters run");
			else if (world->now_ns > last_end_ns)
				fail(world, leader, "nodes keep restarting, or losing their chance to win");
			if (leader == NULL && membership->is_paused && winner->id != membership->stamp.author)
				(void) operator_ask(world, winner, RAFT_REQUEST_RESUME);
		}
		if (newest_membership(world) != NULL)
			repair_all(world, newest_membership(world));
		look_later(world);
	}
	return false;
}

/* Demand 2; false: no host has data to create a cluster with. */
static bool
force(World *world)
{
	uint64_t	cluster_id = world->membership_oracle.cluster_id;
	uint64_t	end_ns = world->now_ns + 2 * SIM_S + 40 * world_timeout_ns(world);
	int32_t		survivor = (int32_t) sim_below(&world->membership_oracle.random, (uint64_t) world->count);

	/* What is left of the former cluster goes on. */
	for (int32_t i = 1; i < world->count && operator_sees_chance(world); i++)
		operator_replace(world, &world->hosts[(survivor + i) % world->count]);
	while (goes_on(world) && world->membership_oracle.cluster_id == cluster_id && world->now_ns < end_ns)
	{
		operator_force(world);
		look_later(world);
	}
	if (world->membership_oracle.cluster_id == cluster_id)
		return false;
	if (!await_service(world) && goes_on(world))
		fail(world, NULL, "a forced birth does not lead to a leader");
	world_cover(world, COVER_MEMBERSHIP_LIVE_FORCED);
	return true;
}

/* ----------
 * Wanted roles
 * ----------
 */

/* NULL: all is as it is wanted. */
static const char *
what_lacks(const World *world, const Host *leader)
{
	const RaftMembership *membership = memberships_of(world, leader);
	int32_t		waiting = 0;

	for (int32_t i = 0; i < membership->count; i++)
	{
		const Host *host = &world->hosts[i];
		const RaftMember *member = &membership->members[i];

		if (member->role == RAFT_NODE_NONE)
		{
			if (is_named(membership, host) && host->view.node_role != RAFT_NODE_NONE &&
				member->address == host->address && memberships_knows_address(world, host, leader->id) &&
				membership_role(memberships_of(world, host), leader->id) != RAFT_NODE_NONE)
				return "a removed node is not told so";
			continue;
		}
		if (!is_named(membership, host) || host->address != member->address)
			return "a node that runs is not entered in the membership";
		if (membership_compare_stamps(&host->view.stamp, &membership->stamp) != 0)
			return "a node does not get the leader's membership";
		waiting += member->role != member->wanted;
	}

	/* The second node waits for a third. */
	if (waiting > (membership_majority(membership).needed == 1 && membership->min_copies == 1))
		return "a node does not get its wanted role";
	return leader->view.change == RAFT_CHANGE_NONE ? NULL : "a change does not end";
}

/* Have the operator's requests all been made? */
static bool
complete_membership(World *world, Host *leader, uint64_t to_add)
{
	const RaftMembership *membership = memberships_of(world, leader);

	if (!membership_is_stored(membership))
	{
		(void) operator_ask(world, leader, RAFT_REQUEST_STORE);
		return false;
	}
	for (int32_t i = 0; i < world->count; i++)
	{
		if (membership->members[i].address == 0 && (to_add >> (i % 64) & 1) != 0)
		{
			operator_add(world, leader, &world->hosts[i]);
			return false;
		}
	}
	return true;
}

static bool
is_unchanged(World *world, const Host *leader, const RaftStamp *stamp)
{
	return leader != NULL && find_leader(world) == leader && membership_compare_stamps(&leader->view.stamp, stamp) == 0;
}

/* Demands 3 and 4. */
static void
await_roles(World *world)
{
	uint64_t	to_add = sim_random(&world->membership_oracle.random) | sim_random(&world->membership_oracle.random);
	uint64_t	end_ns = bound_ns(world);
	uint64_t	calm_ns = 0;
	const Host *former = NULL;
	RaftStamp	stamp = {0};
	uint32_t	committed = 0;

	while (goes_on(world))
	{
		Host	   *leader = find_leader(world);
		const RaftMembership *membership = newest_membership(world);
		const char *lack = "nobody leads, though all hosts run";

		/* A rollback may be found out only now, and take the majority away. */
		if (leader == NULL && find_winner(world, membership) == NULL)
		{
			if (!await_service(world))
				return;
			continue;
		}
		if (leader != NULL)
			lack = complete_membership(world, leader, to_add) ? what_lacks(world, leader) : "a request is not done";
		else if (membership->is_paused && find_winner(world, membership)->id != membership->stamp.author)
			(void) operator_ask(world, find_winner(world, membership), RAFT_REQUEST_RESUME);
		if (lack == NULL && !is_unchanged(world, former, &stamp))
			lack = "the leader or the membership keeps changing";
		if (lack != NULL)
		{
			calm_ns = world->now_ns + 10 * world_timeout_ns(world);
			committed = world->committed;
		}
		else if (world->options.failover && world->committed == committed)
			lack = "the leader does not commit, though all hosts run";
		else if (world->now_ns >= calm_ns)
		{
			world_cover(world, COVER_MEMBERSHIP_LIVE_ROLES);
			if (sim_below(&world->membership_oracle.random, 4) == 0)
				rival_forces_run(world, leader);
			return;
		}
		if (anybody_abstains(world))
			end_ns = bound_ns(world);
		if (lack != NULL && world->now_ns > end_ns)
			fail(world, leader, lack);
		former = leader;
		if (leader != NULL)
			stamp = leader->view.stamp;
		if (newest_membership(world) != NULL)
			repair_all(world, newest_membership(world));
		look_later(world);
	}
}

static void
heal_core(World *world)
{
	for (int32_t i = 0; i < world->count; i++)
	{
		Host	   *host = &world->hosts[i];

		host->database.old_stream.until_ns = 0;

		/* Without failover nobody steps in for a voter that is never to lead. */
		if (!world->options.failover && host->timings.priority == 0)
			host->timings.priority = 1;
		if (world->in_core[i])
			liveness_heal(world, host);
		else
			host_crash(world, host, true, false, SIM_NEVER);
	}
	(void) liveness_settle(world);
}

/* Mostly as many as a cluster of all hosts can lose; returns how many. */
static int32_t
choose_down(World *world)
{
	uint64_t   *random = &world->membership_oracle.random;
	int32_t		down = (world->count - 1) / 2;

	if (sim_chance(random, 400000))
		down = (int32_t) sim_below(random, (uint64_t) world->count);
	for (int32_t i = 0, left = down; i < world->count; i++)
	{
		world->in_core[i] = (int32_t) sim_below(random, (uint64_t) (world->count - i)) >= left;
		left -= !world->in_core[i];
	}
	return down;
}

void
member_liveness_run(World *world)
{
	int32_t		down = choose_down(world);

	faults_end(world);
	world->options.uneven_for_good = 0;
	liveness_end_faults(world);
	if (down > 0)
	{
		heal_core(world);
		if (await_service(world))
			world_cover(world, COVER_MEMBERSHIP_LIVE_PART);
	}

	trace_event(world, NULL, "all hosts are healed");
	for (int32_t i = 0; i < world->count; i++)
		world->in_core[i] = true;
	heal_core(world);
	if (await_service(world) || (goes_on(world) && force(world)))
		await_roles(world);
}
