/*-------------------------------------------------------------------------
 *
 * operator.c
 *		Who creates the cluster, changes its membership, and repairs it.
 *
 * A host keeps its ID.  It may be in the cluster or not, get another address, and be
 * replaced by an empty one.  The operator asks whichever node takes itself for the
 * leader, at any time, and does not wait for the outcome.  Only for force does the
 * operator know what is really true, as the manual demands: that the former majority
 * never runs again.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

/* No lease or candidacy lasts so many timeouts, whatever a node's settings. */
#define PATIENCE_TIMEOUTS	10

static uint64_t
below(World *world, uint64_t limit)
{
	return sim_below(&world->membership_oracle.random, limit);
}

static Host *
any_host(World *world)
{
	return &world->hosts[below(world, (uint64_t) world->count)];
}

static bool
may(const World *world, Deed deed)
{
	return (world->options.deeds >> deed & 1) != 0;
}

static void
schedule_step(World *world)
{
	uint64_t	mean = world_timeout_ns(world) / 100 * (uint64_t) world->options.operator_percent;

	world_schedule(world, world->now_ns + sim_exponential(&world->membership_oracle.random, mean),
				   EVENT_OPERATOR, 0, 0);
}

void
operator_begin(World *world)
{
	world->membership_oracle.last_address = RAFT_MAX_NODES;
	if (world->options.membership)
		schedule_step(world);
}

/* ----------
 * Requests
 * ----------
 */

static RaftResult
ask(World *world, Host *host, const RaftRequest *request)
{
	RaftInput	input = {.type = RAFT_INPUT_REQUEST,.of.request = *request};
	RaftResult	result;

	if (!ticker_is_free(world, host))
		return RAFT_BUSY;
	trace_event(world, host, "gets request %d: node %d, %s, address %llu, min_copies %d", (int) request->kind,
				request->node_id, membership_role_name(request->role), (unsigned long long) request->address,
				request->min_copies);
	result = ticker_feed(world, host, &input);
	if (result == RAFT_INVALID)
		invariants_fail(world, 0, host, "the core refuses a sound request");
	return result;
}

/* For requests that name no other node. */
RaftResult
operator_ask(World *world, Host *host, RaftRequestKind kind)
{
	RaftRequest request = {.kind = kind,.address = host->address};

	return ask(world, host, &request);
}

static void
alter(World *world, Host *leader, const Host *host, RaftNodeRole role, uint64_t address)
{
	RaftRequest request = {.kind = RAFT_REQUEST_ALTER,.node_id = host->id,.role = role,.address = address};

	(void) ask(world, leader, &request);
}

static RaftNodeRole
draw_role(World *world, const Host *host, bool is_any)
{
	RaftNodeRole most = host->is_dataless ? RAFT_NODE_WITNESS : RAFT_NODE_VOTER;

	if (!is_any)
		return most;
	return (RaftNodeRole) (RAFT_NODE_REPLICA + below(world, most));
}

void
operator_add(World *world, Host *leader, const Host *host)
{
	RaftRequest request = {.kind = RAFT_REQUEST_ADD,.node_id = host->id,.address = host->address};

	request.role = draw_role(world, host, may(world, DEED_CHANGE_ROLE) && below(world, 2) == 0);
	(void) ask(world, leader, &request);
}

/* ----------
 * Hosts
 * ----------
 */

static void
move(World *world, Host *host, uint64_t address)
{
	trace_event(world, host, "moves to address %llu", (unsigned long long) address);
	host_crash(world, host, true, false, 0);
	host->address = address;
}

/* By a host without state, setting or snapshots, and perhaps without data. */
void
operator_replace(World *world, Host *host)
{
	trace_event(world, host, "is replaced");
	world_cover(world, COVER_MEMBERSHIP_REPLACED);
	host_crash(world, host, true, false, world->is_quiet ? 0 : faults_draw_down(world));
	host->has_setting = false;
	disk_lose(world, host, false);
	host->disk.history_count = 0;
	if (!world->is_quiet && below(world, 2) == 0)
		database_lose(world, host);
}

/* Let the host be the node that this membership means. */
void
operator_repair(World *world, const RaftMembership *membership, Host *host)
{
	const RaftMembership *own = memberships_of(world, host);
	const RaftDurable *record = &host->disk.confirmed;

	if (membership_role(membership, host->id) == RAFT_NODE_NONE ||
		membership->cluster_id != world->membership_oracle.cluster_id)
		return;
	if (own->cluster_id != membership->cluster_id && record->standing == RAFT_MEMBER &&
		own->members[host->id].incarnation == record->incarnation)
		operator_replace(world, host);
	if (host->address != membership->members[host->id].address)
		move(world, host, membership->members[host->id].address);
}

/* ----------
 * Force
 * ----------
 */

static bool
is_member(const World *world, const Host *host)
{
	return host->disk.content == DISK_RECORD && host->disk.confirmed.standing == RAFT_MEMBER &&
		memberships_of(world, host)->cluster_id == world->membership_oracle.cluster_id;
}

/* Is it, or may it yet become, the node that this membership names? */
static bool
survives(const World *world, const RaftMembership *membership, const Host *host)
{
	uint64_t	incarnation = membership->members[host->id].incarnation;

	if ((host->disk.has_stray && host->disk.stray.incarnation == incarnation) ||
		(host->writing && host->record.incarnation == incarnation))
		return true;
	return is_member(world, host) && host->disk.confirmed.incarnation == incarnation;
}

/* Could any membership that a member has, or may get, elect a leader? */
bool
operator_sees_chance(const World *world)
{
	const MembershipOracle *oracle = &world->membership_oracle;
	uint32_t	oldest = UINT32_MAX;
	int32_t		unstored = 0;

	for (int32_t i = 0; i < world->count; i++)
	{
		const Host *host = &world->hosts[i];

		if (cell_is_valid(world, host))
			return true;

		/* A force goes on by itself, whichever cluster it has given up. */
		if (host->disk.content == DISK_RECORD && host->disk.confirmed.standing == RAFT_MEMBER &&
			membership_is_forced_by(memberships_of(world, host), host->id, host->disk.confirmed.incarnation))
			return true;
		if (is_member(world, host) && memberships_of(world, host)->stamp.version < oldest)
			oldest = memberships_of(world, host)->stamp.version;
		unstored += host->has_setting && !membership_is_stored(memberships_of(world, host));
	}

	/* These may be born, or recover by asking. */
	if (unstored > 0 && unstored == world->listed_nodes)
		return true;
	for (uint32_t e = 0; e < oracle->revision_count; e++)
	{
		const RaftMembership *membership = &oracle->revisions[e].membership;
		int32_t		voters = 0;
		int32_t		count = 0;

		if (membership->cluster_id != oracle->cluster_id || membership->stamp.version < oldest)
			continue;
		for (int32_t i = 0; i < membership->count; i++)
		{
			if (membership->members[i].role < RAFT_NODE_WITNESS || !survives(world, membership, &world->hosts[i]))
				continue;
			count++;
			voters += membership->members[i].role == RAFT_NODE_VOTER;
		}
		if (voters > 0 && count >= membership_majority(membership).needed)
			return true;
	}
	return false;
}

/* Terms that are used again are a limit of force, and would end all claims. */
static bool
can_found(const World *world, const Host *host)
{
	const Database *database = &host->database;
	uint64_t	jump = world->options.failover ? RAFT_FORGET_TIMELINE_JUMP : RAFT_FORGET_TERM_JUMP;

	return ticker_is_free(world, host) && !host->is_dataless && !database->wants_copy &&
		!database->is_lost && !database->is_half_copied && host->view.term + jump > world->max_term;
}

/* Found a cluster, if there is none that could ever have a leader. */
void
operator_force(World *world)
{
	MembershipOracle *oracle = &world->membership_oracle;
	Host	   *host = oracle->creator;

	if (operator_sees_chance(world))
		oracle->alive_ns = world->now_ns;
	if (oracle->cluster_id != 0 &&
		world->now_ns < oracle->alive_ns + PATIENCE_TIMEOUTS * world_timeout_ns(world))
		return;
	if (host != NULL && (host->writing || host->disk.has_stray))
		return;
	oracle->creator = NULL;
	host = any_host(world);
	if (can_found(world, host) &&
		operator_ask(world, host, oracle->cluster_id == 0 ? RAFT_REQUEST_FOUND : RAFT_REQUEST_FORCE) == RAFT_OK)
		oracle->creator = host;
}

static void
lose_majority(World *world)
{
	const Host *survivor = any_host(world);

	for (int32_t i = 0; i < world->count; i++)
	{
		if (i != survivor->id && below(world, 4) != 0)
			operator_replace(world, &world->hosts[i]);
	}
}

/* ----------
 * What comes next
 * ----------
 */

/* Any node that takes itself for a leader, or NULL. */
static Host *
find_leader(World *world)
{
	int32_t		first = any_host(world)->id;

	for (int32_t i = 0; i < world->count; i++)
	{
		Host	   *host = &world->hosts[(first + i) % world->count];

		if (ticker_is_free(world, host) && host->view.role == RAFT_LEADER)
			return host;
	}
	return NULL;
}

/* The host moves before the request, or when the operator next repairs it. */
static void
ask_to_move(World *world, Host *leader, Host *host)
{
	uint64_t	address = ++world->membership_oracle.last_address;

	if (host != leader && below(world, 2) == 0)
		move(world, host, address);
	alter(world, leader, host, memberships_of(world, leader)->members[host->id].wanted, address);
}

static void
do_deed(World *world, Host *leader, Host *host, Deed deed)
{
	RaftRequest copies = {.kind = RAFT_REQUEST_MIN_COPIES};

	switch (deed)
	{
		case DEED_REMOVE:
			alter(world, leader, host, RAFT_NODE_NONE, 0);
			break;
		case DEED_CHANGE_ROLE:
			alter(world, leader, host, draw_role(world, host, below(world, 4) != 0), 0);
			break;
		case DEED_MOVE:
			if (below(world, 2) == 0)
				ask_to_move(world, leader, host);
			break;
		case DEED_REPLACE:
			if (below(world, 4) != 0 || host == leader)
				break;
			streams_leave_running(world, host);
			operator_replace(world, host);
			break;
		case DEED_MIN_COPIES:
			copies.min_copies = below(world, 2) == 0 ? 1 : 1 + (int32_t) below(world, 3);
			(void) ask(world, leader, &copies);
			break;
		case DEED_PAUSE:
			(void) operator_ask(world, leader, below(world, 2) == 0 ? RAFT_REQUEST_PAUSE : RAFT_REQUEST_RESUME);
			break;
		case DEED_TRANSFER:
			(void) host_transfer(world, leader, host->id);
			break;
		case DEED_LOSE_MAJORITY:
			if (below(world, 16) == 0)
				lose_majority(world);
			break;
		case DEEDS:
			break;
	}
}

void
operator_step(World *world)
{
	Host	   *host = any_host(world);
	Deed		deed = (Deed) below(world, DEEDS);
	Host	   *leader;

	if (world->is_quiet)
		return;
	schedule_step(world);
	operator_force(world);
	if ((world->options.faults >> FAULT_ROLL_BACK & 1) != 0 && below(world, 4) == 0)
		disk_revive(world, any_host(world));
	leader = find_leader(world);
	if (leader == NULL)
	{
		if (may(world, DEED_PAUSE) && below(world, 8) == 0)
			(void) operator_ask(world, host, RAFT_REQUEST_RESUME);
		else if (below(world, 4) == 0)
			operator_repair(world, memberships_of(world, any_host(world)), host);
	}
	else if (leader->view.stamp.version == 0)
		(void) operator_ask(world, leader, RAFT_REQUEST_STORE);
	else if (membership_role(memberships_of(world, leader), host->id) == RAFT_NODE_NONE)
	{
		/* A removed node stays away for longer. */
		if (memberships_of(world, leader)->members[host->id].address == 0 || below(world, 4) == 0)
			operator_add(world, leader, host);
	}
	else if (may(world, deed))
		do_deed(world, leader, host, deed);
	else if (leader->view.change == RAFT_CHANGE_NONE)
		operator_repair(world, memberships_of(world, leader), host);
}
