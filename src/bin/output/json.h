/*-------------------------------------------------------------------------
 *
 * json.h
 *		Writes JSON: always valid, always UTF-8, on one line.
 *
 * These functions insert the commas.  The caller appends the closing brackets itself.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_JSON_H
#define CTL_JSON_H

#include "pqexpbuffer.h"

/* Appends an opening bracket or brace, with a comma before it if one is needed. */
extern void ctl_json_open(PQExpBuffer json, char bracket);

/* Appends a key of an object.  The caller has to append its value next. */
extern void ctl_json_key(PQExpBuffer json, const char *key);

/* Each of these appends the value of a key.  A NULL text is written as null. */
extern void ctl_json_text(PQExpBuffer json, const char *text);
extern void ctl_json_number(PQExpBuffer json, int64 number);
extern void ctl_json_bool(PQExpBuffer json, bool value);
extern void ctl_json_null(PQExpBuffer json);

/* Appends a key with a node's ID as its value.  A negative ID is written as null. */
extern void ctl_json_node_id(PQExpBuffer json, const char *key, int node_id);

/* Appends a text that is JSON already, as an element of an array or as the value of a key. */
extern void ctl_json_made(PQExpBuffer json, const char *made);

#endif							/* CTL_JSON_H */
