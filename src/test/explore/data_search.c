/*-------------------------------------------------------------------------
 *
 * data_search.c
 *		Breadth first through all that servers with replicated data can do.
 *
 * As in explore_search.c: of a state that has been expanded only a hash of 128
 * bits is kept, and how it was reached.
 *
 *-------------------------------------------------------------------------
 */
#include "data.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define NO_STATE			EXPLORE_NO_NUMBER

typedef struct Origin
{
	uint32_t	parent;			/* NO_STATE: the first one */
	DataMove	move;
} Origin;

/* States to be expanded, with their numbers. */
typedef struct Level
{
	DataCluster *clusters;
	uint32_t   *numbers;
	uint32_t	count;
	uint32_t	room;
} Level;

typedef struct Search
{
	const ExploreBounds *bounds;
	ExploreResult *result;
	ExploreHash *hashes;
	Origin	   *origins;
	uint32_t	room;
	ExploreIndex index;
	Level		next;
	uint32_t	expanded;
} Search;

static void
make_room(Search *search)
{
	uint32_t	i;

	if (search->result->states < search->room)
		return;
	search->room = search->room == 0 ? 1 << 16 : search->room * 2;
	search->hashes = table_resize(search->hashes, search->room * sizeof(ExploreHash));
	search->origins = table_resize(search->origins, search->room * sizeof(Origin));
	table_empty_index(&search->index, search->room);
	for (i = 0; i < search->result->states; i++)
		table_put(&search->index, search->hashes[i], i);
}

static void
meet(Search *search, const DataCluster *cluster, const DataMove *move)
{
	ExploreHash hash = data_hash(cluster, search->bounds);
	Level	   *next = &search->next;
	uint32_t   *place;
	uint32_t	number;

	make_room(search);
	place = table_find(&search->index, search->hashes, hash);
	if (*place != NO_STATE)
		return;
	number = *place = search->result->states++;
	search->hashes[number] = hash;
	search->origins[number].parent = search->expanded;
	if (move != NULL)
		search->origins[number].move = *move;
	if (next->count == next->room)
	{
		next->room = next->room * 2 + 4096;
		next->clusters = table_resize(next->clusters, next->room * sizeof(DataCluster));
		next->numbers = table_resize(next->numbers, next->room * sizeof(uint32_t));
	}
	next->clusters[next->count] = *cluster;
	next->numbers[next->count++] = number;
}

/* ----------
 * Paths
 * ----------
 */

typedef struct Replay
{
	const DataMove *wanted;
	DataCluster next;
} Replay;

static bool
replay(const DataMove *move, const DataCluster *next, const char *broken, void *argument)
{
	Replay	   *state = argument;

	(void) broken;
	if (memcmp(move, state->wanted, sizeof(DataMove)) != 0)
		return true;
	state->next = *next;
	return false;
}

static void
tell_path(const Search *search, const DataMove *last)
{
	uint32_t	path[256];
	uint32_t	number = search->expanded;
	DataCluster cluster;
	Replay		state;
	int			length = 0;

	for (; search->origins[number].parent != NO_STATE && length < 256;
		 number = search->origins[number].parent)
		path[length++] = number;
	data_first(&cluster, search->bounds);
	while (length >= 0)
	{
		state.wanted = length == 0 ? last : &search->origins[path[length - 1]].move;
		(void) data_for_each_move(&cluster, search->bounds, replay, &state);
		data_describe(state.wanted, &state.next, search->bounds);
		cluster = state.next;
		length--;
	}
}

/* ----------
 * All of it
 * ----------
 */

static bool
visit(const DataMove *move, const DataCluster *next, const char *broken, void *argument)
{
	Search	   *search = argument;

	search->result->transitions++;
	if (broken != NULL)
	{
		search->result->broken = broken;
		printf("broken: %s\n", broken);
		tell_path(search, move);
		return false;
	}
	meet(search, next, move);
	return search->result->states < search->bounds->max_states;
}

void
data_search(const ExploreBounds *bounds, ExploreResult *result)
{
	Search		search;
	Level		level = {NULL, NULL, 0, 0};
	DataCluster first;
	clock_t		start = clock();
	bool		goes_on = true;

	memset(&search, 0, sizeof(search));
	memset(result, 0, sizeof(ExploreResult));
	search.bounds = bounds;
	search.result = result;
	search.expanded = NO_STATE;
	data_first(&first, bounds);
	meet(&search, &first, NULL);
	while (goes_on && search.next.count > 0)
	{
		Level		done = level;
		uint32_t	i;

		level = search.next;
		search.next = done;
		search.next.count = 0;
		for (i = 0; i < level.count && goes_on; i++)
		{
			search.expanded = level.numbers[i];
			goes_on = data_for_each_move(&level.clusters[i], bounds, visit, &search);
		}
		if (search.next.count > 0)
			result->depth++;
	}
	result->closed = goes_on;
	result->seconds = (double) (clock() - start) / CLOCKS_PER_SEC;
	free(search.hashes);
	free(search.origins);
	free(search.next.clusters);
	free(search.next.numbers);
	free(level.clusters);
	free(level.numbers);
	table_free_index(&search.index);
}
