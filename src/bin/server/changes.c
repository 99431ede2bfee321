/*-------------------------------------------------------------------------
 *
 * changes.c
 *		Checks that a command can change a server of this host, and keeps other commands away meanwhile.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/server/changes.h"
#include "bin/server/local.h"
#include "bin/server/postmaster.h"
#include "bin/server/start_options.h"
#include "bin/server/unit.h"

/* Characters that a path must not contain, because pg_ctl passes paths to a shell, in double quotes. */
#define SHELL_CHARACTERS	"$\"`\n"

void
ctl_changes_lock(CtlLocal *local)
{
	if (local->is_locked || !ctl_file_exists(local->node_directory))
		return;
	ctl_file_lock(local->node_directory);
	local->is_locked = true;
}

/*
 * Undoes the creation of the directory for the node's secrets and state.  The directory stays if it has other
 * files, such as the server's log.
 */
static void
remove_node_directory(void *argument)
{
	const CtlLocal *local = argument;

	ctl_file_remove(ctl_local_node_file(local, NODE_OWNER_FILE));
	(void) rmdir(local->node_directory);
}

void
ctl_changes_begin(CtlLocal *local, const char *command)
{
	bool		is_new = !ctl_file_exists(local->node_directory);

	ctl_steps_set_unfinished(psprintf("Run \"pg_leaderctl %s\" again to finish.\n", command));
	ctl_directory_make(local->node_directory);
	ctl_changes_lock(local);
	if (is_new)
	{
		ctl_steps_on_failure(remove_node_directory, local);
		(void) chmod(local->node_directory, S_IRWXU);
	}
	ctl_file_write(ctl_local_node_file(local, NODE_OWNER_FILE), local->data_directory);
}

/* Fails if the server is started by pg_ctl, and the path has characters that pg_ctl's shell would interpret. */
static void
check_path(const CtlLocal *local, const char *path)
{
	if (!local->unit && (strpbrk(path, SHELL_CHARACTERS) || strstr(path, "\\\\")))
		ctl_fail(psprintf("pg_ctl cannot start a server with \"%s\"", path), "It passes the path to a shell.",
				 ctl_hint(HINT_USE_PLAIN_PATH));
}

/*
 * If the server is running with its standard error in a regular file, makes that file local->log_file, so that
 * the next start continues the same log.
 */
static void
find_log_file(CtlLocal *local)
{
	char	   *path = realpath(psprintf("/proc/%d/fd/2", (int) ctl_postmaster_pid(local)), NULL);
	struct stat found;

	if (path && stat(path, &found) == 0 && S_ISREG(found.st_mode) && access(path, W_OK) == 0 &&
		!strpbrk(path, SHELL_CHARACTERS))
		local->log_file = path;
	else
		free(path);
}

void
ctl_changes_refuse_upgrade(const CtlLocal *local)
{
	if (ctl_file_exists(ctl_local_data_file(local, UPGRADE_RECORD_FILE)) &&
		!ctl_file_exists(ctl_local_data_file(local, "global")))
		ctl_fail(psprintf("the database in \"%s\" is in the middle of a major upgrade", local->data_directory), NULL,
				 ctl_hint(HINT_FINISH_OR_UNDO_UPGRADE));
}

void
ctl_changes_prepare(CtlLocal *local, bool dry_run)
{
	const char *owner = ctl_file_read(ctl_local_node_file(local, NODE_OWNER_FILE), NULL);

	if (ctl_unit_is_controlled())
		ctl_unit_check();
	else if (local->unit && dry_run)
		pg_log_warning("without --dry-run, the command needs root, for systemd unit \"%s\"", local->unit);
	else if (local->unit)
		ctl_fail(psprintf("only root can start and stop systemd unit \"%s\"", local->unit), NULL,
				 ctl_hint(HINT_RUN_AS_ROOT));
	if (ctl_node_directory_is_foreign(owner, local->data_directory))
		pg_fatal("node directory \"%s\" belongs to the server in \"%s\"", local->node_directory, owner);
	if (!ctl_directory_is_writable(local->node_directory))
		ctl_fail(psprintf("cannot use node directory \"%s\": %m", local->node_directory), NULL,
				 ctl_hint(HINT_MOUNT_OR_PERMIT));
	if (!ctl_directory_is_writable(local->data_directory))
		ctl_fail_at_file("cannot use data directory \"%s\": %m", local->data_directory);
	if (!local->cluster)
		find_log_file(local);
	if (!local->unit && access(local->log_file, W_OK) != 0 && errno != ENOENT)
		ctl_fail_at_file("cannot write log file \"%s\": %m", local->log_file);
	check_path(local, local->data_directory);
	check_path(local, local->config_directory);
	check_path(local, local->log_file);
	ctl_start_options_read(local);
	if (!ctl_postmaster_is_running(local))
		ctl_postmaster_refuse_hidden_server(local);
	ctl_changes_lock(local);
}
