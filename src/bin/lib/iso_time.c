/*-------------------------------------------------------------------------
 *
 * iso_time.c
 *		Reads a time stamp while no server can be asked to.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <time.h>

#include "bin/lib/iso_time.h"

static time_t
seconds_in_zone(struct tm *parts, const char *zone)
{
	char	   *own_zone = getenv("TZ") ? pg_strdup(getenv("TZ")) : NULL;
	time_t		seconds;

	setenv("TZ", zone, 1);
	seconds = mktime(parts);
	if (own_zone)
		setenv("TZ", own_zone, 1);
	else
		unsetenv("TZ");
	tzset();
	pg_free(own_zone);
	return seconds;
}

bool
ctl_iso_time_parse(const char *text, const char *zone, int64 *time_us)
{
	struct tm	parts = {.tm_isdst = -1};
	struct tm	offset = {0};
	const char *rest = strptime(text, "%Y-%m-%d", &parts);
	int64		fraction_us = 0;

	if (rest && (*rest == ' ' || *rest == 'T'))
		rest = strptime(rest + 1, "%H:%M", &parts);
	if (rest && *rest == ':')
		rest = strptime(rest, ":%S", &parts);
	if (!rest || strspn(text, "0123456789") != strlen("YYYY"))
		return false;
	if (*rest == '.')
	{
		for (int64 unit_us = 100000; isdigit((unsigned char) *++rest); unit_us /= 10)
			fraction_us += (*rest - '0') * unit_us;
	}
	rest += strspn(rest, " ");
	if (*rest != '\0')
	{
		zone = "UTC0";
		rest = pg_strcasecmp(rest, "UTC") == 0 ? "" : strptime(rest, "%z", &offset);
	}
	*time_us = (seconds_in_zone(&parts, zone) - offset.tm_gmtoff) * INT64CONST(1000000) + fraction_us;
	return rest && *rest == '\0';
}
