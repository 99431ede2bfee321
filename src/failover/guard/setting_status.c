/*-------------------------------------------------------------------------
 *
 * setting_status.c
 *		Finds out whether a setting is overridden, or awaits a restart.
 *
 * Runs in any process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/server_files.h"
#include "common/shared_config.h"
#include "common/string.h"
#include "failover/guard/config_lines.h"
#include "failover/guard/essentials.h"
#include "failover/guard/setting_status.h"
#include "internals/setting_info.h"
#include "storage/fd.h"
#include "utils/guc.h"

/* PostgreSQL's parser drops comments.  So does ALTER SYSTEM, when it next rewrites the file. */
static bool
is_from_option(const ConfigVariable *item)
{
	FILE	   *file = AllocateFile(item->filename, "r");
	char	   *line = NULL;
	size_t		size = 0;
	int			number = 0;
	bool		is_marked;

	if (file == NULL)
		return false;
	while (number < item->sourceline && getline(&line, &size, file) >= 0)
		number++;
	is_marked = number == item->sourceline && line != NULL && strstr(line, SET_OPTION_MARK) != NULL;
	free(line);
	FreeFile(file);
	return is_marked;
}

const char *
setting_status_find_override(const char *name, const char *value)
{
	SettingInfo setting = setting_info_find(name);
	const ConfigVariable *last = config_lines_find_last(name, true);

	if (setting.reset_source == PGC_S_ARGV)
		return "by the server's command line";

	/*
	 * A size that was chosen at the start, as for wal_buffers, has that
	 * source too.
	 */
	if (setting.reset_source == PGC_S_OVERRIDE &&
		!(setting.is_integer && setting_status_awaits_restart(name)) &&
		strcmp(GetConfigOption(name, false, false), value) != 0)
		return "by pg_leader";
	if (last == NULL)
		return "as no file includes " SHARED_CONFIG_FILE;
	if (strcmp(last->value, value) == 0)
		return NULL;
	if (pg_str_endswith(last->filename, "/" PG_AUTOCONF_FILENAME))
		return is_from_option(last) ? "by option --set of pg_leaderctl" : "by ALTER SYSTEM";
	return psprintf("by line %d of %s", last->sourceline, last->filename);
}

/* PostgreSQL leaves its flag set if a line is added and then removed, and sets it although the command line wins. */
bool
setting_status_awaits_restart(const char *name)
{
	SettingInfo setting = setting_info_find(name);

	/* Its library may be among those that the restart will load. */
	if (setting.is_placeholder)
		return setting_status_awaits_restart(ESSENTIALS_LIBRARIES);

	/*
	 * Of what each start overrides (server_settings.c), only this needs a
	 * restart.
	 */
	if (setting.reset_source == PGC_S_OVERRIDE && strcmp(setting.name, "recovery_target_timeline") == 0)
		return false;
	return setting.is_restart_pending && setting.reset_source != PGC_S_ARGV &&
		(setting.reset_source == PGC_S_FILE || config_lines_find_last(name, true) != NULL);
}

List *
setting_status_list_pending(void)
{
	int			count;
	SettingInfo *settings = setting_info_list(&count);
	List	   *names = NIL;

	for (int i = 0; i < count; i++)
	{
		if (settings[i].is_restart_pending && setting_status_awaits_restart(settings[i].name))
			names = lappend(names, pstrdup(settings[i].name));
	}
	pfree(settings);
	return names;
}
