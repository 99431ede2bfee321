/*-------------------------------------------------------------------------
 *
 * archive_backlog.c
 *		Fetches the unarchived WAL that a clone lacks.
 *
 * Runs in the failover worker of a standby, and in a child of that worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "common/server_files.h"
#include "failover/archive/archive_backlog.h"
#include "failover/fetch/wal_fetch.h"
#include "guc_values.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "process/periodic.h"
#include "shared/shared_state.h"
#include "storage/fd.h"

/*
 * Where the child puts the fetched segments.  pg_rewind does not copy a directory with such a name, and
 * removes it from its target.
 */
#define DIRECTORY			WAL_FOR_BACKLOG
#define NEW_FILE			DIRECTORY "/new"

/*
 * For how long segments must be missing before they are fetched, and before that is reported.  The delay is
 * needed because any clone seems to lack segments until it replays the primary's next report.
 */
#define FETCH_AFTER_NS		(1 * CLOCK_NS_PER_S)
#define NOTE_AFTER_NS		(3 * CLOCK_NS_PER_S)

/* An attempt to fetch is given up when no segment has arrived for this long. */
#define STALL_NS			(60 * CLOCK_NS_PER_S)

/* While attempts fetch nothing, the pause between them doubles, within these bounds. */
#define FIRST_PAUSE_NS		(5 * CLOCK_NS_PER_S)
#define LONGEST_PAUSE_NS	(60 * CLOCK_NS_PER_S)

/* What the child is to fetch, and from which node. */
typedef struct Fetch
{
	WalSource	source;
	List	   *history;
	SegmentRange missing;
} Fetch;

static Fetch next_fetch;
static int32 source = RAFT_NO_NODE;

/*
 * False once the directory for fetched segments is known to be gone.  It starts as true, because a power
 * failure may have left the directory behind.
 */
static bool may_have_directory = true;

/*
 * The main function of the child: fetches the missing segments from the leader, until one fails.  A segment
 * gets its final name only when it is complete and synced.
 */
static void
fetch_backlog(int socket, const void *argument)
{
	const Fetch *fetch = argument;

	if (MakePGDirectory(DIRECTORY) != 0)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not create directory \"%s\": %m", DIRECTORY)));
	for (XLogSegNo segment = fetch->missing.begin; segment < fetch->missing.end; segment++)
	{
		TimeLineID	timeline = wal_files_timeline(fetch->history, segment);
		char		name[MAXFNAMELEN];
		const char *error;

		XLogFileName(name, timeline, segment, wal_segment_size);
		if ((error = wal_fetch_from_node(&fetch->source, timeline, segment, NEW_FILE, NULL)) != NULL)
		{
			ereport(LOG,
					(errmsg("could not fetch segment %s from node %d: %s", name, fetch->source.probe.node_id, error)));
			break;
		}
		if (durable_rename(NEW_FILE, psprintf(DIRECTORY "/%s", name), LOG) != 0)
			break;
	}
	wal_fetch_close();
}

/* Chooses the present leader as the source of the next child, and returns false if it cannot be one. */
static bool
prepare_attempt(const void *context)
{
	const PublishedState *published = context;
	int32		leader = published->raft.leader_id;

	if (may_have_directory || leader == RAFT_NO_NODE || leader == guc_node_id ||
		published->peers[leader].advertised_port == 0)
		return false;
	source = leader;
	memset(&next_fetch.source, 0, sizeof(next_fetch.source));
	wal_fetch_prepare(&next_fetch.source, published, source, "pg_leader backlog");
	may_have_directory = true;
	ereport(LOG,
			(errmsg("fetching the WAL from %X/%X to %X/%X from node %d",
					LSN_FORMAT_ARGS((XLogRecPtr) next_fetch.missing.begin * wal_segment_size),
					LSN_FORMAT_ARGS((XLogRecPtr) next_fetch.missing.end * wal_segment_size), source),
			 errdetail("It is not known to be archived, and this standby does not have it.")));
	return true;
}

static void
end_attempt(PeriodicMiss how, const void *context)
{
	if (how == PERIODIC_NOT_STARTED)
		ereport(LOG,
				(errmsg("could not start a process to fetch WAL: %m")));
}

static Periodic attempt = {
	.plan = {
		.title = "backlog",
		.end = CHILD_ENDS_AT_ONCE,
		.output_fd = STDERR_FILENO,
		.run = fetch_backlog,
		.argument = &next_fetch
	},
	.stall_ns = STALL_NS,
	.first_pause_ns = FIRST_PAUSE_NS,
	.longest_pause_ns = LONGEST_PAUSE_NS,
	.prepare = prepare_attempt,
	.miss = end_attempt
};

void
archive_backlog_cancel(void)
{
	if (periodic_is_running(&attempt))
		periodic_give_up(&attempt);
	if (!periodic_is_idle(&attempt) || !may_have_directory)
		return;
	if (access(DIRECTORY, F_OK) == 0)
		(void) rmtree(DIRECTORY, true);
	may_have_directory = false;
}

/*
 * Moves the missing segments that the child has fetched into pg_wal, and sets their archive status.  This
 * uses link(), because unlike rename() it never overwrites a file.
 */
static void
take_segments(List *history, SegmentRange missing)
{
	for (XLogSegNo segment = missing.begin; segment < missing.end; segment++)
	{
		char		name[MAXFNAMELEN];
		char		fetched[MAXPGPATH];
		char		path[MAXPGPATH];

		XLogFileName(name, wal_files_timeline(history, segment), segment, wal_segment_size);
		snprintf(fetched, sizeof(fetched), DIRECTORY "/%s", name);
		snprintf(path, sizeof(path), XLOGDIR "/%s", name);
		if (!wal_files_is_segment(fetched, segment))
			continue;
		periodic_renew(&attempt);
		if (link(fetched, path) == 0)
		{
			attempt.schedule.pause_ns = 0;
			if (XLogArchivingAlways())
				XLogArchiveNotify(name);
			else
				XLogArchiveForceDone(name);
		}
		else if (errno != EEXIST)
			ereport(LOG,
					(errcode_for_file_access(),
					 errmsg("could not link file \"%s\" to \"%s\": %m", fetched, path)));
		(void) unlink(fetched);
	}
}

/*
 * Watches the attempt to fetch the missing segments, or begins one if it is due and there is a leader to
 * fetch from.
 */
static void
fetch_missing(List *history, SegmentRange missing)
{
	PublishedState *published = palloc(sizeof(*published));
	bool		was_running = periodic_is_running(&attempt);

	if (!shared_state_read(published))
		return;

	/*
	 * Take the segments before the time limit is judged, as they are the only
	 * sign of progress, and once more if the child has just ended.
	 */
	if (was_running)
		take_segments(history, missing);
	next_fetch.history = history;
	next_fetch.missing = missing;
	(void) periodic_advance(&attempt, published);
	if (was_running && !periodic_is_running(&attempt))
		take_segments(history, missing);

	/*
	 * Stop fetching from a node that no longer leads.  It may be gone, or its
	 * shutdown may be waiting for this stream to end.
	 */
	if (!periodic_is_running(&attempt) || published->raft.leader_id != source)
		archive_backlog_cancel();
}

const char *
archive_backlog_watch(List *history, SegmentRange wanted)
{
	/*
	 * The segments that were found in pg_wal before, and need not be looked
	 * for again.
	 */
	static SegmentRange present;
	static uint64 missing_since_ns = 0;
	SegmentRange missing = wanted;

	if (!periodic_is_running(&attempt))
		archive_backlog_cancel();
	if (wanted.begin >= present.begin)
		missing.begin = Max(wanted.begin, present.end);
	if (wal_files_find_missing(history, &missing) && missing_since_ns == 0)
		missing_since_ns = clock_now_ns();
	if (missing.begin < missing.end && clock_now_ns() - missing_since_ns >= FETCH_AFTER_NS)
	{
		fetch_missing(history, missing);
		(void) wal_files_find_missing(history, &missing);
	}
	present.begin = wanted.begin;
	present.end = missing.begin;
	if (missing.begin >= missing.end)
	{
		missing_since_ns = 0;
		archive_backlog_cancel();
		return "";
	}
	if (clock_now_ns() - missing_since_ns < NOTE_AFTER_NS)
		return "";
	return psprintf("It has yet to fetch the WAL from %X/%X to %X/%X, which is not archived: "
					"a switchover to it would leave a gap in the archive.",
					LSN_FORMAT_ARGS((XLogRecPtr) missing.begin * wal_segment_size),
					LSN_FORMAT_ARGS((XLogRecPtr) missing.end * wal_segment_size));
}
