/*-------------------------------------------------------------------------
 *
 * setting_table.c
 *		Changes to PostgreSQL's records of its own settings: a hook, a flag, a variable.
 *
 * Runs in any process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/compat.h"
#include "internals/setting_table.h"
#include "utils/guc_tables.h"

struct config_generic *
setting_table_look_up(const char *name)
{
	int			count;
	struct config_generic **settings = compat_get_guc_variables(&count);

	for (int i = 0; i < count; i++)
	{
		if (pg_strcasecmp(settings[i]->name, name) == 0)
			return settings[i];
	}
	return NULL;
}

struct config_generic *
setting_table_find(const char *name)
{
	struct config_generic *setting = setting_table_look_up(name);

	if (setting == NULL)
		elog(FATAL, "could not find setting %s", name);
	return setting;
}
