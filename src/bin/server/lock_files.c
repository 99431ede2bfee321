/*-------------------------------------------------------------------------
 *
 * lock_files.c
 *		Removes the empty lock files with which a server cannot start.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/output/say.h"
#include "bin/server/container.h"
#include "bin/server/lock_files.h"
#include "bin/server/postmaster.h"
#include "common/logging.h"

SimpleStringList
ctl_lock_files_sockets(const CtlLocal *local, const char *directories, int port)
{
	SimpleStringList sockets = {0};

	for (char *rest = directories ? pg_strdup(directories) : NULL; rest;)
	{
		char	   *directory = strsep(&rest, ",");

		directory += strspn(directory, " \t\"");
		for (size_t length = strlen(directory); length > 0 && strchr(" \t\"", directory[length - 1]); length--)
			directory[length - 1] = '\0';

		/* A socket in the abstract namespace has no file. */
		if (directory[0] != '\0' && directory[0] != '@')
			simple_string_list_append(&sockets,
									  psprintf("%s/.s.PGSQL.%d", ctl_local_data_file(local, directory), port));
	}
	return sockets;
}

/*
 * Returns whether a lock file is this user's, and has no content.  After a power failure, some file systems
 * show zero bytes in place of content that had not reached the disk, which counts as empty too.
 */
static bool
is_empty(const char *path)
{
	struct stat found;
	const char *text;

	if (!ctl_file_lstat(path, &found) || !S_ISREG(found.st_mode) || found.st_uid != geteuid())
		return false;
	text = ctl_file_read(path, NULL);
	return text && text[0] == '\0';
}

/*
 * Returns whether a process may be a server that works in the data directory.  If its working directory
 * is hidden, it is ruled out only if it belongs to another user.  /proc shows root as the owner of a
 * process that hides its details.
 */
static bool
may_use_directory(pid_t process, const struct stat *of_data)
{
	struct stat found;

	if (!ctl_container_may_be_server(process))
		return false;
	if (stat(psprintf("/proc/%d/cwd", (int) process), &found) == 0)
		return found.st_dev == of_data->st_dev && found.st_ino == of_data->st_ino;
	return stat(psprintf("/proc/%d", (int) process), &found) == 0 && (found.st_uid == geteuid() || found.st_uid == 0);
}

/*
 * Ends the program if any server process may work in the data directory.  A server changes to that
 * directory before it creates a lock file, so this also finds one that is just starting.
 */
static void
refuse_server(const CtlLocal *local)
{
	char	  **names = ctl_directory_list("/proc");
	struct stat of_data;

	if (stat(local->data_directory, &of_data) != 0 || !ctl_file_exists("/proc/self"))
		ctl_fail_at_file("could not look for a server in directory \"%s\": %m", local->data_directory);
	for (char **name = names; *name; name++)
	{
		if (may_use_directory((pid_t) strtol(*name, NULL, 10), &of_data))
			pg_fatal("cannot remove an empty lock file while process %s may be a server in directory \"%s\"",
					 *name, local->data_directory);
	}
	ctl_postmaster_refuse_hidden_server(local);
}

/*
 * Removes one lock file if it is empty and no server works in the data directory.  The order of the checks
 * matters: the server that has created the file existed before the file was seen, and no other server replaces
 * an empty file.  So if no server is found afterwards, and the file is still empty, its creator has ended
 * without writing it.
 */
static void
remove_if_abandoned(const CtlLocal *local, const char *path)
{
	if (!is_empty(path))
		return;
	refuse_server(local);
	if (!is_empty(path))
		return;
	if (unlink(path) != 0)
		ctl_fail_at_file("could not remove file \"%s\": %m", path);
	ctl_say("removed empty lock file \"%s\"", path);
}

int
ctl_lock_files_remove_empty(const char *directory)
{
	const CtlLocalOptions options = {.directory = directory};
	const CtlLocal *local = ctl_local_find_to_read(&options);
	const char *directories;

	remove_if_abandoned(local, ctl_local_data_file(local, "postmaster.pid"));
	directories = ctl_editor_get(ctl_local_editor(local), "unix_socket_directories", DEFAULT_PGSOCKET_DIR);
	for (const SimpleStringListCell *cell = ctl_lock_files_sockets(local, directories, ctl_postmaster_port(local)).head;
		 cell; cell = cell->next)
		remove_if_abandoned(local, psprintf("%s.lock", cell->val));
	return CTL_YES;
}
