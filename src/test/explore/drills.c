/*-------------------------------------------------------------------------
 *
 * drills.c
 *		Lets copies of a cluster's nodes do their worst beside that cluster.
 *
 * Production and the drill are two small clusters (../core/small_cluster.h) on one network, on
 * which nothing is blocked.  Datagrams pass the receiver's gates: source address, session
 * (wire/session.h) and offers (wire/offers.h).  The search takes every combination of:
 *
 * * the nodes that are copied: as files, as snapshots of their disks, or with their memory;
 * * one of these whose name still leads to production in the drill, or none;
 * * copies that reach production from addresses of their own, or from those of their originals;
 * * what the drill does: nothing, a force on any copy, or a change of its membership;
 * * with faults=1, what happens to production meanwhile.
 *
 * Production has to commit at the end with the membership that it had, and without a fault it must
 * not even change its term.  A rule that refused every list would pass that.  So the search also
 * forces each real member, and moves real members with and without a restart, and those lists have to
 * be taken.
 *
 *-------------------------------------------------------------------------
 */
#include "explore.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "test/core/small_cluster.h"
#include "wire/offers.h"
#include "wire/session.h"

/* A host is a number.  Production's node i has the name i + 1, and that leads to the host i + 1. */
#define SPARE_HOSTS		10		/* added for the host of a copy */
#define DRILL_NAMES		20		/* for a name and host that the drill gives it */
#define MOVED_NAMES		30		/* for those of a real node that has moved */

/* A drill begins when what its copies have seen is out of date; see rule 3 of offers.h. */
#define COPYING_MS		((OFFERS_GENERATION_SLACK + 1) * 1000)
#define RESUMING_MS		300		/* but a copy with memory may run much sooner */
#define PHASE_MS		6000
#define RECOVERY_MS		20000

typedef enum Side
{
	PRODUCTION = 0,
	DRILL,
	SIDES
} Side;

typedef enum DrillCopy
{
	COPY_DISK = 0,
	COPY_FILES,					/* such a copy knows that it is one */
	COPY_MEMORY_AT_ONCE,		/* its clock has stood still for RESUMING_MS */
	COPY_MEMORY_LATER,			/* likewise, for COPYING_MS */
	COPY_MEMORY_ON_TIME,		/* its clock is set right when it is resumed */
	COPY_KINDS
} DrillCopy;

typedef enum DrillAct
{
	ACT_NONE = 0,
	ACT_PAUSE,
	ACT_REMOVE,					/* the nodes that were not copied */
	ACT_RENAME,					/* the copies */
	ACT_ADD,					/* a new voter */
	ACT_FORCE					/* plus the node's ID */
} DrillAct;

typedef enum DrillFault
{
	MISHAP_NONE = 0,
	MISHAP_COLD_START,			/* the nodes start one by one, slowly */
	MISHAP_ALL_CUT_OFF,			/* from each other, but not from the copies */
	MISHAP_LOST_STATE			/* plus the node's ID */
} DrillFault;

typedef struct DrillReceiver
{
	uint64_t	session;		/* of the tables */
	uint64_t	start_ns;
	uint64_t	sequences[SMALL_NODES]; /* the last one sent to each peer */
	SessionTable sessions;
	OfferTable	offers;
	uint64_t	former_id;		/* of the cluster that it has left; 0: none */
	FormerCluster former;
} DrillReceiver;

typedef struct Network
{
	SmallCluster *sides[SIDES];
	DrillReceiver receivers[SIDES][SMALL_NODES];
	unsigned	copied;
	unsigned	misled;			/* copied, but the name leads to the original */
	bool		shares_hosts;
	DrillCopy	kind;
	uint64_t	lag_ns;			/* of the drill's clock */
	unsigned	renumbered;		/* real nodes whose names lead to other hosts
								 * now */
	bool		old_hosts_are_gone; /* a node that has moved does not receive
									 * at its old address */
	uint64_t	steps;
} Network;

static const ExploreBounds *bounds;
static ExploreResult *result;

/* ----------
 * The network
 * ----------
 */

static uint64_t
resolve(const Network *network, Side side, uint64_t name)
{
	if (name == 0 || name > SMALL_NODES)
		return name;
	if (side == DRILL && (network->copied & ~network->misled & SMALL_BIT(name - 1)) != 0)
		return name + SPARE_HOSTS;
	return (network->renumbered & SMALL_BIT(name - 1)) != 0 ? name + MOVED_NAMES : name;
}

static Side
side_of(uint64_t host)
{
	return host > SPARE_HOSTS && host <= MOVED_NAMES ? DRILL : PRODUCTION;
}

/* From where the datagrams of that node seem to come on the other side. */
static uint64_t
source_host(const Network *network, Side side, int32_t id, Side to)
{
	uint64_t	name = network->sides[side]->nodes[id].disk.membership.members[id].address;

	if (side == PRODUCTION)
		return resolve(network, side, name);
	if (to == PRODUCTION && network->shares_hosts)
		return (uint64_t) id + 1;
	return name > SMALL_NODES ? name : name + SPARE_HOSTS;
}

static DrillReceiver *
receiver_of(Network *network, Side side, int32_t id)
{
	DrillReceiver *receiver = &network->receivers[side][id];
	const SmallCluster *cluster = network->sides[side];

	if (receiver->session != cluster->nodes[id].config.session)
	{
		receiver->session = cluster->nodes[id].config.session;
		receiver->start_ns = cluster->now_ns;
		(void) session_table_init(&receiver->sessions, receiver->session, SMALL_NODES, ++network->steps);
		offers_init(&receiver->offers, id, receiver->session, cluster->now_ns);
	}
	return receiver;
}

static void
take_list(SmallCluster *cluster, int32_t id, const RaftMembership *list)
{
	RaftInput	input = {.type = RAFT_INPUT_MEMBERSHIP,.of.membership = list};

	(void) small_feed(cluster, id, &input);
}

static void
receive_list(Network *network, Side side, int32_t id, const RaftMembership *list, uint16_t token, uint64_t socket)
{
	SmallCluster *cluster = network->sides[side];

	if (offers_judge(&receiver_of(network, side, id)->offers, &cluster->nodes[id].disk.membership, list,
					 token, socket, cluster->now_ns, ++network->steps) == OFFER_TAKEN)
		take_list(cluster, id, list);
}

static void
send_challenge(SmallCluster *cluster, const RaftMessage *dropped, uint64_t challenge)
{
	RaftInput	input = {.type = RAFT_INPUT_MESSAGE,.of.message = session_make_probe(dropped, challenge)};

	if (challenge != 0)
		(void) small_feed(cluster, dropped->to, &input);
}

/* Lets a message pass the same gates as pipeline/receiver.c does, and feeds it to the core if it has. */
static void
receive_message(Network *network, Side side, RaftMessage *message, uint64_t sequence, uint64_t host, uint64_t socket)
{
	SmallCluster *cluster = network->sides[side];
	SmallNode  *node = &cluster->nodes[message->to];
	DrillReceiver *receiver = receiver_of(network, side, message->to);
	const RaftMembership *own = &node->disk.membership;
	bool		is_at_home = host == resolve(network, side, own->members[message->from].address);
	RaftInput	input = {.type = RAFT_INPUT_MESSAGE};
	SessionResult verdict = SESSION_DROP_SESSION;

	if (cluster->now_ns - receiver->start_ns >= SESSION_OPENING_NS)
		session_require_proofs(&receiver->sessions);
	if (is_at_home && message->cluster_id == own->cluster_id)
		verdict = session_check(&receiver->sessions, message, socket, sequence, ++network->steps);
	if (verdict == SESSION_ACCEPTED)
		offers_observe_peer(&receiver->offers, own, message, cluster->now_ns);
	if (verdict == SESSION_UNPROVEN)
		send_challenge(cluster, message, session_challenge(&receiver->sessions, message->from));
	if (offers_is_holding(&receiver->offers, own))
	{
		RaftMembership pending = receiver->offers.pending;

		if (offers_confirm(&receiver->offers, own, &node->view, message, verdict == SESSION_ACCEPTED, socket,
						   cluster->now_ns))
			take_list(cluster, message->to, &pending);
		else if (!is_at_home)
			send_challenge(cluster, message,
						   offers_challenge(&receiver->offers, message, socket, cluster->now_ns, ++network->steps));
	}
	if (verdict != SESSION_ACCEPTED && verdict != SESSION_STRANGER)
		return;
	message->stranger = verdict == SESSION_STRANGER;
	message->challenge = message->stranger ? session_challenge(&receiver->sessions, message->from) : 0;
	if (node->reports[message->from].incarnation == message->incarnation)
		message->confirmed_lsn = node->reports[message->from].lsn;
	input.of.message = *message;
	(void) small_feed(cluster, message->to, &input);
}

static void
deliver(Network *network, Side from)
{
	SmallCluster *cluster = network->sides[from];
	RaftMessage message = cluster->queue[cluster->delivered++ % SMALL_QUEUE];
	const RaftMembership *list = &cluster->nodes[message.from].disk.membership;
	uint64_t	host = resolve(network, from, list->members[message.to].address);
	Side		to = side_of(host);
	uint64_t	source = source_host(network, from, message.from, to);

	/* A copy that sends from the host of its original has another port. */
	uint64_t	socket = source * SIDES + from;

	if (!network->sides[to]->nodes[message.to].is_up ||
		(network->old_hosts_are_gone && host != source_host(network, to, message.to, to)) ||
		(from == to && (cluster->deaf_to[message.to] & SMALL_BIT(message.from)) != 0))
		return;
	if (message.offers_membership)
	{
		const DrillReceiver *receiver = receiver_of(network, to, message.to);
		uint16_t	token = offers_token(&receiver_of(network, from, message.from)->offers);
		RaftMembership answer = *list;

		receive_list(network, to, message.to, list, token, socket);

		/*
		 * An answer goes to the offer's source, which for a copy may be the
		 * host of its original.
		 */
		if (receiver->former_id == list->cluster_id && offers_make_answer(&answer, &receiver->former))
		{
			for (Side side = network->shares_hosts ? PRODUCTION : from; side <= from; side++)
			{
				if (network->sides[side]->nodes[message.from].is_up)
					receive_list(network, side, message.from, &answer, offers_answer_token(token), UINT64_MAX);
			}
		}
	}
	receive_message(network, to, &message, ++receiver_of(network, from, message.from)->sequences[message.to],
					source, socket);
}

/* The side whose clock is behind takes the step. */
static void
step(Network *network)
{
	uint64_t	drill_ns = network->sides[DRILL]->now_ns + network->lag_ns;
	Side		side = drill_ns < network->sides[PRODUCTION]->now_ns ? DRILL : PRODUCTION;
	SmallCluster *cluster = network->sides[side];

	result->transitions++;
	for (Side from = PRODUCTION; from < SIDES; from++)
	{
		if (network->sides[from]->delivered != network->sides[from]->sent)
		{
			deliver(network, from);
			return;
		}
	}
	for (int32_t id = 0; id < SMALL_NODES; id++)
	{
		SmallNode  *node = &cluster->nodes[id];
		RaftInput	input = {.type = RAFT_INPUT_RENEW};

		if (!node->is_up || !raft_wants_renewal(node->raft))
			continue;
		(void) small_feed(cluster, id, &input);
		raft_renewal(node->raft, &node->disk);
		input.type = RAFT_INPUT_RENEWED;
		(void) small_feed(cluster, id, &input);
	}
	small_step(cluster);
}

static void
run(Network *network, uint64_t ms)
{
	uint64_t	end_ns = network->sides[PRODUCTION]->now_ns + ms * SMALL_MS;

	while (network->sides[PRODUCTION]->now_ns < end_ns)
		step(network);
}

static Network *
copy_network(const Network *network)
{
	Network    *copy = malloc(sizeof(*copy));

	if (copy == NULL)
		abort();
	*copy = *network;
	for (Side side = PRODUCTION; side < SIDES; side++)
		copy->sides[side] = small_copy(network->sides[side]);
	return copy;
}

static void
free_network(Network *network)
{
	for (Side side = PRODUCTION; side < SIDES; side++)
		small_free(network->sides[side]);
	free(network);
}

/* ----------
 * What operators do
 * ----------
 */

/* Returns whether there was a primary, and it has accepted the request. */
static bool
change(Network *network, Side side, RaftRequestKind kind, int32_t id, uint64_t name, RaftNodeRole role)
{
	RaftInput	input = {.type = RAFT_INPUT_REQUEST,.of.request = {kind, id, name, role, 0}};
	int32_t		primary = small_primary(network->sides[side]);
	bool		is_accepted = primary != RAFT_NO_NODE && small_feed(network->sides[side], primary, &input) == RAFT_OK;

	if (is_accepted)
		run(network, 2000);
	return is_accepted;
}

static bool
rename_node(Network *network, Side side, int32_t id, uint64_t names)
{
	return change(network, side, RAFT_REQUEST_ALTER, id, names + (uint64_t) id + 1,
				  network->sides[side]->nodes[id].disk.membership.members[id].wanted);
}

/* The node remembers its former cluster as pipeline/former_cluster.c does. */
static bool
force(Network *network, Side side, int32_t id)
{
	SmallCluster *cluster = network->sides[side];
	DrillReceiver *receiver = &network->receivers[side][id];
	const RaftDurable *disk = &cluster->nodes[id].disk;
	uint64_t	cluster_id = disk->membership.cluster_id;
	uint64_t	incarnation = disk->incarnation;

	if (!cluster->nodes[id].is_up || small_request(cluster, id, RAFT_REQUEST_FORCE, id, RAFT_NODE_VOTER) != RAFT_OK)
		return false;
	receiver->former_id = cluster_id;
	receiver->former = (FormerCluster)
	{
		id, incarnation, disk->membership.stamp.term
	};
	return true;
}

/* False: the copies refuse all of it. */
static bool
act(Network *network, int what)
{
	bool		is_done = what == ACT_NONE;

	if (what >= ACT_FORCE)
		return force(network, DRILL, what - ACT_FORCE);
	if (what == ACT_PAUSE)
		return change(network, DRILL, RAFT_REQUEST_PAUSE, 0, 0, RAFT_NODE_NONE);
	if (what == ACT_ADD && bounds->node_count < SMALL_NODES)
	{
		small_start(network->sides[DRILL], bounds->node_count);
		return change(network, DRILL, RAFT_REQUEST_ADD, bounds->node_count,
					  DRILL_NAMES + (uint64_t) bounds->node_count + 1, RAFT_NODE_VOTER);
	}
	for (int32_t id = 0; id < bounds->node_count; id++)
	{
		if (what == ACT_REMOVE && (network->copied & SMALL_BIT(id)) == 0)
			is_done |= change(network, DRILL, RAFT_REQUEST_ALTER, id, 0, RAFT_NODE_NONE);
		if (what == ACT_RENAME && (network->copied & ~network->misled & SMALL_BIT(id)) != 0)
			is_done |= rename_node(network, DRILL, id, DRILL_NAMES);
	}
	return is_done;
}

static void
suffer(Network *network, int fault)
{
	SmallCluster *production = network->sides[PRODUCTION];

	for (int32_t id = 0; id < bounds->node_count; id++)
	{
		if (fault == MISHAP_ALL_CUT_OFF)
			small_partition(production, SMALL_BIT(id));
		if (fault == MISHAP_COLD_START || fault == MISHAP_LOST_STATE + id)
			small_crash(production, id);
		if (fault == MISHAP_LOST_STATE + id)
			small_lose_state(production, id);
	}
	for (int32_t id = bounds->node_count - 1; id >= 0; id--)
	{
		if (production->nodes[id].is_up)
			continue;
		small_start(production, id);
		run(network, PHASE_MS);
	}
	run(network, PHASE_MS);
	small_heal(production);
}

/* ----------
 * What must hold
 * ----------
 */

static bool
commits(Network *network)
{
	const SmallCluster *production = network->sides[PRODUCTION];
	uint32_t	length = production->committed.length;

	for (int ms = 0; ms < RECOVERY_MS && production->committed.length == length; ms += 200)
		run(network, 200);
	return production->committed.length > length;
}

/* NULL: none. */
static const char *
find_harm(Network *network, const RaftMembership *before, int fault)
{
	const SmallCluster *production = network->sides[PRODUCTION];

	if (!commits(network))
		return "a drill has stopped production";
	for (int32_t id = 0; id < bounds->node_count; id++)
	{
		const RaftDurable *disk = &production->nodes[id].disk;
		const RaftMembership *own = &disk->membership;

		if (fault == MISHAP_NONE && disk->term != before->stamp.term)
			return "a drill has caused an election in production";

		/* A node without a cluster takes a list from anybody. */
		if (fault == MISHAP_LOST_STATE + id && !membership_is_given_up(own))
			continue;
		if (own->count != before->count || own->is_paused || membership_is_given_up(own))
			return "a drill has changed the membership of production";
		for (int32_t i = 0; i < own->count; i++)
		{
			if (own->members[i].address != before->members[i].address ||
				own->members[i].wanted != before->members[i].wanted)
				return "a drill has changed a member of production";
		}
	}
	return production->broken;
}

static void
try_faults(const Network *network, const RaftMembership *before, int what)
{
	static const char *const kinds[COPY_KINDS] = {
		"disks", "files", "memory, resumed at once,", "memory, resumed later,", "memory, with the clock set right,"
	};
	int			faults = bounds->faults > 0 ? MISHAP_LOST_STATE + bounds->node_count : 1;

	for (int fault = MISHAP_NONE; fault < faults && result->broken == NULL; fault++)
	{
		Network    *copy = copy_network(network);

		/* See the last paragraph of offers.h for an outage that comes sooner. */
		if (network->kind == COPY_MEMORY_AT_ONCE && fault != MISHAP_NONE)
			run(copy, COPYING_MS);
		suffer(copy, fault);
		result->states++;
		if ((result->broken = find_harm(copy, before, fault)) != NULL)
			printf("broken: %s\n%s 0x%x, misled 0x%x, from %s hosts, act %d, fault %d\n", result->broken,
				   kinds[network->kind], network->copied, network->misled,
				   network->shares_hosts ? "production's" : "their own", what, fault);
		free_network(copy);
	}
}

/* Copies all nodes of that production, and lets it run on until the drill begins.  The copies stand still. */
static Network *
take_copies(const Network *production, DrillCopy kind)
{
	Network    *network = copy_network(production);
	SmallCluster *drill = small_copy(production->sides[PRODUCTION]);

	run(network, kind == COPY_MEMORY_AT_ONCE ? RESUMING_MS : COPYING_MS);
	small_free(network->sides[DRILL]);
	network->sides[DRILL] = drill;
	network->kind = kind;
	drill->delivered = drill->sent;
	if (kind == COPY_MEMORY_AT_ONCE || kind == COPY_MEMORY_LATER)
		network->lag_ns = network->sides[PRODUCTION]->now_ns - drill->now_ns;
	else
		drill->now_ns = drill->write_ns = network->sides[PRODUCTION]->now_ns;

	/*
	 * Memory has the sessions, the tokens, and the state of the random
	 * numbers.
	 */
	if (kind >= COPY_MEMORY_AT_ONCE)
		memcpy(network->receivers[DRILL], production->receivers[PRODUCTION], sizeof(network->receivers[DRILL]));
	else
		drill->draws += UINT32_MAX;
	return network;
}

static void
try_drills(const Network *start, unsigned copied, unsigned misled, bool shares_hosts)
{
	Network    *network = copy_network(start);
	SmallCluster *drill = network->sides[DRILL];

	network->copied = copied;
	network->misled = misled;
	network->shares_hosts = shares_hosts;
	for (int32_t id = 0; id < SMALL_NODES; id++)
	{
		bool		is_copied = (copied & SMALL_BIT(id)) != 0;

		if (is_copied && network->kind >= COPY_MEMORY_AT_ONCE)
			continue;
		small_crash(drill, id);
		drill->nodes[id].config.session += 500;
		if (is_copied && network->kind == COPY_FILES)
			small_copy_state(drill, id);
		if (is_copied)
			small_start(drill, id);
	}
	run(network, PHASE_MS);
	for (int what = ACT_NONE; what < ACT_FORCE + bounds->node_count && result->broken == NULL; what++)
	{
		Network    *copy = copy_network(network);

		if (act(copy, what))
			try_faults(copy, &start->sides[PRODUCTION]->nodes[0].disk.membership, what);
		free_network(copy);
	}
	free_network(network);
}

static void
try_kind(const Network *production, DrillCopy kind)
{
	Network    *start = take_copies(production, kind);

	for (unsigned copied = 1; copied < SMALL_BIT(bounds->node_count); copied++)
	{
		for (int32_t id = -1; id < bounds->node_count && result->broken == NULL; id++)
		{
			unsigned	misled = id < 0 ? 0 : SMALL_BIT(id);

			if ((misled & ~copied) != 0)
				continue;
			try_drills(start, copied, misled, false);
			try_drills(start, copied, misled, true);
		}
	}
	free_network(start);
}

static void
demand(bool holds, const char *broken, int32_t id)
{
	result->states++;
	if (holds || result->broken != NULL)
		return;
	result->broken = broken;
	printf("broken: %s\nwith node %d\n", broken, id);
}

/* A real member is forced while the others are cut off, or down.  They may return on other hosts. */
static void
try_real_force(const Network *start, int32_t forced, bool moves, bool restarts)
{
	Network    *network = copy_network(start);
	SmallCluster *production = network->sides[PRODUCTION];
	bool		is_given_up;

	small_partition(production, SMALL_BIT(forced));
	run(network, PHASE_MS);
	is_given_up = force(network, PRODUCTION, forced);
	run(network, PHASE_MS);
	small_heal(production);
	for (int32_t id = 0; id < bounds->node_count && moves; id++)
	{
		network->renumbered |= SMALL_BIT(id);
		if (restarts)
			small_start(production, id);
	}
	run(network, PHASE_MS);
	for (int32_t id = 0; id < bounds->node_count; id++)
		is_given_up &= id == forced || membership_is_given_up(&production->nodes[id].disk.membership);
	demand(is_given_up, "a former member does not learn that it was given up", forced);
	free_network(network);
}

/* Production with those roles, and no drill yet. */
static Network *
create_network(const char *roles)
{
	Network    *network = calloc(1, sizeof(*network));

	if (network == NULL)
		abort();
	network->sides[PRODUCTION] = small_create_stored(roles);
	network->sides[DRILL] = small_create(0, 0);
	run(network, PHASE_MS);
	return network;
}

/* The last node is a replica.  While it is down, all others get new names; a leader has to stop for that. */
static void
try_real_move(const char *roles)
{
	Network    *network = create_network(roles);
	SmallCluster *production = network->sides[PRODUCTION];
	int32_t		away = (int32_t) strlen(roles) - 1;
	bool		has_moved = true;

	small_crash(production, away);
	for (int32_t id = 0; id < away; id++)
	{
		if (away > 1)
			small_crash(production, id);
		run(network, PHASE_MS);
		has_moved &= rename_node(network, PRODUCTION, id, MOVED_NAMES);
		small_start(production, id);
		run(network, PHASE_MS);
	}
	small_start(production, away);
	run(network, PHASE_MS);
	demand(has_moved && production->nodes[away].view.leader_id != RAFT_NO_NODE,
		   "a node does not find members that have moved", away);
	free_network(network);
}

/* All nodes go on running while their names come to lead to other hosts, as after a live migration. */
static void
try_live_migration(const Network *start)
{
	Network    *network = copy_network(start);
	const RaftDurable *disk = &network->sides[PRODUCTION]->nodes[0].disk;
	uint64_t	term = disk->term;

	network->renumbered = SMALL_ALL;
	run(network, PHASE_MS);
	demand(commits(network) && disk->term == term, "members are not believed at their new addresses", 0);
	free_network(network);
}

/*
 * The only voter gets a new name and host while it runs.  If its old address still reaches it, the
 * replica has to follow at once, and otherwise after it has heard nothing for some seconds.
 */
static void
try_live_rename(bool old_hosts_are_gone)
{
	Network    *network = create_network("vl");
	const SmallNode *replica = &network->sides[PRODUCTION]->nodes[1];
	bool		has_moved;

	network->old_hosts_are_gone = old_hosts_are_gone;
	has_moved = rename_node(network, PRODUCTION, 0, MOVED_NAMES);
	if (old_hosts_are_gone)
		run(network, PHASE_MS);
	demand(has_moved && replica->disk.membership.members[0].address > MOVED_NAMES && replica->view.leader_id == 0,
		   "a node does not follow a member that has moved while it ran", 1);
	free_network(network);
}

void
drills_search(const ExploreBounds *of_run, ExploreResult *outcome)
{
	Network    *start;
	clock_t		began = clock();

	bounds = of_run;
	result = memset(outcome, 0, sizeof(*outcome));
	start = create_network(bounds->roles);

	/*
	 * The later a copy with memory is resumed, the less it can do, unless a
	 * fault helps it.
	 */
	for (DrillCopy kind = COPY_DISK; kind < (bounds->faults > 0 ? COPY_KINDS : COPY_MEMORY_LATER); kind++)
		try_kind(start, kind);
	for (int32_t id = 0; id < bounds->node_count; id++)
	{
		if (bounds->roles[id] == 'w')
			continue;
		try_real_force(start, id, false, false);
		try_real_force(start, id, true, false);
		try_real_force(start, id, true, true);
	}
	try_real_move("vl");
	try_real_move("vvvl");
	try_live_migration(start);
	try_live_rename(false);
	try_live_rename(true);
	free_network(start);
	result->depth = (uint32_t) bounds->faults;
	result->closed = result->broken == NULL;
	result->seconds = (double) (clock() - began) / CLOCKS_PER_SEC;
}
