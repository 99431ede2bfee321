/*-------------------------------------------------------------------------
 *
 * node_names.c
 *		Adds the names of nodes to the server's messages and findings.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <ctype.h>
#include <dlfcn.h>

#include "common/atomic_file.h"
#include "common/server_files.h"
#include "guc_values.h"
#include "internals/log_hook.h"
#include "miscadmin.h"
#include "report/node_names.h"
#include "shared/shared_state.h"

#define LINE_START		"node_"
#define LINE_SIZE		(sizeof(LINE_START "999=\n") + CLUSTER_NAME_MAX)

/* This process's copy of the names.  The postmaster keeps those that it has read at its start. */
static NodeNames known;

/* Fills *names from lines of the form "node_ID=NAME", and ignores all other lines. */
static void
parse_names(const char *lines, NodeNames *names)
{
	memset(names, 0, sizeof(*names));
	for (; *lines != '\0'; lines += strcspn(lines, "\n"), lines += strspn(lines, "\n"))
	{
		char	   *end;
		unsigned long id;

		if (strncmp(lines, LINE_START, strlen(LINE_START)) != 0 || !isdigit((unsigned char) lines[strlen(LINE_START)]))
			continue;
		id = strtoul(lines + strlen(LINE_START), &end, 10);
		if (id < RAFT_MAX_NODES && *end == '=' && strcspn(end + 1, "\n") <= CLUSTER_NAME_MAX)
			strlcpy(names->of[id], end + 1, strcspn(end + 1, "\n") + 1);
	}
}

static char *
file_path(void)
{
	return psprintf("%s/" STATE_NAMES_NAME, guc_state_directory);
}

void
node_names_read_file(NodeNames *names)
{
	char		lines[RAFT_MAX_NODES * LINE_SIZE] = "";
	FILE	   *file = fopen(file_path(), "r");

	if (file != NULL)
	{
		lines[fread(lines, 1, sizeof(lines) - 1, file)] = '\0';
		fclose(file);
	}
	parse_names(lines, names);
}

void
node_names_update(const char *lines, NodeNames *names)
{
	NodeNames	stored;

	node_names_read_file(&stored);
	parse_names(lines, names);
	if (memcmp(names, &stored, sizeof(stored)) != 0)
		(void) atomic_file_write(file_path(), lines, strlen(lines), ATOMIC_FILE_NO_SYNC);
}

void
node_names_publish(const NodeNames *names)
{
	change_begin(&shared_state->names.changes);
	shared_state->names.copy = *names;
	change_end(&shared_state->names.changes);
}

/*
 * Returns this process's copy of the nodes' names, after updating it from shared memory where that
 * is possible.  The logging collector has detached from shared memory, and the postmaster must not
 * trust its contents.
 */
static const NodeNames *
current_names(void)
{
	static NodeNames fresh;

	if (IsUnderPostmaster && MyBackendType != B_LOGGER && shared_state != NULL &&
		pg_atomic_read_u64(&shared_state->names.changes.value) != 0 &&
		change_try_copy(&shared_state->names.changes, &fresh, &shared_state->names.copy, sizeof(fresh)))
		known = fresh;
	return &known;
}

const char *
node_names_get(int node_id)
{
	return pstrdup(current_names()->of[node_id]);
}

char *
node_names_add(const char *text)
{
	return text != NULL ? named_text(text, current_names(), NAME_BESIDE_ID) : NULL;
}

/*
 * Returns whether pg_leader's own code has raised the message, judging by the shared object that
 * holds its file name.  A message of PostgreSQL or of an application may use the word "node" for
 * something else.
 */
static bool
is_of_this_library(const ErrorData *message)
{
	Dl_info		of_message;
	Dl_info		own;

	return message->filename != NULL && dladdr(message->filename, &of_message) != 0 && dladdr(&known, &own) != 0 &&
		of_message.dli_fbase == own.dli_fbase;
}

/*
 * Replaces one text of a message of this library with a copy in which the nodes that it mentions by
 * ID have their names.  The client gets the changed text too, and PostgreSQL frees it.
 */
static void
add_to(char **text, const ErrorData *message)
{
	char	   *former = *text;

	if (former == NULL || (strstr(former, "ode") == NULL && strstr(former, "leader ") == NULL) ||
		!is_of_this_library(message))
		return;
	*text = node_names_add(former);
	pfree(former);
}

/*
 * Log filter that adds the nodes' names to a message, its detail and its hint.  It suppresses no
 * message.
 */
static bool
name_nodes(ErrorData *message)
{
	add_to(&message->message, message);
	add_to(&message->detail, message);
	add_to(&message->hint, message);
	return true;
}

void
node_names_install(void)
{
	node_names_read_file(&known);
	log_hook_add_filter(name_nodes);
}
