/*-------------------------------------------------------------------------
 *
 * unlogged_links.c
 *		Ends the keeping of unlogged relations for a server that ceases to be a node.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/lib/files.h"
#include "bin/lib/steps.h"
#include "bin/node/unlogged_links.h"
#include "bin/server/control_file.h"
#include "catalog/pg_control.h"
#include "common/file_utils.h"
#include "common/server_files.h"

/* Returns the paths of the relations' files.  The first line of the list, which names a checkpoint, has no slash. */
static SimpleStringList
read_list(const CtlLocal *local)
{
	char	   *rest = ctl_file_read(ctl_local_data_file(local, KEPT_UNLOGGED_FILE), NULL);
	SimpleStringList paths = {0};

	for (const char *line; (line = strsep(&rest, "\n")) != NULL;)
	{
		if (strchr(line, '/'))
			simple_string_list_append(&paths, ctl_local_data_file(local, line));
	}
	return paths;
}

static char *
link_of(const char *path)
{
	const char *name = strrchr(path, '/') + 1;

	return psprintf("%.*s" KEPT_UNLOGGED_PREFIX "%s", (int) (name - path), path, name);
}

void
ctl_unlogged_links_remove(const CtlLocal *local)
{
	for (const SimpleStringListCell *cell = read_list(local).head; cell; cell = cell->next)
		ctl_file_remove(link_of(cell->val));
	ctl_file_remove(ctl_local_data_file(local, KEPT_UNLOGGED_FILE));
}

/*
 * Returns whether the server had shut down cleanly, and is still in the recovery from that checkpoint.  It may be of
 * another major version, but these fields come first in the control files of all.
 */
static bool
is_in_first_recovery(const CtlLocal *local, const char *control)
{
	size_t		length = 0;
	const char *bytes = ctl_file_read(ctl_local_data_file(local, CTL_CONTROL_FILE), &length);
	ControlFileData before;
	ControlFileData now;

	if (!control || length != CTL_CONTROL_SIZE)
		return false;
	memcpy(&before, control, sizeof(before));
	memcpy(&now, bytes, sizeof(now));
	return before.state == DB_SHUTDOWNED &&
		(now.state == DB_IN_ARCHIVE_RECOVERY || now.state == DB_SHUTDOWNED_IN_RECOVERY) &&
		now.system_identifier == before.system_identifier && now.checkPoint == before.checkPoint;
}

/*
 * The server removes the links before it replays a record, so all of them together prove that it has replayed none.
 * They stay until the control file is back.  Whenever this is interrupted, a start as a node thus still has the rows.
 */
void
ctl_unlogged_links_give_back(const CtlLocal *local, const char *control)
{
	SimpleStringList paths = read_list(local);
	bool		are_right = paths.head && is_in_first_recovery(local, control);

	for (const SimpleStringListCell *cell = paths.head; cell && are_right; cell = cell->next)
		are_right = ctl_file_exists(link_of(cell->val));
	for (const SimpleStringListCell *cell = paths.head; cell && are_right; cell = cell->next)
	{
		ctl_file_remove(cell->val);
		if (link(link_of(cell->val), cell->val) != 0)
			ctl_fail_at_file("could not restore file \"%s\": %m", cell->val);
		(void) fsync_parent_path(cell->val);
	}
	if (are_right)
		ctl_file_write_bytes(ctl_local_data_file(local, CTL_CONTROL_FILE), control, CTL_CONTROL_SIZE, 0);
	ctl_unlogged_links_remove(local);
}
