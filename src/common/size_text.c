/*-------------------------------------------------------------------------
 *
 * size_text.c
 *		Puts a number of bytes into words.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include "common/size_text.h"

char *
size_text(uint64 bytes)
{
	static const char *const units[] = {"B", "kB", "MB", "GB", "TB"};
	size_t		unit = 0;

	for (; bytes >= 10000 && unit < lengthof(units) - 1; unit++)
		bytes = (bytes + 512) / 1024;
	return psprintf(UINT64_FORMAT " %s", bytes, units[unit]);
}
