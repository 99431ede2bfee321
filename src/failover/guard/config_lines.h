/*-------------------------------------------------------------------------
 *
 * config_lines.h
 *		Reads the server's configuration files as a list of lines, without applying them.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONFIG_LINES_H
#define PG_LEADER_CONFIG_LINES_H

#include "utils/guc.h"

/*
 * Parses postgresql.conf, the files that it includes, and postgresql.auto.conf into the list *first.  Unless
 * "automatic" is NULL, *automatic is set to the tail of the list that comes from postgresql.auto.conf.
 * Returns false if the files contain errors; the list then also has items without a name, which describe the
 * errors.
 */
extern bool config_lines_read(ConfigVariable **first, ConfigVariable **automatic);

/* Returns the value of the last line that sets "name", from "first" up to but excluding "end"; or NULL. */
extern const char *config_lines_find_value(const ConfigVariable *first, const ConfigVariable *end, const char *name);

/* Returns whether a later line of the list sets the same parameter.  The list must be free of errors. */
extern bool config_lines_is_overridden(const ConfigVariable *item);

/*
 * Returns whether a setting has its value from a source that takes precedence over the files, such as the
 * command line or pg_leader itself.
 */
extern bool config_lines_are_outranked(const char *name);

/*
 * Reads the files, and returns the last line that sets a parameter, or NULL if there is none.  Lines of the
 * shared configuration count only if "may_be_shared".
 */
extern const ConfigVariable *config_lines_find_last(const char *name, bool may_be_shared);

/* Returns whether a line comes from SHARED_CONFIG_FILE, the file of the shared configuration. */
extern bool config_lines_is_shared(const ConfigVariable *item);

/* Reads the files, and returns whether any of their lines comes from SHARED_CONFIG_FILE. */
extern bool config_lines_include_shared(void);

/* Returns the value that the files would give a parameter without the shared configuration, or NULL if none. */
extern const char *config_lines_own_value(const char *name);

#endif							/* PG_LEADER_CONFIG_LINES_H */
