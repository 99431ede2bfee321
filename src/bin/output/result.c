/*-------------------------------------------------------------------------
 *
 * result.c
 *		Records whether a command has changed anything, and prints that for --json.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/output/json.h"
#include "bin/output/json_error.h"
#include "bin/output/result.h"

typedef struct ResultKey
{
	struct ResultKey *next;
	const char *key;
	PQExpBuffer value;			/* in JSON */
} ResultKey;

static bool has_changed = false;
static ResultKey *keys = NULL;

void
ctl_result_mark_changed(void)
{
	has_changed = true;
}

bool
ctl_result_has_changed(void)
{
	return has_changed;
}

void
ctl_result_append_changed(PQExpBuffer json, bool may_have_changed)
{
	ctl_json_key(json, "changed");
	if (may_have_changed && !has_changed)
		ctl_json_null(json);
	else
		ctl_json_bool(json, has_changed);
}

/* Returns an empty buffer for the value of a key, which is added if it is new. */
static PQExpBuffer
reset_value(const char *key)
{
	ResultKey **place = &keys;

	while (*place && strcmp((*place)->key, key) != 0)
		place = &(*place)->next;
	if (!*place)
	{
		*place = pg_malloc0(sizeof(ResultKey));
		(*place)->key = key;
		(*place)->value = createPQExpBuffer();
	}
	resetPQExpBuffer((*place)->value);
	return (*place)->value;
}

void
ctl_result_set_text(const char *key, const char *text)
{
	ctl_json_text(reset_value(key), text);
}

void
ctl_result_set_node_id(const char *key, int node_id)
{
	if (node_id < 0)
		ctl_json_null(reset_value(key));
	else
		ctl_json_number(reset_value(key), node_id);
}

void
ctl_result_set_json(const char *key, const char *json)
{
	appendPQExpBufferStr(reset_value(key), json);
}

void
ctl_result_print(void)
{
	PQExpBuffer json = createPQExpBuffer();

	ctl_json_open(json, '{');
	ctl_json_key(json, "done");
	ctl_json_bool(json, true);
	ctl_result_append_changed(json, false);
	for (const ResultKey *entry = keys; entry; entry = entry->next)
	{
		ctl_json_key(json, entry->key);
		ctl_json_made(json, entry->value->data);
	}
	printf("%s}\n", json->data);
	ctl_json_error_disable();
	destroyPQExpBuffer(json);
}
