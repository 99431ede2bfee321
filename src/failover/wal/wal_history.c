/*-------------------------------------------------------------------------
 *
 * wal_history.c
 *		Reads timeline histories, and compares those of two servers.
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

/*
 * Makes a timeline the newest of a history, which may be empty.  The timeline begins where the
 * previous one ends.  Returns false if its number is not greater than that of the previous one.
 */
static bool
add_timeline(List **history, TimeLineID timeline, XLogRecPtr end)
{
	const TimeLineHistoryEntry *parent = *history != NIL ? linitial(*history) : NULL;
	TimeLineHistoryEntry *entry = palloc(sizeof(*entry));

	entry->tli = timeline;
	entry->begin = parent != NULL ? parent->end : InvalidXLogRecPtr;
	entry->end = end;
	*history = lcons(entry, *history);
	return timeline > (parent != NULL ? parent->tli : 0);
}

List *
wal_history_parse(TimeLineID timeline, const char *text)
{
	List	   *history = NIL;
	bool		is_valid = true;
	HistoryLine line;

	while (is_valid && history_next_line(&text, &line))
		is_valid = line.is_valid && add_timeline(&history, line.timeline, line.end);
	if (is_valid && add_timeline(&history, timeline, InvalidXLogRecPtr))
		return history;
	list_free_deep(history);
	return NIL;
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

List *
wal_history_read(const char *directory, TimeLineID timeline)
{
	List	   *history = NIL;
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
	else if ((history = wal_history_parse(timeline, text != NULL ? text : "")) == NIL)
		ereport(LOG,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("invalid data in history file \"%s\"", path)));
	return history;
}

static const TimeLineHistoryEntry *
entry_at(List *history, int index)
{
	return list_nth(history, index);
}

/* Returns the index of a timeline in a history, or -1 if the history does not have that timeline. */
static int
index_of(List *history, TimeLineID timeline)
{
	int			index = list_length(history) - 1;

	while (index >= 0 && entry_at(history, index)->tli != timeline)
		index--;
	return index;
}

const TimeLineHistoryEntry *
wal_history_find(List *history, TimeLineID timeline)
{
	int			index = index_of(history, timeline);

	return index >= 0 ? entry_at(history, index) : NULL;
}

/*
 * Follows both histories from old to new, for as long as they switch to the same timeline at the
 * same position.  A history lacks its oldest timelines if a history file was once missing, so the
 * comparison begins with the later of the two oldest timelines.
 */
WalFork
wal_history_fork(List *one, List *other)
{
	TimeLineID	one_oldest = entry_at(one, list_length(one) - 1)->tli;
	TimeLineID	other_oldest = entry_at(other, list_length(other) - 1)->tli;
	int			a = index_of(one, Max(one_oldest, other_oldest));
	int			b = index_of(other, Max(one_oldest, other_oldest));
	WalFork		fork = {0, InvalidXLogRecPtr};

	if (a < 0 || b < 0)
		return fork;
	while (a > 0 && b > 0 && entry_at(one, a)->end == entry_at(other, b)->end &&
		   entry_at(one, a - 1)->tli == entry_at(other, b - 1)->tli)
	{
		a--;
		b--;
	}
	fork.timeline = entry_at(one, a)->tli;
	fork.lsn = Min(wal_history_end(one, entry_at(one, a)), wal_history_end(other, entry_at(other, b)));
	return fork;
}
