/*-------------------------------------------------------------------------
 *
 * wal.c
 *		The WAL of all servers: a tree of records, of which each server has a
 *		path from the root.
 *
 * Two servers that have one record have all before it, at the same place; what
 * was written by two primaries apart is two records, whatever their timeline and
 * LSN say.  The LSN is the number of records.  Each record knows one further
 * back, so that a walk takes few steps (Myers 1983, "An applicative random-access
 * stack").
 *
 * PostgreSQL flushes and sends WAL by pages, so it can end within a record.  Such a
 * record is several here, of which all but the last are parts.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

#include <stdlib.h>

static uint32_t
add_record(World *world)
{
	if (world->record_count == world->record_room)
	{
		world->record_room = world->record_room * 2 + 256;
		world->records = realloc(world->records, world->record_room * sizeof(Record));
		if (world->records == NULL)
			abort();
	}
	return world->record_count++;
}

/* The root: all servers begin as copies of one. */
void
wal_begin(World *world)
{
	uint32_t	root = add_record(world);
	Record	   *record = &world->records[root];

	record->parent = record->jump = root;
	record->lsn = 1;
	record->timeline = 1;
	record->writer = 0;
	record->is_part = false;
}

uint32_t
wal_append(World *world, uint32_t parent, uint32_t timeline, uint32_t writer)
{
	uint32_t	added = add_record(world);
	Record	   *records = world->records;
	uint32_t	jump = records[parent].jump;

	records[added].parent = parent;
	records[added].jump = records[parent].lsn - records[jump].lsn ==
		records[jump].lsn - records[records[jump].jump].lsn ? records[jump].jump : parent;
	records[added].lsn = records[parent].lsn + 1;
	records[added].timeline = timeline;
	records[added].writer = writer;
	records[added].is_part = false;
	return added;
}

/* The record at that LSN on the path to "end", which must not be before it. */
uint32_t
wal_at(const World *world, uint32_t end, uint32_t lsn)
{
	const Record *records = world->records;

	while (records[end].lsn > lsn)
		end = records[records[end].jump].lsn >= lsn ?
			records[end].jump : records[end].parent;
	return end;
}

/* Has a server whose WAL ends there that record? */
bool
wal_has(const World *world, uint32_t end, uint32_t record)
{
	return world->records[end].lsn >= world->records[record].lsn &&
		wal_at(world, end, world->records[record].lsn) == record;
}

/* The last record that both have. */
uint32_t
wal_fork(const World *world, uint32_t one, uint32_t other)
{
	const Record *records = world->records;

	if (records[one].lsn > records[other].lsn)
		one = wal_at(world, one, records[other].lsn);
	else
		other = wal_at(world, other, records[one].lsn);
	while (one != other)
	{
		bool		far = records[one].jump != records[other].jump;

		one = far ? records[one].jump : records[one].parent;
		other = far ? records[other].jump : records[other].parent;
	}
	return one;
}

/* Up to where WAL that ends there can be replayed. */
uint32_t
wal_whole(const World *world, uint32_t end)
{
	while (world->records[end].is_part)
		end = world->records[end].parent;
	return end;
}

RaftPosition
wal_position(const World *world, uint32_t end)
{
	RaftPosition position;

	position.timeline = world->records[end].timeline;
	position.lsn = world->records[end].lsn;
	return position;
}
