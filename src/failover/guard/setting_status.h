/*-------------------------------------------------------------------------
 *
 * setting_status.h
 *		Finds out whether a setting is overridden, or awaits a restart.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SETTING_STATUS_H
#define PG_LEADER_SETTING_STATUS_H

#include "nodes/pg_list.h"

/* Why the server does not get that value, as in "by ALTER SYSTEM"; NULL if it does. */
extern const char *setting_status_find_override(const char *name, const char *value);
extern bool setting_status_awaits_restart(const char *name);

/* The names of all settings that await one, shared or not. */
extern List *setting_status_list_pending(void);

#endif							/* PG_LEADER_SETTING_STATUS_H */
