/*-------------------------------------------------------------------------
 *
 * slot_label.c
 *		Reads and writes the label of a replication slot, which says where the slot comes from.
 *
 * A label is a file in the slot's directory, and so is removed with the slot.  It holds "copy", or the number
 * of the last timeline on which the slot belonged to a primary.  A slot without the file is the server's own.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "catalog/pg_control.h"
#include "common/controldata_utils.h"
#include "common/server_files.h"
#include "failover/slots/slot_label.h"
#include "failover/wal/timelines.h"
#include "failover/wal/wal_history.h"
#include "miscadmin.h"
#include "process/whole_file.h"
#include "storage/fd.h"

#define SLOT_DIRECTORY		"pg_replslot"

static char *
label_path(const char *name)
{
	return psprintf(SLOT_DIRECTORY "/%s/" SLOT_LABEL_FILE, name);
}

/*
 * Returns the timeline from which "timeline" has forked, or 0 if it has no parent, or its history
 * cannot be read.
 */
static TimeLineID
parent_of(TimeLineID timeline)
{
	List	   *history = wal_history_read(XLOGDIR, timeline);

	return list_length(history) < 2 ? 0 : ((const TimeLineHistoryEntry *) lsecond(history))->tli;
}

/*
 * Reads a slot's label file, which says where the slot comes from, and returns its meaning for a server on the
 * timeline "present".  A former primary's slot counts as left behind if a later timeline has begun, unless this
 * server is the primary of the directly following one.
 */
static SlotLabel
read_label(const char *name, TimeLineID present, bool is_primary)
{
	size_t		size;
	const char *bytes = whole_file_read(label_path(name), &size);
	const char *text;
	TimeLineID	timeline;

	if (bytes == NULL)
		return SLOT_OWN;
	text = pnstrdup(bytes, size);
	if (strcmp(text, SLOT_COPY_LABEL) == 0)
		return SLOT_COPY;
	timeline = (TimeLineID) strtoul(text, NULL, 10);
	return timeline >= present || (is_primary && timeline == parent_of(present)) ? SLOT_FORMER : SLOT_LEFT;
}

SlotLabel
slot_label_get(const char *name)
{
	TimeLineID	timeline;

	if (!RecoveryInProgress())
		return read_label(name, GetWALInsertionTimeLine(), true);
	(void) GetXLogReplayRecPtr(&timeline);
	return read_label(name, timeline, false);
}

static void
write_label(const char *name, const char *text)
{
	whole_file_write(label_path(name), text, strlen(text));
}

void
slot_label_set_copy(const char *name)
{
	write_label(name, SLOT_COPY_LABEL);
}

void
slot_label_set_own(const char *name)
{
	const char *path = label_path(name);

	if (access(path, F_OK) == 0)
		(void) durable_unlink(path, ERROR);
}

List *
slot_label_list_slots(void)
{
	DIR		   *directory = AllocateDir(SLOT_DIRECTORY);
	const struct dirent *entry;
	List	   *names = NIL;

	while ((entry = ReadDirExtended(directory, SLOT_DIRECTORY, DEBUG1)) != NULL)
	{
		if (strchr(entry->d_name, '.') == NULL &&
			access(psprintf(SLOT_DIRECTORY "/%s/state", entry->d_name), F_OK) == 0)
			names = lappend(names, pstrdup(entry->d_name));
	}
	FreeDir(directory);
	return names;
}

void
slot_label_set_former(void)
{
	bool		is_sound;
	DBState		state = get_controlfile(DataDir, &is_sound)->state;
	TimeLineID	timeline;
	ListCell   *cell;

	if (state != DB_IN_PRODUCTION && state != DB_SHUTDOWNING && state != DB_SHUTDOWNED &&
		state != DB_IN_CRASH_RECOVERY)
		return;
	timeline = timelines_of_data();
	foreach(cell, slot_label_list_slots())
	{
		const char *name = lfirst(cell);
		SlotLabel	label = read_label(name, timeline, true);

		if (label == SLOT_OWN || label == SLOT_FORMER)
			write_label(name, psprintf("%u\n", timeline));
	}
}
