/*-------------------------------------------------------------------------
 *
 * data_owner.c
 *		Do the data directory and the state directory belong together?
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "common/server_files.h"
#include "config.h"
#include "process/marker_file.h"
#include "failover/data/timelines.h"
#include "failover/data/data_owner.h"

static char *
state_note_path(void)
{
	return psprintf("%s/" STATE_DATABASE_NAME, config_state_directory);
}

static char *
present_database(void)
{
	return psprintf(" " UINT64_FORMAT, GetSystemIdentifier());
}

static bool
is_stored_member(const RaftView *view)
{
	return view->standing == RAFT_MEMBER && view->stamp.version != 0;
}

DataOwner
data_owner_judge(const RaftView *view)
{
	Note		of_state;
	Note		of_data;

	if (!is_stored_member(view) || !marker_file_read(state_note_path(), &of_state) ||
		of_state.number != view->cluster_id)
		return OWNER_UNDISPUTED;

	/* A backup may be older than the cluster; origin.h deals with copies. */
	if (marker_file_read(OWNER_FILE, &of_data) && !of_data.is_copy && of_data.number != view->cluster_id)
		return OWNER_OTHER_CLUSTER;
	return strcmp(of_state.rest, present_database()) == 0 ? OWNER_UNDISPUTED : OWNER_OTHER_DATABASE;
}

static void
renew_note(const char *path, uint64 cluster_id, const char *rest)
{
	Note		note;

	if (!marker_file_read(path, &note) || note.is_copy || note.number != cluster_id || strcmp(note.rest, rest) != 0)
		marker_file_write(path, cluster_id, rest);
}

void
data_owner_record(const RaftView *view)
{
	static uint64 recorded_id = 0;
	MemoryContext context = CurrentMemoryContext;

	/* If a write has failed, the view may show a cluster that is not durable. */
	if (!is_stored_member(view) || view->data_mark.is_set || view->storage_failed || view->cluster_id == recorded_id)
		return;
	recorded_id = view->cluster_id;

	/* A full disk must not end the worker, which failovers need. */
	PG_TRY();
	{
		renew_note(OWNER_FILE, view->cluster_id, "");
		renew_note(state_note_path(), view->cluster_id, present_database());
	}
	PG_CATCH();
	{
		ErrorData  *error;

		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
		ereport(LOG,
				(errmsg_internal("%s", error->message),
				 errdetail("At its next start, this node might not notice another data directory in place of its own.")));
	}
	PG_END_TRY();
}
