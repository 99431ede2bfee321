/*-------------------------------------------------------------------------
 *
 * unpublished.c
 *		Writes the mark by which the nodes of a recovered cluster know that it is not published.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/files.h"
#include "bin/lib/hex.h"
#include "bin/lib/steps.h"
#include "bin/node/unpublished.h"
#include "bin/server/pinned_lines.h"
#include "bin/server/plan.h"

/* So many hexadecimal digits of a random text make the number of a recovery. */
#define NUMBER_DIGITS	15

/* This follows the number if the data is that of a standby which was running. */
#define IN_SERVICE		" in service"

/* Adds or removes the lines, and returns whether that has changed the file. */
static bool
set_pinned(const CtlLocal *local, bool is_wanted)
{
	const char *path = ctl_local_data_file(local, "postgresql.auto.conf");
	size_t		length = 0;
	char	   *text = ctl_file_read(path, &length);

	if (ctl_pinned_lines_cut(text, &length) == is_wanted)
		return false;
	ctl_file_write(path, is_wanted ? psprintf("%s" PINNED_LINES, text ? text : "") : text);
	return true;
}

static void
pin(void *local)
{
	(void) set_pinned(local, true);
}

static void
unpin(void *local)
{
	(void) set_pinned(local, false);
}

static void
remove_mark(void *local)
{
	ctl_unpublished_forget(local);
}

void
ctl_unpublished_mark(CtlLocal *local, const SimpleStringList *servers, bool was_in_service, bool is_node)
{
	const char *text = psprintf(UINT64_FORMAT "%s\n",
								(uint64) strtou64(pnstrdup(ctl_hex_random(), NUMBER_DIGITS), NULL, 16) + 1,
								was_in_service ? IN_SERVICE : "");

	for (const SimpleStringListCell *cell = servers->head; cell; cell = cell->next)
		text = psprintf("%s%s\n", text, cell->val);
	if (!is_node && set_pinned(local, true))
		ctl_steps_on_failure(unpin, local);
	if (!ctl_unpublished_read(local, NULL))
		ctl_steps_on_failure(remove_mark, local);
	ctl_file_write(ctl_local_data_file(local, UNPUBLISHED_FILE), text);
}

void
ctl_unpublished_unpin(CtlLocal *local)
{
	if (set_pinned(local, false))
		ctl_steps_on_failure(pin, local);
}

bool
ctl_unpublished_read(const CtlLocal *local, SimpleStringList *servers)
{
	char	   *rest = ctl_file_read(ctl_local_data_file(local, UNPUBLISHED_FILE), NULL);
	bool		has_mark = strsep(&rest, "\n") != NULL;

	for (const char *server; servers && (server = strsep(&rest, "\n")) != NULL;)
	{
		if (server[0] != '\0' && !simple_string_list_member(servers, server))
			simple_string_list_append(servers, server);
	}
	return has_mark;
}

bool
ctl_unpublished_was_in_service(const CtlLocal *local)
{
	const char *text = ctl_file_read(ctl_local_data_file(local, UNPUBLISHED_FILE), NULL);

	return text && strstr(text, IN_SERVICE "\n");
}

bool
ctl_unpublished_plan_copy(const CtlLocal *local, const CtlPrimary *primary)
{
	const char *text = ctl_primary_read(primary, UNPUBLISHED_FILE, NULL);

	if (text)
		ctl_plan_write(ctl_local_data_file(local, UNPUBLISHED_FILE), text);
	return text != NULL;
}

void
ctl_unpublished_forget(const CtlLocal *local)
{
	ctl_file_remove(ctl_local_data_file(local, UNPUBLISHED_FILE));
}
