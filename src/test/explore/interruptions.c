/*-------------------------------------------------------------------------
 *
 * interruptions.c
 *		Interrupts a change of membership in every way, at every point that matters.
 *
 * Whole cores run in a small cluster (../small_cluster.h), which has no chance of its own.
 * Whenever a node has written its state or a leader has changed its commit rule, the run
 * branches: any node crashes, is cut off, or is no longer heard, or any link fails.  Each
 * branch does so again, up to the bound on faults.  All faults end together, and then
 * commits have to go on, with each node in its wanted role.
 *
 * Unlike the other searches this one merges no states: it counts schedules.
 *
 *-------------------------------------------------------------------------
 */
#include "explore.h"

#include <stdio.h>
#include <time.h>

#include "test/core/small_cluster.h"

/* After the first fault: long enough for two elections. */
#define FAULT_NS		(3500 * SMALL_MS)
#define RECOVERY_MS		40000

typedef enum FaultKind
{
	FAULT_CRASH = 0,
	FAULT_PARTITION,
	FAULT_MUTE,					/* its datagrams are lost; its WAL is not */
	FAULT_LINK					/* between it and the other */
} FaultKind;

typedef struct Fault
{
	FaultKind	kind;
	int32_t		node;
	int32_t		other;
	uint32_t	after;			/* so many decisions */
} Fault;

typedef struct Interruptions
{
	const ExploreBounds *bounds;
	ExploreResult *result;
	Fault		path[EXPLORE_MAX_FAULTS];
} Interruptions;

static void
inject(SmallCluster *cluster, const Fault *fault)
{
	switch (fault->kind)
	{
		case FAULT_CRASH:
			small_crash(cluster, fault->node);
			break;
		case FAULT_PARTITION:
			small_partition(cluster, SMALL_BIT(fault->node));
			break;
		case FAULT_MUTE:
			for (int32_t i = 0; i < SMALL_NODES; i++)
				cluster->deaf_to[i] |= SMALL_BIT(fault->node);
			break;
		case FAULT_LINK:
			cluster->deaf_to[fault->node] |= SMALL_BIT(fault->other);
			cluster->deaf_to[fault->other] |= SMALL_BIT(fault->node);
			cluster->cut_from[fault->node] |= SMALL_BIT(fault->other);
			cluster->cut_from[fault->other] |= SMALL_BIT(fault->node);
			break;
	}
}

/* One node alone does not take a second one for a voter. */
static bool
has_wanted_roles(const SmallCluster *cluster)
{
	int32_t		primary = small_primary(cluster);
	const RaftMembership *membership;
	int32_t		waiting = 0;

	if (primary == RAFT_NO_NODE || cluster->nodes[primary].view.change != RAFT_CHANGE_NONE)
		return false;
	membership = &cluster->nodes[primary].disk.membership;
	for (int32_t i = 0; i < membership->count; i++)
		waiting += membership->members[i].role != membership->members[i].wanted;
	return waiting == 0 || (waiting == 1 && membership_majority(membership).needed == 1);
}

static bool
recovers(SmallCluster *cluster, int32_t node_count)
{
	uint64_t	end_ns = cluster->now_ns + RECOVERY_MS * SMALL_MS;

	small_heal(cluster);
	for (int32_t i = 0; i < node_count; i++)
	{
		if (!cluster->nodes[i].is_up)
			small_start(cluster, i);
	}
	while (cluster->now_ns < end_ns && cluster->broken == NULL)
	{
		if (small_commits(cluster, 200) && has_wanted_roles(cluster))
			return true;
	}
	return false;
}

static void
report(const Interruptions *search, int faults, const char *broken)
{
	static const char *const words[] = {"crashes", "is cut off", "is no longer heard", "loses its link to node"};

	search->result->broken = broken;
	printf("broken: %s\n", broken);
	for (int i = 0; i < faults; i++)
	{
		const Fault *fault = &search->path[i];

		printf("after %u decisions, node %d %s", fault->after, fault->node, words[fault->kind]);
		if (fault->kind == FAULT_LINK)
			printf(" %d", fault->other);
		printf("\n");
	}
}

static void follow(Interruptions *search, SmallCluster *cluster, int faults, uint64_t end_ns);

static void
branch(Interruptions *search, const SmallCluster *cluster, int faults, uint64_t end_ns)
{
	int32_t		count = search->bounds->node_count;

	for (int32_t node = 0; node < count; node++)
	{
		/* The last choices are its links to the nodes before it. */
		for (int32_t choice = 0; choice < FAULT_LINK + node && search->result->broken == NULL; choice++)
		{
			Fault		fault = {choice < FAULT_LINK ? (FaultKind) choice : FAULT_LINK, node,
			choice - FAULT_LINK, cluster->decisions};
			SmallCluster *copy = small_copy(cluster);

			search->path[faults] = fault;
			inject(copy, &fault);
			follow(search, copy, faults + 1, faults == 0 ? copy->now_ns + FAULT_NS : end_ns);
			small_free(copy);
		}
	}
}

static void
follow(Interruptions *search, SmallCluster *cluster, int faults, uint64_t end_ns)
{
	ExploreResult *result = search->result;
	uint32_t	decisions = faults == 0 ? 0 : cluster->decisions;

	while (cluster->now_ns < end_ns && cluster->broken == NULL && result->broken == NULL)
	{
		if (faults < search->bounds->faults && cluster->decisions != decisions)
			branch(search, cluster, faults, end_ns);
		decisions = cluster->decisions;
		small_step(cluster);
		result->transitions++;
	}
	result->states++;
	if (result->broken == NULL && !recovers(cluster, search->bounds->node_count))
		report(search, faults, cluster->broken != NULL ? cluster->broken : "the cluster does not recover");
}

void
interruptions_search(const ExploreBounds *bounds, ExploreResult *result)
{
	Interruptions search = {.bounds = bounds,.result = result};
	const RaftRequest *request = &bounds->request;
	ExploreResult none = {0};
	clock_t		start = clock();
	SmallCluster *cluster = request->kind == RAFT_REQUEST_STORE ?
	small_create(bounds->node_count, 0) : small_create_stored(bounds->roles);

	*result = none;
	if (request->kind == RAFT_REQUEST_ADD)
		small_start(cluster, request->node_id);
	if (small_request(cluster, 0, request->kind, request->node_id, request->role) != RAFT_OK)
		report(&search, 0, "the request is refused");
	else
		follow(&search, cluster, 0, cluster->now_ns + FAULT_NS);
	small_free(cluster);
	result->depth = (uint32_t) bounds->faults;
	result->closed = result->broken == NULL;
	result->seconds = (double) (clock() - start) / CLOCKS_PER_SEC;
}
