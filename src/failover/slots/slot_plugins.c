/*-------------------------------------------------------------------------
 *
 * slot_plugins.c
 *		Checks whether this server can use the output plugin of a logical replication slot.
 *
 * Runs in the failover worker and in sessions.  Takes no locks.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>
#include <unistd.h>

#include "failover/slots/slot_plugins.h"
#include "miscadmin.h"
#include "utils/guc.h"
#include "utils/varlena.h"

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
