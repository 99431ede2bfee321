/*-------------------------------------------------------------------------
 *
 * slot_table.c
 *		Reads and changes this server's replication slots as the entries of a list, and handles their
 *		files.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>
#include <unistd.h>

#include "access/transam.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "catalog/pg_control.h"
#include "common/controldata_utils.h"
#include "common/server_files.h"
#include "failover/slots/slot_table.h"
#include "failover/wal/timelines.h"
#include "failover/wal/wal_history.h"
#include "internals/server_slot.h"
#include "miscadmin.h"
#include "process/marker_file.h"
#include "storage/fd.h"
#include "utils/guc.h"
#include "utils/varlena.h"

/* ----------
 * Between the server's slots and the entries of a list
 * ----------
 */

static SlotEntry
entry_of(const ServerSlot *slot)
{
	SlotEntry	entry = {
		.name = slot->name,
		.plugin = slot->plugin,
		.restart_lsn = slot->restart_lsn,
		.confirmed_flush = slot->confirmed_flush,
		.two_phase_at = slot->two_phase_at,
		.database = slot->database,
		.xmin = slot->xmin,
		.catalog_xmin = slot->catalog_xmin,
		.invalidated = slot->invalidated,
		.flags = (slot->has_two_phase ? SLOT_TWO_PHASE : 0) | (slot->has_failover ? SLOT_FAILOVER : 0)
	};

	return entry;
}

static ServerSlot
slot_of(const SlotEntry *entry)
{
	ServerSlot	slot = {
		.name = entry->name,
		.plugin = entry->plugin,
		.restart_lsn = entry->restart_lsn,
		.confirmed_flush = entry->confirmed_flush,
		.two_phase_at = entry->two_phase_at,
		.database = entry->database,
		.xmin = entry->xmin,
		.catalog_xmin = entry->catalog_xmin,
		.invalidated = entry->invalidated,
		.has_two_phase = (entry->flags & SLOT_TWO_PHASE) != 0,
		.has_failover = (entry->flags & SLOT_FAILOVER) != 0
	};

	return slot;
}

/*
 * Converts "slots" to a list, and frees their array.  The list has only the persistent slots, unless
 * "wants_all" is set.
 */
static SlotList
list_of(ServerSlots slots, bool wants_all)
{
	SlotList	list = {.kind = SLOT_LIST_COMPLETE};

	list.slots = palloc0(sizeof(ListedSlot) * server_slot_capacity());
	for (int i = 0; i < slots.count; i++)
	{
		if (wants_all || slots.items[i].is_persistent)
			list.slots[list.count++].entry = entry_of(&slots.items[i]);
	}
	pfree(slots.items);
	return list;
}

/* ----------
 * Reading
 * ----------
 */

SlotList
slot_table_read(void)
{
	return list_of(server_slot_read_all(), false);
}

SlotList
slot_table_read_all(void)
{
	return list_of(server_slot_read_all(), true);
}

bool
slot_table_find(const char *name, SlotEntry *entry)
{
	ServerSlot	slot;

	if (!server_slot_find(name, &slot))
		return false;
	*entry = entry_of(&slot);
	return true;
}

bool
slot_table_is_active(const char *name)
{
	ServerSlot	slot;

	return server_slot_find(name, &slot) && slot.is_active;
}

bool
slot_table_is_synced(const char *name)
{
	ServerSlot	slot;

	return server_slot_find(name, &slot) && slot.is_synced;
}

/* ----------
 * Changing
 * ----------
 */

/* Creates the slot, and then gives it its restart_lsn, which server_slot_create() leaves out. */
void
slot_table_create(const SlotEntry *entry, void (*prepare) (const char *name))
{
	ServerSlot	slot = slot_of(entry);

	server_slot_create(&slot, prepare);
	server_slot_update(&slot);
}

/*
 * Invalidates a slot, and then drops it.  A drop acquires the slot, and a restartpoint terminates any
 * process that has acquired a slot whose WAL it removes.  That could be the startup process, whose
 * exit stops the server.  An invalid slot reserves no WAL, and so cannot cause this.
 */
void
slot_table_drop(const char *name)
{
	slot_table_invalidate(name);
	server_slot_drop(name);
}

void
slot_table_update(const SlotEntry *entry)
{
	ServerSlot	slot = slot_of(entry);

	server_slot_update(&slot);
}

void
slot_table_invalidate(const char *name)
{
	SlotEntry	entry;

	if (!slot_table_find(name, &entry))
		return;
	entry.invalidated = SLOT_WAL_REMOVED;
	entry.restart_lsn = InvalidXLogRecPtr;
	slot_table_update(&entry);
}

/* ----------
 * Keeping catalog rows
 * ----------
 */

TransactionId
slot_table_oldest_xmin(const SlotList *list)
{
	TransactionId oldest = InvalidTransactionId;

	for (int i = 0; i < list->count; i++)
	{
		if (list->slots[i].entry.invalidated == 0)
			oldest = TransactionIdOlder(oldest, list->slots[i].entry.catalog_xmin);
	}
	return oldest;
}

void
slot_table_hold(TransactionId catalog_xmin)
{
	server_slot_keep_catalog(SLOT_HOLD_NAME, catalog_xmin);
}

SlotList
slot_table_read_and_hold(void)
{
	return list_of(server_slot_read_and_keep_catalog(SLOT_HOLD_NAME), false);
}

/*
 * Drops the temporary slot that keeps catalog rows.  If a user has created a slot of that name, it is
 * persistent or in use, and is left alone.
 */
void
slot_table_drop_hold(void)
{
	ServerSlot	slot;

	if (server_slot_find(SLOT_HOLD_NAME, &slot) && slot.is_temporary && !slot.is_active)
		server_slot_drop(SLOT_HOLD_NAME);
}

/* ----------
 * Snapshots
 * ----------
 */

static char *
snapshot_path(const SlotEntry *entry)
{
	return psprintf("pg_logical/snapshots/%X-%X.snap", LSN_FORMAT_ARGS(entry->restart_lsn));
}

bool
slot_table_read_snapshot(ListedSlot *slot)
{
	size_t		size = 0;

	slot->snapshot = whole_file_read(snapshot_path(&slot->entry), &size);
	slot->entry.snapshot_size = (uint32) size;
	return slot->snapshot != NULL;
}

void
slot_table_write_snapshot(const ListedSlot *slot)
{
	const char *path = snapshot_path(&slot->entry);

	if (slot->entry.snapshot_size > 0 && access(path, F_OK) != 0)
		whole_file_write(path, slot->snapshot, slot->entry.snapshot_size);
}

/* ----------
 * Marks
 *
 * A slot's mark says where the slot comes from.  It is a file in the slot's directory, and so is
 * removed with the slot.  It holds "copy", or the number of the last timeline on which the slot
 * belonged to a primary.  A slot without the file is the server's own.
 * ----------
 */

#define SLOT_DIRECTORY		"pg_replslot"

static char *
mark_path(const char *name)
{
	return psprintf(SLOT_DIRECTORY "/%s/" SLOT_MARK_FILE, name);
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
 * Reads a slot's mark file, which says where the slot comes from, and returns its meaning for a server on the
 * timeline "present".  A former primary's slot counts as left behind if a later timeline has begun, unless this
 * server is the primary of the directly following one.
 */
static SlotMark
read_mark(const char *name, TimeLineID present, bool is_primary)
{
	size_t		size;
	const char *bytes = whole_file_read(mark_path(name), &size);
	const char *text;
	TimeLineID	timeline;

	if (bytes == NULL)
		return SLOT_OWN;
	text = pnstrdup(bytes, size);
	if (strcmp(text, SLOT_COPY_MARK) == 0)
		return SLOT_COPY;
	timeline = (TimeLineID) strtoul(text, NULL, 10);
	return timeline >= present || (is_primary && timeline == parent_of(present)) ? SLOT_FORMER : SLOT_LEFT;
}

SlotMark
slot_table_get_mark(const char *name)
{
	TimeLineID	timeline;

	if (!RecoveryInProgress())
		return read_mark(name, GetWALInsertionTimeLine(), true);
	(void) GetXLogReplayRecPtr(&timeline);
	return read_mark(name, timeline, false);
}

static void
write_mark(const char *name, const char *text)
{
	whole_file_write(mark_path(name), text, strlen(text));
}

void
slot_table_mark_copy(const char *name)
{
	write_mark(name, SLOT_COPY_MARK);
}

void
slot_table_mark_own(const char *name)
{
	const char *path = mark_path(name);

	if (access(path, F_OK) == 0)
		(void) durable_unlink(path, ERROR);
}

/* Returns the names of the slots in pg_replslot, for use before the server has loaded them. */
static List *
list_slots(void)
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
slot_table_mark_former(void)
{
	bool		is_sound;
	DBState		state = get_controlfile(DataDir, &is_sound)->state;
	TimeLineID	timeline;
	ListCell   *cell;

	if (state != DB_IN_PRODUCTION && state != DB_SHUTDOWNING && state != DB_SHUTDOWNED &&
		state != DB_IN_CRASH_RECOVERY)
		return;
	timeline = timelines_of_data();
	foreach(cell, list_slots())
	{
		const char *name = lfirst(cell);
		SlotMark	mark = read_mark(name, timeline, true);

		if (mark == SLOT_OWN || mark == SLOT_FORMER)
			write_mark(name, psprintf("%u\n", timeline));
	}
}

/* ----------
 * Whether this server can use the output plugin of a logical slot
 * ----------
 */

#define LIBDIR_MACRO		"$libdir"

/*
 * Returns a copy of a setting's value in this process, or NULL if there is no such setting.  A session
 * may have a value of its own.  If it logs a list of slots with wrong plugin flags because of that,
 * the failover worker corrects the list.
 */
static char *
read_setting(const char *name)
{
	const char *value = GetConfigOption(name, true, false);

	return value != NULL ? pstrdup(value) : NULL;
}

/*
 * Returns whether output_plugin_libraries allows the plugin, as StartupDecodingContext() checks it.
 * In minor releases without that setting, every plugin is allowed.
 */
static bool
is_allowed(const char *plugin)
{
	char	   *setting = read_setting("output_plugin_libraries");
	List	   *names;
	ListCell   *cell;

	if (setting == NULL)
		return true;
	if (!SplitGUCList(setting, ',', &names))
		return false;
	foreach(cell, names)
	{
		if (strcmp(lfirst(cell), plugin) == 0)
			return true;
	}
	return false;
}

static bool
is_readable_file(const char *path)
{
	struct stat found;

	return stat(path, &found) == 0 && S_ISREG(found.st_mode) && found.st_size > 0 && access(path, R_OK) == 0;
}

static bool
is_library(const char *path)
{
	if (strncmp(path, LIBDIR_MACRO "/", strlen(LIBDIR_MACRO "/")) == 0)
		path = psprintf("%s%s", pkglib_path, path + strlen(LIBDIR_MACRO));
	return is_readable_file(path) || is_readable_file(psprintf("%s" DLSUFFIX, path));
}

/*
 * Returns whether this process would find that library.  It searches as PostgreSQL's
 * expand_dynamic_library_name() does, which is not exported.
 */
bool
slot_plugins_is_installed(const char *library)
{
	char	   *rest = read_setting("dynamic_library_path");
	const char *directory;

	if (strchr(library, '/') != NULL)
		return is_library(library);
	while ((directory = strsep(&rest, ":")) != NULL)
	{
		if (is_library(psprintf("%s/%s", directory, library)))
			return true;
	}
	return false;
}

uint32
slot_plugins_faults(const SlotEntry *entry)
{
	const char *plugin = NameStr(entry->plugin);

	if (!slot_is_logical(entry) || entry->invalidated != 0)
		return 0;
	return (is_allowed(plugin) ? 0 : SLOT_PLUGIN_BARRED) |
		(slot_plugins_is_installed(plugin) ? 0 : SLOT_PLUGIN_MISSING);
}

const char *
slot_plugins_compare(const SlotEntry *listed)
{
	uint32		faults = slot_plugins_faults(listed) & ~listed->flags;

	if ((faults & SLOT_PLUGIN_MISSING) != 0)
		return psprintf("its plugin \"%s\" is not installed", NameStr(listed->plugin));
	if ((faults & SLOT_PLUGIN_BARRED) != 0)
		return psprintf("its plugin \"%s\" is not in output_plugin_libraries", NameStr(listed->plugin));
	return NULL;
}
