/*-------------------------------------------------------------------------
 *
 * held_wal.c
 *		Keeps commands from abandoning WAL that the archive may lack.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>
#include <time.h>

#include "access/xlog_internal.h"
#include "bin/lib/directory.h"
#include "bin/lib/steps.h"
#include "bin/node/held_wal.h"
#include "bin/output/hint.h"
#include "common/timeline_history.h"

/* The primary and its size of segments, from ctl_held_wal_follow(); NULL if all segments count. */
static const CtlPrimary *followed;
static int	segment_size;

void
ctl_held_wal_follow(const CtlPrimary *primary)
{
	followed = primary;
	segment_size = ctl_sql_integer(ctl_sql(primary->connection, CTL_SQL(wal_segment_size), NULL),
								   "setting");
}

/*
 * Returns whether a recovery along the followed primary's history would read the segment of that name.  It
 * reads the segment in which a timeline ends from the file of the next timeline.
 */
static bool
is_in_history(const char *name)
{
	const char *history = followed->history;
	HistoryLine line;
	TimeLineID	timeline;
	XLogSegNo	segment;

	XLogFromFileName(name, &timeline, &segment, segment_size);
	while (history_next_line(&history, &line))
	{
		if (line.timeline == timeline)
			return segment < line.end / segment_size;
	}
	return timeline == followed->timeline;
}

/*
 * Returns the first WAL segment that counts, and for which the directory has a file of that name plus "suffix",
 * or NULL.
 */
static char *
first_segment(const char *directory, const char *suffix)
{
	for (char **name = ctl_directory_list(directory); *name; name++)
	{
		if (strspn(*name, "0123456789ABCDEF") == XLOG_FNAME_LEN && strcmp(*name + XLOG_FNAME_LEN, suffix) == 0 &&
			(!followed || is_in_history(*name)))
			return pnstrdup(*name, XLOG_FNAME_LEN);
	}
	return NULL;
}

/* Returns the directory in which the node has set aside unarchived segments, or NULL if it has none. */
static const char *
find_directory(const CtlLocal *local)
{
	const char *in_wal = ctl_local_data_file(local, XLOGDIR "/" HELD_DIRECTORY_NAME);
	const char *in_data = ctl_local_data_file(local, HELD_IN_DATA);

	return first_segment(in_wal, "") ? in_wal : first_segment(in_data, "") ? in_data : NULL;
}

bool
ctl_held_wal_exists(const CtlLocal *local)
{
	return find_directory(local) != NULL;
}

void
ctl_held_wal_check(const CtlLocal *local)
{
	const char *directory = find_directory(local);

	if (directory)
		ctl_fail(psprintf("\"%s\" holds WAL segments that the archive may lack", directory),
				 "There may be no other copy, and nothing would archive them afterwards.",
				 ctl_hint(HINT_ARCHIVE_HELD_WAL));
}

void
ctl_held_wal_warn_of_queue(const CtlLocal *local)
{
	const char *first = first_segment(ctl_local_data_file(local, XLOGDIR "/archive_status"), ".ready");

	if (!first)
		return;
	pg_log_warning("this server has not archived its WAL from segment %s on", first);
	pg_log_warning_hint("%s", ctl_hint(HINT_KEEP_FORMER_DATA));
}
