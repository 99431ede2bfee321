/*-------------------------------------------------------------------------
 *
 * ignored_libraries.h
 *		Finds libraries that the user has added to shared_preload_libraries in a line that does not count.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_IGNORED_LIBRARIES_H
#define PG_LEADER_IGNORED_LIBRARIES_H

#include "utils/guc.h"

/* Returns a sentence that names such libraries among the lines of the configuration files, or NULL if none is. */
extern const char *ignored_libraries_describe(const ConfigVariable *first);

#endif							/* PG_LEADER_IGNORED_LIBRARIES_H */
