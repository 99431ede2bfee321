/*-------------------------------------------------------------------------
 *
 * lasting.c
 *		What must happen while faults last: slow disks, and lossy, slow and one-way links.
 *
 * This follows the phase of liveness.c or member_liveness.c, if that has left a sound cluster
 * that can do without its leader.  Faults then begin that never end, on one node or on all.
 * What is demanded:
 *
 *	1.	if only disks are slow, and every node has to write its record, the lease goes on
 *		without a gap;
 *	2.	when the leader is lost, another one serves within a bound that grows with the time
 *		of a sync, and few terms are spent;
 *	3.	it keeps its lease; over lossy links, some node has one most of the time.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

#define LOSS_PPM			400000

/* The bound of demand 2. */
#define BOUND_TIMEOUTS		10
#define BOUND_SYNCS			25
#define MAX_TERMS_SPENT		8

/* Over lossy links each attempt may fail by chance. */
#define LOSSY_BOUND_FACTOR	4

/* Demand 3 is checked for so many timeouts, and so many times in each. */
#define WATCHED_TIMEOUTS	20
#define LOOKS_PER_TIMEOUT	10

static bool
has(const World *world, LastingFault fault)
{
	return (world->options.lasting >> fault & 1) != 0;
}

static bool
goes_on(const World *world)
{
	return !world->failed && !world->claims_over;
}

static void
fail(World *world, const char *detail)
{
	if (goes_on(world))
		invariants_fail(world, 13, NULL, detail);
}

static void
look_later(World *world)
{
	world_run_until(world, world->now_ns + world_timeout_ns(world) / LOOKS_PER_TIMEOUT);
}

/* The host that has a lease, and accepts writes if it has a database; or NULL. */
static Host *
find_leader(World *world)
{
	for (int32_t i = 0; i < world->count; i++)
	{
		Host	   *host = &world->hosts[i];

		if (host->up && cell_is_valid(world, host) &&
			(!world->options.failover || host->view.data.state == RAFT_DATA_PRIMARY))
			return host;
	}
	return NULL;
}

static bool
follows(const World *world, const Host *host, const Host *leader)
{
	return world->in_core[host->id] && ticker_is_free(world, host) && host->view.leader_id == leader->id &&
		host->view.standing == RAFT_MEMBER && !host->view.abstains && !host->oracle.rolled_back &&
		!host->database.is_walled_off && !host->view.data_mark.is_set && !host->database.wants_copy;
}

/* Do all nodes that count follow this leader, and could they go on without it? */
static bool
is_dispensable(const World *world, const Host *leader)
{
	const RaftMembership *membership = memberships_of(world, leader);
	int32_t		voters = 0;
	int32_t		others = 0;
	bool		may_lead = false;

	for (int32_t i = 0; i < membership->count; i++)
	{
		const Host *host = &world->hosts[i];

		if (membership->members[i].role != membership->members[i].wanted)
			return false;
		if (host == leader || membership->members[i].role < RAFT_NODE_WITNESS)
			continue;
		if (!follows(world, host, leader))
			return false;
		others++;
		voters += membership->members[i].role == RAFT_NODE_VOTER;
		may_lead |= membership->members[i].role == RAFT_NODE_VOTER && host->timings.priority > 0;
	}
	return may_lead && leader->timings.priority > 0 && !membership->is_paused &&
		others >= membership_majority(membership).needed && voters >= membership_least_voters(membership);
}

/* Returns the time of a sync, which is 0 if no disk is slow. */
static uint64_t
begin_faults(World *world)
{
	uint64_t   *random = &world->fault_random;
	uint64_t	timeout_ns = world_timeout_ns(world);
	uint64_t	sync_ns = has(world, LASTING_SLOW_DISK) ?
	sim_between_log(random, timeout_ns / 5, timeout_ns * 5 / 2) : 0;
	uint64_t	delay_ns = sim_between_log(random, timeout_ns / 50, timeout_ns / 8);
	int32_t		only = sim_chance(random, 500000) ? faults_choose_host(world)->id : RAFT_NO_NODE;

	trace_event(world, NULL, "lasting faults begin at node %d (-1: all), %llu ms for a sync",
				only, (unsigned long long) (sync_ns / SIM_MS));
	for (int32_t i = 0; i < world->count; i++)
	{
		if (only == RAFT_NO_NODE || only == i)
			world->hosts[i].disk.sync_ns = sync_ns;
		for (int32_t j = 0; j < world->count; j++)
		{
			Link	   *link = &world->links[i * world->places + j];

			if (only != RAFT_NO_NODE && only != i && only != j)
				continue;
			if (has(world, LASTING_LOSSY_LINKS))
				link->loss_ppm = LOSS_PPM;
			if (has(world, LASTING_SLOW_LINKS))
				link->delay_ns = delay_ns;
		}
	}
	return sync_ns;
}

/* Demand 1.  A longer promise has to be written. */
static void
write_everywhere(World *world, const Host *leader, uint64_t sync_ns)
{
	uint64_t	lapses = raft_counters(leader->raft)->lease_lapses;

	for (int32_t i = 0; i < world->count; i++)
	{
		Host	   *host = &world->hosts[i];

		host->timings.election_timeout_min_ns += SIM_MS;
		host->timings.election_timeout_max_ns += SIM_MS;
		if (ticker_is_free(world, host))
			(void) host_reload(world, host);
	}
	world_run_until(world, world->now_ns + 3 * sync_ns + 2 * world_timeout_ns(world));
	if (!cell_is_valid(world, leader) || raft_counters(leader->raft)->lease_lapses != lapses)
		fail(world, "a slow write has cost the lease");
	world_cover(world, COVER_LASTING_WRITE);
}

/* With one-way links it runs on, and either hears nobody or is heard by nobody. */
static void
lose_leader(World *world, Host *leader)
{
	bool		is_mute = sim_chance(&world->fault_random, 500000);

	trace_event(world, leader, "is lost permanently");
	if (!has(world, LASTING_ONE_WAY))
	{
		if (sim_chance(&world->fault_random, 300000))
			sender_send_exit_resignation(world, leader);
		host_crash(world, leader, true, false, SIM_NEVER);
		return;
	}
	for (int32_t i = 0; i < world->count; i++)
	{
		if (i != leader->id)
			links_cut(world, is_mute ? leader->id : i, is_mute ? i : leader->id, 1);
	}
}

/* Demand 2. */
static void
await_successor(World *world, const Host *former, uint64_t term, uint64_t version, uint64_t sync_ns)
{
	uint64_t	bound_ns = BOUND_TIMEOUTS * former->timings.election_timeout_max_ns +
	BOUND_SYNCS * sync_ns + database_patience_ns(world);
	uint64_t	end_ns = world->now_ns + bound_ns * (has(world, LASTING_LOSSY_LINKS) ? LOSSY_BOUND_FACTOR : 1);
	const Host *leader = NULL;

	while (goes_on(world) && (leader == NULL || leader == former) && world->now_ns < end_ns)
	{
		look_later(world);
		leader = find_leader(world);
	}

	/* Its last act may have been to suspend a voter that the others need. */
	if (memberships_of(world, former)->stamp.version != version)
		return;
	if (leader == NULL || leader == former)
		fail(world, "nobody serves within the bound while faults last");
	else if (leader->view.term > term + MAX_TERMS_SPENT && !has(world, LASTING_LOSSY_LINKS))
		fail(world, "too many terms were spent while faults last");
}

/* Demand 3. */
static void
watch_lease(World *world)
{
	int32_t		looks = WATCHED_TIMEOUTS * LOOKS_PER_TIMEOUT;
	int32_t		misses = 0;
	const Host *leader = find_leader(world);

	/*
	 * A leader of priority 0 hands over, and on slow disks a lost lease is
	 * dear.
	 */
	if (leader == NULL || leader->timings.priority == 0 ||
		(has(world, LASTING_LOSSY_LINKS) && has(world, LASTING_SLOW_DISK)))
		return;
	for (int32_t i = 0; i < looks && goes_on(world); i++)
	{
		look_later(world);
		misses += find_leader(world) == NULL;
	}
	if (misses > (has(world, LASTING_LOSSY_LINKS) ? looks / 2 : 0))
		fail(world, "the new leader does not keep its lease while faults last");
}

void
lasting_run(World *world)
{
	Host	   *leader = find_leader(world);
	uint64_t	sync_ns;
	uint64_t	term;
	uint64_t	version;

	if (!goes_on(world) || world->options.lasting == 0 || world->options.uneven_for_good ||
		world->clone_number > 0 || leader == NULL || !is_dispensable(world, leader))
		return;
	sync_ns = begin_faults(world);
	if (sync_ns > 0 && !has(world, LASTING_LOSSY_LINKS) && !has(world, LASTING_SLOW_LINKS))
		write_everywhere(world, leader, sync_ns);
	if (!goes_on(world))
		return;
	term = leader->view.term;
	version = leader->view.stamp.version;
	lose_leader(world, leader);
	await_successor(world, leader, term, version, sync_ns);

	/* A rival that was writing its vote may still depose the first winner. */
	world_run_until(world, world->now_ns + BOUND_SYNCS * sync_ns);
	watch_lease(world);
	for (int fault = 0; fault < LASTING_FAULTS; fault++)
	{
		if (has(world, (LastingFault) fault))
			world_cover(world, (Coverage) (COVER_LASTING_SLOW_DISK + fault));
	}
}
