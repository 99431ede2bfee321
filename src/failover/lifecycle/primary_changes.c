/*-------------------------------------------------------------------------
 *
 * primary_changes.c
 *		Makes the persistent history of the cluster, with a line for each change of primary.
 *
 * The new primary makes the line, as it is the only node that is sure to be there.  Just before it accepts
 * writes, it inserts the whole list into its WAL.  So any node that has a commit of a term also has that
 * term's line, and a node that has missed lines gets them with the next change.  A table would not do: the
 * extension may be installed in any database or in none, and a commit would have to wait for a quorum.
 * change_store.c keeps the list.
 *
 * primary_end.c finds out why and when the old primary stopped.  If the time is not known, as after a restart of all
 * nodes, that of the old primary's last commit or checkpoint stands in.  write_pauses.c lists the pauses within a term.
 *
 * No decision depends on anything in these files.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "common/controldata_utils.h"
#include "common/server_files.h"
#include "failover/lifecycle/change_store.h"
#include "failover/lifecycle/primary_changes.h"
#include "failover/lifecycle/primary_end.h"
#include "failover/lifecycle/write_pauses.h"
#include "failover/room/room_watch.h"
#include "guc_values.h"
#include "internals/redo_hook.h"
#include "miscadmin.h"
#include "port/atomics.h"
#include "storage/shmem.h"
#include "utils/timestamp.h"

typedef struct SharedChanges
{
	ChangeStore store;
	PrimaryEnd	end;

	/*
	 * The last checkpoint that the control file had at the start, or that was
	 * replayed since.  It is read only after recovery, and so needs no
	 * counter.
	 */
	CheckPoint	checkpoint;

	/*
	 * The term in which this node has created its cluster, if the ticker has
	 * seen that; otherwise 0.
	 */
	pg_atomic_uint64 founded_term;
} SharedChanges;

static SharedChanges *shared = NULL;

void
primary_changes_observe(const RaftView *view)
{
	if (view->stamp.version == 1 && view->stamp.author == guc_node_id)
		pg_atomic_write_u64(&shared->founded_term, view->stamp.changed_term);
	write_pauses_observe(view);
}

/*
 * Returns the milliseconds from the last sign that a primary was at work until "now", for a change of which
 * primary_end_describe() cannot tell the time without writes.  "last_line" is the latest change so far, and
 * "committed_at" the time of the last commit that was replayed, or 0.
 *
 * A primary makes checkpoints also while it refuses writes.  So one counts only for lack of a commit, a datagram
 * and a pause, and not if it is of a later term than that line's, in which no primary has accepted writes.
 */
static int64
estimate_stop(const PrimaryChange *last_line, TimestampTz committed_at, TimestampTz now)
{
	TimestampTz worked_at = Max(last_line->changed_at, committed_at);
	const PrimaryChange *pause = change_list_unended_pause(&shared->store.lists[LIST_OF_PAUSES]);
	int64		told_ms = primary_end_stopped_ms(last_line->term);

	if (told_ms >= 0)
		return Min(Max(now - worked_at, 0) / 1000, told_ms);
	if (pause != NULL && pause->term == last_line->term)
		worked_at = Max(worked_at, pause->changed_at);
	else if (committed_at == 0 && shared->checkpoint.ThisTimeLineID <= last_line->term)
		worked_at = Max(worked_at, time_t_to_timestamptz(shared->checkpoint.time));
	return Max(now - worked_at, 0) / 1000;
}

/*
 * Returns the timeline that has the last WAL before "timeline" begins.  That need not be the last ancestor in the
 * history file, since a timeline can be abandoned before it has any record.
 */
static TimeLineID
find_parent(TimeLineID timeline)
{
	List	   *history = readTimeLineHistory(timeline);
	const TimeLineHistoryEntry *own = linitial(history);

	return tliOfPointInHistory(own->begin - 1, history);
}

/*
 * Returns whether this node is about to be the first primary of a cluster that it has made from a copy: from data that
 * has had the primaries of another cluster, or that "pg_leaderctl recover" has just recovered.
 */
static bool
is_forced(const PrimaryChanges *list)
{
	if (list->count == 0)
		return access(RECOVERY_FILE, F_OK) == 0;
	return list->lines[list->count - 1].term < pg_atomic_read_u64(&shared->founded_term);
}

void
primary_changes_add(const RaftView *view, uint32 term)
{
	const PrimaryChanges *list = &shared->store.lists[LIST_OF_CHANGES];
	PrimaryChange line = {
		.changed_at = GetCurrentTimestamp(),
		.stopped_ms = -1,
		.term = term,
		.from.id = RAFT_NO_NODE,
		.to = change_store_own_node()
	};
	TimeLineID	parent = find_parent(term);

	for (const PrimaryChange *old = list->lines; old < list->lines + list->count; old++)
	{
		if (old->term == parent)
			line.from = old->to;
	}
	primary_end_describe(&line, parent, view);
	if (is_forced(list))
		line.cause = CAUSE_FORCED;

	/* A force restarts the server, which may leave no sign of the last work. */
	if (line.stopped_ms < 0 && list->count > 0 && (line.cause != CAUSE_FORCED || GetLatestXTime() != 0))
		line.stopped_ms = estimate_stop(&list->lines[list->count - 1], GetLatestXTime(), line.changed_at);

	/*
	 * If PostgreSQL refuses writes on this server too, the time without
	 * writes is not over, and so is recorded as unknown.
	 */
	if (room_watch_refuses_writes())
		line.stopped_ms = -1;

	change_store_add(LIST_OF_CHANGES, &line);
	change_store_log_all();
}

static void
redo_message(XLogReaderState *record)
{
	primary_end_redo(record);
	change_store_redo(record);
}

static void
redo_checkpoint(XLogReaderState *record)
{
	memcpy(&shared->checkpoint, XLogRecGetData(record), sizeof(CheckPoint));
}

Size
primary_changes_size(void)
{
	return sizeof(SharedChanges);
}

void
primary_changes_prepare(void)
{
	bool		found;
	bool		is_sound;
	ControlFileData *control = get_controlfile(DataDir, &is_sound);

	shared = ShmemInitStruct("pg_leader primary changes", sizeof(*shared), &found);
	memset(shared, 0, sizeof(*shared));
	pg_atomic_init_u64(&shared->founded_term, 0);
	if (is_sound)
		shared->checkpoint = control->checkPointCopy;
	pfree(control);
	change_store_prepare(&shared->store);
	primary_end_prepare(&shared->end);
	redo_hook_after(REDO_LOGICAL_MESSAGE, redo_message);
	redo_hook_after(REDO_CHECKPOINT, redo_checkpoint);
}
