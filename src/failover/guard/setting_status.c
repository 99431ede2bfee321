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

/* The facts by which the start has corrected settings.  All processes inherit them. */
static NeedFacts start_facts;
static bool has_needs = false;

void
setting_status_remember_needs(const NeedFacts *facts)
{
	start_facts = *facts;
	has_needs = true;
}

/* Returns whether the next start would override the value that the files have for a setting. */
static bool
would_be_corrected(const char *name, bool is_overridden)
{
	const NeededSetting *needed = needed_settings_find(name);
	NeedFacts	facts = start_facts;
	const ConfigVariable *last;

	if (needed == NULL || !has_needs)
		return false;

	/* Slots may have been dropped since the start, to allow a lower value. */
	if (!is_overridden)
	{
		facts.slots = 0;
		facts.has_logical_slot = false;
	}
	last = config_lines_find_last(name, true);
	return (needed->rule == NEED_DEFAULT && is_overridden) ||
		needed_settings_judge(needed, last != NULL ? last->value : NULL, &facts).correction != NULL;
}

/*
 * Returns whether a line was written by the option --set of pg_leaderctl, which ends it with a comment.  The
 * file has to be read again, because PostgreSQL's parser drops comments.  ALTER SYSTEM drops them too when it
 * next rewrites the file, and the line then counts as its own.
 */
static bool
is_from_option(const ConfigVariable *item)
{
	FILE	   *file = AllocateFile(item->filename, "r");
	char	   *line = NULL;
	size_t		size = 0;
	int			number = 0;
	bool		has_sentinel;

	if (file == NULL)
		return false;
	while (number < item->sourceline && getline(&line, &size, file) >= 0)
		number++;
	has_sentinel = number == item->sourceline && line != NULL && strstr(line, SET_OPTION_SENTINEL) != NULL;
	free(line);
	FreeFile(file);
	return has_sentinel;
}

const char *
setting_status_find_override(const char *name, const char *value)
{
	SettingInfo setting = setting_info_find(name);
	const ConfigVariable *last = config_lines_find_last(name, true);

	if (setting.reset_source == PGC_S_ARGV)
		return "by the server's command line";

	/*
	 * PGC_S_OVERRIDE usually means that pg_leader has forced the value.  But
	 * a size that PostgreSQL has computed at the start, such as wal_buffers,
	 * has that source too, and its new value merely awaits a restart.
	 */
	if (setting.reset_source == PGC_S_OVERRIDE &&
		!(setting.is_integer && setting_status_awaits_restart(name)) &&
		strcmp(GetConfigOption(name, false, false), value) != 0)
		return CONFIG_BY_SERVER;
	if (last == NULL)
		return "as no file includes " SHARED_CONFIG_FILE;
	if (strcmp(last->value, value) == 0)
		return NULL;
	if (pg_str_endswith(last->filename, "/" PG_AUTOCONF_FILENAME))
		return is_from_option(last) ? "by option --set of pg_leaderctl" : "by ALTER SYSTEM";
	return psprintf("by line %d of %s", last->sourceline, last->filename);
}

/*
 * Returns whether a restart would change the setting.  PostgreSQL's flag pending_restart is not enough: it
 * stays set if a line is added and then removed again, and it is set even if the command line overrides the
 * files.
 */
bool
setting_status_awaits_restart(const char *name)
{
	SettingInfo setting = setting_info_find(name);

	/*
	 * A placeholder belongs to a library that is not loaded, and that may be
	 * among those that the restart will load.
	 */
	if (setting.is_placeholder)
		return setting_status_awaits_restart(ESSENTIALS_LIBRARIES);

	if (would_be_corrected(name, setting.reset_source == PGC_S_OVERRIDE))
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
