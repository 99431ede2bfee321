/*-------------------------------------------------------------------------
 *
 * setting_status.h
 *		Finds out whether a setting is overridden, or awaits a restart.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SETTING_STATUS_H
#define PG_LEADER_SETTING_STATUS_H

#include "common/needed_settings.h"
#include "nodes/pg_list.h"

/*
 * Returns why the server does not use "value", which the shared configuration gives the setting "name".  The
 * result is a phrase such as "by ALTER SYSTEM", or NULL if the value is not overridden.
 */
extern const char *setting_status_find_override(const char *name, const char *value);

/* Returns whether a setting has a new value that takes effect only at the next restart. */
extern bool setting_status_awaits_restart(const char *name);

/* Returns the names of all settings that await a restart, whether they are shared or not. */
extern List *setting_status_list_pending(void);

/* Records by which facts this start has corrected settings, as no restart is pending for those.  For the postmaster. */
extern void setting_status_remember_needs(const NeedFacts *facts);

#endif							/* PG_LEADER_SETTING_STATUS_H */
