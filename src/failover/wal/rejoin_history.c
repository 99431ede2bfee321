/*-------------------------------------------------------------------------
 *
 * rejoin_history.c
 *		Compares the timeline histories of two servers.
 *
 * The server's own parser reads only files in pg_wal, and ends the process at a
 * syntax error.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/xlog_internal.h"
#include "failover/wal/rejoin_history.h"
#include "storage/fd.h"

static bool
append_timeline(RejoinHistory *history, TimeLineID timeline, XLogRecPtr end)
{
	TimeLineHistoryEntry *entry = &history->entries[history->count];
	bool		is_first = history->count++ == 0;

	entry->tli = timeline;
	entry->begin = is_first ? InvalidXLogRecPtr : entry[-1].end;
	entry->end = end;
	return timeline > (is_first ? 0 : entry[-1].tli);
}

static bool
take_number(const char **text, int base, uint32 *number)
{
	char	   *rest;
	uint64		value = strtou64(*text, &rest, base);
	bool		is_valid = rest != *text && value <= PG_UINT32_MAX;

	*text = rest;
	*number = (uint32) value;
	return is_valid;
}

/* An ancestor, and where it ends. */
static bool
parse_line(const char *text, RejoinHistory *history)
{
	TimeLineID	ancestor;
	uint32		high;
	uint32		low;

	return take_number(&text, 10, &ancestor) && take_number(&text, 16, &high) &&
		*text++ == '/' && take_number(&text, 16, &low) &&
		append_timeline(history, ancestor, (uint64) high << 32 | low);
}

bool
rejoin_history_parse(TimeLineID timeline, const char *text, RejoinHistory *history)
{
	size_t		lines = 1;

	for (const char *place = text; *place != '\0'; place++)
		lines += *place == '\n';
	history->entries = palloc((lines + 1) * sizeof(TimeLineHistoryEntry));
	history->count = 0;
	for (text += strspn(text, " \t\r\n"); *text != '\0'; text += strspn(text, " \t\r\n"))
	{
		if (*text != '#' && !parse_line(text, history))
			return false;
		text += strcspn(text, "\n");
	}
	return append_timeline(history, timeline, HISTORY_NO_END);
}

char *
rejoin_history_text(const char *path)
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
rejoin_history_read(const char *directory, TimeLineID timeline, RejoinHistory *history)
{
	char		name[MAXFNAMELEN];
	char	   *path;
	char	   *text;

	TLHistoryFileName(name, timeline);
	path = psprintf("%s/%s", directory, name);
	text = rejoin_history_text(path);
	if (text == NULL && errno != ENOENT)
		ereport(LOG,
				(errcode_for_file_access(),
				 errmsg("could not read file \"%s\": %m", path)));
	else if (!rejoin_history_parse(timeline, text != NULL ? text : "", history))
		ereport(LOG,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("invalid data in history file \"%s\"", path)));
	else
		return true;
	return false;
}

const TimeLineHistoryEntry *
rejoin_history_find(const RejoinHistory *history, TimeLineID timeline)
{
	for (int i = 0; i < history->count; i++)
	{
		if (history->entries[i].tli == timeline)
			return &history->entries[i];
	}
	return NULL;
}

RejoinFork
rejoin_history_fork(const RejoinHistory *one, const RejoinHistory *other)
{
	/* A history lacks its oldest timelines if a file was once missing. */
	TimeLineID	first = Max(one->entries[0].tli, other->entries[0].tli);
	const TimeLineHistoryEntry *a = rejoin_history_find(one, first);
	const TimeLineHistoryEntry *b = rejoin_history_find(other, first);
	RejoinFork	fork = {0, InvalidXLogRecPtr};

	if (a == NULL || b == NULL)
		return fork;
	while (a->tli != rejoin_history_timeline(one) && b->tli != rejoin_history_timeline(other) &&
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
rejoin_history_segment_timeline(const RejoinHistory *history, XLogRecPtr segment_end)
{
	int			i = history->count - 1;

	while (i > 0 && history->entries[i].begin >= segment_end)
		i--;
	return history->entries[i].tli;
}
