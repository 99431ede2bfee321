/*-------------------------------------------------------------------------
 *
 * json.h
 *		Writes JSON.  A key is NULL for the outermost value, and within an array.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_JSON_H
#define PG_LEADER_JSON_H

#include "datatype/timestamp.h"
#include "lib/stringinfo.h"

/* "bracket" is '{' or '['; the caller appends the one that closes it. */
extern void json_open(StringInfo out, const char *key, char bracket);

/* Any bytes; those that are not UTF-8 become question marks. */
extern void json_add_text(StringInfo out, const char *key, const char *text);

extern void json_add_number(StringInfo out, const char *key, uint64 number);
extern void json_add_bool(StringInfo out, const char *key, bool value);
extern void json_add_null(StringInfo out, const char *key);

/* In UTC, as Python prints it; 0 is null. */
extern void json_add_time(StringInfo out, const char *key, TimestampTz time);

#endif							/* PG_LEADER_JSON_H */
