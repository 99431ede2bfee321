/*-------------------------------------------------------------------------
 *
 * setting_table.h
 *		Changes to PostgreSQL's records of its own settings: a hook, a flag, a variable.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SETTING_TABLE_H
#define PG_LEADER_SETTING_TABLE_H

#include "utils/guc_tables.h"

/* If there is no such setting, the first returns NULL, and the second ereport(FATAL)s. */
extern struct config_generic *setting_table_look_up(const char *name);
extern struct config_generic *setting_table_find(const char *name);

#endif							/* PG_LEADER_SETTING_TABLE_H */
