/*-------------------------------------------------------------------------
 *
 * conninfo.c
 *		The functions of common/connstr.h that parse a string, for commands that end if it is invalid.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/conninfo.h"
#include "bin/lib/wait.h"
#include "common/logging.h"

/* Ends the program if libpq cannot parse the string.  The message quotes nothing, as the string may have a password. */
static void
require_valid(const char *conninfo)
{
	if (!connstr_is_valid(conninfo))
		pg_fatal("primary_conninfo is not a valid connection string");
}

char *
ctl_conninfo_select(const char *conninfo, const char *const *keywords, bool are_listed)
{
	require_valid(conninfo);
	return connstr_select(conninfo, keywords, are_listed);
}

char *
ctl_conninfo_get(const char *conninfo, const char *keyword)
{
	char	   *value;

	require_valid(conninfo);
	value = connstr_value(conninfo, keyword);
	return value ? value : "";
}

char *
ctl_conninfo_limit(const char *conninfo, int64 limit_us)
{
	return psprintf("%s connect_timeout=" INT64_FORMAT, conninfo, (limit_us + US_PER_S - 1) / US_PER_S);
}
