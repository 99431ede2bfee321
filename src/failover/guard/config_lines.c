/*-------------------------------------------------------------------------
 *
 * config_lines.c
 *		Reads the server's configuration files as a list of lines, without applying them.
 *
 * Runs in any process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/shared_config.h"
#include "common/string.h"
#include "failover/guard/config_lines.h"
#include "internals/log_hook.h"
#include "internals/setting_info.h"

static bool
parse_files(ConfigVariable **first, ConfigVariable **automatic)
{
	ConfigVariable *last = NULL;
	ConfigVariable *last_by_hand;
	bool		is_valid;

	*first = NULL;
	is_valid = ParseConfigFile(ConfigFileName, true, NULL, 0, 0, DEBUG1, first, &last);
	last_by_hand = last;
	is_valid &= ParseConfigFile(PG_AUTOCONF_FILENAME, false, NULL, 0, 0, DEBUG1, first, &last);
	if (automatic != NULL)
		*automatic = last_by_hand != NULL ? last_by_hand->next : *first;
	return is_valid;
}

bool
config_lines_read(ConfigVariable **first, ConfigVariable **automatic)
{
	/*
	 * Whatever level the parser is given, it logs each missing file of
	 * include_if_exists.
	 */
	int			level = log_hook_replace_level(FATAL);
	volatile bool is_valid = false;

	PG_TRY();
	{
		is_valid = parse_files(first, automatic);
	}
	PG_FINALLY();
	{
		(void) log_hook_replace_level(level);
	}
	PG_END_TRY();
	return is_valid;
}

const char *
config_lines_find_value(const ConfigVariable *first, const ConfigVariable *end, const char *name)
{
	const char *value = NULL;

	for (const ConfigVariable *item = first; item != end; item = item->next)
	{
		if (item->name != NULL && pg_strcasecmp(item->name, name) == 0)
			value = item->value;
	}
	return value;
}

bool
config_lines_is_overridden(const ConfigVariable *item)
{
	for (const ConfigVariable *later = item->next; later != NULL; later = later->next)
	{
		if (pg_strcasecmp(later->name, item->name) == 0)
			return true;
	}
	return false;
}

bool
config_lines_are_outranked(const char *name)
{
	SettingInfo setting = setting_info_find(name);

	return setting.source > PGC_S_FILE;
}

bool
config_lines_is_shared(const ConfigVariable *item)
{
	return item->filename != NULL && pg_str_endswith(item->filename, "/" SHARED_CONFIG_FILE);
}

bool
config_lines_include_shared(void)
{
	ConfigVariable *item;

	(void) config_lines_read(&item, NULL);
	while (item != NULL && !config_lines_is_shared(item))
		item = item->next;
	return item != NULL;
}

const ConfigVariable *
config_lines_find_last(const char *name, bool may_be_shared)
{
	ConfigVariable *item;
	const ConfigVariable *last = NULL;

	for ((void) config_lines_read(&item, NULL); item != NULL; item = item->next)
	{
		if (item->name != NULL && pg_strcasecmp(item->name, name) == 0 &&
			(may_be_shared || !config_lines_is_shared(item)))
			last = item;
	}
	return last;
}

const char *
config_lines_own_value(const char *name)
{
	const ConfigVariable *last = config_lines_find_last(name, false);

	return last != NULL ? last->value : NULL;
}
