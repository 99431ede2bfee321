/*-------------------------------------------------------------------------
 *
 * wal_history.c
 *		Compares the timeline histories of two servers.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/xlog_internal.h"
#include "common/timeline_history.h"
#include "failover/wal/wal_history.h"
#include "storage/fd.h"

static bool
append_timeline(WalHistory *history, TimeLineID timeline, XLogRecPtr end)
{
	TimeLineHistoryEntry *entry = &history->entries[history->count];
	bool		is_first = history->count++ == 0;

	entry->tli = timeline;
	entry->begin = is_first ? InvalidXLogRecPtr : entry[-1].end;
	entry->end = end;
	return timeline > (is_first ? 0 : entry[-1].tli);
}

bool
wal_history_parse(TimeLineID timeline, const char *text, WalHistory *history)
{
	size_t		lines = 1;
	HistoryLine line;

	for (const char *place = text; *place != '\0'; place++)
		lines += *place == '\n';
	history->entries = palloc((lines + 1) * sizeof(TimeLineHistoryEntry));
	history->count = 0;
	while (history_next_line(&text, &line))
	{
		if (!line.is_valid || !append_timeline(history, line.timeline, line.end))
			return false;
	}
	return append_timeline(history, timeline, HISTORY_NO_END);
}

char *
wal_history_text(const char *path)
{
	int			fd = OpenTransientFile(path, O_RDONLY | PG_BINARY);
	struct stat found;
	char	   *text = NULL;

	if (fd < 0)
		return NULL;
	if (fstat(fd, &found) == 0)
	{
		text = palloc0(found.st_size + 1);
		errno = EIO;
		if (read(fd, text, found.st_size) != found.st_size)
			text = NULL;
	}
	(void) CloseTransientFile(fd);
	return text;
}

bool
wal_history_read(const char *directory, TimeLineID timeline, WalHistory *history)
{
	char		name[MAXFNAMELEN];
	char	   *path;
	char	   *text;

	TLHistoryFileName(name, timeline);
	path = psprintf("%s/%s", directory, name);
	text = wal_history_text(path);
	if (text == NULL && errno != ENOENT)
		ereport(LOG,
				(errcode_for_file_access(),
				 errmsg("could not read file \"%s\": %m", path)));
	else if (!wal_history_parse(timeline, text != NULL ? text : "", history))
		ereport(LOG,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("invalid data in history file \"%s\"", path)));
	else
		return true;
	return false;
}

const TimeLineHistoryEntry *
wal_history_find(const WalHistory *history, TimeLineID timeline)
{
	for (int i = 0; i < history->count; i++)
	{
		if (history->entries[i].tli == timeline)
			return &history->entries[i];
	}
	return NULL;
}

WalFork
wal_history_fork(const WalHistory *one, const WalHistory *other)
{
	/* A history lacks its oldest timelines if a file was once missing. */
	TimeLineID	first = Max(one->entries[0].tli, other->entries[0].tli);
	const TimeLineHistoryEntry *a = wal_history_find(one, first);
	const TimeLineHistoryEntry *b = wal_history_find(other, first);
	WalFork		fork = {0, InvalidXLogRecPtr};

	if (a == NULL || b == NULL)
		return fork;
	while (a->tli != wal_history_timeline(one) && b->tli != wal_history_timeline(other) &&
		   a->end == b->end && a[1].tli == b[1].tli)
	{
		a++;
		b++;
	}
	fork.timeline = a->tli;
	fork.lsn = Min(a->end, b->end);
	return fork;
}

TimeLineID
wal_history_segment_timeline(const WalHistory *history, XLogRecPtr segment_end)
{
	int			i = history->count - 1;

	while (i > 0 && history->entries[i].begin >= segment_end)
		i--;
	return history->entries[i].tli;
}
