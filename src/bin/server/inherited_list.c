/*-------------------------------------------------------------------------
 *
 * inherited_list.c
 *		The list of the values that postgresql.auto.conf had before its server was part of a cluster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/server/inherited_list.h"
#include "common/hashfn.h"
#include "pqexpbuffer.h"

static char *
entry_for(const char *name, const char *value)
{
	return psprintf("%s:%08x", name, hash_bytes((const unsigned char *) value, (int) strlen(value)));
}

char *
ctl_inherited_list_put(const char *list, const char *name, const char *value)
{
	PQExpBuffer result = createPQExpBuffer();
	const char *prefix = psprintf("%s:", name);

	for (char *rest = pg_strdup(list); rest;)
	{
		const char *entry = strsep(&rest, ",");

		if (entry[0] != '\0' && pg_strncasecmp(entry, prefix, strlen(prefix)) != 0)
			appendPQExpBuffer(result, "%s%s", result->len > 0 ? "," : "", entry);
	}
	if (value)
		appendPQExpBuffer(result, "%s%s", result->len > 0 ? "," : "", entry_for(name, value));
	return result->data;
}

bool
ctl_inherited_list_has(const char *list, const char *name, const char *value)
{
	return strcasestr(psprintf(",%s,", list), psprintf(",%s,", entry_for(name, value))) != NULL;
}
