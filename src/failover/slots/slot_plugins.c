/*-------------------------------------------------------------------------
 *
 * slot_plugins.c
 *		Can this server use the output plugin of a logical slot?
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

/* A session may have its own value; the failover worker then corrects the list. */
static char *
read_setting(const char *name)
{
	const char *value = GetConfigOption(name, true, false);

	return value != NULL ? pstrdup(value) : NULL;
}

/* As StartupDecodingContext() does, in the minor releases that have the setting. */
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

/* As expand_dynamic_library_name() does, which is not exported. */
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
	return (is_allowed(plugin) ? 0 : SLOT_PLUGIN_BARRED) | (slot_plugins_is_installed(plugin) ? 0 : SLOT_PLUGIN_MISSING);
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
