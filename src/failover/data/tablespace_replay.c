/*-------------------------------------------------------------------------
 *
 * tablespace_replay.c
 *		Replays CREATE TABLESPACE also on a host that lacks the location.
 *
 * Runs in the startup process; tablespace_replay_watch(), in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xlog_internal.h"
#include "clock.h"
#include "commands/tablespace.h"
#include "failover/data/tablespace_place.h"
#include "failover/data/tablespace_replay.h"
#include "shared/shared_state.h"
#include "storage/fd.h"

#define LOOK_INTERVAL_NS	CLOCK_NS_PER_S

static void (*server_redo) (XLogReaderState *record);

/* A tablespace without a location is in pg_tblspc itself, on any host. */
static void
redo_tablespace(XLogReaderState *record)
{
	const xl_tblspc_create_rec *creation = (const xl_tblspc_create_rec *) XLogRecGetData(record);

	if ((XLogRecGetInfo(record) & ~XLR_INFO_MASK) == XLOG_TBLSPC_CREATE && creation->ts_path[0] != '\0')
		tablespace_place_create(TABLESPACE_LINKS, creation->ts_id, creation->ts_path);
	else
		server_redo(record);
}

void
tablespace_replay_install(void)
{
	server_redo = RmgrTable[RM_TBLSPC_ID].rm_redo;
	RmgrTable[RM_TBLSPC_ID].rm_redo = redo_tablespace;
}

/* Only the links are read, so a volume that hangs does not hold up the worker. */
static const char *
describe_stand_ins(void)
{
	DIR		   *links = AllocateDir(TABLESPACE_LINKS);
	struct dirent *entry;
	Oid			first = InvalidOid;
	int			count = 0;

	while (links != NULL && (entry = ReadDirExtended(links, TABLESPACE_LINKS, LOG)) != NULL)
	{
		char		target[MAXPGPATH] = "";

		if (readlink(psprintf(TABLESPACE_LINKS "/%s", entry->d_name), target, sizeof(target) - 1) < 0 ||
			!tablespace_place_is_stand_in(target))
			continue;
		if (count++ == 0 || atooid(entry->d_name) < first)
			first = atooid(entry->d_name);
	}
	FreeDir(links);
	if (count == 0)
		return "";
	return psprintf("It keeps tablespace %u%s in its data directory, under " TABLESPACE_STAND_INS
					", as this host could not use the location.",
					first, count > 1 ? psprintf(" and %d more", count - 1) : "");
}

void
tablespace_replay_watch(void)
{
	static uint64 due_ns = 0;

	if (clock_now_ns() < due_ns)
		return;
	due_ns = clock_now_ns() + LOOK_INTERVAL_NS;
	failover_note_set(NOTE_TABLESPACES, describe_stand_ins());
}
