/*-------------------------------------------------------------------------
 *
 * conninfo.h
 *		The functions of common/connstr.h that parse a string, for commands that end if it is invalid.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONNINFO_H
#define CTL_CONNINFO_H

#include "common/connstr.h"

/* Returns the parameters of a connection string that are among "keywords", or the others; see connstr_select(). */
extern char *ctl_conninfo_select(const char *conninfo, const char *const *keywords, bool are_listed);

/* Returns the value of a parameter of a connection string; it is empty if the string has no such parameter. */
extern char *ctl_conninfo_get(const char *conninfo, const char *keyword);

/* Returns the connection string with a connect_timeout for that time, rounded up. */
extern char *ctl_conninfo_limit(const char *conninfo, int64 limit_us);

#endif							/* CTL_CONNINFO_H */
