/*-------------------------------------------------------------------------
 *
 * json.c
 *		Writes JSON.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "http/json.h"
#include "mb/pg_wchar.h"
#include "utils/json.h"
#include "utils/timestamp.h"

static void
begin_value(StringInfo out, const char *key)
{
	if (out->len > 0 && strchr("{[", out->data[out->len - 1]) == NULL)
		appendStringInfoString(out, ", ");
	if (key != NULL)
		appendStringInfo(out, "\"%s\": ", key);
}

void
json_open(StringInfo out, const char *key, char bracket)
{
	begin_value(out, key);
	appendStringInfoChar(out, bracket);
}

/* Notes quote paths in any encoding, and may be cut off within a character. */
void
json_add_text(StringInfo out, const char *key, const char *text)
{
	char	   *valid = pstrdup(text);
	int			length = strlen(valid);

	for (int i = 0; (i += pg_encoding_verifymbstr(PG_UTF8, valid + i, length - i)) < length;)
		valid[i] = '?';
	begin_value(out, key);
	escape_json(out, valid);
}

void
json_add_number(StringInfo out, const char *key, uint64 number)
{
	begin_value(out, key);
	appendStringInfo(out, UINT64_FORMAT, number);
}

void
json_add_bool(StringInfo out, const char *key, bool value)
{
	begin_value(out, key);
	appendStringInfoString(out, value ? "true" : "false");
}

void
json_add_null(StringInfo out, const char *key)
{
	begin_value(out, key);
	appendStringInfoString(out, "null");
}

void
json_add_time(StringInfo out, const char *key, TimestampTz time)
{
	struct pg_tm parts;
	fsec_t		microseconds;

	if (time == 0 || timestamp2tm(time, NULL, &parts, &microseconds, NULL, NULL) != 0)
		json_add_null(out, key);
	else
		json_add_text(out, key, psprintf("%04d-%02d-%02d %02d:%02d:%02d.%06d+00:00",
										 parts.tm_year, parts.tm_mon, parts.tm_mday,
										 parts.tm_hour, parts.tm_min, parts.tm_sec, microseconds));
}
