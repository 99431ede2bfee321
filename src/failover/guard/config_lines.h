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

extern bool config_lines_read(ConfigVariable **first, ConfigVariable **automatic);
extern bool config_lines_is_overridden(const ConfigVariable *item);
extern bool config_lines_are_outranked(const char *name);
extern const ConfigVariable *config_lines_find_last(const char *name, bool may_be_shared);

/* Does that line, or any, come from SHARED_CONFIG_FILE? */
extern bool config_lines_is_shared(const ConfigVariable *item);
extern bool config_lines_include_shared(void);

/* What the files would say without that one; NULL: nothing. */
extern const char *config_lines_own_value(const char *name);

#endif							/* PG_LEADER_CONFIG_LINES_H */
