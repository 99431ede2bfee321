/*-------------------------------------------------------------------------
 *
 * data_owner.c
 *		Finds out whether the data directory and the state directory belong together.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "common/server_files.h"
#include "failover/data/data_owner.h"
#include "guc_values.h"
#include "process/marker_file.h"

static char *
state_memo_path(void)
{
	return psprintf("%s/" STATE_DATABASE_NAME, guc_state_directory);
}

/*
 * Returns the text that identifies this database, as it is stored in a small file beside the Raft
 * state.
 */
static char *
present_database(void)
{
	return psprintf(" " UINT64_FORMAT, GetSystemIdentifier());
}

/*
 * Returns whether this node is a full member of a cluster whose member list is stored with the Raft
 * state, rather than fixed by a setting.
 */
static bool
is_stored_member(const RaftView *view)
{
	return view->standing == RAFT_MEMBER && view->stamp.version != 0;
}

DataOwner
data_owner_judge(const RaftView *view)
{
	Marker		of_state;
	Marker		of_data;

	if (!is_stored_member(view) || !marker_file_read(state_memo_path(), &of_state) ||
		of_state.number != view->cluster_id)
		return OWNER_UNDISPUTED;

	/*
	 * The file that names the data directory's cluster is ignored here if it
	 * is a copy, as from a backup, because a backup may be older than the
	 * cluster.  origin.h deals with copied data.
	 */
	if (marker_file_read(OWNER_FILE, &of_data) && !of_data.is_copy && of_data.number != view->cluster_id)
		return OWNER_OTHER_CLUSTER;
	return strcmp(of_state.rest, present_database()) == 0 ? OWNER_UNDISPUTED : OWNER_OTHER_DATABASE;
}

/*
 * Writes a one-line file that names a cluster, unless the file has that content already and is not a
 * copy, as from a backup.
 */
static void
renew_memo(const char *path, uint64 cluster_id, const char *rest)
{
	Marker		marker;

	if (!marker_file_read(path, &marker) || marker.is_copy || marker.number != cluster_id ||
		strcmp(marker.rest, rest) != 0)
		marker_file_write(path, cluster_id, rest);
}

/*
 * Returns the IDs of the earlier clusters of this data, as the text for OWNER_FILE, which names the
 * data's cluster: those that the file lists, preceded by the file's own cluster if that is not the
 * given one.  The oldest IDs are dropped if the list grows too long.
 */
static char *
list_former_clusters(uint64 cluster_id)
{
	Marker		marker;
	char	   *list;

	if (!marker_file_read(OWNER_FILE, &marker) || marker.number == cluster_id)
		return pstrdup(marker.rest);
	list = psprintf(" " UINT64_FORMAT "%s", marker.number, marker.rest);
	while (strlen(list) > MARKER_MAX_LENGTH / 2)
		*strrchr(list, ' ') = '\0';
	return list;
}

void
data_owner_record(const RaftView *view)
{
	static uint64 recorded_id = 0;
	MemoryContext context = CurrentMemoryContext;

	/*
	 * After a failed write of the Raft state file, the copy of the state in
	 * "view" may show a cluster whose ID is not durable, so nothing is
	 * recorded then.
	 */
	if (!is_stored_member(view) || view->data_mark.is_set || view->storage_failed || view->cluster_id == recorded_id)
		return;
	recorded_id = view->cluster_id;

	/*
	 * Catch any error, since a full disk must not end the failover worker,
	 * without which there is no failover.
	 */
	PG_TRY();
	{
		renew_memo(OWNER_FILE, view->cluster_id, list_former_clusters(view->cluster_id));
		renew_memo(state_memo_path(), view->cluster_id, present_database());
	}
	PG_CATCH();
	{
		ErrorData  *error;

		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
		ereport(LOG,
				(errmsg_internal("%s", error->message),
				 errdetail("At its next start, "
						   "this node might not notice another data directory in place of its own.")));
	}
	PG_END_TRY();
}
