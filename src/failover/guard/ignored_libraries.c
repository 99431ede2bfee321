/*-------------------------------------------------------------------------
 *
 * ignored_libraries.c
 *		Finds libraries that the user has added to shared_preload_libraries in a line that does not count.
 *
 * pg_leader.conf has the whole list, and is read after the user's files, so that no edit of those takes pg_leader
 * away.  But the instructions of most extensions say to add them there.  Such a library is not loaded all the same: the
 * line may as well be left over from one that was taken out of the list and then uninstalled, and the server would not
 * start.
 *
 * Runs in any process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/server_files.h"
#include "common/string.h"
#include "failover/guard/config_lines.h"
#include "failover/guard/essentials.h"
#include "failover/guard/ignored_libraries.h"
#include "utils/varlena.h"

static const char *
without_directory(const char *path)
{
	const char *slash = last_dir_separator(path);

	return slash != NULL ? slash + 1 : path;
}

/* Returns the names in a list of libraries, which may be NULL, without their directories and suffixes. */
static List *
list_names(const char *value)
{
	List	   *paths = NIL;
	List	   *names = NIL;
	ListCell   *cell;

	if (value == NULL || !SplitDirectoriesString(pstrdup(value), ',', &paths))
		return NIL;
	foreach(cell, paths)
	{
		const char *name = without_directory(lfirst(cell));

		names = lappend(names, pnstrdup(name, strlen(name) - (pg_str_endswith(name, DLSUFFIX) ? strlen(DLSUFFIX) : 0)));
	}
	return names;
}

static bool
has_library(const char *value, const char *name)
{
	ListCell   *cell;

	foreach(cell, list_names(value))
	{
		if (strcmp(lfirst(cell), name) == 0)
			return true;
	}
	return false;
}

const char *
ignored_libraries_describe(const ConfigVariable *first)
{
	const char *replaced = config_lines_find_value(first, NULL, REPLACED_LIBRARIES_SETTING);
	const ConfigVariable *of_user = NULL;
	const ConfigVariable *own = NULL;
	const ConfigVariable *last = NULL;
	const char *names = NULL;
	ListCell   *cell;

	for (const ConfigVariable *item = first; item != NULL; item = item->next)
	{
		if (item->name == NULL || pg_strcasecmp(item->name, ESSENTIALS_LIBRARIES) != 0)
			continue;
		last = item;
		if (pg_str_endswith(item->filename, "/" OWN_CONFIG_FILE))
			own = item;
		else if (own == NULL)
			of_user = item;
	}

	/* Whatever else overrides the user's line would do so on any server. */
	if (of_user == NULL || own == NULL || (last != own && !config_lines_is_shared(last)) ||
		config_lines_are_outranked(ESSENTIALS_LIBRARIES))
		return NULL;
	foreach(cell, list_names(of_user->value))
	{
		const char *name = lfirst(cell);

		if (!has_library(own->value, name) && !has_library(last->value, name) && !has_library(replaced, name))
			names = names == NULL ? name : psprintf("%s, %s", names, name);
	}
	return names == NULL ? NULL :
		psprintf("This node overrides " ESSENTIALS_LIBRARIES " in line %d of %s, and so will not load %s.",
				 of_user->sourceline, without_directory(of_user->filename), names);
}
