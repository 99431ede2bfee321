/*-------------------------------------------------------------------------
 *
 * setting_table.h
 *		PostgreSQL's record of one of its settings, to replace a hook or a flag.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SETTING_TABLE_H
#define PG_LEADER_SETTING_TABLE_H

#include "compat.h"
#include "utils/guc_tables.h"

static inline struct config_generic *
setting_table_find(const char *name)
{
	int			count;
	struct config_generic **settings = compat_get_guc_variables(&count);

	for (int i = 0; i < count; i++)
	{
		if (strcmp(settings[i]->name, name) == 0)
			return settings[i];
	}
	elog(FATAL, "could not find setting %s", name);
	return NULL;
}

#endif							/* PG_LEADER_SETTING_TABLE_H */
