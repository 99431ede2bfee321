/*-------------------------------------------------------------------------
 *
 * commits.c
 *		What clients were told of the data, and whether it is still true.
 *
 * A record that a client knows of, as its commit was confirmed or as it has read
 * it, has to be on the path of every later leader.  As a path has all that is
 * before a record, it is enough to remember the last one.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

#include <stdlib.h>

/* I16: somebody is promoted to that timeline; returns the writer's number. */
uint32_t
commits_new_writer(World *world, Host *host, uint32_t timeline)
{
	uint32_t	i;

	if (world->writer_count == world->writer_room)
	{
		world->writer_room = world->writer_room * 2 + 16;
		world->timelines = realloc(world->timelines,
								   world->writer_room * sizeof(uint32_t));
		world->told = realloc(world->told, world->writer_room * sizeof(uint32_t));
		if (world->timelines == NULL || world->told == NULL)
			abort();
	}
	for (i = 0; i < world->writer_count && !world->claims_over; i++)
	{
		if (world->timelines[i] == timeline)
			invariants_fail(world, 16, host, "another server has written this timeline");
	}
	world->timelines[world->writer_count] = timeline;
	world->told[world->writer_count] = 0;
	return ++world->writer_count;
}

/* I15: a leader has all that clients were told of by former leaders. */
void
commits_check_elected(World *world, Host *host)
{
	uint32_t	i;

	if (!world->options.failover || world->claims_over)
		return;
	for (i = world->membership_oracle.first_writer; i < world->writer_count; i++)
	{
		if (world->timelines[i] < host->view.term &&
			!wal_has(world, host->database.flushed, world->told[i]))
			invariants_fail(world, 15, host, "it is elected without a record that a client knows of");
	}
}

/* I15: a client is told of a record, on a server that takes itself for primary. */
void
commits_acknowledge(World *world, Host *host, uint32_t record)
{
	uint64_t	timeline = world->records[record].timeline;
	int32_t		i;

	/* A forced birth has given up what the former cluster commits. */
	if (world->claims_over || host->database.writer <= world->membership_oracle.first_writer)
		return;
	membership_oracle_check_commit(world, host, world->records[record].lsn);
	trace_event(world, host, "acknowledges up to %llu/%u",
				(unsigned long long) timeline, world->records[record].lsn);
	world_cover(world, host->view.role == RAFT_LEADER ?
				COVER_DATA_COMMITTED : COVER_DATA_COMMITTED_DEPOSED);
	world->told[host->database.writer - 1] = record;
	if (wal_has(world, record, world->committed))
		world->committed = record;
	else if (!wal_has(world, world->committed, record))
		invariants_fail(world, 15, host, "clients know of two histories");
	for (i = 0; i < world->count; i++)
	{
		const Host *other = &world->hosts[i];

		if (other->up && other->view.role == RAFT_LEADER &&
			other->view.term > timeline &&
			!wal_has(world, other->database.flushed, record))
			invariants_fail(world, 15, other, "a client is told of a record that this later leader lacks");
	}
	fault_aims_committed(world, host, record);
}
