/*-------------------------------------------------------------------------
 *
 * shared_config_http.c
 *		Which addresses of the HTTP endpoint all nodes can share, and how they are stored.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include "common/shared_config_http.h"

const char *
shared_config_http_spell(const char *value)
{
	return strcmp(value, "off") == 0 ? "" : value;
}

bool
shared_config_http_suits_all(const char *address)
{
	static const char *const beginnings[] = {":", "*:", "0.0.0.0:", "[::]:", "localhost:", "127.0.0.1:", "[::1]:"};

	for (size_t i = 0; i < lengthof(beginnings); i++)
	{
		if (pg_strncasecmp(address + strspn(address, " \t"), beginnings[i], strlen(beginnings[i])) == 0)
			return true;
	}
	return address[strspn(address, "0123456789")] == '\0';
}
