/*-------------------------------------------------------------------------
 *
 * setting_info.h
 *		What the server knows of a setting besides its value, much as pg_settings shows it.
 *
 * Unlike that view, these functions need no database, so any process may call them.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SETTING_INFO_H
#define PG_LEADER_SETTING_INFO_H

#include "utils/guc.h"

/* A copy of a setting's properties.  Its strings are the server's, and last until settings are next changed. */
typedef struct SettingInfo
{
	bool		exists;			/* false: all other fields are zero */
	const char *name;
	const char *category;		/* as in pg_settings, in English */
	GucContext	context;
	int			flags;			/* GUC_LIST_INPUT, the units and the like */
	bool		is_integer;
	bool		is_string;
	bool		is_placeholder; /* no loaded library defines it */
	bool		is_developer_option;
	bool		is_about_log_destination;	/* category "Where to Log" */

	GucSource	source;			/* of the present value */
	GucSource	reset_source;	/* of the value that RESET would restore */
	const char *source_file;	/* NULL if the value is not from a file */
	bool		is_restart_pending; /* a reload could not apply a change */

	/* The built-in default, called boot_val in pg_settings. */
	bool		has_boot_value; /* the default is in force; always false for a
								 * string */
	int			boot_integer;	/* only for an integer */
	const char *boot_string;	/* only for a string, and may be NULL */
} SettingInfo;

/* Returns the properties of the setting with that name, in which case does not matter. */
extern SettingInfo setting_info_find(const char *name);

/* Returns a palloc'd array with the properties of all settings, in the order of their names, and sets "count". */
extern SettingInfo *setting_info_list(int *count);

#endif							/* PG_LEADER_SETTING_INFO_H */
