/*-------------------------------------------------------------------------
 *
 * rejoin_room.c
 *		Checks that the volumes of this server have room for a clone, beside the old data.
 *
 * Runs in the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "common/clone_room.h"
#include "failover/rejoin/rejoin_files.h"
#include "failover/rejoin/rejoin_room.h"
#include "miscadmin.h"

/* Returns the directory for the copy of a tablespace.  That is the data directory for one without a location. */
static const char *
directory_for(const RejoinSource *source, Oid oid)
{
	ListCell   *cell;

	foreach(cell, source->places)
	{
		const TablespacePlace *place = lfirst(cell);

		if (place->oid == oid)
			return rejoin_files_place_of_copy(place, source->places);
	}
	return DataDir;
}

bool
rejoin_room_is_short(const RejoinSource *source, CloneShortage *shortage)
{
	ClonePlace *places;
	int			count = 0;
	ListCell   *cell;

	if (source->sizes == NIL)
		return false;
	places = palloc((list_length(source->sizes) + 1) * sizeof(ClonePlace));
	foreach(cell, source->sizes)
	{
		const SourceSize *size = lfirst(cell);

		places[count++] = clone_room_measure(directory_for(source, size->oid), size->bytes);
	}
	places[count++] = clone_room_measure(psprintf("%s/" XLOGDIR, DataDir), clone_rules_wal_bytes(wal_segment_size));
	return clone_rules_lacks_room(places, count, shortage);
}
